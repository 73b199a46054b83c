/* SPDX-License-Identifier: ISC */
/*
 * core/runtime/features.h: additions of kith to SWIM that the simulator can turn off for a
 * comparison.
 *
 * No public function sets n->disabled, so every other node runs with all of them.
 */
#ifndef KITH_CORE_FEATURES_H
#define KITH_CORE_FEATURES_H

enum kith_feature {
	KITH_FEATURE_EAGER_GOSSIP = 1 << 0,  /* relay news before the next gossip tick */
	KITH_FEATURE_RING_PROBE = 1 << 1,    /* probe the ring successor every other period */
	KITH_FEATURE_KNOWN_RELAYS = 1 << 2,  /* prefer relays that worked before */
	KITH_FEATURE_PAUSE = 1 << 3,	     /* discard probes that span a local pause */
	KITH_FEATURE_DIRECT_REFUTE = 1 << 4, /* send a refutation to each suspector */
	KITH_FEATURE_LOCAL_HEALTH = 1 << 5,  /* Lifeguard §IV-A */
	KITH_FEATURE_BUDDY = 1 << 6,	     /* Lifeguard §IV-C */
	KITH_FEATURE_REFUSAL = 1 << 7,	     /* a refused connection outweighs silence */
	KITH_FEATURE_CORROBORATION = 1 << 8, /* observers probe a suspect at once */
	KITH_FEATURE_DAMPING = 1 << 9,	     /* suspicion damping */
	KITH_FEATURE_QUOTA = 1 << 10,	     /* rate limit on incoming suspicions */
	KITH_FEATURE_BROADCAST = 1 << 11,    /* accept user events and queries */
	KITH_FEATURE_SHEDDING = 1 << 12,     /* do less while overloaded */
	KITH_FEATURE_BUDGET = 1 << 13,	     /* congestion control */
	KITH_FEATURE_VERDICTS = 1 << 14,     /* verdict repair */
};

#define KITH_USES(n, feature) (((n)->disabled & KITH_FEATURE_##feature) == 0)

#endif
