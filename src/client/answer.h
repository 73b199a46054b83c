/* SPDX-License-Identifier: ISC */
/*
 * client/answer.h: what kithd says of services and members, as the structures of <kith/client.h>.
 *
 *	kith_answer_take(a, page) for each page of a reply -> a->services or a->members, a->count
 *
 * All of one answer lies in blocks of its own and goes with it.
 */
#ifndef KITH_CLIENT_ANSWER_H
#define KITH_CLIENT_ANSWER_H

#include "client/reply.h"

#include <kith/client.h>

enum kith_answer_kind { KITH_ANSWER_SERVICES, KITH_ANSWER_MEMBERS, KITH_ANSWER_FAILOVER };

struct kith_answer_block;

struct kith_client_told {
	enum kith_answer_kind kind;
	struct kith_client_answer answer; /* what the program sees; its age is set when it is given */
	struct kith_answer_block *blocks; /* owned: texts and lists */
	void *items;                      /* owned: the services or members */
	uint32_t room;
	/* Owned: the services for a pick, if silence makes them differ from the answer. */
	struct kith_client_service *steady;
	uint32_t steady_count, steady_room;
	const char *entry; /* the failover entry that answered, or ""; lies in the blocks */
	bool has_no_memory;
};

/* Zeros but for the kind are an empty answer. */
void kith_told_free(struct kith_client_told *t);
/* Appends what a reply of kith.services or kith.members lists. KITH_ENOMEM. */
KITH_MUST_USE int kith_told_add(struct kith_client_told *t, struct kith_value reply);

#endif
