/* SPDX-License-Identifier: ISC */
/* answers.private-zones. The local host and n1 are in zone a, and n4 is in zone b. */
#include "api/state/omissions.h"
#include "codec/json.h"
#include "unit/directory/grade_fixture.h"

#define PRIVATE "10.1.0.4"
#define PUBLIC "192.0.2.4"
#define PACKED_PRIVATE "\250" PRIVATE
#define PACKED_PUBLIC "\251" PUBLIC
#define PRIVATE_FIRST "\222" PACKED_PRIVATE PACKED_PUBLIC
#define PUBLIC_FIRST "\222" PACKED_PUBLIC PACKED_PRIVATE

enum { NEAR = 1, FAR = 4 };

static struct kith_directory *const d = &w.rpc.directory;

static void advertise(int host, const char *const *texts)
{
	struct kith_member *m = &w.rpc.node->members[host];

	for (m->addr_count = 0; *texts != NULL; texts++)
		assert_int_equal(kith_addr_scan(*texts, 5484, &m->addrs[m->addr_count++]), 0);
	settle();
}

static bool configure(const char *pattern)
{
	const bool has_changed = kith_directory_set_private_zones(d, (const char *[]){"z", pattern},
								  pattern != NULL ? 2 : 0);

	settle();
	return has_changed;
}

static int set_up_regions(void **state)
{
	set_up(state);
	advertise(NEAR, (const char *[]){"10.1.0.1", "192.0.2.1", NULL});
	advertise(FAR, (const char *[]){PRIVATE, "fd00::4", PUBLIC, "2001:db8::4", NULL});
	return 0;
}

static bool gives(const char *name, const char *addr)
{
	const struct dns_query q = dns_query(name, strchr(addr, ':') != NULL ? DNS_AAAA : DNS_A);
	const struct kith_bytes query = {q.p, q.len};

	return strstr(dns_told(&q, kith_dns_answer(dns, KITH_DNS_TCP, w.rpc.t, query)), addr) !=
	       NULL;
}

static bool prefers(const char *node, const char *chosen, const char *other)
{
	return gives(node, chosen) && !gives(node, other) && gives("web.service.kith", chosen) &&
	       !gives("web.service.kith", other);
}

static void the_zone_chooses_the_address(void **state)
{
	(void)state;
	configure("c*");
	assert_true(prefers("n1.node.kith", "10.1.0.1", "192.0.2.1"));
	assert_true(prefers("n4.node.kith", PUBLIC, PRIVATE));
	assert_true(prefers("n4.node.kith", "2001:db8::4", "fd00::4"));
	http_is(&w, "GET /kith/v1/members/n4", 200);
	assert_non_null(strstr(w.text, "[\"" PUBLIC ":5484\",\"[2001:db8::4]:5484\",\"" PRIVATE));
	w.rpc.node->members[0].zone = "d";
	settle();
	assert_true(prefers("n1.node.kith", "192.0.2.1", "10.1.0.1"));
	configure("b*");
	assert_true(prefers("n4.node.kith", PRIVATE, PUBLIC));
	configure(NULL);
	assert_true(gives("n4.node.kith", PRIVATE) && gives("n4.node.kith", PUBLIC));
	assert_false(gives("web.service.kith", PUBLIC));
}

static void only_a_new_address_raises_the_index(void **state)
{
	const uint64_t index = kith_directory_offers(d, bytes("web")).index;

	(void)state;
	assert_false(configure(NULL));
	assert_true(configure("b"));
	assert_false(configure("b"));
	assert_int_equal(kith_directory_offers(d, bytes("web")).index, index);
	assert_true(configure("c"));
	assert_true(kith_directory_offers(d, bytes("web")).index > index);
}

static bool becomes(const char *published, const char *listed)
{
	web[FAR].addrs = bytes(published);
	settle();
	return kith_bytes_are(kith_directory_offer(d, FAR)->service.addrs, listed);
}

static bool stays(const char *published)
{
	return becomes(published, published);
}

static void an_instance_follows_its_owner(void **state)
{
	(void)state;
	assert_true(stays(PRIVATE_FIRST));
	configure("c");
	assert_true(becomes(PRIVATE_FIRST, PUBLIC_FIRST));
	assert_true(stays(PUBLIC_FIRST));
	assert_true(stays("\222" PACKED_PRIVATE "\25010.9.9.9"));
	assert_true(stays("\223\245a.org" PACKED_PRIVATE PACKED_PUBLIC));
}

