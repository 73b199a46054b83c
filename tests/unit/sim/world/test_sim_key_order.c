/* SPDX-License-Identifier: ISC */
#include "sim/world/key_order.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void note(void *ctx, uint32_t host, enum checker_invariant broken, const char *text)
{
	(void)host;
	(void)text;
	*(enum checker_invariant *)ctx = broken;
}

static void each_violation_is_reported(void **state)
{
	static const struct {
		struct key_sample sample;
		enum checker_invariant broken;
	} rows[] = {
		{{.sender = 1, .accepted = 3, .needed = 3, .forbidden = 4}, CHECKER_COUNT},
		{{.sender = 1, .accepted = 6, .forbidden = 4}, CHECKER_KEY_SECRET},
		{{.sender = 0}, CHECKER_KEY_FORWARD},
		{{.sender = 1, .stored_sender = 2}, CHECKER_KEY_FORWARD},
		{{.sender = 1, .accepted = 2, .needed = 3}, CHECKER_KEY_CONTACT},
		{{.sender = 1, .confirmed_number = 1}, CHECKER_KEY_CONTACT},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		enum checker_invariant broken = CHECKER_COUNT;
		uint32_t last_sender = 1;

		key_order_check(&last_sender, 0, &rows[i].sample, note, &broken);
		assert_int_equal(broken, rows[i].broken);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(each_violation_is_reported)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
