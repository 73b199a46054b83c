/* SPDX-License-Identifier: ISC */
/* The part of host/clock.h that needs a node. It stands apart, so that kith-proxy links no core. */
#include "host/clock.h"

#include <string.h>

void kith_clock_reseed(struct kith_node *node)
{
	uint8_t entropy[32];

	kith_clock_entropy(entropy, sizeof entropy);
	kith_node_reseed(node, entropy);
	explicit_bzero(entropy, sizeof entropy);
}
