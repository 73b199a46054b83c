/* SPDX-License-Identifier: ISC */
/*
 * core/local/rotate.h: the end of our session and the begin of the next one (4-security.md §5.8). A session
 * lives for a day at most, so that a key that is stolen opens no more than that. It ends sooner when
 * others seem to take our packets for old ones, as they do with those of a machine that went back to
 * a snapshot: our wall clock jumped, or members are there, by TCP, and answer no datagram.
 *
 *	kith_own_sign(), or evidence -> kith_rotate() -> the next member record tells the new session
 *	-> who has not heard of it gets introductions, and may seal to the former one for a while
 *	-> kith_rotate_on_timer() wipes that
 *
 * While our clock is far from the others' the session stays: they would refuse the record, and know no
 * session of ours then.
 *
 * A departure from §5.8: we seal to the new session at once instead of 10 s later. Others need to know
 * nothing of former sessions then, and who missed the news learns it from the packet itself.
 */
#ifndef KITH_CORE_ROTATE_H
#define KITH_CORE_ROTATE_H

#include "core/runtime/bucket.h"
#include "core/runtime/timer.h"
#include "seal/session.h"

struct kith_peer;

struct kith_rotation {
	struct kith_timer former;   /* set: our former session is still answered to, until then */
	struct kith_bucket packets; /* those sealed to it: each costs a key agreement */
	kith_us evidence_next;      /* evidence counts from then on */
	uint8_t deaf;               /* rounds in a row that TCP alone answered */
};

[[nodiscard]] bool kith_rotate_init(struct kith_node *n);
void kith_rotate_fini(struct kith_node *n);
/* A new session. The caller signs the record that tells it. */
void kith_rotate(struct kith_node *n);
/* The same if the present one has lived for long enough. */
void kith_rotate_old(struct kith_node *n);
/* When it has, or is to be looked at again: not all that started together end together. */
kith_us kith_rotate_due(const struct kith_node *n);
/* Our wall clock was set, by so much. True: there is a new session, and the caller signs. */
[[nodiscard]] bool kith_rotate_jumped(struct kith_node *n, int64_t by_ms);
/* A round ended: by an answer to a datagram, or by a TCP handshake alone. */
void kith_rotate_answered(struct kith_node *n);
void kith_rotate_deaf(struct kith_node *n);

/* Whether a packet with this receiver tag (3 bytes) is sealed to the former session. */
bool kith_rotate_is_former(const struct kith_node *n, const uint8_t *rtag);
/* The keys of the former session with p, for one packet: wipe them. KITH_EKEY, as kith_pair_make();
 * KITH_EFULL: too many were asked for. */
[[nodiscard]] int kith_rotate_pair(struct kith_node *n, const struct kith_peer *p,
				   struct kith_pair *pair);

#endif
