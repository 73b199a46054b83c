/* SPDX-License-Identifier: ISC */
#include "containers/service.h"
#include "base/addr.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "codec/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define ANY(port) "{'HostIp':'0.0.0.0','HostPort':'" #port "'}"
#define AT(ip, port) "{'HostIp':'" ip "','HostPort':'" #port "'}"
#define PORTS(list) "'NetworkSettings':{'Ports':{" list "}}"
#define PUBLISHED PORTS("'80/tcp':[" ANY(8080) "," AT("::", 8080) "],'81/tcp':null")
#define WEB "'kith.service':'web'"

static char text[1 << 16];

/* The tests write JSON with single quotes. */
static struct kith_bytes swap_quotes(char *json, char from, char to)
{
	for (char *p = json; (p = strchr(p, from)) != NULL;)
		*p = to;
	return kith_bytes_of(json);
}

static void add_arguments(struct kith_text *t, const struct kith_buf *arguments)
{
	const struct kith_tree_limits limits = {SIZE_MAX, 4096, 8};
	struct kith_tree *tree = kith_tree_new(&kith_alloc_libc);
	struct kith_writer w;
	struct kith_buf json;

	kith_tree_start(tree, &limits);
	assert_int_equal(kith_tree_feed(tree, arguments->p, arguments->len), 1);
	kith_buf_init(&json, &kith_alloc_libc, sizeof(text));
	kith_write_init(&w, &kith_form_json, &json);
	kith_write_value(&w, kith_tree_root(tree));
	kith_text_mem(t, (const char *)json.p, json.len);
	kith_buf_fini(&json);
	kith_tree_free(&tree);
}

/* Returns the notice, and the fault and the arguments of each service. */
static const char *derive(const char *labels, const char *network, const char *image_labels)
{
	struct kith_addr_set host = {.count = 2};
	struct kith_container c;
	struct kith_sections s;
	struct kith_text t;
	json_t *image;

	assert_int_equal(kith_addr_scan("10.0.0.1", 0, &host.all[0]), 0);
	assert_int_equal(kith_addr_scan("fd00::1", 0, &host.all[1]), 0);
	snprintf(text, sizeof(text),
		 "{'Id':'0123456789abcdef','Name':'/c','Config':{'Labels':{%s}},%s}", labels,
		 network);
	assert_true(kith_container_read(swap_quotes(text, '\'', '"'), &c));
	snprintf(text, sizeof(text), "{'Config':{'Labels':{%s}}}", image_labels);
	image = kith_image_labels_read(swap_quotes(text, '\'', '"'));
	kith_sections_read(&s, &c, image);
	kith_text_init(&t, text, sizeof(text));
	kith_text_str(&t, s.notice);
	for (size_t i = 0; i < s.count; i++) {
		struct kith_labelled l;

		kith_labelled_make(&l, &s.all[i], &c, &host, "/e");
		kith_text_str(&t, l.fault[0] != '\0' ? "FAULT " : "");
		kith_text_str(&t, l.fault);
		add_arguments(&t, &l.full);
		kith_labelled_clear(&l);
	}
	kith_sections_clear(&s);
	kith_container_clear(&c);
	json_decref(image);
	swap_quotes(text, '"', '\'');
	return text;
}

static void assert_has(const char *whole, const char *part)
{
	if (strstr(whole, part) == NULL)
		fail_msg("%s lacks %s", whole, part);
}

static void assert_fault(const char *labels, const char *network, const char *fault)
{
	assert_has(derive(labels, network, ""), fault);
	assert_has(text, "FAULT ");
	assert_null(strstr(text, "'port'"));
	assert_null(strstr(text, "'target'"));
}

static void one_label_is_enough(void **)
{
	assert_string_equal(
		derive(WEB, PUBLISHED, ""),
		"{'name':'web','id':'c','port':8080,'meta':{'container':'0123456789ab',"
		"'container-engine':'/e'},'checks':[{'kind':'ttl','id':'container:c','notes':'/e',"
		"'interval_ms':90000,'deregister_after_ms':3600000}]}");
}

