/* SPDX-License-Identifier: ISC */
/* `kith failover [NAME]`: shows the failover lists and the entries that answer. */
#include "cli/verbs/verb.h"

#include "cli/rpc/ask.h"

#include <errno.h>

static void add_list(struct kith_table *t, struct kith_reply *r, struct kith_value list)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(list, "entries"));
	bool has_active = false;
	struct kith_value entry;

	while (kith_value_next(&walk, &entry)) {
		const unsigned long long usable = kith_reply_uint(entry, "usable", 0);
		enum kith_color color = KITH_COLOR_BAD;
		char count[24];
		const char *cells[] = {usable > 0 ? "failing" : "empty",
				       kith_reply_text(r, list, "name", "?"),
				       kith_reply_text(r, entry, "entry", "?"), count};

		if (kith_reply_bool(entry, "active", false)) {
			has_active = true;
			cells[0] = "active";
			color = KITH_COLOR_GOOD;
		} else if (has_active && usable > 0) {
			cells[0] = "standby";
			color = KITH_COLOR_DIM;
		}
		snprintf(count, sizeof(count), "%llu", usable);
		kith_table_row(t, color, cells);
	}
}

static enum kith_exit print(struct kith_cli *c, struct kith_reply *r)
{
	static const char *const heads[] = {"STATE", "LIST", "ENTRY", "USABLE", NULL};
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->root, "failovers"));
	struct kith_value list;
	KITH_SCOPED_TABLE(t);
	bool failed;

	kith_table_init(&t, heads);
	add_list(&t, r, kith_reply_get(r->root, "failover"));
	while (kith_value_next(&walk, &list))
		add_list(&t, r, list);
	if (t.rows > 0)
		kith_table_print(&t, c);
	else
		kith_cli_say(
			c, "kith: no failover entries; add a [failover.NAME] section to kith.conf");
	failed = t.failed;
	return failed ? kith_cli_fail_errno(c, ENOMEM, NULL, "cannot show the lists")
		      : KITH_EXIT_YES;
}

static enum kith_exit kith_cmd_failover(struct kith_cli *c, const struct kith_args *a)
{
	const bool has_name = a->operand_count > 0;
	KITH_SCOPED_REPLY(r);
	enum kith_exit got = kith_ask_plain(c, has_name ? "kith.failover" : "kith.failovers",
					    "name", has_name ? a->operands[0] : NULL, &r);

	if (got == KITH_EXIT_YES)
		got = c->json ? kith_answer_value(c, r.root) : print(c, &r);
	if (got == KITH_EXIT_YES)
		kith_ask_warn(c, &r);
	if (got == KITH_EXIT_YES && has_name &&
	    kith_value_count(kith_reply_get(r.root, "services")) == 0) {
		kith_cli_say(c,
			     "kith: no entry has a usable instance; kith services --all shows why");
		got = KITH_EXIT_NO;
	}
	return got;
}

const struct kith_verb kith_verb_failover = {
	.group = "look",
	.name = "failover",
	.args = "[NAME]",
	.synopsis = "show which entry of a failover list answers",
	.help = "Shows the [failover.NAME] lists of kith.conf. The active entry answers for\n"
		"NAME.query.kith.internal. Any other entry is standby, empty, or failing if all\n"
		"its instances are doubtful. With NAME, --json adds the instances, and the exit\n"
		"status is 1 if no entry is active.",
	.operands_max = 1,
	.run = kith_cmd_failover,
};
