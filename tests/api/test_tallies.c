/* SPDX-License-Identifier: ISC */
#include <kith/kith.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct kith_node *lone_node(void)
{
	static const uint8_t authority_seed[KITH_KEY_LEN] = {1};
	struct kith_certificate c = {
		.serial = 1, .not_after = 1900000000u, .name = "web-1", .zone = "a"};
	uint8_t certificate[KITH_CERTIFICATE_MAX];
	size_t len = sizeof(certificate);
	struct kith_config config;
	struct kith_node *n;
	struct kith_out o;

	kith_config_init(&config, KITH_PROFILE_LAN);
	config.cluster = "prod";
	config.identity_seed[0] = 2;
	config.secret_seed[0] = 3;
	config.choice_seed[0] = 4;
	config.cluster_keys[0][0] = 5;
	config.addrs[0] = (struct kith_addr){.ip = {192, 0, 2, 1}, .port = 5484, .family = 4};
	config.authority_count = config.cluster_key_count = config.addr_count = 1;
	assert_int_equal(kith_identity_public(authority_seed, config.authorities[0], NULL), 0);
	assert_int_equal(kith_identity_public(config.identity_seed, c.identity, NULL), 0);
	assert_int_equal(kith_certificate_sign(&c, authority_seed, "prod", certificate, &len), 0);
	config.certificate = (struct kith_bytes){certificate, len};
	assert_int_equal(kith_node_new(&n, &config, KITH_SECOND, INT64_C(1800000000000)), 0);
	while (kith_node_next(n, &o))
		if (o.kind == KITH_OUT_PERSIST)
			kith_node_persisted(n, KITH_SECOND, o.token);
	return n;
}

/* Metrics export these labels, so none of them may change. */
static void a_new_node_lists_every_label_kind_by_kind(void **state)
{
	static const char *const labels[] = {
		[KITH_TALLY_ROUNDS] =
			("closed refusal final observer heard gone hint suspect successor watch "
			 "zone used unreported port relied return direct silent path digest "
			 "beat period "),
		[KITH_TALLY_BYTES] = "probe relay data vital ",
		[KITH_TALLY_DEFERRED] = "probe relay data ",
		[KITH_TALLY_BUDGET] = "a ",
		[KITH_TALLY_LIMITED] = ("member_rate stall_rate stall_relays hints syncs tree "
					"lazy_gossip lost event_rate sender crossing read_ahead ")};
	struct kith_node *n = lone_node();
	struct kith_tally t;
	uint32_t cursor = 0;

	(void)state;
	for (enum kith_tally_kind kind = 0; kind <= KITH_TALLY_LIMITED; kind++)
		for (const char *rest = labels[kind]; *rest != '\0'; rest += strlen(t.label) + 1) {
			assert_int_equal(kith_node_tallies(n, &cursor, &t), 1);
			assert_int_equal(t.kind, kind);
			assert_int_equal(strlen(t.label), strcspn(rest, " "));
			assert_memory_equal(t.label, rest, strlen(t.label));
			assert_int_equal(t.value, kind == KITH_TALLY_BUDGET ? 2096000 : 0);
		}
	for (int i = 0; i < 2; i++)
		assert_int_equal(kith_node_tallies(n, &cursor, &t), 0);
	kith_node_free(&n);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_new_node_lists_every_label_kind_by_kind),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
