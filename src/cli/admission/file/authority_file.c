/* SPDX-License-Identifier: ISC */
#include "cli/admission/file/authority_file.h"

#include "cli/admission/file/passphrase.h"
#include "cli/admission/file/vouch.h"

#include <errno.h>
#include <glob.h>
#include <string.h>

enum kith_exit kith_admit_read_authority(struct kith_cli *c, const char *path, const char *hint,
					 struct kith_authority_file *f)
{
	struct kith_report report = {.text = NULL};
	enum kith_exit got = KITH_EXIT_YES;
	enum kith_file_result result;

	kith_admit_forbid_dumps();
	result = kith_authority_read(path, f, &report);
	if (result != KITH_FILE_OK)
		got = kith_admit_file_failure(c, result, &report, path, hint);
	else if (strlen(path) >= sizeof(f->path))
		got = kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				    "--authority: the path is too long");
	else
		memcpy(f->path, path, strlen(path) + 1);
	kith_report_clear(&report);
	return got;
}

enum kith_exit kith_admit_write_authority(struct kith_cli *c, const struct kith_authority_file *f,
					  unsigned flags, const char *hint)
{
	struct kith_report report = {.text = NULL};
	const enum kith_file_result result = kith_authority_write(f->path, flags, f, &report);
	enum kith_exit got = KITH_EXIT_YES;

	if (result != KITH_FILE_OK)
		got = kith_admit_file_failure(c, result, &report, f->path, hint);
	kith_report_clear(&report);
	return got;
}

enum kith_exit kith_admit_find_sealed(struct kith_cli *c, const struct kith_args *a,
				      struct kith_authority_file *f)
{
	const char *path = kith_args_get(a, "authority"), *hint = NULL;
	enum kith_exit got;
	glob_t found = {.gl_pathc = 0};

	if (path == NULL) {
		if (glob("*.authority", 0, NULL, &found) == 0 && found.gl_pathc == 1)
			path = found.gl_pathv[0];
		else if (found.gl_pathc > 1)
			hint = "choose one with --authority FILE";
		else
			hint = "name it with --authority FILE, or create a cluster: kith init "
			       "CLUSTER";
	}
	if (path == NULL)
		got = kith_cli_fail(c, KITH_EXIT_USAGE, "usage", hint,
				    found.gl_pathc > 1
					    ? "several *.authority files in the current "
					      "directory"
					    : "no *.authority file in the current directory");
	else
		got = kith_admit_read_authority(c, path, hint, f);
	globfree(&found);
	return got;
}

enum kith_exit kith_admit_find_authority(struct kith_cli *c, const struct kith_args *a,
					 struct kith_authority_file *f)
{
	const enum kith_exit got = kith_admit_find_sealed(c, a, f);

	if (got == KITH_EXIT_YES && kith_vouch_is_renewer_file(f)) {
		kith_authority_wipe(f);
		return kith_cli_fail(
			c, KITH_EXIT_CONFIG, "outside_scope",
			"use the file of its parent authority; a renewer runs kith renew --auto",
			"this authority is a renewer: it only extends certificates");
	}
	return got == KITH_EXIT_YES ? kith_passphrase_open(c, f->path, f) : got;
}

enum kith_exit kith_admit_lock_file(struct kith_cli *c, const char *path,
				    struct kith_authority_lock *lock)
{
	int error = kith_authority_lock(lock, path, false);

	if (error == EWOULDBLOCK) {
		kith_cli_say(c, "waiting for another command that is changing %s", path);
		error = kith_authority_lock(lock, path, true);
	}
	if (error == 0)
		return KITH_EXIT_YES;
	if (error == ENOENT)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "no_file",
				     "check the name of its directory", "no such file: %s", path);
	return kith_cli_fail_errno(
		c, error, "keep the authority file in a writable directory that supports locks",
		"%s.lock: cannot lock it", path);
}

void kith_admit_each_file(const char *beside,
			  void (*visit)(void *ctx, const struct kith_authority_file *f), void *ctx)
{
	const char *slash = beside != NULL ? strrchr(beside, '/') : NULL;
	struct kith_cli unreported = {.quiet = true};
	glob_t found = {.gl_pathc = 0};
	struct kith_authority_file f;
	char pattern[KITH_PATH_MAX];

	for (int i = 0; i < 2; i++) {
		snprintf(pattern, sizeof(pattern), "%.*s*.%s",
			 slash != NULL ? (int)(slash + 1 - beside) : 0, slash != NULL ? beside : "",
			 i == 0 ? "authority" : "pool");
		(void)glob(pattern, found.gl_pathc > 0 ? GLOB_APPEND : 0, NULL, &found);
	}
	for (size_t i = 0; i < found.gl_pathc; i++)
		if (kith_admit_read_authority(&unreported, found.gl_pathv[i], NULL, &f) ==
		    KITH_EXIT_YES)
			visit(ctx, &f);
	kith_authority_wipe(&f);
	globfree(&found);
}

bool kith_admit_is_default(const char *path)
{
	glob_t found = {.gl_pathc = 0};
	const bool is_default = glob("*.authority", 0, NULL, &found) == 0 && found.gl_pathc == 1 &&
				strcmp(found.gl_pathv[0], path) == 0;

	globfree(&found);
	return is_default;
}
