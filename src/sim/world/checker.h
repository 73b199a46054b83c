/* SPDX-License-Identifier: ISC */
/*
 * sim/world/checker.h: an independent judge of a cluster. It shares nothing with the node's own logic: it
 * is told what the nodes show through <kith/kith.h> (sim/world/watch.h does that), keeps its own ledger of
 * what every owner ever held, and calls `fail` with the name of the first invariant that is broken.
 *
 * Way of one observation: after each input the owner's own record goes into the ledger
 * (checker_own). Events are told as they come out. When a node has done a step that changed its
 * view, its members are walked: each shown record must be one that its owner held, and each status
 * must follow from the one before, the records and the events.
 *
 * The records travel sealed, so their bytes are not seen; what is compared is all that a view shows
 * of them: number, addresses, tags, versions, announced absence. Rebroadcasts are counted in sum, for
 * the same reason: a node sends no more records in gossip than it took or signed, times the bound.
 */
#ifndef KITH_SIM_CHECKER_H
#define KITH_SIM_CHECKER_H

#include <kith/kith.h>

/* A row per host and member: above this many hosts a run goes without a checker. */
enum { CHECKER_HOSTS_MAX = 1024 };

/* Hosts with a common seed form one cluster within this time. */
#define CHECKER_MERGE (30 * KITH_SECOND)

/* Columns: name, text, meaning. */
#define CHECKER_INVARIANTS(X) \
	X(DURABLE, "epoch-is-durable", "a node signs only under an epoch that it has persisted since it started") \
	X(BY_ONE, "sequence-by-one", "a node's next record has the next sequence number, or the first of a later epoch") \
	X(ONE_CONTENT, "one-record-one-content", "a node with a persisted epoch never signs two contents under one number, or an older number") \
	X(ONLY_OWNER, "only-owner-raises-sequence", "no view shows a sequence number higher than its owner has reached") \
	X(FOREIGN, "no-foreign-record", "every record in a view equals one that its owner had") \
	X(RECORD_BACK, "record-goes-back", "a view never goes back to an older record; a forgotten member returns with a newer record or, " \
	  "while it runs, with one signed since its start") \
	X(OF_RECORD, "status-of-record", "a member is shown as left or restarting exactly when its record has that state") \
	X(STATUS_BACK, "status-goes-back", "restarting ends only with a newer record; failed also with an answer; suspect also with " \
	  "the revocation of an accuser, or after 300 s") \
	X(LEAVE, "leave-is-final", "a member that left returns only in a later epoch") \
	X(EVENTS, "events-follow-view", "the events are enough to reconstruct the members and their states") \
	X(MIRROR, "events-follow-services", "a list built from service events equals the table") \
	X(REVOKED, "revoked-is-gone", "a host never lists a member again after reporting it as revoked") \
	X(DELETED, "nothing-deleted-returns", "a host never lists a record again that it removed " \
	  "after its owner deleted it") \
	X(QUARANTINE, "quarantine-is-silent", "a quarantined member causes no events but the start and end of its quarantine") \
	X(EVIDENCE, "two-pieces-convict", "failed needs two pieces of evidence, or an overdue announced restart") \
	X(DETECTED, "failure-is-detected", "a connected host lists no member as alive or suspect that has been down for the bound B") \
	X(REVIVED, "return-is-detected", "a host lists no member as failed, silent or unconfirmed that it could reach for the bound B") \
	X(OWN_STATUS, "own-status", "a node considers itself alive until it announces its departure") \
	X(ONE_CLUSTER, "common-seed-one-cluster", "after 30 s without faults, a host and the running host at its seed address know each other") \
	X(DELIVERY, "user-events-in-order", "a host delivers an origin's events in order, once, unchanged and not expired early, and reports each gap") \
	X(CAUGHT_UP, "user-events-arrive", "after 60 s without faults, a host has come as far in an origin's events as any other") \
	X(CEILING, "detection-has-a-ceiling", "while its datagrams are late or lost, a host sends at most 64 KB/s for failure detection, " \
	  "and 8 KB/s under lasting loss") \
	X(RECOVERY, "traffic-returns-to-rest", "after the last fault and the time for recovery, a host sends at most 2 KB/s and its answers are complete") \
	X(CALM, "answers-are-calm", "while conditions stay the same, an instance enters or leaves a host's answers at most 8 times in ten minutes") \
	X(TRUTHFUL, "ready-answers-are-true", "a ready, connected host neither denies a long-running instance nor keeps a long-deleted one") \
	X(READY, "valid-host-becomes-ready", "a valid, connected host becomes ready") \
	X(KEY_SECRET, "revoked-gets-no-key", "a host never has a cluster key made after its revocation") \
	X(KEY_FORWARD, "keys-move-forward", "a host never returns to an older cluster key") \
	X(KEY_CONTACT, "rotation-fails-nobody", "a host accepts the keys of members one step away, " \
	  "and confirms only stored steps") \
	X(COUNTS, "counts-agree", "the counts of a view match its member list") \
	X(REBROADCASTS, "rebroadcasts-bounded", "records gossiped: 4 ln(n + 1), and 1.5 ln(n + 1) + 9, for each one accepted or signed") \
	X(QUEUES, "queues-in-bounds", "gossip queue, streams and members stay inside their bounds") \
	X(MEMORY, "memory-in-bounds", "the heap grows with members, streams and user events only")
