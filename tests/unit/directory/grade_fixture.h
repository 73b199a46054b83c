/* SPDX-License-Identifier: ISC */
/*
 * Asks every interface for one service, which has an instance on each host, on port 8000 + the
 * host's number. A set of instances is a bit mask.
 */
#ifndef KITH_TEST_GRADE_FIXTURE_H
#define KITH_TEST_GRADE_FIXTURE_H

#include "api/state/changes.h"
#include "directory/directory_in.h"
#include "directory/failover.h"
#include "front/dns/dns.h"
#include "support/dns_client.h"
#include "support/http_world.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum { HOSTS = 7, ALL = (1 << HOSTS) - 1, ZONE_B = 0x70, TAGGED = 0x2b, PORT = 8000 };

static struct http_world w;
static struct kith_dns *dns;
static struct kith_failover lists[2];
static struct kith_service *web;
static unsigned open_breakers, in_history;
static char last_reason[256];

static inline struct kith_bytes bytes(const char *s)
{
	return (struct kith_bytes){(const uint8_t *)s, strlen(s)};
}

static inline unsigned count(unsigned set)
{
	return (unsigned)__builtin_popcount(set);
}

static inline void record(void *ctx, const struct kith_history_entry *e)
{
	(void)ctx;
	if (strcmp(e->kind, "service") != 0)
		return;
	in_history &= ~(1u << (e->node[1] - '0'));
	in_history |= (strncmp(e->reason, "in the", 6) == 0 ? 1u : 0) << (e->node[1] - '0');
	(void)snprintf(last_reason, sizeof(last_reason), "%s", e->reason);
}

static inline void set_only_passing(bool only_passing)
{
	static const char *const domains[] = {"kith."};
	static const uint8_t seed[16] = {1};
	const struct kith_dns_config config = {.domains = domains,
					       .domain_count = 1,
					       .udp_limit = 1232,
					       .only_passing = only_passing};

	kith_dns_free(&dns);
	assert_int_equal(kith_dns_new(&dns, &config, &w.rpc.directory, seed), 0);
}

/* Copies the members' states into their records, and lets the daemon notice. */
static inline void settle(void)
{
	for (int i = 0; i < HOSTS; i++) {
		const struct kith_member *m = &w.rpc.node->members[i];

		web[i].status = m->status;
		web[i].silent = m->silent;
		web[i].quarantined = m->quarantined;
		web[i].unconfirmed = m->unconfirmed;
		web[i].unreachable = (w.rpc.node->relayed >> i & 1) != 0;
	}
	http_run(&w, 10 * KITH_MS);
}

static inline int set_up(void **state)
{
	struct kith_node *n;

	(void)state;
	http_world_init(&w);
	n = w.rpc.node;
	for (int i = 0; i < HOSTS; i++) {
		const char name[] = {'n', (char)('0' + i), '\0'};

		if (i > 0)
			fake_node_add(n, name, KITH_STATUS_ALIVE, w.rpc.t.now);
		memcpy(n->names[i], name, sizeof(name));
		n->members[i].zone = (ZONE_B >> i & 1) != 0 ? "b" : "a";
		fake_node_offer(n, &n->members[i], "web", (uint16_t)(PORT + i));
		n->services[i].tags = bytes((TAGGED >> i & 1) != 0 ? "\x91\xa2v2" : "");
	}
	web = n->services;
	lists[0] = (struct kith_failover){"all", 1, {{.service = "web"}}};
	lists[1] = (struct kith_failover){"far", 1, {{.service = "web", .zone = "b"}}};
	kith_changes_failovers(&w.rpc.app, lists, 2);
	w.rpc.app.host.record = record;
	open_breakers = 0;
	in_history = ALL;
	set_only_passing(false);
	settle();
	return 0;
}

static inline int tear_down(void **state)
{
	(void)state;
	kith_dns_free(&dns);
	http_world_fini(&w);
	return 0;
}

/* --- the interfaces --- */

/* Returns the instances whose port follows `before` in the text. */
static inline unsigned ports_in(const char *text, const char *before)
{
	unsigned set = 0;

	for (const char *p = text; (p = strstr(p, before)) != NULL;) {
		const long port = strtol(p += strlen(before), NULL, 10);

		if (port >= PORT && port < PORT + 32)
			set |= 1u << (port - PORT);
	}
	return set;
}

static inline unsigned by_dns(const char *name)
{
	const struct dns_query q = dns_query(name, DNS_SRV);

	return ports_in(dns_told(&q, kith_dns_answer(dns, KITH_DNS_TCP, w.rpc.t,
						     (struct kith_bytes){q.p, q.len})),
			"SRV 1 1 ");
}

static inline unsigned by_api(const char *request)
{
	char *omitted;

	http_is(&w, request, 200);
	omitted = strstr(w.text, "\"silent\":[");
	if (omitted == NULL)
		omitted = strstr(w.text, "\"quarantined\":[");
	if (omitted != NULL)
		*omitted = '\0';
	return ports_in(w.text, "\"port\":");
}

static inline unsigned by_consul(const char *request)
{
	http_is(&w, request, 200);
	return ports_in(w.text, "\"Port\":");
}

/* Returns the instances of the reply's items, which start with `item`, that have or lack a text. */
static inline unsigned items_with(const char *item, const char *port, const char *text, bool has)
{
	unsigned set = 0;

	for (char *p = strstr(w.text, item), *next; p != NULL; p = next) {
		next = strstr(p + 1, item);
		if (next != NULL)
			*next = '\0';
		if ((strstr(p + 1, text) != NULL) == has)
			set |= ports_in(p + 1, port);
	}
	return set;
}

/* As a proxy does: it reads all instances, and drops those with a critical check. */
static inline unsigned by_checks(const char *request)
{
	http_is(&w, request, 200);
	return items_with("{\"Node\":{", "\"Port\":", "\"Status\":\"critical\"", false);
}

static inline unsigned by_usable_key(void)
{
	http_is(&w, "GET /kith/v1/services?all=true", 200);
	return items_with("{\"name\":\"web\"", "\"port\":", "\"usable\":true", true);
}

static inline unsigned by_pick(void)
{
	return by_api("GET /kith/v1/pick/web?key=k&count=16");
}

static inline void report(int host, bool has_failed)
{
	char body[64];

	(void)snprintf(body, sizeof(body), "{\"instance\":\"n%d\",\"outcome\":\"%s\"}", host,
		       has_failed ? "fail" : "reset");
	w.body = body;
	for (int i = 0; i < 5; i++)
		http_is(&w, "POST /kith/v1/report/web", 200);
	w.body = NULL;
	open_breakers = (open_breakers & ~(1u << host)) | (has_failed ? 1u : 0) << host;
}

#endif
