/* SPDX-License-Identifier: ISC */
#include "cli/admission/remote.h"

#include "base/check.h"
#include "base/crc.h"
#include "cli/admission/delivery.h"
#include "cli/admission/former.h"
#include "cli/admission/renewer.h"
#include "cli/admission/vouch.h"
#include "cli/common/answer.h"
#include "cli/host/ssh.h"
#include "seal/identity.h"

#include <string.h>
#include <time.h>

enum { READY_WAIT_MS = 60000 };

/* A host signs its own public key, and no message of the cluster reveals that signature. */
static const char proof_label[] = "kth.admit";
static const struct kith_cid no_cluster;

static const char repeat[] = "remove the cause above, then repeat this command";
static const struct kith_ssh_step describing = {
	"report its identity", "kith init --identity --describe",
	"it needs the packages of this release, and a login as root or with sudo that asks for no "
	"password"};
static const struct kith_ssh_step joining = {"install its certificate", "kith join --quiet -",
					     repeat};
static const struct kith_ssh_step founding = {"install its certificate",
					      "kith join --quiet --first -", repeat};
static const struct kith_ssh_step starting = {
	"start kithd",
	"kith members >/dev/null 2>&1 && exit; systemctl enable --now kithd; kith members "
	">/dev/null && echo started",
	"remove the cause above, or start kithd yourself if the host has no systemd; then repeat "
	"this command"};
static const struct kith_ssh_step waiting = {
	"become ready",
	"read -r limit; kith wait ready --quiet --for $limit && exit; kith status >&2; exit 1",
	"it must reach a running seed on UDP and TCP; then repeat this command"};
static const struct kith_ssh_step renewing = {"install its renewer",
					      "kith renew --quiet --install -", repeat};

struct admission {
	struct kith_cli *c;
	const struct kith_authority_file *authority;
	struct kith_admit *m;
	const char *login;
	struct kith_signed log;
	struct kith_mid id, renewer;
	kith_limit_set widened;
	bool is_member, has_renewer, has_changed;
	char line[KITH_SSH_LINE_MAX];
};

static void print_description(struct kith_cli *c, const uint8_t seed[KITH_KEY_LEN],
			      const char *cluster, const char *renewer)
{
	char key[KITH_KEY_TEXT_LEN + 1], proof[2 * KITH_SIG_LEN + 1];
	uint8_t signature[KITH_SIG_LEN];
	struct kith_identity id;
	const int rc = kith_identity_init(&id, seed);

	KITH_ASSERT(rc == 0);
	kith_sign(&id, proof_label, &no_cluster, id.pk, sizeof(id.pk), signature);
	kith_key_write(id.pk, key);
	kith_wipe(&id, sizeof(id));
	kith_hex_write(signature, sizeof(signature), proof);
	fprintf(c->out, "%s %s %s %s\n", key, cluster, renewer, proof);
}

enum kith_exit kith_remote_describe(struct kith_cli *c, const struct kith_install *in,
				    const uint8_t seed[KITH_KEY_LEN])
{
	char path[KITH_PATH_MAX], renewer[KITH_ID_TEXT] = "-";
	struct kith_idfile f = {.cluster = "-"};
	struct kith_report report = {0};
	enum kith_exit got = KITH_EXIT_YES;
	enum kith_file_result result;
	struct kith_mid id;
	const int error = kith_place_become_owner(in->state_dir);

	if (error != 0)
		return kith_cli_fail_errno(c, error, "use sudo", "cannot use %s", in->state_dir);
	result = kith_idfile_read(kith_state_path(&in->state, KITH_STATE_JOIN, path), &f, &report);
	kith_place_return();
	if (kith_renewer_installed(c, &id))
		kith_hex_write(id.b, sizeof(id.b), renewer);
	if (result == KITH_FILE_OK || result == KITH_FILE_ABSENT)
		print_description(c, seed, f.cluster, renewer);
	else
		got = kith_admit_file_failure(c, result, &report, path, NULL);
	kith_report_clear(&report);
	kith_idfile_wipe(&f);
	return got;
}

static enum kith_exit run(struct admission *x, const struct kith_ssh_step *step, const char *input)
{
	return kith_ssh_run(x->c, x->login, step, input, x->line);
}

static void report_change(struct admission *x, const char *change)
{
	x->has_changed = true;
	kith_cli_say(x->c, "%s: %s", x->m->name, change);
}

