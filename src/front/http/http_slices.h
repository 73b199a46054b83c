/* SPDX-License-Identifier: ISC */
/*
 * front/http/http_slices.h: writes a long JSON array in slices, one in each turn of the loop.
 *
 *	at = kith_http_slice_begin(c);
 *	write "[", and rows from the ranks in `at` until kith_http_slice_ends_at_...(), and "]";
 *	kith_http_slice_end(c);
 *
 * The handler runs again from its start for each slice. The rows are members by name, and then
 * instances in the directory's order. Each row is current when it is written, and an entry that
 * keeps its name is visited once. The answer has the index of its first slice, so the client's next
 * blocking query returns at once if anything has changed meanwhile.
 */
#ifndef KITH_QUERY_HTTP_SLICES_H
#define KITH_QUERY_HTTP_SLICES_H

#include "front/http/http.h"

/* The ranks at which a slice begins. */
struct kith_http_slice {
	uint32_t member, offer;
};

struct kith_http_slice kith_http_slice_begin(struct kith_http_call *c);
/* Return true if the slice must end before this entry. The work counted is that of pause.h. */
bool kith_http_slice_ends_at_member(struct kith_http_call *c, uint32_t rank);
bool kith_http_slice_ends_at_offer(struct kith_http_call *c, const struct kith_offer *o);
/* Joins the body to the earlier slices. The status is then 0 if another slice must follow. */
void kith_http_slice_end(struct kith_http_call *c);
/* Drops the slices so far. */
void kith_http_slices_free(struct kith_http_call *c);

/* Returns the index for the answer: the one that its first slice has passed to this function. */
static inline uint64_t kith_http_slice_index(struct kith_http_call *c, uint64_t index)
{
	return c->slices.all != NULL ? c->slices.index : (c->slices.index = index);
}

#endif
