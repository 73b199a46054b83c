/* SPDX-License-Identifier: ISC */
/*
 * core/detector/probe.h: probe rounds (SWIM §3.1 with Lifeguard's local health and the departures of
 * 3-membership.md, The detector). A round: ping, second ping (an INTRO, another address), helpers
 * and TCP, third ping and other helpers, verdict. An express round does all of it at once, for
 * corroboration and for the last look. Any opened ack, direct or relayed, or a TCP m2 that proves
 * itself, ends it with success; a verdict of failure goes to core/detector/suspect.
 */
#ifndef KITH_CORE_PROBE_H
#define KITH_CORE_PROBE_H

#include "core/detector/rounds.h"
#include <kith/kith.h>

struct kith_peer;
struct kith_msg;

/* The first of 16 numbers for pings, multiples of 16 apart: no two askers have the same. */
uint32_t kith_probe_numbers(struct kith_node *n);
/* Starts a round of p, unless there is no room or memory for it. The regular probe calls this; all
 * other rounds come through core/detector/queue.h. */
bool kith_probe_begin(struct kith_node *n, struct kith_peer *p, enum kith_round_cause cause);
bool kith_probe_on_ack(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m,
		       bool is_relayed);
void kith_probe_on_nack(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m);
/* The TCP probe of a round ended. */
enum kith_probe_tcp { KITH_PROBE_TCP_PROVEN, KITH_PROBE_TCP_REFUSED, KITH_PROBE_TCP_NONE };
void kith_probe_on_tcp(struct kith_node *n, uint64_t stream, enum kith_probe_tcp result);
/* The network says that it could not deliver to `to`. */
void kith_probe_unreachable(struct kith_node *n, const struct kith_addr *to, enum kith_unreachable why);
/* All rounds end without a verdict. */
void kith_probe_abort_all(struct kith_node *n);
/* Ends the rounds that a local pause of this length has made unreliable. */
void kith_probe_on_pause(struct kith_node *n, kith_us pause_us);
/* Ends and forgets the rounds of p, waiting ones too. */
void kith_probe_forget(struct kith_node *n, const struct kith_peer *p);

#endif
