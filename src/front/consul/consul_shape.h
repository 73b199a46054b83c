/* SPDX-License-Identifier: ISC */
/*
 * front/consul/consul_shape.h: members and what they offer, as Consul's clients expect to read them.
 *
 *	member             -> Node, Member, and the check serfHealth, which tells whether it is alive
 *	offer of a member  -> Service, AgentService, CatalogService, and its checks
 *	both               -> the entry of health/service: {Node, Service, Checks}
 *
 * Another host knows the health of an offer and not the single checks behind it, so there is one check
 * `service:ID` for each, also for what has none of its own: some clients send nobody to a service
 * without. An offer that is drained has `_service_maintenance:ID` beside it.
 *
 * The keys, and which collections may be null, are Consul's. Named ports are tagged addresses. What a
 * client may compare (CreateIndex, ModifyIndex) is the same while nothing else in the object changes.
 */
#ifndef KITH_QUERY_CONSUL_SHAPE_H
#define KITH_QUERY_CONSUL_SHAPE_H

#include "codec/out.h"
#include "directory/grade.h"

/* One check in the order in which Consul's clients weigh them: the worst is that of the whole. */
struct kith_consul_check {
	const char *prefix; /* CheckID is this, and then the id */
	struct kith_bytes id;
	const char *name;   /* NULL: "Service 'NAME' check" */
	const char *type;
	enum kith_service_health status;
	struct kith_bytes notes, output;
	uint32_t interval_ms, timeout_ms; /* 0: not told */
};
enum { KITH_CONSUL_CHECKS_MAX = 2 };

/* The Consul release that kithd follows. Clients enable features by it. */
#define KITH_CONSUL_VERSION "1.12.0"

/* Returns whether the member's serfHealth depends on the answers. */
bool kith_consul_is_down(const struct kith_member *m);
/* serfHealth. It passes for any member that has an instance in the answer. */
struct kith_consul_check kith_consul_member_check(const struct kith_member *m, bool is_serving);
/* _service_maintenance:ID, or _node_maintenance if `id` is empty. */
struct kith_consul_check kith_consul_maintenance_check(struct kith_bytes id, struct kith_bytes reason);
/* Those of an offer alone, without its member's; returns how many. */
uint32_t kith_consul_offer_checks(const struct kith_offer *o,
				  struct kith_consul_check checks[KITH_CONSUL_CHECKS_MAX]);
/* The worst of all of them, its member's included. */
enum kith_service_health kith_consul_health(const struct kith_offer *o);

/* What Consul calls the meta of a node: the member's tags and, unless one is called so, its zone. */
bool kith_consul_meta(const struct kith_member *m, struct kith_bytes key, struct kith_bytes *value);

/* The id of a member as Consul writes them: stable, and of the form that clients expect. */
enum { KITH_CONSUL_ID_SIZE = 37 };
const char *kith_consul_id(const struct kith_mid *mid, char text[KITH_CONSUL_ID_SIZE]);
void kith_consul_write_key_id(struct kith_writer *w, const char *key, const struct kith_mid *mid);

/* Each writes one value. `datacenter` is the name that all are in; `index` that of the last change. */
void kith_consul_write_node(struct kith_writer *w, const char *datacenter, const struct kith_member *m,
			    uint64_t index);
void kith_consul_write_member(struct kith_writer *w, const char *datacenter,
			      const struct kith_member *m);
/* What an AgentService has beyond a Service. */
struct kith_consul_local {
	const char *datacenter;
	const char *hash;  /* that a client waits with, or NULL */
	bool has_override; /* see registry/override_copy.h */
};
/* Writes an AgentService, or a Service if `local` is NULL. */
void kith_consul_write_service(struct kith_writer *w, const struct kith_offer *o,
			       const struct kith_consul_local *local);
void kith_consul_write_catalog(struct kith_writer *w, const char *datacenter, const struct kith_offer *o);
/* o NULL: a check of the member. */
void kith_consul_write_check(struct kith_writer *w, const struct kith_member *m,
			     const struct kith_offer *o, const struct kith_consul_check *check,
			     uint64_t index);
/* `drain_reason` is NULL unless the member is known to be drained as a whole. */
void kith_consul_write_health(struct kith_writer *w, const char *datacenter, const struct kith_offer *o,
			      const char *drain_reason);

#endif
