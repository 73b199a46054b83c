/* SPDX-License-Identifier: ISC */
/*
 * sim/swarm/swarm_plan.h: what one seed draws for a swarm. Every knob has a generator that only the
 * seed and the knob's name feed: a knob more or a wider range of one changes no other.
 */
#ifndef KITH_SIM_SWARM_PLAN_H
#define KITH_SIM_SWARM_PLAN_H

#include "base/rng.h"
#include "sim/world/net.h"

enum { SWARM_HOSTS_MIN = 2, SWARM_HOSTS_MAX = 64, SWARM_ZONES_MAX = 6, SWARM_PLAN_TEXT = 896 };
enum { SWARM_OFFICES_MAX = 10, SWARM_OFFICE_HOSTS_MAX = 5 };

/* What can strike. Columns: name, text, most times that one plan has it, meaning. */
#define SWARM_FAULTS(X) \
	X(CRASH, crash, 6, "the process is killed, and started again later: with its state, with its epoch alone, with nothing") \
	X(POWER, power, 3, "the same, but the host loses power, so probes time out") \
	X(LEAVE, leave, 3, "the process leaves; it comes back later, or never") \
	X(ANNOUNCE, announce, 3, "the process announces a restart, and is back in time, late or never") \
	X(PAUSE, pause, 6, "the process is stopped for up to 60 s") \
	X(CLOG, clog, 6, "all that the host sends or gets is up to 5 s late") \
	X(PARTITION, partition, 3, "the hosts fall into two or three groups") \
	X(CUT, cut, 6, "two hosts do not reach each other: both ways, one way, or by UDP alone") \
	X(DEAF, deaf, 3, "a host receives no packets") \
	X(MUTE, mute, 3, "all packets from a host are lost") \
	X(OFFLINE, offline, 4, "the network of a host is gone") \
	X(PLANE, plane, 3, "one of two networks is gone") \
	X(MOVE, move, 3, "a host has another address after a restart") \
	X(READDRESS, readdress, 3, "a host gets another address while its process runs") \
	X(RESEED, reseed, 2, "the seed leaves, and comes back knowing no member") \
	X(WEATHER, weather, 4, "the network becomes better or worse") \
	X(DRIFT, drift, 4, "a host's clock runs up to 2 % too fast or too slow") \
	X(WALL, wall, 4, "a host's wall clock is set wrong, by seconds up to days, and right again") \
	X(DISK, disk, 3, "a host's disk answers nothing, until it is reset") \
	X(KEEP, keep, 10, "a host writes a snapshot") \
	X(TAG, tag, 40, "a host changes its tags") \
	X(OFFER, offer, 60, "a host registers, changes or deregisters a service") \
	X(FORGET, forget, 10, "a host forgets a member that is failed or left") \
	X(REVOKE, revoke, 2, "the authority revokes a host") \
	X(PING, ping, 40, "a host pings a member") \
	X(JOIN, join, 10, "a host gets one more seed") \
	X(GARBAGE, garbage, 40, "random bytes arrive from any address") \
	X(REPLAY, replay, 40, "an earlier datagram is replayed to any host") \
	X(INSIDER, insider, 3, "a member lies for some seconds, in one way or in all; it is expelled when the faults stop") \
	X(STRANGER, stranger, 10, "an attacker without keys connects and sends nothing or garbage, or connects very often") \
	X(EVENT, event, 40, "a host sends up to 40 user events") \
	X(GAP, gap, 3, "a host sends a user event that reaches nobody, then another, and is killed") \
	X(OUTAGE, outage, 3, "the shared link drops most or all packets for up to 10 s") \
	X(STARVE, starve, 2, "some hosts share too little processor time for up to 60 s") \
	X(ROTATE, rotate, 3, "the authority replaces the cluster key, or gives up after one step") \
	X(HUBS, hubs, 4, "the authority signs other hubs, which may be down; that converts a full mesh")
enum swarm_fault {
#define X(upper, lower, most, help) SWARM_##upper,
	SWARM_FAULTS(X)
#undef X
	SWARM_FAULT_COUNT
};
const char *swarm_fault_name(enum swarm_fault f);

struct swarm_plan {
	uint64_t seed;
	uint32_t hosts;
	kith_us faults_for;
	enum kith_profile profile;
	uint8_t planes;
	uint8_t hubs;          /* of a partial mesh: the first hosts; 0: the mesh is full */
	bool is_converted;     /* the partial mesh was a full one, and so keeps its groups */
	bool has_metered;      /* some hosts set network.metered */
	bool blocks_udp; /* see swarm_mesh_block_udp() */
	bool has_readiness;    /* the nodes judge it */
	bool check;            /* kith_node_check() and counted heaps: four times as slow */
	kith_us tick_late_us, persist_us;
	kith_us start_within;  /* hosts start at any time of it */
	struct net_weather weather;
	uint8_t zones;         /* that certificates name; 0: none */
	kith_us zone_delay_us; /* of what crosses them, on top */
	uint8_t zone_of[SWARM_HOSTS_MAX]; /* 1 to zones */
	uint8_t links;         /* that hosts share; outages strike the first */
	uint8_t link_of[SWARM_HOSTS_MAX]; /* 1 to links; 0: none */
	struct link_shape link; /* of each */
	kith_us churn_gap_us;  /* between two changes of a service that go on after the faults; 0: none */
	kith_us gaps[SWARM_FAULT_COUNT]; /* mean time between two; 0: never */
	uint32_t stay_down_percent;      /* of those who are down at the end of the faults */
};

/* The generator of one knob. */
void swarm_knob(struct kith_rng *r, uint64_t seed, const char *knob);
/* Uniform from lo to hi, both included; hi - lo below 2^32. */
int64_t swarm_between(struct kith_rng *r, int64_t lo, int64_t hi);
/* From 0 to max, small more often than not. */
int64_t swarm_up_to(struct kith_rng *r, int64_t max);
bool swarm_chance(struct kith_rng *r, uint32_t percent);
void swarm_weather(struct kith_rng *r, struct net_weather *w);

/* hosts, faults_for: where not 0, instead of what is drawn. has_one_link leaves out offices and churn. */
void swarm_plan(struct swarm_plan *p, uint64_t seed, uint32_t hosts, kith_us faults_for,
		bool has_one_link);
/* The plan in one line. */
void swarm_plan_text(const struct swarm_plan *p, char text[SWARM_PLAN_TEXT]);

#endif
