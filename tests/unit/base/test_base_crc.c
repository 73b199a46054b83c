/* SPDX-License-Identifier: ISC */
#include "base/crc.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void checksums_are_zlibs(void **state)
{
	uint8_t zeros[32] = {0};

	(void)state;
	assert_int_equal(kith_crc32("", 0), 0);
	assert_int_equal(kith_crc32(NULL, 0), 0);
	assert_int_equal(kith_crc32("123456789", 9), 0xcbf43926u);
	assert_int_equal(kith_crc32("a", 1), 0xe8b7be43u);
	assert_int_equal(kith_crc32(zeros, 32), 0x190a55adu);
}

static void the_tables_agree_with_the_polynomial(void **state)
{
	uint8_t bytes[1024];
	uint32_t crc = UINT32_MAX;

	(void)state;
	for (size_t i = 0; i < sizeof(bytes); i++) {
		bytes[i] = (uint8_t)(i * i >> 3);
		crc ^= bytes[i];
		for (int bit = 0; bit < 8; bit++)
			crc = crc >> 1 ^ (crc & 1 ? 0xedb88320u : 0);
		assert_int_equal(kith_crc32(bytes, i + 1), ~crc);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(checksums_are_zlibs),
		cmocka_unit_test(the_tables_agree_with_the_polynomial),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
