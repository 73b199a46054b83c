/* SPDX-License-Identifier: ISC */
#include "files/machine.h"
#include "base/crc.h"
#include "base/text.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { MACHINE_ID_DIGITS = 32, MARK_DIGITS = 8 };

/* Returns false unless the file begins with exactly `digits` hexadecimal digits. */
static bool read_hex(const char *path, char *out, size_t digits)
{
	struct kith_report ignored = {0};
	bool is_valid = false;
	char *text;
	size_t len;

	if (kith_file_read(path, 0, &text, &len, &ignored) == KITH_FILE_OK) {
		is_valid = strspn(text, "0123456789abcdef") == digits;
		if (is_valid)
			memcpy(out, text, digits);
		kith_file_free(&text, len);
	}
	kith_report_clear(&ignored);
	return is_valid;
}

/* The mark is a checksum, because machine-id(5) asks programs not to store the id itself. */
static bool make_mark(char mark[MARK_DIGITS + 2])
{
	char id[MACHINE_ID_DIGITS];

	if (!read_hex("/etc/machine-id", id, sizeof id))
		return false;
	snprintf(mark, MARK_DIGITS + 2, "%08x\n", kith_crc32((const uint8_t *)id, sizeof id));
	return true;
}

void kith_machine_record(const struct kith_state *s, bool is_wanted)
{
	char path[KITH_PATH_MAX], mark[MARK_DIGITS + 2];
	struct kith_report ignored = {0};

	kith_state_path(s, KITH_STATE_MACHINE, path);
	if (!is_wanted || !make_mark(mark) ||
	    kith_file_write(path, 0, mark, strlen(mark), &ignored) != KITH_FILE_OK)
		(void)unlink(path);
	kith_report_clear(&ignored);
}

bool kith_machine_differs(const struct kith_state *s)
{
	char path[KITH_PATH_MAX], recorded[MARK_DIGITS], mark[MARK_DIGITS + 2];

	return read_hex(kith_state_path(s, KITH_STATE_MACHINE, path), recorded, sizeof recorded) &&
	       make_mark(mark) && memcmp(recorded, mark, sizeof recorded) != 0;
}

static enum kith_file_result copy_if_present(const struct kith_state *s, const char *name,
					     const char *directory, struct kith_report *r)
{
	char path[KITH_FORMER_PATH_MAX + KITH_STATE_NAME_ROOM], *text;
	size_t len;
	enum kith_file_result result =
		kith_file_read(kith_state_path(s, name, path), 0, &text, &len, r);

	if (result != KITH_FILE_OK)
		return result == KITH_FILE_ABSENT ? KITH_FILE_OK : result;
	snprintf(path, sizeof path, "%s/%s", directory, name);
	result = kith_file_write(path, 0, text, len, r);
	kith_file_free(&text, len);
	return result;
}

static enum kith_file_result refused(const char *path, struct kith_report *r)
{
	const int error = errno;

	kith_report_add(r, path, 0, "cannot set the former identity aside: %s", strerror(error));
	return kith_file_result_of(error);
}

enum kith_file_result kith_machine_set_aside(const struct kith_state *s, const struct kith_mid *mid,
					     char former[KITH_FORMER_PATH_MAX],
					     struct kith_report *r)
{
	static const char *const saved[] = {KITH_STATE_EPOCH, KITH_STATE_EPOCH_OLD, KITH_STATE_JOIN,
					    KITH_STATE_CERTIFICATE, KITH_STATE_IDENTITY};
	static const char *const removed[] = {KITH_STATE_KEPT, KITH_STATE_NAMES,
					      KITH_STATE_IDENTITY};
	char id[2 * sizeof mid->b + 1], path[KITH_PATH_MAX];
	enum kith_file_result result = KITH_FILE_OK;

	kith_hex_write(mid->b, sizeof mid->b, id);
	snprintf(former, KITH_FORMER_PATH_MAX, "%s/former-%s", s->path, id);
	if (mkdir(former, S_IRWXU) != 0 && errno != EEXIST)
		return refused(former, r);
	for (size_t i = 0; result == KITH_FILE_OK && i < sizeof saved / sizeof *saved; i++)
		result = copy_if_present(s, saved[i], former, r);
	for (size_t i = 0; result == KITH_FILE_OK && i < sizeof removed / sizeof *removed; i++)
		if (unlink(kith_state_path(s, removed[i], path)) != 0 && errno != ENOENT)
			result = refused(path, r);
	return result;
}
