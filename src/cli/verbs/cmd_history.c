/* SPDX-License-Identifier: ISC */
/* kith history: lists past state changes and their reasons. */
#include "cli/verbs/verb.h"

#include "base/date.h"
#include "cli/rpc/ask.h"

#include <errno.h>
#include <inttypes.h>
#include <pwd.h>

enum { LIMIT_MAX = 10000 };

static const struct kith_flag flags[] = {
	{"since", 0, "WHEN", "only entries from an age or a UTC date on: 2h, 2026-11-23"},
	{"until", 0, "WHEN", "only entries up to an age or a UTC date"},
	{"limit", 'n', "N", "only the newest N entries (default 1000, at most 10000)"},
	{NULL, 0, NULL, NULL},
};

static const char *describe_caller(struct kith_reply *r, struct kith_value e)
{
	const char *interface = kith_reply_text(r, e, "interface", NULL);
	const uint64_t uid = kith_reply_uint(e, "uid", UINT64_MAX);
	const char *sudo_user = kith_reply_text(r, e, "sudo_user", NULL);
	const struct passwd *user;

	if (interface == NULL)
		return "";
	if (uid == UINT64_MAX)
		return kith_ask_printf(r, "%s/%s", kith_reply_text(r, e, "address", "?"),
				       interface);
	user = getpwuid((uid_t)uid);
	if (sudo_user != NULL)
		return kith_ask_printf(r, "sudo:%s/%s", sudo_user, interface);
	if (user != NULL)
		return kith_ask_printf(r, "%s/%s", user->pw_name, interface);
	return kith_ask_printf(r, "%" PRIu64 "/%s", uid, interface);
}

static const char *describe_target(struct kith_reply *r, struct kith_value e)
{
	const char *id = kith_reply_text(r, e, "id", ""),
		   *service = kith_reply_text(r, e, "service", id);

	if (strcmp(kith_reply_text(r, e, "kind", ""), "member") == 0)
		return "";
	if (*id == '\0' || strcmp(service, id) == 0)
		return service;
	return kith_ask_printf(r, "%s/%s", service, id);
}

static const char *describe_reason(struct kith_reply *r, struct kith_value e)
{
	const char *reason = kith_reply_text(r, e, "reason", ""),
		   *outcome = kith_reply_text(r, e, "outcome", "");

	return kith_ask_printf(r, "%s%s%s", outcome,
			       *outcome != '\0' && *reason != '\0' ? ": " : "", reason);
}

static void print_reach(struct kith_cli *c, struct kith_reply *r)
{
	const char *begins = kith_reply_text(r, r->root, "begins", "");
	const char *churn_begins = kith_reply_text(r, r->root, "churn_begins", begins);

	if (*begins != '\0')
		kith_cli_say(c, "this host's history begins only at %s", begins);
	if (strcmp(churn_begins, begins) != 0)
		kith_cli_say(c,
			     "the entries of services, joins and leaves begin only at %s; "
			     "raise history.max-kib to keep more",
			     churn_begins);
}

static enum kith_exit print(struct kith_cli *c, struct kith_reply *r)
{
	static const char *const heads[] = {"TIME", "NODE",   "TARGET", "EVENT",
					    "BY",   "REASON", NULL};
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->root, "history"));
	const uint64_t total = kith_reply_uint(r->root, "total", 0);
	enum kith_exit got = KITH_EXIT_YES;
	KITH_SCOPED_TABLE(table);
	struct kith_value e;

	kith_table_init(&table, heads);
	while (kith_value_next(&walk, &e)) {
		const char *const cells[] = {kith_reply_text(r, e, "at", ""),
					     kith_reply_text(r, e, "node", ""),
					     describe_target(r, e),
					     kith_event_word(c, kith_reply_text(r, e, "event", "")),
					     describe_caller(r, e),
					     describe_reason(r, e)};

		kith_table_row(&table, KITH_COLOR_NONE, cells);
	}
	if (table.failed)
		got = kith_cli_fail_errno(c, ENOMEM, NULL, "cannot list the history");
	else if (total == 0)
		kith_cli_say(c, "no entry matches");
	else
		kith_table_print(&table, c);
	if (total > table.rows && fflush(c->out) == 0)
		kith_cli_say(c,
			     "the newest %zu of %" PRIu64
			     " entries; --limit or --until shows older ones",
			     table.rows, total);
	if (fflush(c->out) == 0)
		print_reach(c, r);
	return got;
}

/* Writes the flag "since" or "until" as an age or as a Unix time. */
static enum kith_exit write_bound(struct kith_ask *q, struct kith_cli *c, const struct kith_args *a,
				  const char *flag)
{
	const char *text = kith_args_get(a, flag);
	char key[32];
	int64_t ms;

	if (text == NULL)
		return KITH_EXIT_YES;
	if (kith_duration_parse(text, &ms))
		snprintf(key, sizeof(key), "%s_ms", flag);
	else if (kith_date_parse(text, &ms))
		snprintf(key, sizeof(key), "%s_unix_ms", flag);
	else
		return kith_cli_fail(
			c, KITH_EXIT_USAGE, "usage", NULL,
			"--%s: '%s' is not a duration or a date: use 1h30m, 2026-11-23 or "
			"'2026-11-23 05:12'",
			flag, text);
	kith_write_key_u64(&q->w, key, (uint64_t)ms);
	return KITH_EXIT_YES;
}

static enum kith_exit run(struct kith_cli *c, const struct kith_args *a)
{
	const char *limit = kith_args_get(a, "limit");
	unsigned long count = 0;
	KITH_SCOPED_REPLY(r);
	struct kith_ask q;
	enum kith_exit got;

	if (limit != NULL && !kith_number_parse(limit, 1, LIMIT_MAX, &count))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "--limit: '%s' is not a number from 1 to %d", limit,
				     LIMIT_MAX);
	kith_ask_init(&q);
	if (limit != NULL)
		kith_write_key_u64(&q.w, "limit", count);
	if (a->operand_count > 0)
		kith_write_key_text(&q.w, "name", a->operands[0]);
	got = write_bound(&q, c, a, "since");
	if (got == KITH_EXIT_YES)
		got = write_bound(&q, c, a, "until");
	if (got != KITH_EXIT_YES) {
		kith_buf_fini(&q.buf);
		return got;
	}
	got = kith_ask(&q, c, "kith.history", &r);
	if (got == KITH_EXIT_YES)
		got = c->json ? kith_answer_value(c, r.root) : print(c, &r);
	if (got == KITH_EXIT_YES && kith_reply_uint(r.root, "total", 0) == 0)
		got = KITH_EXIT_NO;
	return got;
}

const struct kith_verb kith_verb_history = {
	.group = "look",
	.name = "history",
	.args = "[NAME]",
	.synopsis = "past state changes, with reasons and callers",
	.help = "Lists the state changes of members and services that this host saw, and the\n"
		"changes that its clients made, oldest first. NAME is a member, a service or\n"
		"an instance id, and may contain * and ?. Exits with 1 if nothing matches.\n"
		"WHEN may also be a timestamp as printed, or end in an offset such as +01:00.\n"
		"TARGET names the instance. BY names the caller and the interface, such as\n"
		"root/rpc. --plain prints the same columns.",
	.example = "db-1 --since 1h",
	.flags = flags,
	.operands_max = 1,
	.operands = KITH_OPERANDS_NAMES,
	.run = run,
};
