/* SPDX-License-Identifier: ISC */
/* A command shares kithd's sandbox, so kithd tests each restriction on itself before it blames it. */
#include "daemon/checks/sandbox.h"
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* --- restrictions ---------------------------------------------------------------------------- */

static bool hides_proc(void)
{
	return access("/proc/1", F_OK) != 0;
}

static bool hides_home(void)
{
	struct stat st;

	return stat("/home", &st) == 0 && (st.st_mode & 0777) == 0;
}

static bool is_read_only(const char *path)
{
	struct statvfs fs;

	return statvfs(path, &fs) == 0 && (fs.f_flag & ST_RDONLY) != 0;
}

static bool hides_devices(void)
{
	return is_read_only("/dev");
}

static bool has_mount(bool (*matches)(const char *line))
{
	FILE *mounts = fopen("/proc/self/mountinfo", "re");
	char line[1024];
	bool found = false;

	if (mounts == NULL)
		return false;
	while (!found && fgets(line, sizeof line, mounts) != NULL)
		found = matches(line);
	fclose(mounts);
	return found;
}

static bool is_private_tmp(const char *line)
{
	return strstr(line, "/systemd-private-") != NULL;
}

static bool hides_tmp(void)
{
	return has_mount(is_private_tmp);
}

/* The mount is writable and its file system is not, as after a disk error; see proc(5). */
static bool is_read_only_disk(const char *line)
{
	const char *last = strrchr(line, ' ');
	char mode[3];

	return sscanf(line, "%*s %*s %*s %*s %*s %2s", mode) == 1 && strcmp(mode, "rw") == 0 &&
	       strncmp(last, " ro", 3) == 0;
}

static bool forbids_writes(void)
{
	return is_read_only("/") && !has_mount(is_read_only_disk);
}

static bool forbids_compilers(void)
{
	/* NOLINTNEXTLINE(clang-analyzer-security.MmapWriteExec): asks whether that is allowed */
	void *page = mmap(NULL, 1, PROT_WRITE | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	return page == MAP_FAILED || munmap(page, 1) != 0;
}

static bool forbids_priorities(void)
{
	return setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0)) != 0;
}

static bool forbids_privileges(void)
{
	return prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) == 1;
}

/* --- symptoms -------------------------------------------------------------------------------- */

static bool is_in_word(char c)
{
	return isalnum((unsigned char)c) || (c != '\0' && strchr("/._-+@", c) != NULL);
}

static bool prints(const char *, const char *output, const char *text)
{
	return strstr(output, text) != NULL;
}

static bool runs(const char *command, const char *, const char *program)
{
	for (const char *p = command; (p = strstr(p, program)) != NULL; p++)
		if ((p == command || p[-1] == '/' || !is_in_word(p[-1])) &&
		    p[strlen(program)] == ' ')
			return true;
	return false;
}

/* test(1) prints nothing, so its paths are taken from the command. */
static bool misses_file(const char *command, const char *output, const char *directory)
{
	const char *text = output;

	if (*output == '\0' && (runs(command, output, "test") || runs(command, output, "[")))
		text = command;
	else if (strstr(output, "No such") == NULL && strstr(output, "not found") == NULL &&
		 strstr(output, "not exist") == NULL && strstr(output, "Permission denied") == NULL)
		return false;
	for (const char *p = text; (p = strstr(p, directory)) != NULL; p++) {
		char path[256] = "";

		for (size_t i = 0; i + 1 < sizeof path && is_in_word(p[i]); i++)
			path[i] = p[i];
		if ((p == text || !is_in_word(p[-1])) && access(path, F_OK) != 0)
			return true;
	}
	return false;
}

#define PROCESS_LISTERS "pgrep", "pidof", "pkill", "ps"
#define DROP_IN "; add the drop-in command-checks.conf"

static const struct {
	bool (*shows)(const char *command, const char *output, const char *sign);
	const char *signs[4];
	bool (*is_in_force)(void);
	const char *explanation;
} rules[] = {
	{misses_file,
	 {"/home/"},
	 hides_home,
	 "kithd's sandbox hides /home; set ProtectHome=no in a drop-in"},
	{misses_file,
	 {"/tmp/", "/var/tmp/"},
	 hides_tmp,
	 "kithd's sandbox has its own /tmp; set PrivateTmp=no in a drop-in"},
	{misses_file,
	 {"/dev/"},
	 hides_devices,
	 "kithd's sandbox hides devices; set PrivateDevices=no in a drop-in"},
	{prints,
	 {"Read-only file system"},
	 forbids_writes,
	 "kithd's sandbox forbids writes; set ReadWritePaths= in a drop-in"},
	{prints,
	 {"# Check failed: 12 ==", "Failed to mark memory page as executable"},
	 forbids_compilers,
	 "kithd's sandbox forbids JIT compilers" DROP_IN},
	{prints,
	 {"ioprio_set failed"},
	 forbids_priorities,
	 "kithd's sandbox forbids ionice" DROP_IN},
	{prints,
	 {"\"no new privileges\"", "cap_set_proc: Operation not permitted"},
	 forbids_privileges,
	 "kithd's sandbox forbids gaining privileges; use a TTL check instead"},
	{runs,
	 {PROCESS_LISTERS},
	 hides_proc,
	 "/proc hides other processes; remove hidepid or ProtectProc="},
};

const char *kith_sandbox_explain(const char *command, const char *output)
{
	/* The cures are settings of systemd, which sets this variable. A container has other
	 * restrictions. */
	if (getenv("INVOCATION_ID") == NULL)
		return NULL;
	for (size_t i = 0; i < sizeof rules / sizeof *rules; i++)
		for (size_t j = 0; j < sizeof rules->signs / sizeof *rules->signs; j++)
			if (rules[i].signs[j] != NULL &&
			    rules[i].shows(command, output, rules[i].signs[j]) &&
			    rules[i].is_in_force())
				return rules[i].explanation;
	return NULL;
}

bool kith_sandbox_hides_processes(void)
{
	return hides_proc();
}

bool kith_sandbox_blinds(const char *command)
{
	static const char *const listers[] = {PROCESS_LISTERS};

	for (size_t i = 0; i < sizeof listers / sizeof *listers; i++)
		if (runs(command, "", listers[i]))
			return hides_proc();
	return false;
}
