/* SPDX-License-Identifier: ISC */
/*
 * `kith ticket`: one secret file for many hosts: each that joins with it makes its own
 * identity, and signs its own certificate inside the ticket's scope.
 */
#include "cli/verbs/verb.h"

#include "base/date.h"
#include "base/shell.h"
#include "base/text.h"
#include "cli/admission/file/admit_io.h"
#include "cli/admission/signer/gate.h"
#include "cli/admission/pool.h"
#include "cli/common/answer.h"
#include "cli/admission/file/vouch.h"
#include "wire/record.h"

#include <string.h>

static const struct kith_flag kith_ticket_flags[] = {
	{"ttl", 0, "DUR", "lifetime of the ticket and its hosts' membership (default 7d)"},
	{"name", 'n', "GLOB", "allowed host names; repeatable (default: any)"},
	{"zone", 'z', "ZONE", "allowed zone (default: any)"},
	{"service", 'S', "GLOB", "allowed services; repeatable (default: any)"},
	{"no-services", 0, NULL, "withhold the right to register services"},
	{"external", 0, NULL, "allow services at addresses other than the host's"},
	{"events", 0, NULL, "allow events, which start handlers on other hosts"},
	{"queries", 0, NULL, "allow queries, which start handlers on other hosts"},
	{"no-events", 0, NULL, "withhold events, even if the pool allows them"},
	{"no-queries", 0, NULL, "withhold queries, even if the pool allows them"},
	{"max", 'm', "N", "at most N live hosts, 1 to 65535 (default: no limit)"},
	{"absence", 0, "KIND", "what a host's absence means: auto, failure or sleep"},
	{"metered", 0, "yes|no", "whether a host pays for the bytes of its line"},
	{"seed", 0, "ADDR", "additional seed address; repeatable"},
	{"authority", 'a', "FILE", "authority file (default: the only ./*.authority)"},
	{NULL, 0, NULL, NULL},
};

static enum kith_exit read_scope(struct kith_cli *c, const struct kith_args *a,
				 const struct kith_authority_file *authority, struct kith_vouching *v)
{
	const char *ttl = kith_args_get(a, "ttl");
	int64_t ms = INT64_C(7) * 24 * 3600 * 1000;
	enum kith_exit got;

	if (ttl != NULL && (!kith_duration_parse(ttl, &ms) || ms < 60 * 1000))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "--ttl: '%s' is not a duration from 1m to 3650d: use 30m, 2h or 7d", ttl);
	if (kith_args_has(a, "max") && kith_vouch_is_pool_file(authority))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
				     "repeat kith authority pool NAME --max N with its former options",
				     "--max: the tickets of a pool share the pool's limit");
	got = kith_vouch_scope(c, a, authority, ms / 1000, v);
	v->flags = KITH_VOUCH_TICKET;
	kith_vouch_limit_sending(a, kith_vouch_is_pool_file(authority) ? v->rights : 0, v);
	return got == KITH_EXIT_YES ? kith_pool_read_max(c, a, v) : got;
}

/* One that admits anybody is a shared password: that is what it is told to be. */
static void tell_limits(struct kith_cli *c, const struct kith_vouching *v, const char *id,
			const char *authority)
{
	char word[KITH_SHELL_WORD_MAX];

	if (strcmp(v->name, "*") == 0)
		kith_cli_say(c,
			     "Any name is allowed, so the ticket is one password for all hosts: anyone "
			     "who has it can join\n"
			     "under any name, and an expelled host can rejoin. Restrict it with --name.");
	if (v->live_max == 0)
		kith_cli_say(c, "Any number of hosts can join. Limit it with --max.");
	else
		kith_cli_say(c, "--max %u: each member refuses a new or returning host while it counts that many live\n"
				"ones. Hosts that join through different members at the same moment, or across a\n"
				"partition, can exceed it.", (unsigned)v->live_max);
	kith_cli_say(c, "To expel its hosts, run on the host with the authority file: kith revoke --ticket %s", id);
	if (authority != NULL)
		kith_cli_say(c, "  from here: kith revoke --authority %s --ticket %s",
			     kith_shell_word("", authority, word), id);
}

static void tell_expiry(struct kith_cli *c, const struct kith_vouching *v, bool is_of_pool)
{
	char text[KITH_DATE_SECOND];

	kith_date_format(v->until * INT64_C(1000), KITH_DATE_SECOND, text);
	kith_cli_say(c, "The ticket expires on %.10s %.5s UTC. %s", text, text + KITH_DATE_DAY,
		     is_of_pool ? "No host can join with it after that;\nthe pool's renewers keep "
				  "the hosts that have joined."
				: "Its hosts expire with it, unless they get\na later ticket. For "
				  "hosts that stay, see POOLS in kith-admission(7).");
	if (!is_of_pool && kith_vouch_end_s(v) < v->until)
		kith_cli_say(c, "Its signer allows certificates of only %d days, so a host expires that long\n"
				"after it has joined.", v->hours / 24);
	if (is_of_pool)
		kith_cli_say(c, "Keep the file secret. A host joins at boot if it has the file as "
				"/etc/kith/ticket.join.");
	else
		kith_cli_say(c, "Keep the file secret. On each host: kith join --ticket FILE; then remove it "
				"there.");
}

