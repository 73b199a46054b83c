/* SPDX-License-Identifier: ISC */
/*
 * core/runtime/limits.h: every bound and every rate of the core, with its reason. Whatever a peer can make
 * grow ends at a number in this file (4-security.md §5.15).
 */
#ifndef KITH_CORE_LIMITS_H
#define KITH_CORE_LIMITS_H

#include "base/lifetime.h"
#include <kith/trust.h>

enum {
	/* Members of one node's table; a joiner above it is refused and counted. */
	KITH_MEMBERS_DEFAULT = 16384,
	KITH_MEMBERS_MAX = 1 << 20,
	/* Tombs of forgotten members, 48 bytes each. */
	KITH_TOMBS_MAX = 65536,
	/* Revocations held, some 300 bytes each with their record: an even share of so many for each
	 * configured authority; a delegated one gets KITH_REVOCATIONS_VOUCHED, while fewer than twice
	 * KITH_REVOCATIONS_MAX are stored in all. */
	KITH_REVOCATIONS_MAX = 4096,
	KITH_REVOCATIONS_VOUCHED = 256,
	/* Authorities and tickets that count, 300 bytes each; below one that is not configured nor may do
	 * as much, itself included, so that it can not take the place of others, and so many are left to
	 * who is configured; and how far from that one. */
	KITH_TRUSTED_MAX = 128,
	KITH_TRUSTED_BRANCH = 16,
	/* So many are listed, with those that are retired: each may be there twice, since an heir vouches
	 * for all before the one that it follows is retired. */
	KITH_TRUSTED_PATHS = 2 * KITH_TRUSTED_MAX + KITH_TRUSTED_BRANCH,
	KITH_TRUSTED_DEPTH = KITH_VOUCHINGS_MAX,
	/* Records of services that a member may have at once, each a service or a part of one, and those
	 * that it had before and that are kept as deleted, so that an older word of them counts for
	 * nothing; and of all members, 128 MiB, besides what each has deleted, or offered before it started
	 * anew. Those told in parts are held whole as well, so many of others, 9 KiB at most each. */
	KITH_SERVICES_PER_OWNER = 512,
	KITH_SERVICES_DELETED = 512,
	KITH_SERVICES_MAX = 131072,
	KITH_SERVICES_WHOLE = 8192,
	/* Records of services that a member signs: in a second, and at once; and of one of them, so that
	 * one that flips does not keep all others busy. */
	KITH_SERVICE_RATE = 10,
	KITH_SERVICE_BURST = KITH_SERVICES_PER_OWNER,
	KITH_SERVICE_EACH_RATE = 1,
	KITH_SERVICE_EACH_BURST = 4,
	/* The burst that receivers accept, in every release. Bad news (core/local/offer.h) may use all of
	 * it but three seconds' worth, because delayed records arrive closer together. */
	KITH_SERVICE_ACCEPTED_BURST = 2 * KITH_SERVICE_BURST,
	KITH_SERVICE_URGENT_BURST = KITH_SERVICE_ACCEPTED_BURST - 3 * KITH_SERVICE_RATE,
	/* Suspicions kept per target: one above the largest need of 3. */
	KITH_SUSPICIONS_PER_TARGET = 4,
	/* Suspicions by one member of those that are up: it can not fill the gossip queue alone. */
	KITH_SUSPICIONS_PER_SUSPECTOR = 128,
	/* Members whose keys are kept, those talked with last, 140 bytes each: the next packet to or from
	 * another one costs a key agreement. */
	KITH_KEYS_KEPT = 512,
	/* Evidence entries kept per member for `kith why`. */
	KITH_WHY_KEPT = 32,
	/* Flaps, in thousandths of a return: what one costs, and above which a member is quarantined. */
	KITH_FLAP_RETURN = 1000,
	KITH_FLAP_QUARANTINE = 3000,
	/* Members that fail, or return, within this time of each other do so together. */
	KITH_FLAP_TOGETHER_PERIODS = 10,
	/* A report that the local node is quarantined lasts this many periods, unless it is repeated. */
	KITH_FEEDBACK_PERIODS = 30,
	KITH_SYMPTOMS_MAX = 16,
	/* Refutations in a row that make a member a disputed one; and how many S it is then left alone. */
	KITH_DISPUTED = 2,
	KITH_DISPUTE_WAIT = 4,
	/* Own rounds that failed, after which it is said in any case: also by who is no observer, and if no
	 * helper confirms it. */
	KITH_DISPUTE_ROUNDS = 3,
	/* Once in so many periods, one of the dead is called by TCP, and gets an introduction even if
	 * the budget has no room for extras. */
	KITH_DEAD_DIAL = 8,
	/* Members that ping one failed member in two periods, on average. */
	KITH_DEAD_PINGERS = 4,
	/* Members whose final probe carries the suspicions, on average: enough at 80 % loss. */
	KITH_FINAL_NOTICES = 32,
	/* Members that a search probes for each that it finds unreachable, or behind a relay. */
	KITH_SEARCH_FANOUT = 4,
	KITH_SEARCH_RELAYED_FANOUT = 64,
	/* Above this many near or far members, a node that is cut off always searches among them. */
	KITH_SEARCH_MEMBERS = 32,
	/* A search ends after this long without a finding. */
	KITH_SEARCH_PERIODS = 16,
	/* Rounds under way, each with one TCP connection at most. One is usual; a mass failure needs
	 * one or two of half a second for each member. */
	KITH_ROUNDS_MAX = 256,
	/* Datagrams in a request of verdict repair, and in each half of a reply; 280 members each. */
	KITH_VERDICT_PAGES = 4,
	/* The longest gap between two exchanges that compare the same two verdict digests. */
	KITH_VERDICT_REPEAT_PERIODS = 8,
	/* Probes that a batch of hints starts with, and hints that wait, of each kind. */
	KITH_HINT_PROBES = 4,
	KITH_HINTS_WAITING = 2048,
	/* After so many members changed in quick succession, gossip is congested. For some periods the
	 * node then compares verdicts several times a period. */
	KITH_HURRY_CHANGES = 8,
	KITH_HURRY_PERIODS = 3,
	KITH_HURRY_PROBES = 5,
	/* Relays under way that we carry for others; each lasts a second, or the target's Td. */
	KITH_RELAYS_MAX = 256,
	/* Pings of the host under way, and begun in a second: each takes a token of what its helper
	 * carries for us (20 a second), which rounds need as well. */
	KITH_PINGS_MAX = 8,
	KITH_PINGS_RATE = 5,
	/* Blob of a relayed packet (4-security.md §5.11). */
	KITH_RELAY_BLOB_MAX = 256,
	/* Seeds told by the host, and some of the addresses where others were before a restart. */
	KITH_SEEDS_MAX = 64,
	KITH_HINTS_MAX = 16,
	/* Lost addresses: a round of them takes about half an hour. One is dropped after so many
	 * consecutive answers from a stranger. */
	KITH_LOST_MAX = 32,
	KITH_LOST_REBUFFS = 3,
	/* Members that take part in one sweep of the seeds, on average: about one dial a second for each
	 * seed that is not a member, at any cluster size. An alias is dialled in one sweep of four. */
	KITH_RESEEDERS = 8,
	KITH_RESEED_ALIAS_ODDS = 4,
	/* How often noise is told, besides what is told lazily: it convicts, and acquits. */
	KITH_NOISE_SENDS = 3,
	/* Records waiting in the gossip queue. */
	KITH_GOSSIP_MAX = 16384,
	/* Those of the lazy lane: some seconds of gossip. */
	KITH_GOSSIP_LAZY_MAX = 128,
	/* So many acks in a row with the local digest end the catching up. */
	KITH_AGREED = 4,
	/* TCP connections in all, and those of which nobody has proven who it is. */
	KITH_STREAMS_MAX = 1024,
	KITH_STREAMS_UNPROVEN_MAX = 256,
	KITH_STREAMS_PER_SOURCE = 64,
	/* Proven ones of one member: it may have lost some without saying so, but not a thousand. */
	KITH_STREAMS_PER_PEER = 4,
	/* Syncs that we answer at once; further joiners hear `busy` and the names of others. */
	KITH_SYNCS_MAX = 8,
	/* A crowd of ten thousand has been let in by then. */
	KITH_DIAL_CROWD_TRIES = 30,
	/* Signatures in one frame, of certificates and records: they are checked in one go, in 3 ms or
	 * so, and no probe is answered meanwhile. */
	KITH_FRAME_SIGNATURES = 64,
	/* Sent frames have fewer, so that a receiver with 1% of a core is not deaf for half a second. */
	KITH_FRAME_SIGNATURES_SENT = 20,
	/* Signatures that one member has us check in synchronisations: all that there is at once, and then
	 * so many in a second, a hundredth of a core. */
	KITH_SYNCED_RATE = 200,
	KITH_SYNCED_BURST = 2 * KITH_SERVICES_MAX,
	/* Unchecked records, of all streams together. 10,000 members with 100,000 instances take half. */
	KITH_READ_AHEAD_BYTES = 48 << 20,
	/* Others that a busy seed names. */
	KITH_BUSY_NAMES = 8,
	/* m1 nonces remembered against replay. */
	KITH_M1_KEPT = 4096,
	/* Bytes written to a stream past a missing WRITABLE. */
	KITH_STREAM_AHEAD = 64 * 1024,
	/* Distinct members to synchronise with before a join is complete: one alone could lie. */
	KITH_JOIN_PARTNERS = 3,
	/* Confirmations that a leave waits for. */
	KITH_LEAVE_CONFIRMS = 3,
	/* Observers of a member: those who are told a suspicion at once. */
	KITH_OBSERVERS = 4,
	/* A stalled member is not reported for this long: the most that keeps its failure below 15 s. */
	KITH_GRACE_PERIODS = 12,
	/* A report of silence calls for a probe this long: beyond the failure of a stalled member. */
	KITH_REPORT_PERIODS = 16,
	/* Peers that a node relays a stall report to. It relays one for each member in so many periods;
	 * and in all, so many a second and at once. */
	KITH_STALL_FANOUT = 6,
	KITH_STALL_REPEAT_PERIODS = 3,
	KITH_STALL_RATE = 2,
	KITH_STALL_BURST = 16,
	KITH_STALL_RELAYS = 10, /* of one report, in a row */
	/* Failed rounds in a row that make a restarting member silent. At 5 % loss, six connections get
	 * no refusal once in a million times. */
	KITH_RESTART_MISSES = 3,
	/* Periods between the probes of a far member that restarts: one more for so many members, up to
	 * a number that still finds a dead host within ten periods. */
	KITH_RESTART_TURN_MEMBERS = 50,
	KITH_RESTART_TURNS = 6,
	/* Silences that a member may end by answering, each within KITH_SILENCE_MEMORY of the last,
	 * before its silence shows only after a delay; and the longest such delay. */
	KITH_SILENCE_ALARMS = 2,
	KITH_SILENCE_DELAY_PERIODS = 40,
	/* Failed direct rounds in a row that make a member silent although relays reach it. */
	KITH_DIRECT_MISSES = 4,
	/* Idle connections that a node accepts: one is usual, more while views differ. */
	KITH_IDLE_ACCEPTED = 3,
	/* The first observer must stay the same for this long before it is dialled. Each further dial
	 * waits four times as long, up to the second value. */
	KITH_IDLE_SETTLE_PERIODS = 2,
	KITH_IDLE_BACKOFF_PERIODS = 2048,
	/* Peers per gossip tick, and per relay on receipt. */
	KITH_GOSSIP_FANOUT = 3,
	/* Records that wait for the tree, and its datagrams a second. Any more are only announced. */
	KITH_TREE_PENDING = 64,
	KITH_TREE_RATE = 200,
	/* Zones that are groups of their own, and the members that one needs for that. A small group saves
	 * few copies, so it is one only among few groups. */
	KITH_ZONE_GROUPS = 64,
	KITH_ZONE_SMALL_GROUPS = 10,
	KITH_ZONE_LEAST = 2,
	/* The members of a circle: fewer would lack observers, and can all be silent by chance. */
	KITH_ZONE_WATCHFUL = 4,
	/* Observers in a member's zone; the others see what a zone can not: a cut around it. */
	KITH_OBSERVERS_NEAR = 3,
	/* Every eighth probe leaves the circle. */
	KITH_ZONE_PROBE_FAR = 8,
	/* Members of a zone that announce the news of each origin there to the far groups; and the groups
	 * to which a third zone announces it, on average at most. */
	KITH_ZONE_BACKUPS = 3,
	KITH_ZONE_DETOURS = 4,
	/* Members of a zone that synchronise with other zones, and how long their turn lasts. */
	KITH_ZONE_REPAIRERS = 3,
	KITH_ZONE_REPAIR_TURN_S = 32,
	/* A responder refuses further callers, because each deferred sync holds a connection. */
	KITH_DEFERRED_MAX = 64,
	/* Records and events that wait for far groups, 1.3 KB at most each. Each priority leaves some
	 * places to those above it. */
	KITH_PARCELS_MAX = 2048,
	KITH_PARCELS_RESERVED = 256,
	/* Further members of a zone that are probed when one there does not answer. */
	KITH_ZONE_CONFIRMS = 2,
	/* Names of newest records in an ack whose root differs. */
	KITH_NAMES_MAX = 8,
	/* Bytes of the output queue that the host has not collected; datagrams above are dropped. */
	KITH_OUT_MAX = 16 * 1024 * 1024,
	/* Bad signatures delivered within ten minutes before a peer's gossip is ignored for as long:
	 * honest members verify before they relay, so one may be a bit flip, three are not. */
	KITH_BAD_SIGNATURES = 3,
	/* New identities a second that one peer may bring outside a synchronisation. */
	KITH_NEWCOMERS = 50,
	/* Source buckets of introductions; sources share one on collision. */
	KITH_SOURCES = 4096,
	/* Round trips measured before they rule the time-outs. */
	KITH_RTT_SAMPLES = 16,
	/* A late answer holds the budget down for this long. Answers that are late together, from
	 * different members, are blamed on the path. */
	KITH_LATE_PERIODS = 4,
	/* An ack counts for this long after its round began: beyond the failure of a stalled member. */
	KITH_LATE_ACK_PERIODS = 16,
	/* The highest level of a path, at which its rates are highest; the seconds that a burst may
	 * take at the lowest rate; and the data after which a path is probed (core/members/budget.h). */
	KITH_BUDGET_LEVELS = 11,
	KITH_BUDGET_BURST_S = 8,
	KITH_BUDGET_SAMPLE_BYTES = 4096,
	/* The probes of members in use may overdraw their account by this much, for so long after the
	 * last probe of another member. */
	KITH_BUDGET_RESERVE_BYTES = 6000,
	KITH_BUDGET_RESERVE_TIME = 16 * KITH_SECOND,
	/* Loss counts as random up to this share of retried answers, which 45 % loss causes, if round
	 * trips have grown by less than KITH_QUEUE_MIN. It then leaves a path this level. */
	KITH_RANDOM_LOSS_PERCENT = 70,
	KITH_RANDOM_LOSS_LEVEL = 3,
	KITH_HEAVY_LOSS_PERCENT = 40, /* of slow answers */
	KITH_LIGHT_LOSS_PERCENT = 33, /* at 10 % loss, a fifth of the answers are slow */
	KITH_QUEUE_MIN = 2 * KITH_MS,
	/* Probes and relaying on all paths with this share of slow answers, which 30 % loss causes, share
	 * one rate. With its burst, that stays below 8 KB/s over 10 s. */
	KITH_CEILING_LOSS_PERCENT = 50,
	KITH_CEILING_BYTES_PER_S = 6000,
	KITH_CEILING_BURST = 3 * KITH_SECOND,
	/* With more suspects than this, rounds do without extras. */
	KITH_EXTRA_SUSPECTS = 3,
	/* IP and UDP or TCP headers, as the budget counts them. */
	KITH_UDP_HEADER_BYTES = 28,
	KITH_TCP_HEADER_BYTES = 60,
	/* Members whose clocks are kept, those heard last: a sample of any cluster. */
	KITH_CLOCKS_KEPT = 32,
	/* Of how many the median judges ours: two wrong ones do not move it. */
	KITH_CLOCKS_NEED = 5,
	/* Members whose clocks tell a host the time that has none: an odd number. */
	KITH_FLOOR_CLOCKS = 15,
	/* From so many on: one wrong one does not move their median. */
	KITH_FLOOR_NEED = 3,
	/* Apart from it by more is told, until it is less than half. */
	KITH_CLOCK_DIFFERS_S = 60,
	KITH_CLOCK_AGREES_S = 30,
	/* Rounds in a row, answered by TCP alone, after which our session is replaced. */
	KITH_ROTATE_DEAF = 3,
	/* Local health at its worst (Lifeguard §IV-A). */
	KITH_HEALTH_MAX = 8,
	/* Above this score, the node's own link or process is the likely fault. */
	KITH_HEALTH_GOOD = 2
};

