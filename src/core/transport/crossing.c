/* SPDX-License-Identifier: ISC */
#include "core/transport/crossing.h"

#include "base/mem.h"
#include "core/members/peer.h"
#include "core/members/trace.h"
#include "core/runtime/state.h"
#include "core/transport/packet.h"
#include "core/trust/self.h"
#include <string.h>

enum {
	WINDOW_FIRST = 4,
	WINDOW_MAX = 56,
	FLIGHTS = 64, /* the rest is for control parcels */
	PUT_BYTES = 7,
	THIN_BYTES_PER_S = 50000, /* of records: with their headers, about half of 1 Mbit/s */
	HOLD_ROUND_TRIPS = 24,
	PAUSE_QUEUES = 8,
	BACKOFFS_MAX = 4
};
/* The state of a parcel for one group is one of these, or the index of its flight. */
enum { WAITING = FLIGHTS, DONE };

static const kith_us queue_target_us = 25 * KITH_MS, blocked_retry_us = 50 * KITH_MS;
static const kith_us jitter_max_us = 100 * KITH_MS, thin_datagram_us = 10 * KITH_MS;
static const kith_us burst_timeout_us = KITH_SECOND; /* as in RFC 6298 §2.4 */
static const kith_us backlog_free_us = 80 * KITH_MS, backlog_max_us = 4 * KITH_SECOND;

struct parcel {
	struct kith_link link;
	kith_us queued_at, due_at, expires_at;
	bool is_copy, is_spare;
	uint8_t states[KITH_GROUPS];
	size_t len;
	uint8_t messages[] __attribute__((counted_by(len)));
};

/* An unacknowledged datagram. */
struct flight {
	uint32_t put_id; /* 0: unused */
	uint32_t to_slot;
	kith_us sent_at, lost_at;
	bool is_of_burst;
};

struct kith_send_window {
	struct kith_mid
		receiver; /* stays for a second of a burst, so that its events arrive in order */
	struct flight flights[FLIGHTS];
	uint32_t flying, size, losses; /* losses: in a row */
	kith_us least_rtt_us;	       /* of this burst */
	kith_us jitter_us;	       /* of the path before this burst */
	bool is_clear;		       /* the last acknowledgement of this burst met no queue */
	kith_us picked_at, shrunk_at, paused_until;
	kith_us busy_until; /* a service or an event after this time begins a new burst */
};

static struct parcel *parcel_of(struct kith_link *link)
{
	return KITH_CONTAINER(link, struct parcel, link);
}

static void drop(struct kith_node *n, struct parcel *p)
{
	kith_list_remove(&p->link);
	kith_mem_free(&n->alloc, p);
	n->crossing->count--;
}

static void wake_at(struct kith_node *n, kith_us at)
{
	kith_timer_set_earlier(n, &n->crossing->timer, at);
}

bool kith_crossing_init(struct kith_node *n)
{
	for (int i = 0; i < KITH_PARCEL_PRIORITIES; i++)
		kith_list_init(&n->crossing->parcels[i]);
	return kith_timer_init(n, &n->crossing->timer, KITH_TIMER_CROSSING, NULL);
}

void kith_crossing_fini(struct kith_node *n)
{
	struct kith_crossing *x = n->crossing;

	for (int i = 0; x->count > 0; i++)
		while (!kith_list_is_empty(&x->parcels[i]))
			drop(n, parcel_of(x->parcels[i].next));
	for (int group = 0; group < KITH_GROUPS; group++)
		kith_mem_free(&n->alloc, x->windows[group]);
	kith_timer_fini(n, &x->timer);
}

void kith_crossing_add(struct kith_node *n, const struct kith_parcel_terms *terms,
		       const struct kith_msg *messages, size_t count)
{
	const uint32_t most = KITH_PARCELS_MAX - (uint32_t)terms->priority * KITH_PARCELS_RESERVED;
	uint8_t encoded[KITH_DATA_PLAIN_MAX];
	struct parcel *p;
	size_t len = 0;

	for (size_t i = 0; i < count; i++)
		if (!kith_msg_write(&messages[i], encoded, sizeof(encoded), &len))
			return;
	if (!kith_within(n, KITH_LIMITED_CROSSING, n->crossing->count < most))
		return;
	p = kith_mem_new(&n->alloc, 1, sizeof(*p) + len);
	if (p == NULL)
		return;
	p->queued_at = n->now;
	p->due_at = n->now + terms->delay_us;
	p->expires_at = n->now + terms->life_us;
	p->is_copy = terms->is_copy;
	p->is_spare = terms->is_spare;
	p->len = len;
	memcpy(p->messages, encoded, len);
	for (int group = 0; group < KITH_GROUPS; group++)
		p->states[group] = terms->omits[group] ? DONE : WAITING;
	kith_list_append(&n->crossing->parcels[terms->priority], &p->link);
	n->crossing->count++;
	wake_at(n, p->due_at);
}