static void ports_follow_the_table(void **)
{
	static const char *const rows[][3] = {
		{WEB, PORTS("'80/tcp':[" AT("", 8080) "]"), "'port':8080,'meta'"},
		{WEB, PORTS("'80/tcp':[" AT("::", 8079) "," ANY(8080) "]"),
		 "'port':8080,'addrs':['10.0.0.1'],"},
		{WEB, PORTS("'80/tcp':[" AT("127.0.0.1", 1) "," AT("10.0.0.7", 8080) "]"),
		 "'port':8080,'addrs':['10.0.0.7'],"},
		{WEB, PORTS("'53/udp':[" ANY(5353) "]"), "'port':5353,"},
		{"'kith.service':'dns:53/UDP'",
		 PORTS("'53/tcp':[" ANY(1) "],'53/udp':[" ANY(2) "]"), "'port':2,"},
		{WEB ",'kith.port':'81'", "'HostConfig':{'NetworkMode':'host'}",
		 "'port':81,'meta'"},
		{WEB ",'kith.port':'81','kith.network':'lan','com.docker.compose.project':'shop'",
		 "'NetworkSettings':{'Networks':{'shop_lan':{'IPAddress':'10.0.0.9','"
		 "GlobalIPv6Address':'fd00::9'}}}",
		 "'port':81,'addrs':['10.0.0.9','fd00::9'],"},
		{WEB ",'kith.port':'80','kith.port.admin':'81'",
		 PORTS("'80/tcp':[" ANY(1) "," AT("::", 1) "],'81/tcp':[" ANY(2) "," AT("::",
											3) "]"),
		 "'port':1,'ports':{'admin':2},'addrs':['10.0.0.1'],"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++)
		assert_has(derive(rows[i][0], rows[i][1], ""), rows[i][2]);
}

static void an_unusable_port_is_a_fault_with_its_cure(void **)
{
	assert_fault(WEB, PORTS(""), "it publishes no port; publish one");
	assert_fault(WEB ",'kith.port':'81'", PUBLISHED, "its port 81 is not published; add -p 81");
	assert_fault(WEB, PORTS("'80/tcp':[" AT("127.0.0.1", 1) "]"),
		     "only on loopback; use -p 80");
	assert_fault(WEB, PORTS("'80/tcp':[" ANY(1) "],'81/tcp':[" ANY(2) "]"),
		     "choose one with kith.port");
	assert_fault(WEB, "'HostConfig':{'NetworkMode':'host'}", "add the label kith.port");
	assert_fault(WEB ",'kith.network':'lan'", PUBLISHED, "no address in 'lan'");
	assert_fault("'kith.service':'web:http'", PUBLISHED, "'http' is not a port");
	assert_fault("'kith.service':'web:80','kith.port':'81'", PUBLISHED,
		     "kith.port is given twice");
	assert_fault("'kith.service':'web:80','kith.port.a':'81'",
		     PORTS("'80/tcp':[" AT("10.0.0.1", 1) "],'81/tcp':[" AT("10.0.0.2", 2) "]"),
		     "another address");
}

static void values_are_typed_and_may_have_variants(void **)
{
	derive("'KITH.Service':' web\\r','kith.TAG':'a, b\\\\,c ,','kith.Weight':'7 "
	       "','kith.fail-open':'TRUE',"
	       "'kith.warm-up':'1m','kith.meta.Ver':'1=2'",
	       PUBLISHED, "");
	assert_has(text, "{'name':'web','id':'c','port':8080,'tags':['a','b,c'],");
	assert_has(text, "'Ver':'1=2'},'weight':7,'warm_up_ms':60000,'fail_open':true");
	derive(WEB ",'kith.share':'5%'", PUBLISHED, "");
	assert_has(text, "'share':'5%'");
	assert_fault(WEB ",'kith.check.udp':'192.0.2.1:53'", PUBLISHED, "kith.check.udp");
	assert_fault(WEB ",'kith.weight':'heavy'", PUBLISHED,
		     "is 'heavy'; use a number from 0 to 65535");
	assert_fault(WEB ",'kith.warm-up':'10'", PUBLISHED, "use a duration");
	assert_fault(WEB ",'kith.fail-open':'maybe'", PUBLISHED, "use yes or no");
	assert_fault(WEB ",'kith.check.interval':'1s'", PUBLISHED,
		     "kith.check.interval needs a check");
}

static void the_long_form_gives_several_services(void **)
{
	derive("'kith.service.a.port':'80','kith.service.b.tag':'x'", PUBLISHED, "");
	assert_has(text, "{'name':'a','id':'c:a','port':8080,'meta'");
	assert_has(text, "{'name':'b','id':'c:b','port':8080,'tags':['x']");
	assert_fault("'kith.service.a.port':'80','kith.weight':'2'", PUBLISHED,
		     "or write kith.service.a.weight");
	assert_fault("'kith.service.a':'80'", PUBLISHED, "lacks a key");
	assert_string_equal(derive("'kith.servce':'a'", PUBLISHED, ""),
			    "its labels name no service; add kith.service=NAME");
	assert_string_equal(derive(WEB ",'com.docker.compose.oneoff':'True'", PUBLISHED, ""), "");
}

static void an_images_labels_register_nothing(void **)
{
#define GREEDY WEB ",'kith.weight':'999','kith.image-labels':'yes'"
	assert_null(strchr(derive(GREEDY, PUBLISHED, GREEDY), '{'));
	assert_has(text,
		   "ignoring the image's labels kith.service, kith.weight, kith.image-labels;");
	assert_has(derive("'kith.service':'own','kith.weight':'999'", PUBLISHED, GREEDY),
		   "{'name':'own'");
	assert_null(strstr(text, "999"));
	assert_has(derive(GREEDY, PUBLISHED, WEB ",'kith.weight':'999'"), "'weight':999");
}

static void forbidden_labels_are_faults(void **)
{
	static const char *const keys[] = {"address",
					   "external",
					   "id",
					   "check.exec",
					   "check.tcp",
					   "check.ttl",
					   "check.grpc",
					   "check.header",
					   "check.no-redirects",
					   "meta.KITH-external",
					   "meta.container-engine",
					   "meta.",
					   "colour"};
	char labels[128];

	for (size_t i = 0; i < sizeof(keys) / sizeof(*keys); i++) {
		snprintf(labels, sizeof(labels), WEB ",'kith.%s':'1'", keys[i]);
		assert_fault(labels, PUBLISHED, "is not an allowed label");
	}
}

static void a_check_calls_only_its_container(void **)
{
	derive(WEB ",'kith.check.http':'/up','kith.check.tag.primary':':81/"
		   "role','kith.check.failures':'3',"
		   "'kith.port':'80'",
	       PORTS("'80/tcp':[" ANY(8080) "],'81/tcp':[" AT("::1", 8081) "]"), "");
	assert_has(text, "{'kind':'http','target':'http://127.0.0.1:8080/"
			 "up','failures':3,'no_redirects':true}");
	assert_has(text, "{'tag':'primary','kind':'http','target':'http://[::1]:8081/"
			 "role','no_redirects':true}");
	assert_fault(WEB ",'kith.check.http':'@10.0.0.2/'", PUBLISHED, "takes only a path");
	assert_fault(WEB ",'kith.check.http':'http://10.0.0.2/'", PUBLISHED, "takes only a path");
	assert_fault(WEB ",'kith.check.http':'/a b'", PUBLISHED, "takes only a path");
	assert_fault(WEB ",'kith.check.tag.a':'reboot'", PUBLISHED, "takes only a path");
	assert_fault(WEB ",'kith.check.http':':22/'", PUBLISHED, "its port 22 is not published");
	assert_fault(WEB ",'kith.check.tag.a=http://10.0.0.2/':'/'", PUBLISHED, "equals sign");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_label_is_enough),
		cmocka_unit_test(ports_follow_the_table),
		cmocka_unit_test(an_unusable_port_is_a_fault_with_its_cure),
		cmocka_unit_test(values_are_typed_and_may_have_variants),
		cmocka_unit_test(the_long_form_gives_several_services),
		cmocka_unit_test(an_images_labels_register_nothing),
		cmocka_unit_test(forbidden_labels_are_faults),
		cmocka_unit_test(a_check_calls_only_its_container),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
