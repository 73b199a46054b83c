/* SPDX-License-Identifier: ISC */
#include "front/http/http.h"
#include "front/http/http_native.h"
#include "codec/limits.h"
#include "api/calls/native.h"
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

/* --- paths ----------------------------------------------------------------------------------- */

static void a_path_leads_to_its_route(void **state)
{
	(void)state;
	http_is(&w, "GET /kith/v1/members/web-1", 200);
	assert_string_equal(w.type, "application/json");
	http_holds(&w, "\"member\":{\"name\":\"web-1\"");
	http_is(&w, "GET /kith/v1/members/%77eb%2D1?", 200);
	http_is(&w, "HEAD /kith/v1/members/web-1", 200);
	http_is(&w, "GET http://web-1:80/kith/v1/members/web-1", 200); /* as a proxy writes it */
	http_is(&w, "GET http://web-1", 200);
	http_is(&w, "GET http://web-1?a=/nothing", 200); /* a slash in an argument begins no path */
	http_is(&w, "GET /kith/v1/members/web-1/", 404);
	http_is(&w, "GET /kith/v1/members/web%2F1", 404); /* a name with a slash, and no longer path */
	http_holds(&w, "\"code\":\"not_found\"");
	http_is(&w, "GET /kith/v1/nothing", 404);
	http_holds(&w, "\"code\":\"unknown_call\"");
	http_is(&w, "GET /nothing", 404);
	assert_string_equal(w.text, "unknown path");
}

static void a_target_that_is_none_is_refused(void **state)
{
	static const char *const wrong[] = {"GET *", "GET http:/", "GET /%", "GET /%4", "GET /%00", "GET /a%2", "GET /?a=%x1"};
	char text[KITH_HTTP_SEGMENTS_MAX + 80] = "GET ";

	(void)state;
	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		http_is(&w, wrong[i], 400);
	memset(text + 4, '/', KITH_HTTP_SEGMENTS_MAX);
	http_is(&w, text, 404);
	text[strlen(text)] = '/';
	http_is(&w, text, 400);
	memset(text + 5, '\0', sizeof(text) - 5);
	memset(text + 5, '&', 65);
	text[5] = '?';
	http_is(&w, text, 400);
	http_holds(&w, "use at most 64 query arguments");
	text[5 + 64] = '\0';
	http_is(&w, text, 200);
}

static void a_method_that_is_not_there_names_those_that_are(void **state)
{
	(void)state;
	http_is(&w, "PATCH /kith/v1/members/web-1", 405);
	http_holds(&w, "method PATCH not allowed");
	assert_string_equal(http_header(&w, "Allow"), "OPTIONS,GET,DELETE");
	http_is(&w, "OPTIONS /kith/v1/members", 200);
	assert_string_equal(http_header(&w, "Allow"), "OPTIONS,GET");
}

/* --- rights ---------------------------------------------------------------------------------- */

/* The status of a look and of a change. */
static void may(enum kith_http_from from, const char *host, const char *origin, const char *token,
		unsigned look, unsigned change)
{
	w.from = from;
	w.host = host;
	w.origin = origin;
	w.token = token;
	http_is(&w, "GET /kith/v1/version", look);
	w.body = "{\"name\":\"web\"}";
	http_is(&w, "PUT /kith/v1/services/web", change);
	w.body = NULL;
}

