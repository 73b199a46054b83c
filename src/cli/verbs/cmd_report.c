/* SPDX-License-Identifier: ISC */
/* `kith report`: passes the outcome of a call to an instance's circuit breaker. */
#include "cli/verbs/verb.h"

#include "cli/rpc/change.h"

#include <string.h>

enum { TEXT_SIZE = 320 };

static const struct kith_flag kith_report_flags[] = {
	{"id", 0, "ID", "instance id, if the host has several instances"},
	{NULL, 0, NULL, NULL},
};

static void print_state(struct kith_cli *c, struct kith_reply *r)
{
	const struct kith_value s = kith_reply_get(r->root, "reported");
	const char *state = kith_reply_text(r, s, "breaker.state", "closed");
	char name[TEXT_SIZE], place[TEXT_SIZE], left[KITH_AGE_TEXT_MAX];

	kith_clean(kith_reply_text(r, s, "name", "?"), name, sizeof(name));
	kith_clean(kith_service_place(r, s, false), place, sizeof(place));
	if (strcmp(state, "open") == 0)
		kith_cli_say(c, "%s at %s: breaker open; this host's answers omit it for %s", name,
			     place, kith_ask_age(s, "breaker.left_ms", left));
	else if (strcmp(state, "held") == 0)
		kith_cli_say(c,
			     "%s at %s: breaker held; it stays in the answers, because at most "
			     "half of the instances are ejected",
			     name, place);
	else
		kith_cli_say(c, "%s at %s: breaker closed", name, place);
}

static enum kith_exit kith_cmd_report(struct kith_cli *c, const struct kith_args *a)
{
	KITH_SCOPED_REPLY(r);
	struct kith_ask q;
	enum kith_exit got;

	kith_ask_init(&q);
	kith_write_key_text(&q.w, "name", a->operands[0]);
	kith_write_key_text(&q.w, "instance", a->operands[1]);
	kith_write_key_text(&q.w, "outcome", a->operands[2]);
	if (kith_args_has(a, "id"))
		kith_write_key_text(&q.w, "id", kith_args_get(a, "id"));
	got = kith_change_ask(c, "kith.report", &q, &r);
	if (got == KITH_EXIT_YES && !c->json)
		print_state(c, &r);
	return got;
}

const struct kith_verb kith_verb_report = {
	.group = "change",
	.name = "report",
	.args = "NAME INSTANCE ok|fail|reset",
	.synopsis = "report a call to an instance's circuit breaker",
	.help = "Reports the outcome of a call. NAME is a service or a failover list. INSTANCE\n"
		"is ADDRESS[:PORT], a host or an instance id.\n"
		"Five failures in a row, or half of at least 20 calls in 10s, take the instance\n"
		"out of this host's answers for 30s to 5m. At least half of the instances stay.\n"
		"reset closes the breaker at once.",
	.flags = kith_report_flags,
	.operands_min = 3,
	.operands_max = 3,
	.operands = KITH_OPERANDS_SERVICES,
	.run = kith_cmd_report,
};
