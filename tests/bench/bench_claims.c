/* SPDX-License-Identifier: ISC */
/*
 * The CPU time that the directory needs to follow one change of a service, by the number of its claims.
 * Not a test.
 *
 *	make tests/bench/bench_claims && tests/bench/bench_claims
 */
#include "base/bytes.h"
#include "base/mem.h"
#include "directory/directory.h"
#include "unit/core/core_services.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

enum { SAMPLES = 100, INSTANCES_MAX = 10000 };

static void publish(struct fix *f, struct person *p, const char *flags)
{
	static uint64_t term = 1799553600000;
	struct kith_service_body b = {.port = (uint16_t)(1 + p->numbered),
				      .since = FIX_UNIX_S,
				      .weight = 1,
				      .name = kith_bytes_of("db"),
				      .id = kith_bytes_of("db"),
				      .tags = kith_bytes_of("\x91\xa7primary")};
	uint8_t body[KITH_RECORD_MAX], record[KITH_RECORD_MAX];
	size_t len = sizeof(body);
	char meta[64];

	if (flags != NULL) {
		snprintf(meta, sizeof(meta), "\x81\xaakith-claim\xb7primary %" PRIu64 "%s", ++term,
			 flags);
		b.meta = kith_bytes_of(meta);
	}
	kith_service_key(b.key, b.id);
	assert_int_equal(kith_service_body_write(&b, body, &len), 0);
	len = person_sign(f, p, KITH_RECORD_SERVICE, p->epoch, ++p->numbered,
			  (struct kith_bytes){body, len}, record);
	assert_int_equal(kith_store_record(f->n, NULL, (struct kith_bytes){},
					   (struct kith_bytes){record, len}, KITH_STORE_BY_SYNC),
			 KITH_STORE_NEWS);
	fix_collect(f);
	fix_forget(f);
}

/* `flags` has two letters, or is NULL for instances without claims. */
static double change_us(uint32_t instances, const char *flags)
{
	static struct person sampled[SAMPLES];
	struct kith_directory d;
	clock_t spent = 0;
	struct fix f;

	fix_init(&f);
	f.config.alloc = kith_alloc_libc;
	fix_start(&f);
	for (uint32_t i = 0; i < instances; i++) {
		assert_non_null(person_joins(&f, &sampled[i % SAMPLES], i + 1));
		publish(&f, &sampled[i % SAMPLES], flags);
	}
	kith_directory_init(&d, f.n, &kith_alloc_libc, 1);
	assert_int_equal(kith_directory_update(&d), 0);
	for (struct person *p = sampled; p < sampled + SAMPLES; p++) {
		publish(&f, p, flags);
		spent -= clock();
		assert_int_equal(kith_directory_update(&d), 0);
		spent += clock();
	}
	kith_directory_fini(&d);
	fix_end(&f);
	return (double)spent * 1e6 / CLOCKS_PER_SEC / SAMPLES;
}

int main(void)
{
	puts("instances no claims   shards promotions  (us)");
	for (uint32_t count = SAMPLES; count <= INSTANCES_MAX; count *= 10)
		printf("%9u %9.1f %8.1f %10.1f\n", count, change_us(count, NULL),
		       change_us(count, "yy"), change_us(count, "py"));
	return 0;
}
