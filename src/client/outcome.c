/* SPDX-License-Identifier: ISC */
#include "client/outcome.h"

int kith_exchange_set_key(struct kith_exchange *x, const char *key, struct kith_reply *reply,
			  int64_t deadline_ms)
{
	struct kith_writer w;
	struct kith_buf body;
	int rc;

	kith_request_begin(&w, &body);
	kith_write_key_text(&w, "key", key);
	kith_write_end(&w);
	rc = kith_exchange_call(x, "kith.idempotency", &body, reply, deadline_ms);
	kith_buf_fini(&body);
	return rc;
}

bool kith_exchange_is_unstored(const struct kith_reply *reply)
{
	bool is_kept;

	return kith_value_bool(kith_reply_get(reply->root, "kept"), &is_kept) && !is_kept;
}

enum kith_client_outcome kith_exchange_outcome(int rc, struct kith_reply *reply)
{
	const char *code;

	if (rc != KITH_EREFUSED)
		return rc == 0 ? KITH_CLIENT_DONE : KITH_CLIENT_UNKNOWN;
	code = reply != NULL ? kith_reply_text(reply, reply->root, "error.code", "") : "";
	if (strcmp(code, "timeout") == 0 || strcmp(code, "outcome_unknown") == 0)
		return KITH_CLIENT_UNKNOWN;
	return KITH_CLIENT_REFUSED;
}
