/* SPDX-License-Identifier: ISC */
#include "cli/rpc/why.h"

#include "base/text.h"
#include "cli/host/init_system.h"
#include "cli/rpc/ask.h"

#include <string.h>

enum { LINE_MAX_LEN = 512 };

/* "02:51:01.302" of a time stamp; the whole of it with --verbose. */
static const char *clock_text(const struct kith_cli *c, const char *stamp, char out[40])
{
	const char *t = strchr(stamp, 'T');
	size_t len = t != NULL ? strcspn(t + 1, "Z+") : 0;

	if (c->verbose || t == NULL || len == 0)
		snprintf(out, 40, "%s", stamp);
	else
		snprintf(out, 40, "%.*s", (int)len, t + 1);
	return out;
}

/* "no answer direct, 2 helpers say silent, TCP refused" */
static void add_path(struct kith_text *t, struct kith_reply *r, struct kith_value entry)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(entry, "path"));
	struct kith_value item;
	bool first = true;

	while (kith_value_next(&walk, &item)) {
		const char *word = kith_reply_word(r, item, "?");

		kith_text_str(t, first ? ": " : ", ");
		first = false;
		if (strcmp(word, "direct") == 0)
			kith_text_str(t, "no direct answer");
		else if (strncmp(word, "nack:", 5) == 0) {
			kith_text_str(t, word + 5);
			kith_text_str(t, strcmp(word, "nack:1") == 0 ? " indirect probe failed"
								     : " indirect probes failed");
		} else if (strcmp(word, "tcp_timeout") == 0)
			kith_text_str(t, "TCP timed out");
		else if (strcmp(word, "tcp_refused") == 0)
			kith_text_str(t, "TCP refused");
		else if (strcmp(word, "tcp_accepted") == 0)
			kith_text_str(t, "TCP connected but no answer");
		else
			kith_text_str(t, word);
	}
}

static void describe(struct kith_text *t, struct kith_reply *r, struct kith_value entry)
{
	const char *kind = kith_reply_text(r, entry, "kind", "?");

	if (strcmp(kind, "round") == 0) {
		kith_text_str(t, kith_reply_bool(entry, "refusal", false)
					 ? "local probe refused" : "local probe failed");
		add_path(t, r, entry);
	} else if (strcmp(kind, "suspicion") == 0 || strcmp(kind, "verdict") == 0) {
		kith_text_str(t, strcmp(kind, "verdict") == 0 ? "declared failed by " : "suspected by ");
		kith_text_str(t, kith_reply_text(r, entry, "by.name",
						 kith_reply_text(r, entry, "by.id", "?")));
		add_path(t, r, entry);
	} else if (strcmp(kind, "status") == 0) {
		kith_text_str(t, kith_reply_text(r, entry, "from", "?"));
		kith_text_str(t, " -> ");
		kith_text_str(t, kith_reply_text(r, entry, "to", "?"));
	} else if (strcmp(kind, "answer") == 0) {
		kith_text_str(t, "it answered");
	} else if (strcmp(kind, "restored") == 0) {
		kith_text_str(t, "restored after a local restart as ");
		kith_text_str(t, kith_reply_text(r, entry, "to", "?"));
	} else {
		kith_text_str(t, kind);
	}
}

static void print_entry(struct kith_cli *c, struct kith_reply *r, struct kith_value entry,
			const char *indent)
{
	char line[LINE_MAX_LEN], clean[LINE_MAX_LEN], when[40], incarnation[KITH_AGE_TEXT_MAX];
	uint64_t need = kith_reply_uint(entry, "need", 0);
	const uint64_t evidence = kith_reply_uint(entry, "evidence", 0);
	struct kith_text t;
	char *path;

	kith_text_init(&t, line, sizeof(line));
	describe(&t, r, entry);
	kith_clean(line, clean, sizeof(clean));
	path = *indent != '\0' ? strstr(clean, ": ") : NULL;
	if (path != NULL)
		path[1] = '\0';
	fprintf(c->out, "%s  %s  %s", indent,
		clock_text(c, kith_reply_text(r, entry, "at", "?"), when), clean);
	if (need > 0)
		fprintf(c->out, "%*s  %llu of %llu",
			(int)(kith_text_width(clean) < 50 ? 50 - kith_text_width(clean) : 0), "",
			(unsigned long long)(evidence < need ? evidence : need),
			(unsigned long long)need);
	if (c->verbose)
		fprintf(c->out, "  incarnation %s", kith_ask_incarnation(entry, incarnation));
	fputc('\n', c->out);
	if (path != NULL)
		fprintf(c->out, "%s%18s%s\n", indent, "", path + 2);
}

