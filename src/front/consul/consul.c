/* SPDX-License-Identifier: ISC */
#include "front/consul/consul.h"

const struct kith_http_route *const kith_consul_tables[] = {
	kith_consul_catalog_routes,
	kith_consul_agent_routes,
	kith_consul_change_routes,
	kith_consul_cluster_routes,
	NULL,
};
