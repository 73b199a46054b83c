/* SPDX-License-Identifier: ISC */
/* The bounds of the idempotency keys. tests/system/process/case_retries.py covers their use. */
#include "api/state/retries.h"

#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct kith_retries all;
static uint32_t app; /* the user of the next requests; 0: the operator */

static bool accept_entry(void *ctx, struct kith_bytes entry)
{
	(void)ctx;
	return entry.len <= UINT16_MAX;
}

/* Makes a whole request, and returns whether it ran, was replayed or was refused. */
static unsigned request(uint64_t key, int64_t unix_ms, size_t result_bytes)
{
	static const uint8_t result[KITH_RETRY_RESULT_BYTES + 1];
	const struct kith_rpc_time t = {.unix_ms = unix_ms};
	struct kith_retry r = {.stage = KITH_RETRY_HAS_KEY, .key_digest = key};
	struct kith_retry_step step;

	if (app != 0)
		kith_retry_confine(&r, app);
	step = kith_retry_begin(&all, &r, 1, t);
	if (step.action != KITH_RETRY_WAIT)
		return step.action;
	assert_true(kith_retries_write(&all, accept_entry, NULL));
	kith_retries_written(&all, true);
	assert_int_equal(kith_retry_begin(&all, &r, 1, t).action, KITH_RETRY_RUN);
	kith_retry_finish(&all, &r, 200, (struct kith_bytes){result, result_bytes}, 0);
	kith_retry_end(&all, &r);
	return KITH_RETRY_RUN;
}

static void keys_expire(void **state)
{
	(void)state;
	assert_int_equal(request(1, 0, 9), KITH_RETRY_RUN);
	assert_int_equal(request(1, KITH_RETRIES_AGE_MS, 9), KITH_RETRY_REPLAY);
	assert_int_equal(request(1, KITH_RETRIES_AGE_MS + 1, 9), KITH_RETRY_RUN);
}

static void overflow(uint64_t fitting, size_t result_bytes)
{
	for (uint64_t key = 0; key <= fitting; key++)
		assert_int_equal(request(key, 0, result_bytes), KITH_RETRY_RUN);
	assert_int_equal(request(1, 0, 0), KITH_RETRY_REPLAY);
	assert_int_equal(request(0, 0, 0), KITH_RETRY_RUN);
}

static void the_count_is_bounded(void **state)
{
	(void)state;
	overflow(KITH_RETRIES_MAX, 9);
}

static void an_application_neither_shares_nor_displaces_keys(void **state)
{
	(void)state;
	assert_int_equal(request(1, 0, 9), KITH_RETRY_RUN);
	for (app = 1000; app <= 1001; app++) {
		assert_int_equal(request(1, 0, 9), KITH_RETRY_RUN);
		assert_int_equal(request(1, 0, 9), KITH_RETRY_REPLAY);
	}
	for (uint64_t key = 0; key <= KITH_RETRIES_MAX; key++)
		assert_int_equal(request(key, 0, 600), KITH_RETRY_RUN);
	assert_int_equal(all.count, 1 + KITH_RETRIES_CONFINED_MAX);
	app = 0;
	assert_int_equal(request(1, 0, 9), KITH_RETRY_REPLAY);
}

static void the_size_is_bounded(void **state)
{
	(void)state;
	overflow(KITH_RETRIES_BYTES / KITH_RETRY_RESULT_BYTES, KITH_RETRY_RESULT_BYTES);
}

static void an_oversized_result_still_blocks_a_repeat(void **state)
{
	(void)state;
	assert_int_equal(request(1, 0, KITH_RETRY_RESULT_BYTES + 1), KITH_RETRY_RUN);
	assert_int_equal(request(1, 0, 0), KITH_RETRY_REFUSE);
}

static int clear(void **state)
{
	(void)state;
	kith_retries_fini(&all);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(keys_expire, clear),
		cmocka_unit_test_teardown(the_count_is_bounded, clear),
		cmocka_unit_test_teardown(the_size_is_bounded, clear),
		cmocka_unit_test_teardown(an_application_neither_shares_nor_displaces_keys, clear),
		cmocka_unit_test_teardown(an_oversized_result_still_blocks_a_repeat, clear),
	};

	kith_retries_init(&all, &kith_alloc_libc);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