/* A certificate for the key of another member would rename that member. */
static bool is_proven(const uint8_t key[KITH_KEY_LEN], const char *proof)
{
	uint8_t signature[KITH_SIG_LEN];

	return proof != NULL && kith_hex_read(proof, signature, sizeof(signature)) == 0 &&
	       kith_verify(key, proof_label, &no_cluster, key, KITH_KEY_LEN, signature) == 0;
}

static enum kith_exit read_description(struct admission *x)
{
	char *rest = x->line;
	const char *key = strsep(&rest, " "), *cluster = strsep(&rest, " "),
		   *renewer = strsep(&rest, " ");

	if (renewer == NULL || kith_key_read(key, x->m->identity) != 0)
		return kith_cli_fail(x->c, KITH_EXIT_REFUSED, "remote", describing.hint,
				     "%s did not answer with a public key", x->login);
	if (!is_proven(x->m->identity, strsep(&rest, " ")))
		return kith_cli_fail(x->c, KITH_EXIT_REFUSED, "unverified",
				     "check the destination, and that it runs this release",
				     "%s did not prove that it holds the key %s", x->login, key);
	kith_mid_make(&x->id, x->m->identity);
	x->is_member = strcmp(cluster, "-") != 0;
	x->has_renewer = kith_hex_read(renewer, x->renewer.b, sizeof(x->renewer.b)) == 0;
	if (x->is_member && strcmp(cluster, x->authority->cluster) != 0)
		return kith_cli_fail(x->c, KITH_EXIT_REFUSED, "exists",
				     "check the destination and --authority",
				     "%s is a member of another cluster than %s", x->login,
				     x->authority->cluster);
	return KITH_EXIT_YES;
}

/* A host can claim to be no member, so it must not get a new name or life for a logged key. */
static enum kith_exit check_against_log(struct admission *x)
{
	static const char anew[] =
		"check the destination; to admit it as a new member, stop its kithd and "
		"empty its state directory";
	const struct kith_signed_entry *e = kith_signed_find(&x->log, &x->id);
	const struct kith_admit *m = x->m;

	if (e == NULL && !x->is_member)
		return KITH_EXIT_YES;
	if (e == NULL)
		return kith_cli_fail(
			x->c, KITH_EXIT_REFUSED, "exists", anew,
			"%s is already a member, but is not in this authority's signing log",
			x->login);
	if (e->kind != KITH_SIGNED_HOST)
		return kith_cli_fail(x->c, KITH_EXIT_REFUSED, "revoked", anew,
				     "%s has a revoked identity", x->login);
	if (strcmp(e->cert.name, m->name) != 0)
		return kith_cli_fail(x->c, KITH_EXIT_REFUSED, "exists", anew,
				     "%s has the identity of %s, not of %s", x->login, e->cert.name,
				     m->name);
	if (x->is_member &&
	    (strcmp(e->cert.zone, m->zone) != 0 || strcmp(e->cert.roles, m->services) != 0 ||
	     (e->has_rights && e->cert.rights != kith_admit_rights(m))))
		return kith_cli_fail(x->c, KITH_EXIT_REFUSED, "exists",
				     "give its present options, or see CHANGING RIGHTS OR ZONE in "
				     "kith-admission(7)",
				     "%s is already admitted with another zone or other rights "
				     "(zone '%s', services '%s')",
				     m->name, e->cert.zone, e->cert.roles);
	return KITH_EXIT_YES;
}

/* A lost log makes a later host look like the first. That host still asks its seeds before it is
 * ready. */
static bool is_first_host(const struct admission *x)
{
	for (size_t i = 0; i < x->log.count; i++)
		if (x->log.all[i].kind == KITH_SIGNED_HOST &&
		    strcmp(x->log.all[i].cert.name, x->m->name) != 0)
			return false;
	return x->authority->vouching_count == 0;
}

static enum kith_exit install_certificate(struct admission *x)
{
	char text[KITH_IDFILE_TEXT_MAX + 1];
	struct kith_idfile f;
	uint32_t not_after;
	enum kith_exit got;

