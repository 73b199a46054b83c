/* SPDX-License-Identifier: ISC */
#include "cli/admission/renewer.h"

#include "base/shell.h"
#include "base/text.h"
#include "cli/admission/file/admit_io.h"
#include "cli/admission/file/passphrase.h"
#include "cli/admission/file/vouch.h"
#include "cli/admission/log/issued.h"
#include "cli/host/init_system.h"
#include "cli/host/place.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char timer_directory[] = "/var/lib/kith-renew";
static const char renewer_name[] = "renewer.authority", pool_suffix[] = ".pool";
static const char setup_hint[] = "on the host with the authority file: kith authority renewer "
				 ">FILE; then here: kith renew --install FILE";

/* Another delegate may have signed a delegation for the same key, so the id alone proves nothing. */
static bool lists_delegation(const struct kith_signer *s)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(s->known.root, "authorities"));
	struct kith_delegation filed;
	struct kith_value item;
	struct kith_mid id, by;

	if (s->file->vouching_count == 0)
		return true;
	(void)kith_delegation_read(&s->file->vouchings[s->file->vouching_count - 1], &filed);
	while (kith_value_next(&walk, &item))
		if (kith_vouch_read_id(item, "id", &id) && kith_same_id(&id, &s->chain.own) &&
		    kith_vouch_read_id(item, "by", &by) && kith_same_id(&by, &filed.by))
			return true;
	return false;
}

/* Opens the view, and sends kithd the file's delegations if it lacks them or may have failed to
 * store them. kithd may refuse those of a replaced parent, which is no failure while it accepts the
 * key. */
static enum kith_exit introduce(struct kith_cli *c, struct kith_signer *s, bool installs)
{
	const struct kith_authority_file *f = s->file;
	enum kith_exit got = kith_signer_open(c, s, true);
	const bool is_accepted = kith_vouch_is_accepted(&s->known, &s->chain.own);
	const bool sends = !lists_delegation(s) || (installs && is_accepted);
	bool is_told;

	for (unsigned i = 0; got == KITH_EXIT_YES && sends && i < f->vouching_count; i++)
		got = is_accepted ? kith_vouch_try_to_tell(c, &f->vouchings[i], &is_told)
				  : kith_vouch_tell(c, &f->vouchings[i]);
	if (got == KITH_EXIT_YES && sends) /* it may be retired before its first use */
		got = kith_signer_ask(c, s, true);
	if (got != KITH_EXIT_YES || !lists_delegation(s) ||
	    !kith_reply_bool(kith_vouch_find(&s->known, &s->chain.own), "retired", false))
		return got;
	return kith_cli_fail(c, KITH_EXIT_REFUSED, "retired",
			     s->chain.is_pool ? "remove the pool's file" : setup_hint,
			     "authority %s is retired", KITH_HEX(&s->chain.own));
}

static bool renews(const struct kith_authority_file *f)
{
	return kith_vouch_is_renewer_file(f) || kith_vouch_is_pool_file(f);
}

static enum kith_exit read_new(struct kith_cli *c, const char *source,
			       struct kith_authority_file *f)
{
	char text[KITH_IDFILE_TEXT_MAX] = "";
	struct kith_report report = {0};
	enum kith_exit got;
	size_t len = 0;

	if (strcmp(source, "-") != 0) {
		got = kith_admit_read_authority(c, source, setup_hint, f);
	} else {
		got = kith_admit_read_input(c, text, sizeof(text) - 1, &len);
		if (got == KITH_EXIT_YES &&
		    kith_authority_parse("-", text, len, f, &report) != KITH_FILE_OK)
			got = kith_admit_file_failure(c, KITH_FILE_BAD, &report, "-", setup_hint);
	}
	kith_wipe(text, sizeof(text));
	kith_report_clear(&report);
	if (got == KITH_EXIT_YES && (!renews(f) || f->is_sealed))
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "bad_file", setup_hint,
				     "%s is not a renewer's file without a passphrase", source);
	return got;
}

