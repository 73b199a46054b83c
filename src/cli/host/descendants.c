/* SPDX-License-Identifier: ISC */
#include "cli/host/descendants.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { DEPTH_MAX = 256 };

bool kith_pids_add(struct kith_pids *set, pid_t pid)
{
	for (unsigned i = 0; i < set->count; i++)
		if (set->at[i] == pid)
			return false;
	if (set->count == KITH_PIDS_MAX)
		return false;
	set->at[set->count++] = pid;
	return true;
}

/* Returns 0 if the process is gone. The file reads "PID (NAME) STATE PARENT ...". */
static pid_t parent_of(pid_t pid)
{
	char path[32], line[128] = "";
	const char *name_end;
	int fd;

	snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return 0;
	name_end = read(fd, line, sizeof(line) - 1) > 0 ? strrchr(line, ')') : NULL;
	close(fd);
	if (name_end == NULL || strlen(name_end) < sizeof(") S"))
		return 0;
	return (pid_t)strtol(name_end + sizeof(") S"), NULL, 10);
}

/* The numbers in the /proc of another pid namespace would name the wrong processes. */
static bool is_proc_usable(void)
{
	char self[16] = "";

	return readlink("/proc/self", self, sizeof(self) - 1) > 0 &&
	       strtol(self, NULL, 10) == getpid();
}

static unsigned depth_below(pid_t ancestor, pid_t pid)
{
	for (unsigned depth = 1; pid > 1 && depth <= DEPTH_MAX; depth++) {
		pid = parent_of(pid);
		if (pid == ancestor)
			return is_proc_usable() ? depth : 0;
	}
	return 0;
}

unsigned kith_descendant_depth(pid_t pid)
{
	return depth_below(getpid(), pid);
}

/* A process loses its executable before its input, so a filter that is exiting still counts. */
static bool is_exiting(pid_t pid)
{
	char path[32], target[1];

	snprintf(path, sizeof(path), "/proc/%d/exe", (int)pid);
	return readlink(path, target, sizeof(target)) < 0 && errno == ENOENT;
}

bool kith_descendant_is_filter(pid_t pid)
{
	struct stat input, own;
	char path[32];

	snprintf(path, sizeof(path), "/proc/%d/fd/0", (int)pid);
	if (stat(path, &input) != 0)
		return is_exiting(pid);
	return S_ISFIFO(input.st_mode) &&
	       (fstat(STDIN_FILENO, &own) != 0 || own.st_ino != input.st_ino);
}

void kith_descendants_find(struct kith_pids *set, bool omits_daemons)
{
	DIR *processes = opendir("/proc");
	const struct dirent *entry;

	if (processes == NULL)
		return;
	while ((entry = readdir(processes)) != NULL) {
		const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

		if ((!omits_daemons || getsid(pid) == getsid(0)) && kith_descendant_depth(pid) > 0)
			kith_pids_add(set, pid);
	}
	closedir(processes);
}

static bool may_hold(pid_t pid, const char *wanted, bool if_hidden)
{
	char path[32], target[32];
	const struct dirent *entry;
	bool may = false;
	DIR *files;

	snprintf(path, sizeof(path), "/proc/%d/fd", (int)pid);
	files = opendir(path);
	if (files == NULL)
		return if_hidden && !is_exiting(pid);
	while (!may && (entry = readdir(files)) != NULL) {
		const ssize_t len = readlinkat(dirfd(files), entry->d_name, target, sizeof(target));

		may = len < 0 ? if_hidden && errno == EACCES
			      : (size_t)len == strlen(wanted) &&
					memcmp(target, wanted, (size_t)len) == 0;
	}
	closedir(files);
	return may;
}

bool kith_descendants_hold(pid_t ancestor, uint32_t socket_inode, bool if_hidden)
{
	DIR *processes = opendir("/proc");
	bool may = false, has_any = false;
	const struct dirent *entry;
	char wanted[32];

	if (processes == NULL)
		return if_hidden;
	snprintf(wanted, sizeof(wanted), "socket:[%lu]", (unsigned long)socket_inode);
	while (!may && (entry = readdir(processes)) != NULL) {
		const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

		if (depth_below(ancestor, pid) > 0) {
			has_any = true;
			may = may_hold(pid, wanted, if_hidden);
		}
	}
	closedir(processes);
	return may || (if_hidden && !has_any);
}
