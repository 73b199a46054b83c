/* SPDX-License-Identifier: ISC */
/* Clients without a credential, and a ticket's claim to a name. tests/FOES.md has the claims. */
#include "support/http_world.h"
#include "support/rpc_client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static const char *const methods[] = {
#define X(name) #name,
	KITH_HTTP_METHODS(X)
#undef X
};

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

/* The method selects the routes, so a route that lacks its mark as a change fails too. */
static void no_route_changes_without_the_token(void **state)
{
	static const enum kith_http_from places[] = {KITH_HTTP_LOOPBACK, KITH_HTTP_LOCAL,
						     KITH_HTTP_NETWORK};
	const struct kith_http_route *route;
	unsigned tried = 0;
	char request[256];

	(void)state;
	for (size_t i = 0; (route = kith_http_route_at(w.http, i)) != NULL; i++) {
		if (route->method == KITH_HTTP_GET)
			continue;
		snprintf(request, sizeof(request), "%s %s", methods[route->method], route->path);
		for (size_t k = 0; k < 2 * sizeof(places) / sizeof(*places); k++) {
			w.from = places[k / 2];
			w.token = k % 2 == 0 ? NULL : "secreT";
			(void)http_ask(&w, request);
			if (w.status != 401 && w.status != 403)
				fail_msg("%s: status %u", request, w.status);
		}
		http_run(&w, 0); /* one turn of the loop serves only so many requests */
		tried++;
	}
	assert_true(tried >= 30);
}

static void serfs_port_sends_nothing_without_the_key(void **state)
{
	struct kith_rpc_conn *c = rpc_connect(&w.rpc, KITH_RPC_TCP);

	(void)state;
	rpc_ask(&w.rpc, c, "event", 1, "{'Name':'deploy'}");
	rpc_holds(rpc_take(&w.rpc, c), "need an RPC key");
	rpc_ask(&w.rpc, c, "query", 2, "{'Name':'deploy'}");
	rpc_holds(rpc_take(&w.rpc, c), "need an RPC key");
}

static void serfs_port_shows_no_secret_without_the_key(void **state)
{
	static const struct {
		const char *key;
		bool is_trusted;
	} rows[] = {{NULL, false}, {NULL, true}, {"key", false}};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		static struct rpc_world rpc;
		struct kith_rpc_host host;
		struct kith_rpc_conn *c;
		const char *seen;

		rpc_world_init(&rpc, rows[i].key, NULL);
		host = rpc_world_host(&rpc);
		host.auth_key = rows[i].key;
		host.is_loopback_trusted = rows[i].is_trusted;
		assert_int_equal(rpc_world_restart(&rpc, &host), 0);
		rpc_ask(&rpc, rpc_connect(&rpc, KITH_RPC_UNIX), "kith.register", 1,
			"{'name':'db','checks':[{'kind':'http','target':'http://u:secret@h/',"
			"'headers':['Key: secret'],'body':'secret','notes':'secret'}]}");
		c = rpc_connect(&rpc, KITH_RPC_TCP);
		if (rows[i].key != NULL) {
			rpc_ask(&rpc, c, "auth", 1, "{'AuthKey':'key'}");
			rpc_expect(&rpc, c, "{'Error':'','Seq':1}");
		}
		rpc_ask(&rpc, c, "kith.checks", 2, "{}");
		rpc_expect(&rpc, c, "{'Error':'','Seq':2}");
		seen = rpc_take(&rpc, c);
		rpc_holds(seen, "'id':'service:db'");
		assert_int_equal(strstr(seen, "secret") != NULL, rows[i].key != NULL);
		rpc_world_fini(&rpc);
	}
}

/* The ticket's host comes first and has the lower id, so it would win every tie. */
static void a_ticket_takes_no_running_hosts_name(void **state)
{
	struct kith_member *guest = fake_node_add(w.rpc.node, "db", KITH_STATUS_ALIVE, w.rpc.t.now);
	const struct kith_member *admitted =
		fake_node_add(w.rpc.node, "db", KITH_STATUS_ALIVE, w.rpc.t.now);

	(void)state;
	w.rpc.node->has_authority = true;
	guest->issuer[0] = 1;
	w.rpc.node->view.changes++;
	rpc_world_run(&w.rpc, 0);
	assert_memory_equal(&kith_directory_member(&w.rpc.directory, kith_bytes_of("db"))->mid,
			    &admitted->mid, sizeof(admitted->mid));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(no_route_changes_without_the_token, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(serfs_port_sends_nothing_without_the_key, set_up,
						tear_down),
		cmocka_unit_test(serfs_port_shows_no_secret_without_the_key),
		cmocka_unit_test_setup_teardown(a_ticket_takes_no_running_hosts_name, set_up,
						tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