/* Never overwrites another kind of authority. */
static enum kith_exit check_place(struct kith_cli *c, const struct kith_authority_file *f,
				  bool is_forced, bool *is_new_key, kith_limit_set *widened)
{
	const bool is_pool = kith_vouch_is_pool_file(f);
	struct kith_authority_file old = {.seed_count = 0};
	enum kith_exit got = KITH_EXIT_YES;

	if (access(f->path, F_OK) == 0 || errno != ENOENT) {
		got = kith_admit_read_authority(c, f->path, "remove that file, and try again",
						&old);
		if (got == KITH_EXIT_YES &&
		    (is_pool ? memcmp(old.seed, f->seed, sizeof(old.seed)) != 0
			     : !kith_vouch_is_renewer_file(&old)))
			got = kith_cli_fail(c, KITH_EXIT_REFUSED, "exists", "choose another path",
					    "%s already exists and is not %s", f->path,
					    is_pool ? "this pool" : "a renewer");
		if (got == KITH_EXIT_YES && !is_forced &&
		    kith_vouch_own_scope(f).until < kith_vouch_own_scope(&old).until)
			got = kith_cli_fail(c, KITH_EXIT_REFUSED, "too_short",
					    "add --force to replace it",
					    "%s lasts longer than the new file", f->path);
	}
	*is_new_key = memcmp(old.seed, f->seed, sizeof(old.seed)) != 0;
	if (got == KITH_EXIT_YES && old.vouching_count > 0) {
		const struct kith_vouching before = kith_vouch_own_scope(&old),
					   after = kith_vouch_own_scope(f);

		*widened = kith_limits_warn(c, f->path, kith_limits_of_scope(&before),
					    kith_limits_of_scope(&after));
	}
	kith_authority_wipe(&old);
	return got;
}

/* The timer reads one directory. A renewer elsewhere does nothing until a job names it. */
static void explain_schedule(struct kith_cli *c, const char *place, const char *path)
{
	char word[KITH_SHELL_WORD_MAX], program[KITH_SHELL_WORD_MAX], self[KITH_PLACE_MAX];
	char *real = realpath(place, NULL);

	kith_cli_say(c, "%s written", path);
	if (strcmp(place, timer_directory) == 0 && kith_init_system_renews())
		kith_cli_say(c, "kith-renew.timer uses it");
	else /* cron's PATH lacks /usr/local/bin */
		fprintf(c->err,
			"kith: warning: nothing is scheduled, because no kith-renew.timer uses "
			"this file\n"
			"      Add this to the crontab of root, or of a user in the group of "
			"kithd's socket:\n"
			"      */15 * * * * %s renew --auto --quiet --authority %s\n",
			kith_shell_word("", kith_place_self(c, self), program),
			kith_shell_word("", real != NULL ? real : place, word));
	free(real);
}

static bool is_directory(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

static enum kith_exit path_in(struct kith_cli *c, const char *directory, const char *name,
			      char path[KITH_PATH_MAX])
{
	if (snprintf(path, KITH_PATH_MAX, "%s/%s", directory, name) < KITH_PATH_MAX)
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "choose another path", "%s is too long",
			     directory);
}

/* A directory holds one renewer, and each pool under its id. */
static enum kith_exit choose_path(struct kith_cli *c, const char *place,
				  struct kith_authority_file *f)
{
	const struct kith_vouching scope = kith_vouch_own_scope(f);
	char name[KITH_ID_TEXT + sizeof(pool_suffix)];
	uint8_t id[16];

	snprintf(f->path, sizeof(f->path), "%s", place);
	if (!is_directory(place))
		return KITH_EXIT_YES;
	kith_authority_id(id, scope.key);
	kith_hex_write(id, sizeof(id), name);
	memcpy(name + 2 * sizeof(id), pool_suffix, sizeof(pool_suffix));
	return path_in(c, place, scope.flags == KITH_VOUCH_POOL ? name : renewer_name, f->path);
}

