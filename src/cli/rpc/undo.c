/* SPDX-License-Identifier: ISC */
#include "cli/rpc/undo.h"

#include "base/shell.h"
#include "codec/limits.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* A term of a filter has two tests, and an operator after each. */
enum {
	TERMS_MAX = KITH_EXPR_NODES_MAX / 4,
	TERM_BYTES = 2 * KITH_SERVICE_ID_MAX + KITH_NAME_MAX + 32
};

struct kith_undo_step {
	const char *verb, *node;
	char *flags, *id; /* owned */
	bool is_printed;
};

/* A meta value has at most 512 bytes, so a word fits unless it is all quotes. */
static void put_word(FILE *f, const char *prefix, const char *word)
{
	char quoted[KITH_SHELL_WORD_MAX];

	fputs(kith_shell_word(prefix, word, quoted), f);
}

/* --- collecting --- */

static void put_override(FILE *f, struct kith_reply *r, struct kith_value v)
{
	static const char *const lists[][2] = {
		{"tag", " --tag="}, {"untag", " --untag="}, {"unmeta", " --unmeta="}};
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(v, "meta"));
	struct kith_value item, value;
	uint64_t weight;

	fputs(" --reset", f);
	if (kith_value_u64(kith_reply_get(v, "weight"), &weight))
		fprintf(f, " --weight %" PRIu64, weight);
	put_word(f, " --share ", kith_reply_text(r, v, "share", NULL));
	while (kith_value_next(&walk, &item) && kith_value_next(&walk, &value)) {
		put_word(f, " --meta=", kith_reply_word(r, item, ""));
		put_word(f, "=", kith_reply_word(r, value, ""));
	}
	for (size_t i = 0; i < sizeof(lists) / sizeof(*lists); i++)
		for (walk = kith_value_walk(kith_reply_get(v, lists[i][0]));
		     kith_value_next(&walk, &item);)
			put_word(f, lists[i][1], kith_reply_word(r, item, ""));
}

/* The instance was drained before, so the service had no use of it then either. */
static void put_drain(FILE *f, const struct kith_undo *u, struct kith_reply *r,
		      struct kith_value instance)
{
	const char *reason = kith_reply_text(r, instance, "prior_reason", "");
	const uint64_t left_ms = kith_reply_uint(instance, "prior_left_ms", 0);

	put_word(f, " --reason=", *reason != '\0' ? reason : NULL);
	if (left_ms != 0)
		fprintf(f, " --duration %" PRIu64 "s", (left_ms + 999) / 1000);
	if (kith_args_has(u->args, "everywhere"))
		fputs(" --force", f);
}

static void add_step(struct kith_undo *u, const char *verb, const char *node, struct kith_reply *r,
		     struct kith_value instance)
{
	struct kith_undo_step *steps = reallocarray(u->steps, u->count + 1, sizeof(*steps));
	struct kith_undo_step step = {.verb = verb, .node = node};
	size_t len;
	FILE *f = steps != NULL ? open_memstream(&step.flags, &len) : NULL;

	u->steps = steps != NULL ? steps : u->steps;
	if (f == NULL) {
		u->lacks_memory = true;
		return;
	}
	if (strcmp(verb, "override") == 0)
		put_override(f, r, kith_reply_get(instance, "prior_override"));
	else if (strcmp(verb, "drain") == 0)
		put_drain(f, u, r, instance);
	step.id = strdup(kith_reply_text(r, instance, "id", ""));
	u->lacks_memory |= fclose(f) != 0 || step.id == NULL;
	u->steps[u->count++] = step;
}

void kith_undo_add(struct kith_undo *u, const char *node, struct kith_reply *r)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->root, "instances"));
	struct kith_value instance;

	while (kith_value_next(&walk, &instance)) {
		const bool was_drained = kith_reply_text(r, instance, "prior_reason", NULL) != NULL;

		if (!kith_reply_bool(instance, "changed", false)) {
			u->is_partial = true;
		} else if (u->kind == KITH_UNDONE_OVERRIDE) {
			add_step(u, "override", node, r, instance);
		} else {
			/* A timed drain would not end the present one. */
			if (u->kind == KITH_UNDONE_DRAIN &&
			    (!was_drained || kith_reply_uint(instance, "prior_left_ms", 0) != 0))
				add_step(u, "undrain", node, r, instance);
			if (was_drained)
				add_step(u, "drain", node, r, instance);
		}
	}
}

/* --- printing --- */

static bool are_alike(const struct kith_undo_step *a, const struct kith_undo_step *b)
{
	return strcmp(a->verb, b->verb) == 0 && strcmp(a->flags, b->flags) == 0;
}

