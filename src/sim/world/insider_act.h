/* SPDX-License-Identifier: ISC */
/*
 * sim/world/insider_act.h: what insiders (sim/world/insider.h) do of their own accord, a function for
 * each way.
 */
#ifndef KITH_SIM_INSIDER_ACT_H
#define KITH_SIM_INSIDER_ACT_H

#include "sim/world/insider.h"

enum { INSIDER_OLD = 64 };

/* What one of them remembers. */
struct insider {
	struct kith_mid said_of; /* whom it last suspected, */
	uint32_t said_epoch, said_seq; /* and in which incarnation */
	uint32_t turn;
	/* Borrowed: the seed by which it signs the certificates of newcomers. NULL: its own, which is no
	 * authority's. With the cluster's it stands for a host that has a ticket for any name. */
	const uint8_t *authority;
	/* Records of others, to be told again: a certificate, or none, and the record. */
	struct insider_old {
		size_t certificate_len, record_len;
		uint8_t certificate[KITH_CERTIFICATE_MAX], record[KITH_RECORD_MAX];
	} old[INSIDER_OLD];
	uint32_t old_count;
};

/* Acts once in each of the host's ways. */
void insider_act(struct cluster_node *n);

#endif
