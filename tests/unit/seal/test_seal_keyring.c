/* SPDX-License-Identifier: ISC */
#include "seal/keyring.h"
#include "support/vectors.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

/* A letter stands for the key with 32 such bytes. */
static void assert_applies(const struct kith_keyring *ring, const char *configured,
			   const char *in_use)
{
	struct kith_key_list list = {.count = 0};
	char result[KITH_CLUSTER_KEYS_MAX + 1] = "";

	for (; *configured != '\0'; configured++)
		memset(list.keys[list.count++], *configured, KITH_KEY_LEN);
	kith_keyring_apply(ring, &list);
	for (int i = 0; i < list.count; i++)
		result[i] = (char)list.keys[i][0];
	assert_string_equal(result, in_use);
}

static void check_vector(const struct vector *v)
{
	static const char *const parts[] = {"before", "announcement", "keys", "crc"};
	uint8_t bytes[2 * VECTOR_BYTES_MAX], again[KITH_KEYRING_MAX];
	struct kith_keyring ring;
	struct kith_cid cid;
	size_t len = 0;

	for (size_t i = 0; i < sizeof(parts) / sizeof(*parts); i++)
		len += vector_join(v, parts[i], bytes + len);
	kith_cid_make(&cid, "vectors");
	for (size_t cut = 0; cut <= len; cut++)
		assert_int_equal(kith_keyring_read(&ring, &cid, (struct kith_bytes){bytes, cut}),
				 cut == len);
	assert_int_equal(ring.announced.number, UINT64_C(1800000000000));
	assert_int_equal(ring.announced.keys[1].grace_until_s, 1802592000);
	assert_int_equal(kith_keyring_write(&ring, again), len);
	assert_memory_equal(again, bytes, len);
	assert_applies(&ring, "ax", "c");
	assert_applies(&ring, "bx", "c");
	assert_applies(&ring, "cbx", "cx");
	assert_applies(&ring, "xc", "xc");
	ring.announced.step = KITH_KEY_SEND;
	assert_applies(&ring, "b", "cb");
	ring.announced.step = KITH_KEY_ACCEPT;
	assert_applies(&ring, "bxyz", "bcxy");
	assert_applies(&ring, "c", "c");
}

static void stored_keys_override_only_older_ones(void **state)
{
	(void)state;
	assert_int_equal(kith_seal_init(), 0);
	assert_int_equal(vectors_each("rotation.txt", check_vector), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(stored_keys_override_only_older_ones)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
