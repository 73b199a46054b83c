/* SPDX-License-Identifier: ISC */
#include <config.h> /* mkostemp() */

#include "files/disk.h"
#include "base/shell.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PATH_ROOM = 1100, SECRET_MODE = S_IRUSR | S_IWUSR, ATTEMPTS = 3 };

#define TEMPORARY ".tmp"
#define UNIQUE ".XXXXXX"
#define NO_GROUP ((gid_t)-1)

enum kith_file_result kith_file_result_of(int error)
{
	switch (error) {
	case 0:
		return KITH_FILE_OK;
	case ENOENT:
		return KITH_FILE_ABSENT;
	case EEXIST:
		return KITH_FILE_EXISTS;
	case EACCES:
	case EPERM:
	case EROFS:
		return KITH_FILE_DENIED;
	case ENOSPC:
	case EDQUOT:
	case EFBIG:
		return KITH_FILE_FULL;
	default:
		return KITH_FILE_OS;
	}
}

int kith_file_exit_code(enum kith_file_result result)
{
	switch (result) {
	case KITH_FILE_OK:
		return 0;
	case KITH_FILE_ABSENT:
	case KITH_FILE_BAD:
	case KITH_FILE_EXISTS:
		return 78;
	case KITH_FILE_BUSY:
		return 75;
	case KITH_FILE_DENIED:
		return 77;
	case KITH_FILE_FULL:
	case KITH_FILE_OS:
		return 71;
	}
	return 71;
}

static enum kith_file_result refused(struct kith_report *r, const char *path, const char *verb,
				     int error)
{
	enum kith_file_result result = kith_file_result_of(error);
	const char *cure = "";

	if (result == KITH_FILE_DENIED)
		cure = error == EROFS ? "; the file system is read-only"
				      : "; run as the user who owns it, or change its owner";
	else if (result == KITH_FILE_FULL)
		cure = "; free some space (the previous contents are intact)";
	kith_report_add(r, path, 0, "cannot %s: %s%s", verb, strerror(error), cure);
	return result;
}

static enum kith_file_result check_kind(const char *path, int fd, unsigned flags,
					struct kith_report *r)
{
	char word[KITH_SHELL_WORD_MAX];
	struct stat st;

	if (fstat(fd, &st) != 0)
		return refused(r, path, "stat it", errno);
	if (!S_ISREG(st.st_mode)) {
		kith_report_add(r, path, 0, "not a regular file");
		return KITH_FILE_BAD;
	}
	/* The group may read it: root:kith 0640 is how a package installs a secret. */
	if ((flags & KITH_FILE_SECRET) && (st.st_mode & S_IRWXO) != 0) {
		kith_report_add(r, path, 0,
				"this secret is open to every user of this host (mode %04o); run chmod "
				"o=%s; on FAT or a network share, set the mode in the mount options",
				(unsigned)(st.st_mode & 07777), kith_shell_operand(path, word));
		return KITH_FILE_DENIED;
	}
	return KITH_FILE_OK;
}

/* Up to max bytes into buf; -1 with errno. */
static ssize_t read_all(int fd, char *buf, size_t max)
{
	size_t len = 0;

	while (len < max) {
		ssize_t n = read(fd, buf + len, max - len);

		if (n == 0)
			break;
		if (n > 0)
			len += (size_t)n;
		else if (errno != EINTR)
			return -1;
	}
	return (ssize_t)len;
}

static enum kith_file_result read_open(const char *path, int fd, size_t max, char **data,
				       size_t *len, struct kith_report *r)
{
	enum kith_file_result result;
	char *buf = malloc(max + 2);
	ssize_t n;

	if (buf == NULL)
		return refused(r, path, "read it", ENOMEM);
	n = read_all(fd, buf, max + 1);
	if (n < 0) {
		result = refused(r, path, "read it", errno);
	} else if ((size_t)n > max) {
		kith_report_add(r, path, 0, "larger than %zu KiB; is it the right file?", max / 1024);
		result = KITH_FILE_BAD;
	} else {
		buf[n] = '\0';
		*data = buf;
		*len = (size_t)n;
		return KITH_FILE_OK;
	}
	explicit_bzero(buf, max + 2);
	free(buf);
	return result;
}