static void who_may_what(void **state)
{
	(void)state;
	may(KITH_HTTP_UNIX, NULL, NULL, NULL, 200, 200);
	may(KITH_HTTP_UNIX, "evil.example", "http://evil.example", NULL, 403, 403); /* through a tunnel */
	may(KITH_HTTP_UNIX, "any.example:80", NULL, NULL, 200, 200);
	may(KITH_HTTP_PAGE, "localhost:80", NULL, "secret", 200, 403);
	may(KITH_HTTP_PAGE, "evil.example", NULL, "secret", 403, 403);
	may(KITH_HTTP_LOOPBACK, NULL, NULL, NULL, 200, 403);
	may(KITH_HTTP_LOOPBACK, "127.0.0.1:5485", NULL, NULL, 200, 403);
	may(KITH_HTTP_LOOPBACK, "localhost", NULL, "wrong", 200, 403);
	may(KITH_HTTP_LOOPBACK, "[::1]:5485", NULL, "secre", 200, 403);
	may(KITH_HTTP_LOOPBACK, "localhost:80", NULL, "secrets", 200, 403);
	may(KITH_HTTP_LOOPBACK, "localhost", NULL, "", 200, 403);
	may(KITH_HTTP_LOOPBACK, "localhost", NULL, "secret", 200, 200);
	may(KITH_HTTP_LOOPBACK, "localhost:80", "http://localhost:80", NULL, 200, 403);
	may(KITH_HTTP_LOOPBACK, "localhost:80", "http://localhost:81", NULL, 403, 403);
	may(KITH_HTTP_LOOPBACK, "localhost:80", "null", NULL, 403, 403);
	may(KITH_HTTP_LOOPBACK, "evil.example", NULL, NULL, 403, 403); /* a name that now means 127.0.0.1 */
	may(KITH_HTTP_LOOPBACK, "127.0.0.1.evil.example", NULL, NULL, 403, 403);
	may(KITH_HTTP_LOOPBACK, "evil.example", NULL, "secret", 200, 200);
	may(KITH_HTTP_NETWORK, "10.0.0.1", NULL, NULL, 401, 401);
	may(KITH_HTTP_NETWORK, "10.0.0.1", NULL, "wrong", 401, 401);
	may(KITH_HTTP_NETWORK, "web-1.example", "http://x", "secret", 200, 200);
}

/* --- calls ----------------------------------------------------------------------------------- */

/* These calls reach handlers. The HTTP token, which scrapers hold too, must not start programs. */
static bool is_rpc_only(const char *name)
{
	return strcmp(name, "kith.event") == 0 || strcmp(name, "kith.query") == 0 ||
	       strcmp(name, "kith.follow") == 0 || strcmp(name, "kith.respond") == 0 ||
	       strcmp(name, "kith.sender") == 0 || strcmp(name, "kith.rotation") == 0 ||
	       strcmp(name, "kith.rotate") == 0 || strcmp(name, "kith.hubs") == 0 ||
	       strcmp(name, "kith.proxy_report") == 0;
}

/* And changes are what the RPC takes for changes. */
static void every_call_has_a_route(void **state)
{
	const struct kith_call *call;

	(void)state;
	for (call = kith_calls; call->name != NULL; call++) {
		const struct kith_http_route *route;
		bool is_found = false;

		if (strcmp(call->name, "kith.idempotency") == 0 || strcmp(call->name, "kith.watch") == 0)
			continue; /* HTTP has a header and streams for them */
		for (size_t j = 0; (route = kith_http_route_at(w.http, j)) != NULL && !is_found; j++)
			if (route->call == call) {
				is_found = true;
				assert_int_equal(route->is_change, call->right == KITH_CALL_CHANGE);
			}
		if (is_rpc_only(call->name))
			assert_false(is_found);
		else if (!is_found)
			fail_msg("no route leads to %s", call->name);
	}
}

static void arguments_have_their_types(void **state)
{
	(void)state;
	fake_node_add(w.rpc.node, "db-1", KITH_STATUS_FAILED, w.rpc.t.now);
	fake_node_add(w.rpc.node, "db-2", KITH_STATUS_LEFT, w.rpc.t.now);
	http_is(&w, "GET /kith/v1/members", 200);
	http_holds(&w, "\"total\":2");
	http_is(&w, "GET /kith/v1/members?all", 200);
	http_holds(&w, "\"total\":3");
	http_is(&w, "GET /kith/v1/members?all=false&limit=1", 200);
	http_holds(&w, "\"total\":2,\"next\":\"db-1");
	http_is(&w, "GET /kith/v1/members?filter=db-*&filter=state%3Dfailed", 200);
	http_holds(&w, "\"total\":1");
	http_is(&w, "GET /kith/v1/members?limit=many", 400);
	http_holds(&w, "'limit' must be a number from 0");
	http_is(&w, "GET /kith/v1/members?limt=1", 400);
	http_holds(&w, "unknown argument 'limt'");
	http_is(&w, "GET /kith/v1/members?limit=99999999999999999999", 400);
}

static void an_answer_tells_how_old_it_is(void **state)
{
	(void)state;
	w.rpc.node->view.answered = w.rpc.t.now - 1500 * KITH_MS;
	w.rpc.node->view.isolated = true;
	http_is(&w, "GET /kith/v1/status", 200);
	http_holds(&w, "\"age_ms\":1500,\"isolated\":true");
	assert_string_equal(http_header(&w, "X-Kith-Age-Ms"), "1500");
	assert_string_equal(http_header(&w, "X-Kith-Isolated"), "true");
	w.rpc.node->view.answered = KITH_NEVER;
	http_is(&w, "GET /kith/v1/status", 200);
	assert_string_equal(http_header(&w, "X-Kith-Age-Ms"), "");
}

