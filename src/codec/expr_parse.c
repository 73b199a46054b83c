/* SPDX-License-Identifier: ISC */
/* Filters from text: a descent without a step back, that writes its nodes behind one another. */
#include "codec/expr.h"
#include "codec/expr_scan.h"

#include <string.h>

struct parser {
	struct kith_scan s;
	struct kith_expr *e;
	unsigned depth;
};

enum { NO_NODE = UINT16_MAX, SUGGESTION_MAX = 128 };

static bool takes_key(const struct kith_expr_field *f)
{
	return f->member != NULL || (f->kind == KITH_EXPR_MAP && !f->has_objects);
}

/* Spells role=web as tag:role=web. */
static void suggest_key(struct parser *p, struct kith_word w)
{
	const size_t len = strcspn(w.p, " \t\n()");

	if (p->e->fields->guess == NULL || w.is_quoted || w.has_index || len > SUGGESTION_MAX)
		return;
	kith_text_str(&p->s.why, "write ");
	kith_text_str(&p->s.why, p->e->fields->guess);
	kith_text_str(&p->s.why, ":");
	kith_text_mem(&p->s.why, w.p, len);
	kith_text_str(&p->s.why, ", or ");
}

static void fail_field(struct parser *p, struct kith_word w)
{
	if (!kith_scan_blame(&p->s, w))
		return;
	kith_text_str(&p->s.why, "unknown field; ");
	suggest_key(p, w);
	kith_text_str(&p->s.why, "use one of:");
	for (size_t i = 0; i < p->e->fields->count; i++) {
		const struct kith_expr_field *f = &p->e->fields->rows[i];

		kith_text_str(&p->s.why, i > 0 ? ", " : " ");
		kith_text_str(&p->s.why, f->name);
		kith_text_str(&p->s.why, takes_key(f) ? ".KEY" : "");
		if (f->member != NULL)
			kith_text_str(&p->s.why, f->member);
	}
}

/* A field or a value: what follows tells. */
static struct kith_word take_operand(struct parser *p)
{
	struct kith_word w;

	kith_scan_blanks(&p->s);
	w = kith_scan_word(&p->s, "=!<>");
	if (w.len == 0 && !w.is_quoted)
		kith_scan_fail_here(&p->s, "expected a condition");
	return w;
}

/* --- nodes ----------------------------------------------------------------------------------- */

static uint16_t add(struct parser *p, struct kith_expr_node n)
{
	if (p->s.rc != 0)
		return NO_NODE;
	if (p->e->count == KITH_EXPR_NODES_MAX) {
		kith_scan_fail_here(&p->s, "too many conditions; use fewer");
		p->s.rc = KITH_ETOOBIG;
		return NO_NODE;
	}
	p->e->nodes[p->e->count] = n;
	return p->e->count++;
}

static uint16_t join(struct parser *p, enum kith_expr_op op, uint16_t left, uint16_t right)
{
	return add(p, (struct kith_expr_node){.op = op, .left = left, .right = right});
}

static void set_value(struct parser *p, struct kith_expr_node *n, struct kith_word w)
{
	n->value_at = (uint16_t)(w.p - p->e->text);
	n->value_len = (uint16_t)w.len;
}

/* --- values ---------------------------------------------------------------------------------- */

static bool has_wildcard(struct kith_word w)
{
	return memchr(w.p, '*', w.len) != NULL || memchr(w.p, '?', w.len) != NULL;
}

static void check_text(struct parser *p, struct kith_expr_node *n, struct kith_word w)
{
	const bool is_pattern = n->op == KITH_EXPR_CONTAINS || n->op == KITH_EXPR_MATCHES ||
				(n->op == KITH_EXPR_GLOB && has_wildcard(w));

	n->is_finer = !is_pattern && n->field->finer != NULL &&
		      kith_word_is_among(w, n->field->finer->words);
	if (n->op == KITH_EXPR_EQUAL && !w.is_quoted && has_wildcard(w))
		kith_scan_fail(&p->s, w, "== and != compare literally: quote the value, or use FIELD=GLOB");
	else if (n->field->words != NULL && !is_pattern && !kith_word_is_among(w, n->field->words) &&
		 kith_scan_blame(&p->s, w)) {
		kith_text_str(&p->s.why, "unknown ");
		kith_text_str(&p->s.why, n->field->name);
		kith_text_str(&p->s.why, "; use one of: ");
		for (const char *c = n->field->words; *c != '\0'; c++)
			kith_text_mem(&p->s.why, *c == ' ' ? ", " : c, *c == ' ' ? 2 : 1);
	}
}

