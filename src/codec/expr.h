/* SPDX-License-Identifier: ISC */
/*
 * codec/expr.h: the language of filters: which objects are meant, as a line of text.
 *
 *	text --kith_expr_parse(fields)--> a program --kith_expr_matches(object)--> yes or no
 *
 * What there is to ask about is a table of fields for each kind of object, with a function that reads
 * their values off it. api/state/filter.h has the tables of members and services, and the words
 * of the command.
 *
 *	any     = all { "or" all }
 *	all     = words { "and" words }
 *	words   = term { term }              (where words alone mean something: fields->word)
 *	term    = "not" term | "(" any ")" | test
 *	test    = FIELD ("==" | "!=" | "<" | "<=" | ">" | ">=") VALUE
 *	        | FIELD "=" GLOB { "," GLOB }            `*` any text, `?` any one character (byte)
 *	        | FIELD ["not"] ("contains" | "matches") VALUE
 *	        | VALUE ["not"] "in" FIELD
 *	        | FIELD "is" ["not"] "empty"
 *	        | FIELD ":" KEY                          that the map has the key
 *	        | GLOB                                   of fields->word
 *	FIELD   = name | name "." KEY | name ":" KEY     with "." member after the key in a map of objects
 *	          "[" QUOTED "]" may stand for any "." and the part behind it
 *	VALUE   = word | "text" with Go's escapes | `text` | 'text'
 *
 * Terms side by side must all hold, as with "and"; but of several `=` of one field one is enough:
 * `web-* db-* zone=a` is web or db, in zone a. What Consul takes as `filter=` is a part of this language
 * and means the same in it.
 *
 * A field that an object has no value of is equal to nothing, neither more nor less, and empty.
 */
#ifndef KITH_QUERY_EXPR_H
#define KITH_QUERY_EXPR_H

#include "codec/limits.h"
#include "codec/pattern.h"

#include <kith/types.h>

enum kith_expr_kind {
	KITH_EXPR_TEXT,   /* compared part by part, numbers as numbers: 0.9.1 < 0.10.0 */
	KITH_EXPR_NUMBER,
	KITH_EXPR_TIME,   /* microseconds; written with a unit, 5ms, 1.5s */
	KITH_EXPR_BOOL,   /* number 0 or 1 */
	KITH_EXPR_LIST,   /* of texts */
	KITH_EXPR_MAP     /* of text to text; each key is a text of its own */
};

/* What a row reads. */
struct kith_expr_value {
	struct kith_bytes key;  /* of a map */
	struct kith_bytes text; /* borrowed from the object, or in `room` */
	int64_t number;
	char room[64];
};

struct kith_expr_field {
	const char *name;
	enum kith_expr_kind kind;
	int id;            /* the table's own */
	const char *words; /* the only values there are, with a blank between; NULL: any */
	bool is_each;      /* there are several: a test holds if it does for one of them */
	const char *member; /* ".Port" for NAME.KEY.Port in a map of objects, with that member's kind */
	bool has_several;   /* several texts: a test needs one to match, its negation none */
	bool has_objects;   /* a list or map whose items have no text to test */
	bool is_cacheable;  /* the directory sees each change of the value, so a sieve may keep a match */
	/* A test that spells out one of this row's `words` reads that row instead. Patterns never do, so a
	 * field can gain words without a change to the result of any earlier filter. */
	const struct kith_expr_field *finer;
};

struct kith_expr_fields {
	const struct kith_expr_field *rows;
	size_t count;
	const struct kith_expr_field *word; /* what a word alone is a glob of; NULL: it is a mistake */
	const char *guess; /* the map of which an unknown field is probably a key, or NULL */
	bool has_go_numbers; /* a quoted number is a literal of Go, as in Consul; otherwise decimal */
	/* The next value of a list, of a map or of several, from *at = 0 on; the only one of others.
	 * False: there is none (any more). */
	bool (*next)(const struct kith_expr_field *row, const void *object, size_t *at,
		     struct kith_expr_value *v);
};

enum kith_expr_op : uint8_t {
	KITH_EXPR_AND,
	KITH_EXPR_OR,
	KITH_EXPR_NOT,
	KITH_EXPR_HAS, /* something that is not empty */
	KITH_EXPR_EQUAL,
	KITH_EXPR_GLOB,
	KITH_EXPR_LESS,
	KITH_EXPR_AT_MOST,
	KITH_EXPR_MORE,
	KITH_EXPR_AT_LEAST,
	KITH_EXPR_CONTAINS,
	KITH_EXPR_MATCHES
};

/* A test, or what joins two. */
struct kith_expr_node {
	enum kith_expr_op op;
	bool is_not;          /* the contrary of the test */
	bool is_alternative;  /* to others of the same field among the words beside it */
	bool is_finer;        /* it reads field->finer */
	uint16_t left, right; /* nodes */
	const struct kith_expr_field *field;
	uint16_t key_at, key_len; /* in the program's text, as the value */
	uint16_t value_at, value_len;
	int64_t number;
	struct kith_pattern pattern;
};

/* It holds all that it needs, and may be copied. */
struct kith_expr {
	char text[KITH_EXPR_TEXT_MAX + 1];
	struct kith_expr_node nodes[KITH_EXPR_NODES_MAX];
	uint16_t count, root; /* no node: everything matches */
	const struct kith_expr_fields *fields; /* borrowed */
	struct kith_patterns patterns;
};

enum { KITH_EXPR_WHY_MAX = 2048 }; /* of a mistake; all fields of the table are in it */

/* A text without a test matches everything. KITH_EINVAL, KITH_ETOOBIG, with a sentence in `why` that names
 * the place. */
[[nodiscard]] int kith_expr_parse(struct kith_expr *e, const struct kith_expr_fields *fields,
				  struct kith_bytes text, char why[KITH_EXPR_WHY_MAX]);
bool kith_expr_matches(const struct kith_expr *e, const void *object);
/* Whether some test is about this field. */
bool kith_expr_asks(const struct kith_expr *e, const char *field);
/* Returns true if every test is about a cacheable field. */
bool kith_expr_is_cacheable(const struct kith_expr *e);

#endif
