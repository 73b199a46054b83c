/* SPDX-License-Identifier: ISC */
/* Puts a changing route on the write path (api/request/change.h). */
#include "api/request/reply.h"
#include "codec/digest.h"
#include "front/http/http_native.h"

#include <stdio.h>

enum { STATUS_OK = 200, STATUS_CONSUL_ERROR = 500 };

static void refuse(struct kith_http_call *c, enum kith_call_error error, const char *message,
		   const char *hint)
{
	static const struct {
		const char *code;
		unsigned status;
	} errors[] = {
#define X(upper, code, exit, status) [KITH_CALL_##upper] = {code, status},
		KITH_CALL_ERRORS(X)
#undef X
	};
	const bool is_stop = c->r.temporary == KITH_TEMPORARY_STOPPING;
	char text[320];

	snprintf(text, sizeof(text), "%s%s%s", message, *hint != '\0' ? "; " : "", hint);
	if (is_stop && c->route->call != NULL)
		kith_reply_refuse(&c->r, error, message, hint);
	else if (is_stop)
		kith_http_say(c, STATUS_CONSUL_ERROR, text);
	else if (c->route->call != NULL)
		kith_http_native_refuse(c, errors[error].status, errors[error].code, message, hint);
	else
		kith_http_say(c, errors[error].status, c->r.denial != NULL ? message : text);
}

bool kith_http_change_read_key(struct kith_http_call *c, const char *value)
{
	struct kith_bytes key;
	char why[160];

	if (value == NULL || c->r.denial != NULL)
		return true;
	key = kith_bytes_of(value);
	while (key.len > 0 && (value[key.len - 1] == ' ' || value[key.len - 1] == '\t'))
		key.len--;
	if (key.len >= 2 && value[0] == '"' && value[key.len - 1] == '"')
		key = (struct kith_bytes){key.p + 1, key.len - 2};
	if (!kith_retry_set_key(&c->r.retry, key, why, sizeof(why))) {
		refuse(c, KITH_CALL_USAGE, why, "");
		return false;
	}
	if (c->r.access != KITH_ACCESS_FULL)
		kith_retry_confine(&c->r.retry, c->r.caller.uid);
	return true;
}

/* A retry may have another token, wait longer, or format its JSON differently. */
static uint64_t request_digest(struct kith_request *request)
{
	struct kith_http_call *c = kith_http_call_of(request);
	const struct kith_http_request *r = &c->request;
	uint64_t digest = r->method;
	struct kith_value body;
	char why[160];

	for (uint32_t i = 0; i < r->segment_count; i++)
		digest = kith_digest_bytes(digest, r->segments[i]);
	for (uint32_t i = 0; i < r->arg_count; i++)
		if (!kith_bytes_are(r->args[i].name, "token") &&
		    !kith_bytes_are(r->args[i].name, "wait_ms"))
			digest = kith_digest_bytes(kith_digest_bytes(digest, r->args[i].name),
						   r->args[i].value);
	if (kith_http_body(c, &body, why, sizeof(why)) != 0)
		return kith_digest_bytes(digest, r->body);
	return kith_digest_value(digest, body, "wait_ms");
}

bool kith_http_change_admit(struct kith_http_call *c)
{
	struct kith_retry_step step;

	c->r.route = c->route->call != NULL ? c->route->call->name : c->route->path;
	step = kith_change_admit(&c->r, request_digest);
	if (step.action == KITH_RETRY_REFUSE) {
		refuse(c, step.error, step.message, step.hint);
	} else if (step.action == KITH_RETRY_REPLAY) {
		const char *type = c->route->call != NULL || step.status == STATUS_OK
					   ? KITH_HTTP_JSON
					   : KITH_HTTP_TEXT;

		if (c->route->call != NULL && step.status == STATUS_OK && step.result.len == 0) {
			kith_change_reply_abridged(&c->r);
		} else {
			kith_http_answer(c, step.status, step.result.len > 0 ? type : NULL);
			kith_buf_add(&c->body, step.result.p, step.result.len);
		}
		kith_http_header(c, "Idempotent-Replayed", "true");
	}
	return step.action == KITH_RETRY_RUN;
}
