/* SPDX-License-Identifier: ISC */
/* `kith rtt NODE [NODE]`: how far two members are from each other. */
#include "cli/verbs/verb.h"

#include "cli/rpc/ask.h"

static void print(struct kith_cli *c, struct kith_reply *r)
{
	struct kith_value rtt = kith_reply_get(r->root, "rtt");
	const char *from = kith_reply_text(r, rtt, "from.name", "?");
	const char *to = kith_reply_text(r, rtt, "to.name", "?");
	const double us = kith_reply_real(rtt, "rtt_us", 0);
	const unsigned error = (unsigned)kith_reply_uint(rtt, "error_percent", 0);

	if (c->plain)
		fprintf(c->out, "%s\t%s\t%.3f\t%u\n", from, to, us / 1000, error);
	else
		fprintf(c->out, "%s <-> %s  %.*f ms, ", from, to, us < 1000 ? 2 : 1, us / 1000);
	if (!c->plain && error < 100)
		fprintf(c->out, "within about %u %%\n", error);
	else if (!c->plain)
		fprintf(c->out, "a rough estimate\n");
}

static enum kith_exit kith_cmd_rtt(struct kith_cli *c, const struct kith_args *a)
{
	KITH_SCOPED_REPLY(r);
	struct kith_ask q;
	enum kith_exit got;

	kith_ask_init(&q);
	kith_write_key_text(&q.w, "name", a->operands[a->operand_count - 1]);
	if (a->operand_count > 1)
		kith_write_key_text(&q.w, "from", a->operands[0]);
	got = kith_ask(&q, c, "kith.rtt", &r);
	if (got == KITH_EXIT_YES && c->json) {
		got = kith_answer_value(c, kith_reply_get(r.root, "rtt"));
	} else if (got == KITH_EXIT_YES) {
		print(c, &r);
		kith_ask_warn(c, &r);
	}
	return got;
}

const struct kith_verb kith_verb_rtt = {
	.group = "test",
	.name = "rtt",
	.args = "NODE [NODE]",
	.synopsis = "estimate the round-trip time between members",
	.help = "Estimates the round-trip time from this host to a member, or between two\n"
		"members, from their network coordinates. Sends no packets.\n"
		"To measure it, use kith ping NODE.\n"
		"NODE is a name, an id, or the first four or more digits of an id.\n"
		"Exits with 1 if a member has never answered this host. --plain prints both\n"
		"names, the milliseconds and the estimated error in percent.",
	.operands_min = 1,
	.operands_max = 2,
	.operands = KITH_OPERANDS_MEMBERS,
	.run = kith_cmd_rtt,
};
