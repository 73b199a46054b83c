/* SPDX-License-Identifier: ISC */
/* core/mesh/state.h: the state that the files of this folder share. No other file reads its fields;
 * they call core/mesh/mesh.h. mesh.c explains the states and the timers. */
#ifndef KITH_CORE_MESH_STATE_H
#define KITH_CORE_MESH_STATE_H

#include "core/mesh/mesh.h"

enum {
	KITH_MESH_QUICK_GREETINGS = 3,
	KITH_MESH_LAST_GREETING_PERIODS = 5, /* by then the member has this node's record */
	KITH_MESH_RETRY_PERIODS = 2,
	KITH_MESH_PAUSE_PERIODS = 4,
	KITH_MESH_DIAL_PERIODS = 2,
	KITH_MESH_SLOW_DIAL_PERIODS = 8,
	KITH_MESH_PATIENT_PERIODS = KITH_MESH_SLOW_DIAL_PERIODS + 2 /* a dial may hang */
};
#define KITH_MESH_KEEPALIVE_US (15 * KITH_SECOND) /* some NATs forget a flow after 30 s */
#define KITH_MESH_SOURCE_LIFE_US (60 * KITH_SECOND)

/* The order matters: a neighbour begins at HEARD, and a reachable member at DIRECT. */
enum kith_link_state {
	KITH_LINK_RELAYED,
	KITH_LINK_GREETING,
	KITH_LINK_HEARD,
	KITH_LINK_INBOUND,
	KITH_LINK_DIRECT,
	KITH_LINK_UNPROVEN
};

enum kith_link_event {
	KITH_ON_GREET,	      /* a new series of greetings must decide the state */
	KITH_ON_DATAGRAM,     /* the member has sent one directly */
	KITH_ON_ANSWER,	      /* it has answered a greeting */
	KITH_ON_NO_ANSWER,    /* it has missed a series of greetings */
	KITH_ON_SELF_MOVED,   /* the local node has lost an address */
	KITH_ON_ADDRESS_LOST, /* its advertised address no longer leads to it */
	KITH_ON_PATH_LOST,    /* neither does its source address */
};

/* What the timer of a link's greetings does next. */
enum kith_series {
	KITH_SERIES_QUICK,   /* sends one of the quick greetings */
	KITH_SERIES_CLOSING, /* concludes that they were not answered */
	KITH_SERIES_SINGLE   /* sends one later greeting */
};

struct kith_mesh_link {
	struct kith_addr source; /* of the member's newest direct datagram; family 0: none counts */
	kith_us source_at;
	kith_us greet_at;	/* the next step of the greetings; KITH_NEVER: they are over */
	kith_us greeted_at;	/* the last answer to one */
	kith_us unanswered_at;	/* the end of the last series since then, or KITH_NEVER */
	int32_t relayed_rtt_us; /* the last round trip through a hub */
	uint8_t state;		/* enum kith_link_state; only kith_mesh_apply() changes it */
	uint8_t series;		/* enum kith_series */
	uint8_t tries;		/* the quick greetings of this series so far */
	bool was_direct;
	bool is_hub;
};

struct kith_mesh_state {
	bool is_partial;
	bool is_hub;		      /* the local node is one */
	bool lacks_hub;		      /* see kith_node_lacks_hub() */
	struct kith_mesh_link *links; /* owned; by slot; NULL in a full mesh */
	uint32_t link_room;
	uint32_t hubs;	   /* other hubs that can relay */
	uint32_t hub_rank; /* those of them before the local node on the ring */
	uint32_t neighbours_up;
	uint32_t turn; /* counts the periods */
	uint32_t retry_cursors[2];
	kith_us patient_until, had_hub_at, heard_until, next_batch_at;
	struct kith_timer timer; /* of the greetings */
};

/* --- link.c --- */

static inline struct kith_mesh_link *kith_mesh_link(const struct kith_node *n,
						    const struct kith_peer *p)
{
	return &n->mesh->links[p->slot];
}

/* The transition function of a link. */
void kith_mesh_apply(struct kith_node *n, const struct kith_peer *p, enum kith_link_event event);
/* Returns whether the first greetings to the member's present addresses are under way. */
bool kith_mesh_is_pending(const struct kith_node *n, const struct kith_peer *p);
/* Returns whether p is a neighbour whose record lacks its source address. */
bool kith_mesh_is_translated(const struct kith_node *n, const struct kith_peer *p);
void kith_mesh_expire_source(struct kith_node *n, struct kith_peer *p);

/* --- greetings.c --- */

void kith_mesh_greet_anew(struct kith_node *n, const struct kith_peer *p);
void kith_mesh_verify_address(struct kith_node *n, const struct kith_peer *p);
void kith_mesh_retry_greeting(struct kith_node *n);

/* --- hubs.c --- */

/* Returns whether p is another hub, up and a neighbour. */
bool kith_mesh_can_relay(const struct kith_node *n, const struct kith_peer *p);

/* --- witness.c --- */

void kith_mesh_be_patient(struct kith_node *n);

#endif
