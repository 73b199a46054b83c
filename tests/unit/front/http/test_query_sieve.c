/* SPDX-License-Identifier: ISC */
/*
 * Property: after any changes to a real node, each answer and its index equal those of a plain walk
 * over the directory, also after failed allocations. KITH_SEED repeats one run.
 */
#include "support/churn_world.h"

#include "base/bytes.h"
#include "base/mem.h"
#include "codec/digest.h"
#include "sim/world/cluster.h"

#include <inttypes.h>
#include <stdio.h>

#define COUNT(array) ((uint32_t)(sizeof(array) / sizeof(*(array))))
#define ANY(array) ((array)[below(COUNT(array))])

enum { PEOPLE = 10, SEEDS = 3, STEPS = 500, ASKED = 6, TEXT_BYTES = 160 };

static const char *const names[] = {"web", "web", "Web", "db", "db", "api"};
static const char *const ids[] = {"a", "b", "c", "p2", "a:1"};
static const char *const targets[] = {
	"/v1/catalog/services",
	"/v1/catalog/services?passing",
	"/v1/catalog/services?tag=x",
	"/v1/catalog/services?node-meta=k:x",
	"/v1/catalog/services?dc=east",
	"/v1/catalog/services?filter=ServicePort==1+and+Node!=p2",
	"/v1/catalog/nodes?filter=Meta.k==x",
	"/v1/catalog/node/p2",
	"/v1/catalog/service/web?tag=y",
	"/v1/health/node/p3",
	"/v1/health/state/critical",
	"/v1/health/state/warning",
	"/v1/health/state/passing?filter=Node==p3",
	"/v1/health/service/web?passing&tag=x",
	"/v1/health/service/db?passing&tag=x",
	"/v1/health/service/db?filter=Checks.Status==critical",
	"/v1/health/service/db?passing&filter=Service.Port==1",
	"/v1/health/checks/db?tag=x&filter=Status==critical",
	"/kith/v1/services?name=w*",
	"/kith/v1/services?name=db&filter=tag=x",
	"/kith/v1/services?filter=state=passing",
	"/kith/v1/services?filter=zone=east&limit=2",
	"/kith/v1/services?filter=epoch=2",
	"/kith/v1/services?filter=port=1&near=true",
	"/kith/v1/members?filter=tag.k=x",
	"/kith/v1/members?filter=state=failed",
	"/kith/v1/members?filter=zone=east&limit=2",
};
static const char *const pages[] = {"limit=1", "limit=2&all=true",
				    "limit=2&after=db%09p3%0900000000000000000000000000000000%09a"};

static struct churn_world w;
static struct kith_rng rng;
static uint64_t digest; /* of all answers, to compare two builds */
static uint32_t until_failure;

static uint32_t below(uint32_t n)
{
	return kith_rng_below(&rng, n);
}

static void *failing_realloc(void *ctx, void *p, size_t size)
{
	if (size > 0 && until_failure > 0 && --until_failure == 0)
		return NULL;
	return kith_alloc_libc.realloc(ctx, p, size);
}

static void change_member(struct person *p)
{
	switch (below(6)) {
	case 0:
		snprintf(p->c.name, sizeof(p->c.name), "p%u", below(PEOPLE));
		person_zone(&w.fix, p, below(2) ? "east" : "west");
		break;
	case 1:
		p->body.addrs[0] = w.people[below(PEOPLE)].addr;
		break;
	case 2:
		p->epoch++;
		p->body.state = below(8) ? KITH_MEMBER_ALIVE : KITH_MEMBER_LEFT;
		break;
	default:
		p->body.tags = kith_bytes_of(below(2) ? "\201\241k\241x" : "\201\241k\241y");
	}
	p->seq++;
	(void)person_known(&w.fix, p);
}

static void change_status(struct kith_peer *peer)
{
	if (!kith_peer_is_up(peer))
		kith_peer_reap(w.fix.n, peer);
	else if (below(2))
		kith_silence_missed(w.fix.n, peer);
	else if (below(2))
		assert_true(kith_peer_unconfirm(w.fix.n, peer, w.fix.now));
	else
		kith_peer_set_status(w.fix.n, peer, KITH_STATUS_FAILED, NULL);
}

static void change_service(struct person *p)
{
	static const char *const tags[] = {"", "\221\241x", "\221\241X", "\222\241y\241x",
					   "\222\241z\241z"};
	static const char *const metas[] = {"", "", "\201\255kith-external\244true",
					    "\201\256kith-fail-open\244true"};
	static const char *const addrs[] = {"", "", "\221\25010.0.0.3", "\222\244h.ex\247fd00::1"};
	struct kith_service_body body = {.name = kith_bytes_of(ANY(names))};

	body.id = kith_bytes_of(ANY(ids));
	body.tags = kith_bytes_of(ANY(tags));
	body.meta = kith_bytes_of(ANY(metas));
	body.addrs = kith_bytes_of(ANY(addrs));
	body.port = (uint16_t)below(4);
	body.health = (uint8_t)(below(2) ? KITH_SERVICE_PASSING : below(KITH_SERVICE_HEALTH_COUNT));
	body.flags = below(8) ? 0 : KITH_SERVICE_MAINTENANCE;
	churn_offer(&w, p, body);
}