static void a_change_has_a_body(void **state)
{
	(void)state;
	w.body = "{\"name\":\"web\",\"port\":80,\"tags\":[\"a\",\"b\"],\"meta\":{\"k\":\"v\"}}";
	http_is(&w, "PUT /kith/v1/services/web-80", 200);
	http_holds(
		&w,
		"\"registered\":{\"name\":\"web\",\"id\":\"web-80\",\"change\":\"added\"},\"kept\":true");
	assert_int_equal(w.rpc.node->puts[0].port, 80);
	http_is(&w, "PUT /kith/v1/services/web-80", 200);
	http_holds(&w, "\"change\":\"none\"");
	w.body = "{\"name\":\"web\",";
	http_is(&w, "PUT /kith/v1/services/web-80", 400);
	http_holds(&w, "line 1, column ");
	w.body = "{\"name\":\"web\",\"name\":\"db\"}";
	http_is(&w, "PUT /kith/v1/services/web-80", 400);
	w.body = "[1]";
	http_is(&w, "PUT /kith/v1/services/web-80", 400);
	http_holds(&w, "the body is not a JSON object");
	w.body = "{\"name\":[[[[[[[[[[[[[[[[[[]]]]]]]]]]]]]]]]]]}";
	http_is(&w, "PUT /kith/v1/services/web-80", 400);
	http_holds(&w, "nested too deeply");
	w.body = "{\"name\":\"web\",\"session\":true,\"lasting\":true}";
	http_is(&w, "PUT /kith/v1/services/web-80", 400);
	w.body = NULL;
	http_is(&w, "DELETE /kith/v1/services/web-80", 200);
	http_is(&w, "DELETE /kith/v1/services/web-80", 404);
}

static void an_answer_may_come_later(void **state)
{
	struct kith_http_call *c;

	(void)state;
	w.rpc.keep_ticket = 7;
	w.body = "{\"name\":\"web\"}";
	assert_non_null(http_ask(&w, "PUT /kith/v1/services/web"));
	http_run(&w, KITH_MS);
	assert_int_equal(w.status, 0);
	kith_wait_kept(&w.rpc.app, w.rpc.t, KITH_RPC_KEEP_SERVICES, 7, true);
	http_run(&w, KITH_MS);
	assert_int_equal(w.status, 200);
	http_holds(&w, "\"kept\":true");
	w.rpc.keep_ticket = 8;
	c = http_ask(&w, "DELETE /kith/v1/services/web"); /* and a client may be gone before */
	kith_http_close(&c);
	kith_wait_kept(&w.rpc.app, w.rpc.t, KITH_RPC_KEEP_SERVICES, 8, true);
	http_run(&w, KITH_MS);
	assert_int_equal(w.status, 0);
}

/* --- waits ----------------------------------------------------------------------------------- */

/* Asks for what is above the index of the last answer. */
static struct kith_http_call *wait_on(const char *target, const char *known, unsigned wait_ms)
{
	char text[256];

	(void)snprintf(text, sizeof(text), "GET %s%s=%s&wait_ms=%u", target, known, http_header(&w, "X-Kith-Index"),
		       wait_ms);
	return http_ask(&w, text);
}

static void only_what_is_asked_for_wakes(void **state)
{
	struct kith_service *web, *db;

	(void)state;
	web = fake_node_offer(w.rpc.node, &w.rpc.node->members[0], "web", 80);
	db = fake_node_offer(w.rpc.node, &w.rpc.node->members[0], "db", 81);
	http_is(&w, "GET /kith/v1/services?name=web", 200);
	assert_non_null(wait_on("/kith/v1/services?name=web&", "index", 10000));
	db->port++;
	http_run(&w, KITH_SECOND);
	assert_int_equal(w.status, 0);
	http_run(&w, KITH_SECOND);
	assert_int_equal(w.status, 0);
	web->port = 8080;
	http_run(&w, KITH_SECOND);
	assert_int_equal(w.status, 200);
	http_holds(&w, "\"port\":8080");
	assert_non_null(wait_on("/kith/v1/services?name=web&", "index", 10000));
	w.rpc.node->service_count = 0; /* a removal is a change */
	http_run(&w, KITH_SECOND);
	http_holds(&w, "\"services\":[]");
	assert_non_null(wait_on("/kith/v1/services?name=web&", "index", 10000));
	fake_node_offer(w.rpc.node, &w.rpc.node->members[0], "web", 80);
	http_run(&w, KITH_SECOND);
	http_holds(&w, "\"total\":1");
}

