/* SPDX-License-Identifier: ISC */
#include "front/http/http_prometheus.h"
#include "support/http_world.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct http_world w;

static int set_up(void **state)
{
	(void)state;
	http_world_init(&w);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	http_world_fini(&w);
	return 0;
}

static void metrics_come_in_two_forms(void **state)
{
	(void)state;
	http_is(&w, "GET /metrics", 200);
	assert_string_equal(w.type, "text/plain; version=0.0.4; charset=utf-8");
	http_holds(&w, "\nkith_members{state=\"alive\"} 1\n");
	assert_null(strstr(w.text, "# EOF"));
	w.accept = "application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5,*/*;q=0.1";
	http_is(&w, "GET /metrics", 200);
	assert_string_equal(w.type, "application/openmetrics-text; version=1.0.0; charset=utf-8");
	http_holds(&w, "\n# EOF\n");
	w.accept = "text/html, */*";
	http_is(&w, "GET /metrics", 200);
	assert_null(strstr(w.text, "# EOF"));
}

static struct kith_service *offer(struct kith_member *m, const char *name, uint16_t port)
{
	w.rpc.node->view.service_changes++;
	return fake_node_offer(w.rpc.node, m, name, port);
}

#define BYTES(text) ((struct kith_bytes){(const uint8_t *)(text), sizeof(text) - 1})

static void services_are_targets(void **state)
{
	struct kith_member *db = fake_node_add(w.rpc.node, "db-1", KITH_STATUS_FAILED, w.rpc.t.now);
	struct kith_service *web = offer(&w.rpc.node->members[0], "web", 80);
	uint8_t long_tags[4 + 0x0FFD];

	(void)state;
	web->tags = BYTES("\x92\xA1" "a\xA1" "b");
	web->meta = BYTES("\x81\xA4" "v-\xC3\xBC\xA1" "1");
	web->ports = BYTES("\x81\xA7" "metrics\xCD\x23\x8C");
	offer(&w.rpc.node->members[0], "job", 0);
	offer(db, "db", 5432)->addrs = BYTES("\x91\xA7" "fd00::5");
	http_is(&w, "GET /kith/v1/prometheus/services", 200);
	assert_string_equal(w.text,
		"[{\"targets\":[\"[fd00::5]:5432\"],\"labels\":{\"__meta_kith_service\":\"db\","
		"\"__meta_kith_service_id\":\"db\","
		"\"__meta_kith_node\":\"db-1\",\"__meta_kith_zone\":\"a\","
		"\"__meta_kith_state\":\"absent\",\"__meta_kith_tags\":\",\","
		"\"__meta_kith_absence\":\"failed\",\"__meta_kith_cluster\":\"prod\"}},"
		"{\"targets\":[\"10.0.0.1:80\"],\"labels\":{\"__meta_kith_service\":\"web\","
		"\"__meta_kith_service_id\":\"web\","
		"\"__meta_kith_node\":\"web-1\",\"__meta_kith_zone\":\"a\","
		"\"__meta_kith_state\":\"passing\",\"__meta_kith_tags\":\",a,b,\","
		"\"__meta_kith_meta_v___\":\"1\",\"__meta_kith_cluster\":\"prod\"}}]");
	http_is(&w, "GET /kith/v1/prometheus/services?service=x&service=WEB&port=metrics", 200);
	http_holds(&w, "[{\"targets\":[\"10.0.0.1:9100\"]");
	assert_null(strstr(w.text, "5432"));
	http_is(&w, "GET /kith/v1/prometheus/services?service=x", 200);
	assert_string_equal(w.text, "[]");
	memset(long_tags, 'x', sizeof(long_tags));
	memcpy(long_tags, "\x91\xDA\x0F\xFD", 4);
	web->tags = (struct kith_bytes){long_tags, sizeof(long_tags)};
	http_is(&w, "GET /kith/v1/prometheus/services?service=web", 200);
	http_holds(&w, "xxx,\""); /* and it is not cut */
	db->status = KITH_STATUS_LEFT;
	w.rpc.node->services[2].status = KITH_STATUS_LEFT;
	http_is(&w, "GET /kith/v1/prometheus/services?service=db", 200);
	assert_string_equal(w.text, "[]");
}

static void members_are_targets(void **state)
{
	struct kith_member *db = fake_node_add(w.rpc.node, "db-1", KITH_STATUS_FAILED, w.rpc.t.now);

	(void)state;
	fake_node_tags(db, "\x81\xA4role\xA2" "db", 9);
	fake_node_add(w.rpc.node, "old", KITH_STATUS_LEFT, w.rpc.t.now);
	http_is(&w, "GET /kith/v1/prometheus/members?port=9100", 200);
	assert_string_equal(w.text,
		"[{\"targets\":[\"10.0.0.2:9100\"],\"labels\":{\"__meta_kith_node\":\"db-1\","
		"\"__meta_kith_zone\":\"a\",\"__meta_kith_state\":\"failed\","
		"\"__meta_kith_tag_role\":\"db\","
		"\"__meta_kith_absence\":\"failed\",\"__meta_kith_cluster\":\"prod\"}},"
		"{\"targets\":[\"10.0.0.1:9100\"],\"labels\":{\"__meta_kith_node\":\"web-1\","
		"\"__meta_kith_zone\":\"a\",\"__meta_kith_state\":\"alive\","
		"\"__meta_kith_cluster\":\"prod\"}}]");
	http_is(&w, "GET /kith/v1/prometheus/members", 400);
	http_is(&w, "GET /kith/v1/prometheus/members?port=65536", 400);
	http_is(&w, "GET /kith/v1/prometheus/members?port=9x", 400);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(metrics_come_in_two_forms, set_up, tear_down),
		cmocka_unit_test_setup_teardown(services_are_targets, set_up, tear_down),
		cmocka_unit_test_setup_teardown(members_are_targets, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
