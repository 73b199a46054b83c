/* SPDX-License-Identifier: ISC */
/* sim/world/lookup.h: the index of hosts by id. cluster.h declares the functions of lookup.c. */
#ifndef KITH_SIM_LOOKUP_H
#define KITH_SIM_LOOKUP_H

#include "sim/world/cluster.h"
#include "sim/common/hash.h"

struct cluster_name {
	struct kith_mid mid;
	uint32_t index;
	UT_hash_handle hh;
};

#endif