/* What a value means to the field. */
static void read_value(struct parser *p, struct kith_expr_node *n, struct kith_word w)
{
	const bool is_go = w.is_quoted && p->e->fields->has_go_numbers;
	const char *why = "";
	int rc;

	set_value(p, n, w);
	if (p->s.rc != 0)
		return;
	if (n->op == KITH_EXPR_MATCHES) {
		rc = kith_pattern_compile(&p->e->patterns, &n->pattern,
					  (struct kith_bytes){(const uint8_t *)w.p, w.len}, &why);
		if (rc != 0)
			kith_scan_fail(&p->s, w, why);
		p->s.rc = rc;
	} else if (n->field->kind == KITH_EXPR_NUMBER && !kith_word_number(w, is_go, &n->number)) {
		kith_scan_fail(&p->s, w, "expected a number without a unit");
	} else if (n->field->kind == KITH_EXPR_TIME && !kith_word_time(w, &n->number)) {
		kith_scan_fail(&p->s, w, "expected a duration, such as 5ms or 1.5s");
	} else if (n->field->kind == KITH_EXPR_BOOL) {
		n->number = kith_word_is_among(w, "true True TRUE t T 1");
		if (n->number == 0 && !kith_word_is_among(w, "false False FALSE f F 0"))
			kith_scan_fail(&p->s, w, "expected true or false");
	} else {
		check_text(p, n, w);
	}
}

/* --- tests ----------------------------------------------------------------------------------- */

/* Returns whether the name ends in the row's member, and cuts that member off. */
static bool take_member(const char *member, struct kith_word *name)
{
	const size_t len = member != NULL ? strlen(member) : 0;

	if (len > 0 && (name->len <= len || memcmp(name->p + name->len - len, member, len) != 0))
		return false;
	name->len -= len;
	return true;
}

/* The row that a name means, with the key behind it if it is a map. */
static void read_field(struct parser *p, struct kith_expr_node *n, struct kith_word w)
{
	const struct kith_expr_fields *all = p->e->fields;
	struct kith_word key = {.p = NULL};

	for (size_t i = 0; i < all->count && n->field == NULL && !w.is_quoted && p->s.rc == 0; i++) {
		const struct kith_expr_field *f = &all->rows[i];
		const size_t len = strlen(f->name);
		struct kith_word name = w;

		if (!take_member(f->member, &name) || len > name.len || memcmp(f->name, w.p, len) != 0)
			continue;
		if (len < name.len && takes_key(f) && (w.p[len] == '.' || w.p[len] == ':'))
			key = (struct kith_word){.p = w.p + len + 1, .len = name.len - len - 1};
		else if (len < w.len)
			continue;
		n->field = f;
	}
	if (n->field == NULL) {
		fail_field(p, w);
	} else if (key.p != NULL && key.len == 0) {
		kith_scan_fail(&p->s, w, "the key is missing");
	} else if (key.p != NULL) {
		n->key_at = (uint16_t)(key.p - p->e->text);
		n->key_len = (uint16_t)key.len;
	}
}

/* Whether this can be asked of such a field. */
static void check_op(struct parser *p, const struct kith_expr_node *n, struct kith_word w)
{
	const enum kith_expr_kind kind = n->field->kind;
	const bool is_exact = n->op == KITH_EXPR_EQUAL ||
			      (n->op >= KITH_EXPR_LESS && n->op <= KITH_EXPR_AT_LEAST);

	if (kind == KITH_EXPR_LIST && n->field->has_objects && n->op != KITH_EXPR_HAS)
		kith_scan_fail(&p->s, w, "the field is a list of objects: test FIELD.NAME, or FIELD is empty");
	else if (kind == KITH_EXPR_MAP && n->key_len == 0 && (is_exact || n->op == KITH_EXPR_GLOB))
		kith_scan_fail(&p->s, w, "expected a key, as in FIELD.KEY");
	else if (kind == KITH_EXPR_LIST && is_exact)
		kith_scan_fail(&p->s, w, "the field has several values: use FIELD=GLOB, or FIELD contains VALUE");
	else if (kind >= KITH_EXPR_NUMBER && kind <= KITH_EXPR_BOOL &&
		 (n->op == KITH_EXPR_CONTAINS || n->op == KITH_EXPR_MATCHES))
		kith_scan_fail(&p->s, w, "the field is not a string: use ==, !=, <, <=, > or >=");
}