static void another_region_gets_the_public_address_for_the_private_one(void **state)
{
	(void)state;
	configure("b");
	assert_true(stays("\221" PACKED_PRIVATE));
	assert_true(stays("\221" PACKED_PUBLIC));
	configure("c");
	assert_true(becomes("\221" PACKED_PRIVATE, "\221" PACKED_PUBLIC));
	assert_true(gives("web.service.kith", PUBLIC) && !gives("web.service.kith", PRIVATE));
	assert_true(becomes("\222\247fd00::4" PACKED_PRIVATE, "\222\2532001:db8::4" PACKED_PUBLIC));
	assert_true(stays("\221" PACKED_PUBLIC));
	assert_true(stays("\221\25010.9.9.9"));
}

static bool explains(const char *text)
{
	struct kith_writer out;
	struct kith_buf buf;
	bool has_text;

	kith_buf_init(&buf, d->alloc, 1024);
	kith_write_init(&out, &kith_form_json, &buf);
	kith_omissions_of_region(&out, d, kith_directory_offer(d, FAR)->member, bytes(""), 4);
	kith_buf_add(&buf, "", 1);
	has_text = strstr((const char *)buf.p, text) != NULL;
	kith_buf_fini(&buf);
	return has_text;
}

static void the_explanation_names_no_empty_zone(void **state)
{
	(void)state;
	configure("c");
	assert_true(explains("because zone b is not on this"));
	w.rpc.node->members[FAR].zone = "";
	settle();
	assert_true(explains("because a member without a zone is not on this"));
	w.rpc.node->members[0].zone = "";
	settle();
	assert_true(explains("because a member without a zone is on this"));
}

static void without_zones_the_first_address_that_answers_leads(void **state)
{
	(void)state;
	assert_true(stays(PRIVATE_FIRST));
	w.rpc.node->unanswered = 1 << 0;
	settle();
	assert_true(
		explains(PUBLIC " is given instead of " PRIVATE ", because that address does not"));
	assert_true(becomes(PRIVATE_FIRST, PUBLIC_FIRST));
	assert_true(stays("\221" PACKED_PRIVATE));
	assert_true(becomes("", ""));
	assert_true(prefers("n4.node.kith", PUBLIC, PRIVATE));
	assert_true(gives("n4.node.kith", "fd00::4") && gives("n4.node.kith", "2001:db8::4"));
	advertise(FAR, (const char *[]){PRIVATE, PUBLIC, "198.51.100.4", NULL});
	assert_true(prefers("n4.node.kith", PUBLIC, "198.51.100.4"));
}

/* All members without a zone count as one zone, although they share no network. */
static void pings_decide_inside_the_private_zones(void **state)
{
	(void)state;
	configure("b");
	assert_true(prefers("n4.node.kith", PRIVATE, PUBLIC));
	w.rpc.node->unanswered = 1 << 0;
	settle();
	assert_true(prefers("n4.node.kith", PUBLIC, PRIVATE));
	assert_true(explains("because that address does not answer"));
	assert_true(becomes(PRIVATE_FIRST, PUBLIC_FIRST));
	assert_true(stays("\221" PACKED_PRIVATE));
	configure("c");
	assert_true(explains("because zone b is not on this"));
	assert_true(becomes("\221" PACKED_PRIVATE, "\221" PACKED_PUBLIC));
}

static void a_zone_chooses_no_added_address(void **state)
{
	(void)state;
	advertise(FAR, (const char *[]){PRIVATE, PUBLIC, NULL});
	assert_int_equal(kith_addr_scan(PUBLIC, 0, &w.rpc.node->added), 0);
	configure("c");
	assert_true(prefers("n4.node.kith", PRIVATE, PUBLIC));
	w.rpc.node->unanswered = 1 << 0;
	settle();
	assert_true(prefers("n4.node.kith", PUBLIC, PRIVATE));
}

static bool reach_raises_the_index(enum kith_reach reach)
{
	const uint64_t index = d->index;

	w.rpc.node->reach = reach;
	settle();
	return d->index > index;
}

static void the_datagram_of_a_quiet_laptop_raises_no_index(void **state)
{
	(void)state;
	assert_true(reach_raises_the_index(KITH_REACH_RELAYED));
	assert_false(reach_raises_the_index(KITH_REACH_INBOUND));
	assert_false(reach_raises_the_index(KITH_REACH_RELAYED));
	assert_true(reach_raises_the_index(KITH_REACH_DIRECT));
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up_regions, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(the_zone_chooses_the_address),
		TEST(only_a_new_address_raises_the_index),
		TEST(an_instance_follows_its_owner),
		TEST(another_region_gets_the_public_address_for_the_private_one),
		TEST(the_explanation_names_no_empty_zone),
		TEST(without_zones_the_first_address_that_answers_leads),
		TEST(pings_decide_inside_the_private_zones),
		TEST(a_zone_chooses_no_added_address),
		TEST(the_datagram_of_a_quiet_laptop_raises_no_index),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