static enum kith_file_result read_once(const char *path, unsigned flags, size_t max, char **data,
				       size_t *len, struct kith_report *r)
{
	enum kith_file_result result;
	/* Not blocking: somebody may have put a FIFO there. */
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);

	if (fd < 0)
		return errno == ENOENT ? KITH_FILE_ABSENT : refused(r, path, "open it", errno);
	result = check_kind(path, fd, flags, r);
	if (result == KITH_FILE_OK)
		result = read_open(path, fd, max, data, len, r);
	close(fd);
	return result;
}

/* An I/O error may pass, so a failed read is repeated once. */
static enum kith_file_result read_file(const char *path, unsigned flags, size_t max, char **data,
				       size_t *len, struct kith_report *r)
{
	struct kith_report ignored = {0};
	const enum kith_file_result result = read_once(path, flags, max, data, len, &ignored);

	kith_report_clear(&ignored);
	if (result == KITH_FILE_OK || result == KITH_FILE_ABSENT)
		return result;
	return read_once(path, flags, max, data, len, r);
}

enum kith_file_result kith_file_read(const char *path, unsigned flags, char **data, size_t *len,
				     struct kith_report *r)
{
	return read_file(path, flags, KITH_FILE_SIZE_MAX, data, len, r);
}

enum kith_file_result kith_file_read_long(const char *path, size_t max, char **data, size_t *len,
					  struct kith_report *r)
{
	struct stat st;

	/* As large as it is, not as large as it may be; should it grow meanwhile, it is refused. */
	if (stat(path, &st) == 0 && st.st_size >= 0 && (uint64_t)st.st_size < max)
		max = (size_t)st.st_size;
	return read_file(path, 0, max, data, len, r);
}

void kith_file_free(char **data, size_t len)
{
	if (*data == NULL)
		return;
	explicit_bzero(*data, len);
	free(*data);
	*data = NULL;
}

static int write_all(int fd, const char *p, size_t len)
{
	while (len > 0) {
		ssize_t n = write(fd, p, len);

		if (n >= 0) {
			p += n;
			len -= (size_t)n;
		} else if (errno != EINTR) {
			return errno;
		}
	}
	return 0;
}

/* Copies the directory of `path` to `dir`, and returns the name inside it. */
static const char *split(const char *path, char dir[PATH_ROOM])
{
	size_t len = strlen(path);

	while (len > 1 && path[len - 1] == '/')
		len--;
	while (len > 0 && path[len - 1] != '/')
		len--;
	if (len == 0)
		snprintf(dir, PATH_ROOM, ".");
	else
		snprintf(dir, PATH_ROOM, "%.*s", len == 1 ? 1 : (int)len - 1, path);
	return path + len;
}

/* Releases up to 1.2.0 leave temporary files without the unique part. */
static bool is_temporary_of(const char *entry, const char *name)
{
	const size_t len = strlen(name);

	if (strncmp(entry, name, len) != 0 || strncmp(entry + len, TEMPORARY, strlen(TEMPORARY)) != 0)
		return false;
	entry += len + strlen(TEMPORARY);
	return *entry == '\0' || (*entry == '.' && strlen(entry) == strlen(UNIQUE));
}

