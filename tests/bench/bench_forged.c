/* SPDX-License-Identifier: ISC */
/*
 * What a node spends on datagrams that do not open: nanoseconds of processor time each, the median of many
 * batches, and the share of a core that 100,000 a second take. What the kernel spends comes on top.
 *
 *	make tests/bench/bench_forged && tests/bench/bench_forged
 */
#include "unit/core/core_fix.h"

#include "base/cur.h"
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum { BATCHES = 101, ROUNDS = 2000 };

static struct fix f;
static struct person a;
static uint8_t datagram[KITH_DATAGRAM_MAX], intro[KITH_DATAGRAM_MAX];
static uint64_t ctr = 1000;

static int64_t now_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (int64_t)t.tv_sec * 1000000000 + t.tv_nsec;
}

static int by_value(const void *x, const void *y)
{
	const int64_t p = *(const int64_t *)x, q = *(const int64_t *)y;

	return (p > q) - (p < q);
}

static void bench(const char *name, uint8_t *p, size_t len, bool counts)
{
	const struct kith_addr from = {.ip = {10, 9, 9, 9}, .port = 1, .family = 4};
	int64_t batch[BATCHES];
	int i, k;

	for (i = 0; i < BATCHES; i++) {
		const int64_t began = now_ns();

		for (k = 0; k < ROUNDS; k++) {
			if (counts)
				kith_put_u64(p + 12, ++ctr);
			kith_node_datagram(f.n, f.now, &from, p, len);
		}
		batch[i] = (now_ns() - began) / ROUNDS;
		fix_forget(&f);
	}
	qsort(batch, BATCHES, sizeof(batch[0]), by_value);
	printf("%-52s %6lld ns %6.2f %%\n", name, (long long)batch[BATCHES / 2],
	       (double)batch[BATCHES / 2] / 1e9 * 100000 * 100);
}

static void measure(void **state)
{
	static const uint8_t ping[] = {0x93, 1, 7, 0xc4, 8, 1, 2, 3, 4, 5, 6, 7, 8};
	uint8_t noise[KITH_DATAGRAM_MAX];
	size_t len;

	(void)state;
	fix_setup(&f);
	person_joins(&f, &a, 1);
	person_pair(&f, &a);
	memset(noise, 0x5a, sizeof(noise));
	bench("noise, 1,232 bytes", noise, sizeof(noise), false);
	len = person_seal(&f, &a, ping, sizeof(ping), datagram);
	datagram[len - 1] ^= 1;
	bench("as a member, who is known from its packets, 57 bytes", datagram, len, true);
	memset(datagram + len, 7, sizeof(datagram) - len);
	bench("the same, 1,232 bytes", datagram, sizeof(datagram), true);
	datagram[4] ^= 1;
	bench("as somebody unknown, 1,232 bytes", datagram, sizeof(datagram), true);
	person_intro(&f, &a, 0, NULL, intro);
	bench("with the cluster's key, above the rate", intro, sizeof(intro), false);
	intro[40] ^= 1;
	bench("an introduction, 1,232 bytes", intro, sizeof(intro), false);
	fix_end(&f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(measure),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
