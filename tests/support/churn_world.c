/* SPDX-License-Identifier: ISC */
#include "support/churn_world.h"

#include "api/state/changes.h"
#include "base/mem.h"
#include "front/consul/consul.h"
#include "registry/offers.h"

#include <stdlib.h>

enum { SLICES_MAX = 10000 }; /* of one answer */

static int refuse_leave(void *ctx, struct kith_rpc_time t)
{
	(void)ctx;
	(void)t;
	return KITH_ESTATE;
}

static void open_front_end(struct churn_world *w)
{
	const struct kith_rpc_host rpc = {.node = w->fix.n,
					  .directory = &w->directory,
					  .cluster = "x",
					  .version = "0",
					  .leave = refuse_leave};
	struct kith_http_host http = {.node = w->fix.n,
				      .directory = &w->directory,
				      .app = &w->app,
				      .cluster = "x",
				      .version = "0",
				      .token = ""};

	kith_directory_init(&w->directory, w->fix.n, &kith_alloc_libc, 1);
	w->offers = kith_offers_new(w->fix.n, &kith_alloc_libc);
	http.offers = w->offers;
	assert_int_equal(kith_app_init(&w->app, &rpc, w->t), 0);
	assert_int_equal(kith_http_new(&w->http, &http, kith_consul_tables), 0);
	kith_changes_failovers(&w->app, &w->failover, 1);
}

void churn_open(struct churn_world *w, uint32_t members)
{
	*w = (struct churn_world){.people = calloc(members, sizeof(*w->people)),
				  .people_count = members,
				  .failover = {"list", 1, {{.service = "few"}}},
				  .t = {FIX_START, (int64_t)FIX_UNIX_S * 1000}};
	assert_non_null(w->people);
	fix_init(&w->fix);
	w->fix.config.alloc = kith_alloc_libc;
	fix_start(&w->fix);
	for (uint32_t i = 0; i < members; i++) {
		assert_non_null(person_joins(&w->fix, &w->people[i], i + 1));
		fix_forget(&w->fix);
	}
	open_front_end(w);
}

void churn_close(struct churn_world *w)
{
	kith_http_free(&w->http);
	kith_app_fini(&w->app);
	kith_offers_free(&w->offers);
	kith_directory_fini(&w->directory);
	fix_end(&w->fix);
	free(w->people);
}

void churn_offer(struct churn_world *w, struct person *p, struct kith_service_body body)
{
	body.weight = 1;
	churn_offer_weighted(w, p, body);
}

void churn_offer_weighted(struct churn_world *w, struct person *p, struct kith_service_body body)
{
	uint8_t bytes[KITH_RECORD_MAX], record[KITH_RECORD_MAX];
	size_t len = sizeof(bytes);

	body.flags = body.port == 0 ? KITH_SERVICE_DELETED : body.flags;
	body.since = FIX_UNIX_S;
	kith_service_key(body.key, body.id);
	assert_int_equal(kith_service_body_write(&body, bytes, &len), 0);
	len = person_sign(&w->fix, p, KITH_RECORD_SERVICE, p->epoch, ++p->numbered,
			  (struct kith_bytes){bytes, len}, record);
	(void)kith_store_record(w->fix.n, NULL, (struct kith_bytes){0},
				(struct kith_bytes){record, len}, KITH_STORE_BY_SYNC);
	fix_collect(&w->fix);
}

void churn_turn(struct churn_world *w, kith_us after_us)
{
	w->t.now += after_us;
	w->t.unix_ms += after_us / KITH_MS;
	fix_collect(&w->fix);
	for (size_t i = 0; i < w->fix.out_count; i++)
		if (w->fix.outs[i].out.kind == KITH_OUT_EVENT)
			kith_app_event(&w->app, w->t, &w->fix.outs[i].out.event);
	fix_forget(&w->fix);
	kith_app_tick(&w->app, w->t);
	kith_http_tick(w->http, w->t);
}

struct kith_http_call *churn_ask(struct churn_world *w, const char *target, const char *body)
{
	const struct kith_http_asked asked = {
		.method = body != NULL ? "POST" : "GET",
		.target = target,
		.body = {(const uint8_t *)body, body != NULL ? strlen(body) : 0}};
	struct kith_http_call *c = kith_http_ask(w->http, w->t, &asked, NULL), *ready;

	assert_non_null(c);
	kith_http_tick(w->http, w->t);
	for (uint32_t turns = 0; (ready = kith_http_ready(w->http)) == NULL; turns++) {
		assert_true(turns < SLICES_MAX);
		churn_turn(w, 0);
	}
	assert_ptr_equal(ready, c);
	return c;
}