/* A writer holds a lock on its temporary file, so an unlocked one was left by a crash. */
static void remove_leftovers(const char *path)
{
	char parent[PATH_ROOM];
	const char *name = split(path, parent);
	DIR *dir = opendir(parent);

	if (dir == NULL)
		return;
	for (const struct dirent *e; (e = readdir(dir)) != NULL;) {
		int fd;

		if (!is_temporary_of(e->d_name, name))
			continue;
		fd = openat(dirfd(dir), e->d_name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
		if (fd < 0)
			continue;
		if (flock(fd, LOCK_SH | LOCK_NB) == 0)
			(void)unlinkat(dirfd(dir), e->d_name, 0);
		close(fd);
	}
	closedir(dir);
}

/* Returns a new, locked file beside `path`, or -1 with errno. */
static int open_temporary(const char *path, char temporary[PATH_ROOM])
{
	for (int i = 0; i < ATTEMPTS; i++) {
		struct stat st;
		int fd;

		if (snprintf(temporary, PATH_ROOM, "%s" TEMPORARY UNIQUE, path) >= PATH_ROOM) {
			errno = ENAMETOOLONG;
			return -1;
		}
		fd = mkostemp(temporary, O_CLOEXEC);
		if (fd < 0)
			return -1;
		/* Until the file is locked, another writer can take it for a leftover. */
		if ((flock(fd, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) &&
		    (lstat(temporary, &st) == 0 || errno != ENOENT))
			return fd;
		close(fd);
	}
	errno = EBUSY;
	return -1;
}

/* FAT and some network shares take their modes from the mount options. */
static int error_of_chmod(int returned)
{
	return returned == 0 || errno == EPERM || errno == ENOTSUP || errno == ENOSYS ? 0 : errno;
}

static int write_durably(int fd, const void *data, size_t len)
{
	const int error = write_all(fd, data, len);

	return error == 0 && fsync(fd) != 0 ? errno : error;
}

/* Btrfs accepts this attribute for an empty file, and most other file systems do not know it. */
static void disable_copy_on_write(int fd)
{
	int attributes = 0;

	if (ioctl(fd, FS_IOC_GETFLAGS, &attributes) != 0)
		return;
	attributes = (attributes & ~(FS_COMPR_FL | FS_NOCOMP_FL)) | FS_NOCOW_FL;
	(void)ioctl(fd, FS_IOC_SETFLAGS, &attributes);
}

/* Btrfs keeps a short file in its metadata, which it always copies, so blank lines fill the block. */
static int write_in_place(int fd, const void *data, size_t len)
{
	char block[4096];
	int error, attributes = 0;

	if (len < sizeof(block) && ioctl(fd, FS_IOC_GETFLAGS, &attributes) == 0 &&
	    (attributes & FS_NOCOW_FL)) {
		memset(block, '\n', sizeof(block));
		data = memcpy(block, data, len);
		len = sizeof(block);
	}
	error = write_all(fd, data, len);
	return error == 0 && (ftruncate(fd, (off_t)len) != 0 || fsync(fd) != 0) ? errno : error;
}

int kith_file_sync_parent(const char *path)
{
	char dir[PATH_ROOM];
	int error = 0, fd;

	(void)split(path, dir);
	fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return errno;
	/* Some file systems know no fsync of a directory; they have nothing better to offer. */
	if (fsync(fd) != 0 && errno != EINVAL && errno != ENOTSUP)
		error = errno;
	close(fd);
	return error;
}

/* Ends a change that other processes see already. */
static enum kith_file_result commit(const char *path, const char *done, struct kith_report *r)
{
	const int error = kith_file_sync_parent(path);

	if (error == 0)
		return KITH_FILE_OK;
	kith_report_add(r, path, 0,
			"%s, but a power cut may undo that: cannot sync its directory: %s; check the disk",
			done, strerror(error));
	return KITH_FILE_OS;
}

/* For file systems without hard links, such as FAT and many network shares. An empty file claims
 * the name first; a crash before the rename leaves that empty file. */
static int claim_and_rename(const char *temporary, const char *path)
{
	int error, fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, SECRET_MODE);

	if (fd < 0)
		return errno;
	close(fd);
	if (rename(temporary, path) == 0)
		return 0;
	error = errno;
	(void)unlink(path);
	return error;
}

static int move_into_place(const char *temporary, const char *path, unsigned flags)
{
	if (!(flags & KITH_FILE_NEW))
		return rename(temporary, path) != 0 ? errno : 0;
	/* link(), other than rename(), fails when the name is taken. */
	if (link(temporary, path) != 0)
		return errno == EEXIST ? EEXIST : claim_and_rename(temporary, path);
	(void)unlink(temporary);
	return 0;
}

bool kith_file_is_public(int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && (st.st_mode & S_IRWXO) != 0;
}

/* Some file systems accept a mode and ignore it, so the result comes from a second look. */
bool kith_file_make_private(int fd)
{
	return !kith_file_is_public(fd) || (fchmod(fd, SECRET_MODE) == 0 && !kith_file_is_public(fd));
}

/* A user namespace may lack the group, which is EINVAL. */
static int set_access(int fd, gid_t group)
{
	const bool is_shared = group != NO_GROUP && fchown(fd, (uid_t)-1, group) == 0;

	if (group != NO_GROUP && !is_shared && errno != EINVAL && error_of_chmod(-1) != 0)
		return errno;
	return error_of_chmod(fchmod(fd, SECRET_MODE | (is_shared ? S_IRGRP : 0)));
}

static int replace(const char *path, unsigned flags, gid_t group, const void *data, size_t len)
{
	char temporary[PATH_ROOM];
	int error, fd;

	remove_leftovers(path);
	fd = open_temporary(path, temporary);
	if (fd < 0)
		return errno;
	error = set_access(fd, group);
	if (error == 0 && (flags & KITH_FILE_IN_PLACE)) {
		disable_copy_on_write(fd);
		error = write_in_place(fd, data, len);
	} else if (error == 0) {
		error = write_durably(fd, data, len);
	}
	if (error == 0)
		error = move_into_place(temporary, path, flags);
	if (error != 0)
		(void)unlink(temporary);
	close(fd); /* releases the lock; fsync() has reported any error of the write */
	return error;
}

enum kith_file_result kith_file_write(const char *path, unsigned flags, const void *data, size_t len,
				      struct kith_report *r)
{
	return kith_file_write_for_group(path, flags, NO_GROUP, data, len, r);
}

enum kith_file_result kith_file_write_for_group(const char *path, unsigned flags, gid_t group,
						const void *data, size_t len, struct kith_report *r)
{
	const int error = replace(path, flags, group, data, len);
	enum kith_file_result result;

	if (error == 0)
		return commit(path, "written", r);
	if (error == EEXIST) {
		kith_report_add(r, path, 0, "already exists; not overwritten");
		return KITH_FILE_EXISTS;
	}
	result = refused(r, path, "write it", error);
	/* Here ENOENT is a missing directory, which is not an absent file. */
	return result == KITH_FILE_ABSENT ? KITH_FILE_OS : result;
}

enum kith_file_result kith_file_overwrite(const char *path, const void *data, size_t len,
					  struct kith_report *r)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK), error;

	if (fd < 0)
		return errno == ENOENT ? KITH_FILE_ABSENT : refused(r, path, "open it", errno);
	error = write_in_place(fd, data, len);
	close(fd);
	return error == 0 ? commit(path, "written", r) : refused(r, path, "write it", error);
}

