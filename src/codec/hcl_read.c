/* SPDX-License-Identifier: ISC */
#include "codec/hcl_read.h"
#include "base/mem.h"
#include "base/text.h"
#include "codec/hcl_scan.h"
#include "codec/limits.h"
#include "codec/tree.h"

#include <errno.h>
#include <stdlib.h>

enum {
	SHOWN_MAX = 32,	 /* bytes of a token in a message */
	KEYS_MAX = 1024, /* different ones in a block; each new key is compared with them all */
};

/* A repeated key changes an earlier value, so the whole file is parsed before it is written. Nodes
 * refer to each other by index. 0 is the root, and also means none. */
struct node {
	enum kith_tree_type type;
	uint32_t line, first, last, next;
	size_t key_at, key_len, text_at, text_len;
	int64_t integer; /* or 1 for true */
	double real;
};

struct parser {
	struct kith_hcl_scanner scanner;
	struct kith_hcl_token token; /* the next one to parse */
	struct node *nodes;	     /* owned */
	uint32_t count, room;
	struct kith_text why;
	int error;
};

/* --- errors: each function returns false ----------------------------------------------------- */

static bool fail_at(struct parser *p, uint32_t line, const char *problem)
{
	p->error = KITH_EMALFORMED;
	kith_text_str(&p->why, "line ");
	kith_text_u64(&p->why, line);
	kith_text_str(&p->why, ": ");
	kith_text_str(&p->why, problem);
	return false;
}

/* A string is not shown, because it may be a token of Consul's. */
static bool unexpected(struct parser *p, const char *cure)
{
	const struct kith_hcl_token *t = &p->token;

	if (t->kind == KITH_HCL_END)
		(void)fail_at(p, t->line, "unexpected end of the file");
	else if (t->kind == KITH_HCL_STRING || t->kind == KITH_HCL_HEREDOC)
		(void)fail_at(p, t->line, "unexpected string");
	else if (!kith_text_is_line(t->source.p, t->source.len))
		(void)fail_at(p, t->line, "unexpected control character");
	else {
		(void)fail_at(p, t->line, "unexpected '");
		kith_text_mem(&p->why, (const char *)t->source.p,
			      t->source.len < SHOWN_MAX ? t->source.len : SHOWN_MAX);
		kith_text_str(&p->why, "'");
	}
	kith_text_str(&p->why, "; ");
	kith_text_str(&p->why, cure);
	return false;
}

static bool fail_memory(struct parser *p)
{
	(void)fail_at(p, p->token.line, "out of memory; try again");
	p->error = KITH_ENOMEM;
	return false;
}

/* --- the tree -------------------------------------------------------------------------------- */

static bool add_node(struct parser *p, enum kith_tree_type type, uint32_t *out)
{
	void *nodes = p->nodes;

	if (p->count == KITH_DEFINITION_FILE_TOKENS)
		return fail_at(p, p->token.line, "the file is too large; split it");
	if (!kith_mem_grow(&kith_alloc_libc, &nodes, &p->room, p->count + 1, sizeof(*p->nodes)))
		return fail_memory(p);
	p->nodes = nodes;
	p->nodes[p->count] = (struct node){.type = type,
					   .line = p->token.line,
					   .text_at = p->token.text_at,
					   .text_len = p->token.text_len};
	*out = p->count++;
	return true;
}

static void append(struct parser *p, uint32_t parent, uint32_t first, uint32_t last)
{
	struct node *n = &p->nodes[parent];

	if (first == 0)
		return;
	*(n->first == 0 ? &n->first : &p->nodes[n->last].next) = first;
	n->last = last;
}

static struct kith_bytes key_of(const struct parser *p, uint32_t i)
{
	return (struct kith_bytes){p->scanner.texts.p + p->nodes[i].key_at, p->nodes[i].key_len};
}

static bool is_container(const struct node *n)
{
	return n->type == KITH_TREE_MAP || n->type == KITH_TREE_ARRAY;
}

static bool merge(struct parser *p, uint32_t old, uint32_t value)
{
	struct node later = p->nodes[value];
	uint32_t block = 0;

	if (!is_container(&p->nodes[old]) || !is_container(&later)) {
		later.next = p->nodes[old].next;
		p->nodes[old] = later;
		return true;
	}
	if (p->nodes[old].type == KITH_TREE_MAP) {
		if (!add_node(p, KITH_TREE_MAP, &block))
			return false;
		p->nodes[block] = p->nodes[old];
		p->nodes[block].next = 0;
		p->nodes[old].type = KITH_TREE_ARRAY;
		p->nodes[old].first = p->nodes[old].last = block;
	}
	if (later.type == KITH_TREE_MAP)
		append(p, old, value, value);
	else
		append(p, old, later.first, later.last);
	return true;
}

