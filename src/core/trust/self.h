/* SPDX-License-Identifier: ISC */
/*
 * core/trust/self.h: the local node's identity, keys and incarnation.
 *
 * Every layer from here up reads them. core/local/own.h signs the records that change them.
 */
#ifndef KITH_CORE_SELF_H
#define KITH_CORE_SELF_H

#include "core/runtime/timer.h"
#include "core/trust/fact.h"
#include "seal/identity.h"
#include "seal/session.h"

struct kith_peer;

/* A separate allocation, wiped when the node is freed. */
struct kith_own_secrets {
	struct kith_identity identity;
	struct kith_session session;
	struct kith_session former;	    /* core/local/rotate.h */
	uint8_t snapshot_key[KITH_KEY_LEN]; /* of the MACs in core/node/kept.h */
};

/* Another process with this identity; see core/local/rival.h. */
struct kith_rival {
	struct kith_addr addrs[KITH_ADDRS_MAX]; /* without the local node's */
	uint8_t addr_count, addr_index;
	uint8_t unanswered;    /* probes in a row, with the one under way */
	bool has_skipped_wait; /* since its last answer, or the last full wait */
	uint32_t epoch;	       /* the highest seen */
	uint64_t stream;       /* of the last probe */
	struct kith_timer timer;
};

struct kith_own {
	struct kith_own_secrets *secrets; /* owned */
	struct kith_peer *peer; /* in the membership table; NULL before the first record */
	struct kith_cert_fact *certificate; /* owned reference */
	struct kith_member_body body;	    /* of the next record; body.tags points to tags */
	uint8_t tags[KITH_TAGS_MAX];
	uint8_t drain_reason[KITH_SERVICE_NOTE_MAX];
	uint32_t epoch, seq; /* of the last record; epoch once persisted */
	uint32_t epoch_wanted;
	uint64_t token; /* of the PERSIST under way; 0 = none */
	uint64_t next_token;
	uint32_t numbered;	       /* second counter: suspicions; begins at the unix seconds */
	kith_us started_at, signed_at; /* of the first record, and of the last */
	kith_us session_since;	       /* start of the current session */
	kith_us agreed_at; /* peers last confirmed the view digest, and so the session; 0 = never */
	kith_us lone_next, lone_wait; /* back-off of answers to a lone suspector */
	kith_us jump_next, jump_wait; /* back-off of epochs jumped to, against a second process */
	bool refute_due;	      /* a refutation waits for the timer */
	bool is_over;		      /* left, restarting or revoked: signs nothing more */
	bool reads_queries;	      /* the host has called kith_node_query_next() */
	bool reads_inquiries;	      /* see kith_node_query_admitted() */
	struct kith_timer timer;      /* refresh with a new session, or a postponed refutation */
	struct kith_rival rival;
};

/* Returns whether the node has signed its first member record. */
bool kith_own_is_started(const struct kith_node *n);

#endif
