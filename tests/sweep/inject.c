/* SPDX-License-Identifier: ISC */
/*
 * An LD_PRELOAD library that traces the file system calls below SWEEP_ROOT, and injects a fault at
 * one of them. A call is named "ACTOR CALL PATH", so other threads and processes do not shift it.
 * SWEEP_ACTOR names the process; the actor "peer" stands for another host, and is left alone.
 * All processes share the plan in SWEEP_ROOT.plan, and append to SWEEP_ROOT.trace.
 */
#include <ctype.h>
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* The headers declare some of the replaced functions only in fortified builds. */
#pragma GCC diagnostic ignored "-Wmissing-prototypes"

#define REAL(name) ((__typeof__(&(name)))dlsym(RTLD_NEXT, #name))

enum { NAME_BYTES = 512, RANDOM_BYTES = 6 };

/* injector.py has the same numbers and layout. */
enum fault { OFF, TRACE, KILL, FULL, IO, TORN, ZEROS, PAUSE };

static struct plan {
	atomic_int fault;
	atomic_int countdown; /* the call that takes this to 0 gets the fault */
	char call[NAME_BYTES];
} *plan;

static const char *root, *actor;
static _Thread_local char random_part[RANDOM_BYTES + 1]; /* of the last temporary name */

static int open_beside_root(const char *suffix, int flags)
{
	char path[NAME_BYTES];

	snprintf(path, sizeof path, "%s.%s", root, suffix);
	return REAL(open)(path, flags | O_CLOEXEC);
}

