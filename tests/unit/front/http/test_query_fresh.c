/* SPDX-License-Identifier: ISC */
/*
 * Property: after any sequence of member and service transitions, the cached directory and every
 * waiting client agree with a fresh read of the node. DNS and the RPC answer from that directory.
 * KITH_SEED repeats one run.
 */
#include <config.h>

#include "story/story.h"

#include "api/calls/app.h"
#include "base/mem.h"
#include "base/rng.h"
#include "base/text.h"
#include "directory/directory.h"
#include "front/consul/consul.h"
#include "front/http/http.h"
#include "registry/offers.h"
#include "sim/world/offers.h"
#include "sim/world/process.h"
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { HOSTS = 4, SEEDS = 6, STEPS = 60, TEXT_MAX = 4096 };
enum { MEMBERS = 1, SERVICES = 2, TIMES = 4 }; /* parts of the state */

/* Long polls, and the part of the state that each must be woken for. */
static const struct {
	const char *target;
	unsigned parts;
} polls[] = {
	{"/kith/v1/members?wait_ms=600000&index=", MEMBERS},
	{"/kith/v1/services?wait_ms=600000&index=", SERVICES},
	{"/kith/v1/changes?wait_ms=600000&from=", MEMBERS | SERVICES},
	{"/v1/health/service/web?wait=10m&index=", SERVICES},
};
enum { POLLS = sizeof polls / sizeof *polls };

/* Host 0 of the cluster, with the front ends of a daemon. */
struct observer {
	struct cluster *cluster;
	struct kith_directory directory;
	struct kith_offers *offers;
	struct kith_app app;
	struct kith_http *http;
	struct kith_http_call *calls[POLLS];
	char believed[POLLS][TEXT_MAX]; /* the state when the poll was last answered */
	unsigned releases;
};

static void write_member(struct kith_text *t, const struct kith_member *m)
{
	kith_text_str(t, m->name);
	kith_text_str(t, m->quarantined ? " quarantined " : " ");
	kith_text_str(t, kith_status_name(m->status));
	kith_text_hex(t, m->addrs[0].ip, 4);
	kith_text_hex(t, m->tags.p, m->tags.len);
	kith_text_str(t, "\n");
}

static void describe(const struct kith_directory *d, unsigned parts, char out[TEXT_MAX])
{
	struct kith_text t;

	kith_text_init(&t, out, TEXT_MAX);
	for (uint32_t i = 0; (parts & MEMBERS) && i < d->member_count; i++)
		write_member(&t, kith_directory_by_id(d, i));
	for (uint32_t i = 0; (parts & SERVICES) && i < d->offer_count; i++) {
		const struct kith_service *s = &kith_directory_offer(d, i)->service;

		kith_text_u64(&t, s->port);
		kith_text_str(&t, kith_service_is_usable(s) ? " usable " : " unusable ");
		if (parts & TIMES)
			kith_text_u64(&t, s->health_since);
		write_member(&t, kith_directory_offer(d, i)->member);
	}
	assert_false(t.cut);
}

static void read_fresh(struct observer *o, unsigned parts, char out[TEXT_MAX])
{
	struct kith_directory fresh;

	kith_directory_init(&fresh, cluster_node(o->cluster, 0), &kith_alloc_libc, 0);
	assert_int_equal(kith_directory_update(&fresh), 0);
	describe(&fresh, parts, out);
	kith_directory_fini(&fresh);
}

static struct kith_rpc_time now_of(const struct observer *o)
{
	return (struct kith_rpc_time){cluster_clock(o->cluster, 0),
				      process_wall_clock(o->cluster->nodes)};
}

static void on_event(void *ctx, struct cluster_node *n, const struct kith_event *e)
{
	struct observer *o = ctx;

	if (n->index != 0)
		return;
	o->releases += e->kind == KITH_EVENT_RELEASED;
	kith_app_event(&o->app, now_of(o), e);
}

static void start_poll(struct observer *o, size_t i, uint64_t index)
{
	char target[128];
	const struct kith_http_asked asked = {.method = "GET", .target = target};

	snprintf(target, sizeof target, "%s%" PRIu64, polls[i].target, index);
	o->calls[i] = kith_http_ask(o->http, now_of(o), &asked, NULL);
	assert_non_null(o->calls[i]);
}

/* Header names and values each end in NUL. */
static uint64_t index_of(const struct kith_http_call *call)
{
	const char *name = memmem(call->headers.p, call->headers.len, "-Index", sizeof "-Index");

	assert_non_null(name);
	return strtoull(name + sizeof "-Index", NULL, 10);
}

