/* SPDX-License-Identifier: ISC */
/*
 * core/ingest/fetch.h: compares announced record ids with the stored records, and requests or
 * returns the missing ones. An id is unsigned, so it never changes a member or a service.
 */
#ifndef KITH_CORE_FETCH_H
#define KITH_CORE_FETCH_H

struct kith_msg;
struct kith_node;
struct kith_peer;

/* Fetches the records that would be news. With a depth, forwards the stored ones down the tree. */
void kith_fetch_on_have(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m);
/* Sends the requested records, or those that have replaced them. */
void kith_fetch_on_request(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m);

#endif
