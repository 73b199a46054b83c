/* SPDX-License-Identifier: ISC */
/* The bytes of signed hubs, as 1.7.0 writes them. They were computed without kith; never edit them. */
#include "files/authority.h"
#include "files/hubs_file.h"
#include "files/idfile.h"
#include "seal/hubs.h"
#include "wire/record.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

/* The cluster is "vectors", and the signer's seed is the bytes 0 to 31. */
static const uint64_t number = UINT64_C(1800000000000);
static const char seeds[] = "192.0.2.1 [2001:db8::1]:5484 hub.example.net";
static const char list_hex[] = "01"
			       "03a107bff3ce10be1d70dd18e74bc09967e4d6309ba50d5f1ddc8664125531b8"
			       "00505c18a3010000"
			       "3139322e302e322e31205b323030313a6462383a3a315d3a3534383420687562"
			       "2e6578616d706c652e6e6574"
			       "3306b3b2b06273abc60ef255601f8a06aa1e9bc434b8cfacd6e0dbd9f0776298"
			       "62980672fea8caeaf83e1a15c1c3f4fc13453a027af8c549b9b9fb5654cd1008";
static const char list_base64[] = "AQOhB7/zzhC+HXDdGOdLwJln5NYwm6UNXx3chmQSVTG4AFBcGKMBAAAxOTIuMC4y"
				  "LjEgWzIwMDE6ZGI4OjoxXTo1NDg0IGh1Yi5leGFtcGxlLm5ldDMGs7KwYnOrxg7y"
				  "VWAfigaqHpvENLjPrNbg29nwd2KYYpgGcv6oyur4PhoVwcP0/BNFOgJ6+MVJubn7"
				  "VlTNEAg=";

static struct kith_hub_list list;

static int read_list(void **state)
{
	uint8_t bytes[sizeof(list_hex) / 2];

	(void)state;
	return kith_seal_init() != 0 || kith_hex_read(list_hex, bytes, sizeof(bytes)) != 0 ||
	       !kith_hub_list_read(&list, (struct kith_bytes){bytes, sizeof(bytes)});
}

static void the_list(void **state)
{
	uint8_t seed[KITH_KEY_LEN];
	struct kith_identity signer;
	struct kith_hub_list made;
	struct kith_cid cid;

	(void)state;
	for (size_t i = 0; i < sizeof(seed); i++)
		seed[i] = (uint8_t)i;
	assert_int_equal(kith_identity_init(&signer, seed), 0);
	kith_cid_make(&cid, "vectors");
	assert_true(kith_hub_list_verify(&list, &cid));
	assert_true(kith_hub_list_sign(&made, &signer, &cid, number, seeds));
	assert_true(kith_hub_list_eq(&made, &list));
	kith_cid_make(&cid, "another");
	assert_false(kith_hub_list_verify(&list, &cid));
}

static void the_end_of_a_member_record(void **state)
{
	enum { KEYS_AT = 43 + 2 + 8 + 16 + 16 };
	const uint8_t frame[] = {0, 0, 0, 0, 0, 0, 0, 0, 1, 149, 0}; /* keys, flags, length */
	const struct kith_member_body body = {.state = KITH_MEMBER_ALIVE,
					      .claim = {.has_issuer = true, .has_digest = true},
					      .hubs = kith_hub_list_bytes(&list),
					      .follows_hubs = true};
	uint8_t bytes[KITH_RECORD_MAX] = {0};
	struct kith_member_body read;
	size_t len = sizeof(bytes);

	(void)state;
	assert_int_equal(kith_member_body_write(&body, bytes, &len), 0);
	assert_int_equal(len, KEYS_AT + sizeof(frame) + list.len);
	assert_memory_equal(bytes + KEYS_AT, frame, sizeof(frame));
	assert_memory_equal(bytes + KEYS_AT + sizeof(frame), list.bytes, list.len);
	/* A later release may add flags, and further bytes. */
	bytes[KEYS_AT + 8] = 0xff;
	assert_int_equal(kith_member_body_read((struct kith_bytes){bytes, len + 9}, &read), 0);
	assert_true(read.follows_hubs && read.hubs.len == list.len);
	assert_int_equal(kith_member_body_read((struct kith_bytes){bytes, len - 1}, &read), 0);
	assert_true(!read.follows_hubs && read.hubs.len == 0);
}

static void the_files(void **state)
{
	static struct kith_authority_file authority = {.cluster = "vectors"};
	static struct kith_idfile ticket = {.cluster = "vectors",
					    .authority_count = 1,
					    .cluster_key_count = 1,
					    .has_ticket = true};
	char text[KITH_IDFILE_TEXT_MAX], line[3 * sizeof(list_base64)];
	struct kith_report r = {0};
	struct kith_hubs_file hubs;
	size_t len;

	(void)state;
	authority.hubs = ticket.hubs = list;
	len = kith_authority_print(&authority, text);
	snprintf(line, sizeof(line), "\npartial-mesh = %s\n", list_base64);
	assert_non_null(strstr(text, line));
	assert_int_equal(kith_authority_parse("-", text, len, &authority, &r), KITH_FILE_OK);

	len = kith_idfile_print(&ticket, text);
	snprintf(line, sizeof(line), "\n# partial-mesh = %s\n", list_base64);
	assert_non_null(strstr(text, line));
	assert_int_equal(kith_idfile_parse("-", text, len, &ticket, &r), KITH_FILE_OK);
	assert_true(kith_hub_list_eq(&authority.hubs, &list) &&
		    kith_hub_list_eq(&ticket.hubs, &list));

	snprintf(line, sizeof(line), "version = 1\nnewest = %s\nproven = %s\n", list_base64,
		 list_base64);
	assert_int_equal(kith_hubs_file_parse("-", line, strlen(line), &hubs, &r), KITH_FILE_OK);
	assert_true(kith_hub_list_eq(&hubs.newest, &list) && kith_hub_list_eq(&hubs.proven, &list));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_list),
		cmocka_unit_test(the_end_of_a_member_record),
		cmocka_unit_test(the_files),
	};

	return cmocka_run_group_tests_name("compat/signed hubs", tests, read_list, NULL);
}
