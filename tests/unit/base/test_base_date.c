/* SPDX-License-Identifier: ISC */
#include "base/date.h"
#include "base/rng.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <time.h>

#include <cmocka.h>

static int64_t parsed_ms(const char *text)
{
	int64_t unix_ms;

	return kith_date_parse(text, &unix_ms) ? unix_ms : -1;
}

static void dates_past_2038_are_written_and_read(void **state)
{
	static const struct {
		int64_t unix_ms;
		enum kith_date_form form;
		const char *text;
	} rows[] = {
		{0, KITH_DATE_MILLISECOND, "1970-01-01T00:00:00.000Z"},
		{INT64_C(951782400000), KITH_DATE_DAY, "2000-02-29"},
		{INT64_C(2147483648000), KITH_DATE_SECOND, "2038-01-19T03:14:08Z"},
		{INT64_C(4107542400000), KITH_DATE_DAY, "2100-03-01"},
		{INT64_C(4294967295000), KITH_DATE_SECOND, "2106-02-07T06:28:15Z"},
		{INT64_C(253402300799999), KITH_DATE_MILLISECOND, "9999-12-31T23:59:59.999Z"},
	};
	char text[KITH_DATE_MILLISECOND];

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		assert_string_equal(kith_date_format(rows[i].unix_ms, rows[i].form, text),
				    rows[i].text);
		assert_true(parsed_ms(text) == rows[i].unix_ms);
	}
	assert_string_equal(kith_date_format(INT64_MAX, KITH_DATE_DAY, text), "9999-12-31");
	assert_string_equal(kith_date_format(INT64_MIN, KITH_DATE_DAY, text), "0000-01-01");
}

static void the_c_library_agrees(void **state)
{
	char ours[KITH_DATE_SECOND], theirs[64];

	(void)state;
	for (uint64_t seed = 0; seed < 20000; seed++) {
		const int64_t unix_s =
			(int64_t)(kith_rng_mix(seed) >> (sizeof(time_t) > 4 ? 27 : 33));
		const time_t at = (time_t)unix_s;
		struct tm tm;

		assert_true(strftime(theirs, sizeof(theirs), "%Y-%m-%dT%H:%M:%SZ",
				     gmtime_r(&at, &tm)) > 0);
		assert_string_equal(kith_date_format(unix_s * 1000, KITH_DATE_SECOND, ours),
				    theirs);
		assert_true(parsed_ms(ours) == unix_s * 1000);
	}
}

static void ordinary_variants_mean_the_same(void **state)
{
	static const char *const same[] = {"2026-03-01 09:05",
					   "2026-3-1t9:05:00z",
					   "2026-03-01T09:05:00.0004 utc",
					   "2026-03-01T11:05:00+02",
					   "2026-03-01 14:35 +0530",
					   "2026-02-28T23:05-10:00",
					   " 2026-03-01T09:05:00+00:00"};

	(void)state;
	for (size_t i = 0; i < sizeof(same) / sizeof(same[0]); i++)
		assert_true(parsed_ms(same[i]) == INT64_C(1772355900000));
}

static void other_text_is_refused(void **state)
{
	static const char *const wrong[] = {"",
					    "2026-03",
					    "2026-02-29",
					    "2026-00-01",
					    "2026-13-01",
					    "1969-12-31",
					    "2026-03-01T",
					    "2026-03-01T24:00",
					    "2026-03-01T09:05:",
					    "2026-03-01T09:05:00.",
					    "2026-03-01T09:05+2",
					    "2026-03-01T09:05+02:",
					    "2026-03-01T09:05+02:60",
					    "2026-03-01T09:05 CET"};

	(void)state;
	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		assert_true(parsed_ms(wrong[i]) == -1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(dates_past_2038_are_written_and_read),
		cmocka_unit_test(the_c_library_agrees),
		cmocka_unit_test(ordinary_variants_mean_the_same),
		cmocka_unit_test(other_text_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
