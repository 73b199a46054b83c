/* SPDX-License-Identifier: ISC */
#include "front/http/http_page.h"
#include "codec/limits.h"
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

static void the_page_lists_members_without_scripts(void **state)
{
	(void)state;
	fake_node_add(w.rpc.node, "db-1", KITH_STATUS_FAILED, w.rpc.t.now);
	fake_node_add(w.rpc.node, "db-2", KITH_STATUS_ALIVE, w.rpc.t.now)->zone = "<a&b>";
	fake_node_add(w.rpc.node, "old", KITH_STATUS_LEFT, w.rpc.t.now);
	http_is(&w, "GET /", 200);
	assert_string_equal(w.type, "text/html; charset=utf-8");
	http_holds(&w, "<!doctype html>");
	http_holds(&w, "<tr><td>failed<td>db-1<td>a<td><td><td>10.0.0.2:5484<td>"
		       "<tr><td>alive<td>db-2<td>&lt;a&amp;b><td><td><td>10.0.0.3:5484<td>"
		       "<tr><td>alive<td>web-1");
	http_holds(&w, "</html>");
	assert_null(strstr(w.text, "<td>old"));
}

static void many_members_make_no_longer_page(void **state)
{
	char name[32];
	int rows = 0;

	(void)state;
	for (int i = 0; i < KITH_HTTP_PAGE_ROWS + 9; i++) {
		(void)snprintf(name, sizeof(name), "n%d", i);
		fake_node_add(w.rpc.node, name, KITH_STATUS_ALIVE, w.rpc.t.now);
	}
	http_is(&w, "GET /", 200);
	for (const char *p = w.text; (p = strstr(p, "<tr><td>")) != NULL; p++)
		rows++;
	assert_int_equal(rows, KITH_HTTP_PAGE_ROWS);
	http_holds(&w, ">and 10 more");
}

/* What a page may load, run and be shown in is said by its headers; each of its files has them. */
static void nothing_comes_from_elsewhere(void **state)
{
	static const char *const files[][2] = {{"GET /", "text/html; charset=utf-8"},
					       {"GET /page.css", "text/css; charset=utf-8"},
					       {"GET /page.js", "text/javascript; charset=utf-8"}};
	size_t size = 0;

	(void)state;
	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		http_is(&w, files[i][0], 200);
		assert_string_equal(w.type, files[i][1]);
		http_holds(&w, "SPDX");
		assert_non_null(strstr(http_header(&w, "Content-Security-Policy"), "default-src 'none'"));
		assert_null(strstr(http_header(&w, "Content-Security-Policy"), "unsafe"));
		assert_string_equal(http_header(&w, "X-Content-Type-Options"), "nosniff");
		size += strlen(w.text);
	}
	assert_in_range(size, 1, 46 << 10);
}

static void the_map_is_told_where_members_lie(void **state)
{
	struct kith_member *m = fake_node_add(w.rpc.node, "db-1", KITH_STATUS_ALIVE, w.rpc.t.now);

	(void)state;
	m->has_coordinate = true;
	m->coordinate = (struct kith_coordinate){{-5000, 0, 1, INT32_MAX}, 90, 32768};
	http_is(&w, "GET /kith/v1/members", 200);
	http_holds(&w, "\"coordinate\":{\"at_us\":[-5000,0,1,2147483647],\"height_us\":90}");
	http_holds(&w, "\"coordinate\":null");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(the_page_lists_members_without_scripts, set_up, tear_down),
		cmocka_unit_test_setup_teardown(many_members_make_no_longer_page, set_up, tear_down),
		cmocka_unit_test_setup_teardown(nothing_comes_from_elsewhere, set_up, tear_down),
		cmocka_unit_test_setup_teardown(the_map_is_told_where_members_lie, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
