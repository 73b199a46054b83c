/* SPDX-License-Identifier: ISC */
#include "cli/admission/renewer.h"

#include "base/cur.h"
#include "base/lifetime.h"
#include "base/shell.h"
#include "base/text.h"
#include "cli/admission/admit_io.h"
#include "cli/admission/delivery.h"
#include "cli/admission/issued.h"
#include "cli/admission/passphrase.h"
#include "cli/admission/vouch.h"
#include "cli/common/answer.h"
#include "cli/host/place.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { LIFETIME_MIN_S = 86400 };

static const char timer_path[] = "/var/lib/kith-renew/renewer.authority";
static const char setup_hint[] = "on the host with the authority file: kith authority renewer "
				 ">FILE; then here: kith renew --install FILE";

/* --- dates ----------------------------------------------------------------------------------- */

static int64_t due_s(const struct kith_certificate *cert, int64_t now_s)
{
	return (int64_t)cert->not_after - kith_lifetime_s(cert->serial, cert->not_after, now_s) / 3;
}

bool kith_renewer_is_due(const struct kith_certificate *cert, int64_t now_s)
{
	return now_s >= due_s(cert, now_s);
}

/*
 * The new lifetime starts at the serial:
 * - That is the moment at which the renewal fell due. Any certificate that an operator has signed
 *   since then wins, so a renewer cannot restore a right that was just removed.
 * - It is earlier if the delegation ends first, so that the next renewer reads the full lifetime.
 * - Up to a minute by the renewer's id keeps the serials of two renewers apart.
 */
void kith_renewer_set_dates(const struct kith_certificate *old, const struct kith_mid *renewer,
			    uint32_t until, struct kith_admit *m)
{
	const int64_t now_s = time(NULL),
		      old_life_s = kith_lifetime_s(old->serial, old->not_after, now_s);
	const int64_t life_s = old_life_s > LIFETIME_MIN_S ? old_life_s : LIFETIME_MIN_S;
	const uint16_t offset_ms = kith_get_u16(renewer->b);
	const int64_t full_s = due_s(old, now_s) - (offset_ms + 999) / 1000 + life_s;
	const int64_t end_s = full_s < until ? full_s : until;
	const uint64_t serial = (uint64_t)(end_s - life_s) * 1000 + offset_ms % 1000;

	m->serial = serial > old->serial ? serial : old->serial + 1 + offset_ms;
	m->not_after = (uint32_t)end_s;
}

/* --- creating -------------------------------------------------------------------------------- */

static enum kith_exit print(struct kith_cli *c, const struct kith_authority_file *f,
			    const struct kith_vouching *scope)
{
	char text[KITH_IDFILE_TEXT_MAX], id_text[KITH_ID_TEXT], date[KITH_DATE_TEXT];
	enum kith_exit got = KITH_EXIT_YES;
	struct kith_answer an;
	uint8_t id[16];

	(void)kith_authority_print(f, text);
	kith_authority_id(id, scope->key);
	kith_hex_write(id, sizeof(id), id_text);
	kith_admit_protect_output();
	if (c->json) {
		kith_answer_init(&an, true);
		kith_answer_text(&an, "id", id_text);
		kith_answer_time(&an, "until", scope->until);
		kith_answer_text(&an, "renewer_file", text);
		got = kith_answer_print(&an, c);
	} else {
		fputs(text, c->out);
	}
	kith_wipe(text, sizeof(text));
	kith_cli_say(c, "renewer %s may extend certificates until %s", id_text,
		     kith_admit_date(scope->until, date));
	kith_cli_say(c, "Keep the file secret: it can sign certificates. On a member: kith renew "
			"--install FILE");
	return got;
}