/* --- the news of other members ---------------------------------------------------------------- */

void kith_crossing_note_load(struct kith_node *n, enum kith_parcel_priority priority, size_t bytes)
{
	const kith_us takes_us = (kith_us)bytes * KITH_SECOND / THIN_BYTES_PER_S;
	kith_us *at = n->crossing->drained_at;

	for (; priority != KITH_PARCEL_CONTROL && priority < KITH_PARCEL_PRIORITIES; priority++)
		at[priority] = kith_us_min(kith_us_max(at[priority], n->now) + takes_us,
					   n->now + backlog_max_us);
}

static kith_us backlog_of_us(const struct kith_node *n, int priority)
{
	return kith_us_max(0, n->crossing->drained_at[priority] - n->now - backlog_free_us);
}

kith_us kith_crossing_backlog_us(const struct kith_node *n)
{
	return backlog_of_us(n, KITH_PARCEL_BULK);
}

/* Returns this node's moment within a time that the members of its zone share. */
static kith_us own_turn_us(const struct kith_node *n, kith_us shared_us)
{
	return shared_us * n->own->peer->record->mid.b[2] / UINT8_MAX;
}

/* --- the window ------------------------------------------------------------------------------- */

static void end_flight(struct kith_node *n, int group, int flight, uint8_t state)
{
	struct kith_crossing *x = n->crossing;

	x->windows[group]->flights[flight].put_id = 0;
	x->windows[group]->flying--;
	for (int i = 0; i < KITH_PARCEL_PRIORITIES; i++)
		for (struct kith_link *l = x->parcels[i].next; l != &x->parcels[i]; l = l->next)
			if (parcel_of(l)->states[group] == flight)
				parcel_of(l)->states[group] = state;
}

/* Halves the window, once in a round trip. Returns whether it did. */
static bool shrink(const struct kith_node *n, struct kith_send_window *w, const struct flight *f)
{
	if (f->sent_at < w->shrunk_at)
		return false;
	w->size = (w->size + 1) / 2;
	w->shrunk_at = n->now;
	return true;
}

/* Many senders fill a link even with one datagram each, so the smallest window also pauses. A delay
 * beyond the backlog may have other causes, such as a busy receiver, and adds no pause. A sole
 * sender counts only the delay that its burst adds, because a longer route or jitter would
 * otherwise hold it to one datagram in a round trip. */
static void follow_queue(struct kith_node *n, struct kith_send_window *w, const struct flight *f,
			 const struct kith_rtts *path)
{
	const kith_us backlog_us = kith_crossing_backlog_us(n);
	const kith_us rtt_us = kith_us_min(n->now - f->sent_at, KITH_SECOND);
	const bool is_shared = backlog_us > 0;
	kith_us queue_us;

	w->losses = 0;
	w->least_rtt_us = kith_us_min(w->least_rtt_us, rtt_us);
	queue_us = rtt_us - (is_shared ? kith_us_min(w->least_rtt_us, path->least)
				       : w->least_rtt_us + w->jitter_us);
	w->is_clear = rtt_us - path->least <= queue_target_us + w->jitter_us;
	if (queue_us <= queue_target_us)
		w->size += w->size < WINDOW_MAX && 2 * w->flying >= w->size;
	else if (w->size > 1)
		(void)shrink(n, w, f);
	else if (is_shared)
		w->paused_until =
			n->now + kith_us_min(PAUSE_QUEUES * kith_us_min(queue_us, backlog_us),
					     backlog_max_us / 2);
}

void kith_crossing_on_got(struct kith_node *n, const struct kith_peer *from, uint32_t put_id)
{
	const struct kith_zone *zone = &n->zones->list[from->zone];
	struct kith_send_window *w = n->crossing->windows[zone->group];

	for (int i = 0; w != NULL && put_id != 0 && i < FLIGHTS; i++)
		if (w->flights[i].put_id == put_id && w->flights[i].to_slot == from->slot) {
			kith_rtt_sample_path(n, from, n->now - w->flights[i].sent_at);
			follow_queue(n, w, &w->flights[i], &zone->rtts);
			end_flight(n, zone->group, i, DONE);
			wake_at(n, n->now);
		}
}

/* A burst may only be queued behind the copies of other origins and for other groups, which the
 * path's estimate does not show yet. */
