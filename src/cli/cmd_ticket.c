/* SPDX-License-Identifier: ISC */
#include "cli/cmd_ticket.h"

#include "base/glob.h"
#include "base/shell.h"
#include "base/text.h"
#include "cli/answer.h"
#include "cli/cmd_admit.h"
#include "cli/vouch.h"

#include <ctype.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

const struct kith_flag kith_ticket_flags[] = {
	{"ttl", 0, "DUR", "lifetime of the ticket and its hosts' membership (default 7d)"},
	{"name", 'n', "GLOB", "allowed host names; repeatable (default: any)"},
	{"zone", 'z', "ZONE", "allowed zone (default: any)"},
	{"service", 'S', "GLOB", "allowed services; repeatable (default: any)"},
	{"external", 0, NULL, "allow services at addresses other than the host's"},
	{"max", 'm', "N", "maximum number of live hosts (default: no limit)"},
	{"seed", 0, "ADDR", "additional seed address; repeatable"},
	{"authority", 'a', "FILE", "authority file (default: the only ./*.authority)"},
	{NULL, 0, NULL, NULL},
};

/* --- making one ------------------------------------------------------------------------------ */

static enum kith_exit read_scope(struct kith_cli *c, const struct kith_args *a,
				 const struct kith_authority_file *authority, struct kith_vouching *v)
{
	const char *ttl = kith_args_get(a, "ttl"), *most = kith_args_get(a, "max");
	int64_t ms = INT64_C(7) * 24 * 3600 * 1000;
	unsigned long live_max = 0;
	enum kith_exit got;

	if (ttl != NULL && (!kith_duration_parse(ttl, &ms) || ms < 60 * 1000))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "12h, 7d",
				     "--ttl: '%s' is not a duration of 1m or more: use 30m, 2h or 7d", ttl);
	if (most != NULL && !kith_number_parse(most, 1, UINT16_MAX, &live_max))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "--max: '%s' is not a number from 1 to %d",
				     most, UINT16_MAX);
	got = kith_vouch_scope(c, a, authority, ms / 1000, v);
	v->flags = KITH_VOUCH_TICKET;
	v->live_max = (uint16_t)live_max;
	return got;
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
	kith_cli_say(c, "Keep the file secret. On each host: kith join --ticket FILE; then remove it there.");
	kith_cli_say(c, "To expel its hosts, run on the host with the authority file: kith revoke --ticket %s", id);
	if (authority != NULL)
		kith_cli_say(c, "  from here: kith revoke --authority %s --ticket %s",
			     kith_shell_word("", authority, word), id);
}

static enum kith_exit print(struct kith_cli *c, const struct kith_vouching *v, const struct kith_idfile *f,
			    const char *authority)
{
	char text[KITH_IDFILE_TEXT_MAX + 1], id_text[2 * 16 + 1];
	const size_t len = kith_idfile_print(f, text);
	enum kith_exit got = KITH_EXIT_YES;
	struct kith_answer an;
	uint8_t id[16];

	text[len] = '\0';
	kith_authority_id(id, v->key);
	kith_hex_write(id, sizeof(id), id_text);
	kith_admit_protect_output();
	if (c->json) {
		kith_answer_init(&an, true);
		kith_answer_text(&an, "ticket", id_text);
		kith_answer_time(&an, "until", v->until);
		kith_answer_text(&an, "join_file", text);
		got = kith_answer_print(&an, c);
	} else {
		fputs(text, c->out);
		tell_limits(c, v, id_text, authority);
	}
	kith_wipe(text, sizeof(text));
	return got;
}

enum kith_exit kith_cmd_ticket(struct kith_cli *c, const struct kith_args *a)
{
	struct kith_authority_file authority;
	uint8_t seed[KITH_KEY_LEN] = {0};
	struct kith_vouching v;
	struct kith_idfile f;
	enum kith_exit got = kith_admit_find_authority(c, a, &authority);

	if (got != KITH_EXIT_YES)
		return got;
	got = read_scope(c, a, &authority, &v);
	if (got == KITH_EXIT_YES)
		got = kith_admit_seeds(c, a, &authority);
	if (got == KITH_EXIT_YES)
		got = kith_admit_key(c, seed);
	if (got == KITH_EXIT_YES)
		got = kith_admit_identity(c, seed, v.key, NULL);
	if (got == KITH_EXIT_YES)
		got = kith_vouch_sign(c, &authority, &v, NULL, &f);
	if (got == KITH_EXIT_YES) {
		memcpy(f.ticket, seed, sizeof(seed));
		f.has_ticket = true;
		(void)kith_vouch_try_to_tell(c, &f.vouchings[f.vouching_count - 1]);
		got = print(c, &v, &f, kith_admit_is_default(authority.path) ? NULL : authority.path);
		kith_idfile_wipe(&f);
	}
	kith_wipe(seed, sizeof(seed));
	kith_authority_wipe(&authority);
	return got;
}

/* --- using it -------------------------------------------------------------------------------- */

