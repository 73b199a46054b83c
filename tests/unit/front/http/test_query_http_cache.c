/* SPDX-License-Identifier: ISC */
#include "base/mem.h"
#include "front/http/http_cache.h"
#include "support/fake_node.h"
#include "support/http_world.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static uint8_t body[KITH_HTTP_CACHE_ENTRY_BYTES];
static struct kith_http_cache cache;
static struct http_world w;

static void put(kith_us now, uint8_t key, size_t len)
{
	body[0] = key;
	kith_http_cache_put(&cache, now, (struct kith_bytes){&key, 1},
			    (struct kith_bytes){body, len});
}

static bool has(kith_us now, uint8_t key)
{
	const struct kith_bytes got =
		kith_http_cache_get(&cache, now, (struct kith_bytes){&key, 1});

	return got.len > 0 && got.p[0] == key;
}

static void a_full_cache_drops_the_least_recently_used(void **state)
{
	(void)state;
	kith_http_cache_init(&cache, &kith_alloc_libc);
	for (uint8_t key = 0; key < 100; key++) {
		put(0, key, KITH_HTTP_CACHE_LARGE_BYTES / 2);
		assert_true(has(0, key) && has(0, 0));
		assert_true(cache.bytes <= KITH_HTTP_CACHE_BYTES);
	}
	assert_true(has(0, 98) && !has(0, 1));
	kith_http_cache_expire(&cache, KITH_NEVER);
	assert_int_equal(cache.bytes, 0);
}

static void a_large_body_is_stored_when_it_is_repeated(void **state)
{
	(void)state;
	kith_http_cache_init(&cache, &kith_alloc_libc);
	put(0, 0, sizeof(body));
	put(0, 0, sizeof(body));
	for (uint8_t key = 1; key < 100; key++)
		put(0, key, KITH_HTTP_CACHE_LARGE_BYTES);
	assert_int_equal(cache.bytes, 0);
	for (uint8_t key = 100; key < 110; key += 2) { /* two services in turn */
		for (uint8_t i = 0; i < 4; i++)
			put(0, key + i % 2, sizeof(body) * 3 / 4);
		assert_true(has(0, key) && has(0, key + 1));
		assert_true(cache.bytes <= KITH_HTTP_CACHE_BYTES);
	}
	kith_http_cache_expire(&cache, KITH_NEVER);
}

static void an_unused_entry_expires(void **state)
{
	(void)state;
	kith_http_cache_init(&cache, &kith_alloc_libc);
	put(0, 1, 10);
	put(0, 2, 10);
	assert_true(has(1, 1));
	assert_false(kith_http_cache_expire(&cache, KITH_HTTP_CACHE_US));
	assert_true(has(1, 1) && !has(1, 2));
	assert_true(kith_http_cache_expire(&cache, KITH_NEVER));
	assert_false(kith_http_cache_expire(&cache, KITH_NEVER));
}

static void ask_twice(const char *request, const char *part, const char *absent)
{
	for (int i = 0; i < 2; i++) {
		http_is(&w, request, 200);
		http_holds(&w, part);
		assert_null(strstr(w.text, absent));
	}
}

static void a_repeated_answer_follows_the_question_and_every_change(void **state)
{
	static const char health[] = "GET /v1/health/service/web";
	struct kith_service *service;
	struct kith_member *other;

	(void)state;
	http_world_init(&w);
	other = fake_node_add(w.rpc.node, "web-2", KITH_STATUS_ALIVE, w.rpc.t.now);
	(void)fake_node_offer(w.rpc.node, &w.rpc.node->members[w.rpc.node->self], "web", 80);
	service = fake_node_offer(w.rpc.node, other, "web", 81);
	ask_twice(health, "\"Port\":81", "ServicePort");
	ask_twice("GET /v1/catalog/service/web", "\"ServicePort\":81", "Checks");
	ask_twice("GET /v1/health/service/web?filter=Service.Port==80", "\"Port\":80",
		  "\"Port\":81");
	ask_twice("GET /v1/health/service/web?filter=Service.Port==81", "\"Port\":81",
		  "\"Port\":80");
	service->port = 82;
	ask_twice(health, "\"Port\":82", "\"Port\":81");
	other->zone = "east";
	ask_twice(health, "\"zone\":\"east\"", "critical");
	other->status = service->status = KITH_STATUS_FAILED;
	ask_twice(health, "critical", "ServicePort");
	http_world_fini(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_full_cache_drops_the_least_recently_used),
		cmocka_unit_test(a_large_body_is_stored_when_it_is_repeated),
		cmocka_unit_test(an_unused_entry_expires),
		cmocka_unit_test(a_repeated_answer_follows_the_question_and_every_change),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