static void change_something(void)
{
	struct person *p = &w.people[below(PEOPLE)];
	const uint32_t kind = below(16);

	if (kind < 3 || person_peer(&w.fix, p) == NULL)
		change_member(p);
	else if (kind < 4)
		change_status(person_peer(&w.fix, p));
	else
		change_service(p);
}

/* Returns the headers and the body as one text, in the call's body. */
static struct kith_http_call *ask(const char *target, const char *body, bool is_plain)
{
	struct kith_http_call *c;

	w.directory.sieves.span_min = is_plain ? UINT32_MAX : 1;
	c = churn_ask(&w, target, body);
	for (size_t i = 0; i < c->headers.len; i++)
		kith_buf_add(&c->body, c->headers.p[i] != 0 ? (const char *)&c->headers.p[i] : " ",
			     1);
	kith_buf_add(&c->body, "", 1);
	return c;
}

static void compare(const char *target, const char *plain_target, const char *body)
{
	struct kith_http_call *fast = ask(target, body, false),
			      *plain = ask(plain_target, body, true);

	if (strcmp((const char *)fast->body.p, (const char *)plain->body.p) != 0)
		fail_msg("%s:\n%s\ninstead of\n%s", target, fast->body.p, plain->body.p);
	assert_true(fast->status == 200 || body != NULL || strstr(target, "dc=") != NULL);
	digest = kith_digest_text(digest, (const char *)fast->body.p);
	kith_http_close(&fast);
	kith_http_close(&plain);
}

static void ask_without_memory(const char *target)
{
	const struct kith_http_asked asked = {.method = "GET", .target = target};
	struct kith_http_call *c;

	w.directory.sieves.span_min = 1;
	until_failure = 1 + below(16);
	c = kith_http_ask(w.http, w.t, &asked, NULL);
	until_failure = 0;
	kith_http_close(&c);
}

/* Failures open the breaker first, so that the compared reports change nothing. */
static void compare_reports(void)
{
	static const char *const instances[] = {"a",	  "a:1",	   "p2",
						"P3:1",	  "10.0.0.3",	   "10.0.0.4:2",
						"H.ex:1", "[fd00:0::1]:2", "fd00::1:1"};
	const char *instance = ANY(instances), *id = below(2) ? ANY(ids) : "";
	char target[TEXT_BYTES], body[TEXT_BYTES];

	snprintf(target, sizeof(target), "/kith/v1/report/%s", ANY(names));
	snprintf(body, sizeof(body), "{\"outcome\":\"fail\",\"instance\":\"%s\",\"id\":\"%s\"}",
		 instance, id);
	for (int i = 0; i < 5; i++) {
		struct kith_http_call *c = ask(target, body, false);

		kith_http_close(&c);
	}
	compare(target, target, body);
}

/* A filter makes a page count its total one by one. */
static void compare_pages(const char *page)
{
	char target[TEXT_BYTES], plain[TEXT_BYTES];

	snprintf(target, sizeof(target), "/kith/v1/services?%s", page);
	snprintf(plain, sizeof(plain), "/kith/v1/services?%s&filter=weight=1", page);
	compare(target, plain, NULL);
}

static void run_seed(uint64_t seed)
{
	static struct kith_alloc alloc;

	printf("# KITH_SEED=%" PRIu64 "\n", seed);
	kith_rng_init_u64(&rng, seed);
	churn_open(&w, PEOPLE);
	alloc = kith_alloc_libc;
	alloc.realloc = failing_realloc;
	w.directory.alloc = &alloc;
	for (uint32_t step = 0; step < STEPS; step++) {
		for (uint32_t left = 1 + below(3); left > 0; left--)
			change_something();
		churn_turn(&w, below(30) ? KITH_SECOND : 100 * KITH_SECOND);
		ask_without_memory(ANY(targets));
		for (int i = 0; i < ASKED; i++) {
			const char *target = ANY(targets);

			compare(target, target, NULL);
		}
		compare_pages(ANY(pages));
		compare_reports();
	}
	printf("# %u instances; answers %016" PRIx64 "\n", w.directory.offer_count, digest);
	churn_close(&w);
}

static void answers_equal_those_of_a_plain_walk(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++)
		run_seed(cluster_seed(seed));
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(answers_equal_those_of_a_plain_walk)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