enum checker_invariant {
#define X(upper, name, help) CHECKER_##upper,
	CHECKER_INVARIANTS(X)
#undef X
	CHECKER_COUNT
};
const char *checker_name(enum checker_invariant i);

/* An invariant is broken at `host`. If it returns, the checker goes on. */
typedef void checker_fail_fn(void *ctx, uint32_t host, enum checker_invariant broken,
			     const char *text);

struct checker;

/* For this many hosts; ends the program without memory. */
struct checker *checker_new(uint32_t hosts, checker_fail_fn *fail, void *ctx);
void checker_free(struct checker **k);

/* The wall clock of the host is off by so much that it takes good records for expired ones: in this
 * life it may forget what it had buried. */
void checker_clock_off(struct checker *k, uint32_t host);
/* The host lies: its records are its own affair. What is shown of the others is judged as before; what it
 * shows itself is not to be told from now on. */
void checker_insider(struct checker *k, uint32_t host);
/* A process of the host starts from this epoch on its disk. */
void checker_begin(struct checker *k, uint32_t host, uint32_t disk_epoch);
/* Its disk holds this epoch, and the process is told so now. */
void checker_durable(struct checker *k, uint32_t host, uint32_t epoch);
/* Its process has ended, at this time of the run. */
void checker_end(struct checker *k, uint32_t host, kith_us run_now);
/* What it shows of itself, after every single input: no own record may be missed. */
void checker_own(struct checker *k, uint32_t host, const struct kith_member *self);
/* Call it before checker_own() if one input caused a refutation and then another record. The
 * refutation has the former content. */
void checker_refuted(struct checker *k, uint32_t host);
/* An event about member `who`, in the order in which they come out. */
void checker_event(struct checker *k, uint32_t host, uint32_t who, const struct kith_event *e);

/* A walk over its members: all events before it have been told. `full`: contents are compared
 * although the number did not change. `now` is of the node's own clock, `run_now` the run's. A member
 * that is none of the hosts is counted only. */
void checker_walk(struct checker *k, uint32_t host, kith_us now, kith_us run_now,
		  const struct kith_stats *s, bool full);
void checker_member(struct checker *k, uint32_t host, uint32_t who, const struct kith_member *m);
void checker_walked(struct checker *k, uint32_t host, const struct kith_view *v);

/* `host` has the address of `seed` among its seeds. Both have run for calm_us without any fault. */
void checker_seed(struct checker *k, uint32_t host, uint32_t seed, kith_us calm_us);

enum checker_reach {
	CHECKER_UNSURE, /* either verdict may be right, or the host is in no state to judge */
	CHECKER_DOWN,
	CHECKER_REACHABLE
};
struct checker_truth {
	enum checker_reach reach;
	kith_us now; /* of the run */
	kith_us bound_us;
};
/* Compares a member's status at `host` with the truth. The bound counts from the last call that
 * found it right, or another truth; its highest value since then applies. */
void checker_verdict(struct checker *k, uint32_t host, uint32_t who, const struct kith_member *m,
		     const struct checker_truth *truth);

/* Bounds, after every step. heap_bytes: 0 where it is not counted. */
void checker_bounds(struct checker *k, uint32_t host, const struct kith_stats *s,
		    const struct kith_view *v, size_t heap_bytes);

#endif
