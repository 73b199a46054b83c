/* SPDX-License-Identifier: ISC */
/* kith query: asks members and prints their answers as they arrive. */
#include "base/text.h"
#include "cli/common/answer.h"
#include "cli/rpc/content.h"
#include "cli/verbs/verb.h"
#include "files/base64.h"
#include <kith/broadcast.h>
#include <unistd.h>

static const struct kith_flag flags[] = {
	{"filter", 'f', "FILTER", "ask only these members: 'web-*', zone=b"},
	{"relays", 0, "N", "send copies through N other members, 0 to 5"},
	{NULL, 0, NULL, NULL},
};

enum result { ANSWERED, EMPTY, FAILED, TIMEOUT, UNREACHED, RESULT_COUNT };

static const struct {
	const char *word;
	enum kith_color color;
} results[] = {
	[ANSWERED] = {"answered", KITH_COLOR_GOOD},   [EMPTY] = {"empty", KITH_COLOR_DIM},
	[FAILED] = {"failed", KITH_COLOR_BAD},	      [TIMEOUT] = {"timeout", KITH_COLOR_WARN},
	[UNREACHED] = {"unreached", KITH_COLOR_WARN},
};

struct tally {
	unsigned asked, acked, finished, by_result[RESULT_COUNT];
	struct kith_answer json;
};

/* "output" has U+FFFD for the bytes that are not UTF-8. */
static struct kith_bytes output_of(struct kith_reply *r, uint8_t raw[KITH_BROADCAST_BYTES_MAX])
{
	const char *base64 = kith_reply_text(r, r->root, "output_base64", NULL);
	struct kith_bytes output = {raw, KITH_BROADCAST_BYTES_MAX};

	if ((base64 == NULL || kith_base64_read(base64, raw, &output.len) != 0) &&
	    !kith_value_text(kith_reply_get(r->root, "output"), &output))
		output.len = 0;
	return output;
}

/* Prints one row for each line of the output, so that grep finds the member's name. */
static void print_result(struct kith_cli *c, struct kith_reply *r, enum result result)
{
	char clean[4 * KITH_BROADCAST_BYTES_MAX + 1], word[16];
	uint8_t raw[KITH_BROADCAST_BYTES_MAX];
	const char *node = kith_reply_text(r, r->root, "node", "?");
	const struct kith_bytes output = output_of(r, raw);
	const unsigned status = (uint8_t)kith_reply_uint(r->root, "exit", 0);
	size_t at = 0;

	snprintf(word, sizeof(word), "exit %u", status);
	do {
		size_t len = 0;

		while (at + len < output.len && output.p[at + len] != '\n')
			len++;
		kith_clean_bytes((struct kith_bytes){output.p + at, len}, clean, sizeof(clean));
		if (c->plain)
			fprintf(c->out, "%s\t%s\t%u\t%s\n", node, results[result].word, status,
				clean);
		else
			fprintf(c->out, "%-16s  %s%-*s%s%s\n", node,
				kith_color(c, results[result].color), len > 0 ? 11 : 0,
				result == FAILED ? word : results[result].word,
				kith_color(c, KITH_COLOR_NONE), clean);
		at += len + 1;
	} while (at < output.len);
	fflush(c->out);
}

static void take_record(struct kith_cli *c, struct kith_reply *r, struct tally *t)
{
	const char *word = kith_reply_text(r, r->root, "result", "");

	t->acked += strcmp(word, "ack") == 0;
	for (enum result i = 0; i < RESULT_COUNT; i++) {
		if (strcmp(word, results[i].word) != 0)
			continue;
		t->finished++;
		t->by_result[i]++;
		if (c->json)
			kith_write_value(&t->json.w, r->root);
		else if (i != EMPTY || c->plain || c->verbose)
			print_result(c, r, i);
	}
}

static enum kith_exit collect(struct kith_caller *k, int64_t deadline_ms, struct tally *t)
{
	struct kith_cli *c = k->cli;
	const bool shows_progress = !c->json && !c->plain && !c->quiet && isatty(fileno(c->err)) &&
				    isatty(fileno(c->out));
	int rc = 0;