/* GLOB,GLOB: a node for each, joined. The last one stands for all among the words beside it. */
static uint16_t add_globs(struct parser *p, const struct kith_expr_node *n, struct kith_word w)
{
	const char *end = w.p + w.len;
	uint16_t all = NO_NODE;

	for (bool is_last = false; !is_last && p->s.rc == 0;) {
		const char *comma = w.is_quoted ? NULL : memchr(w.p, ',', (size_t)(end - w.p));
		struct kith_expr_node one = *n;
		uint16_t added;

		is_last = comma == NULL;
		w.len = (size_t)((is_last ? end : comma) - w.p);
		read_value(p, &one, w);
		added = add(p, one);
		all = all == NO_NODE ? added : join(p, KITH_EXPR_OR, all, added);
		w.p += w.len + 1;
	}
	if (p->s.rc != 0)
		return NO_NODE;
	p->e->nodes[all].field = n->field;
	p->e->nodes[all].key_at = n->key_at;
	p->e->nodes[all].key_len = n->key_len;
	p->e->nodes[all].is_alternative = true;
	return all;
}

/* GLOB, or MAP:KEY */
static uint16_t word_alone(struct parser *p, struct kith_word w)
{
	struct kith_expr_node n = {.op = KITH_EXPR_GLOB, .field = p->e->fields->word};

	if (n.field == NULL || w.has_index)
		kith_scan_fail(&p->s, w,
			       "expected an operator: ==, !=, <, >, in, contains, matches, is empty");
	else if (!w.is_quoted && (w.p[0] == '&' || w.p[0] == '|'))
		kith_scan_fail(&p->s, w, "unknown operator: use and, or, not");
	if (p->s.rc != 0)
		return NO_NODE;
	if (w.is_quoted || memchr(w.p, ':', w.len) == NULL)
		return add_globs(p, &n, w);
	n = (struct kith_expr_node){.op = KITH_EXPR_CONTAINS};
	read_field(p, &n, w);
	n.value_at = n.key_at;
	n.value_len = n.key_len;
	n.key_len = 0;
	return add(p, n);
}

static const struct verb {
	const char *text;
	enum kith_expr_op op;
	bool is_not, has_value_first;
} verbs[] = {
	{"==", KITH_EXPR_EQUAL, false, false},
	{"!=", KITH_EXPR_EQUAL, true, false},
	{"<=", KITH_EXPR_AT_MOST, false, false},
	{">=", KITH_EXPR_AT_LEAST, false, false},
	{"<", KITH_EXPR_LESS, false, false},
	{">", KITH_EXPR_MORE, false, false},
	{"=", KITH_EXPR_GLOB, false, false},
	{"contains", KITH_EXPR_CONTAINS, false, false},
	{"not contains", KITH_EXPR_CONTAINS, true, false},
	{"in", KITH_EXPR_CONTAINS, false, true},
	{"not in", KITH_EXPR_CONTAINS, true, true},
	{"matches", KITH_EXPR_MATCHES, false, false},
	{"not matches", KITH_EXPR_MATCHES, true, false},
	{"is empty", KITH_EXPR_HAS, true, false},
	{"is not empty", KITH_EXPR_HAS, false, false},
};

/* NULL: none follows. */
static const struct verb *take_verb(struct parser *p)
{
	kith_scan_blanks(&p->s);
	for (size_t i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++) {
		const char *text = verbs[i].text;

		if (text[0] >= 'a' && kith_scan_take(&p->s, text))
			return &verbs[i];
		if (text[0] < 'a' && strncmp(p->s.p, text, strlen(text)) == 0) {
			p->s.p += strlen(text);
			return &verbs[i];
		}
	}
	return NULL;
}

/* Behind a `=` there may be nothing: the words of the command stand on lines of their own. */
static struct kith_word take_value(struct parser *p, bool may_lack)
{
	struct kith_word w;

	while (*p->s.p == ' ' || *p->s.p == '\t')
		p->s.p++;
	if (!may_lack)
		kith_scan_blanks(&p->s);
	w = kith_scan_word(&p->s, "");
	if (w.len == 0 && !w.is_quoted && !may_lack)
		kith_scan_fail_here(&p->s, "expected a value");
	return w;
}

static uint16_t test(struct parser *p)
{
	struct kith_expr_node n = {.field = NULL};
	struct kith_word w, value = {.p = NULL};
	const struct verb *verb;

	w = take_operand(p);
	if (p->s.rc != 0)
		return NO_NODE;
	verb = take_verb(p);
	if (verb == NULL)
		return word_alone(p, w);
	n.op = verb->op;
	n.is_not = verb->is_not;
	if (verb->has_value_first) {
		value = w;
		w = take_operand(p);
	}
	read_field(p, &n, w);
	if (p->s.rc == 0)
		check_op(p, &n, w);
	if (p->s.rc != 0 || n.op == KITH_EXPR_HAS)
		return add(p, n);
	if (!verb->has_value_first)
		value = take_value(p, n.op == KITH_EXPR_GLOB);
	if (n.op == KITH_EXPR_GLOB)
		return add_globs(p, &n, value);
	read_value(p, &n, value);
	return add(p, n);
}

