/* SPDX-License-Identifier: ISC */
/*
 * api/state/filter.h: what there is to ask about members, services and changes, in the language of
 * codec/expr.h.
 *
 *	{"filter": [text]} --kith_filter_read(fields)--> a program --kith_expr_matches(object)
 *
 * The texts of a call are parts of one filter, as the words of a command line are: `web-*`, `zone=b`.
 */
#ifndef KITH_QUERY_FILTER_H
#define KITH_QUERY_FILTER_H

#include "codec/expr.h"
#include "codec/tree.h"
#include "directory/directory.h"

/* Objects are these. */
struct kith_app;
struct kith_filter_member {
	const struct kith_app *app;
	const struct kith_member *member;
};
extern const struct kith_expr_fields kith_filter_members;
bool kith_filter_selects(const struct kith_expr *e, const struct kith_app *app,
			 const struct kith_member *m);

/* Objects are these. The node tells what is younger than the directory. */
struct kith_filter_offer {
	const struct kith_node *node;
	const struct kith_offer *offer;
};
extern const struct kith_expr_fields kith_filter_services;

/* Objects are these: what happened to a member or a service. */
struct kith_changed;
struct kith_filter_change {
	const struct kith_node *node;
	const struct kith_changed *change;
};
extern const struct kith_expr_fields kith_filter_changes;

/* As kith_expr_parse(), from an array of texts; without any everything matches. */
[[nodiscard]] int kith_filter_read(struct kith_expr *e, const struct kith_expr_fields *fields,
				   struct kith_value texts, char why[KITH_EXPR_WHY_MAX]);
/* Returns the text that kith_filter_read() parses. One that is too long stays so. */
struct kith_bytes kith_filter_join(struct kith_value texts, char whole[KITH_EXPR_TEXT_MAX + 2]);
/* Returns whether a query's name can match several services. The empty name matches all. */
bool kith_filter_is_glob(struct kith_bytes name);
enum { KITH_FILTER_KEY_SIZE = 2 * KITH_EXPR_TEXT_MAX };
/* Returns the key under which the directory may keep the matches of a query, or no bytes if it must not.
 * Keys differ in more than letter case. The filter may be NULL. */
struct kith_bytes kith_filter_key(const struct kith_directory *d, struct kith_bytes name,
				  const struct kith_expr *filter, struct kith_bytes filter_text,
				  char out[KITH_FILTER_KEY_SIZE]);
/* Opens the sieve of a query for instances or members, unless the filter reads values that change without a
 * change of the entry. The sieve must keep exactly the matches of the name and the filter. */
void kith_filter_sieve(struct kith_sieve *sieve, struct kith_bytes name, const struct kith_expr *filter,
		       struct kith_bytes filter_text, kith_us now);

#endif
