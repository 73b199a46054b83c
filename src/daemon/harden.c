/* SPDX-License-Identifier: ISC */
#include "daemon/harden.h"
#include "daemon/net/local.h"
#include "files/disk.h"
#include "files/state.h"
#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

static void forbid_looking(void)
{
#ifndef __SANITIZE_ADDRESS__ /* its leak checker is a debugger */
	(void)prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
#endif
}

void kith_harden(void)
{
	static const struct rlimit none = {0, 0};
	static const struct sigaction ignore = {.sa_handler = SIG_IGN};
	struct rlimit files;

	(void)setrlimit(RLIMIT_CORE, &none);
	forbid_looking();
	(void)umask(077);
	if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
		files.rlim_cur = files.rlim_max;
		(void)setrlimit(RLIMIT_NOFILE, &files);
	}
	(void)sigaction(SIGPIPE, &ignore, NULL);
	(void)sigaction(SIGXFSZ, &ignore, NULL); /* a file size limit is a full disk */
}

int kith_harden_drop(const char *state, const char *socket, struct kith_report *r)
{
	const struct passwd *user;
	struct stat owner;
	gid_t group;
	int failed;

	if (geteuid() != 0 || stat(state, &owner) != 0 || owner.st_uid == 0)
		return 0;
	kith_local_make_directory(socket, owner.st_uid);
	user = getpwuid(owner.st_uid);
	group = user != NULL ? user->pw_gid : owner.st_gid;
	failed = user != NULL ? initgroups(user->pw_name, group) : setgroups(0, NULL);
	if (failed == 0)
		failed = setresgid(group, group, group);
	if (failed == 0)
		failed = setresuid(owner.st_uid, owner.st_uid, owner.st_uid);
	if (failed != 0) {
		kith_report_add(r, state, 0, "cannot switch to the directory's owner: %s; run kithd as that user",
				strerror(errno));
		return kith_file_exit_code(KITH_FILE_DENIED);
	}
	forbid_looking(); /* another user is another matter to the kernel */
	return 0;
}

void kith_harden_explain(const char *state, struct kith_report *r)
{
	char denied[80];

	snprintf(denied, sizeof denied, "cannot open it: %s", strerror(EACCES));
	if (strstr(kith_report_text(r), denied) != NULL)
		kith_report_add(r, NULL, 0,
				"kithd runs as user %u, the owner of %s; give it access to each such file "
				"and its directory: chgrp %u PATH && chmod g+rX PATH",
				(unsigned)geteuid(), state, (unsigned)getegid());
}