/* A log holds the entries of one key, so a former renewer's log is moved aside first. */
static enum kith_exit store(struct kith_cli *c, const struct kith_authority_file *f,
			    bool is_new_key)
{
	char log[KITH_ISSUED_PATH_MAX], old_log[KITH_ISSUED_PATH_MAX + 4];
	struct kith_report report = {0};
	struct kith_authority_file now;
	enum kith_file_result result;
	enum kith_exit got;
	bool has_moved;

	(void)kith_issued_path(f, log);
	snprintf(old_log, sizeof(old_log), "%s.old", log);
	has_moved = is_new_key && rename(log, old_log) == 0;
	if (is_new_key && !has_moved && errno != ENOENT)
		return kith_cli_fail_errno(c, errno, "use sudo", "cannot move %s", log);
	result = kith_authority_write(f->path, 0, f, &report);
	if (result == KITH_FILE_OK)
		return KITH_EXIT_YES;
	got = kith_admit_file_failure(c, result, &report, f->path, NULL);
	if (has_moved && kith_authority_read(f->path, &now, &report) == KITH_FILE_OK &&
	    memcmp(now.seed, f->seed, sizeof(now.seed)) != 0)
		(void)rename(old_log, log);
	kith_authority_wipe(&now);
	kith_report_clear(&report);
	return got;
}

static enum kith_exit install(struct kith_cli *c, const struct kith_args *a, const char *place,
			      struct kith_authority_file *f, struct kith_signer *s,
			      struct kith_authority_lock *lock, kith_limit_set *widened)
{
	enum kith_exit got = read_new(c, kith_args_get(a, "install"), f);
	bool is_new_key = false;

	if (got == KITH_EXIT_YES)
		got = choose_path(c, place, f);
	if (got == KITH_EXIT_YES)
		got = introduce(c, s, true);
	if (got == KITH_EXIT_YES)
		got = kith_admit_lock_file(c, f->path, lock);
	if (got == KITH_EXIT_YES)
		got = check_place(c, f, kith_args_has(a, "force"), &is_new_key, widened);
	if (got == KITH_EXIT_YES)
		got = store(c, f, is_new_key);
	if (got == KITH_EXIT_YES)
		explain_schedule(c, place, f->path);
	return got;
}

/* The directory is beside the daemon's state directory, and closed to the daemon's user. */
static enum kith_exit default_directory(struct kith_cli *c, bool creates, char path[KITH_PATH_MAX])
{
	static const char suffix[] = "-renew";
	int error;

	if (!kith_place_state(NULL, path) || strlen(path) + sizeof(suffix) > KITH_PATH_MAX)
		return kith_cli_fail(
			c, KITH_EXIT_USAGE, "usage", "name its file with --authority FILE",
			"no directory for the renewer: HOME is not set, or the path is too long");
	memcpy(path + strlen(path), suffix, sizeof(suffix));
	error = creates ? kith_place_make(path, 0700) : 0;
	if (error != 0)
		return kith_cli_fail_errno(c, error, "use sudo", "cannot create the directory %s",
					   path);
	return KITH_EXIT_YES;
}

bool kith_renewer_directory(const struct kith_cli *c, char path[KITH_PATH_MAX])
{
	struct kith_cli unreported = *c;

	return default_directory(&unreported, false, path) == KITH_EXIT_YES;
}

bool kith_renewer_installed(const struct kith_cli *c, struct kith_mid *id, bool *is_orphaned)
{
	char directory[KITH_PATH_MAX], path[KITH_PATH_MAX];
	struct kith_cli unreported = *c;
	struct kith_authority_file f;
	const bool is_there =
		kith_renewer_directory(c, directory) &&
		path_in(&unreported, directory, renewer_name, path) == KITH_EXIT_YES &&
		kith_admit_read_authority(&unreported, path, NULL, &f) == KITH_EXIT_YES &&
		kith_admit_authority_id(&unreported, &f, id) == KITH_EXIT_YES;

	if (is_there && is_orphaned != NULL) {
		struct kith_signer s = {.file = &f, .only = &kith_signer_no_host};

		(void)introduce(&unreported, &s, false);
		*is_orphaned = s.known.is_complete &&
			       !kith_vouch_is_accepted(&s.known, &s.chain.principal);
		kith_signer_close(&s);
	}
	kith_authority_wipe(&f);
	return is_there;
}

