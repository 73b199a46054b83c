/* SPDX-License-Identifier: ISC */
#include "query/front/rpc/user_events.h"

#include "query/front/rpc/filter.h"
#include "query/front/rpc/follow.h"
#include "query/front/rpc/forced.h"
#include "query/front/rpc/join.h"
#include "query/front/rpc/reply.h"
#include "query/front/rpc/sending.h"
#include <stdio.h>

enum { SERF_EVENT_BYTES_MAX = 512 };

#define REPLAY_TIME (60 * KITH_SECOND)

/* Counts the members that the filter selects. Refuses and returns 0 if there are none. */
static uint32_t count_receivers(struct kith_request *r, struct kith_bytes filter)
{
	char why[KITH_EXPR_WHY_MAX];
	uint32_t cursor = 0, count = 0;
	struct kith_member m;
	struct kith_expr expr;

	if (kith_expr_parse(&expr, &kith_filter_members, filter, why) != 0) {
		kith_reply_refuse(r, KITH_CALL_USAGE, why, "see man kith-filter");
		return 0;
	}
	while (kith_node_members(r->s->host.node, &cursor, &m))
		count += m.status != KITH_STATUS_LEFT && kith_expr_matches(&expr, &m);
	if (count == 0)
		kith_reply_refuse(r, KITH_CALL_NOT_FOUND,
				  "no member matches the filter; nothing was sent",
				  "list them: kith members");
	return count;
}

void kith_user_event_send(struct kith_request *r)
{
	const bool is_serf = r->call->kind == KITH_CALL_SERF;
	struct kith_content content;
	struct kith_broadcast sent;
	int rc;

	if (!kith_sending_read(r, false, &content))
		return;
	if (is_serf && content.name.len + content.payload.len > SERF_EVENT_BYTES_MAX) {
		kith_reply_refuse(
			r, KITH_CALL_TOO_BIG,
			"user event exceeds configured limit of 512 bytes before encoding", "");
		return;
	}
	if (!is_serf && kith_value_text(kith_value_get(r->args, "filter"), &content.filter) &&
	    count_receivers(r, content.filter) == 0)
		return;
	(void)kith_value_bool(kith_sending_arg(r, "Coalesce", "coalesce"), &content.coalesce);
	rc = kith_node_user_event(r->s->host.node, r->t.now, &content, &sent);
	r->s->has_work = true;
	if (rc != 0) {
		kith_sending_refuse(r, false, rc);
	} else if (is_serf) {
		kith_reply_done(r);
	} else {
		kith_reply_ok(r);
		kith_write_key_broadcast_id(&r->w, "id", KITH_TELL_USER, &sent);
		kith_write_key_u64(&r->w, "ltime", sent.ltime);
		kith_reply_end(r);
	}
}

void kith_serf_join(struct kith_request *r)
{
	bool replay = false;

	if (kith_value_bool(kith_value_get(r->args, "Replay"), &replay) && replay) {
		r->s->broadcasts.replay_after = r->s->broadcasts.event_index;
		r->s->broadcasts.replay_until = r->t.now + REPLAY_TIME;
	}
	kith_join_begin(r);
}

void kith_user_events_tick(struct kith_rpc *s)
{
	struct kith_broadcast e;
	char text[64];

	while (kith_node_user_event_next(s->host.node, s->broadcasts.event_index, &e)) {
		s->broadcasts.event_index = e.index;
		if (e.ltime > s->broadcasts.event_ltime)
			s->broadcasts.event_ltime = e.ltime;
		s->counters.events_lost += e.lost;
		if (e.lost > 0) {
			snprintf(text, sizeof(text), "lost %u events before", (unsigned)e.lost);
			kith_sending_log(s, KITH_RPC_WARN, text, &e);
		}
		if (e.expired)
			continue;
		s->counters.events++;
		kith_sending_log(s, KITH_RPC_DEBUG, "received event", &e);
		kith_forced_event_in(s, &e);
	}
	kith_follow_tick(s);
}
