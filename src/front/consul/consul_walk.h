/* SPDX-License-Identifier: ISC */
/* front/consul/consul_walk.h: questions about the whole cluster, at the cost of their answer. */
#ifndef KITH_QUERY_CONSUL_WALK_H
#define KITH_QUERY_CONSUL_WALK_H

#include "front/consul/consul_ask.h"

/* Adds the items of an offer, or of the member alone if the offer is NULL. */
typedef void kith_consul_visit_f(struct kith_consul_ask *a, const struct kith_member *m,
				 const struct kith_offer *o);

/* Visits the next slice of the members, and then of the offers if the rows are checks. It may skip
 * an entry whose items the filter would remove. `topic` holds all that `visit` reads from the path.
 * Returns false if the request is answered, or waits for a turn. */
[[nodiscard]] bool kith_consul_walk(struct kith_consul_ask *a, struct kith_bytes topic,
				    kith_consul_visit_f *visit);
/* The visitor for lists with one item for each entry. */
kith_consul_visit_f kith_consul_walk_add;
/* Answers with the names and tags of the matching offers. */
void kith_consul_walk_names(struct kith_consul_ask *a);

#endif
