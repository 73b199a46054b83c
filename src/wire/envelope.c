/* SPDX-License-Identifier: ISC */
#include "wire/envelope.h"

#include "base/check.h"
#include "base/cur.h"
#include "base/text.h"

enum { FLAG_COALESCE = 1 };

int kith_content_check(const struct kith_content *c)
{
	if (c->name.len == 0 || c->name.len > KITH_BROADCAST_NAME_MAX ||
	    !kith_text_is_line(c->name.p, c->name.len))
		return KITH_EINVAL;
	if (c->name.len + c->filter.len + c->payload.len > KITH_BROADCAST_BYTES_MAX)
		return KITH_ETOOBIG;
	return 0;
}

static struct kith_bytes read_field(struct kith_rd *r)
{
	const size_t len = kith_rd_u16(r);

	return (struct kith_bytes){kith_rd_bytes(r, len), len};
}

bool kith_envelope_is_valid(const struct kith_envelope *e)
{
	if (e->seq == 0 || e->seq == UINT32_MAX || e->relays > KITH_QUERY_RELAYS_MAX ||
	    e->timeout_ms > KITH_QUERY_TIMEOUT_MS_MAX)
		return false;
	if (e->type == KITH_ENVELOPE_ANSWER)
		return e->outcome < KITH_OUTCOME_END &&
		       e->content.payload.len <= KITH_BROADCAST_BYTES_MAX;
	return (e->type == KITH_ENVELOPE_EVENT || e->type == KITH_ENVELOPE_QUERY) &&
	       kith_content_check(&e->content) == 0;
}

bool kith_envelope_read(struct kith_bytes raw, struct kith_envelope *e)
{
	struct kith_rd r;

	if (raw.len < KITH_ENVELOPE_SIG_LEN || raw.len > KITH_ENVELOPE_MAX)
		return false;
	kith_rd_init(&r, raw.p, raw.len - KITH_ENVELOPE_SIG_LEN);
	*e = (struct kith_envelope){.type = kith_rd_u8(&r)};
	kith_rd_copy(&r, &e->origin, sizeof(e->origin));
	e->epoch = kith_rd_u32(&r);
	e->seq = kith_rd_u32(&r);
	e->ltime = kith_rd_u64(&r);
	if (e->type == KITH_ENVELOPE_EVENT) {
		e->sent_unix_s = kith_rd_u32(&r);
		e->content.coalesce = kith_rd_u8(&r) & FLAG_COALESCE;
	} else {
		kith_rd_copy(&r, &e->target, sizeof(e->target));
		e->target_epoch = kith_rd_u32(&r);
		e->timeout_ms = kith_rd_u32(&r);
		e->relays = kith_rd_u8(&r);
		e->outcome = kith_rd_u8(&r);
		e->exit_status = kith_rd_u8(&r);
	}
	e->content.name = read_field(&r);
	e->content.filter = read_field(&r);
	e->content.payload = read_field(&r);
	if (e->type == KITH_ENVELOPE_ANSWER && kith_rd_left(&r) >= KITH_ENVELOPE_SIV_LEN)
		e->siv = kith_rd_bytes(&r, KITH_ENVELOPE_SIV_LEN);
	return !r.bad && kith_envelope_is_valid(e);
}

static void write_field(struct kith_wr *w, struct kith_bytes field)
{
	kith_wr_u16(w, (uint16_t)field.len);
	kith_wr_bytes(w, field.p, field.len);
}

size_t kith_envelope_write(const struct kith_envelope *e, uint8_t out[KITH_ENVELOPE_MAX])
{
	struct kith_wr w;

	kith_wr_init(&w, out, KITH_ENVELOPE_MAX);
	kith_wr_u8(&w, e->type);
	kith_wr_bytes(&w, &e->origin, sizeof(e->origin));
	kith_wr_u32(&w, e->epoch);
	kith_wr_u32(&w, e->seq);
	kith_wr_u64(&w, e->ltime);
	if (e->type == KITH_ENVELOPE_EVENT) {
		kith_wr_u32(&w, e->sent_unix_s);
		kith_wr_u8(&w, e->content.coalesce ? FLAG_COALESCE : 0);
	} else {
		kith_wr_bytes(&w, &e->target, sizeof(e->target));
		kith_wr_u32(&w, e->target_epoch);
		kith_wr_u32(&w, e->timeout_ms);
		kith_wr_u8(&w, e->relays);
		kith_wr_u8(&w, e->outcome);
		kith_wr_u8(&w, e->exit_status);
	}
	write_field(&w, e->content.name);
	write_field(&w, e->content.filter);
	write_field(&w, e->content.payload);
	if (e->siv != NULL)
		kith_wr_bytes(&w, e->siv, KITH_ENVELOPE_SIV_LEN);
	kith_wr_zero(&w, KITH_ENVELOPE_SIG_LEN);
	KITH_ASSERT(!w.bad);
	return kith_wr_len(&w);
}