static void a_wait_has_an_end(void **state)
{
	char index[32];

	(void)state;
	http_is(&w, "GET /kith/v1/members", 200);
	(void)snprintf(index, sizeof(index), "%s", http_header(&w, "X-Kith-Index"));
	assert_non_null(wait_on("/kith/v1/members?", "index", 1600));
	http_run(&w, 1599 * KITH_MS);
	assert_int_equal(w.status, 0);
	assert_true(kith_http_deadline(w.http) <= w.rpc.t.now + 101 * KITH_MS);
	http_run(&w, 101 * KITH_MS); /* a sixteenth more, at most */
	assert_int_equal(w.status, 200);
	assert_string_equal(http_header(&w, "X-Kith-Index"), index);
	http_is(&w, "GET /kith/v1/members?index=9999999999999999&wait_ms=1000", 200); /* of another life */
	http_is(&w, "GET /kith/v1/members?index=0&wait_ms=1000", 200);
	http_is(&w, "GET /kith/v1/members?index=-1&wait_ms=1000", 400);
	http_is(&w, "GET /kith/v1/members?index=1&wait_ms=600001", 400);
	http_is(&w, "GET /kith/v1/status?wait_ms=1000", 400); /* this one cannot be waited for */
}

static void changes_are_waited_for_by_kind(void **state)
{
	const struct kith_event joined = {.kind = KITH_EVENT_JOINED, .mid = w.rpc.node->members[0].mid};
	struct kith_event added = {.kind = KITH_EVENT_SERVICE, .mid = joined.mid, .service = "web",
				   .service_id = "web"};

	(void)state;
	assert_non_null(http_ask(&w, "GET /kith/v1/changes?kinds=service&wait_ms=60000"));
	rpc_world_event(&w.rpc, &joined);
	http_run(&w, KITH_SECOND);
	assert_int_equal(w.status, 0);
	rpc_world_event(&w.rpc, &added);
	http_run(&w, KITH_SECOND);
	assert_int_equal(w.status, 200);
	http_holds(&w, "\"service\":\"web\"");
	assert_null(strstr(w.text, "\"kind\":\"member\""));
	assert_non_null(wait_on("/kith/v1/changes?", "from", 1000));
	http_run(&w, 2 * KITH_SECOND);
	http_holds(&w, "\"changes\":[],\"lost\":false");
	assert_non_null(http_ask(&w, "GET /kith/v1/changes?filter=db&kinds=service&wait_ms=60000"));
	rpc_world_event(&w.rpc, &added);
	http_run(&w, KITH_SECOND);
	assert_int_equal(w.status, 0);
	memcpy(added.service, "db", 3);
	rpc_world_event(&w.rpc, &added);
	http_run(&w, KITH_SECOND);
	assert_int_equal(w.status, 200);
	http_holds(&w, "\"service\":\"db\"");
	http_is(&w, "GET /kith/v1/changes?filter=db&filter=%28&wait_ms=60000", 400);
}

/* In a large cluster a snapshot takes long: who is not answered needs no new one. */
static void who_waits_follows_the_directory(void **state)
{
	const struct kith_event joined = {.kind = KITH_EVENT_JOINED, .mid = w.rpc.node->members[0].mid};
	uint64_t changes;

	(void)state;
	http_is(&w, "GET /kith/v1/services", 200);
	assert_non_null(wait_on("/kith/v1/services?name=web&", "index", 60000));
	changes = w.rpc.directory.changes;
	w.rpc.directory.followed_until = w.rpc.t.now + 2 * KITH_SECOND;
	fake_node_add(w.rpc.node, "db-1", KITH_STATUS_ALIVE, w.rpc.t.now);
	w.rpc.node->view.changes++;
	rpc_world_event(&w.rpc, &joined);
	http_run(&w, KITH_SECOND);
	assert_int_equal(w.status, 0);
	assert_int_equal(w.rpc.directory.changes, changes);
	http_run(&w, KITH_SECOND);
	assert_int_not_equal(w.rpc.directory.changes, changes);
}

