/* SPDX-License-Identifier: ISC */
#include "query/front/rpc/sending.h"

#include "query/front/rpc/follow.h"
#include "query/front/rpc/reply.h"
#include <stdio.h>

struct kith_value kith_sending_arg(const struct kith_request *r, const char *serf,
				   const char *native)
{
	return kith_value_get(r->args, r->call->kind == KITH_CALL_SERF ? serf : native);
}

bool kith_sending_is_allowed(const struct kith_request *r)
{
	const struct kith_rpc_host *host = &r->s->host;

	return r->c->kind != KITH_RPC_TCP || host->is_loopback_trusted ||
	       (host->auth_key != NULL && *host->auth_key != '\0');
}

bool kith_sending_read(struct kith_request *r, bool is_query, struct kith_content *content)
{
	*content = (struct kith_content){0};
	(void)kith_value_text(kith_sending_arg(r, "Name", "name"), &content->name);
	(void)kith_value_bytes(kith_sending_arg(r, "Payload", "payload"), &content->payload);
	if (is_query && kith_bytes_are(content->name, KITH_QUERY_PING))
		return true; /* it reaches no handler */
	if (!kith_sending_is_allowed(r))
		kith_reply_refuse(r, KITH_CALL_NOT_ALLOWED,
				  "events and queries over TCP need an RPC key: set "
				  "rpc.auth-key-file, or http.local-changes = yes",
				  "");
	else if (kith_name_is_internal(content->name))
		kith_reply_refuse(r, KITH_CALL_USAGE,
				  is_query ? "Queries cannot contain the '_serf_' prefix"
					   : "Events cannot contain the '_serf_' prefix",
				  "choose another name");
	else
		return true;
	return false;
}

void kith_sending_refuse(struct kith_request *r, bool is_query, int error)
{
	enum kith_call_error code = KITH_CALL_REFUSED;
	const char *hint = "";
	char text[200];

	if (error == KITH_EINVAL) {
		code = KITH_CALL_USAGE;
		snprintf(text, sizeof(text),
			 "the name must be 1 to %d bytes of UTF-8 without control characters",
			 KITH_BROADCAST_NAME_MAX);
	} else if (error == KITH_ETOOBIG) {
		code = KITH_CALL_TOO_BIG;
		hint = "the name counts too; send a URL or a version instead of the data";
		snprintf(text, sizeof(text), "%s exceeds limit of %d bytes",
			 is_query ? "query" : "event", KITH_BROADCAST_BYTES_MAX);
	} else if (error == KITH_EFULL && is_query) {
		snprintf(text, sizeof(text),
			 "too many queries: a host may have %d open, and send %d a second after a "
			 "burst of %d; try again later",
			 KITH_QUERIES_OPEN_MAX, KITH_QUERIES_PER_S, KITH_QUERIES_BURST);
	} else if (error == KITH_EFULL) {
		snprintf(text, sizeof(text),
			 "too many events: a host may send %d a second after a burst of %d; try "
			 "again later",
			 KITH_USER_EVENTS_PER_S, KITH_USER_EVENTS_BURST);
	} else {
		snprintf(text, sizeof(text), "%s",
			 error == KITH_ESTATE ? "this host has not started yet, or is stopping"
					      : kith_strerror(error));
	}
	kith_reply_refuse(r, code, text, hint);
}

void kith_sending_log(struct kith_rpc *s, enum kith_rpc_level level, const char *what,
		      const struct kith_broadcast *b)
{
	char text[KITH_RPC_LOG_LINE_MAX];

	if (s->host.log == NULL)
		return;
	snprintf(text, sizeof(text), "%s '%.*s' from %s", what, (int)b->content.name.len,
		 (const char *)b->content.name.p, b->certificate->name);
	s->host.log(s->host.ctx, level, text);
}
