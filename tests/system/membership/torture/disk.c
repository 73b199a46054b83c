/* SPDX-License-Identifier: ISC */
/*
 * A library for LD_PRELOAD that makes the directory $TORTURE_DISK full, read-only or stalled. The
 * first byte of the file $TORTURE_DISK_MODE selects the fault. Reads always work, as from a cache.
 */
#undef _FORTIFY_SOURCE
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define NEXT(name) ((__typeof__(&(name)))dlsym(RTLD_NEXT, #name))

enum { SOUND = '-', FULL = 'f', READ_ONLY = 'r', STALLED = 's', POLL_US = 5000 };

static const volatile char *mode;
static const char *disk;

__attribute__((constructor)) static void map_mode(void)
{
	const char *path = getenv("TORTURE_DISK_MODE");
	const int fd = path != NULL ? NEXT(open)(path, O_RDONLY) : -1;

	disk = getenv("TORTURE_DISK");
	mode = mmap(NULL, 1, PROT_READ, MAP_SHARED, fd, 0);
	if (disk == NULL || mode == MAP_FAILED)
		abort();
	close(fd);
}

/* Waits while the disk is stalled. Sets errno if it returns true. */
static bool fails_at(const char *path, bool needs_space)
{
	if (mode == NULL || strncmp(path, disk, strlen(disk)) != 0)
		return false;
	while (*mode == STALLED)
		usleep(POLL_US);
	if (*mode != READ_ONLY && (*mode != FULL || !needs_space))
		return false;
	errno = *mode == FULL ? ENOSPC : EROFS;
	return true;
}

static bool fails_on(int fd, bool needs_space)
{
	char link[32], path[PATH_MAX] = "";

	if (mode == NULL || *mode == SOUND)
		return false;
	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	return readlink(link, path, sizeof(path) - 1) > 0 && fails_at(path, needs_space);
}

int open(const char *file, int oflag, ...)
{
	mode_t permissions = 0;
	va_list rest;

	va_start(rest, oflag);
	if (oflag & O_CREAT)
		permissions = va_arg(rest, mode_t);
	va_end(rest);
	if ((oflag & O_ACCMODE) != O_RDONLY && fails_at(file, false))
		return -1;
	return NEXT(open)(file, oflag, permissions);
}

ssize_t write(int fd, const void *buf, size_t n)
{
	return fails_on(fd, true) ? -1 : NEXT(write)(fd, buf, n);
}

ssize_t pwrite(int fd, const void *buf, size_t n, off_t offset)
{
	return fails_on(fd, true) ? -1 : NEXT(pwrite)(fd, buf, n, offset);
}

int ftruncate(int fd, off_t length)
{
	return fails_on(fd, false) ? -1 : NEXT(ftruncate)(fd, length);
}

/* No fault empties the kernel's cache, so the real disk need not slow the test down. */
int fsync(int fd)
{
	return fails_on(fd, false) ? -1 : 0;
}

int fdatasync(int fildes)
{
	return fsync(fildes);
}

int rename(const char *old, const char *new)
{
	return fails_at(new, false) ? -1 : NEXT(rename)(old, new);
}

int unlink(const char *name)
{
	return fails_at(name, false) ? -1 : NEXT(unlink)(name);
}
