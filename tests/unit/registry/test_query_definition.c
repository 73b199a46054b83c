/* SPDX-License-Identifier: ISC */
#include "registry/definition.h"
#include "base/mem.h"
#include "codec/fields.h"
#include "codec/json.h"
#include "support/rpc_client.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct kith_tree *tree;
static struct kith_buf packed;
static char why[160];

static int set_up(void **state)
{
	(void)state;
	tree = kith_tree_new(&kith_alloc_libc);
	kith_buf_init(&packed, &kith_alloc_libc, 1 << 20);
	return tree != NULL ? 0 : -1;
}

static int tear_down(void **state)
{
	(void)state;
	kith_tree_free(&tree);
	kith_buf_fini(&packed);
	return 0;
}

static int read_text(const char *text, struct kith_definition *d)
{
	const struct kith_tree_limits limits = {.len = 1 << 16, .tokens = 4096, .depth = 4};

	kith_buf_cut(&packed, 0);
	rpc_pack(&packed, text);
	kith_tree_start(tree, &limits);
	assert_int_equal(kith_tree_feed(tree, packed.p, packed.len), 1);
	return kith_definition_read(kith_tree_root(tree), d, why, sizeof(why));
}

static void good(const char *text, struct kith_definition *d)
{
	if (read_text(text, d) != 0)
		fail_msg("%s: %s", text, why);
}

static void bad(const char *text, int rc, const char *sentence)
{
	struct kith_definition d = {.port = 4711};

	assert_int_equal(read_text(text, &d), rc);
	assert_string_equal(why, sentence);
	assert_int_equal(d.port, 4711); /* as it was */
}

/* What is written of it, as JSON with ' for ". */
static void assert_written(const struct kith_definition *d, const char *text)
{
	struct kith_writer w;
	struct kith_buf buf;

	kith_buf_init(&buf, &kith_alloc_libc, 1 << 16);
	kith_write_init(&w, &kith_form_json, &buf);
	kith_write_map(&w);
	kith_definition_write(&w, d);
	kith_write_end(&w);
	assert_true(kith_write_done(&w));
	for (size_t i = 0; i < buf.len; i++)
		if (buf.p[i] == '"')
			buf.p[i] = '\'';
	kith_buf_add(&buf, "", 1);
	assert_string_equal((const char *)buf.p, text);
	kith_buf_fini(&buf);
}

static void what_is_said_comes_out_again(void **state)
{
	const char *all = "{'name':'web','id':'web-1','port':8080,"
			  "'addrs':['10.0.0.5','fd00::5','web.example.org'],"
			  "'ports':{'admin':9090},'tags':['v2','v1'],'meta':{'a':'','b':'x'},'weight':7,"
			  "'health':'warning','note':'slow'}";
	struct kith_service_def def;
	struct kith_definition d, again;

	(void)state;
	good(all, &d);
	assert_written(&d, all);
	good(all, &again);
	assert_true(kith_definition_is_same(&d, &again));
	kith_definition_def(&d, &def);
	assert_string_equal(def.name, "web");
	assert_string_equal(def.id, "web-1");
	assert_string_equal(def.note, "slow");
	assert_int_equal(def.port, 8080);
	assert_int_equal(def.weight, 7);
	assert_int_equal(def.health, KITH_SERVICE_WARNING);
	assert_false(def.maintenance);
	assert_memory_equal(def.ports.p, "\x81\xA5" "admin\xCD\x23\x82", 10);
	assert_memory_equal(def.tags.p, "\x92\xA2v2\xA2v1", 7);
}

static void little_is_enough(void **state)
{
	struct kith_service_def def;
	struct kith_definition d;

	(void)state;
	good("{'name':'web','more':[1]}", &d);
	assert_written(&d, "{'name':'web','id':'web','port':0,'addrs':[],'ports':{},'tags':[],'meta':{},"
			   "'weight':1,'health':'passing','note':''}");
	kith_definition_def(&d, &def);
	assert_null(def.note);
	assert_int_equal(def.addrs.len + def.ports.len + def.tags.len + def.meta.len, 0);
}