	while (rc == 0 && t->finished < t->asked) {
		struct kith_reply record;
		int width = 0;

		if (shows_progress)
			width = fprintf(c->err, "%u asked, %u reached, %u finished", t->asked,
					t->acked, t->finished);
		kith_reply_init(&record);
		rc = kith_exchange_receive(&k->x, &record, deadline_ms);
		if (shows_progress)
			fprintf(c->err, "\r%*s\r", width, "");
		if (rc == 0)
			take_record(c, &record, t);
		kith_reply_fini(&record);
	}
	if (rc == 0)
		return KITH_EXIT_YES;
	return kith_cli_fail(
		c, KITH_EXIT_UNREACHABLE, "daemon_gone", "see the log: journalctl -u kithd -n 20",
		"kithd stopped answering after %u of %u results", t->finished, t->asked);
}

static enum kith_exit summarise(struct kith_cli *c, struct tally *t)
{
	const unsigned *n = t->by_result;

	kith_write_end(&t->json.w);
	kith_write_key_u64(&t->json.w, "asked", t->asked);
	for (int i = 0; i < RESULT_COUNT; i++)
		kith_write_key_u64(&t->json.w, results[i].word, n[i]);
	if (c->json && kith_answer_print(&t->json, c) != KITH_EXIT_YES)
		return c->failure.exit;
	if (!c->plain)
		kith_cli_say(c,
			     "%u asked: %u answered, %u without a handler or output, %u failed, %u "
			     "timed out",
			     t->asked, n[ANSWERED], n[EMPTY], n[FAILED], n[TIMEOUT] + n[UNREACHED]);
	if (n[FAILED] == 0 && n[TIMEOUT] + n[UNREACHED] > 0)
		return KITH_EXIT_TIMEOUT;
	return n[FAILED] > 0 || n[ANSWERED] == 0 ? KITH_EXIT_NO : KITH_EXIT_YES;
}

static enum kith_exit run(struct kith_cli *c, const struct kith_args *a)
{
	enum { GRACE_MS = 10000 }; /* for kithd to report the end */
	const char *relays_text = kith_args_get(a, "relays");
	unsigned long relays = 0;
	struct tally t = {0};
	struct kith_caller k;
	KITH_SCOPED_REPLY(r);
	struct kith_ask q;
	enum kith_exit got;

	if (relays_text != NULL &&
	    !kith_number_parse(relays_text, 0, KITH_QUERY_RELAYS_MAX, &relays))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "--relays: '%s' is not a number from 0 to %d", relays_text,
				     KITH_QUERY_RELAYS_MAX);
	got = kith_content_ask(c, a, &q);
	if (got != KITH_EXIT_YES)
		return got;
	kith_write_key_u64(&q.w, "relays", relays);
	kith_write_key_u64(&q.w, "timeout_ms", (uint64_t)c->timeout_ms);
	kith_write_end(&q.w);
	kith_answer_init(&t.json, true);
	kith_write_key_array(&t.json.w, "results");
	got = kith_caller_open(&k, c);
	if (got == KITH_EXIT_YES)
		got = kith_caller_call(&k, "kith.query", &q.buf, &r);
	t.asked = (unsigned)kith_reply_uint(r.root, "asked", 0);
	if (got == KITH_EXIT_YES)
		got = collect(&k, kith_now_ms() + c->timeout_ms + GRACE_MS, &t);
	if (got == KITH_EXIT_YES)
		got = summarise(c, &t);
	kith_ask_warn(c, &r);
	kith_caller_close(&k);
	kith_buf_fini(&t.json.buf);
	kith_buf_fini(&q.buf);
	return got;
}

const struct kith_verb kith_verb_query = {
	.group = "change",
	.name = "query",
	.args = "NAME [PAYLOAD]",
	.synopsis = "run a handler on members and print their answers",
	.help = "Asks all live members, and ends when each has answered or after --timeout.\n"
		"A failed handler shows its exit status and output. -v also lists the members\n"
		"without a handler or output. PAYLOAD - reads standard input.\n"
		"Exits with 1 if a handler failed or no member had an answer, and with 5 if a\n"
		"result is missing. See kith-events(7).\n"
		"A result is answered, empty, failed, timeout (reached, but no answer) or\n"
		"unreached. --plain prints member, result, exit status and text for each line.\n"
		"--relays applies from the first try, until a member replies directly.\n"
		"The sender applies --filter. An interrupted query stays open until its last\n"
		"answer or its timeout.",
	.flags = flags,
	.operands_min = 1,
	.operands_max = 2,
	.run = run,
};
