/* SPDX-License-Identifier: ISC */
#include "client/outcome.h"

#include <errno.h>
#include <poll.h>
#include <string.h>

enum { RESTART_POLL_MS = 50 };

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

enum kith_temporary kith_exchange_temporary(const struct kith_exchange *x, int rc,
					    struct kith_reply *reply)
{
	static const struct {
		enum kith_temporary cause;
		const char *word, *former;
	} all[] = {
#define X(upper, word, former) {KITH_TEMPORARY_##upper, word, former},
		KITH_TEMPORARY_CAUSES(X)
#undef X
	};
	const char *word = NULL, *hint = "";

	if (rc == KITH_EUNREACHABLE || rc == KITH_ETIMEOUT)
		return KITH_TEMPORARY_UNREACHABLE;
	/* An idempotency key would return the same refusal again. */
	if (rc != KITH_EREFUSED ||
	    (reply != NULL && kith_reply_bool(reply->root, "replayed", false)))
		return KITH_TEMPORARY_NONE;
	if (reply != NULL) {
		word = kith_reply_text(reply, reply->root, "error.temporary", NULL);
		hint = kith_reply_text(reply, reply->root, "error.hint", "");
	}
	for (size_t i = 0; i < sizeof(all) / sizeof(*all); i++)
		if (word != NULL ? strcmp(word, all[i].word) == 0
				 : strstr(x->error, all[i].former) != NULL ||
					   strstr(hint, all[i].former) != NULL)
			return all[i].cause;
	return word != NULL ? KITH_TEMPORARY_OTHER : KITH_TEMPORARY_NONE;
}

/* A unix socket reports a reset only if its peer left data unread. */
bool kith_exchange_is_unread(const struct kith_exchange *x)
{
	return x->system == ECONNRESET || x->system == EPIPE;
}

bool kith_await_restart(enum kith_temporary cause, bool *has_seen_stop, int64_t deadline_ms)
{
	if (cause == KITH_TEMPORARY_STOPPING)
		*has_seen_stop = true;
	else if (cause != KITH_TEMPORARY_UNREACHABLE || !*has_seen_stop)
		return false;
	/* The last attempt needs time for its answer, or its outcome would be unknown. */
	if (deadline_ms - kith_now_ms() < (int64_t)3 * RESTART_POLL_MS)
		return false;
	(void)poll(NULL, 0, RESTART_POLL_MS);
	return true;
}
