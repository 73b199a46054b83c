/* SPDX-License-Identifier: ISC */
/* The HTTP front end over a real node whose catalogue the test fills and changes. */
#ifndef KITH_TEST_CHURN_WORLD_H
#define KITH_TEST_CHURN_WORLD_H

#include "api/calls/app.h"
#include "directory/failover.h"
#include "front/http/http.h"
#include "unit/core/core_services.h"

struct churn_world {
	struct fix fix;
	struct person *people; /* owned; named p1, p2, ... */
	uint32_t people_count;
	struct kith_directory directory;
	struct kith_offers *offers;
	struct kith_app app;
	struct kith_http *http;
	struct kith_failover failover; /* "list", with the service "few" */
	struct kith_rpc_time t;
};

void churn_open(struct churn_world *w, uint32_t members);
void churn_close(struct churn_world *w);
/* Signs and stores a record. Port 0 withdraws the instance. */
void churn_offer(struct churn_world *w, struct person *p, struct kith_service_body body);
/* The same with the weight in the body, instead of 1. */
void churn_offer_weighted(struct churn_world *w, struct person *p, struct kith_service_body body);
/* Runs one turn of the daemon's loop. Only the front end's clock advances. */
void churn_turn(struct churn_world *w, kith_us after_us);
/* Returns the answered call, which the caller closes. A body makes it a POST. */
struct kith_http_call *churn_ask(struct churn_world *w, const char *target, const char *body);

/* --- the cost of each route; churn_routes.c --- */

struct churn_route {
	const char *target, *body; /* an @ stands for the id of p1 */
	const char *grows_with;	   /* NULL: the cost must not depend on the cluster's size */
};

/* Ends with a NULL target. */
extern const struct churn_route churn_routes[];

/* Gives each member ten instances with five tags: one of "big", and nine of so many other names.
 * The first ten members have the tag rack=a and run "few". One instance is critical. */
void churn_fill(struct churn_world *w, uint32_t names);
/* Returns the mean rise of the meter for one change and the answer after it. */
uint64_t churn_cost(struct churn_world *w, const struct churn_route *route, uint32_t changes,
		    uint64_t (*meter)(void), size_t *answer_bytes);

#endif
