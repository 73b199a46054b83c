/* SPDX-License-Identifier: ISC */
/*
 * api/state/members.h: members as a sorted list, one of them by what a person typed, and as
 * documents.
 */
#ifndef KITH_QUERY_MEMBERS_H
#define KITH_QUERY_MEMBERS_H

#include "api/state/filter.h"
#include "api/state/state.h"
#include "base/text.h"

/* Borrowed from the node until it changes. */
struct kith_member_ref {
	const char *name;
	struct kith_mid mid;
};

struct kith_member_list {
	struct kith_member_ref *refs; /* owned; by name, then id */
	uint32_t count, room;
	const struct kith_alloc *alloc; /* borrowed */
};

typedef bool (*kith_member_judge)(const void *ctx, const struct kith_member *m);

/* The sieve may be NULL. KITH_ENOMEM. The list needs kith_member_list_fini() either way. */
[[nodiscard]] int kith_member_list_init(struct kith_member_list *list,
					const struct kith_app *s, const struct kith_sieve *sieve,
					kith_member_judge judge, const void *ctx);
/* The same for the members of the name `from`, and at least `count` > 0 later ones if there are so many.
 * The sieve's directory must be current. */
[[nodiscard]] int kith_member_list_init_part(struct kith_member_list *list, const struct kith_sieve *sieve,
					     kith_member_judge judge, const void *ctx, const char *from,
					     uint32_t count);
void kith_member_list_fini(struct kith_member_list *list);

/* By id, by name, or by the first 4 or more digits of an id. A shared name means its live holder, or
 * else the one member that has not left. It may update the directory. KITH_ENOTFOUND, KITH_EFULL:
 * several. */
[[nodiscard]] int kith_member_find(const struct kith_app *s, struct kith_bytes text,
				   struct kith_member *m);
/* The same, but a shared name means the failed member first, then the one that left. */
[[nodiscard]] int kith_member_find_absent(const struct kith_node *node, struct kith_bytes text,
					  struct kith_member *m);
/* Walks the other members that have the name of `m`; start with *cursor = 0. */
bool kith_member_namesakes(const struct kith_node *node, const struct kith_member *m, uint32_t *cursor,
			   struct kith_member *other);
/* Returns a bit for each status that such a member has. It is slow only while the directory lags. */
uint32_t kith_namesake_statuses(const struct kith_app *s, const struct kith_member *m);
/* Appends the operand for `m` in a suggested command: its name, or its id if the name is shared. */
void kith_text_member(struct kith_text *t, const struct kith_app *s, const struct kith_member *m);
/* Returns whether `text` has the form of a full id. */
bool kith_member_is_id(struct kith_bytes text);
/* Returns whether `text` is this name. A full id is never a name, even if its member is unknown. */
bool kith_member_name_matches(const char *name, struct kith_bytes text);
/* Returns true if `text` is the id, or its first 4 or more digits. */
bool kith_member_id_matches(const struct kith_mid *mid, struct kith_bytes text);

/* Returns whether a pool or one of its tickets signed the member's certificate. */
bool kith_member_is_of_pool(const struct kith_node *node, const struct kith_member *m);

/* Keeps the names of members that failed or left, until they return or are reaped. */
void kith_departed_event(struct kith_app *s, const struct kith_event *e);
struct kith_departed *kith_departed_find(const struct kith_app *s, const struct kith_mid *mid);
/* Returns "" for a member that is neither listed nor departed. */
const char *kith_member_name(const struct kith_app *s, const struct kith_mid *mid);

/* {"name","id"} */
void kith_write_name_and_id(struct kith_writer *w, const char *name, const struct kith_mid *mid);
/* {text: text} */
void kith_write_tags(struct kith_writer *w, struct kith_bytes tags);
void kith_write_addrs(struct kith_writer *w, const struct kith_addr *addrs, uint8_t count);
void kith_write_key_id(struct kith_writer *w, const char *key, const struct kith_mid *mid);
/* "1.0.2" */
void kith_write_key_version(struct kith_writer *w, const char *key, const uint8_t version[3]);
/* Unix seconds. */
void kith_write_key_unix(struct kith_writer *w, const char *key, uint32_t unix_s);

#endif