	if (x->authority->seed_count == 0)
		return kith_cli_fail(
			x->c, KITH_EXIT_USAGE, "usage", "add --seed ADDR",
			"the authority file lists no seed, so %s could not find the cluster",
			x->m->name);
	got = kith_admit_member(x->c, x->authority, x->m, &f, &not_after);
	if (got == KITH_EXIT_YES) {
		x->widened = kith_former_warn_host(x->c, &x->log, &f);
		text[kith_idfile_print(&f, text)] = '\0';
		got = run(x, is_first_host(x) ? &founding : &joining, text);
	}
	if (got == KITH_EXIT_YES)
		report_change(x, "certificate installed");
	kith_wipe(text, sizeof(text));
	kith_idfile_wipe(&f);
	return got;
}

static enum kith_exit make_ready(struct admission *x)
{
	const enum kith_exit got = run(x, &starting, "");
	char limit[32];

	if (got != KITH_EXIT_YES)
		return got;
	if (strcmp(x->line, "started") == 0)
		report_change(x, "kithd started");
	snprintf(limit, sizeof(limit), "%lldms\n",
		 (long long)(x->c->timeout_given ? x->c->timeout_ms : READY_WAIT_MS));
	return run(x, &waiting, limit);
}

/* A renewer that the log lists as retired or expired is replaced. */
static enum kith_exit install_renewer(struct admission *x, struct kith_new_renewer *renewer)
{
	const struct kith_signed_entry *e = kith_signed_find(&x->log, &x->renewer);
	char text[KITH_IDFILE_TEXT_MAX];
	struct kith_authority_file f;
	enum kith_exit got;

	if (x->has_renewer && (e == NULL || (e->kind != KITH_SIGNED_ENDED &&
					     (int64_t)e->cert.not_after > time(NULL))))
		return KITH_EXIT_YES;
	renewer->replaces = x->has_renewer ? &x->renewer : NULL;
	got = kith_renewer_sign(x->c, x->authority, renewer, &f);
	x->widened |= renewer->widened;
	if (got == KITH_EXIT_YES) {
		(void)kith_authority_print(&f, text);
		got = run(x, &renewing, text);
	}
	if (got == KITH_EXIT_YES)
		report_change(x, "renewer installed");
	kith_wipe(text, sizeof(text));
	kith_authority_wipe(&f);
	return got;
}

static enum kith_exit print_result(const struct admission *x)
{
	char id[KITH_ID_TEXT];
	struct kith_answer an;

	kith_cli_say(x->c, "%s is a ready member of %s%s", x->m->name, x->authority->cluster,
		     x->has_changed ? "" : "; nothing changed");
	if (!x->c->json)
		return KITH_EXIT_YES;
	kith_hex_write(x->id.b, sizeof(x->id.b), id);
	kith_answer_init(&an, true);
	kith_answer_text(&an, "cluster", x->authority->cluster);
	kith_answer_text(&an, "name", x->m->name);
	kith_answer_text(&an, "id", id);
	kith_write_key_bool(&an.w, "changed", x->has_changed);
	kith_limits_write(x->widened, &an);
	return kith_answer_print(&an, x->c);
}

enum kith_exit kith_remote_admit(struct kith_cli *c, const struct kith_authority_file *authority,
				 struct kith_admit *m, const char *login, bool wants_renewer)
{
	struct admission x = {.c = c, .authority = authority, .m = m, .login = login};
	const struct kith_args no_options = {.given_count = 0};
	struct kith_new_renewer renewer = {.options = &no_options, .name = m->name};
	enum kith_exit got = kith_ssh_check(c, "--ssh", login);

	/* The options limit the host, and not its renewer. */
	if (got == KITH_EXIT_YES && wants_renewer)
		got = kith_vouch_scope(c, &no_options, authority,
				       KITH_ADMIT_DAYS_MAX * INT64_C(86400), &renewer.scope);
	if (got == KITH_EXIT_YES)
		got = run(&x, &describing, "");
	if (got == KITH_EXIT_YES)
		got = kith_signed_read(c, authority, &x.log);
	if (got == KITH_EXIT_YES)
		got = read_description(&x);
	if (got == KITH_EXIT_YES)
		got = check_against_log(&x);
	if (got == KITH_EXIT_YES && !x.is_member)
		got = install_certificate(&x);
	if (got == KITH_EXIT_YES)
		got = make_ready(&x);
	if (got == KITH_EXIT_YES && wants_renewer)
		got = install_renewer(&x, &renewer);
	kith_signed_fini(&x.log);
	return got == KITH_EXIT_YES ? print_result(&x) : got;
}
