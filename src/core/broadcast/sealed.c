/* SPDX-License-Identifier: ISC */
#include "core/broadcast/sealed.h"

#include "base/check.h"
#include "base/cur.h"

static_assert((int)KITH_RELAYED_SIV_LEN == KITH_ENVELOPE_SIV_LEN, "an envelope holds the IV");

/* Moves the secret fields into one text. Returns its length, or 0 if they do not fit. */
static size_t gather(struct kith_envelope *e, struct kith_sealed_storage *storage)
{
	struct kith_bytes *const fields[] = {&e->content.name, &e->content.filter,
					     &e->content.payload};
	struct kith_wr w;

	kith_wr_init(&w, storage->text, sizeof(storage->text));
	kith_wr_u64(&w, e->ltime);
	for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
		const uint8_t *start = storage->text + kith_wr_len(&w);

		kith_wr_bytes(&w, fields[i]->p, fields[i]->len);
		fields[i]->p = start;
	}
	return w.bad ? 0 : kith_wr_len(&w);
}

void kith_sealed_make(struct kith_envelope *e, const struct kith_pair *pair,
		      struct kith_sealed_storage *storage)
{
	size_t len;

	if (e->type == KITH_ENVELOPE_ANSWER) /* it has no Lamport time */
		e->ltime = (uint64_t)e->exit_status << 8 | e->outcome;
	len = gather(e, storage);
	KITH_ASSERT(len > 0);
	kith_relayed_seal(pair, e->seq, storage->text, len, storage->siv);
	e->type = KITH_ENVELOPE_ANSWER;
	e->ltime = kith_get_u64(storage->text);
	e->outcome = KITH_OUTCOME_ACK;
	e->exit_status = 0;
	e->siv = storage->siv;
}

int kith_sealed_open(struct kith_envelope *e, const struct kith_pair *pair,
		     struct kith_sealed_storage *storage)
{
	const size_t len = gather(e, storage);

	if (len == 0)
		return KITH_EMALFORMED;
	if (!kith_relayed_open(pair, e->seq, storage->text, len, e->siv))
		return KITH_EAUTH;
	e->siv = NULL;
	e->ltime = kith_get_u64(storage->text);
	if (e->content.name.len > 0) {
		e->type = KITH_ENVELOPE_QUERY;
	} else {
		e->outcome = (uint8_t)e->ltime;
		e->exit_status = (uint8_t)(e->ltime >> 8);
		e->ltime = 0;
	}
	return kith_envelope_is_valid(e) ? 0 : KITH_EMALFORMED;
}