/* Relays per wave of helpers: more while the network loses much (3-membership.md, Round). */
enum { KITH_HELPERS = 3, KITH_HELPERS_LOSSY = 5, KITH_HELPERS_MAX = 8 };
/* In both waves of a round, with the two who helped before. */
enum { KITH_HELPERS_ROUND = 2 * KITH_HELPERS_MAX + 2 };

#define KITH_SYMPTOM_LIFE (600 * KITH_SECOND)
#define KITH_SYMPTOM_DIAL_GAP (5 * KITH_SECOND) /* failed connections closer together count once */
/* Strangers can send as much as they like: of each reason to drop it one a minute is told. */
#define KITH_STRANGER_GAP (60 * KITH_SECOND)
#define KITH_DELEGATION_WAIT (10 * KITH_SECOND) /* until an unknown authority is reported */
#define KITH_RTT_UNKNOWN (2 * KITH_SECOND) /* to a zone without a sample: two satellite links */
#define KITH_RTT_MAX (5 * KITH_SECOND) /* a longer round trip counts as this: the handshake's limit */
/* The users of a reported far member probe it in turn, with this gap: about 1 Mbit/s in all. */
#define KITH_SPREAD_GAP (3 * KITH_MS)
#define KITH_SILENCE_MEMORY (600 * KITH_SECOND)
#define KITH_FAILURE_RECENT (600 * KITH_SECOND) /* an older failure is no sign of isolation */
#define KITH_OBITUARY_ALIVE (300 * KITH_SECOND) /* a suspicion's life while its target is alive */
#define KITH_PAUSE (500 * KITH_MS)           /* an input this late means that we were stopped */
#define KITH_INTRO_TIME (60 * KITH_SECOND)   /* introductions instead of data in a young session */
#define KITH_RELAY_KEPT (1 * KITH_SECOND)
#define KITH_PING_TIME (2 * KITH_SECOND)     /* a ping of the host is over */
#define KITH_PING_PROMPT (KITH_PING_TIME / 4) /* this round trip leaves time to repeat a lost SYN */
#define KITH_REFUTE_GAP (1 * KITH_SECOND)    /* own member records: one a second */
#define KITH_LONE_FIRST (30 * KITH_SECOND)   /* back-off of answers to a lone suspector */
#define KITH_LONE_MAX (3600 * KITH_SECOND)
#define KITH_JUMP_FIRST (10 * KITH_SECOND)   /* back-off of epochs, while two have our identity */
#define KITH_JUMP_MAX (600 * KITH_SECOND)
#define KITH_RIVAL_GAP (2 * KITH_SECOND)     /* between probes of the other process, at least */
#define KITH_DUPLICATE_LIFE (20 * KITH_SECOND) /* of KITH_SYMPTOM_DUPLICATE */
#define KITH_RENEW_ASK_S (60 * 86400) /* twice the first warning: by then all know a newer one */
#define KITH_RECORD_LIFE_S (72 * 3600)       /* own records expire after; refreshed each 24 h */
#define KITH_RECORD_FUTURE_S (96 * 3600)     /* accepted at most this far ahead */
/* A clock that is further ahead takes current records for expired, and one that is further behind takes
 * new ones for forged. Both have an hour of slack. */