enum kith_file_result kith_file_remove(const char *path, struct kith_report *r)
{
	char dir[PATH_ROOM];

	remove_leftovers(path);
	if (unlink(path) == 0)
		return commit(path, "removed", r);
	if (errno != ENOENT)
		return refused(r, path, "remove it", errno);
	(void)split(path, dir);
	if (access(dir, F_OK) != 0 && errno == ENOENT)
		return KITH_FILE_OK;
	/* An earlier removal may have ended before its sync. */
	return commit(path, "removed", r);
}

static int append_open(int fd, const void *data, size_t len)
{
	struct stat st;
	int error;

	if (fstat(fd, &st) != 0)
		return errno;
	error = write_durably(fd, data, len);
	/* Half a piece would hide whatever is added behind it later. */
	if (error != 0 && ftruncate(fd, st.st_size) != 0)
		return errno;
	return error;
}

enum kith_file_result kith_file_append(const char *path, const void *data, size_t len,
				       struct kith_report *r)
{
	int fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC | O_NOFOLLOW), error;

	if (fd < 0)
		return errno == ENOENT ? KITH_FILE_ABSENT : refused(r, path, "open it", errno);
	error = append_open(fd, data, len);
	if (close(fd) != 0 && error == 0)
		error = errno;
	return error == 0 ? KITH_FILE_OK : refused(r, path, "write it", error);
}

enum kith_file_result kith_file_append_fd(const char *path, int fd, const void *data, size_t len,
					  struct kith_report *r)
{
	const int error = append_open(fd, data, len);

	return error == 0 ? KITH_FILE_OK : refused(r, path, "write it", error);
}

int kith_file_make_directory(const char *path, mode_t mode)
{
	struct stat st;
	int error;

	if (mkdir(path, mode) != 0)
		return errno == EEXIST ? 0 : errno;
	error = stat(path, &st) != 0 ? errno : 0;
	if (error == 0 && (st.st_mode & mode) != mode)
		error = error_of_chmod(chmod(path, mode | (st.st_mode & S_ISGID)));
	if (error == 0)
		error = kith_file_sync_parent(path);
	if (error == 0 || error == EACCES) /* an unreadable parent cannot be synced */
		return 0;
	(void)rmdir(path); /* the next attempt would take it for finished */
	return error;
}

int kith_file_make_parents(const char *path)
{
	char part[PATH_ROOM];
	const size_t len = strlen(path);

	if (len >= sizeof part)
		return ENAMETOOLONG;
	memcpy(part, path, len + 1);
	for (char *p = part; *p != '\0'; p++) {
		int error;

		if (*p != '/' || p == part)
			continue;
		*p = '\0';
		error = kith_file_make_directory(part, 0755);
		if (error != 0)
			return error;
		*p = '/';
	}
	return 0;
}
