/* SPDX-License-Identifier: ISC */
#include "files/state.h"
#include "base/check.h"
#include "files/epoch.h"
#include "files/fields.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum { DEFER_MAX_MS = 10000 };

static const struct kith_field fields[] = {{"identity", 1, 1, false, kith_field_key, 0, 0, 0}};

static const char *cure(int error)
{
	if (error == ENOENT)
		return "a new host needs kith init NAME, or kith join FILE (a trial: kithd --dev); "
		       "otherwise create its parent directory first";
	if (error == EROFS)
		return "kithd needs write access; choose another directory with --state";
	if (kith_file_result_of(error) == KITH_FILE_FULL)
		return "free some space";
	return "it must be owned by the user that kithd runs as";
}

static enum kith_file_result refused(const char *path, struct kith_report *r)
{
	int error = errno;
	enum kith_file_result result = kith_file_result_of(error);

	kith_report_add(r, path, 0, "cannot use it as state directory: %s; %s", strerror(error), cure(error));
	return result == KITH_FILE_DENIED || result == KITH_FILE_FULL ? result : KITH_FILE_OS;
}

/* Who holds it is for the sentence only. */
static enum kith_file_result busy(const char *path, int fd, struct kith_report *r)
{
	char holder[32] = "";
	ssize_t n = pread(fd, holder, sizeof holder - 1, 0);

	holder[n > 0 ? n : 0] = '\0';
	holder[strcspn(holder, "\n")] = '\0';
	kith_report_add(r, path, 0,
			"in use by another process%s%s; stop it first, or name another directory "
			"with --state", *holder != '\0' ? ", " : "", holder);
	return KITH_FILE_BUSY;
}

static enum kith_file_result take_lock(const char *path, int fd, struct kith_report *r)
{
	char pid[32];
	int len = snprintf(pid, sizeof pid, "pid %ld\n", (long)getpid());

	if (flock(fd, LOCK_EX | LOCK_NB) != 0)
		return errno == EWOULDBLOCK ? busy(path, fd, r) : refused(path, r);
	/* On a full disk the lock still holds, it only does not tell by whom. */
	if (ftruncate(fd, 0) != 0 || pwrite(fd, pid, (size_t)len, 0) != len)
		errno = 0;
	return KITH_FILE_OK;
}

enum kith_file_result kith_state_open(struct kith_state *s, const char *path,
				      struct kith_report *r)
{
	struct kith_state out = {.lock_fd = -1};
	enum kith_file_result result;
	char lock[KITH_PATH_MAX];

	if (strlen(path) + KITH_STATE_NAME_ROOM > sizeof out.path) {
		errno = ENAMETOOLONG;
		return refused(path, r);
	}
	memcpy(out.path, path, strlen(path) + 1);
	errno = kith_file_make_directory(path, S_IRWXU);
	if (errno != 0)
		return refused(path, r);
	out.lock_fd = open(kith_state_path(&out, KITH_STATE_LOCK, lock),
			   O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, S_IRUSR | S_IWUSR);
	if (out.lock_fd < 0)
		return refused(path, r);
	(void)fchmod(out.lock_fd, S_IRUSR | S_IWUSR);
	result = take_lock(path, out.lock_fd, r);
	if (result != KITH_FILE_OK) {
		close(out.lock_fd);
		return result;
	}
	*s = out;
	return KITH_FILE_OK;
}

void kith_state_close(struct kith_state *s)
{
	close(s->lock_fd); /* releases the lock; the file stays, so that the lock stays one file */
	s->lock_fd = -1;
}

static int lock_directory(const char *path, int operation, int wait_ms)
{
	enum { POLL_MS = 5 };
	const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	for (; fd >= 0 && flock(fd, operation | LOCK_NB) != 0; wait_ms -= POLL_MS) {
		if (errno != EWOULDBLOCK || wait_ms <= 0) {
			close(fd);
			return -1;
		}
		nanosleep(&(struct timespec){.tv_nsec = POLL_MS * 1000000L}, NULL);
	}
	return fd;
}

int kith_state_defer_start(const char *path)
{
	return lock_directory(path, LOCK_EX, DEFER_MAX_MS);
}

void kith_state_await_start(const char *path)
{
	const int fd = lock_directory(path, LOCK_SH, DEFER_MAX_MS);

	if (fd >= 0)
		close(fd);
}

const char *kith_state_path(const struct kith_state *s, const char *name, char *out)
{
	int len = snprintf(out, KITH_PATH_MAX, "%s/%s", s->path, name);

	KITH_ASSERT(len > 0 && len < KITH_PATH_MAX);
	return out;
}

static bool has_mark(const char *path, const char *name)
{
	char mark[KITH_PATH_MAX + KITH_STATE_NAME_ROOM];

	snprintf(mark, sizeof mark, "%s/%s", path, name);
	return access(mark, F_OK) == 0;
}

bool kith_state_has_left(const char *path)
{
	return has_mark(path, KITH_STATE_LEFT);
}

bool kith_state_is_first(const char *path)
{
	return has_mark(path, KITH_STATE_FIRST);
}

bool kith_state_is_revoked(const char *path)
{
	return has_mark(path, KITH_STATE_REVOKED);
}

void kith_state_mark_revoked(const struct kith_state *s, bool is_revoked)
{
	struct kith_report ignored = {0};
	char path[KITH_PATH_MAX];

	kith_state_path(s, KITH_STATE_REVOKED, path);
	if (is_revoked)
		(void)kith_file_write(path, 0, "", 0, &ignored);
	else
		(void)unlink(path);
	kith_report_clear(&ignored);
}

enum kith_file_result kith_state_identity_read(const struct kith_state *s,
					       uint8_t seed[KITH_KEY_LEN], struct kith_report *r)
{
	uint8_t key[KITH_KEY_LEN] = {0};
	enum kith_file_result result;
	char path[KITH_PATH_MAX], *text;
	size_t len;

	kith_state_path(s, KITH_STATE_IDENTITY, path);
	result = kith_file_read(path, KITH_FILE_SECRET, &text, &len, r);
	if (result != KITH_FILE_OK)
		return result;
	result = kith_fields_parse(path, text, len, fields, sizeof fields / sizeof *fields, key, r);
	kith_file_free(&text, len);
	if (result == KITH_FILE_OK)
		memcpy(seed, key, sizeof key);
	explicit_bzero(key, sizeof key);
	return result;
}

enum kith_file_result kith_state_identity_write(const struct kith_state *s,
						const uint8_t seed[KITH_KEY_LEN],
						const struct kith_mid *mid, struct kith_report *r)
{
	char path[KITH_PATH_MAX], text[256];
	enum kith_file_result result;
	struct kith_text t;

	kith_state_path(s, KITH_STATE_IDENTITY, path);
	if (access(path, F_OK) == 0) {
		kith_report_add(r, path, 0,
				"another identity is installed here; use an empty state directory");
		return KITH_FILE_EXISTS;
	}
	result = kith_epoch_write(s->path, mid, 0, r);
	if (result != KITH_FILE_OK)
		return result;
	kith_text_init(&t, text, sizeof text);
	kith_text_str(&t,
		      "# SECRET: anyone who has this file can act as this member\n"
		      "version = 1\n");
	kith_field_print_key(&t, "identity", seed);
	result = kith_file_write(path, KITH_FILE_NEW, text, t.len, r);
	explicit_bzero(text, sizeof text);
	return result;
}