/* "event, query, service (web db-*)" */
static void print_rights(struct kith_cli *c, struct kith_reply *r, struct kith_value member,
			 const char *indent)
{
	const struct kith_value rights = kith_reply_get(member, "rights");
	const char *patterns = kith_reply_text(r, member, "service_patterns", "");
	struct kith_value_walk walk = kith_value_walk(rights);
	const char *line = "";
	struct kith_value item;

	if (!kith_value_is(rights, KITH_TREE_ARRAY))
		return;
	while (kith_value_next(&walk, &item)) {
		const char *word = kith_reply_word(r, item, "?");

		line = kith_ask_printf(r, "%s%s%s", line, *line != '\0' ? ", " : "", word);
		if (strcmp(word, "service") == 0 && *patterns != '\0')
			line = kith_ask_printf(r, "%s (%s)", line, patterns);
	}
	fprintf(c->out, "%s  rights        %s\n", indent, *line != '\0' ? kith_ask_clean(r, line) : "none");
}

static void print_drain(struct kith_cli *c, struct kith_reply *r, struct kith_value member,
			const char *indent)
{
	const bool is_drained = kith_reply_bool(member, "drained", false);
	const char *reason = kith_reply_text(r, member, "drain_reason", "");
	char until[KITH_DATE_SECOND];

	if (is_drained)
		fprintf(c->out, "%s  drained       by an operator; answers omit its services\n", indent);
	if (*kith_ask_drain_end(r, member, until) != '\0')
		fprintf(c->out, "%s  drain %-7s %s\n", indent, is_drained ? "ends" : "ended", until);
	if (*reason != '\0')
		fprintf(c->out, "%s  drain reason  %s\n", indent, kith_ask_clean(r, reason));
}

void kith_why_print(struct kith_cli *c, struct kith_reply *r, const char *indent)
{
	struct kith_value member = kith_reply_get(r->root, "member"), entry;
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->root, "why"));
	const bool is_revoked = strcmp(kith_reply_text(r, r->root, "verdict", ""), "revoked") == 0;
	const char *state = is_revoked ? "revoked" : kith_reply_text(r, member, "state", "?");
	const char *name = kith_reply_text(r, member, "name", "?");
	const char *id = kith_reply_text(r, member, "id", "?");
	const char *hint = kith_reply_text(r, r->root, "hint", "");
	const char *returned = kith_reply_text(r, r->root, "returned.message", "");
	const char *unseen = kith_reply_bool(member, "restored", false) ? "before the restart" : "never";
	char age[KITH_AGE_TEXT_MAX], when[40];

	fprintf(c->out, "%s%s is %s%s%s", indent, *name != '\0' ? name : id,
		kith_color(c, kith_status_color(state)), state, kith_color(c, KITH_COLOR_NONE));
	if (kith_value_is(kith_reply_get(member, "since"), KITH_TREE_TEXT))
		fprintf(c->out, " since %s UTC (%s)",
			clock_text(c, kith_reply_text(r, member, "since", "?"), when),
			kith_ask_age(member, "state_age_ms", age));
	if (is_revoked)
		fprintf(c->out, "\n%s  id            %s\n", indent, id);
	else
		fprintf(c->out, ", incarnation %s\n", kith_ask_incarnation(member, age));
	while (kith_value_next(&walk, &entry))
		print_entry(c, r, entry, indent);
	kith_ask_age(member, "seen_age_ms", age);
	if (!is_revoked && !kith_reply_bool(member, "self", false))
		fprintf(c->out, "%s  last seen     %s%s\n", indent, strcmp(age, "-") != 0 ? age : unseen,
			strcmp(age, "-") != 0 ? " ago" : "");
	if (*returned != '\0')
		fprintf(c->out, "%s  while away    %s\n", indent, kith_ask_clean(r, returned));
	print_drain(c, r, member, indent);
	print_rights(c, r, member, indent);
	fprintf(c->out, "%s  verdict       %s\n", indent,
		kith_ask_clean(r, kith_reply_text(r, r->root, "message", "?")));
	if (*hint != '\0' && *indent == '\0') {
		fputs("  next          ", c->out);
		kith_cli_print_hint(c, c->out, kith_ask_clean(r, hint));
		kith_init_system_amend(c, c->out, 16, hint);
	}
	walk = kith_value_walk(kith_reply_get(r->root, "namesakes"));
	while (kith_value_next(&walk, &entry))
		fprintf(c->out, "%s  same name     another member, %s%s: kith why %s\n", indent,
			kith_reply_text(r, entry, "state", "?"),
			kith_reply_bool(entry, "holds_name", false) ? ", holds the name" : "",
			kith_reply_text(r, entry, "id", "?"));
}