/* Without access to a kithd, the ticket's first host brings the delegations to the cluster. A kithd
 * may refuse those of a replaced authority, so only the ticket's own decides. */
static enum kith_exit publish(struct kith_cli *c, const struct kith_idfile *f, const struct kith_signer *s)
{
	const bool is_reached = kith_signer_reaches_cluster(s);
	enum kith_exit got = KITH_EXIT_UNREACHABLE;
	struct kith_failure refusal = {.exit = KITH_EXIT_YES};

	for (unsigned i = 0; is_reached && i < f->vouching_count; i++) {
		got = kith_vouch_tell(c, &f->vouchings[i]);
		refusal = c->failure;
		memset(&c->failure, 0, sizeof(c->failure));
	}
	if (got == KITH_EXIT_REFUSED)
		return kith_cli_fail(c, got, "refused", refusal.hint,
				     "the cluster cannot take the ticket: %s", refusal.message);
	if (got != KITH_EXIT_YES)
		kith_cli_say(c, "No kithd has confirmed that the cluster can take the ticket.");
	if (got != KITH_EXIT_YES && s->chain.is_pool)
		kith_pool_warn_of_tickets(c, s->file);
	return KITH_EXIT_YES;
}

static enum kith_exit print(struct kith_cli *c, const struct kith_vouching *v, const struct kith_idfile *f,
			    const struct kith_authority_file *authority)
{
	const bool is_of_pool = kith_vouch_is_pool_file(authority);
	char text[KITH_IDFILE_TEXT_MAX + 1], id_text[2 * 16 + 1];
	const size_t len = kith_idfile_print(f, text);
	enum kith_exit got = KITH_EXIT_YES;
	struct kith_answer an;
	uint8_t id[16];

	text[len] = '\0';
	kith_authority_id(id, v->key);
	kith_hex_write(id, sizeof(id), id_text);
	kith_admit_protect_output(c);
	if (c->json) {
		kith_answer_init(&an, true);
		kith_answer_text(&an, "ticket", id_text);
		kith_answer_time(&an, "until", v->until);
		kith_answer_text(&an, "join_file", text);
		got = kith_answer_print(&an, c);
	} else {
		fputs(text, c->out);
		tell_expiry(c, v, is_of_pool);
		if (!is_of_pool)
			tell_limits(c, v, id_text,
				    kith_admit_is_default(authority->path) ? NULL : authority->path);
	}
	kith_wipe(text, sizeof(text));
	return got;
}

static enum kith_exit kith_cmd_ticket(struct kith_cli *c, const struct kith_args *a)
{
	struct kith_authority_file authority;
	struct kith_signer signer = {.file = &authority, .only = &kith_signer_no_host};
	uint8_t seed[KITH_KEY_LEN] = {0};
	struct kith_defaults defaults;
	struct kith_vouching v;
	struct kith_idfile f;
	enum kith_exit got = kith_admit_find_authority(c, a, &authority);

	if (got != KITH_EXIT_YES)
		return got;
	got = read_scope(c, a, &authority, &v);
	if (got == KITH_EXIT_YES)
		got = kith_admit_defaults(c, a, &defaults);
	if (got == KITH_EXIT_YES)
		got = kith_signer_open(c, &signer, false);
	if (got == KITH_EXIT_YES)
		got = kith_admit_seeds(c, a, &authority);
	if (got == KITH_EXIT_YES)
		got = kith_admit_key(c, seed);
	if (got == KITH_EXIT_YES)
		got = kith_admit_identity(c, seed, v.key, NULL);
	if (got == KITH_EXIT_YES)
		got = kith_gate_delegate(c, &signer, &(struct kith_grant){.scope = &v}, &f);
	if (got == KITH_EXIT_YES) {
		memcpy(f.ticket, seed, sizeof(seed));
		f.has_ticket = true;
		f.defaults = defaults;
		got = publish(c, &f, &signer);
		if (got == KITH_EXIT_YES)
			got = print(c, &v, &f, &authority);
		kith_idfile_wipe(&f);
	}
	kith_signer_close(&signer);
	kith_wipe(seed, sizeof(seed));
	kith_authority_wipe(&authority);
	return got;
}

const struct kith_verb kith_verb_ticket = {
	.group = "change",
	.name = "ticket",
	.args = "",
	.synopsis = "print one secret file that admits many hosts",
	.help = "Prints a ticket, for hosts that are created in bulk or from an image. Each host\n"
		"that joins with it creates its own identity, and is a member within the\n"
		"ticket's scope until the ticket expires. It is forgotten ten minutes after it\n"
		"shuts down, leaves, or fails in its first 16 hours, unless --absence is failure\n"
		"or sleep; see kith-admission(7). Without --name, --zone and\n"
		"--service, the ticket is like a shared password: anyone who has it can join as\n"
		"any host. Its hosts send no events or queries without --events or --queries.\n"
		"With a pool's file as --authority, the hosts outlive the ticket, and have the\n"
		"pool's rights, except that external addresses need --external here too.\n"
		"Exits with 6 if kithd refuses the ticket.",
	.example = "--name 'job-*' --service web --ttl 1d >job.join",
	.flags = kith_ticket_flags,
	.run = kith_cmd_ticket,
};