static bool put(struct parser *p, uint32_t map, const struct kith_hcl_token *key, uint32_t value)
{
	uint32_t count = 0;

	p->nodes[value].key_at = key->text_at;
	p->nodes[value].key_len = key->text_len;
	p->nodes[value].line = key->line;
	for (uint32_t i = p->nodes[map].first; i != 0; i = p->nodes[i].next, count++)
		if (kith_bytes_equal(key_of(p, i), key_of(p, value)))
			return merge(p, i, value);
	append(p, map, value, value);
	return count < KEYS_MAX || fail_at(p, key->line, "a block has over 1024 keys; remove some");
}

/* --- the grammar ----------------------------------------------------------------------------- */

static const char too_deep[] = "the blocks and lists are nested too deeply; use at most 16 levels";

static bool advance(struct parser *p)
{
	p->token = kith_hcl_scan(&p->scanner);
	if (p->scanner.texts.bad)
		return fail_memory(p);
	return p->token.kind != KITH_HCL_BAD || fail_at(p, p->token.line, p->token.problem);
}

/* An integer may be octal or hexadecimal, as in C. */
static bool read_word(struct parser *p, struct node *n)
{
	const char *word = (const char *)p->scanner.texts.p + n->text_at;
	char *end;

	n->type = KITH_TREE_BOOL;
	n->integer = strcmp(word, "true") == 0;
	if (n->integer != 0 || strcmp(word, "false") == 0)
		return true;
	errno = 0;
	if (strpbrk(word, ".eE") != NULL && strpbrk(word, "xX") == NULL) {
		n->type = KITH_TREE_REAL;
		n->real = strtod(word, &end);
	} else {
		n->type = KITH_TREE_INT;
		n->integer = strtoll(word, &end, 0);
	}
	return (*word != '+' && *end == '\0' && errno == 0) ||
	       unexpected(p, "put a string in double quotes");
}

static bool is_key(const struct parser *p)
{
	return p->token.kind == KITH_HCL_STRING ||
	       (p->token.kind == KITH_HCL_WORD && *p->token.source.p >= 'A');
}

/* Reports the line of the opening bracket, which is nearer to the mistake than the last line. */
static bool is_open(struct parser *p, uint32_t container)
{
	const struct node *n = &p->nodes[container];

	return p->token.kind != KITH_HCL_END ||
	       fail_at(p, n->line,
		       n->type == KITH_TREE_MAP ? "this { has no end; add }"
						: "this [ has no end; add ]");
}

/* NOLINTBEGIN(misc-no-recursion): `depth` counts the levels that are left. */
static bool parse_value(struct parser *p, uint32_t depth, uint32_t *out);

/* KEY = VALUE, or KEY LABEL... { ... }. Each label is the only key of a map. `labelled` is the key
 * before the labels, or NULL if this is no label. */
static bool parse_item(struct parser *p, uint32_t depth, uint32_t map,
		       const struct kith_hcl_token *labelled)
{
	const struct kith_hcl_token key = p->token;
	uint32_t value = 0;

	if (!is_key(p))
		return unexpected(p, "write KEY = VALUE or KEY { ... }");
	if (depth == 0)
		return fail_at(p, key.line, too_deep);
	if (!advance(p))
		return false;
	if (is_key(p)) {
		if (!add_node(p, KITH_TREE_MAP, &value) ||
		    !parse_item(p, depth - 1, value, labelled != NULL ? labelled : &key))
			return false;
	} else if (p->token.kind == '{' || (p->token.kind == '=' && labelled == NULL)) {
		if ((p->token.kind == '=' && !advance(p)) || !parse_value(p, depth, &value))
			return false;
	} else if (labelled != NULL) {
		return fail_at(p, labelled->line,
			       "= or { is missing; write KEY = VALUE or KEY { ... }");
	} else {
		return unexpected(p, "write KEY = VALUE or KEY { ... }");
	}
	return put(p, map, &key, value);
}

static bool parse_items(struct parser *p, uint32_t depth, uint32_t map, int closer)
{
	while (p->token.kind != closer)
		if (!is_open(p, map) || !parse_item(p, depth, map, NULL) ||
		    (p->token.kind == ',' && !advance(p)))
			return false;
	return true;
}

