/* SPDX-License-Identifier: ISC */
/*
 * Serf's force-leave.
 *
 * Only a member can sign its own leave. The node therefore forgets the member, and the server keeps
 * a copy that Serf's clients see as left. An internal event makes the other hosts do the same.
 */
#include "base/cur.h"
#include "query/calls/native.h"
#include "query/front/serf/forced_list.h"
#include "query/front/serf/stream.h"

/* The event's payload: mid[16], epoch u32, seq u32, prune u8. */
enum { EPOCH_AT = 16, SEQ_AT = 20, PRUNE_AT = 24, PAYLOAD_LEN = 25 };
enum { FORCED_MAX = 1024 }; /* 1 KB each; the oldest makes room */

#define EVENT_NAME "_serf_force-leave"

static void prune(struct kith_serf *s, uint32_t i)
{
	kith_stream_send_member(s, KITH_TELL_REAP, kith_forced_at(s, i));
	kith_forced_remove(s, i);
}

/* Without memory the member is only forgotten. */
static void list_as_left(struct kith_serf *s, const struct kith_member *m)
{
	if (s->forced_count == FORCED_MAX)
		prune(s, 0);
	kith_forced_add(s, m);
	if (m->status == KITH_STATUS_FAILED)
		kith_stream_send_member(s, KITH_TELL_LEAVE, m);
}

static bool is_down(const struct kith_member *m)
{
	return !m->self && (m->status == KITH_STATUS_FAILED || m->status == KITH_STATUS_LEFT);
}

static void announce(struct kith_request *r, const struct kith_member *m, bool is_prune)
{
	uint8_t payload[PAYLOAD_LEN];
	const struct kith_content content = {
		.name = {(const uint8_t *)EVENT_NAME, sizeof(EVENT_NAME) - 1},
		.payload = {payload, sizeof(payload)}};
	const struct kith_rpc_host *host = &r->s->host;
	struct kith_broadcast sent;

	memcpy(payload, &m->mid, sizeof(m->mid));
	kith_put_u32(payload + EPOCH_AT, m->epoch);
	kith_put_u32(payload + SEQ_AT, m->seq);
	payload[PRUNE_AT] = is_prune;
	if (r->may_broadcast && kith_node_user_event(host->node, r->t.now, &content, &sent) == 0)
		return;
	kith_app_log(r->s, KITH_RPC_WARN,
		     "rpc: force-leave applies to this host only; see kith-serf(7)");
}

/* Serf reports success for an unknown name, so scripts repeat the command. */
void kith_serf_force_leave(struct kith_request *r)
{
	const struct kith_bytes name = kith_arg_text(r, "Node");
	const bool is_prune = kith_arg_flag(r, "Prune");
	struct kith_serf *s = r->c->conns->serf;
	bool has_pruned = false;
	struct kith_member m;
	int rc;

	for (uint32_t i = s->forced_count; is_prune && i-- > 0;) {
		if (!kith_bytes_are(name, kith_forced_at(s, i)->name))
			continue;
		announce(r, kith_forced_at(s, i), true);
		prune(s, i);
		has_pruned = true;
	}
	rc = kith_member_find_absent(r->s->host.node, name, &m);
	if (rc == KITH_ENOTFOUND || has_pruned) {
		kith_serf_done(r);
		return;
	}
	if (rc == 0 && is_down(&m)) {
		if (!is_prune)
			list_as_left(s, &m);
		announce(r, &m, is_prune);
	}
	kith_forget(r, name, kith_serf_done);
}

void kith_forced_event_in(struct kith_serf *s, const struct kith_broadcast *e)
{
	const uint8_t *payload = e->content.payload.p;
	struct kith_member m;
	struct kith_mid mid;
	uint32_t i;

	if (!kith_bytes_are(e->content.name, EVENT_NAME) || e->content.payload.len < PAYLOAD_LEN)
		return;
	memcpy(&mid, payload, sizeof(mid));
	if (payload[PRUNE_AT] && kith_forced_find(s, &mid, &i))
		prune(s, i);
	if (kith_node_member(s->app->host.node, &mid, &m) != 0 || !is_down(&m) ||
	    m.epoch != kith_get_u32(payload + EPOCH_AT) || m.seq > kith_get_u32(payload + SEQ_AT))
		return;
	if (!payload[PRUNE_AT])
		list_as_left(s, &m);
	kith_sending_log(s->app, KITH_RPC_INFO, "applying", e);
	if (kith_node_forget(s->app->host.node, s->app->t.now, &mid) != 0 &&
	    kith_forced_find(s, &mid, &i))
		kith_forced_remove(s, i);
}

bool kith_forced_hides(struct kith_serf *s, const struct kith_event *e)
{
	struct kith_member m;
	uint32_t i;

	if (!kith_forced_find(s, &e->mid, &i))
		return false;
	if (kith_node_member(s->app->host.node, &e->mid, &m) != 0)
		return true;
	kith_forced_remove(s, i); /* it is back */
	return false;
}
