/* SPDX-License-Identifier: ISC */
#include "cli/admission/ssh/host_steps.h"

#include "cli/admission/renewer.h"
#include "cli/admission/ssh/repair.h"
#include "cli/host/child.h"
#include "cli/host/init_system.h"
#include "cli/host/spawn.h"
#include "cli/rpc/caller.h"
#include "client/exchange.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

struct step {
	struct kith_cli *c;
	struct kith_reply *request;
	struct kith_writer *reply;
	struct kith_install in;
	struct kith_enrolment e;
	struct kith_idfile file;
};

static void write_bytes(struct step *s, const char *key, const uint8_t *p, size_t len)
{
	kith_write_key(s->reply, key);
	kith_write_bytes(s->reply, p, len);
}

static enum kith_exit read_file(struct step *s)
{
	const char *text = kith_reply_text(s->request, s->request->root, "file", "");
	struct kith_report report = {0};
	enum kith_exit got = KITH_EXIT_YES;

	if (kith_idfile_parse("-", text, strlen(text), &s->file, &report) != KITH_FILE_OK)
		got = kith_admit_file_failure(s->c, KITH_FILE_BAD, &report, "-", NULL);
	kith_report_clear(&report);
	return got;
}

static enum kith_exit prove_key(struct step *s)
{
	uint8_t seed[KITH_KEY_LEN], proof[KITH_SIG_LEN];
	struct kith_identity id;
	struct kith_bytes nonce;
	const enum kith_exit got = kith_install_own_identity(&s->in, s->c, seed, id.pk);

	if (got == KITH_EXIT_YES && kith_identity_init(&id, seed) == 0 &&
	    kith_value_bytes(kith_reply_get(s->request->root, "nonce"), &nonce) &&
	    nonce.len == KITH_KEY_LEN) {
		kith_sign(&id, KITH_LABEL_ADMISSION, &(struct kith_cid){{0}}, nonce.p, nonce.len,
			  proof);
		write_bytes(s, "key", id.pk, sizeof(id.pk));
		write_bytes(s, "proof", proof, sizeof(proof));
	}
	kith_wipe(&id, sizeof(id));
	kith_wipe(seed, sizeof(seed));
	return got;
}

static enum kith_exit describe(struct step *s)
{
	const struct kith_idfile *f = &s->e.installed;
	enum kith_exit got = prove_key(s);

	if (got == KITH_EXIT_YES)
		got = kith_install_read(&s->in, s->c, &s->e);
	if (got != KITH_EXIT_YES || s->e.in.installed.file == NULL)
		return got;
	kith_write_key_text(s->reply, "cluster", f->cluster);
	write_bytes(s, "certificate", f->certificate, f->certificate_len);
	kith_write_key_array(s->reply, "vouchings");
	for (unsigned i = 0; i < f->vouching_count; i++)
		kith_write_bytes(s->reply, f->vouchings[i].bytes, f->vouchings[i].len);
	kith_write_end(s->reply);
	kith_write_key_bool(s->reply, "revoked", s->e.in.is_revoked);
	return KITH_EXIT_YES;
}

static enum kith_exit control(struct kith_cli *c, const char *command, const char *purpose)
{
	if (kith_init_system_run(command))
		return KITH_EXIT_YES;
	return kith_cli_fail(
		c, KITH_EXIT_REFUSED, "remote",
		"remove the cause above, or do it yourself if the host has neither systemd nor "
		"OpenRC; then repeat this command",
		"cannot %s kithd", purpose);
}

/* A running kithd ignores a broken configuration, but does not start with one. */
static enum kith_exit check_config(struct kith_cli *c)
{
	char self[KITH_PLACE_MAX];
	const char *const argv[] = {
		kith_place_self(c, self), "config", "check", "--draft", "--quiet", NULL};

