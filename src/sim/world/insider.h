/* SPDX-License-Identifier: ISC */
/*
 * sim/world/insider.h: members that lie. An insider is a host like the others, with a certificate, an
 * identity and the node that ships; but its words pass through here on their way out, and between them
 * it says what it likes, under its own keys. So it knows all that a member knows, is held for one, and
 * no rate or rule of the core binds what it sends.
 *
 * A datagram's way: the node seals it -> insider_says() opens it, drops or bends messages, and seals the
 * rest -> the network. Beside that, every INSIDER_ACT, one function for each of its ways (insider_act.c)
 * signs and tells what no honest member would.
 *
 * Several of them collude: they know each other, spare each other, and strike the same victim at the same
 * time.
 */
#ifndef KITH_SIM_INSIDER_H
#define KITH_SIM_INSIDER_H

#include "sim/world/cluster.h"

#define INSIDER_ACT (500 * KITH_MS)
/* So long all of them suspect the same one. */
#define INSIDER_VICTIM (10 * KITH_SECOND)

/* Columns: name, text, what it does. */
#define INSIDER_WAYS(X) \
	X(SUSPECT, suspect, "accuses each member of being silent, again after each refutation") \
	X(REFUSE, refuse, "accuses each member of refusing connections") \
	X(INVENT, invent, "signs suspicions and records in the name of others") \
	X(LIE, lie, "drops indirect probes and reports the target as silent") \
	X(REPLAY, replay, "replays old records and suspicions") \
	X(EQUIVOCATE, equivocate, "signs two records under one number, and sends each to half of the members") \
	X(WITHHOLD, withhold, "forwards no gossip and answers no synchronisation") \
	X(HIGHEST, highest, "takes the highest epoch and number, and claims them of others") \
	X(FLOOD, flood, "sends services, suspicions, pings and synchronisations without pause") \
	X(SQUAT, squat, "uses another member's name and advertises services as that member") \
	X(POISON, poison, "reports a clock that is hours off, and invalid coordinates") \
	X(SLANDER, slander, "reports members as gone, stalled or failed, in all the unsigned messages") \
	X(USURP, usurp, "signs certificates and delegations for other members with the key of its issuer")
enum insider_way {
#define X(upper, lower, help) INSIDER_##upper,
	INSIDER_WAYS(X)
#undef X
	INSIDER_WAY_COUNT
};
/* But the one that takes the word from whoever goes it: beyond the highest number it can sign nothing. */
enum { INSIDER_ALL_WAYS = ((1 << INSIDER_WAY_COUNT) - 1) & ~(1 << INSIDER_HIGHEST) };
const char *insider_way_name(enum insider_way w);

/* Host i goes these ways (bits) from now on; 0: it is honest again. What it did stays. */
void cluster_insider(struct cluster *c, uint32_t i, uint32_t ways);

/* Fails the run if `shown` has a certificate that a usurper made for host `who`. */
void insider_check_certificate(struct cluster_node *at, uint32_t who, const struct kith_member *shown);

/* For sim/world/process.c only: the datagram of an insider's node went as it likes. */
void insider_says(struct cluster_node *n, const struct kith_out *out);
/* Whether it writes to a stream; `written`: it did so before. */
bool insider_writes(const struct cluster_node *n, bool written);

#endif
