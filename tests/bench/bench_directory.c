/* SPDX-License-Identifier: ISC */
/*
 * The CPU time that the query directory needs to follow one change, by cluster size. Each member
 * runs the same three services. Not a test.
 *
 *	make tests/bench/bench_directory && tests/bench/bench_directory
 */
#include "base/mem.h"
#include "directory/directory.h"
#include "unit/core/core_services.h"
#include <stdio.h>
#include <time.h>

enum { SAMPLES = 100, MEMBERS_MAX = 10000 };

static double update_us(struct kith_directory *d)
{
	struct timespec before, after;

	assert_false(kith_directory_is_current(d));
	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &before);
	assert_int_equal(kith_directory_update(d), 0);
	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &after);
	return (double)(after.tv_sec - before.tv_sec) * 1e6 +
	       (double)(after.tv_nsec - before.tv_nsec) / 1e3;
}

static void offer(struct fix *f, struct person *p, const char *name, uint16_t port)
{
	assert_int_equal(person_offers(f, p, NULL, name, ++p->numbered, port), KITH_STORE_NEWS);
	fix_forget(f);
}

static void measure(uint32_t members)
{
	static struct person sampled[SAMPLES];
	double first_us, change_us = 0, remove_us = 0, add_us = 0, fail_us = 0;
	struct kith_directory d;
	struct fix f;

	fix_init(&f);
	f.config.alloc = kith_alloc_libc;
	fix_start(&f);
	for (uint32_t i = 0; i < members; i++) {
		struct person *p = &sampled[i / (members / SAMPLES)];

		assert_non_null(person_joins(&f, p, i + 1));
		offer(&f, p, "api", 1);
		offer(&f, p, "db", 1);
		offer(&f, p, "web", 1);
	}
	kith_directory_init(&d, f.n, &kith_alloc_libc, 1);
	first_us = update_us(&d);
	for (struct person *p = sampled; p < sampled + SAMPLES; p++) {
		offer(&f, p, "api", 2);
		change_us += update_us(&d);
		offer(&f, p, "db", 0);
		remove_us += update_us(&d);
		offer(&f, p, "db", 1);
		add_us += update_us(&d);
		kith_peer_set_status(f.n, person_peer(&f, p), KITH_STATUS_FAILED, NULL);
		fail_us += update_us(&d);
	}
	offer(&f, sampled, "api", 3);
	d.cursor = KITH_DELTAS_START;
	printf("%7u %9u %10.0f %7.0f %7.1f %7.1f %7.1f %12.1f\n", members, d.offer_count, first_us,
	       update_us(&d), add_us / SAMPLES, change_us / SAMPLES, remove_us / SAMPLES,
	       fail_us / SAMPLES);
	kith_directory_fini(&d);
	fix_end(&f);
}

int main(void)
{
	puts("members instances first read  rescan     add  change  remove member fails  (us)");
	for (uint32_t members = SAMPLES; members <= MEMBERS_MAX; members *= 10)
		measure(members);
	return 0;
}
