/* SPDX-License-Identifier: ISC */
/*
 * core/broadcast/journal.h: the stored events.
 *
 * A log holds the events of one origin and epoch. An event waits there until its predecessors have
 * arrived or are given up. It is then delivered: it gets an index in the journal, which the host
 * reads. A log always keeps its last delivered event, as signed proof of its length. It also
 * keeps the origin's certificate, so it can outlive the origin's membership.
 */
#ifndef KITH_CORE_BROADCAST_JOURNAL_H
#define KITH_CORE_BROADCAST_JOURNAL_H

#include "core/broadcast/layer.h"
#include "seal/session.h"

struct kith_event_log {
	struct kith_mid origin;
	uint32_t epoch;
	struct kith_cert_fact *certificate; /* owned reference */
	struct kith_pointers events;	    /* owns struct kith_stored_event; by seq */
	uint32_t delivered;		    /* the highest delivered seq */
	uint32_t waiting;		    /* events above it */
	uint32_t confirmed;		    /* local events: another member has them up to here */
	uint32_t digest;		    /* 0: the log is not advertised */
	struct kith_bucket event_rate, query_rate;
	struct kith_window queries; /* against replay */

	struct {
		struct kith_link link;
		uint32_t claimed; /* a seq that `source` reported; unverified */
		struct kith_mid source, asked;
		uint32_t from_seq;	 /* of the last request */
		uint32_t tries, denials; /* for that seq */
		kith_us retry_at;
	} fetch;
};

struct kith_stored_event {
	struct kith_event_log *log;
	uint64_t index;		       /* 0 while it waits */
	struct kith_envelope envelope; /* points into raw */
	kith_us sent;	      /* by the reported age, which is all that other members get */
	kith_us sent_checked; /* no later than the signed time allows; for the host only */
	uint32_t lost;
	uint32_t from_slot; /* the member that delivered it */
	bool is_news;	    /* to be forwarded */
	size_t len;
	uint8_t raw[] __attribute__((counted_by(len)));
};

static inline uint32_t kith_event_range(const struct kith_mid *origin)
{
	return origin->b[0] / (256 / KITH_EVENT_RANGES);
}

struct kith_event_log *kith_journal_find(const struct kith_node *n, const struct kith_mid *origin,
					 uint32_t epoch);
/* Returns the certificate of a member, or the latest stored one of another origin; or NULL. */
struct kith_cert_fact *kith_journal_certificate(const struct kith_node *n,
						const struct kith_mid *origin);
/* Returns whether members exchange this origin's events: it is listed, or its certificate is valid. */
bool kith_journal_is_shared(const struct kith_node *n, const struct kith_cert_fact *origin);
/* Returns whether the bounds allow a new log. */
bool kith_journal_admits(const struct kith_node *n, const struct kith_mid *origin, uint32_t epoch);
/* Finds or creates a log. Returns NULL if the bounds or the memory do not allow it. */
struct kith_event_log *kith_journal_open(struct kith_node *n, struct kith_cert_fact *origin,
					 uint32_t epoch);
/* Return the first event of the log from `seq` on, and of the journal above `index`; or NULL. */
struct kith_stored_event *kith_journal_from(const struct kith_event_log *log, uint32_t seq);
struct kith_stored_event *kith_journal_after(const struct kith_node *n, uint64_t index);
/* Returns whether the log lacks this event and has room for it. */
bool kith_journal_wants(const struct kith_node *n, const struct kith_event_log *log, uint32_t seq);
/* Adds a wanted, verified event as waiting. Returns NULL without memory. */
struct kith_stored_event *kith_journal_add(struct kith_node *n, struct kith_event_log *log,
					   struct kith_bytes raw, kith_us age);
/* Delivers waiting events up to the next gap, and schedules their forwarding. With `skip`, gives up
 * the first gap. */
void kith_journal_deliver(struct kith_node *n, struct kith_event_log *log, bool skip);
void kith_journal_describe(const struct kith_node *n, const struct kith_stored_event *e,
			   struct kith_broadcast *out);
/* Makes the message for an event. `asked_seq` is 0 unless it answers a fetch. */
void kith_journal_message(const struct kith_node *n, const struct kith_stored_event *e,
			  uint32_t asked_seq, struct kith_msg *m);
/* Removes expired events and obsolete logs. */
void kith_journal_sweep(struct kith_node *n);
void kith_journal_fini(struct kith_node *n);

#endif
