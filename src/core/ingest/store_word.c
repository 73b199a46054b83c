/* SPDX-License-Identifier: ISC */
#include "base/cur.h"
#include "core/ingest/entry.h"
#include "core/ingest/expel.h"
#include "core/ingest/store.h"
#include "core/members/peer.h"
#include "core/members/trace.h"
#include "core/runtime/state.h"
#include "core/transport/carrier.h"
#include "core/transport/gossip.h"
#include "core/trust/fact.h"
#include "core/trust/rumor.h"
#include "core/trust/self.h"
#include "core/trust/trust.h"
#include "core/trust/words.h"
#include "seal/certificate.h"

static enum kith_store_result drop_outside(struct kith_node *n, const struct kith_entry *e)
{
	KITH_DROP(n, record_scope);
	kith_trace(n, "outside-scope", e->deliverer, NULL);
	kith_trace_dropped(n, KITH_DROPPED_SCOPE, e->deliverer);
	return KITH_STORE_NEWS;
}

/* Gossiped like any news, whatever its effect here: others may know whom it names. What we start with is
 * told by synchronisations. */
static enum kith_store_result take(struct kith_node *n, struct kith_entry *e,
				   const struct kith_word_key *key, struct kith_fact *record)
{
	struct kith_authority_record *w = kith_expel_add_record(n, key, &e->head, record);
	const struct kith_peer *p = kith_peer_find(n, &key->target);
	const bool is_outside =
		w != NULL && kith_trust_is_outside(n, w, p != NULL ? &p->certificate->c : NULL);

	if (w == NULL)
		return KITH_STORE_BAD;
	KITH_COUNT(n, records_accepted);
	if (kith_own_is_started(n))
		kith_gossip_put(n, &w->rumor, w->record,
				e->way == KITH_STORE_BY_DATAGRAM ? KITH_LANE_URGENT : KITH_LANE_LAZY);
	if (e->way == KITH_STORE_BY_DATAGRAM)
		kith_gossip_relay(n, e->deliverer);
	if (e->way == KITH_STORE_BY_DATAGRAM && e->deliverer == NULL)
		kith_carrier_send(n, w->record, KITH_LANE_URGENT);
	return is_outside ? drop_outside(n, e) : KITH_STORE_NEWS;
}

/* The set grows by whatever an authority that counts has signed, whoever brings it. */
enum kith_store_result kith_store_word(struct kith_node *n, struct kith_entry *e)
{
	const uint8_t *authority = kith_trust_speaker(n, &e->head.owner, e->head.kind);
	enum kith_store_result result;
	struct kith_word_key key;
	struct kith_fact *record;
	int r;

	if ((int64_t)e->head.expires + KITH_RECORD_SLACK_S < (int64_t)kith_now_unix_s(n)) {
		KITH_DROP(n, record_expired);
		return KITH_STORE_BAD;
	}
	if (authority == NULL) {
		KITH_DROP(n, record_authority);
		return KITH_STORE_BAD;
	}
	if (kith_word_read(e->record, &e->head, &key) != 0) {
		KITH_DROP(n, record_malformed);
		return KITH_STORE_BAD;
	}
	if (!kith_words_lack(n, &key, &e->head, e->record)) {
		KITH_DROP(n, record_old);
		return KITH_STORE_OLD;
	}
	if (kith_entry_is_over_rate(n, e, KITH_NO_QUOTA))
		return KITH_STORE_BAD;
	r = kith_fact_record(n, e->record, &e->head, authority, KITH_BELIEF_CHECK, &record);
	if (r != 0)
		return r == KITH_EAUTH ? kith_entry_convict(n, e) : KITH_STORE_BAD;
	result = take(n, e, &key, record);
	kith_fact_unref(n, record);
	return result;
}

int kith_store_given(struct kith_node *n, struct kith_bytes record, uint8_t kind, enum kith_store_way way)
{
	struct kith_record_head head;
	struct kith_word_key key;

	if (kith_record_read(record.p, record.len, &head) != 0 || head.kind != kind ||
	    kith_word_read(record, &head, &key) != 0)
		return KITH_EMALFORMED;
	if (kith_trust_speaker(n, &head.owner, kind) == NULL)
		return KITH_ECERT;
	if ((int64_t)head.expires + KITH_RECORD_SLACK_S < (int64_t)kith_now_unix_s(n))
		return KITH_EEXPIRED;
	if (kith_words_are_full(n, &key)) { /* what others said would go for it */
		KITH_DROP(n, revocations_full);
		return KITH_EFULL;
	}
	switch (kith_store_record(n, NULL, (struct kith_bytes){NULL, 0}, record, way)) {
	case KITH_STORE_BAD:
		return KITH_ENOMEM;
	case KITH_STORE_FORGED:
		return KITH_EAUTH;
	default:
		return 0; /* also what is known already */
	}
}

/* The first that is not to be taken ends it: a stranger costs us one signature check. */
struct kith_bytes kith_store_credential(struct kith_node *n, struct kith_bytes credential)
{
	const size_t len = kith_cert_len(credential.p, credential.len);
	struct kith_bytes rest = {credential.p + len, credential.len - len};
	int error = 0;

	while (error == 0 && rest.len >= KITH_RECORD_HEAD) {
		const size_t size = kith_get_u16(rest.p + 2); /* wire/record.h */

		if (size < KITH_RECORD_HEAD || size > rest.len)
			break;
		error = kith_store_given(n, (struct kith_bytes){rest.p, size}, KITH_RECORD_VOUCH,
					 KITH_STORE_BY_DATAGRAM);
		rest.p += size;
		rest.len -= size;
	}
	return (struct kith_bytes){credential.p, len};
}
