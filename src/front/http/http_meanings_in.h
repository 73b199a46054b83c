/* SPDX-License-Identifier: ISC */
/* front/http/http_meanings_in.h: the rows that describe the fields and the arguments. */
#ifndef KITH_QUERY_HTTP_MEANINGS_IN_H
#define KITH_QUERY_HTTP_MEANINGS_IN_H

/* The first matching row counts. Owners are separated by blanks, and "" matches every owner. */
struct kith_meaning {
	const char *owners, *name, *text;
};

/* Values form a Markdown list. With an enum, generated clients would reject a later release's. */
#define ITEM(word, text) "\n- `" word "`: " text
#define WORD(upper, word, ...) "\n- `" word "`"
#define MEANING(upper, word, text) ITEM(word, text)
#define HINTED(upper, word, text, hint) ITEM(word, text)
#define NAMED(upper, lower, text) ITEM(#lower, text)

/* The last row has no name. */
extern const struct kith_meaning kith_argument_meanings[];

#endif
