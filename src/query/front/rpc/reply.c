/* SPDX-License-Identifier: ISC */
#include "query/front/rpc/reply.h"
#include "base/check.h"
#include "base/time.h"
#include "query/front/rpc/audit.h"
#include "query/front/rpc/conn.h"
#include "query/codec/json.h"
#include "query/codec/when.h"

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
	r->start = kith_conn_begin(r->c);
	r->s->counters.requests++;
	r->s->counters.requests_failed += error[0] != '\0';
	r->c->status = error[0] == '\0' ? STATUS_OK : errors[KITH_CALL_REFUSED].status;
	if (r->c->kind == KITH_RPC_ONCE) {
		kith_write_init(&r->w, &kith_form_json, &r->c->out);
		return;
	}
	kith_write_init(&r->w, &kith_form_msgpack, &r->c->out);
	kith_conn_write_head(&r->w, r->seq, error);
}

static void envelope(struct kith_request *r, bool is_ok)
{
	struct kith_view view;

	kith_node_view(r->s->host.node, &view);
	kith_write_map(&r->w);
	kith_write_key_u64(&r->w, "v", KITH_CALLS_VERSION);
	kith_write_key_bool(&r->w, "ok", is_ok);
	if (!is_ok)
		return;
	kith_write_key_u64(&r->w, "index", r->c->index != 0 ? r->c->index : r->s->host.directory->index);
	kith_write_key_age_ms(r, "age_ms", view.answered);
	kith_write_key_bool(&r->w, "isolated", view.isolated);
}

void kith_reply_ok(struct kith_request *r)
{
	KITH_ASSERT(r->call->kind == KITH_CALL_NATIVE);
	kith_reply_head(r, "");
	envelope(r, true);
}

void kith_reply_error(struct kith_request *r, enum kith_call_error code, const char *message,
		      const char *hint)
{
	KITH_ASSERT(r->call->kind == KITH_CALL_NATIVE && message[0] != '\0');
	kith_reply_head(r, message);
	r->c->status = errors[code].status;
	envelope(r, false);
	kith_write_key_map(&r->w, "error");
	kith_write_key_text(&r->w, "code", errors[code].code);
	kith_write_key_text(&r->w, "message", message);
	kith_write_key_text(&r->w, "hint", hint);
	kith_write_key_u64(&r->w, "exit", errors[code].exit);
	kith_write_end(&r->w);
}

void kith_reply_end(struct kith_request *r)
{
	if (r->call->kind == KITH_CALL_NATIVE)
		kith_write_end(&r->w);
	(void)kith_write_done(&r->w);
	kith_conn_end(r->c, r->start, NULL);
	kith_audit_end(r->c, r->c->status);
	if (r->c->retry.stage == KITH_RETRY_RUNNING) {
		const struct kith_bytes reply = {r->c->out.p + r->start, r->c->out.len - r->start};

		kith_retry_finish(&r->s->retries, &r->c->retry, r->c->status, reply, r->t.now);
	}
}

static void write_key_real(struct kith_writer *w, const char *key, double v)
{
	kith_write_key(w, key);
	kith_write_real(w, v);
}

/* In seconds, floats all of them; eight dimensions, since Serf's have as many. NULL: not known. */
void kith_write_serf_coordinate(struct kith_writer *w, const struct kith_coordinate *c)
{
	enum { SERF_DIMENSIONS = 8 };
	int i;

	kith_write_map(w);
	kith_write_key_map(w, "Coord");
	write_key_real(w, "Adjustment", 0);
	write_key_real(w, "Error", c != NULL ? c->error / (double)KITH_COORDINATE_ERROR_ONE : 0);
	write_key_real(w, "Height", c != NULL ? c->height_us / 1e6 : 0);
	if (c != NULL) {
		kith_write_key_array(w, "Vec");
		for (i = 0; i < SERF_DIMENSIONS; i++)
			kith_write_real(w, i < KITH_COORDINATE_DIMENSIONS ? c->at_us[i] / 1e6 : 0);
		kith_write_end(w);
	} else {
		kith_write_key_null(w, "Vec");
	}
	kith_write_end(w);
	kith_write_key_bool(w, "Ok", c != NULL);
	kith_write_end(w);
}

/* The body that follows an error: all zero. */
static void write_empty_body(struct kith_writer *w, enum kith_reply_shape shape)
{
	switch (shape) {
	case KITH_REPLY_NONE:
	case KITH_REPLY_ENVELOPE:
		return;
	case KITH_REPLY_JOIN:
		kith_write_map(w);
		kith_write_key_u64(w, "Num", 0);
		break;
	case KITH_REPLY_MEMBERS:
		kith_write_map(w);
		kith_write_key_array(w, "Members");
		kith_write_end(w);
		break;
	case KITH_REPLY_KEYS:
		kith_write_map(w);
		kith_write_key_null(w, "Keys");
		kith_write_key_map(w, "Messages");
		kith_write_end(w);
		kith_write_key_u64(w, "NumErr", 0);
		kith_write_key_u64(w, "NumNodes", 0);
		kith_write_key_u64(w, "NumResp", 0);
		break;
	case KITH_REPLY_STATS:
		kith_write_map(w);
		break;
	case KITH_REPLY_COORD:
		kith_write_serf_coordinate(w, NULL);
		return;
	}
	kith_write_end(w);
}

void kith_reply_refuse(struct kith_request *r, enum kith_call_error code, const char *message,
		       const char *hint)
{
	if (r->call->kind == KITH_CALL_NATIVE) {
		kith_reply_error(r, code, message, hint);
	} else {
		kith_reply_head(r, message);
		write_empty_body(&r->w, r->call->shape);
	}
	kith_reply_end(r);
}

void kith_reply_done(struct kith_request *r)
{
	KITH_ASSERT(r->call->shape == KITH_REPLY_NONE);
	kith_reply_head(r, "");
	kith_reply_end(r);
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