static void another_order_is_no_difference(void **state)
{
	struct kith_definition a, b;

	(void)state;
	good("{'name':'web','meta':{'b':'1','a':'2','ab':'3'},'ports':{'y':1,'x':2}}", &a);
	good("{'ports':{'x':2,'y':1},'meta':{'ab':'3','a':'9','b':'1','a':'2'},'name':'web'}", &b);
	assert_true(kith_definition_is_same(&a, &b)); /* of one key the later value counts */
	good("{'name':'web','meta':{'b':'1','a':'2','ab':'4'},'ports':{'y':1,'x':2}}", &b);
	assert_false(kith_definition_is_same(&a, &b));
	/* But tags and addresses have an order. */
	good("{'name':'web','tags':['a','b']}", &a);
	good("{'name':'web','tags':['b','a']}", &b);
	assert_false(kith_definition_is_same(&a, &b));
	/* The same bytes in another place are something else. */
	good("{'name':'web','tags':['a']}", &a);
	good("{'name':'web','addrs':['a']}", &b);
	assert_false(kith_definition_is_same(&a, &b));
}

#define TEN "0123456789"
#define SIXTY TEN TEN TEN TEN TEN TEN

static void mistakes_are_told(void **state)
{
	struct kith_definition d;
	char much[sizeof(d.values) + 64];

	(void)state;
	bad("{}", KITH_EINVAL, "'name' is missing");
	bad("{'name':''}", KITH_EINVAL, "'name' must be a string of 1 to 63 bytes, without control characters");
	bad("{'name':'a\n'}", KITH_EINVAL, "'name' must be a string of 1 to 63 bytes, without control characters");
	bad("{'name':'\x7f'}", KITH_EINVAL, "'name' must be a string of 1 to 63 bytes, without control characters");
	good("{'name':'" SIXTY "012'}", &d);
	bad("{'name':'" SIXTY "0123'}", KITH_EINVAL,
	    "'name' must be a string of 1 to 63 bytes, without control characters");
	good("{'name':'a','id':'" SIXTY SIXTY "0123456'}", &d);
	bad("{'name':'a','id':'" SIXTY SIXTY "01234567'}", KITH_EINVAL,
	    "'id' must be a string of 1 to 127 bytes, without control characters");
	good("{'name':'a','note':'" SIXTY TEN TEN "'}", &d);
	bad("{'name':'a','note':'" SIXTY TEN TEN "0'}", KITH_EINVAL,
	    "'note' must be a string of 0 to 80 bytes, without control characters");
	good("{'name':'a','port':65535,'weight':0}", &d);
	bad("{'name':'a','port':65536}", KITH_EINVAL, "'port' must be 0 to 65535");
	bad("{'name':'a','weight':65536}", KITH_EINVAL, "'weight' must be 0 to 65535");
	bad("{'name':'a','health':'fine'}", KITH_EINVAL, "'health' must be passing, warning or critical");
	bad("{'name':'a','tags':['a','b\t']}", KITH_EINVAL,
	    "'tags' must have at most 128 strings without control characters");
	bad("{'name':'a','tags':[1]}", KITH_EINVAL,
	    "'tags' must have at most 128 strings without control characters");
	bad("{'name':'a','meta':{'':'x'}}", KITH_EINVAL,
	    "'meta' must have at most 128 keys without control characters, each with a string");
	good("{'name':'a','meta':{'x':'two\nlines'}}", &d);
	bad("{'name':'a','ports':{'x':0}}", KITH_EINVAL,
	    "'ports' must have at most 16 names, each with a port from 1 to 65535");
	bad("{'name':'a','ports':{'a':1,'b':1,'c':1,'d':1,'e':1,'f':1,'g':1,'h':1,'i':1,'j':1,'k':1,'l':1,"
	    "'m':1,'n':1,'o':1,'p':1,'q':1}}", KITH_EINVAL,
	    "'ports' must have at most 16 names, each with a port from 1 to 65535");
	snprintf(much, sizeof(much), "{'name':'a','tags':['%0*d']}", (int)sizeof(d.values), 0);
	bad(much, KITH_ETOOBIG, "tags and meta must fit 8 KiB, and the other fields about 800 bytes");
}

static void checks_are_a_part_of_it(void **state)
{
	static const char text[] =
		"{'name':'web','id':'web','port':0,'addrs':[],'ports':{},'tags':[],'meta':{},"
		"'weight':1,'health':'passing','note':'',"
		"'checks':[{'id':'service:web','name':'Service 'web' check','kind':'tcp',"
		"'target':'127.0.0.1:80','interval_ms':10000,'timeout_ms':10000,'passes':1,'failures':1,"
		"'initial':'critical','insecure':false},"
		"{'id':'x','name':'y','kind':'ttl','target':'','interval_ms':500,'timeout_ms':10000,"
		"'passes':1,'failures':3,'initial':'passing','insecure':false}],"
		"'deregister_after_ms':60000}";
	struct kith_definition a, b;

	(void)state;
	good("{'name':'web','checks':[{'kind':'tcp','target':'80'},{'kind':'ttl','id':'x','name':'y',"
	     "'interval_ms':500,'failures':3,'initial':'passing'}],'deregister_after_ms':60000}", &a);
	assert_written(&a, text);
	good("{'name':'web','checks':[{'kind':'tcp','target':'80'},{'kind':'ttl','id':'x','name':'y',"
	     "'interval_ms':500,'failures':3}],'deregister_after_ms':60000}", &b);
	assert_false(kith_definition_is_same(&a, &b));
	b.checks[1].initial = KITH_SERVICE_PASSING;
	assert_true(kith_definition_is_same(&a, &b));
	b.deregister_after_ms++;
	assert_false(kith_definition_is_same(&a, &b));
}