/* A value that only looks like such a field costs no more than a longer line. */
static bool may_read_change(const struct kith_args *a, const char *filter)
{
	static const char *const fields[] = {"state",  "drained", "health", "note",
					     "weight", "rtt",	  "share"};
	const bool resets = kith_args_has(a, "reset");

	for (size_t i = 0; i < sizeof(fields) / sizeof(*fields); i++)
		if (strstr(filter, fields[i]) != NULL)
			return true;
	return (strstr(filter, "tag") != NULL &&
		(resets || kith_args_has(a, "tag") || kith_args_has(a, "untag"))) ||
	       (strstr(filter, "meta") != NULL &&
		(resets || kith_args_has(a, "meta") || kith_args_has(a, "unmeta")));
}

static bool filter_serves(const struct kith_undo *u)
{
	const char *filter;

	for (unsigned at = 0; (filter = kith_args_next(u->args, "where", &at)) != NULL;)
		if (may_read_change(u->args, filter))
			return false;
	for (size_t i = 1; i < u->count; i++)
		if (!are_alike(&u->steps[0], &u->steps[i]))
			return false;
	return !u->is_partial;
}

static void add_test(struct kith_text *t, const char *field, const char *value)
{
	kith_text_str(t, field);
	kith_text_str(t, "==\"");
	for (; *value != '\0'; value++) {
		kith_text_str(t, *value == '"' || *value == '\\' ? "\\" : "");
		kith_text_mem(t, value, 1);
	}
	kith_text_str(t, "\"");
}

/* Lists as many of the steps that are like the first as one filter holds. */
static void put_listed(FILE *f, struct kith_undo *u, size_t first)
{
	char filter[KITH_EXPR_TEXT_MAX / 2];
	struct kith_text t;

	kith_text_init(&t, filter, sizeof(filter));
	for (size_t i = first, terms = 0;
	     i < u->count && terms < TERMS_MAX && t.len + TERM_BYTES < t.size; i++) {
		struct kith_undo_step *s = &u->steps[i];

		if (s->is_printed || !are_alike(s, &u->steps[first]))
			continue;
		kith_text_str(&t, terms++ > 0 ? " or " : "");
		if (s->node != NULL) {
			add_test(&t, "node", s->node);
			kith_text_str(&t, " ");
		}
		add_test(&t, "id", s->id);
		s->is_printed = true;
	}
	put_word(f, " --where ", filter);
}

static void put_command(FILE *f, struct kith_undo *u, const struct kith_cli *c, size_t first)
{
	const char *name = u->args->operands[0], *filter;
	const bool is_listed = !filter_serves(u);

	fprintf(f, "%skith %s", ftell(f) > 0 ? " && " : "", u->steps[first].verb);
	put_word(f, " ", *name != '-' ? name : NULL);
	if (is_listed)
		put_listed(f, u, first);
	for (unsigned at = 0;
	     !is_listed && (filter = kith_args_next(u->args, "where", &at)) != NULL;)
		put_word(f, " --where ", filter);
	for (size_t i = 0; !is_listed && i < u->count; i++)
		u->steps[i].is_printed = true;
	fprintf(f, "%s%s", u->steps[first].flags,
		kith_args_has(u->args, "everywhere") ? " --everywhere" : "");
	put_word(f, " --via ", c->via_flag);
	put_word(f, " --socket ", c->socket_flag);
	put_word(f, " -- ", *name == '-' ? name : NULL);
}

char *kith_undo_finish(struct kith_undo *u, const struct kith_cli *c)
{
	char *line = NULL;
	size_t len;
	FILE *f = u->count > 0 && !u->lacks_memory ? open_memstream(&line, &len) : NULL;

	for (int round = 0; f != NULL && round < 2; round++) /* the undrains go first */
		for (size_t i = 0; i < u->count; i++)
			if (!u->steps[i].is_printed &&
			    (round > 0 || strcmp(u->steps[i].verb, "undrain") == 0))
				put_command(f, u, c, i);
	if (f != NULL && fclose(f) != 0) {
		free(line);
		line = NULL;
	}
	for (size_t i = 0; i < u->count; i++) {
		free(u->steps[i].flags);
		free(u->steps[i].id);
	}
	free(u->steps);
	return line;
}

void kith_undo_print(struct kith_cli *c, const char *line)
{
	char *clean = line != NULL ? malloc(4 * strlen(line) + 1) : NULL;

	if (clean != NULL)
		fprintf(c->err, "To undo: %s\n", kith_clean(line, clean, 4 * strlen(line) + 1));
	free(clean);
}

void kith_undo_say(struct kith_cli *c, enum kith_undone kind, const struct kith_args *a,
		   struct kith_reply *r)
{
	struct kith_undo u = {.kind = kind, .args = a};
	char *line;

	kith_undo_add(&u, NULL, r);
	line = kith_undo_finish(&u, c);
	if (!c->quiet && !c->json)
		kith_undo_print(c, line);
	free(line);
}