static void find_losses(struct kith_node *n, int group)
{
	struct kith_send_window *w = n->crossing->windows[group];

	for (int i = 0; i < FLIGHTS; i++) {
		const struct flight *f = &w->flights[i];
		const kith_us lost_at = kith_us_max(
			f->lost_at,
			f->is_of_burst && !w->is_clear ? f->sent_at + burst_timeout_us : 0);

		if (f->put_id == 0)
			continue;
		if (n->now < lost_at) {
			wake_at(n, lost_at);
			continue;
		}
		kith_trace(n, "crossing.lost", kith_peer_at(n, f->to_slot), NULL);
		if (shrink(n, w, f)) {
			w->losses += w->losses <= BACKOFFS_MAX;
			w->receiver = (struct kith_mid){{0}};
		}
		end_flight(n, group, i, WAITING);
	}
}

/* The first loss may only be a dead receiver, so the back-off begins with the second. */
static kith_us timeout_us(const struct kith_node *n, const struct kith_send_window *w,
			  const struct kith_peer *to)
{
	const kith_us usual_us =
		(kith_rtt_is_unknown(n, to) ? KITH_RTT_UNKNOWN : kith_rtt_timeout(n, to)) +
		4 * kith_load_lag_us(n);

	return usual_us << (w->losses > 0 ? w->losses - 1 : 0);
}

/* Returns whether a service or an event may go now. If other members have much news too, they all
 * begin at different moments. A short round trip limits that delay, because its link is seldom
 * thin. */
static bool is_open(struct kith_node *n, struct kith_send_window *w, const struct kith_peer *to)
{
	const kith_us backlog_us = kith_crossing_backlog_us(n);

	if (n->now >= w->busy_until && w->flying == 0) {
		const struct kith_rtts *path = &n->zones->list[to->zone].rtts;
		const kith_us in_transit =
			kith_us_min(path->least / thin_datagram_us, WINDOW_MAX / 2 - WINDOW_FIRST);

		w->size = backlog_us > 0 ? 1 : WINDOW_FIRST + (uint32_t)in_transit;
		w->jitter_us = kith_us_min(3 * path->deviation, jitter_max_us);
		w->least_rtt_us = KITH_NEVER;
		w->is_clear = false;
		w->paused_until =
			n->now +
			own_turn_us(n, kith_us_min(backlog_us,
						   HOLD_ROUND_TRIPS * kith_rtt_expected_us(n, to)));
	}
	w->busy_until = kith_us_max(n->now, w->paused_until) + kith_rtt_timeout(n, to);
	if (n->now < w->paused_until)
		wake_at(n, w->paused_until);
	return (n->now >= w->paused_until || n->own->is_over) && w->flying < w->size;
}

/* --- sending ---------------------------------------------------------------------------------- */

/* A datagram that is being filled for one group. */
struct shipment {
	int group, flight;
	bool is_begun, has_copy;
	struct kith_packet packet;
};

static bool is_in_group(const struct kith_node *n, const struct kith_peer *p, int group)
{
	return p != NULL && kith_peer_is_up(p) && n->zones->list[p->zone].group == group;
}

static struct kith_peer *receiver_of(struct kith_node *n, struct kith_send_window *w, int group)
{
	struct kith_peer *p = kith_peer_find(n, &w->receiver);

	if (is_in_group(n, p, group) && n->now < w->picked_at + KITH_SECOND &&
	    (n->now < w->busy_until || w->flying > 0))
		return p;
	if (n->now >= w->picked_at + KITH_RTT_MAX && n->now >= w->shrunk_at + KITH_RTT_MAX)
		w->losses = 0;
	p = kith_zone_pick_in(n, group);
	if (p != NULL)
		w->receiver = p->record->mid;
	w->picked_at = n->now;
	return p;
}

static bool begin_datagram(struct kith_node *n, struct shipment *s, int priority,
			   const struct parcel *first)
{
	struct kith_send_window *w = n->crossing->windows[s->group];
	struct kith_peer *to = receiver_of(n, w, s->group);
	const enum kith_traffic traffic =
		priority == KITH_PARCEL_CONTROL ? KITH_TRAFFIC_NEWS : KITH_TRAFFIC_DATA;

	if (w->flying == FLIGHTS ||
	    (to != NULL && first->is_copy && priority != KITH_PARCEL_CONTROL && !is_open(n, w, to)))
		return false;
	if (to != NULL && w->losses > 0 && w->flying == 0)
		n->zones->list[to->zone].is_introduced = false;
	if (to == NULL || !kith_packet_begin_for(n, &s->packet, to, traffic)) {
		wake_at(n, n->now + blocked_retry_us);
		return false;
	}
	if (s->packet.is_intro && first->len + PUT_BYTES > s->packet.room)
		kith_packet_introduce_first(n, &s->packet);
	for (s->flight = 0; w->flights[s->flight].put_id != 0;)
		s->flight++;
	s->is_begun = true;
	s->has_copy = false;
	return true;
}

