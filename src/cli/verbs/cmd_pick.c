/* SPDX-License-Identifier: ISC */
/* `kith pick`: which instance of a service a key belongs to. */
#include "cli/verbs/verb.h"

#include "base/rendezvous.h"
#include "cli/rpc/ask.h"

enum { PLACE_MAX = 320 };

static const struct kith_flag kith_pick_flags[] = {
	{"of", 'o', "NAME", "the service (required)"},
	{"count", 'n', "N", "print N instances in fallback order (1 to 16)"},
	{"filter", 'f', "FILTER", "pick only among these instances: tag=v2, zone=b"},
	{NULL, 0, NULL, NULL},
};

static void print(struct kith_cli *c, struct kith_reply *r)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->root, "picked"));
	struct kith_value s;

	while (kith_value_next(&walk, &s)) {
		char clean[PLACE_MAX], node[PLACE_MAX], id[PLACE_MAX];

		kith_clean(kith_service_place(r, s, false), clean, sizeof(clean));
		kith_clean(kith_reply_text(r, s, "node", "?"), node, sizeof(node));
		kith_clean(kith_reply_text(r, s, "id", "?"), id, sizeof(id));
		if (c->verbose || c->plain)
			fprintf(c->out, "%s\t%s\t%s\n", clean, node, id);
		else
			fprintf(c->out, "%s\n", clean);
	}
}

static enum kith_exit kith_cmd_pick(struct kith_cli *c, const struct kith_args *a)
{
	const char *of = kith_args_get(a, "of"), *count = kith_args_get(a, "count");
	unsigned long number = 1;
	KITH_SCOPED_REPLY(r);
	struct kith_ask q;
	enum kith_exit got;

	if (of == NULL)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "example: kith pick KEY --of web",
				     "pick: --of is missing");
	if (count != NULL && !kith_number_parse(count, 1, KITH_PICKED_MAX, &number))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "--count: '%s' is not a number from 1 to %d", count, KITH_PICKED_MAX);
	kith_ask_init(&q);
	kith_write_key_text(&q.w, "key", a->operands[0]);
	kith_write_key_text(&q.w, "name", of);
	kith_write_key_u64(&q.w, "count", number);
	if (kith_args_has(a, "filter")) {
		kith_write_key_array(&q.w, "filter");
		kith_write_text(&q.w, kith_args_get(a, "filter"));
		kith_write_end(&q.w);
	}
	got = kith_ask(&q, c, "kith.pick", &r);
	if (got == KITH_EXIT_YES && c->json)
		got = kith_answer_value(c, r.root);
	else if (got == KITH_EXIT_YES)
		print(c, &r);
	if (got == KITH_EXIT_YES)
		kith_ask_warn(c, &r);
	if (got == KITH_EXIT_YES && kith_value_count(kith_reply_get(r.root, "picked")) == 0) {
		kith_cli_say(c, "kith: no usable instance; kith services --all shows why");
		got = KITH_EXIT_NO;
	}
	return got;
}

const struct kith_verb kith_verb_pick = {
	.group = "look",
	.name = "pick",
	.args = "KEY",
	.synopsis = "map a key to an instance of a service",
	.help = "Maps KEY to an instance in the answer for the service --of, by weight, and\n"
		"prints its address. Hosts that see the same instances pick the same one. If an\n"
		"instance disappears, only its keys move. This is not a lock: two hosts can\n"
		"briefly see different instances. -v adds the host and id. Exits with 1 if the\n"
		"answer is empty.\n"
		"An instance without a port gets its keys even if this host cannot reach it.",
	.example = "--of web user-42",
	.flags = kith_pick_flags,
	.operands_min = 1,
	.operands_max = 1,
	.run = kith_cmd_pick,
};
