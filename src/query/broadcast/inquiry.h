/* SPDX-License-Identifier: ISC */
/*
 * query/broadcast/inquiry.h: decides whether a ticket's host has taken the name of an admitted
 * host.
 *
 * This host may have joined after the admitted host was forgotten. If it has no record of the name,
 * it therefore asks admitted members, the witnesses. See Names in kith-protocol(7).
 */
#ifndef KITH_QUERY_INQUIRY_H
#define KITH_QUERY_INQUIRY_H

#include <kith/broadcast.h>

struct kith_app;

enum { KITH_FREE_NAMES_MAX = 32 };

enum kith_name_verdict { KITH_NAME_OWN, KITH_NAME_FOREIGN, KITH_NAME_PENDING };

/* Starts as all zeros. One inquiry runs at a time. */
struct kith_inquiry {
	char name[KITH_NAME_MAX + 1]; /* empty if none runs */
	uint32_t token;		      /* of its query, or 0 */
	uint32_t witnesses, silent;
	uint32_t failures; /* queries without any answer; each doubles the waits */
	kith_us retry_at;
	struct {
		char name[KITH_NAME_MAX + 1];
		kith_us until;
	} free_names[KITH_FREE_NAMES_MAX]; /* no witness knew them */
	uint32_t next_free;
};

static inline bool kith_inquiry_is_running(const struct kith_inquiry *q)
{
	return q->name[0] != '\0';
}

/* Judges the name of a sender. After PENDING, call it again when no inquiry is running. */
enum kith_name_verdict kith_inquiry_judge(struct kith_inquiry *q, struct kith_app *s,
					  const struct kith_broadcast *b);
/* Returns this host's answer to KITH_QUERY_ADMITTED: a member's id, or nothing. */
struct kith_bytes kith_inquiry_answer(struct kith_app *s, struct kith_bytes name);
void kith_inquiry_tick(struct kith_inquiry *q, struct kith_app *s);
kith_us kith_inquiry_deadline(const struct kith_inquiry *q);

#endif