#define CHECK(rest) "{'name':'a','checks':[{" rest "}]}"

static void a_check_has_a_target_of_its_kind(void **state)
{
	static const char no_port[] = "'target' of a check must be HOST:PORT, or a port";
	static const char no_url[] = "'target' of a check must be a URL that begins with http:// or https://";
	struct kith_definition d;

	(void)state;
	good(CHECK("'kind':'tcp','target':'web.example.org:80'"), &d);
	good(CHECK("'kind':'tcp','target':'[fd00::5]:65535'"), &d);
	good(CHECK("'kind':'http','target':'https://[::1]:8443/x?y=z'"), &d);
	bad(CHECK("'target':'80'"), KITH_EINVAL, "'kind' of a check must be tcp, udp, http, grpc, exec or ttl");
	bad(CHECK("'kind':'tcp'"), KITH_EINVAL, no_port);
	bad(CHECK("'kind':'tcp','target':'0'"), KITH_EINVAL, no_port);
	bad(CHECK("'kind':'tcp','target':'65536'"), KITH_EINVAL, no_port);
	bad(CHECK("'kind':'tcp','target':'10.0.0.5'"), KITH_EINVAL, no_port);
	bad(CHECK("'kind':'tcp','target':'fd00::5'"), KITH_EINVAL, no_port);
	bad(CHECK("'kind':'tcp','target':'a:b:80'"), KITH_EINVAL, no_port);
	bad(CHECK("'kind':'http','target':'file:///etc/passwd'"), KITH_EINVAL, no_url);
	bad(CHECK("'kind':'http','target':'http:///x'"), KITH_EINVAL, no_url);
	bad(CHECK("'kind':'http','target':'http://x/ y'"), KITH_EINVAL, no_url);
	bad(CHECK("'kind':'ttl','target':'x'"), KITH_EINVAL, "'target' of a check must be omitted for kind ttl");
	bad(CHECK("'kind':'exec','target':'true'"), KITH_EINVAL,
	    "'checks' cannot run a command: use check.exec in kith.conf");
	assert_int_equal(kith_definition_read_configured(kith_tree_root(tree), &d, why, sizeof(why)), 0);
	assert_string_equal(d.checks[0].target, "true");
}

static void a_target_has_one_stored_spelling(void **state)
{
	static const char *const rows[][3] = {
		{"tcp", ":80", "127.0.0.1:80"},
		{"tcp", "[10.0.0.5]:080", "10.0.0.5:80"},
		{"tcp", "[db]:postgresql", "db:postgresql"},
		{"grpc", "9000/a.B/c", "127.0.0.1:9000/a.B/c"},
		{"grpc", "[fd00::5]:9000", "[fd00::5]:9000"},
		{"http", "HTTPS://u:p@[10.0.0.5]:8/[x]", "https://u:p@10.0.0.5:8/[x]"},
		{"http", "http://:80?a=b:c", "http://127.0.0.1:80?a=b:c"},
		{"http", "http://[::1]", "http://[::1]"},
	};
	struct kith_definition d;
	char text[160];

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		(void)snprintf(text, sizeof(text), CHECK("'kind':'%s','target':'%s'"), rows[i][0],
			       rows[i][1]);
		good(text, &d);
		assert_string_equal(d.checks[0].target, rows[i][2]);
	}
}