	if (kith_spawn_wait(argv, STDIN_FILENO) == KITH_EXIT_CONFIG)
		return kith_cli_fail(c, KITH_EXIT_REFUSED, "remote",
				     "correct the errors above, then repeat this command",
				     "kithd would not start again, so this host is unchanged");
	return KITH_EXIT_YES;
}

/* systemd holds kithd's listeners open across a restart, but not across a stop. So this begins a
 * restart, whose second half waits until *gate_fd is closed. */
static enum kith_exit pause_daemon(struct step *s, int *gate_fd)
{
	enum { POLL_MS = 5 };
	const struct kith_init_system *init = kith_init_system();
	/* The units that require kithd stop first, which may take long. */
	const int64_t deadline_ms = kith_now_ms() + s->c->timeout_ms;

	if (check_config(s->c) != KITH_EXIT_YES)
		return s->c->failure.exit;
	if (init->is_active != NULL && kith_init_system_run(init->is_active))
		*gate_fd = kith_state_defer_start(s->in.state_dir);
	if (*gate_fd < 0)
		return control(s->c, init->stop, "stop");
	if (control(s->c, init->begin_restart, "stop") != KITH_EXIT_YES)
		return s->c->failure.exit;
	while (kith_receipt_holder(s->in.state_dir) != KITH_HOLDER_NONE &&
	       kith_now_ms() < deadline_ms)
		(void)poll(NULL, 0, POLL_MS);
	return KITH_EXIT_YES;
}

/* A member gets only the certificate, because the step "mend" first tests other keys and seeds. */
static enum kith_exit keep_keys(struct step *s)
{
	const enum kith_exit got = kith_install_read(&s->in, s->c, &s->e);

	if (got == KITH_EXIT_YES) {
		kith_idfile_renew(&s->e.installed, &s->file);
		s->file = s->e.installed;
	}
	kith_enrol_close(&s->e);
	return got;
}

static enum kith_exit install(struct step *s)
{
	const enum kith_holder holder = kith_receipt_holder(s->in.state_dir);
	const bool restarts = holder != KITH_HOLDER_NONE && holder != KITH_HOLDER_EMBEDDED;
	enum kith_exit got = read_file(s);
	int gate_fd = -1;

	if (got == KITH_EXIT_YES && restarts)
		got = pause_daemon(s, &gate_fd);
	if (got == KITH_EXIT_YES && (!kith_reply_bool(s->request->root, "keeps_keys", false) ||
				     keep_keys(s) == KITH_EXIT_YES)) {
		s->e.in.is_forced = true;
		s->e.is_first = kith_reply_bool(s->request->root, "first", false);
		(void)kith_install_file(&s->in, s->c, &s->file, &s->e);
	}
	kith_install_close(&s->in);
	kith_enrol_close(&s->e);
	if (gate_fd >= 0)
		close(gate_fd);
	kith_write_key_bool(s->reply, "restarted",
			    restarts && got == KITH_EXIT_YES &&
				    control(s->c, kith_init_system()->start, "start") ==
					    KITH_EXIT_YES);
	return s->c->failure.exit;
}

static enum kith_exit reach_daemon(struct kith_cli *c)
{
	struct kith_caller k;
	enum kith_exit got;

	c->socket = kith_default_socket_init(&c->default_socket);
	got = kith_caller_open(&k, c);
	kith_caller_close(&k);
	return got;
}

/* A kithd that waits with an expired certificate is active, but looks for a new one only once a
 * second. */
static void await_socket(const struct kith_cli *c)
{
	enum { WAIT_MS = 5000, POLL_MS = 100 };

	for (int waited_ms = 0; waited_ms < WAIT_MS; waited_ms += POLL_MS) {
		struct kith_cli attempt = *c;

		if (reach_daemon(&attempt) != KITH_EXIT_UNREACHABLE)
			return;
		(void)poll(NULL, 0, POLL_MS);
	}
}

/* Only kithd's answer counts, because systemctl also succeeds if it skips the unit. */
static enum kith_exit start(struct step *s)
{
	struct kith_cli before = *s->c, starting = *s->c;

