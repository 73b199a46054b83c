/* SPDX-License-Identifier: ISC */
/*
 * wire/record_id.h: the short id by which `have` and `fetch` refer to a record.
 *
 *	kind u8 | owner[8] | epoch u32 | seq u32
 *	a service adds     key[8]
 *	a suspicion adds   target[8] | target seq u32 | suspicion kind u8
 *
 * Unlike a hash, an id shows whether the record is newer than a stored one, so a receiver needs no
 * list of the ids that it has seen. Authority records have no id.
 */
#ifndef KITH_WIRE_RECORD_ID_H
#define KITH_WIRE_RECORD_ID_H

#include "wire/record.h"

enum { KITH_RECORD_ID_PREFIX = 8, KITH_RECORD_ID_MAX = 30 };

struct kith_record_id {
	uint8_t kind;			      /* member, service or suspicion */
	uint8_t owner[KITH_RECORD_ID_PREFIX]; /* the start of its mid */
	uint32_t epoch, seq;
	/* A service's key, or the start of a target's mid. */
	uint8_t subject[KITH_RECORD_ID_PREFIX];
	uint32_t target_seq;
	uint8_t suspicion_kind;
};

/* Returns the encoded length for a kind of record, or 0 if that kind has no id. */
size_t kith_record_id_len(uint8_t kind);
/* Returns false if the record is malformed or has no id. */
[[nodiscard]] bool kith_record_id_of(struct kith_bytes record, struct kith_record_id *id);
/* Writes kith_record_id_len(id->kind) bytes and returns that length. */
size_t kith_record_id_write(const struct kith_record_id *id, uint8_t *out);
/* Reads the id at *at, which starts at 0. Returns 1, 0 at the end, or KITH_EMALFORMED. */
[[nodiscard]] int kith_record_id_next(struct kith_bytes ids, size_t *at, struct kith_record_id *id);

#endif