#define KITH_RECORD_AHEAD_S (KITH_RECORD_LIFE_S - 24 * 3600 + KITH_RECORD_SLACK_S)
#define KITH_RECORD_BEHIND_S (KITH_RECORD_FUTURE_S - KITH_RECORD_LIFE_S + KITH_RECORD_SLACK_S)
#define KITH_CLOCK_FRESH (600 * KITH_SECOND) /* a clock heard before is not judged by */
#define KITH_CLOCK_WAIT (10 * KITH_SECOND)   /* apart for this long: told */
#define KITH_REFRESH (24 * 3600 * KITH_SECOND)
#define KITH_FORMER_TIME (180 * KITH_SECOND) /* our former session is answered to */
#define KITH_ROTATE_GAP (600 * KITH_SECOND)  /* between two sessions that evidence ends */
#define KITH_ROTATE_JUMP_MS 5000             /* a clock that was set by more is evidence */
#define KITH_SUSPICION_LIFE_S (96 * 3600)
#define KITH_LEAVE_TIME (3 * KITH_SECOND)
#define KITH_RESTART_MAX_S 300               /* an announced absence, seconds */
#define KITH_M1_TIME (3 * KITH_SECOND)       /* an accepted connection's first message */
#define KITH_HANDSHAKE_TIME (5 * KITH_SECOND)
#define KITH_SYNC_TIME (30 * KITH_SECOND)    /* without progress */
#define KITH_SYNC_TOTAL (300 * KITH_SECOND)  /* with it: a trickle does not hold a place for ever */
#define KITH_DIAL_FIRST (500 * KITH_MS)      /* back-off of seeds, doubling with jitter */
#define KITH_DIAL_MAX (20 * KITH_SECOND)     /* with KITH_HANDSHAKE_TIME, below 30 s */
#define KITH_DIAL_STAGGER (100 * KITH_MS)    /* between groups of new seeds */
#define KITH_RESEED_GAP (10 * KITH_SECOND)   /* between two sweeps of the seeds, at most */
#define KITH_LOST_TIME (30 * 86400 * KITH_SECOND) /* a lost address is dialled for this long */
#define KITH_DIAL_BUSY (4 * KITH_SECOND)     /* the most for one that is there */
#define KITH_DIAL_CROWD (1 * KITH_SECOND)    /* and until we have joined, KITH_DIAL_CROWD_TRIES times */
#define KITH_PARTNER_FIRST (100 * KITH_MS)   /* back-off of partners, who name others when busy */
#define KITH_NAMES_GAP (1 * KITH_SECOND)     /* between two lists of names to one member */
#define KITH_SYNC_GAP (10 * KITH_SECOND)     /* between two syncs that we start, at most */
#define KITH_SYNC_GAP_USUAL (1 * KITH_SECOND) /* once a root was equal */
#define KITH_SYNC_GAP_NEW (200 * KITH_MS)    /* and while they bring much */
#define KITH_UNDER_WAY (500 * KITH_MS)       /* roots that differ for longer mean more than news */
#define KITH_CONVICTED (600 * KITH_SECOND)   /* gossip of a deliverer of forgeries is ignored */
#define KITH_FLAP_HALF_LIFE (600 * KITH_SECOND)
/* A quarantine ends after this long without a return. It doubles if the last one is remembered. */
#define KITH_QUARANTINE_FIRST (300 * KITH_SECOND)
#define KITH_QUARANTINE_MAX (1800 * KITH_SECOND)
#define KITH_QUARANTINE_MEMORY (3600 * KITH_SECOND)
#define KITH_FLAP_REJOINED (60 * KITH_SECOND) /* who is back so soon after a cut was cut off */
/* What a member offered in its life before counts so long, or until it says otherwise in this one; what it
 * deleted is remembered at least so long, and then by its inventory (core/services/inventory.h). */