/* Runs the front ends; each client that is answered notes the state and polls again. */
static void serve(struct observer *o)
{
	struct kith_http_call *call;

	kith_app_tick(&o->app, now_of(o));
	kith_http_tick(o->http, now_of(o));
	while ((call = kith_http_ready(o->http)) != NULL) {
		const uint64_t index = index_of(call);
		size_t i = 0;

		while (i < POLLS - 1 && o->calls[i] != call)
			i++;
		assert_int_equal(call->status, 200);
		kith_http_close(&call);
		read_fresh(o, polls[i].parts, o->believed[i]);
		start_poll(o, i, index);
	}
}

static void expect_fresh(struct observer *o, const char *who, unsigned parts, const char *held)
{
	char fresh[TEXT_MAX];

	read_fresh(o, parts, fresh);
	CLUSTER_CHECK(o->cluster, strcmp(held, fresh) == 0, "%s has\n%sbut a fresh read has\n%s",
		      who, held, fresh);
}

static void run_checked(struct observer *o, kith_us duration_us)
{
	char cached[TEXT_MAX];

	for (kith_us at_us = 0; at_us < duration_us; at_us += S / 2) {
		cluster_run(o->cluster, S / 2);
		serve(o);
		for (size_t i = 0; i < POLLS; i++)
			expect_fresh(o, polls[i].target, polls[i].parts, o->believed[i]);
		assert_int_equal(kith_directory_update(&o->directory), 0);
		describe(&o->directory, MEMBERS | SERVICES | TIMES, cached);
		expect_fresh(o, "the directory", MEMBERS | SERVICES | TIMES, cached);
	}
}

static void restart(struct observer *o, uint32_t host, kith_us down_us)
{
	cluster_crash(o->cluster, host);
	run_checked(o, down_us);
	cluster_start(o->cluster, host);
	cluster_join(o->cluster, host, 0);
}

static void transition(struct observer *o, struct kith_rng *rng)
{
	struct cluster *c = o->cluster;
	const uint32_t any = kith_rng_below(rng, HOSTS), other = 1 + kith_rng_below(rng, HOSTS - 1);
	const uint16_t variant = (uint16_t)kith_rng_below(rng, 3);

	switch (kith_rng_below(rng, 10)) {
	case 0:
	case 1:
		(void)cluster_offer(c, any, "web", variant, 0); /* port 0 withdraws it */
		break;
	case 2:
		assert_int_equal(cluster_tag(c, any, "role", variant == 0 ? "a" : "b"), 0);
		break;
	case 3:
		cluster_move(c, any);
		break;
	case 4:
		assert_int_equal(variant == 0 ? cluster_leave(c, other)
					      : cluster_announce_restart(c, other, 3),
				 0);
		run_checked(o, S);
		(void)cluster_forget(c, 0, other);
		restart(o, other, variant * S);
		break;
	case 5:
		(void)kith_node_release(cluster_node(c, 0), cluster_clock(c, 0),
					&c->nodes[other].mid);
		process_tick(c->nodes);
		break;
	default:
		restart(o, other, 4 * S);
	}
	run_checked(o, 2 * S);
}

static int refuse_leave(void *ctx, struct kith_rpc_time t)
{
	(void)ctx;
	(void)t;
	return KITH_ESTATE;
}

static void open_front_ends(struct observer *o)
{
	struct kith_node *node = cluster_node(o->cluster, 0);
	const struct kith_rpc_host rpc = {.node = node,
					  .directory = &o->directory,
					  .cluster = "x",
					  .version = "0",
					  .leave = refuse_leave};
	struct kith_http_host http = {.node = node,
				      .directory = &o->directory,
				      .cluster = "x",
				      .version = "0",
				      .token = ""};

	kith_directory_init(&o->directory, node, &kith_alloc_libc, now_of(o).unix_ms);
	assert_int_equal(kith_app_init(&o->app, &rpc, now_of(o)), 0);
	http.app = &o->app;
	http.offers = o->offers = kith_offers_new(node, &kith_alloc_libc);
	assert_int_equal(kith_http_new(&o->http, &http, kith_consul_tables), 0);
	o->cluster->on_event = on_event;
	o->cluster->on_event_ctx = o;
	for (size_t i = 0; i < POLLS; i++)
		start_poll(o, i, 1);
}

static void every_view_agrees_with_a_fresh_read(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct observer o = {.cluster = story_joined(HOSTS, seed)};
		uint8_t entropy[16];
		struct kith_rng rng;

		world_fill(&o.cluster->world, entropy, sizeof entropy);
		kith_rng_init(&rng, entropy);
		open_front_ends(&o);
		for (int step = 0; step < STEPS; step++)
			transition(&o, &rng);
		assert_int_equal(cluster_revoke(o.cluster, 0, 1), 0);
		run_checked(&o, 1810 * S); /* the remaining quarantines end by themselves */
		assert_true(o.releases > 0);
		kith_http_free(&o.http);
		kith_app_fini(&o.app);
		kith_offers_free(&o.offers);
		kith_directory_fini(&o.directory);
		cluster_free(&o.cluster);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_view_agrees_with_a_fresh_read),
	};

	return story_run(tests);
}
