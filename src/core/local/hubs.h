/* SPDX-License-Identifier: ISC */
/*
 * core/local/hubs.h: the signed list of hubs (kith-protocol(7), SIGNED HUBS).
 *
 * Every member of a partial mesh repeats its list at the end of its own record, so the newest list
 * spreads like any news. The host turns the list into seeds, and
 * confirms the list once one of its hubs has answered; see host/hubs.h.
 *
 * A list also converts a node with a full mesh, if its host allows that; see core/mesh/conversion.c.
 */
#ifndef KITH_CORE_HUBS_H
#define KITH_CORE_HUBS_H

#include "base/hub_list.h"
#include "core/runtime/state.h"
#include "wire/record.h"
#include <kith/mesh.h>

struct kith_signed_hubs {
	struct kith_hub_list list; /* verified; always empty in a full mesh */
	uint64_t trust_digest;	   /* when the records were last searched */
	bool is_offered;	   /* in a full mesh: the record of a member may have a list */
	bool owes_record;	   /* the local record may lack the list or its confirmation */
	kith_us record_at;
};

/* Errors as for kith_node_hubs_announce(). `is_stored`: the bytes come from this host's files. */
[[nodiscard]] int kith_hubs_take(struct kith_node *n, struct kith_bytes list, bool is_stored);
void kith_hubs_confirm(struct kith_node *n);
/* Call it for each verified member record that the node stores. It signs nothing. */
void kith_hubs_on_record(struct kith_node *n, const struct kith_member_body *body);
/* Call it once a period. It may convert a full mesh. */
void kith_hubs_on_period(struct kith_node *n);
/* Compares the list in a member's record with the node's. */
enum kith_hubs_state kith_hubs_state_of(const struct kith_node *n,
					const struct kith_member_body *body);

#endif