/* The lock keeps a replaced renewer from writing into the log of its successor. A directory that
 * takes no lock file takes no successor either, so the renewals go on without the lock. */
static enum kith_exit open_file(struct kith_cli *c, const char *path, struct kith_authority_file *f,
				struct kith_signer *s, struct kith_authority_lock *lock)
{
	struct kith_cli unreported = *c;
	enum kith_exit got;

	(void)kith_admit_lock_file(&unreported, path, lock);
	got = kith_admit_read_authority(c, path, setup_hint, f);
	if (got == KITH_EXIT_YES)
		got = kith_passphrase_open(c, path, f);
	return got == KITH_EXIT_YES ? introduce(c, s, false) : got;
}

static enum kith_exit use_file(struct kith_cli *c, const struct kith_args *a, const char *path,
			       kith_renewer_f renew)
{
	struct kith_authority_file f = {.seed_count = 0};
	struct kith_signer s = {.file = &f, .only = &kith_signer_no_host};
	struct kith_authority_lock lock = {.path = NULL};
	kith_limit_set widened = 0;
	enum kith_exit got = kith_args_has(a, "install")
				     ? install(c, a, path, &f, &s, &lock, &widened)
				     : open_file(c, path, &f, &s, &lock);

	if (got == KITH_EXIT_YES)
		got = renew(c, a, &s, widened);
	kith_signer_close(&s);
	kith_authority_unlock(&lock);
	kith_authority_wipe(&f);
	return got;
}

static int is_installed(const struct dirent *entry)
{
	const char *suffix = strrchr(entry->d_name, '.');

	return strcmp(entry->d_name, renewer_name) == 0 ||
	       (suffix != NULL && strcmp(suffix, pool_suffix) == 0);
}

/* The failure of one file must not stop the others. The first decides the exit status. */
static enum kith_exit use_directory(struct kith_cli *c, const struct kith_args *a,
				    const char *directory, kith_renewer_f renew)
{
	struct kith_failure first = {.exit = KITH_EXIT_YES};
	struct dirent **entries = NULL;
	const int count = scandir(directory, &entries, is_installed, alphasort);
	char path[KITH_PATH_MAX];

	if (count < 0 && errno != ENOENT && errno != EACCES)
		return kith_cli_fail_errno(c, errno, "repeat the command", "cannot list %s",
					   directory);
	for (int i = 0; i == 0 || i < count; i++) {
		if (path_in(c, directory, count > 0 ? entries[i]->d_name : renewer_name, path) ==
		    KITH_EXIT_YES)
			(void)use_file(c, a, path, renew);
		if (c->failure.exit != KITH_EXIT_YES && count > 0 &&
		    strstr(c->failure.message, entries[i]->d_name) == NULL)
			(void)kith_cli_append(c, " (file %s)", entries[i]->d_name);
		if (first.exit == KITH_EXIT_YES)
			first = c->failure;
		else if (c->failure.exit != KITH_EXIT_YES)
			fprintf(c->err, "kith: %s\n", c->failure.message);
		memset(&c->failure, 0, sizeof(c->failure));
	}
	for (int i = 0; i < count; i++)
		free(entries[i]);
	free(entries);
	c->failure = first;
	return first.exit;
}

enum kith_exit kith_renewer_each(struct kith_cli *c, const struct kith_args *a,
				 kith_renewer_f renew)
{
	const bool installs = kith_args_has(a, "install");
	const char *given = kith_args_get(a, "authority");
	char standard[KITH_PATH_MAX];
	const char *place = given != NULL ? given : standard;
	const enum kith_exit got =
		given != NULL ? KITH_EXIT_YES : default_directory(c, installs, standard);

	if (got != KITH_EXIT_YES)
		return got;
	if (installs || (given != NULL && !is_directory(given)))
		return use_file(c, a, place, renew);
	return use_directory(c, a, place, renew);
}
