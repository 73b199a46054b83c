/* SPDX-License-Identifier: ISC */
/*
 * core/transport/crossing.h: sends messages to one member of each far group (kith-protocol(7),
 * Crossing).
 *
 * A parcel holds the messages for one record or event, and core/transport/carrier.h decides which
 * parcels a node sends. A copy is repeated to other members until one acknowledges it. Its datagram
 * ends with an empty `put` for that purpose, which every release answers.
 *
 * The link may be thin, and all hosts of a zone may have news at once. The window of unacknowledged
 * datagrams therefore shrinks as soon as the round trip shows a queue, before probes are late.
 */
#ifndef KITH_CORE_CROSSING_H
#define KITH_CORE_CROSSING_H

#include "base/list.h"
#include "core/members/zone.h"
#include "core/runtime/bucket.h"
#include "wire/msg.h"
#include "wire/record_id.h"

/* In the order of sending. */
enum kith_parcel_priority {
	KITH_PARCEL_CONTROL, /* all records but services; they do not wait for the window */
	KITH_PARCEL_BAD_NEWS,
	KITH_PARCEL_BULK, /* other services, and events */
	KITH_PARCEL_PRIORITIES
};

struct kith_parcel_terms {
	enum kith_parcel_priority priority;
	bool is_copy;  /* else an announcement, which is sent once and waits until a backlog has
			  passed */
	bool is_spare; /* a backlog drops it instead */
	kith_us delay_us, life_us;
	bool omits[KITH_GROUPS]; /* by group */
};

/* The announcement of the zone's last service or event. */
struct kith_reminder {
	kith_us noted_at;
	size_t len; /* 0: none */
	uint8_t blob[KITH_RECORD_ID_MAX];
};

struct kith_crossing {
	struct kith_link parcels[KITH_PARCEL_PRIORITIES]; /* owned; oldest first */
	uint32_t count;
	bool is_introduced; /* a parcel has had the local member record */
	struct kith_send_window *windows[KITH_GROUPS]; /* owned; NULL before the first parcel */
	/* When a thin link would have carried the recent news of other members, up to each
	 * priority. */
	kith_us drained_at[KITH_PARCEL_PRIORITIES];
	struct kith_bucket backups; /* of services, except bad news */
	struct kith_reminder last_service, last_event;
	struct kith_timer timer;
};

[[nodiscard]] bool kith_crossing_init(struct kith_node *n);
void kith_crossing_fini(struct kith_node *n);
/* Queues messages that fit one datagram together. Without room or memory, it leaves them to the
 * repair. */
void kith_crossing_add(struct kith_node *n, const struct kith_parcel_terms *terms,
		       const struct kith_msg *messages, size_t count);
/* Counts a service record or an event of another member, which has to cross the links too. */
void kith_crossing_note_load(struct kith_node *n, enum kith_parcel_priority priority, size_t bytes);
/* Returns how long a thin link still needs for those, or 0 if they are few. */
kith_us kith_crossing_backlog_us(const struct kith_node *n);
void kith_crossing_on_got(struct kith_node *n, const struct kith_peer *from, uint32_t put_id);

#endif
