/* SPDX-License-Identifier: ISC */
#include "files/receipt.h"
#include "base/crc.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

enum { TEXT_SIZE = 128 };
static const char *const words[KITH_RECEIPT_LINES] = {"keys", "certificate", "refused"};

uint32_t kith_receipt_sum(const struct kith_idfile *f, enum kith_receipt_line line)
{
	if (line == KITH_RECEIPT_KEYS)
		return kith_crc32(f->cluster_keys, (size_t)f->cluster_key_count * KITH_KEY_LEN);
	return kith_crc32(f->certificate, f->certificate_len);
}

bool kith_receipt_write(const struct kith_state *s, const uint32_t sums[KITH_RECEIPT_LINES])
{
	char text[TEXT_SIZE];
	int len = snprintf(text, sizeof text, "pid %ld\n", (long)getpid());

	for (int i = 0; i < KITH_RECEIPT_LINES; i++)
		len += snprintf(text + len, sizeof text - (size_t)len, "%s %08x\n", words[i],
				sums[i]);
	return pwrite(s->lock_fd, text, (size_t)len, 0) == len;
}

static int open_lock(const char *dir)
{
	char path[KITH_PATH_MAX + KITH_STATE_NAME_ROOM];

	snprintf(path, sizeof path, "%s/" KITH_STATE_LOCK, dir);
	return open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
}

static bool contains(const char *dir, const char *wanted)
{
	const int fd = open_lock(dir);
	char text[TEXT_SIZE] = "";

	if (fd >= 0) {
		(void)!pread(fd, text, sizeof text - 1, 0);
		close(fd);
	}
	return strstr(text, wanted) != NULL;
}

enum kith_holder kith_receipt_holder(const char *dir)
{
	const int fd = open_lock(dir);
	const bool is_free = fd < 0 ? errno == ENOENT : flock(fd, LOCK_SH | LOCK_NB) == 0;

	if (fd >= 0)
		close(fd);
	if (is_free)
		return KITH_HOLDER_NONE;
	return contains(dir, words[KITH_RECEIPT_KEYS]) ? KITH_HOLDER_EMBEDDED : KITH_HOLDER_OTHER;
}

bool kith_receipt_lists(const char *dir, const struct kith_idfile *f, enum kith_receipt_line line)
{
	char wanted[TEXT_SIZE];

	snprintf(wanted, sizeof wanted, "%s %08x\n", words[line], kith_receipt_sum(f, line));
	return contains(dir, wanted);
}