/* The file gets no cluster key, so it needs no update when that key is replaced. */
enum kith_exit kith_renewer_create(struct kith_cli *c, const struct kith_authority_file *parent,
				   const char *name, struct kith_vouching *scope)
{
	struct kith_authority_file f = {.seed_count = 0};
	struct kith_idfile path;
	enum kith_exit got = kith_admit_key(c, f.seed);

	scope->flags = 0;
	if ((scope->rights & KITH_RIGHT_SERVICE) != 0)
		scope->rights |= kith_vouch_own_scope(parent).rights & KITH_RIGHT_EXTERNAL;
	if (got == KITH_EXIT_YES)
		got = kith_admit_identity(c, f.seed, scope->key, NULL);
	if (got == KITH_EXIT_YES)
		got = kith_vouch_sign(c, parent, scope, NULL, name, &path);
	if (got == KITH_EXIT_YES) {
		memcpy(f.cluster, path.cluster, sizeof(f.cluster));
		memcpy(f.anchors, path.authorities, sizeof(f.anchors));
		f.anchor_count = path.authority_count;
		memcpy(f.vouchings, path.vouchings, sizeof(f.vouchings));
		f.vouching_count = path.vouching_count;
		got = print(c, &f, scope);
	}
	kith_idfile_wipe(&path);
	kith_authority_wipe(&f);
	return got;
}

/* --- opening --------------------------------------------------------------------------------- */

/* Another delegate may have signed a delegation for the same key, so the id alone proves nothing.
 */
static bool lists_delegation(struct kith_reply *r, const struct kith_authority_file *f,
			     const char *id)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->root, "authorities"));
	const struct kith_vouching_line *line;
	struct kith_record_head h;
	char parent[KITH_ID_TEXT];
	struct kith_value a;

	if (f->vouching_count == 0)
		return true;
	line = &f->vouchings[f->vouching_count - 1];
	if (kith_record_read(line->bytes, line->len, &h) != 0)
		return false;
	kith_hex_write(h.owner.b, sizeof(h.owner.b), parent);
	while (kith_value_next(&walk, &a))
		if (strcmp(kith_reply_text(r, a, "id", ""), id) == 0 &&
		    strcmp(kith_reply_text(r, a, "by", ""), parent) == 0)
			return true;
	return false;
}

/* Sends kithd the authority's delegations if it lacks them. It may refuse those of a parent that an
 * heir has replaced, which is no failure while it accepts the authority. */
static enum kith_exit introduce(struct kith_cli *c, const struct kith_authority_file *f)
{
	char id_text[KITH_ID_TEXT];
	bool is_listed, is_accepted;
	struct kith_reply r;
	struct kith_mid id;
	enum kith_exit got = kith_admit_authority_id(c, f, &id);

	if (got != KITH_EXIT_YES)
		return got;
	kith_hex_write(id.b, sizeof(id.b), id_text);
	kith_reply_init(&r);
	got = kith_vouch_ask(c, NULL, &r);
	is_listed = lists_delegation(&r, f, id_text);
	is_accepted = !kith_reply_bool(kith_vouch_find(&r, id_text), "retired", true);
	if (got == KITH_EXIT_YES && is_listed &&
	    kith_reply_bool(kith_vouch_find(&r, id_text), "retired", false))
		got = kith_cli_fail(c, KITH_EXIT_REFUSED, "retired", setup_hint,
				    "authority %s is retired", id_text);
	for (unsigned i = 0; got == KITH_EXIT_YES && !is_listed && i < f->vouching_count; i++) {
		if (is_accepted)
			(void)kith_vouch_try_to_tell(c, &f->vouchings[i]);
		else
			got = kith_vouch_tell(c, &f->vouchings[i]);
	}
	kith_reply_fini(&r);
	return got;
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
	if (got == KITH_EXIT_YES && (!kith_vouch_is_renewer_file(f) || f->is_sealed))
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "bad_file", setup_hint,
				     "%s is not a renewer's file without a passphrase", source);
	return got;
}

/* Never overwrites another kind of authority. A former renewer's signing log is moved aside. */
static enum kith_exit clear_place(struct kith_cli *c, const struct kith_authority_file *f)
{
	char log[KITH_ISSUED_PATH_MAX], old_log[KITH_ISSUED_PATH_MAX + 4];
	struct kith_authority_file old = {.seed_count = 0};
	enum kith_exit got = KITH_EXIT_YES;

