/* SPDX-License-Identifier: ISC */
#include "wire/record_id.h"

#include "base/cur.h"
#include "wire/service.h"
#include <string.h>

enum { OWNER = 1, EPOCH = 9, SEQ = 13, SUBJECT = 17, TARGET_SEQ = 25, SUSPICION_KIND = 29 };
static_assert((int)KITH_SERVICE_KEY == (int)KITH_RECORD_ID_PREFIX, "an id holds the whole key");

size_t kith_record_id_len(uint8_t kind)
{
	switch (kind) {
	case KITH_RECORD_MEMBER:
		return SUBJECT;
	case KITH_RECORD_SERVICE:
		return TARGET_SEQ;
	case KITH_RECORD_SUSPICION:
		return KITH_RECORD_ID_MAX;
	default:
		return 0;
	}
}

bool kith_record_id_of(struct kith_bytes record, struct kith_record_id *id)
{
	struct kith_record_head head;
	struct kith_suspicion s;
	struct kith_bytes body;

	if (kith_record_read(record.p, record.len, &head) != 0)
		return false;
	body = kith_record_body(record.p, &head);
	*id = (struct kith_record_id){.kind = head.kind, .epoch = head.epoch, .seq = head.seq};
	memcpy(id->owner, head.owner.b, sizeof(id->owner));
	if (head.kind == KITH_RECORD_SERVICE && body.len >= KITH_SERVICE_KEY) {
		memcpy(id->subject, body.p, sizeof(id->subject));
		return true;
	}
	if (head.kind == KITH_RECORD_SUSPICION && kith_suspicion_read(body, &s) == 0) {
		memcpy(id->subject, s.target.b, sizeof(id->subject));
		id->target_seq = s.seq;
		id->suspicion_kind = s.kind;
		return true;
	}
	return head.kind == KITH_RECORD_MEMBER;
}

size_t kith_record_id_write(const struct kith_record_id *id, uint8_t *out)
{
	const size_t len = kith_record_id_len(id->kind);
	uint8_t all[KITH_RECORD_ID_MAX] = {id->kind};

	memcpy(all + OWNER, id->owner, sizeof(id->owner));
	kith_put_u32(all + EPOCH, id->epoch);
	kith_put_u32(all + SEQ, id->seq);
	memcpy(all + SUBJECT, id->subject, sizeof(id->subject));
	kith_put_u32(all + TARGET_SEQ, id->target_seq);
	all[SUSPICION_KIND] = id->suspicion_kind;
	memcpy(out, all, len);
	return len;
}

int kith_record_id_next(struct kith_bytes ids, size_t *at, struct kith_record_id *id)
{
	uint8_t all[KITH_RECORD_ID_MAX] = {0};
	size_t len;

	if (*at >= ids.len)
		return 0;
	len = kith_record_id_len(ids.p[*at]);
	if (len == 0 || len > ids.len - *at)
		return KITH_EMALFORMED;
	memcpy(all, ids.p + *at, len);
	*at += len;
	*id = (struct kith_record_id){.kind = all[0],
				      .epoch = kith_get_u32(all + EPOCH),
				      .seq = kith_get_u32(all + SEQ),
				      .target_seq = kith_get_u32(all + TARGET_SEQ),
				      .suspicion_kind = all[SUSPICION_KIND]};
	memcpy(id->owner, all + OWNER, sizeof(id->owner));
	memcpy(id->subject, all + SUBJECT, sizeof(id->subject));
	return 1;
}
