/* SPDX-License-Identifier: ISC */
/*
 * sim/world/authorities.h: authorities of a simulated cluster besides its own, which hosts are
 * configured with: who vouches for whom, who admitted which host, and what each says of the others.
 * What comes of it is worked out here by the rules of kith-protocol(7) alone, for the core to be held
 * against.
 */
#ifndef KITH_SIM_AUTHORITIES_H
#define KITH_SIM_AUTHORITIES_H

#include "sim/world/cluster.h"

enum { CLUSTER_AUTHORITIES_MAX = 100, CLUSTER_ROOT = 0 };

struct cluster_authority {
	char name[32];
	uint8_t seed[KITH_KEY_LEN], key[KITH_KEY_LEN];
	uint32_t under; /* who vouches for it; the first one, the cluster's own, is its own */
	uint32_t again; /* who does so as well, later; CLUSTER_ANY: nobody */
	bool is_ticket; /* it only admits */
	bool is_retired;
	uint32_t heir;  /* if so; CLUSTER_ANY: nobody */
	uint8_t vouching[KITH_VOUCHING_MAX];
	size_t vouching_len;
};

/* The cluster's own, of that name; the others as they are added. */
void cluster_authorities_init(struct cluster *c);
/* A new one, for hosts whose names match the patterns; its number. */
uint32_t cluster_authority_add(struct cluster *c, const char *name, const char *names, uint32_t under);
/* The same with these flags (enum kith_vouch); without any it is a renewer. */
uint32_t cluster_delegate(struct cluster *c, const char *name, const char *names, uint32_t under,
			  uint8_t flags);
/* Returns whether `by` may replace the certificate of host `who`, as kith-protocol(7) states. */
bool cluster_may_replace(const struct cluster *c, uint32_t by, uint32_t who);
/* One with which such hosts admit themselves. */
uint32_t cluster_ticket_add(struct cluster *c, const char *name, const char *names);
/* Its number, or CLUSTER_ANY. */
uint32_t cluster_authority_find(const struct cluster *c, const char *name);
/* It admits host i, which has not started yet, instead of who did. */
void cluster_admit(struct cluster *c, uint32_t i, uint32_t authority);
/* Its certificate's vouchings, into a configuration. */
void cluster_vouchings(struct cluster *c, uint32_t i, struct kith_config *cfg);

/* Each word enters at host i. That its voucher vouches for it, or another one does with the same scope;
 * that `by` expels a host; that `by` retires one, for an heir (CLUSTER_ANY: none). */
int cluster_vouch(struct cluster *c, uint32_t i, uint32_t authority, uint32_t by);
int cluster_revoke_by(struct cluster *c, uint32_t i, uint32_t who, uint32_t by);
int cluster_retire(struct cluster *c, uint32_t i, uint32_t authority, uint32_t by, uint32_t heir);

#endif
