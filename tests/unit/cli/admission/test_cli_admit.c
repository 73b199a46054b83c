/* SPDX-License-Identifier: ISC */
#include "cli/admission/signer/gate.h"
#include "host/identity.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <string.h>
#include <time.h>

static struct kith_cli cli;
static struct kith_authority_file authority;
static uint8_t seed[KITH_KEY_LEN], key[KITH_KEY_LEN];

static int setup(void **state)
{
	(void)state;
	memset(&cli, 0, sizeof(cli));
	assert_int_equal(kith_admit_authority(&cli, "prod", &authority), KITH_EXIT_YES);
	assert_int_equal(kith_admit_key(&cli, seed), KITH_EXIT_YES);
	assert_int_equal(kith_admit_identity(&cli, seed, key, NULL), KITH_EXIT_YES);
	return 0;
}

static struct kith_admit words(const char *name)
{
	struct kith_admit m = {.name = name, .zone = "a", .services = "web-* db", .days = 7};

	memcpy(m.identity, key, sizeof(key));
	return m;
}

static void keys_are_fresh(void **state)
{
	uint8_t other[KITH_KEY_LEN], zero[KITH_KEY_LEN] = {0};

	(void)state;
	assert_int_equal(kith_admit_key(&cli, other), KITH_EXIT_YES);
	assert_memory_not_equal(seed, other, sizeof(seed));
	assert_memory_not_equal(authority.seed, authority.cluster_keys[0], sizeof(seed));
	assert_memory_not_equal(authority.seed, zero, sizeof(zero));
	assert_int_equal(authority.cluster_key_count, 1);
}

static bool starts(struct kith_idfile f, const uint8_t *identity, struct kith_certificate *cert)
{
	*cert = kith_admit_certificate(&f);
	memcpy(f.identity, identity, KITH_KEY_LEN);
	return kith_identity_verify(&f, NULL, 0);
}

static void an_admitted_member_is_judged_good(void **state)
{
	struct kith_admit m = words("web-1");
	struct kith_certificate cert;
	struct kith_idfile f;
	time_t now = time(NULL);

	(void)state;
	assert_int_equal(kith_gate_certify_founder(&cli, &authority, &m, &f), KITH_EXIT_YES);
	assert_string_equal(f.cluster, "prod");
	assert_string_equal(f.name, "web-1");
	assert_int_equal(f.authority_count, 1);
	assert_memory_equal(f.cluster_keys[0], authority.cluster_keys[0], KITH_KEY_LEN);
	assert_in_range(kith_admit_certificate(&f).not_after, now + 7 * 86400 - 1, now + 7 * 86400 + 60);
	assert_true(starts(f, seed, &cert));
	assert_string_equal(cert.zone, "a");
	assert_string_equal(cert.roles, "web-* db");
	assert_int_equal(cert.rights, KITH_RIGHT_EVENT | KITH_RIGHT_QUERY | KITH_RIGHT_SERVICE);
}

static void without_services_no_right_to_offer_any(void **state)
{
	struct kith_admit m = words("web-1");
	struct kith_certificate cert;
	struct kith_idfile f;

	(void)state;
	m.services = "";
	assert_int_equal(kith_gate_certify_founder(&cli, &authority, &m, &f), KITH_EXIT_YES);
	assert_true(starts(f, seed, &cert));
	assert_int_equal(cert.rights & KITH_RIGHT_SERVICE, 0);
}

static void what_is_not_ours_is_refused(void **state)
{
	struct kith_admit m = words("web-1");
	struct kith_certificate cert;
	struct kith_idfile good, f;
	uint8_t other[KITH_KEY_LEN];

	(void)state;
	assert_int_equal(kith_gate_certify_founder(&cli, &authority, &m, &good), KITH_EXIT_YES);
	f = good;
	memcpy(f.cluster, "dev", 4);
	assert_false(starts(f, seed, &cert));
	f = good;
	f.authorities[0][0] ^= 1;
	assert_false(starts(f, seed, &cert));
	f = good;
	f.certificate[f.certificate_len - 1] ^= 1;
	assert_false(starts(f, seed, &cert));
	f = good;
	memcpy(f.name, "web-2", 6);
	assert_false(starts(f, seed, &cert));
	memcpy(other, seed, sizeof(other));
	other[5] ^= 1;
	assert_false(starts(good, other, &cert));
}