static void http_has_a_method_and_headers(void **state)
{
	struct kith_definition a, b;

	(void)state;
	good(CHECK("'kind':'http','target':'http://x','method':'HEAD','headers':['Host: a','X-Y:']"), &a);
	assert_string_equal(a.checks[0].method, "HEAD");
	assert_string_equal(a.checks[0].headers, "Host: a\nX-Y:\n");
	good(CHECK("'kind':'http','target':'http://x','method':'GET','headers':['Host: a','X-Y:']"), &b);
	assert_string_equal(b.checks[0].method, "");
	assert_false(kith_definition_is_same(&a, &b));
	good(CHECK("'kind':'http','target':'http://x','method':'HEAD','headers':[]"), &b);
	assert_false(kith_definition_is_same(&a, &b));
	bad(CHECK("'kind':'http','target':'http://x','method':'a b'"), KITH_EINVAL,
	    "'method' of a check must be in capital letters, such as GET");
	bad(CHECK("'kind':'http','target':'http://x','headers':['Host']"), KITH_EINVAL,
	    "'headers' of a check must be strings like 'NAME: VALUE'");
	bad(CHECK("'kind':'http','target':'http://x','headers':[': a']"), KITH_EINVAL,
	    "'headers' of a check must be strings like 'NAME: VALUE'");
}

#define FOUR "{'kind':'ttl'},{'kind':'ttl'},{'kind':'ttl'},{'kind':'ttl'}"
#define SIXTEEN FOUR "," FOUR "," FOUR "," FOUR

static void checks_have_their_bounds(void **state)
{
	struct kith_check more = {.kind = KITH_CHECK_TTL, .id = "more"};
	struct kith_definition d;

	(void)state;
	good("{'name':'a','checks':[" SIXTEEN "]}", &d);
	assert_string_equal(d.checks[0].id, "service:a");
	assert_string_equal(d.checks[15].id, "service:a:16");
	assert_int_equal(kith_definition_add_check(&d, &more), KITH_EFULL);
	memcpy(more.id, "service:a", sizeof("service:a"));
	more.passes = 7;
	assert_int_equal(kith_definition_add_check(&d, &more), 0);
	assert_int_equal(d.checks[0].passes, 7);
	bad("{'name':'a','checks':[" SIXTEEN ",{}]}", KITH_EINVAL, "'checks' must have at most 16 checks");
	bad("{'name':'a','checks':[{'kind':'ttl','id':'x'},{'kind':'ttl','id':'x'}]}", KITH_EINVAL,
	    "'checks' must have unique ids");
	good(CHECK("'kind':'ttl','interval_ms':100,'timeout_ms':86400000,'passes':1000"), &d);
	bad(CHECK("'kind':'ttl','interval_ms':99"), KITH_EINVAL, "'interval_ms' of a check must be 100 ms to 30 days");
	good(CHECK("'kind':'ttl','interval_ms':2592000000"), &d);
	bad(CHECK("'kind':'ttl','interval_ms':2592000001"), KITH_EINVAL,
	    "'interval_ms' of a check must be 100 ms to 30 days");
	bad(CHECK("'kind':'ttl','timeout_ms':86400001"), KITH_EINVAL,
	    "'timeout_ms' of a check must be 100 ms to one day");
	bad(CHECK("'kind':'ttl','passes':1001"), KITH_EINVAL,
	    "'passes' of a check must be 1 to 1000");
	bad(CHECK("'kind':'ttl','failures':0"), KITH_EINVAL,
	    "'failures' of a check must be 1 to 1000");
	bad(CHECK("'kind':'ttl','initial':'good'"), KITH_EINVAL,
	    "'initial' of a check must be passing, warning or critical");
	bad(CHECK("'kind':'ttl','name':'a\n'"), KITH_EINVAL,
	    "'name' of a check must be UTF-8 without control characters");
	bad("{'name':'a','deregister_after_ms':59999}", KITH_EINVAL,
	    "'deregister_after_ms' must be one minute to 49 days");
}

/* The client of these tests writes nothing else than UTF-8; others may. */
static void what_is_no_text_is_refused(void **state)
{
	static const char bytes[] = "\x81\xA4name\xA1\xFF";
	const struct kith_tree_limits limits = {.len = 64, .tokens = 16, .depth = 4};
	struct kith_definition d;

	(void)state;
	kith_tree_start(tree, &limits);
	assert_int_equal(kith_tree_feed(tree, (const uint8_t *)bytes, sizeof(bytes) - 1), 1);
	assert_int_equal(kith_definition_read(kith_tree_root(tree), &d, why, sizeof(why)), KITH_EINVAL);
}

