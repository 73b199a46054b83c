/* SPDX-License-Identifier: ISC */
/*
 * files/disk.h: whole files, read with a bound and written so that a crash, a power loss or a full
 * disk leaves either the old content or the new one: temporary file in the same directory, fsync,
 * rename, fsync of the directory. Each writer has its own temporary file, NAME.tmp.XXXXXX, and removes
 * those that a crash left. No mode depends on the umask.
 *
 * Every call that can fail gets a report and adds exactly one sentence to it when it fails, except
 * that a missing file (KITH_FILE_ABSENT) is the caller's to judge and adds none.
 */
#ifndef KITH_FILES_DISK_H
#define KITH_FILES_DISK_H

#include "files/report.h"
#include <sys/types.h>

enum kith_file_result {
	KITH_FILE_OK,
	KITH_FILE_ABSENT, /* there is no such file */
	KITH_FILE_BAD,    /* its content is not what it should be; kithd exits with 78 */
	KITH_FILE_EXISTS, /* it must not be there, and is */
	KITH_FILE_BUSY,   /* another process holds the lock; 75 */
	KITH_FILE_DENIED, /* permission; 77 */
	KITH_FILE_FULL,   /* disk or quota is full: the old content is still there */
	KITH_FILE_OS      /* any other refusal of the system; 71 */
};

enum kith_file_flag {
	KITH_FILE_SECRET = 1 << 0, /* reading: refused when other users may read or write it */
	KITH_FILE_NEW = 1 << 1,    /* writing: KITH_FILE_EXISTS if it is there already */
	KITH_FILE_IN_PLACE = 1 << 2 /* writing: prepares kith_file_overwrite(); both may add blank lines */
};

enum { KITH_FILE_SIZE_MAX = 64 * 1024 }; /* larger ones are not ours */

/* Reads all of it into malloc'd memory: *data is NUL-terminated beyond *len; free it with
 * kith_file_free(), which wipes it. Both written on success only. */
[[nodiscard]] enum kith_file_result kith_file_read(const char *path, unsigned flags, char **data,
						   size_t *len, struct kith_report *r);
void kith_file_free(char **data, size_t len);
/* The same of up to max bytes and without a secret: free() it. */
[[nodiscard]] enum kith_file_result kith_file_read_long(const char *path, size_t max, char **data,
							size_t *len, struct kith_report *r);
/* Writes it durably with mode 0600. The directory must exist. After KITH_FILE_OS, the new content
 * may be in place without being durable. */
[[nodiscard]] enum kith_file_result kith_file_write(const char *path, unsigned flags,
						    const void *data, size_t len,
						    struct kith_report *r);
/* kith_file_write() with this group and mode 0640, or with mode 0600 if the file cannot have the group. */
[[nodiscard]] enum kith_file_result kith_file_write_for_group(const char *path, unsigned flags,
							      gid_t group, const void *data,
							      size_t len, struct kith_report *r);
/* Returns whether the open file is a regular one that every user may read or write. */
bool kith_file_is_public(int fd);
/* Leaves such a file to its owner alone. Returns false if it stays public, as on FAT. */
[[nodiscard]] bool kith_file_make_private(int fd);
/* Writes durably into the blocks that the file has, which needs no free space unless the file system
 * insists on copying them. A failure or a power cut can tear the file, so the caller needs a second
 * copy. */
[[nodiscard]] enum kith_file_result kith_file_overwrite(const char *path, const void *data, size_t len,
							struct kith_report *r);
/* Removes the file durably. An absent file is a success. */
[[nodiscard]] enum kith_file_result kith_file_remove(const char *path, struct kith_report *r);
/* Adds to the end of a file that is there, durably. On failure it is as before, unless the system
 * refuses that, too. */
[[nodiscard]] enum kith_file_result kith_file_append(const char *path, const void *data, size_t len,
						     struct kith_report *r);
/* kith_file_append() for a file that the caller has opened and locked.
 * SMB refuses access to a locked file through any other descriptor; see flock(2). */
[[nodiscard]] enum kith_file_result kith_file_append_fd(const char *path, int fd, const void *data,
							size_t len, struct kith_report *r);
/* Makes the creation, renaming or removal of `path` durable. Returns 0 or errno. */
[[nodiscard]] int kith_file_sync_parent(const char *path);
/* Creates a directory durably with this mode; an existing one stays as it is. Returns 0 or errno. */
[[nodiscard]] int kith_file_make_directory(const char *path, mode_t mode);
/* Makes the directories above `path` that are missing, with mode 0755. 0 or errno. */
int kith_file_make_parents(const char *path);
/* Returns true if a read ended without showing what the file holds. The file may be sound, so the
 * caller must neither replace it nor call it damaged. */
static inline bool kith_file_is_unread(enum kith_file_result result)
{
	return result != KITH_FILE_OK && result != KITH_FILE_ABSENT && result != KITH_FILE_BAD;
}
/* What errno means to the caller. */
enum kith_file_result kith_file_result_of(int error);
/* The exit code of sysexits that kithd and kith use for it. */
int kith_file_exit_code(enum kith_file_result result);

#endif
