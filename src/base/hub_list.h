/* SPDX-License-Identifier: ISC */
/*
 * base/hub_list.h: the layout of the signed list of hubs. seal/hubs.h signs and verifies it.
 *
 *	version=1 | signer[32] | number u64 | seeds as text, one blank between two | signature[64]
 */
#ifndef KITH_BASE_HUB_LIST_H
#define KITH_BASE_HUB_LIST_H

#include <kith/types.h>

enum {
	KITH_HUB_LIST_VERSION = 1,
	KITH_HUB_LIST_SIGNER_AT = 1,
	KITH_HUB_LIST_NUMBER_AT = 33,
	KITH_HUB_LIST_HEAD = 41, /* these first bytes identify a list */
	KITH_HUB_LIST_SIG = 64,
	KITH_HUB_TEXT_MAX = 255,
	KITH_HUB_LIST_MAX = KITH_HUB_LIST_HEAD + KITH_HUB_TEXT_MAX + KITH_HUB_LIST_SIG
};

/* The numbers of a cluster that began as a full mesh start here, which tells its members to keep the
 * groups of their zones. Every release signs a higher number next, and so keeps that mark. */
#define KITH_HUB_LIST_CONVERTED (UINT64_C(1) << 62)

/* A list with a valid layout, or none. Its signature may be false. */
struct kith_hub_list {
	uint16_t len; /* 0: there is none */
	uint8_t bytes[KITH_HUB_LIST_MAX];
};

static inline struct kith_bytes kith_hub_list_bytes(const struct kith_hub_list *l)
{
	return (struct kith_bytes){l->bytes, l->len};
}

/* Returns false, and empties *l, if the layout is wrong. */
bool kith_hub_list_read(struct kith_hub_list *l, struct kith_bytes bytes);
bool kith_hub_list_eq(const struct kith_hub_list *a, const struct kith_hub_list *b);
/* Returns whether one key has signed both lists, and `a` first. */
bool kith_hub_list_precedes(const struct kith_hub_list *a, const struct kith_hub_list *b);
/* Returns 0 for an empty list. */
uint64_t kith_hub_list_number(const struct kith_hub_list *l);
/* Returns whether the number has the mark KITH_HUB_LIST_CONVERTED. */
bool kith_hub_list_is_converted(const struct kith_hub_list *l);
/* Returns `out`, which holds all seeds; "" for an empty list. */
const char *kith_hub_list_text(const struct kith_hub_list *l, char out[KITH_HUB_TEXT_MAX + 1]);
/* Walks the seeds. Start with *at = 0. */
bool kith_hub_list_next(const struct kith_hub_list *l, size_t *at,
			char seed[KITH_HUB_TEXT_MAX + 1]);

#endif
