/* SPDX-License-Identifier: ISC */
/* A stand-in for the node, which writes what the socket takes, and a peer on the loopback. */
#include "daemon/net/stream.h"
#include "host/netwatch.h"
#include "host/sockaddr.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <errno.h>
#include <ev.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static uint64_t accepted;
static bool is_writable;

__typeof__(kith_node_stream) __wrap_kith_node_stream;
__typeof__(kith_node_stream_data) __wrap_kith_node_stream_data;

void __wrap_kith_node_stream(struct kith_node *n, kith_us now, uint64_t id, enum kith_stream_what what,
			     const struct kith_addr *from)
{
	(void)n;
	(void)now;
	(void)from;
	if (what == KITH_STREAM_ACCEPTED)
		accepted = id;
	is_writable = what == KITH_STREAM_ACCEPTED || what == KITH_STREAM_WRITABLE;
}

void kith_netwatch_connected(struct kith_netwatch *w, const struct kith_addr *peer)
{
	(void)w;
	assert_int_equal(peer->family, 4);
}

void __wrap_kith_node_stream_data(struct kith_node *n, kith_us now, uint64_t id, const uint8_t *buf,
				  size_t len)
{
	(void)n;
	(void)now;
	(void)id;
	(void)buf;
	(void)len;
}

static void wake(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)timer;
	(void)events;
	ev_break(loop, EVBREAK_ALL);
}

static void run(struct ev_loop *loop, double seconds)
{
	ev_timer timer;

	ev_timer_init(&timer, wake, seconds, 0.);
	ev_now_update(loop);
	ev_timer_start(loop, &timer);
	ev_run(loop, 0);
	ev_timer_stop(loop, &timer);
}

/* It acknowledges all and takes nothing: TCP alone would wait for it for ever. */
static void who_reads_nothing_is_given_up(void **state)
{
	static const uint8_t much[256 * 1024];
	const struct kith_addr any = {.ip = {127, 0, 0, 1}, .family = 4};
	struct kith_host host = {.loop = ev_loop_new(EVFLAG_AUTO)};
	struct kith_listens listens = {.count = 1};
	struct sockaddr_storage addr;
	socklen_t len = sizeof addr;
	struct kith_streams *all;
	int peer, small = 4096; /* and the kernel lets it not grow */

	(void)state;
	listens.all[0].tcp = kith_listen_tcp(&any);
	assert_true(listens.all[0].tcp >= 0);
	assert_int_equal(getsockname(listens.all[0].tcp, (struct sockaddr *)&addr, &len), 0);
	all = kith_streams_new(&host, &listens);
	assert_non_null(all);
	peer = socket(AF_INET, SOCK_STREAM, 0);
	assert_int_equal(setsockopt(peer, SOL_SOCKET, SO_RCVBUF, &small, sizeof small), 0);
	assert_int_equal(connect(peer, (struct sockaddr *)&addr, len), 0);
	run(host.loop, 0.1);
	while (is_writable) {
		is_writable = false;
		kith_streams_write(all, accepted, much, sizeof much);
		run(host.loop, 0.01);
	}
	kith_streams_finish(all, accepted);
	run(host.loop, 8.);
	assert_false(kith_streams_are_flushed(all));
	run(host.loop, 3.);
	assert_true(kith_streams_are_flushed(all));
	kith_streams_free(&all);
	close(peer);
	close(listens.all[0].tcp);
	ev_loop_destroy(host.loop);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(who_reads_nothing_is_given_up),
	};

	return cmocka_run_group_tests_name("daemon/stream", tests, NULL, NULL);
}