static void an_address_has_no_port(void **state)
{
	static const char *const no_hosts[] = {"", "10.0.0.5:80", "[fd00::5]:80", "[fd00::5]", "a b",
					       "-x", ".x", "fe80::1%eth0", "http://x", "a:80",
					       "0.0.0.0", "::"};
	static const char *const hosts[] = {"10.0.0.5", "fd00::5", "::1", "Web-1.example.org", "x_y"};
	struct kith_definition d;
	char text[128];

	(void)state;
	for (size_t i = 0; i < sizeof(no_hosts) / sizeof(no_hosts[0]); i++) {
		(void)snprintf(text, sizeof(text), "{'name':'a','addrs':['%s']}", no_hosts[i]);
		bad(text, KITH_EINVAL,
		    "'addrs' must have at most 4 addresses or host names, without a port, and not 0.0.0.0");
	}
	for (size_t i = 0; i < sizeof(hosts) / sizeof(hosts[0]); i++) {
		(void)snprintf(text, sizeof(text), "{'name':'a','addrs':['%s']}", hosts[i]);
		good(text, &d);
	}
	bad("{'name':'a','addrs':['a','b','c','d','e']}", KITH_EINVAL,
	    "'addrs' must have at most 4 addresses or host names, without a port, and not 0.0.0.0");
}

/* A service with an address and two checks, and a sample value for the field at ctx. */
static bool get_sample(const void *ctx, enum kith_field_id id, size_t i, struct kith_field_value *out)
{
	static const struct kith_field_value samples[] = {
		[KITH_VALUE_TEXT] = {"PUT", 0},	      [KITH_VALUE_HEALTH] = {"warning", 0},
		[KITH_VALUE_NUMBER] = {"", 7},	      [KITH_VALUE_DURATION] = {"", 60 * KITH_SECOND},
		[KITH_VALUE_SWITCH] = {"", 1},	      [KITH_VALUE_TEXTS] = {"A: b", 0},
		[KITH_VALUE_HOSTS] = {"10.0.0.2", 0}, [KITH_VALUE_PAIRS] = {"a=b", 0},
		[KITH_VALUE_PORTS] = {"a=7", 7},
	};
	static const struct kith_field_value base[KITH_FIELD_COUNT] = {
		[KITH_FIELD_ADDRESS] = {"10.0.0.1", 0},
		[KITH_FIELD_CHECK_TCP] = {"db:1", 0},
		[KITH_FIELD_CHECK_HTTP] = {"http://db/", 0},
		[KITH_FIELD_CHECK_TAG] = {"PUT=http://db/", 0}, /* for the sample of sole-tag */
		[KITH_FIELD_CHECK_FAILURES] = {"", 9},
	};

	*out = id == *(const enum kith_field_id *)ctx ? samples[kith_fields[id].type] : base[id];
	if (id == KITH_FIELD_CHECK_CODES && out->text != NULL)
		out->text = "204";
	if (id == KITH_FIELD_SHARE && out->text != NULL)
		out->text = "5%";
	return i == 0 && out->text != NULL;
}

/* Reads the sample as a registration, writes it as the file `services` does, and reads that. */
static void store_sample(enum kith_field_id id, struct kith_definition *d)
{
	const struct kith_tree_limits limits = {.len = 1 << 16, .tokens = 4096, .depth = 4};
	struct kith_writer w;

	for (int pass = 0; pass < 2; pass++) {
		kith_buf_cut(&packed, 0);
		kith_write_init(&w, &kith_form_msgpack, &packed);
		kith_write_map(&w);
		if (pass == 0) {
			kith_write_key_text(&w, "name", "web");
			kith_fields_write(&w, (struct kith_field_source){get_sample, &id});
		} else {
			kith_definition_write(&w, d);
		}
		kith_write_end(&w);
		assert_true(kith_write_done(&w));
		kith_tree_start(tree, &limits);
		assert_int_equal(kith_tree_feed(tree, packed.p, packed.len), 1);
		if (kith_definition_read(kith_tree_root(tree), d, why, sizeof(why)) != 0)
			fail_msg("field %u: %s", id, why);
	}
}

static void no_field_of_the_table_is_lost(void **state)
{
	static struct kith_definition plain, with;

	(void)state;
	store_sample(KITH_FIELD_COUNT, &plain);
	for (enum kith_field_id id = 0; id < KITH_FIELD_COUNT; id++) {
		if (kith_fields[id].place == KITH_PLACE_KIND)
			continue;
		store_sample(id, &with);
		if (kith_definition_is_same(&plain, &with))
			fail_msg("'%s' is accepted, but not stored", kith_fields[id].arg);
	}
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(what_is_said_comes_out_again),
		TEST(little_is_enough),
		TEST(another_order_is_no_difference),
		TEST(mistakes_are_told),
		TEST(checks_are_a_part_of_it),
		TEST(a_check_has_a_target_of_its_kind),
		TEST(a_target_has_one_stored_spelling),
		TEST(http_has_a_method_and_headers),
		TEST(checks_have_their_bounds),
		TEST(what_is_no_text_is_refused),
		TEST(an_address_has_no_port),
		TEST(no_field_of_the_table_is_lost),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