__attribute__((constructor)) static void map_plan(void)
{
	int fd;

	root = getenv("SWEEP_ROOT");
	actor = getenv("SWEEP_ACTOR");
	fd = open_beside_root("plan", O_RDWR);
	plan = mmap(NULL, sizeof *plan, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (plan == MAP_FAILED)
		abort();
	REAL(close)(fd);
}

/* Writes the path from the root, which is the working directory. A NULL path stands for fd itself.
 * Returns false if the file is not swept. */
static bool locate(int fd, const char *path, char out[NAME_BYTES])
{
	char entry[32], base[NAME_BYTES] = "", whole[2 * NAME_BYTES];
	char *rest, *found;

	if (plan == NULL || plan->fault == OFF || strcmp(actor, "peer") == 0)
		return false;
	snprintf(entry, sizeof entry, "/proc/self/fd/%d", fd);
	if (path != NULL && path[0] == '/')
		snprintf(whole, sizeof whole, "%s", path);
	else if (fd == AT_FDCWD || readlink(entry, base, sizeof base - 1) > 0)
		snprintf(whole, sizeof whole, "%s%s%s", fd == AT_FDCWD ? root : base,
			 path != NULL ? "/" : "", path != NULL ? path : "");
	else
		return false;
	rest = whole + strlen(root);
	if (strncmp(whole, root, strlen(root)) != 0 || (*rest != '/' && *rest != '\0'))
		return false;
	while (strncmp(rest, "/./", 3) == 0)
		rest += 2;
	if (random_part[0] != '\0' && (found = strstr(rest, random_part)) != NULL)
		memset(found, 'X', RANDOM_BYTES);
	/* kith init names its mark after the new authority. */
	if ((found = strstr(rest, "/init-")) != NULL)
		for (found += strlen("/init-"); isxdigit((unsigned char)*found); found++)
			*found = 'X';
	snprintf(out, NAME_BYTES, "%s", strlen(rest) > 1 ? rest + 1 : ".");
	return true;
}

static void trace(const char *call, const char *note)
{
	const int fd = open_beside_root("trace", O_WRONLY | O_APPEND);

	dprintf(fd, "%s\t%s\n", call, note);
	REAL(close)(fd);
}

/* Traces a call and returns its fault, or OFF. A full disk stays full for all that needs space. */
static enum fault visit(const char *verb, int fd, const char *path, bool needs_space,
			const char *note)
{
	char file[NAME_BYTES], call[2 * NAME_BYTES];
	const int saved = errno;
	enum fault fault = OFF;

	if (locate(fd, path, file)) {
		snprintf(call, sizeof call, "%s %s %s", actor, verb, file);
		if ((strcmp(call, plan->call) == 0 && --plan->countdown == 0) ||
		    (plan->fault == FULL && plan->countdown <= 0 && needs_space))
			fault = plan->fault;
		trace(call, fault == OFF || fault == PAUSE ? note : "FAULT");
	}
	if (fault == KILL)
		raise(SIGKILL);
	while (fault == PAUSE && plan->fault == PAUSE)
		usleep(2000);
	errno = fault == FULL ? ENOSPC : fault == IO ? EIO : saved;
	return fault == PAUSE ? OFF : fault;
}

static bool fails(const char *verb, int fd, const char *path)
{
	return visit(verb, fd, path, false, "") != OFF;
}

static bool is_absent(int fd, const char *path)
{
	return faccessat(fd, path, F_OK, 0) != 0;
}

static bool making_fails(const char *verb, int fd, const char *path)
{
	return is_absent(fd, path) ? visit(verb, fd, path, true, "") != OFF
				   : fails("open", fd, path);
}

static bool removal_fails(int fd, const char *path)
{
	return fails(is_absent(fd, path) ? "stat" : "unlink", fd, path);
}

static bool move_fails(const char *verb, int from_fd, const char *from, int fd, const char *to)
{
	char source[NAME_BYTES];

	return locate(from_fd, from, source) && visit(verb, fd, to, false, source) != OFF;
}

/* A torn write stores its first half. With ZEROS the file also gets its whole new length. */
static bool write_fails(int fd, const char *data, size_t len, off_t offset)
{
	struct stat st;
	enum fault fault;

	/* Before version 2.33, glibc has no symbol fstat, so REAL() would not find it. */
	if (fstatat(fd, "", &st, AT_EMPTY_PATH) != 0 || !S_ISREG(st.st_mode))
		return false;
	if (offset < 0)
		offset = fcntl(fd, F_GETFL) & O_APPEND ? st.st_size : lseek(fd, 0, SEEK_CUR);
	fault = visit("write", fd, NULL, offset + (off_t)len > st.st_size, "");
	if (fault == TORN || fault == ZEROS) {
		REAL(pwrite)(fd, data, len / 2, offset);
		if (fault == ZEROS && offset + (off_t)len > st.st_size)
			REAL(ftruncate)(fd, offset + (off_t)len);
		raise(SIGKILL);
	}
	return fault != OFF;
}

static int open_file(int fd, const char *path, int flags, va_list rest)
{
	const mode_t mode = flags & O_CREAT ? va_arg(rest, mode_t) : 0;

	if (flags & O_CREAT ? making_fails("create", fd, path) : fails("open", fd, path))
		return -1;
	return REAL(openat)(fd, path, flags, mode);
}

int open(const char *path, int flags, ...)
{
	va_list rest;
	int fd;

	va_start(rest, flags);
	fd = open_file(AT_FDCWD, path, flags, rest);
	va_end(rest);
	return fd;
}

int openat(int fd, const char *path, int flags, ...)
{
	va_list rest;

	va_start(rest, flags);
	fd = open_file(fd, path, flags, rest);
	va_end(rest);
	return fd;
}

int mkostemp(char *path, int flags)
{
	const int fd = making_fails("create", AT_FDCWD, path) ? -1 : REAL(mkostemp)(path, flags);

	memcpy(random_part, path + strlen(path) - RANDOM_BYTES, RANDOM_BYTES);
	return fd;
}

int mkstemp(char *path)
{
	return mkostemp(path, 0);
}

/* Only a writer can lose data here. Linux frees the descriptor even if the call fails. */
int close(int fd)
{
	const bool has_failed =
		(fcntl(fd, F_GETFL) & O_ACCMODE) != O_RDONLY && fails("close", fd, NULL);

	return REAL(close)(fd) != 0 || has_failed ? -1 : 0;
}

/* Notes a lock that is taken, so that the test can resume the paused holder. */
int flock(int fd, int how)
{
	if (!(how & LOCK_UN) && fails("lock", fd, NULL))
		return -1;
	if (REAL(flock)(fd, how | LOCK_NB) == 0)
		return 0;
	(void)fails("busy", fd, NULL);
	return REAL(flock)(fd, how);
}

/* stdio writes through calls that no library can replace, so its file gives way to /dev/full. */
int fflush(FILE *file)
{
	if (file != NULL && visit("flush", fileno(file), NULL, true, "") != OFF)
		dup2(REAL(open)("/dev/full", O_WRONLY | O_CLOEXEC), fileno(file));
	return REAL(fflush)(file);
}

/* A passphrase would cost each point seconds, so the key derivation gets libsodium's least work. */
int crypto_pwhash(unsigned char *key, unsigned long long key_len, const char *phrase,
		  unsigned long long phrase_len, const unsigned char *salt,
		  unsigned long long passes, size_t memory_bytes, int algorithm)
{
	(void)passes;
	(void)memory_bytes;
	return REAL(crypto_pwhash)(key, key_len, phrase, phrase_len, salt, 1, 8192, algorithm);
}

/* clang-format off */
#define WRAP(type, name, parameters, arguments, has_failed, failure) \
	type name parameters { return (has_failed) ? (failure) : REAL(name) arguments; }
#define HERE AT_FDCWD, path

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): names of glibc */
WRAP(ssize_t, __read_chk, (int fd, void *p, size_t n, size_t max), (fd, p, n, max),
     fails("read", fd, NULL), -1)
