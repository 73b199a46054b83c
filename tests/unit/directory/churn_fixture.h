/* SPDX-License-Identifier: ISC */
/* A real node behind DNS and HTTP, with random changes and queries for property tests. */
#ifndef KITH_TEST_CHURN_FIXTURE_H
#define KITH_TEST_CHURN_FIXTURE_H

#include "support/churn_world.h"

#include "api/state/changes.h"
#include "base/mem.h"
#include "front/dns/dns_answer.h"
#include "sim/world/cluster.h"
#include "support/dns_client.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define COUNT(array) ((uint32_t)(sizeof(array) / sizeof(*(array))))
#define ANY(array) ((array)[below(COUNT(array))])

enum { PEOPLE = 10, IDLE_PORT = 3 };

/* A UDP answer holds only three SRV records in this domain. */
#define LABEL "a-label-that-takes-up-much-of-the-room-in-an-answer"
#define LONG_DOMAIN LABEL "." LABEL

static const char *const domains[] = {"kith.", LONG_DOMAIN};
static const struct kith_failover lists[] = {
	{"list", 3, {{"web", .tags = "x "}, {"web", .is_same_zone = true}, {.service = "db"}}}};

static struct churn_world w;
static struct kith_dns *dns;
static struct kith_dns_config config;
static struct kith_rng rng;
static uint32_t until_failure;

static inline uint32_t below(uint32_t n)
{
	return kith_rng_below(&rng, n);
}

static inline void *failing_realloc(void *ctx, void *p, size_t size)
{
	if (size > 0 && until_failure > 0 && --until_failure == 0)
		return NULL;
	return kith_alloc_libc.realloc(ctx, p, size);
}

static inline void open_world(uint32_t members)
{
	static struct kith_alloc alloc;

	churn_open(&w, members);
	for (struct person *p = w.people; p < w.people + members; p++) {
		person_may_offer(&w.fix, p, KITH_RIGHT_SERVICE | KITH_RIGHT_EXTERNAL, "*");
		p->seq++;
		assert_non_null(person_known(&w.fix, p));
		fix_forget(&w.fix);
	}
	assert_int_equal(kith_directory_update(&w.directory), 0);
	alloc = kith_alloc_libc;
	alloc.realloc = failing_realloc;
	w.directory.alloc = &alloc;
	kith_changes_failovers(&w.app, lists, COUNT(lists));
	config = (struct kith_dns_config){
		.domains = domains, .domain_count = 2, .udp_limit = 1232, .zone_min = 1};
	assert_int_equal(kith_dns_new(&dns, &config, &w.directory, (const uint8_t[16]){1}), 0);
}

static inline void close_world(void)
{
	kith_dns_free(&dns);
	churn_close(&w);
}

static inline struct kith_bytes ask(const struct dns_query *q, struct kith_dns_client client)
{
	struct kith_bytes answer;

	assert_int_equal(
		kith_dns_try_answer(dns, client, w.t, (struct kith_bytes){q->p, q->len}, &answer),
		KITH_DNS_ANSWERED);
	return answer;
}

/* --- changes --- */

static inline void change_member(struct person *p)
{
	switch (below(4)) {
	case 0:
		snprintf(p->c.name, sizeof(p->c.name), "p%u", below(PEOPLE));
		person_zone(&w.fix, p, below(2) ? "east" : w.directory.self->zone);
		break;
	case 1:
		p->body.addrs[0] = w.people[below(PEOPLE)].addr;
		break;
	case 2:
		p->epoch += below(4) == 0;
		p->body.state = below(8) ? KITH_MEMBER_ALIVE : KITH_MEMBER_LEFT;
		break;
	default:
		break;
	}
	p->seq++;
	(void)person_known(&w.fix, p);
}

static inline void change_status(struct kith_peer *peer)
{
	if (!kith_peer_is_up(peer))
		kith_peer_reap(w.fix.n, peer);
	else if (below(3))
		kith_silence_missed(w.fix.n, peer);
	else if (below(2))
		assert_true(kith_peer_unconfirm(w.fix.n, peer, w.fix.now));
	else
		kith_peer_set_status(w.fix.n, peer, KITH_STATUS_FAILED, NULL);
}

