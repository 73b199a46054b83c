/* SPDX-License-Identifier: ISC */
/* agent/services.h: passes the program's services to the node. As in kithd, the record of a service
 * at the member's addresses follows its sockets (base/listening.h), so the agent keeps a copy of it. */
#ifndef KITH_AGENT_SERVICES_H
#define KITH_AGENT_SERVICES_H

#include "host/bound.h"
#include <kith/kith.h>

/* Starts as all zeros. */
struct kith_agent_services {
	struct kith_agent_copy *first; /* owned list */
	struct kith_bound bound;
	kith_us due;	    /* of the next listing */
	kith_us stirred_at; /* the last change of a registration or a socket */
};

/* These two have the results of kith_node_service_put() and kith_node_service_drop(). */
[[nodiscard]] int kith_agent_services_put(struct kith_agent_services *s, struct kith_node *node,
					  kith_us now, const struct kith_service_def *def);
[[nodiscard]] int kith_agent_services_drop(struct kith_agent_services *s, struct kith_node *node,
					   kith_us now, const char *id);
/* Follows the sockets, and returns the next deadline. */
kith_us kith_agent_services_tick(struct kith_agent_services *s, struct kith_node *node,
				 kith_us now);
void kith_agent_services_free(struct kith_agent_services *s);

#endif