/* An event's age includes its wait here. */
static void pack(const struct kith_node *n, struct shipment *s, struct parcel *p)
{
	struct kith_msg m;
	uint32_t unknown = 0;

	for (size_t at = 0;
	     kith_msg_next((struct kith_bytes){p->messages, p->len}, &at, &m, &unknown) == 1;) {
		if (m.kind == KITH_MSG_ENVELOPE)
			m.t = (uint32_t)kith_us_min(m.t + (n->now - p->queued_at) / KITH_MS,
						    UINT32_MAX);
		kith_packet_add(&s->packet, &m);
	}
	p->states[s->group] = p->is_copy ? (uint8_t)s->flight : DONE;
	s->has_copy |= p->is_copy;
}

static void send_datagram(struct kith_node *n, struct shipment *s)
{
	struct kith_send_window *w = n->crossing->windows[s->group];
	const struct kith_peer *to = s->packet.to;

	if (s->has_copy) {
		const uint32_t put_id = kith_packet_add_put(n, &s->packet);
		const bool is_of_burst = s->packet.traffic == KITH_TRAFFIC_DATA &&
					 (2 * s->packet.len > KITH_DATA_PLAIN_MAX ||
					  kith_crossing_backlog_us(n) > 0);

		n->zones->list[to->zone].is_introduced = true;
		w->flights[s->flight] = (struct flight){put_id, to->slot, n->now,
							n->now + timeout_us(n, w, to), is_of_burst};
		w->flying++;
		wake_at(n, w->flights[s->flight].lost_at);
	}
	kith_packet_send(n, &s->packet);
	s->is_begun = false;
}

static void serve(struct kith_node *n, int group, int priority)
{
	const struct kith_link *head = &n->crossing->parcels[priority];
	struct shipment s = {.group = group};

	for (struct kith_link *l = head->next; l != head; l = l->next) {
		struct parcel *p = parcel_of(l);

		if (p->states[group] != WAITING || n->now < p->due_at)
			continue;
		if (s.is_begun && s.packet.len + p->len + PUT_BYTES > s.packet.room)
			send_datagram(n, &s);
		if (!s.is_begun && !begin_datagram(n, &s, priority, p))
			return;
		pack(n, &s, p);
	}
	if (s.is_begun)
		send_datagram(n, &s);
}

static bool is_delivered(const struct parcel *p, const bool is_far[KITH_GROUPS])
{
	for (int group = 0; group < KITH_GROUPS; group++)
		if (is_far[group] && p->states[group] != DONE)
			return false;
	return true;
}

/* An announcement that overtook its copy would make the far zone fetch a second one. */
static void review(struct kith_node *n, int priority, const bool is_far[KITH_GROUPS])
{
	const kith_us backlog_us = backlog_of_us(n, priority);
	const struct kith_link *head = &n->crossing->parcels[priority];

	for (struct kith_link *l = head->next, *next; l != head; l = next) {
		struct parcel *p = parcel_of(l);

		next = l->next;
		if (n->now >= p->expires_at || is_delivered(p, is_far) ||
		    (p->is_spare && backlog_us > 0)) {
			drop(n, p);
			continue;
		}
		if (!p->is_copy && backlog_us > 0)
			p->due_at = kith_us_max(p->due_at, n->crossing->drained_at[priority] +
								   own_turn_us(n, backlog_us));
		wake_at(n, n->now < p->due_at ? p->due_at : p->expires_at);
	}
}

static bool has_window(struct kith_node *n, int group)
{
	struct kith_send_window **w = &n->crossing->windows[group];

	if (*w != NULL)
		return true;
	*w = kith_mem_bytes(&n->alloc, sizeof(**w));
	if (*w != NULL)
		**w = (struct kith_send_window){.size = WINDOW_FIRST, .least_rtt_us = KITH_NEVER};
	return *w != NULL;
}

void kith_crossing_on_timer(struct kith_node *n, void *)
{
	bool is_far[KITH_GROUPS];

	(void)kith_zone_far_groups(n, is_far);
	for (int priority = 0; priority < KITH_PARCEL_PRIORITIES; priority++)
		review(n, priority, is_far);
	for (int group = 0; group < KITH_GROUPS; group++) {
		if (!is_far[group] || !has_window(n, group))
			continue;
		find_losses(n, group);
		for (int priority = 0; priority < KITH_PARCEL_PRIORITIES; priority++)
			serve(n, group, priority);
	}
}
