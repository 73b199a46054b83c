/* SPDX-License-Identifier: ISC */
/*
 * core/node/kept.h: what outlives a restart: members with their certificate, record and status, what they
 * offer, the tombs of forgotten ones, and words of authorities, each as one entry of bytes that the host
 * keeps and gives back. Out: whatever changes loses its is_kept; kith_node_keep() walks those, writes the
 * entry, and ends each walk with a mark, which tells when we last had an answer. Way back, newest first:
 * kith_kept_restore() trusts the MAC in place of all signatures, and enters the member.
 *
 *	0 ver=1 | 1 kind | 2 status | 3 flags | 4 written u32 | 8 answered u32 | 12 since u32 |
 *	16 mid[16] | 32 body ... | len-16 mac[16]        times in unix seconds, 0 = never
 *	flag 0: the member is unconfirmed, and `since` is the time of its reported failure
 *	flag 1: the host was ready (core/node/readiness.h); flag 2: it was neither ready nor informed,
 *	or it was expelled or expired, or had unchecked services
 *	flag 3: the member is restarting and silent
 *	Only in a partial mesh: flag 4: the forgotten member had failed; flag 5: the host was a hub;
 *	flag 6: the host has reached the member directly; flag 7: it still does, at its first address,
 *	or with flag 4 at a later one
 *	In a full mesh, flag 6 is set only for a member that reports NAT, and has answered all the same
 *	`since` of a mark: the last answer from a member on this node's port
 *	body of a member: certificate length u16, certificate, record; of a mark: the lost addresses,
 *	each family u8 | ip[16] | port u16 | stopped u8 | age in seconds u32, and perhaps the outer
 *	address in the same layout, with the ROW_ flags and the digest of the inner one; of a tomb:
 *	epoch, seq, until u32 | leaf u64 | counts until u32, 0 = it does not count; a restored one counts
 *	for as long as it had left when it was written; of such a word, its record: the mid is its target;
 *	of a service, its record; of a former service, its owner's present epoch u32 and its record
 *
 * The MAC is keyed with the identity: whoever writes to the state directory without reading it
 * forges nothing, and another host's entries mean nothing here.
 */
#ifndef KITH_CORE_KEPT_H
#define KITH_CORE_KEPT_H

#include "core/runtime/limits.h"

struct kith_node;

enum {
	KITH_KEPT_HEAD = 32,
	KITH_KEPT_MAC = 16,
	KITH_KEPT_MAX = KITH_KEPT_HEAD + 2 + KITH_CERTIFICATE_MAX + KITH_RECORD_MAX + KITH_KEPT_MAC
};

struct kith_kept {
	uint32_t at;     /* of the walk: slots, tombs, words */
	uint32_t marked; /* unix seconds of the last entry handed out */
	uint32_t newest; /* `written` of the newest entry restored; 0: none */
	kith_us marked_answer_at; /* the `answered` of the last mark handed out */
	bool is_marked_out; /* the last entry says that this node is expelled or expired */
	bool lacks_services; /* unchecked ones, so no start may be ready from these entries */
	bool was_checking;   /* at the last entry */
	bool has_mark;   /* a mark was restored */
	uint8_t entry[KITH_KEPT_MAX]; /* lent */
};

/* See kith_node_restore(). */
[[nodiscard]] int kith_kept_restore(struct kith_node *n, struct kith_bytes entry);

#endif