/* --- what joins them ------------------------------------------------------------------------- */

static uint16_t any_of(struct parser *p);

static uint16_t term(struct parser *p)
{
	const bool is_not = kith_scan_take(&p->s, "not");
	uint16_t i;

	kith_scan_blanks(&p->s);
	if (!is_not && *p->s.p != '(')
		return test(p);
	if (++p->depth > KITH_EXPR_DEPTH_MAX) {
		kith_scan_fail_here(&p->s, "parentheses and 'not' are nested more than 16 deep");
		p->s.rc = KITH_ETOOBIG;
		return NO_NODE;
	}
	if (is_not) {
		i = term(p);
		if (p->s.rc == 0)
			p->e->nodes[i].is_alternative = false;
		i = join(p, KITH_EXPR_NOT, i, 0);
	} else {
		p->s.p++;
		i = any_of(p);
		kith_scan_blanks(&p->s);
		if (*p->s.p != ')')
			kith_scan_fail_here(&p->s, "the closing ) is missing");
		else
			p->s.p++;
	}
	p->depth--;
	return i;
}

/* One more term beside others, whose nodes begin at `from`: with an alternative that is there it is one
 * node in the other's place. */
static uint16_t stand_beside(struct parser *p, uint16_t from, uint16_t all, uint16_t added)
{
	struct kith_expr_node *nodes = p->e->nodes;
	uint16_t moved;

	for (uint16_t i = from; p->s.rc == 0 && nodes[added].is_alternative && i < added; i++) {
		if (!nodes[i].is_alternative || nodes[i].field != nodes[added].field ||
		    nodes[i].key_len != nodes[added].key_len ||
		    memcmp(p->e->text + nodes[i].key_at, p->e->text + nodes[added].key_at,
			   nodes[i].key_len) != 0)
			continue;
		moved = add(p, nodes[i]);
		if (moved == NO_NODE)
			return NO_NODE;
		nodes[moved].is_alternative = nodes[added].is_alternative = false;
		nodes[i].op = KITH_EXPR_OR;
		nodes[i].left = moved;
		nodes[i].right = added;
		return all;
	}
	return join(p, KITH_EXPR_AND, all, added);
}

static bool is_end_of_words(struct parser *p)
{
	kith_scan_blanks(&p->s);
	return *p->s.p == '\0' || *p->s.p == ')' || kith_scan_next_is(&p->s, "and") ||
	       kith_scan_next_is(&p->s, "or");
}

static uint16_t words(struct parser *p)
{
	const uint16_t from = p->e->count;
	uint16_t all = term(p);

	while (p->s.rc == 0 && p->e->fields->word != NULL && !is_end_of_words(p))
		all = stand_beside(p, from, all, term(p));
	for (uint16_t i = from; i < p->e->count; i++)
		p->e->nodes[i].is_alternative = false;
	return all;
}

static uint16_t all_of(struct parser *p)
{
	uint16_t left = words(p);

	while (p->s.rc == 0 && kith_scan_take(&p->s, "and"))
		left = join(p, KITH_EXPR_AND, left, words(p));
	return left;
}

static uint16_t any_of(struct parser *p)
{
	uint16_t left = all_of(p);

	while (p->s.rc == 0 && kith_scan_take(&p->s, "or"))
		left = join(p, KITH_EXPR_OR, left, all_of(p));
	return left;
}

int kith_expr_parse(struct kith_expr *e, const struct kith_expr_fields *fields, struct kith_bytes text,
		    char why[KITH_EXPR_WHY_MAX])
{
	struct parser p = {.s = {.text = e->text, .p = e->text}, .e = e};

	kith_text_init(&p.s.why, why, KITH_EXPR_WHY_MAX);
	kith_patterns_init(&e->patterns);
	e->count = e->root = 0;
	e->fields = fields;
	if (text.len > KITH_EXPR_TEXT_MAX) {
		kith_text_str(&p.s.why, "the filter exceeds 2047 bytes; shorten it");
		return KITH_ETOOBIG;
	}
	if (text.len > 0)
		memcpy(e->text, text.p, text.len);
	e->text[text.len] = '\0';
	kith_scan_blanks(&p.s);
	if (text.len == (size_t)(p.s.p - e->text))
		return 0;
	e->root = any_of(&p);
	kith_scan_blanks(&p.s);
	if (p.s.rc == 0 && p.s.p < e->text + text.len)
		kith_scan_fail_here(&p.s, "expected 'and', 'or' or the end of the filter");
	return p.s.rc;
}
