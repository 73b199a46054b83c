/* SPDX-License-Identifier: ISC */
/* The functions of http.h with which a handler answers or waits. */
#include "api/request/wait.h"
#include "base/check.h"
#include "base/text.h"
#include "codec/utf8.h"
#include "directory/pause.h"
#include "front/http/http.h"
#include "front/http/http_request.h"

#include <string.h>

void kith_http_answer(struct kith_http_call *c, unsigned status, const char *type)
{
	kith_buf_cut(&c->headers, 0);
	kith_buf_cut(&c->body, 0);
	c->status = status;
	c->type = type;
}

bool kith_http_waits_like(const struct kith_http_call *c, const struct kith_http_call *other)
{
	return c->until != KITH_NEVER && other->until != KITH_NEVER && c->route == other->route &&
	       c->heartbeat_us == 0 && kith_http_is_same(&c->request, &other->request);
}

/* Thousands wait for the same thing: whoever asks word for word what was just answered gets a copy. The
 * types that a client takes make no difference to anything that is waited for. */
bool kith_http_is_answered_by(const struct kith_http_call *c, const struct kith_http_call *last,
			      kith_us now)
{
	return last != NULL && last->status == 200 && kith_http_waits_like(c, last) &&
	       (now >= c->until) == last->is_over;
}

bool kith_http_is_at_work(const struct kith_http_call *c)
{
	return c->until == KITH_NEVER && c->heartbeat_us == 0 && !c->r.has_session &&
	       (c->r.wait.kind == NULL || kith_wait_is_for_turn(&c->r));
}

void kith_http_answer_like(struct kith_http_call *c, const struct kith_http_call *other)
{
	enum { PIECE_BYTES = 256 << 10 };
	const struct kith_buf *body = &other->body;

	kith_http_answer(c, other->status, other->type);
	kith_buf_add(&c->headers, other->headers.p, other->headers.len);
	(void)kith_buf_reserve(&c->body, body->len);
	for (size_t at = 0; at < body->len; at += PIECE_BYTES) {
		if (at > 0)
			kith_pause_now(c->host->directory);
		kith_buf_add(&c->body, body->p + at,
			     body->len - at < PIECE_BYTES ? body->len - at : PIECE_BYTES);
	}
}

void kith_http_say(struct kith_http_call *c, unsigned status, const char *text)
{
	kith_http_answer(c, status, KITH_HTTP_TEXT);
	for (size_t left = strlen(text); left > 0;) {
		const size_t len = kith_utf8_next((const uint8_t *)text, left);

		if (len > 0)
			kith_buf_add(&c->body, text, len);
		else
			kith_buf_add(&c->body, KITH_UTF8_REPLACEMENT,
				     strlen(KITH_UTF8_REPLACEMENT));
		text += len > 0 ? len : 1;
		left -= len > 0 ? len : 1;
	}
}

void kith_http_header(struct kith_http_call *c, const char *name, const char *value)
{
	kith_buf_add(&c->headers, name, strlen(name) + 1);
	kith_buf_add(&c->headers, value, strlen(value) + 1);
}

void kith_http_header_u64(struct kith_http_call *c, const char *name, uint64_t value)
{
	struct kith_text t;
	char text[24];

	kith_text_init(&t, text, sizeof(text));
	kith_text_u64(&t, value);
	kith_http_header(c, name, text);
}

void kith_http_wait(struct kith_http_call *c, kith_us until)
{
	KITH_ASSERT(!c->is_over);
	c->status = 0;
	c->until = until;
}

bool kith_http_require_ready(struct kith_http_call *c, unsigned status, const char *prefix)
{
	const struct kith_directory *d = c->host->directory;

	if (kith_is_ready(d))
		return true;
	if (!kith_wait_for_ready(&c->r)) {
		kith_http_say(c, status, prefix);
		kith_buf_add(&c->body, d->unready, strlen(d->unready));
	}
	return false;
}
