/* SPDX-License-Identifier: ISC */
#include "front/http/http_session.h"
#include "api/calls/services.h"
#include "codec/json.h"
#include "front/http/http_watch.h"
#include "api/request/access.h"
#include "api/request/reply.h"
#include "registry/offers_queue.h"

#include <string.h>

enum { STATUS_OK = 200, STATUS_NO_CONTENT = 204 };

static const char active[] = "active", queued[] = "queued", removed[] = "removed";

static const char *state_of(const struct kith_http_call *c)
{
	const struct kith_claimant who = {c->session_id, kith_access_owner(&c->r), &c->r, 0};
	const struct kith_definition *own = kith_offers_of_session(c->host->offers, &who);

	if (own == NULL || own->session != &c->r)
		return removed;
	return own == kith_offers_find(c->host->offers, c->session_id) ? active : queued;
}

bool kith_http_session_admit(struct kith_http_call *c)
{
	struct kith_request *r = &c->r;

	if (r->call->run != kith_services_register)
		return true;
	if (!kith_arg_flag(r, "session")) {
		if (kith_value_is(kith_value_get(r->args, "heartbeat_ms"), KITH_TREE_NIL))
			return true;
		kith_reply_refuse(r, KITH_CALL_USAGE, "'heartbeat_ms' needs \"session\": true", "");
		return false;
	}
	if (kith_arg_flag(r, "lasting") || kith_arg_flag(r, "inherited")) {
		kith_reply_refuse(r, KITH_CALL_USAGE,
				  "'lasting' and 'inherited' are only for the control socket",
				  "omit them");
		return false;
	}
	(void)kith_services_read_id(r, c->session_id);
	return kith_http_read_heartbeat(c);
}

void kith_http_session_begin_event(struct kith_http_call *c)
{
	kith_http_answer_events(c, 0);
	kith_buf_add(&c->body, "data: ", strlen("data: "));
	kith_write_init(&c->r.w, &kith_form_json, &c->body);
}

/* The reply of kith.register is complete, so the state takes the place of its closing brace. */
void kith_http_session_end_event(struct kith_http_call *c)
{
	static const char before[] = ",\"session\":\"", after[] = "\"}\n\n";

	c->session_state = state_of(c);
	if (c->body.bad)
		return;
	kith_buf_cut(&c->body, c->body.len - 1);
	kith_buf_add(&c->body, before, strlen(before));
	kith_buf_add(&c->body, c->session_state, strlen(c->session_state));
	kith_buf_add(&c->body, after, strlen(after));
}

bool kith_http_session_is_due(const struct kith_http_call *c)
{
	return state_of(c) != c->session_state;
}

void kith_http_session_step(struct kith_http_call *c)
{
	if (c->session_state == removed) {
		kith_http_answer(c, STATUS_NO_CONTENT, NULL); /* ends the stream */
	} else if (c->is_over || kith_http_session_is_due(c)) {
		kith_http_session_begin_event(c);
		kith_write_envelope(&c->r, true);
		kith_write_end(&c->r.w);
		(void)kith_write_done(&c->r.w);
		kith_http_session_end_event(c);
		c->status = STATUS_OK;
	} else {
		kith_http_wait(c, c->until);
	}
}