static bool parse_list(struct parser *p, uint32_t depth, uint32_t list)
{
	uint32_t item = 0;

	while (p->token.kind != ']') {
		if (!is_open(p, list) || !parse_value(p, depth, &item) || !is_open(p, list))
			return false;
		append(p, list, item, item);
		if (p->token.kind != ',' && p->token.kind != ']')
			return unexpected(p, "put a comma between items, and ] after the last");
		if (p->token.kind == ',' && !advance(p))
			return false;
	}
	return true;
}

static bool parse_value(struct parser *p, uint32_t depth, uint32_t *out)
{
	if (depth == 0)
		return fail_at(p, p->token.line, too_deep);
	switch (p->token.kind) {
	case '{':
		return add_node(p, KITH_TREE_MAP, out) && advance(p) &&
		       parse_items(p, depth - 1, *out, '}') && advance(p);
	case '[':
		return add_node(p, KITH_TREE_ARRAY, out) && advance(p) &&
		       parse_list(p, depth - 1, *out) && advance(p);
	case KITH_HCL_STRING:
	case KITH_HCL_HEREDOC:
		return add_node(p, KITH_TREE_TEXT, out) && advance(p);
	case KITH_HCL_WORD:
		return add_node(p, KITH_TREE_INT, out) && read_word(p, &p->nodes[*out]) &&
		       advance(p);
	default:
		return unexpected(p, "write a string, a number, true, false, [ ... ] or { ... }");
	}
}

/* A repeated block has moved into a list since it was parsed, which is one level more. */
static bool is_shallow(struct parser *p, uint32_t depth, uint32_t node)
{
	if (depth == 0)
		return fail_at(p, p->nodes[node].line, too_deep);
	for (uint32_t i = p->nodes[node].first; i != 0; i = p->nodes[i].next)
		if (!is_shallow(p, depth - 1, i))
			return false;
	return true;
}

/* --- writing --------------------------------------------------------------------------------- */

static void add_line(struct kith_buf *lines, uint32_t line)
{
	if (lines != NULL)
		kith_buf_add(lines, &line, sizeof(line));
}

static void write_node(const struct parser *p, uint32_t node, struct kith_writer *w,
		       struct kith_buf *lines)
{
	const struct node *n = &p->nodes[node];

	add_line(lines, n->line);
	if (n->type == KITH_TREE_TEXT)
		kith_write_textn(w, (const char *)p->scanner.texts.p + n->text_at, n->text_len);
	else if (n->type == KITH_TREE_BOOL)
		kith_write_bool(w, n->integer != 0);
	else if (n->type == KITH_TREE_REAL)
		kith_write_real(w, n->real);
	else if (n->type == KITH_TREE_INT)
		kith_write_i64(w, n->integer);
	else if (n->type == KITH_TREE_ARRAY)
		kith_write_array(w);
	else
		kith_write_map(w);
	for (uint32_t i = n->first; i != 0; i = p->nodes[i].next) {
		if (n->type == KITH_TREE_MAP) {
			add_line(lines, p->nodes[i].line);
			kith_write_keyn(w, (const char *)key_of(p, i).p, key_of(p, i).len);
		}
		write_node(p, i, w, lines);
	}
	if (is_container(n))
		kith_write_end(w);
}
/* NOLINTEND(misc-no-recursion) */

bool kith_hcl_is_json(struct kith_bytes text)
{
	struct kith_hcl_scanner s;
	int kind;

	kith_hcl_scan_init(&s, text);
	kind = kith_hcl_scan(&s).kind;
	kith_hcl_scan_fini(&s);
	return kind == '{' || kind == '[';
}

int kith_hcl_read(struct kith_bytes text, struct kith_writer *w, struct kith_buf *lines, char *why,
		  size_t size)
{
	struct parser p = {0};
	uint32_t root = 0;

	kith_text_init(&p.why, why, size);
	kith_hcl_scan_init(&p.scanner, text);
	if (advance(&p) && add_node(&p, KITH_TREE_MAP, &root) &&
	    parse_items(&p, KITH_RPC_DEPTH_MAX - 1, root, KITH_HCL_END) &&
	    is_shallow(&p, KITH_RPC_DEPTH_MAX, root))
		write_node(&p, root, w, lines);
	kith_mem_free(&kith_alloc_libc, p.nodes);
	kith_hcl_scan_fini(&p.scanner);
	return p.error;
}
