/* SPDX-License-Identifier: ISC */
#include "api/request/reply.h"
#include "base/time.h"
#include "codec/when.h"

#include <stdio.h>

enum { STATUS_OK = 200 };

static const struct {
	const char *code;
	enum kith_exit exit;
	uint16_t status;
} errors[] = {
#define X(upper, code, exit, status) [KITH_CALL_##upper] = {code, exit, status},
	KITH_CALL_ERRORS(X)
#undef X
};

void kith_reply_head(struct kith_request *r, const char *error)
{
	r->s->counters.requests++;
	r->s->counters.requests_failed += error[0] != '\0';
	r->status = error[0] == '\0' ? STATUS_OK : errors[KITH_CALL_REFUSED].status;
	r->has_envelope = false;
	r->front->begin(r, error);
}

void kith_write_envelope(struct kith_request *r, bool is_ok)
{
	struct kith_view view;

	kith_node_view(r->s->host.node, &view);
	r->has_envelope = true;
	kith_write_map(&r->w);
	kith_write_key_u64(&r->w, "v", KITH_CALLS_VERSION);
	kith_write_key_bool(&r->w, "ok", is_ok);
	if (!is_ok)
		return;
	kith_write_key_u64(&r->w, "index", r->index != 0 ? r->index : r->s->host.directory->index);
	kith_write_key_age_ms(r, "age_ms", view.answered);
	kith_write_key_bool(&r->w, "isolated", view.isolated);
	if (kith_node_lacks_hub(r->s->host.node))
		kith_write_key_bool(&r->w, "lacks_hub", true);
	if (!kith_is_ready(r->s->host.directory))
		kith_write_key_bool(&r->w, "ready", false);
}

void kith_reply_ok(struct kith_request *r)
{
	kith_reply_head(r, "");
	kith_write_envelope(r, true);
	if (r->is_unchanged)
		kith_write_key_bool(&r->w, "unchanged", true);
}

void kith_write_temporary(struct kith_writer *w, const struct kith_request *r)
{
	static const char *const words[] = {
#define X(upper, word, former) [KITH_TEMPORARY_##upper] = word,
		KITH_TEMPORARY_CAUSES(X)
#undef X
	};

	if (r->temporary != KITH_TEMPORARY_NONE)
		kith_write_key_text(w, "temporary", words[r->temporary]);
}

void kith_reply_error(struct kith_request *r, enum kith_call_error code, const char *message,
		      const char *hint)
{
	kith_reply_head(r, message);
	r->status = errors[code].status;
	kith_write_envelope(r, false);
	kith_write_key_map(&r->w, "error");
	kith_write_key_text(&r->w, "code", errors[code].code);
	kith_write_key_text(&r->w, "message", message);
	kith_write_key_text(&r->w, "hint", hint);
	kith_write_key_u64(&r->w, "exit", errors[code].exit);
	kith_write_temporary(&r->w, r);
	kith_write_end(&r->w);
}

void kith_reply_end(struct kith_request *r)
{
	if (r->has_envelope && r->wait.needs_disk)
		kith_write_key_bool(&r->w, "kept", r->wait.is_on_disk);
	if (r->has_envelope)
		kith_write_end(&r->w);
	(void)kith_write_done(&r->w);
	r->temporary = KITH_TEMPORARY_NONE;
	kith_wait_end(r);
	r->front->end(r);
}

void kith_reply_refuse(struct kith_request *r, enum kith_call_error code, const char *message,
		       const char *hint)
{
	char placed[1024];

	if (r->place != NULL) {
		(void)snprintf(placed, sizeof(placed), "%s%s", r->place, message);
		message = placed;
	}
	if (r->front->refuse != NULL) {
		r->front->refuse(r, message);
		return;
	}
	kith_reply_error(r, code, message, hint);
	kith_reply_end(r);
}

void kith_reply_no_memory(struct kith_request *r)
{
	kith_reply_refuse(r, KITH_CALL_NO_MEMORY, "kithd is out of memory", "");
}

bool kith_reply_if_unready(struct kith_request *r)
{
	const struct kith_directory *d = r->s->host.directory;

	if (kith_is_ready(d))
		return false;
	r->temporary = KITH_TEMPORARY_NOT_READY;
	kith_reply_error(r, KITH_CALL_NOT_READY, d->unready,
			 "see kith status; to wait for it: kith wait ready");
	kith_write_key_u64(&r->w, "index", d->index);
	kith_reply_end(r);
	return true;
}

void kith_write_key_when(struct kith_request *r, const char *key, kith_us then)
{
	char text[KITH_WHEN_TEXT];

	if (then == KITH_NEVER)
		kith_write_key_null(&r->w, key);
	else
		kith_write_key_text(&r->w, key,
				    kith_when_rfc3339(kith_when_of(then, r->t.now, r->t.unix_ms),
						      text));
}

void kith_write_key_age_ms(struct kith_request *r, const char *key, kith_us then)
{
	kith_us age = kith_us_elapsed(then, r->t.now);

	if (age == KITH_NEVER)
		kith_write_key_null(&r->w, key);
	else
		kith_write_key_u64(&r->w, key, (uint64_t)(age / KITH_MS));
}
