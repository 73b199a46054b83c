/* SPDX-License-Identifier: ISC */
/* Records a change through Consul's API in the history. */
#ifndef KITH_QUERY_CONSUL_AUDIT_H
#define KITH_QUERY_CONSUL_AUDIT_H

#include "query/front/http/http.h"

/* Call it once the request has its status. Skips the heartbeats of TTL checks. */
void kith_consul_audit(struct kith_http_call *c);

#endif
