/* SPDX-License-Identifier: ISC */
#include "core/local/rival.h"

#include "core/local/own.h"
#include "core/members/peer.h"
#include "core/members/symptoms.h"
#include "core/runtime/state.h"
#include "core/transport/stream.h"

enum { PROBES_MIN = 2 }; /* one unanswered probe may be a lost packet */

static bool needs_higher_epoch(const struct kith_own *own)
{
	return own->rival.epoch >= own->epoch && own->token == 0 && !own->is_over;
}

static void outbid(struct kith_node *n)
{
	struct kith_own *own = n->own;

	own->rival.has_skipped_wait = false;
	if (own->jump_wait == 0 || kith_us_elapsed(own->jump_next, n->now) >= KITH_JUMP_MAX)
		own->jump_wait = KITH_JUMP_FIRST;
	own->jump_next = kith_us_add(n->now, own->jump_wait);
	own->jump_wait = kith_us_min(2 * own->jump_wait, KITH_JUMP_MAX);
	kith_own_epoch(n, own->rival.epoch + 1);
}

void kith_rival_found(struct kith_node *n, uint32_t epoch)
{
	struct kith_own *own = n->own;

	KITH_COUNT(n, duplicate_identity);
	kith_out_event(n, &(struct kith_event){.kind = KITH_EVENT_DUPLICATE});
	if (epoch < KITH_EPOCH_MAX && epoch > own->rival.epoch)
		own->rival.epoch = epoch;
	if (!needs_higher_epoch(own))
		return;
	if (n->now >= own->jump_next)
		outbid(n);
	else if (own->rival.has_skipped_wait) /* the rival runs, but probes do not reach it */
		kith_symptom_add(n, &own->secrets->identity.mid, KITH_SYMPTOM_DUPLICATE);
}

void kith_rival_watch(struct kith_node *n, struct kith_bytes body)
{
	struct kith_rival *r = &n->own->rival;
	struct kith_member_body b;

	if (kith_member_body_read(body, &b) != 0)
		return;
	r->addr_count = 0;
	for (uint8_t i = 0; i < b.addr_count; i++)
		if (kith_peer_lists(n->own->peer, &b.addrs[i]) < 0)
			r->addrs[r->addr_count++] = b.addrs[i];
	if (kith_timer_is_set(&r->timer) || (r->addr_count == 0 && !needs_higher_epoch(n->own)))
		return;
	r->unanswered = 0;
	kith_timer_set(n, &r->timer, n->now);
}

/* A rival behind a firewall is always silent, so silence allows only one move in each wait. */
void kith_rival_on_timer(struct kith_node *n, void *)
{
	struct kith_rival *r = &n->own->rival;

	if (r->stream != 0)
		kith_stream_abandon(n, r->stream);
	r->stream = 0;
	if (n->own->is_over || (r->unanswered >= PROBES_MIN && r->unanswered >= r->addr_count)) {
		if (needs_higher_epoch(n->own) && !r->has_skipped_wait) {
			r->has_skipped_wait = true;
			kith_own_epoch(n, r->epoch + 1);
		}
		return;
	}
	if (r->addr_count > 0) {
		r->addr_index = (uint8_t)((r->addr_index + (r->unanswered > 0)) % r->addr_count);
		r->stream = kith_stream_dial(n, &r->addrs[r->addr_index], KITH_STREAM_FOR_RIVAL,
					     NULL, 0);
	}
	r->unanswered++;
	kith_timer_set(n, &r->timer,
		       kith_us_add(n->now, kith_us_max(KITH_RIVAL_GAP, n->timing.period)));
}

void kith_rival_on_probe(struct kith_node *n, enum kith_seed_result result)
{
	if (result != KITH_SEED_JOINED)
		return;
	n->own->rival.unanswered = 0;
	n->own->rival.has_skipped_wait = false;
	kith_symptom_add(n, &n->own->secrets->identity.mid, KITH_SYMPTOM_DUPLICATE);
}
