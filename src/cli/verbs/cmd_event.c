/* SPDX-License-Identifier: ISC */
/* kith event: sends a user event. */
#include "cli/rpc/change.h"
#include "cli/rpc/content.h"
#include "cli/verbs/verb.h"

static const struct kith_flag flags[] = {
	{"filter", 'f', "FILTER", "handle it only on these members: 'web-*', zone=b"},
	{"coalesce", 0, NULL, "of several with this name in a second, handle the last"},
	{NULL, 0, NULL, NULL},
};

static enum kith_exit run(struct kith_cli *c, const struct kith_args *a)
{
	KITH_SCOPED_REPLY(r);
	struct kith_ask q;
	enum kith_exit got = kith_content_ask(c, a, &q);

	if (got != KITH_EXIT_YES)
		return got;
	kith_write_key_bool(&q.w, "coalesce", kith_args_has(a, "coalesce"));
	got = kith_change_ask(c, "kith.event", &q, &r);
	if (got == KITH_EXIT_YES && !c->json) {
		if (c->plain)
			fprintf(c->out, "%s\n", kith_reply_text(&r, r.root, "id", "-"));
		else
			kith_cli_say(c, "sent %s", a->operands[0]);
		kith_ask_warn(c, &r);
	}
	return got;
}

const struct kith_verb kith_verb_event = {
	.group = "change",
	.name = "event",
	.args = "NAME [PAYLOAD]",
	.synopsis = "send an event to the handlers of all members",
	.help = "Returns when kithd has accepted the event. A member that is away gets it on\n"
		"its return, within an hour. Name, payload and filter may have 1024 bytes\n"
		"together; PAYLOAD - reads standard input. --plain prints the event's id.\n"
		"To see each member's result, send a query instead. See kith-events(7).\n"
		"Every member receives the event, and tests --filter against itself. --coalesce\n"
		"also delays a handler's later events, by up to a second.",
	.example = "deploy v3 --filter 'web-*'",
	.flags = flags,
	.operands_min = 1,
	.operands_max = 2,
	.run = run,
};
