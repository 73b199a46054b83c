/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/ssh/peer_acceptance.h: finds out whether its peers accept this host now. Readiness
 * does not show that: kithd stays ready when it is cut off, and its sessions outlive a change of
 * the cluster key.
 */
#ifndef KITH_CLI_PEER_ACCEPTANCE_H
#define KITH_CLI_PEER_ACCEPTANCE_H

#include "cli/common/cli.h"

struct kith_standing {
	bool is_ready;
	bool is_accepted;	 /* by at least half of the peers that answered */
	bool is_rejected;	 /* it is not accepted, and a peer or a seed hangs up on it */
	bool is_alone;		 /* it has founded the cluster, and knows no other member */
	char evidence[400];	 /* a line for each seed or peer that has not accepted it */
	char address_fault[500]; /* why others cannot use its address, and the cure; or "" */
};

/* Hosts that have missed the same change of the key accept each other. */
enum kith_key_doubt {
	KITH_KEY_UNDOUBTED, /* one peer that accepts this host is enough */
	KITH_KEY_ON_TRIAL,  /* it has just taken the wanted key, so several live peers vote */
	KITH_KEY_UNWANTED   /* it has another key, so the absent members vote too */
};

/* Fails only if kithd does. */
enum kith_exit kith_standing_read(struct kith_cli *c, enum kith_key_doubt doubt,
				  int64_t deadline_ms, struct kith_standing *s);

#endif
