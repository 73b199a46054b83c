/* SPDX-License-Identifier: ISC */
/*
 * api/broadcast/inquiry.h: decides whether a ticket's host has taken the name of an admitted
 * host.
 *
 * This host may have joined after the admitted host was forgotten. If it has no record of the name,
 * it therefore asks admitted members, the witnesses. See Names in kith-protocol(7).
 */
#ifndef KITH_QUERY_INQUIRY_H
#define KITH_QUERY_INQUIRY_H

#include <kith/broadcast.h>

struct kith_app;

enum { KITH_FINDINGS_MAX = 64 };

enum kith_name_verdict { KITH_NAME_UNKNOWN, KITH_NAME_OWN, KITH_NAME_FOREIGN, KITH_NAME_PENDING };

/* Findings stay in memory, so a false answer does not outlast the revocation of its witness. */
struct kith_name_finding {
	struct kith_mid sender;
	char name[KITH_NAME_MAX + 1];
	enum kith_name_verdict verdict;
	kith_us until;
};

/* Starts as all zeros. One inquiry runs at a time. */
struct kith_inquiry {
	struct kith_name_finding findings[KITH_FINDINGS_MAX];
	uint32_t latest; /* the index of the running inquiry's finding, or of the last one's */
	kith_us retry_at;
	uint32_t timeout_ms;
	struct {
		uint32_t token;		 /* of its query, or 0 */
		uint32_t silent, absent; /* witnesses that have not answered, or are down */
		bool has_basis;		 /* no objection would mean that the name is free */
		bool has_objection;
	} round;
};

static inline bool kith_inquiry_is_running(const struct kith_inquiry *q)
{
	return q->findings[q->latest].verdict == KITH_NAME_PENDING;
}

/* Judges the name of a sender; without `may_ask`, by this host's records alone. After PENDING, call
 * it again when no inquiry is running. */
enum kith_name_verdict kith_inquiry_judge(struct kith_inquiry *q, struct kith_app *s,
					  const struct kith_broadcast *b, bool may_ask);
/* Starts the inquiry that a message from this member would need, if none is running. */
void kith_inquiry_prepare(struct kith_inquiry *q, struct kith_app *s, const struct kith_member *m);
/* Returns this host's answer to KITH_QUERY_ADMITTED: a member's id, or nothing. */
struct kith_bytes kith_inquiry_answer(struct kith_app *s, struct kith_bytes name);
void kith_inquiry_tick(struct kith_inquiry *q, struct kith_app *s);
kith_us kith_inquiry_deadline(const struct kith_inquiry *q);

#endif
