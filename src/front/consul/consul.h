/* SPDX-License-Identifier: ISC */
/*
 * front/consul/consul.h: the part of Consul's HTTP API that finds and registers services, under /v1/.
 *
 *	consul_catalog.c  who is there and what they offer: catalog, health, coordinate
 *	consul_agent.c    this host: its services, checks and members, and status
 *	consul_change.c   this host: what is registered, and how it says that it is
 *	consul_cluster.c  reload, join, leave and force-leave
 *
 * Questions go through front/consul/consul_ask.h, answers through
 * front/consul/consul_shape.h, what is registered through front/consul/consul_body.h. Texts
 * and numbers of errors are Consul's, since clients look for them. The manual is kith-consul(7).
 */
#ifndef KITH_QUERY_CONSUL_H
#define KITH_QUERY_CONSUL_H

#include "front/http/http.h"

extern const struct kith_http_route kith_consul_catalog_routes[];
extern const struct kith_http_route kith_consul_agent_routes[];
extern const struct kith_http_route kith_consul_change_routes[];
extern const struct kith_http_route kith_consul_cluster_routes[];
/* The tables above, for kith_http_new(). */
extern const struct kith_http_route *const kith_consul_tables[];

/* The handler of kith.import, for kith_rpc_host.import. */
void kith_consul_import(struct kith_request *r);

#endif