#define KITH_SERVICE_FORMER (30 * KITH_SECOND)
#define KITH_SERVICE_RETRACTED (1 * KITH_SECOND) /* instead, if the member has retracted them all */
#define KITH_SERVICE_BURIED (3600 * KITH_SECOND)
/* An owner signs its inventory this long after a deletion, or at once after this many. */
#define KITH_INVENTORY_DELAY (KITH_SERVICE_BURIED - 300 * KITH_SECOND)
#define KITH_INVENTORY_DELETIONS (KITH_SERVICES_DELETED * 3 / 4)
/* Each signature moves a record's next turn in a backlog back by so much, up to the maximum. */
#define KITH_SERVICE_SETBACK (30 * KITH_SECOND)
#define KITH_SERVICE_SETBACK_MAX (120 * KITH_SECOND)
#define KITH_EPHEMERAL_LISTED (600 * KITH_SECOND) /* after it failed or left */
/* From this age on, a ticket's host is no longer ephemeral. Its first daily record comes later. */
#define KITH_ESTABLISHED (KITH_REFRESH * 2 / 3)
/* Who rested on a retired authority that has an heir may rest on that one, by words that were told before
 * but come after: they have so long, and more while we know that we lack something. */
#define KITH_HEIR_WAIT (5 * KITH_SECOND)
#define KITH_HEIR_WAIT_MAX (60 * KITH_SECOND)
/* Between two looks at the certificates of all members, some 3 ms at ten thousand: an authority can say the
 * same again and again, each time for longer. */