WRAP(ssize_t, __pread_chk, (int fd, void *p, size_t n, off_t at, size_t max), (fd, p, n, at, max),
     fails("read", fd, NULL), -1)
WRAP(int, __open_2, (const char *path, int flags), (path, flags), fails("open", HERE), -1)
WRAP(int, __openat_2, (int fd, const char *path, int flags), (fd, path, flags), fails("open", fd, path), -1)
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
WRAP(ssize_t, read, (int fd, void *p, size_t n), (fd, p, n), fails("read", fd, NULL), -1)
WRAP(ssize_t, pread, (int fd, void *p, size_t n, off_t at), (fd, p, n, at), fails("read", fd, NULL), -1)
WRAP(ssize_t, write, (int fd, const void *p, size_t n), (fd, p, n), write_fails(fd, p, n, -1), -1)
WRAP(ssize_t, pwrite, (int fd, const void *p, size_t n, off_t at), (fd, p, n, at),
     write_fails(fd, p, n, at), -1)
WRAP(FILE *, fopen, (const char *path, const char *mode), (path, mode),
     mode[0] == 'r' ? fails("open", HERE) : making_fails("create", HERE), NULL)
WRAP(DIR *, opendir, (const char *path), (path), fails("open", HERE), NULL)
WRAP(int, stat, (const char *path, struct stat *st), (path, st), fails("stat", HERE), -1)
WRAP(int, lstat, (const char *path, struct stat *st), (path, st), fails("stat", HERE), -1)
WRAP(int, fstat, (int fd, struct stat *st), (fd, st), fails("stat", fd, NULL), -1)
WRAP(int, access, (const char *path, int how), (path, how), fails("stat", HERE), -1)
WRAP(int, fsync, (int fd), (fd), fails("sync", fd, NULL), -1)
WRAP(int, fdatasync, (int fd), (fd), fails("sync", fd, NULL), -1)
WRAP(int, ftruncate, (int fd, off_t n), (fd, n), fails("truncate", fd, NULL), -1)
WRAP(int, posix_fallocate, (int fd, off_t at, off_t n), (fd, at, n),
     visit("reserve", fd, NULL, true, "") != OFF, errno)
WRAP(int, mkdir, (const char *path, mode_t mode), (path, mode), making_fails("mkdir", HERE), -1)
WRAP(int, chmod, (const char *path, mode_t mode), (path, mode), fails("chmod", HERE), -1)
WRAP(int, fchmod, (int fd, mode_t mode), (fd, mode), fails("chmod", fd, NULL), -1)
WRAP(int, chown, (const char *path, uid_t u, gid_t g), (path, u, g), fails("chown", HERE), -1)
WRAP(int, fchown, (int fd, uid_t u, gid_t g), (fd, u, g), fails("chown", fd, NULL), -1)
WRAP(int, fchownat, (int fd, const char *path, uid_t u, gid_t g, int flags), (fd, path, u, g, flags),
     fails("chown", fd, path), -1)
WRAP(int, unlink, (const char *path), (path), removal_fails(HERE), -1)
WRAP(int, remove, (const char *path), (path), removal_fails(HERE), -1)
WRAP(int, rmdir, (const char *path), (path), removal_fails(HERE), -1)
WRAP(int, unlinkat, (int fd, const char *path, int flags), (fd, path, flags), removal_fails(fd, path), -1)
WRAP(int, link, (const char *from, const char *path), (from, path),
     move_fails("link", AT_FDCWD, from, HERE), -1)
WRAP(int, rename, (const char *from, const char *path), (from, path),
     move_fails("rename", AT_FDCWD, from, HERE), -1)
/* clang-format on */
