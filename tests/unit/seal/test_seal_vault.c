/* SPDX-License-Identifier: ISC */
#include "seal/vault.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <string.h>

enum { CHEAP = KITH_VAULT_MEMORY_MIN };

static const uint8_t key[KITH_KEY_LEN] = {1, 2, 3}, salt[KITH_VAULT_SALT] = {4, 5};
static const struct kith_bytes word = {(const uint8_t *)"correct horse", 13};

static int start(void **state)
{
	(void)state;
	return kith_seal_init();
}

static void only_the_passphrase_opens_it(void **state)
{
	const struct kith_bytes other = {word.p, word.len - 1};
	uint8_t vault[KITH_VAULT_LEN], back[KITH_KEY_LEN] = {0};
	struct kith_cid prod, test;

	(void)state;
	kith_cid_make(&prod, "prod");
	kith_cid_make(&test, "test");
	assert_int_equal(kith_vault_seal(key, &prod, word, salt, 1, CHEAP, vault), 0);
	assert_int_equal(kith_vault_open(vault, &prod, other, back), KITH_EAUTH);
	assert_int_equal(kith_vault_open(vault, &test, word, back), KITH_EAUTH);
	assert_int_equal(back[0], 0);
	assert_int_equal(kith_vault_open(vault, &prod, word, back), 0);
	assert_memory_equal(back, key, sizeof(key));
}

static void no_byte_may_change(void **state)
{
	uint8_t vault[KITH_VAULT_LEN], back[KITH_KEY_LEN];
	struct kith_cid cid;
	size_t i;

	(void)state;
	kith_cid_make(&cid, "prod");
	assert_int_equal(kith_vault_seal(key, &cid, word, salt, 1, CHEAP, vault), 0);
	for (i = 0; i < sizeof(vault); i++) {
		vault[i] ^= 2;
		assert_int_not_equal(kith_vault_open(vault, &cid, word, back), 0);
		vault[i] ^= 2;
	}
}

/* Who puts a file in our way does not make us use up this host. */
static void costs_have_bounds(void **state)
{
	static const struct {
		uint8_t passes, memory;
	} wrong[] = {{0, CHEAP},
		     {KITH_VAULT_PASSES_MAX + 1, CHEAP},
		     {1, CHEAP - 1},
		     {1, KITH_VAULT_MEMORY_MAX + 1}};
	uint8_t vault[KITH_VAULT_LEN] = {0}, back[KITH_KEY_LEN];
	struct kith_cid cid;
	size_t i;

	(void)state;
	kith_cid_make(&cid, "prod");
	for (i = 0; i < sizeof(wrong) / sizeof(*wrong); i++) {
		vault[0] = wrong[i].passes;
		vault[1] = wrong[i].memory;
		assert_int_equal(kith_vault_open(vault, &cid, word, back), KITH_EMALFORMED);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_passphrase_opens_it),
		cmocka_unit_test(no_byte_may_change),
		cmocka_unit_test(costs_have_bounds),
	};

	return cmocka_run_group_tests(tests, start, NULL);
}
