/* SPDX-License-Identifier: ISC */
/*
 * front/consul/consul_ask.h: what every question of Consul's catalogue has in common: which
 * instances or members are meant, whether to wait for a change, and the headers of the answer.
 *
 *	static void health_service(struct kith_http_call *c)
 *	{
 *		struct kith_consul_ask ask;
 *		const struct kith_offer_range range = ...;
 *
 *		if (!kith_consul_ask_read(&ask, c, &row) || !kith_consul_ask_is_due(&ask, range.index))
 *			return;                            it is refused, or it waits
 *		for each offer of the range: kith_consul_ask_add(&ask, member, offer, check);
 *		kith_consul_ask_answer(&ask);              those that are meant, in their order, as a list
 *	}
 */
#ifndef KITH_QUERY_CONSUL_ASK_H
#define KITH_QUERY_CONSUL_ASK_H

#include "front/consul/consul_filter.h"
#include "front/consul/consul_shape.h"
#include "front/http/http.h"

/* What a list has: members, offers of theirs, or the checks of either. */
struct kith_consul_item {
	const struct kith_member *member;
	const struct kith_offer *offer; /* NULL: the member alone */
	struct kith_decision route;     /* of the offer, in this answer */
	uint32_t check;                 /* which of its checks, where they are listed */
	kith_us rtt;                    /* to where `near` says; KITH_NEVER: not known, or not asked */
	uint32_t place;                 /* as it was added */
	bool has_passed;                /* the filter, as the sieve has recorded */
};

struct kith_consul_ask {
	struct kith_http_call *c;
	struct kith_directory *d;
	const struct kith_consul_row *row; /* of the list that is asked for; NULL: the answer is none */
	struct kith_bytes zone; /* asked for as the datacenter; without bytes: the whole cluster */
	uint64_t index;         /* that the client has; 0: none */
	uint64_t answer_index;
	kith_us wait;
	bool only_passing;
	bool is_known; /* the result of kith_wait_knows_service() */
	bool is_lookup; /* the items are instances, which the client may call */
	const struct kith_member *near; /* NULL: in no such order */

	struct kith_consul_item *items; /* owned; until the answer */
	uint32_t count, room;
	bool has_memory;
	bool has_idle; /* an item may have the weight 0 */
};

/* How an item is written, and what `filter` may ask of it. */
struct kith_consul_row {
	void (*write)(struct kith_writer *w, const struct kith_consul_ask *a,
		      const struct kith_consul_item *item);
	const struct kith_expr_fields *fields;
};

/* Adds the items of a record of the directory; `decided` is its copy with the answer's decision. */
typedef void kith_consul_add_f(struct kith_consul_ask *a, const struct kith_offer *o,
			       const struct kith_offer *decided);

/* false: it is answered that the question is wrong. */
[[nodiscard]] bool kith_consul_ask_read(struct kith_consul_ask *a, struct kith_http_call *c,
					const struct kith_consul_row *row);
/* `index`: of the last change of what is asked for. false: the client has it and waits for the next, or its
 * filter is wrong; true: the answer is begun, with the headers that clients look at. */
[[nodiscard]] bool kith_consul_ask_is_due(struct kith_consul_ask *a, uint64_t index);
/* Decides about the instances of one service for this question, whose datacenter, tags, node-meta and
 * filter add to `within`. That may be NULL. False: the request is answered, or waits for a turn. */
[[nodiscard]] bool kith_consul_ask_decide(struct kith_consul_ask *a, struct kith_offer_range range,
					  const struct kith_selection *within, kith_consul_add_f *add);
/* Opens the sieve of this route, topic and the arguments that select entries. */
void kith_consul_ask_sieve(const struct kith_consul_ask *a, struct kith_sieve *sieve,
			   struct kith_bytes topic, uint32_t span);
/* Unless the sieve is primed, takes back the answer that has begun, and returns true. The request then
 * runs again in the next turn. */
bool kith_consul_ask_yields(struct kith_consul_ask *a, bool is_primed);
/* Returns whether the item passes the request's filter. */
bool kith_consul_ask_passes(const struct kith_consul_ask *a, struct kith_consul_filter *f,
			    const struct kith_consul_item *item);
/* Returns whether the request has a zone, a tag, node-meta or a filter. */
bool kith_consul_ask_is_narrow(const struct kith_consul_ask *a);
/* Returns the item's offer with the decision for this answer. */
struct kith_offer kith_consul_item_offer(const struct kith_consul_item *item);
/* Whether the member has not left, and has the datacenter and node-meta of the question. */
bool kith_consul_ask_means(const struct kith_consul_ask *a, const struct kith_member *m);
/* Puts it in the list if it is meant: its datacenter, tags, node-meta, and whether it passes. */
void kith_consul_ask_add(struct kith_consul_ask *a, const struct kith_member *m, const struct kith_offer *o,
			 uint32_t check);
/* The same with another decision than the directory's. */
void kith_consul_ask_add_decided(struct kith_consul_ask *a, const struct kith_offer *o,
				 const struct kith_offer *decided, uint32_t check);
/* Leaves in the list what `filter` means, the nearest first if that is asked for. false: it is answered
 * that it could not be done, and the list is gone. */
[[nodiscard]] bool kith_consul_ask_select(struct kith_consul_ask *a);
/* Answers with the list as an array, or as the next slice of one, and frees it. */
void kith_consul_ask_answer(struct kith_consul_ask *a);
/* The same through the cache, for the instances of one service. The row must write nothing that can
 * change while the answer's index stays. */
void kith_consul_ask_answer_cached(struct kith_consul_ask *a);
void kith_consul_ask_free(struct kith_consul_ask *a);

/* Begins the history entry of a change; consul_audit.c. */
void kith_consul_audit(struct kith_http_call *c, const char *event);
/* A refusal that names an id: before, the id, behind. */
void kith_consul_refuse_id(struct kith_http_call *c, unsigned status, const char *before,
			   struct kith_bytes id, const char *behind);

/* The filter of a request; without one it means everything. false: it is answered that it is wrong; else
 * it needs kith_consul_filter_fini(). */
[[nodiscard]] bool kith_consul_ask_filter(struct kith_http_call *c, const struct kith_expr_fields *fields,
					  struct kith_consul_filter *f);

#endif