	if (reach_daemon(&before) == KITH_EXIT_YES)
		return KITH_EXIT_YES;
	if (control(&starting, kith_init_system()->enable, "start") == KITH_EXIT_YES)
		await_socket(s->c);
	if (reach_daemon(&starting) == KITH_EXIT_YES)
		kith_write_key_bool(s->reply, "started", true);
	else
		s->c->failure = starting.failure;
	return s->c->failure.exit;
}

static enum kith_exit mend(struct step *s)
{
	struct kith_mended result = {.is_alone = false};

	if (read_file(s) == KITH_EXIT_YES)
		(void)kith_mend(s->c, &s->in, &s->file,
				kith_reply_bool(s->request->root, "drops_seeds", false), &result);
	kith_write_key_bool(s->reply, "keys", result.has_new_keys);
	kith_write_key_bool(s->reply, "seeds", result.has_new_seeds);
	kith_write_key_bool(s->reply, "absence", result.has_new_defaults); /* or network.metered */
	kith_write_key_bool(s->reply, "alone", result.is_alone);
	return s->c->failure.exit;
}

static enum kith_exit install_renewer(struct kith_cli *c, const char *text)
{
	char self[KITH_PLACE_MAX];
	const char *const argv[] = {kith_place_self(c, self),
				    "renew",
				    "--quiet",
				    "--force",
				    "--install=-",
				    "--socket",
				    c->socket,
				    NULL};
	FILE *input = kith_child_new_input();
	bool is_done;

	if (input == NULL)
		return kith_cli_fail_errno(c, errno, NULL, "cannot install the renewer");
	is_done = fputs(text, input) >= 0 && kith_child_rewind(input) &&
		  kith_spawn_wait(argv, fileno(input)) == 0;
	fclose(input);
	return is_done ? KITH_EXIT_YES
		       : kith_cli_fail(c, KITH_EXIT_REFUSED, "remote",
				       "remove the cause above, then repeat this command",
				       "cannot install and run the renewer");
}

static enum kith_exit renewer(struct step *s)
{
	const char *text = kith_reply_text(s->request, s->request->root, "file", NULL);
	bool is_orphaned = false;
	struct kith_mid id;

	if (text != NULL)
		return install_renewer(s->c, text);
	if (kith_renewer_installed(s->c, &id, &is_orphaned))
		write_bytes(s, "id", id.b, sizeof(id.b));
	kith_write_key_bool(s->reply, "orphaned", is_orphaned);
	return KITH_EXIT_YES;
}

void kith_target_run(struct kith_cli *c, const char *step, struct kith_reply *request,
		     struct kith_writer *reply)
{
	static const struct {
		const char *name;
		enum kith_exit (*run)(struct step *s);
	} all[] = {
		{"describe", describe}, {"install", install}, {"start", start},
		{"mend", mend},		{"renewer", renewer}, {NULL, NULL},
	};
	struct step s = {.c = c, .request = request, .reply = reply};
	size_t i = 0;

	kith_admit_forbid_dumps();
	while (all[i].name != NULL && strcmp(all[i].name, step) != 0)
		i++;
	if (all[i].name == NULL)
		(void)kith_cli_fail(c, KITH_EXIT_REFUSED, "remote", "upgrade this host",
				    "unknown step '%s'", step);
	else if (kith_install_find(&s.in, c, NULL, NULL) == KITH_EXIT_YES)
		(void)all[i].run(&s);
	if (c->failure.exit !=
	    KITH_EXIT_YES) { /* the admission has one code for all failed steps */
		c->failure.exit = KITH_EXIT_REFUSED;
		snprintf(c->failure.code, sizeof(c->failure.code), "remote");
	}
	kith_install_close(&s.in);
	kith_enrol_close(&s.e);
	kith_idfile_wipe(&s.file);
}
