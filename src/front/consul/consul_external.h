/* SPDX-License-Identifier: ISC */
/*
 * front/consul/consul_external.h: catalog/register and catalog/deregister.
 *
 * Consul's catalogue has nodes, each with an address, services and checks. kith has only members,
 * so this host offers each such service under the id "@NODE:ID". The definition stores the node's
 * address and the checks that apply to the service, and the worst of those checks is its health.
 *
 * Both functions return an error of kith_offers_put(), or KITH_EINVAL with a refusal. Without a
 * refusal, no->status is 0. A dry run comes first, so that a refused request changes nothing.
 */
#ifndef KITH_QUERY_CONSUL_EXTERNAL_H
#define KITH_QUERY_CONSUL_EXTERNAL_H

#include "front/consul/consul_body.h"
#include "front/http/http.h"

/* After an error of kith_offers_put(), *d is the service that was refused. */
[[nodiscard]] int kith_consul_external_register(struct kith_http_call *c, struct kith_value body,
						struct kith_definition *d,
						struct kith_consul_refusal *no);
[[nodiscard]] int kith_consul_external_deregister(struct kith_http_call *c, struct kith_value body,
						  struct kith_consul_refusal *no);

#endif
