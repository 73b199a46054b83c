/* SPDX-License-Identifier: ISC */
#include "api/broadcast/sending.h"

#include "api/state/members.h"
#include "directory/signers.h"

#include <stdio.h>

bool kith_name_is_internal(struct kith_bytes name)
{
	static const char prefix[] = "_serf_";

	return name.len >= strlen(prefix) && memcmp(name.p, prefix, strlen(prefix)) == 0;
}

bool kith_sending_admit(struct kith_request *r, bool is_query, struct kith_bytes name)
{
	if (is_query && kith_bytes_are(name, KITH_QUERY_PING))
		return true; /* it reaches no handler */
	if (!r->may_broadcast)
		kith_reply_refuse(r, KITH_CALL_NOT_ALLOWED,
				  "events and queries over TCP need an RPC key: set "
				  "rpc.auth-key-file, or http.local-changes = yes",
				  "");
	else if (kith_name_is_internal(name))
		kith_reply_refuse(r, KITH_CALL_USAGE,
				  is_query ? "Queries cannot contain the '_serf_' prefix"
					   : "Events cannot contain the '_serf_' prefix",
				  "choose another name");
	else
		return true;
	return false;
}

/* Names the flag in `text`, because Serf's clients get no hint. Returns the hint. */
static const char *explain_right(const struct kith_node *node, bool is_query, char *text,
				 size_t size)
{
	const char *noun = is_query ? "queries" : "events";
	struct kith_member self;
	bool is_of_pool;

	kith_node_self(node, &self);
	is_of_pool = kith_member_is_of_pool(node, &self);
	if (!is_of_pool && !kith_signer_is_known_ticket(node, self.issuer)) {
		snprintf(text, size,
			 "this host may not send %s: it was admitted with --no-%s, or from a "
			 "ticket without --%s",
			 noun, noun, noun);
		return "run this command on another host, or admit this one again with "
		       "--reset-scope";
	}
	snprintf(text, size, "this host may not send %s: its certificate is from a %s without --%s",
		 noun, is_of_pool ? "pool or ticket" : "ticket", noun);
	return is_of_pool ? "run this command on another host, or give the pool that flag and "
			    "start new hosts from a new ticket"
			  : "run this command on another host, or join with a new ticket that has "
			    "that flag";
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
	} else if (error == KITH_ERIGHT) {
		hint = explain_right(r->s->host.node, is_query, text, sizeof(text));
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

void kith_sending_log(const struct kith_app *s, enum kith_rpc_level level, const char *what,
		      const struct kith_broadcast *b)
{
	char text[KITH_RPC_LOG_LINE_MAX];

	snprintf(text, sizeof(text), "%s '%.*s' from %s", what, (int)b->content.name.len,
		 (const char *)b->content.name.p, b->certificate->name);
	kith_app_log(s, level, text);
}