/* The weight follows the port, so that two records of one place give the same SRV record. No host
 * name is the target of a member too, because the random order would decide about its address. */
static inline void change_service(struct person *p)
{
	static const char *const names[] = {"web", "web", "web", "Web", "db", "db", "alias"};
	static const char *const ids[] = {"a", "b", "c", "d", "e"};
	static const char *const tags[] = {"", "\221\241x", "\221\241X", "\222\243y.z\241x"};
	static const char *const metas[] = {"", "", "\201\255kith-external\244true",
					    "\201\256kith-fail-open\244true"};
	static const char *const addrs[] = {"",
					    "",
					    "",
					    "\221\25010.0.0.3",
					    "\222\244h.ex\247fd00::1",
					    "\221\261p2.node.east.kith"};
	static const char *const targets[] = {"\221\260web.service.kith",
					      "\221\257list.query.kith"};
	const char *name = ANY(names);
	struct kith_service_body body = {.name = kith_bytes_of(name)};

	body.id = kith_bytes_of(ANY(ids));
	body.tags = kith_bytes_of(ANY(tags));
	body.meta = kith_bytes_of(ANY(metas));
	body.addrs = kith_bytes_of(strcmp(name, "alias") == 0 ? ANY(targets) : ANY(addrs));
	body.port = (uint16_t)below(6);
	body.weight = body.port == IDLE_PORT ? 0 : body.port;
	body.health = (uint8_t)(below(2) ? KITH_SERVICE_PASSING : below(KITH_SERVICE_HEALTH_COUNT));
	body.flags = below(8) ? 0 : KITH_SERVICE_MAINTENANCE;
	churn_offer_weighted(&w, p, body);
}

static inline void change_settings(void)
{
	if (below(2)) {
		kith_routing_set_classic(&w.directory, below(3) == 0);
		kith_alone_configure(&w.directory.alone, (enum kith_when_alone)below(3));
		return;
	}
	config.prefer = (enum kith_dns_prefer)below(KITH_DNS_PREFER_HOST + 1);
	config.zone_min = 1 + below(3);
	config.only_passing = below(3) == 0;
	assert_int_equal(kith_dns_set(dns, &config), 0);
}

static inline void open_breaker(void)
{
	const char *target = below(2) ? "/kith/v1/report/web" : "/kith/v1/report/db";
	char body[64];

	snprintf(body, sizeof(body), "{\"outcome\":\"fail\",\"instance\":\"p%u\"}", below(PEOPLE));
	for (int i = 0; i < 5; i++) {
		struct kith_http_call *c = churn_ask(&w, target, body);

		kith_http_close(&c);
	}
}

static inline void change_something(void)
{
	struct person *p = &w.people[below(PEOPLE)];
	const uint32_t kind = below(20);

	if (kind < 3 || person_peer(&w.fix, p) == NULL)
		change_member(p);
	else if (kind < 5)
		change_status(person_peer(&w.fix, p));
	else if (kind < 6)
		change_settings();
	else if (kind < 8)
		open_breaker();
	else if (kind < 10)
		churn_turn(&w, below(4) ? 20 * KITH_SECOND : 3600 * KITH_SECOND);
	else
		change_service(p);
}

/* --- DNS queries --- */

struct question {
	const char *name;
	struct dns_query query;
	struct kith_addr source;
	enum kith_dns_transport transport;
};

static inline struct question any_question(void)
{
	static const char *const names[] = {
		"web.service.kith",   "WEB.service.kith",     "x.web.service.kith",
		"z.web.service.kith", "_web._x.service.kith", "web.service.east.kith",
		"db.service.kith",    "X.db.service.kith",    "db.service.east.kith",
		"alias.service.kith", "list.query.kith"};
	static const uint16_t types[] = {DNS_A, DNS_A, DNS_AAAA, DNS_SRV, DNS_SRV, DNS_ANY};
	struct question q = {.name = ANY(names), .source = {.family = 4, .ip = {192, 0, 2}}};

	if (below(4) == 0)
		q.name = "web.service." LONG_DOMAIN;
	q.query = dns_query(q.name, ANY(types));
	q.source.ip[3] = (uint8_t)below(2);
	q.transport = below(3) ? KITH_DNS_UDP : KITH_DNS_TCP;
	return q;
}

#endif
