/* SPDX-License-Identifier: ISC */
/* Reports the outcome of a call to kithd's circuit breakers. */
#include "client/client.h"

#include <stdio.h>
#include <string.h>

enum { ADDRESS_SIZE = 264 }; /* a host name with its port */

/* An external service goes by its address, because another checker may be listed by now. */
static void write_report(struct kith_buf *body, const struct kith_client_service *s, bool succeeded)
{
	char instance[ADDRESS_SIZE];
	struct kith_writer w;

	if (kith_client_is_external(s))
		snprintf(instance, sizeof(instance),
			 strchr(s->addrs[0], ':') != NULL ? "[%s]:%u" : "%s:%u", s->addrs[0],
			 s->port);
	else
		snprintf(instance, sizeof(instance), "%s", s->node_id);
	kith_request_begin(&w, body);
	kith_write_key_text(&w, "name", s->name);
	kith_write_key_text(&w, "id", s->id);
	kith_write_key_text(&w, "instance", instance);
	kith_write_key_text(&w, "outcome", succeeded ? "ok" : "fail");
	kith_write_end(&w);
}

int kith_client_report(struct kith_client *c, const struct kith_client_service *instance,
		       bool succeeded, int timeout_ms)
{
	const int64_t begun_ms = kith_now_ms();
	int64_t limit_ms, deadline_ms;
	struct kith_reply reply = {.is_complete = false};
	struct kith_exchange x;
	struct kith_buf body;
	int rc;

	if (c == NULL)
		return KITH_EINVAL;
	kith_client_enter(c);
	if (instance == NULL || instance->name == NULL || instance->id == NULL ||
	    instance->node_id == NULL) {
		snprintf(c->why, sizeof(c->why),
			 "the instance lacks a name, id or node_id; take it from an answer");
		return KITH_EINVAL;
	}
	limit_ms = kith_client_watch_limit_ms(c, timeout_ms);
	if (limit_ms <= begun_ms)
		return kith_client_fail(c, NULL, NULL, KITH_ETIMEOUT);
	deadline_ms = kith_earlier_ms(kith_client_until(timeout_ms), limit_ms);
	kith_client_offer_all(c, deadline_ms);
	write_report(&body, instance, succeeded);
	rc = kith_exchange_open(&x, kith_client_socket(c), deadline_ms);
	if (rc == 0)
		rc = kith_exchange_call(&x, "kith.report", &body, &reply, deadline_ms);
	if (rc == KITH_ETIMEOUT)
		kith_client_watch_suspect(c, begun_ms);
	rc = kith_client_fail(c, &x, &reply, rc);
	kith_exchange_close(&x);
	kith_reply_fini(&reply);
	kith_buf_fini(&body);
	return rc;
}