	if (access(f->path, F_OK) == 0) {
		got = kith_admit_read_authority(c, f->path, "remove that file, and try again",
						&old);
		if (got == KITH_EXIT_YES && !kith_vouch_is_renewer_file(&old))
			got = kith_cli_fail(c, KITH_EXIT_REFUSED, "exists", "choose another path",
					    "%s already exists and is not a renewer", f->path);
	}
	if (got == KITH_EXIT_YES && memcmp(old.seed, f->seed, sizeof(old.seed)) != 0 &&
	    kith_issued_path(f, log)) {
		snprintf(old_log, sizeof(old_log), "%s.old", log);
		if (rename(log, old_log) != 0 && errno != ENOENT)
			got = kith_cli_fail_errno(c, errno, "use sudo", "cannot move %s", log);
	}
	kith_authority_wipe(&old);
	return got;
}

/* The timer reads one path only. A renewer elsewhere does nothing until a job names it. */
static void explain_schedule(struct kith_cli *c, const char *path)
{
	char word[KITH_SHELL_WORD_MAX], *real = realpath(path, NULL);

	kith_cli_say(c, "%s written", path);
	kith_cli_say(c, strcmp(path, timer_path) == 0
				? "With systemd, kith-renew.timer uses it every hour. Otherwise add"
				: "kith-renew.timer does not use a file in this place, so add");
	kith_cli_say(c,
		     "this to the crontab of root, or of a user in the group of kithd's socket:\n"
		     "  0 * * * * kith renew --auto --quiet --authority %s",
		     kith_shell_word("", real != NULL ? real : path, word));
	free(real);
}

static enum kith_exit install(struct kith_cli *c, const char *source, const char *path,
			      struct kith_authority_file *f)
{
	struct kith_report report = {0};
	enum kith_file_result result;
	enum kith_exit got = read_new(c, source, f);

	snprintf(f->path, sizeof(f->path), "%s", path);
	if (got == KITH_EXIT_YES)
		got = introduce(c, f);
	if (got == KITH_EXIT_YES)
		got = clear_place(c, f);
	if (got != KITH_EXIT_YES)
		return got;
	result = kith_authority_write(path, 0, f, &report);
	if (result != KITH_FILE_OK)
		got = kith_admit_file_failure(c, result, &report, path, NULL);
	else
		explain_schedule(c, path);
	kith_report_clear(&report);
	return got;
}

/* The directory is beside the daemon's state directory, and closed to the daemon's user. */
static enum kith_exit default_path(struct kith_cli *c, bool creates, char path[KITH_PATH_MAX])
{
	static const char suffix[] = "-renew", name[] = "/renewer.authority";
	size_t len;
	int error;

	if (!kith_place_state(NULL, path) ||
	    strlen(path) + sizeof(suffix) + sizeof(name) > KITH_PATH_MAX)
		return kith_cli_fail(
			c, KITH_EXIT_USAGE, "usage", "name its file with --authority FILE",
			"no directory for the renewer: HOME is not set, or the path is too long");
	len = strlen(path);
	memcpy(path + len, suffix, sizeof(suffix));
	error = creates ? kith_place_make(path, 0700) : 0;
	if (error != 0)
		return kith_cli_fail_errno(c, error, "use sudo", "cannot create the directory %s",
					   path);
	memcpy(path + len + strlen(suffix), name, sizeof(name));
	return KITH_EXIT_YES;
}

enum kith_exit kith_renewer_open(struct kith_cli *c, const struct kith_args *a,
				 struct kith_authority_file *f)
{
	const char *source = kith_args_get(a, "install"), *path = kith_args_get(a, "authority");
	enum kith_exit got = KITH_EXIT_YES;
	char standard[KITH_PATH_MAX];

	if (path == NULL) {
		got = default_path(c, source != NULL, standard);
		path = standard;
	}
	if (got != KITH_EXIT_YES)
		return got;
	if (source != NULL)
		return install(c, source, path, f);
	got = kith_admit_read_authority(c, path, setup_hint, f);
	if (got == KITH_EXIT_YES)
		got = kith_passphrase_open(c, path, f);
	return got == KITH_EXIT_YES ? introduce(c, f) : got;
}
