/* SPDX-License-Identifier: ISC */
/* proxy/answers.h: keeps a route's choice equal to kithd's answer. Without kithd, the last one stays. */
#ifndef KITH_PROXY_ANSWERS_H
#define KITH_PROXY_ANSWERS_H

#include "proxy/route.h"

#include <kith/client.h>

/* Returns true if one of the proxy's own listeners would get a connection to this address. */
typedef bool kith_is_own_listener_f(const struct kith_addr *a);

/* Sets r->answers. `socket` may be NULL. */
void kith_answers_start(struct kith_proxy_route *r, const char *socket,
			kith_is_own_listener_f *is_own);
void kith_answers_stop(struct kith_proxy_route *r);
/* Applies the last answer again, after host names or listeners have changed. */
void kith_answers_apply(struct kith_proxy_route *r);
struct kith_client_query kith_mapping_query(const struct kith_mapping *m);

#endif
