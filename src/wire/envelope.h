/* SPDX-License-Identifier: ISC */
/*
 * wire/envelope.h: the signed form of an event, a query or an answer. kith-protocol(7), EVENTS AND
 * QUERIES, has the layout.
 */
#ifndef KITH_WIRE_ENVELOPE_H
#define KITH_WIRE_ENVELOPE_H

#include <kith/broadcast.h>

enum kith_envelope_type { KITH_ENVELOPE_EVENT = 1, KITH_ENVELOPE_QUERY, KITH_ENVELOPE_ANSWER };

enum {
	KITH_ENVELOPE_SIG_LEN = 64,
	KITH_ENVELOPE_SIV_LEN = 16,
	KITH_ENVELOPE_MAX = 1170 /* fits a datagram with its message header */
};

struct kith_envelope {
	uint8_t type;
	struct kith_mid origin;
	uint32_t epoch;
	uint32_t seq; /* an answer has the seq of its query */
	uint64_t ltime;
	struct kith_content content; /* borrowed; an answer has only a payload */
	uint32_t sent_unix_s;	     /* events */

	/* Queries and answers. */
	struct kith_mid target;
	uint32_t target_epoch, timeout_ms;
	uint8_t relays, outcome, exit_status;
	const uint8_t *siv; /* borrowed; NULL unless the envelope is sealed */
};

/* Returns 0, KITH_ETOOBIG, or KITH_EINVAL for a bad name. */
int kith_content_check(const struct kith_content *content);
bool kith_envelope_is_valid(const struct kith_envelope *e);
/* Parses an envelope without verifying it. Returns false if it is malformed. */
bool kith_envelope_read(struct kith_bytes raw, struct kith_envelope *e);
/* Writes a valid envelope with a zero signature and returns its length. */
size_t kith_envelope_write(const struct kith_envelope *e, uint8_t out[KITH_ENVELOPE_MAX]);

#endif