#define KITH_EXPEL_GAP (100 * KITH_MS)
#define KITH_WORDS_DOUBT (24 * 3600 * KITH_SECOND) /* after our clock jumped ahead */
#define KITH_SWEEP (60 * KITH_SECOND)        /* reaping and expiry are looked for this often */

/* Overload; see core/runtime/load.h. A busy but healthy host runs its timers a few milliseconds late. */
#define KITH_LAG_MIN (40 * KITH_MS)
#define KITH_LAG_MAX (4 * KITH_SECOND)
/* A scheduler favours idle processes, so the busiest member lags far more than its observers. */
#define KITH_LAG_ALLOWANCE (20 * KITH_SECOND)
#define KITH_LAG_SEVERE_HOLD (5 * KITH_SECOND)
enum {
	/* Lateness counts for this many probe periods, each of which has at least one timer. */
	KITH_LAG_PERIODS = 2,
	/* Gossip rounds that an overloaded node may send at once, so that a single change stays fast. */
	KITH_LAG_GOSSIP_BURST = 3,
	/* An overloaded node waits up to this many times its lag before it starts a sync. */
	KITH_LAG_SYNC_FACTOR = 8,
	/* Joins that a node gossips: per second, and at once. */
	KITH_JOIN_GOSSIP_RATE = 8,
	KITH_JOIN_GOSSIP_BURST = 8,
	/* Up to this size it gossips all joins, which is cheap and faster than syncs. */
	KITH_JOIN_GOSSIP_MEMBERS = 32,
};

enum { KITH_MID_NIBBLES = 32 };

#endif