static void names_have_an_alphabet(void **state)
{
	static const char *const bad[] = {"", "Web-1", "web_1", "-web", ".web", "w b", "w\303\251"};
	char longer[KITH_NAME_MAX + 2];

	(void)state;
	for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++) {
		struct kith_admit m = words(bad[i]);

		assert_int_equal(kith_admit_check(&cli, &m), KITH_EXIT_USAGE);
	}
	memset(longer, 'a', sizeof(longer));
	longer[KITH_NAME_MAX + 1] = '\0';
	assert_int_equal(kith_admit_check(
				 &cli, &(struct kith_admit){.name = longer, .zone = "", .services = ""}),
			 KITH_EXIT_USAGE);
	longer[KITH_NAME_MAX] = '\0';
	assert_int_equal(kith_admit_check(
				 &cli, &(struct kith_admit){.name = longer, .zone = "", .services = ""}),
			 KITH_EXIT_YES);
	assert_int_equal(kith_admit_check(
				 &cli, &(struct kith_admit){.name = "a", .zone = "Zone", .services = ""}),
			 KITH_EXIT_USAGE);
	assert_int_equal(kith_admit_authority(&cli, "Prod", &authority), KITH_EXIT_USAGE);
}

static void the_longest_words_still_fit(void **state)
{
	char name[KITH_NAME_MAX + 1], zone[KITH_ZONE_MAX + 1], services[KITH_ROLES_MAX + 2];
	struct kith_admit m = {.name = name, .zone = zone, .services = services, .days = 3650};
	struct kith_idfile f;

	(void)state;
	memset(name, 'n', KITH_NAME_MAX);
	name[KITH_NAME_MAX] = '\0';
	memset(zone, 'z', KITH_ZONE_MAX);
	zone[KITH_ZONE_MAX] = '\0';
	memset(services, 's', KITH_ROLES_MAX + 1);
	services[KITH_ROLES_MAX] = '\0';
	memcpy(m.identity, key, sizeof(key));
	assert_int_equal(kith_gate_certify_founder(&cli, &authority, &m, &f), KITH_EXIT_YES);
	assert_int_equal(f.certificate_len, KITH_CERTIFICATE_MAX);
	services[KITH_ROLES_MAX] = 's';
	services[KITH_ROLES_MAX + 1] = '\0';
	assert_int_equal(kith_admit_check(&cli, &m), KITH_EXIT_USAGE);
}

static void an_admission_lasts_ten_years(void **state)
{
	struct kith_admit m = words("web-1");
	const int64_t end_s = time(NULL) + 3650 * INT64_C(86400);
	struct kith_idfile f;

	(void)state;
	m.days = KITH_ADMIT_DAYS_ANY;
	assert_int_equal(kith_gate_certify_founder(&cli, &authority, &m, &f), KITH_EXIT_YES);
	assert_in_range(kith_admit_certificate(&f).not_after, end_s, end_s + 60);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(keys_are_fresh, setup),
		cmocka_unit_test_setup(an_admission_lasts_ten_years, setup),
		cmocka_unit_test_setup(an_admitted_member_is_judged_good, setup),
		cmocka_unit_test_setup(without_services_no_right_to_offer_any, setup),
		cmocka_unit_test_setup(what_is_not_ours_is_refused, setup),
		cmocka_unit_test_setup(names_have_an_alphabet, setup),
		cmocka_unit_test_setup(the_longest_words_still_fit, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