static void many_that_wait_take_turns(void **state)
{
	struct kith_http_call *calls[100];
	unsigned answered = 0, turns = 0;

	(void)state;
	http_is(&w, "GET /kith/v1/members", 200);
	for (size_t i = 0; i < 100; i++) {
		calls[i] = wait_on("/kith/v1/members?", "index", 60000);
		kith_http_tick(w.http, w.rpc.t);
	}
	fake_node_add(w.rpc.node, "db-1", KITH_STATUS_ALIVE, w.rpc.t.now);
	w.rpc.node->view.changes++;
	for (; answered < 100 && turns < 100; turns++) {
		struct kith_http_call *c;

		w.rpc.t.now += 50 * KITH_MS;
		kith_http_tick(w.http, w.rpc.t);
		for (unsigned n = 0; (c = kith_http_ready(w.http)) != NULL; n++, answered++) {
			assert_ptr_equal(c, calls[answered]); /* who came first is first */
			assert_true(n < 64);
			assert_int_equal(c->status, 200);
			kith_buf_add(&c->body, "", 1);
			assert_non_null(strstr((const char *)c->body.p, "\"name\":\"db-1\""));
			kith_http_close(&c);
		}
		assert_true(answered == 100 || kith_http_deadline(w.http) <= w.rpc.t.now);
	}
	assert_int_equal(answered, 100);
	assert_int_equal(turns, 2);
}

/* So many at once keep the node from its own work no longer than one does. */
static void many_that_ask_take_turns(void **state)
{
	struct kith_http_call *late = NULL, *c;
	unsigned at_once = 0, answered = 0;

	(void)state;
	for (int i = 0; i < 100; i++) {
		c = http_ask(&w, "GET /kith/v1/members");
		at_once += c == NULL;
		late = late != NULL ? late : c;
	}
	assert_int_equal(at_once, 64);
	assert_int_equal(kith_http_deadline(w.http), w.rpc.t.now);
	kith_http_tick(w.http, w.rpc.t);
	while ((c = kith_http_ready(w.http)) != NULL) {
		assert_true(answered > 0 || c == late);
		assert_int_equal(c->status, 200);
		answered++;
		kith_http_close(&c);
	}
	assert_int_equal(answered, 36);
	http_is(&w, "GET /kith/v1/members", 200);
}

/* The answer to somebody else has made the directory anew: it no longer tells that there was a change. */
static void who_asks_delays_nobody_who_waits(void **state)
{
	(void)state;
	http_is(&w, "GET /kith/v1/members", 200);
	assert_non_null(wait_on("/kith/v1/members?", "index", 60000));
	http_run(&w, KITH_SECOND);
	fake_node_add(w.rpc.node, "db-1", KITH_STATUS_ALIVE, w.rpc.t.now);
	http_is(&w, "GET /kith/v1/services", 200);
	assert_true(kith_http_deadline(w.http) <= w.rpc.t.now);
	http_run(&w, 0);
	http_holds(&w, "db-1");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_path_leads_to_its_route, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_target_that_is_none_is_refused, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_method_that_is_not_there_names_those_that_are, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(who_may_what, set_up, tear_down),
		cmocka_unit_test_setup_teardown(every_call_has_a_route, set_up, tear_down),
		cmocka_unit_test_setup_teardown(arguments_have_their_types, set_up, tear_down),
		cmocka_unit_test_setup_teardown(an_answer_tells_how_old_it_is, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_change_has_a_body, set_up, tear_down),
		cmocka_unit_test_setup_teardown(an_answer_may_come_later, set_up, tear_down),
		cmocka_unit_test_setup_teardown(only_what_is_asked_for_wakes, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_wait_has_an_end, set_up, tear_down),
		cmocka_unit_test_setup_teardown(changes_are_waited_for_by_kind, set_up, tear_down),
		cmocka_unit_test_setup_teardown(who_waits_follows_the_directory, set_up, tear_down),
		cmocka_unit_test_setup_teardown(many_that_wait_take_turns, set_up, tear_down),
		cmocka_unit_test_setup_teardown(many_that_ask_take_turns, set_up, tear_down),
		cmocka_unit_test_setup_teardown(who_asks_delays_nobody_who_waits, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
