/* SPDX-License-Identifier: ISC */
#include "api/broadcast/user_events.h"
#include "base/text.h"
#include "api/state/filter.h"
#include <stdio.h>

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
		count += m.status != KITH_STATUS_LEFT && kith_filter_selects(&expr, r->s, &m);
	if (count == 0)
		kith_reply_refuse(r, KITH_CALL_NOT_FOUND,
				  "no member matches the filter; nothing was sent",
				  "list them: kith members");
	return count;
}

bool kith_user_event_send(struct kith_request *r, const struct kith_content *content,
			  struct kith_broadcast *sent)
{
	const int rc = kith_node_user_event(r->s->host.node, r->t.now, content, sent);

	r->s->has_work = true;
	if (rc != 0)
		kith_sending_refuse(r, false, rc);
	return rc == 0;
}

void kith_native_event(struct kith_request *r)
{
	const struct kith_content content = {.name = kith_arg_text(r, "name"),
					     .payload = kith_arg_text(r, "payload"),
					     .filter = kith_arg_text(r, "filter"),
					     .coalesce = kith_arg_flag(r, "coalesce")};
	struct kith_broadcast sent;

	if (!kith_sending_admit(r, false, content.name) ||
	    (content.filter.p != NULL && count_receivers(r, content.filter) == 0) ||
	    !kith_user_event_send(r, &content, &sent))
		return;
	kith_reply_ok(r);
	kith_write_key_broadcast_id(&r->w, "id", KITH_TELL_USER, &sent);
	kith_write_key_u64(&r->w, "ltime", sent.ltime);
	kith_reply_end(r);
}

void kith_native_sender(struct kith_request *r)
{
	struct kith_bytes id = {0};
	struct kith_mid origin;
	char hex[2 * sizeof(origin.b) + 1] = "";
	int rc;

	if (kith_value_text(kith_value_get(r->args, "id"), &id) && id.len == sizeof(hex) - 1)
		memcpy(hex, id.p, id.len);
	if (kith_hex_read(hex, origin.b, sizeof(origin.b)) != 0) {
		kith_reply_refuse(r, KITH_CALL_USAGE, "'id' is not a member id",
				  "give its 32 hexadecimal digits");
		return;
	}
	rc = kith_node_sender_check(r->s->host.node, &origin);
	kith_reply_ok(r);
	kith_write_key_text(&r->w, "verdict",
			    rc == 0		  ? "trusted"
			    : rc == KITH_EREVOKED ? "revoked"
						  : "unknown");
	kith_reply_end(r);
}

void kith_user_events_tick(struct kith_broadcaster *s)
{
	struct kith_broadcast e;
	char text[64];

	while (kith_node_user_event_next(s->app->host.node, s->event_index, &e)) {
		s->event_index = e.index;
		if (e.ltime > s->event_ltime)
			s->event_ltime = e.ltime;
		s->app->counters.events_lost += e.lost;
		if (e.lost > 0) {
			snprintf(text, sizeof(text), "lost %u events before", (unsigned)e.lost);
			kith_sending_log(s->app, KITH_RPC_WARN, text, &e);
		}
		if (e.expired)
			continue;
		s->app->counters.events++;
		kith_sending_log(s->app, KITH_RPC_DEBUG, "received event", &e);
	}
}
