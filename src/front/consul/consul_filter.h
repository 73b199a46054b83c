/* SPDX-License-Identifier: ISC */
/*
 * front/consul/consul_filter.h: `filter=` of Consul's clients, in the language of
 * codec/expr.h: the fields are those of the answer, by the names that they have there
 * ("Service.Meta.env", "Checks.Status").
 *
 *	an object, written as msgpack and read again --> its values by the names of a table
 */
#ifndef KITH_QUERY_CONSUL_FILTER_H
#define KITH_QUERY_CONSUL_FILTER_H

#include "codec/expr.h"
#include "codec/out.h"
#include "codec/tree.h"

/* What can be asked of each shape (front/consul/consul_shape.h). Their objects are struct
 * kith_value. */
extern const struct kith_expr_fields kith_consul_node_fields;
extern const struct kith_expr_fields kith_consul_member_fields;
extern const struct kith_expr_fields kith_consul_coordinate_fields;
extern const struct kith_expr_fields kith_consul_service_fields; /* also of an AgentService */
extern const struct kith_expr_fields kith_consul_catalog_fields;
extern const struct kith_expr_fields kith_consul_check_fields;
extern const struct kith_expr_fields kith_consul_health_fields;

struct kith_consul_filter {
	struct kith_expr expr;
	struct kith_buf buf;
	struct kith_writer w;   /* for the next object */
	struct kith_tree *tree; /* owned */
	bool lacked_memory;     /* so an object may have been refused wrongly */
};

/* KITH_EINVAL, KITH_ETOOBIG with a sentence, KITH_ENOMEM. It needs kith_consul_filter_fini() either way. */
[[nodiscard]] int kith_consul_filter_init(struct kith_consul_filter *f,
					  const struct kith_expr_fields *fields, struct kith_bytes text,
					  const struct kith_alloc *alloc,
					  char why[KITH_EXPR_WHY_MAX]);
void kith_consul_filter_fini(struct kith_consul_filter *f);
/* Where to write an object, one at a time; and whether it is meant. */
struct kith_writer *kith_consul_filter_begin(struct kith_consul_filter *f);
bool kith_consul_filter_matches(struct kith_consul_filter *f);

#endif