static bool is_allowed(const char *name, const struct kith_vouching *v)
{
	return kith_name_is_valid(name, KITH_NAME_MAX) &&
	       kith_globs_match(v->name, (struct kith_bytes){(const uint8_t *)name, strlen(name)});
}

/* This host's, up to the first dot if need be, in lower case. */
static bool take_hostname(const struct kith_vouching *v, char name[KITH_NAME_MAX + 1])
{
	if (gethostname(name, KITH_NAME_MAX + 1) != 0)
		return false;
	name[KITH_NAME_MAX] = '\0';
	for (char *p = name; *p != '\0'; p++)
		*p = (char)tolower((unsigned char)*p);
	if (!is_allowed(name, v) || name[strlen(name) - 1] == '.')
		name[strcspn(name, ".")] = '\0';
	return strcmp(name, "localhost") != 0 && is_allowed(name, v);
}

/* The first pattern with eight digits of the identity for its star: a name that no other has. */
static void make_name(const struct kith_vouching *v, const struct kith_mid *mid,
		      char name[KITH_NAME_MAX + 1])
{
	const size_t len = strcspn(v->name, " ");
	char digits[2 * 4 + 1];
	struct kith_text t;
	bool has_star = false;

	kith_hex_write(mid->b, 4, digits);
	kith_text_init(&t, name, KITH_NAME_MAX + 1);
	for (size_t i = 0; i < len; i++) {
		if (v->name[i] != '*')
			kith_text_mem(&t, v->name[i] == '?' ? "0" : &v->name[i], 1);
		else if (!has_star)
			kith_text_str(&t, digits);
		has_star |= v->name[i] == '*';
	}
}

static enum kith_exit find_name(struct kith_cli *c, const char *given, const struct kith_vouching *v,
				const struct kith_mid *mid, char name[KITH_NAME_MAX + 1])
{
	if (given != NULL && !is_allowed(given, v))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
				     "give a matching --name, or omit it to generate one",
				     "the ticket allows names like %s; %s does not match", v->name, given);
	if (given != NULL)
		memcpy(name, given, strlen(given) + 1);
	else if (!take_hostname(v, name))
		make_name(v, mid, name);
	return kith_admit_check_dots(c, name);
}

/* The ticket as the authority that it is to this host. */
static void as_authority(const struct kith_idfile *f, struct kith_authority_file *a)
{
	memset(a, 0, sizeof(*a));
	memcpy(a->cluster, f->cluster, sizeof(a->cluster));
	memcpy(a->seed, f->ticket, sizeof(a->seed));
	memcpy(a->cluster_keys, f->cluster_keys, sizeof(a->cluster_keys));
	a->cluster_key_count = f->cluster_key_count;
	memcpy(a->seeds, f->seeds, sizeof(a->seeds));
	a->seed_count = f->seed_count;
	memcpy(a->anchors, f->authorities, sizeof(a->anchors));
	a->anchor_count = f->authority_count;
	memcpy(a->vouchings, f->vouchings, sizeof(a->vouchings));
	a->vouching_count = f->vouching_count;
}

enum kith_exit kith_ticket_use(struct kith_cli *c, const char *name, const uint8_t *identity,
			       struct kith_idfile *f)
{
	struct kith_admit m = {.days = KITH_ADMIT_DAYS_MAX};
	struct kith_authority_file ticket;
	char made[KITH_NAME_MAX + 1];
	uint8_t seed[KITH_KEY_LEN];
	struct kith_vouching v;
	struct kith_mid mid;
	uint32_t not_after;
	enum kith_exit got;

	if (f->vouching_count == 0 || !kith_vouch_read(&f->vouchings[f->vouching_count - 1], &v))
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "bad_file",
				     "use the file that kith ticket printed, unchanged",
				     "the ticket has no valid delegation from an authority");
	if ((int64_t)v.until <= (int64_t)time(NULL))
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "ticket_expired", "ask for a new one: kith ticket",
				     "the ticket has expired, or this host's clock is wrong");
	got = identity == NULL ? kith_admit_key(c, seed) : KITH_EXIT_YES;
	if (identity != NULL)
		memcpy(seed, identity, sizeof(seed));
	if (got == KITH_EXIT_YES)
		got = kith_admit_identity(c, seed, m.identity, &mid);
	if (got == KITH_EXIT_YES)
		got = find_name(c, name, &v, &mid, made);
	if (got == KITH_EXIT_YES) {
		m.name = made;
		m.zone = v.zone;
		m.services = v.services;
		m.external = (v.rights & KITH_RIGHT_EXTERNAL) != 0;
		as_authority(f, &ticket);
		got = kith_admit_member(c, &ticket, &m, f, &not_after);
		kith_authority_wipe(&ticket);
	}
	if (got == KITH_EXIT_YES && identity == NULL) {
		f->has_identity = true;
		memcpy(f->identity, seed, sizeof(seed));
	}
	kith_wipe(seed, sizeof(seed));
	return got;
}
