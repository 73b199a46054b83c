/* SPDX-License-Identifier: ISC */
/* kith chaos: injects a temporary fault into this host's gossip. */
#include "cli/verbs/verb.h"

#include "cli/rpc/change.h"

#include <inttypes.h>

static const struct kith_flag flags[] = {
	{"for", 0, "DUR", "end the fault after this time (default 60s, at most 1h)"},
	{NULL, 0, NULL, NULL},
};

static enum kith_exit write_amount(struct kith_cli *c, struct kith_ask *q, const char *fault,
				   const char *text)
{
	const size_t len = strlen(text);
	unsigned long percent;
	char digits[16];

	if (strcmp(fault, "delay") == 0)
		return kith_ask_write_duration(q, c, "delay_ms", "delay", text);
	if (strcmp(fault, "loss") != 0)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
				     "only loss and delay take an amount; --for sets the duration",
				     "unexpected argument '%s' after '%s'", text, fault);
	snprintf(digits, sizeof(digits), "%.*s", (int)len - (len > 0 && text[len - 1] == '%'),
		 text);
	if (len >= sizeof(digits) || !kith_number_parse(digits, 1, 100, &percent))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "loss: '%s' is not a whole percentage: use 1%% to 100%%",
				     text);
	kith_write_key_u64(&q->w, "percent", percent);
	return KITH_EXIT_YES;
}

static void report(struct kith_cli *c, const struct kith_reply *r)
{
	const struct kith_value chaos = kith_reply_get(r->root, "chaos");
	const uint64_t delay_ms = kith_reply_uint(chaos, "delay_ms", 0);
	const uint64_t percent = kith_reply_uint(chaos, "percent", 0);
	char time[KITH_AGE_TEXT_MAX];

	if (delay_ms == 0 && percent == 0) {
		kith_cli_say(c, "chaos is off%s",
			     kith_change_is_none(r) ? " already; nothing changed" : "");
		return;
	}
	kith_cli_say(c, "this host's gossip has %" PRIu64 "%s in each direction for %s",
		     delay_ms > 0 ? delay_ms : percent, delay_ms > 0 ? "ms delay" : "% loss",
		     kith_ask_age(chaos, "for_ms", time));
	kith_cli_say(c, "To end it early: kith chaos off");
}

static enum kith_exit run(struct kith_cli *c, const struct kith_args *a)
{
	KITH_SCOPED_REPLY(r);
	struct kith_ask q;
	enum kith_exit got;

	kith_ask_init(&q);
	kith_write_key_text(&q.w, "fault", a->operands[0]);
	got = kith_ask_write_duration(&q, c, "for_ms", "--for", kith_args_get(a, "for"));
	if (got == KITH_EXIT_YES && a->operand_count > 1)
		got = write_amount(c, &q, a->operands[0], a->operands[1]);
	if (got != KITH_EXIT_YES) {
		kith_buf_fini(&q.buf);
		return got;
	}
	got = kith_change_ask(c, "kith.chaos", &q, &r);
	if (got == KITH_EXIT_YES)
		report(c, &r);
	return got;
}

const struct kith_verb kith_verb_chaos = {
	.group = "change",
	.name = "chaos",
	.args = "loss [PERCENT] | delay [DUR] | cut | off",
	.synopsis = "rehearse a network fault on this host's gossip",
	.help = "Drops (default 20%), delays (default 200ms, at most 10s) or cuts this host's\n"
		"gossip over UDP and TCP, in both directions. The other members react as to a\n"
		"real fault.\n"
		"The fault ends by itself. It needs chaos.allow = yes in kith.conf.",
	.flags = flags,
	.operands_min = 1,
	.operands_max = 2,
	.operands = KITH_OPERANDS_WORDS,
	.words = "loss delay cut off",
	.run = run,
};
