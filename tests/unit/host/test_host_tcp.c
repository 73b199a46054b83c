/* SPDX-License-Identifier: ISC */
/* A stand-in for the node and its clock, and peers on the loopback. */
#include <config.h>
#include "host/sockets.h"
#include "host/tcp.h"
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <setjmp.h>
#include <stdarg.h>
#include <cmocka.h>

enum { PEERS = 2 };

static struct world {
	kith_us now;
	struct kith_loop_turn turn;
	struct kith_tcp *all;
	int listener, peers[PEERS], count;
	struct pollfd *watchers[PEERS];
	uint64_t id;
	enum kith_stream_what what;
	size_t bytes_read;
	uint8_t entropy[32];
	bool is_reseeded; /* since the last input */
} w;

typeof(kith_clock_now) __wrap_kith_clock_now;
typeof(kith_node_reseed) __wrap_kith_node_reseed;
typeof(kith_node_stream) __wrap_kith_node_stream;
typeof(kith_node_stream_data) __wrap_kith_node_stream_data;
typeof(kith_netwatch_connected) __wrap_kith_netwatch_connected;

kith_us __wrap_kith_clock_now(void)
{
	return w.now;
}

void __wrap_kith_node_reseed(struct kith_node *n, const uint8_t entropy[32])
{
	(void)n;
	assert_memory_not_equal(entropy, w.entropy, sizeof w.entropy);
	memcpy(w.entropy, entropy, sizeof w.entropy);
	w.is_reseeded = true;
}

void __wrap_kith_node_stream(struct kith_node *n, kith_us now, uint64_t id,
			     enum kith_stream_what what, const struct kith_addr *from)
{
	(void)n, (void)now, (void)from;
	assert_true(w.is_reseeded || what != KITH_STREAM_CONNECTED);
	w.is_reseeded = false;
	w.id = id;
	w.what = what;
}

void __wrap_kith_node_stream_data(struct kith_node *n, kith_us now, uint64_t id, const uint8_t *buf,
				  size_t len)
{
	(void)n, (void)now, (void)id, (void)buf;
	assert_true(w.is_reseeded);
	w.is_reseeded = false;
	w.bytes_read += len;
}

void __wrap_kith_netwatch_connected(struct kith_netwatch *watch, const struct kith_addr *peer)
{
	(void)watch;
	assert_int_equal(peer->family, 4);
}

static bool watch(void *ctx, void *watcher, int fd, unsigned events)
{
	struct pollfd *p = watcher;

	(void)ctx, (void)events;
	if (p->events == 0)
		w.watchers[w.count++] = p;
	*p = (struct pollfd){.fd = fd, .events = POLLIN};
	return true;
}

static void await(int fd, short events)
{
	assert_int_equal(poll(&(struct pollfd){.fd = fd, .events = events}, 1, 30000), 1);
}

static int setup(void **state)
{
	static const struct kith_listens none;
	const struct kith_addr loopback = {.ip = {127, 0, 0, 1}, .family = 4};
	struct sockaddr_storage addr;
	socklen_t len = sizeof addr;

	(void)state;
	w = (struct world){.turn.number = 1};
	w.all = kith_tcp_new(&(struct kith_tcp_loop){.listens = &none,
						     .turn = &w.turn,
						     .watcher_size = sizeof(struct pollfd),
						     .watch = watch});
	w.listener = kith_socket_listen(kith_socket_bind(&loopback, SOCK_STREAM));
	assert_int_equal(getsockname(w.listener, (struct sockaddr *)&addr, &len), 0);
	for (int i = 0; i < PEERS; i++) {
		w.peers[i] = socket(AF_INET, SOCK_STREAM, 0);
		assert_true(kith_socket_set(w.peers[i], SOL_SOCKET, SO_RCVBUF, 4096));
		assert_int_equal(connect(w.peers[i], (struct sockaddr *)&addr, len), 0);
		await(w.listener, POLLIN);
		kith_tcp_adopt(w.all, kith_tcp_accept(w.listener, false));
		assert_int_equal(w.what, KITH_STREAM_ACCEPTED);
		assert_int_equal(write(w.peers[i], "x", 1), 1);
		await(w.watchers[i]->fd, POLLIN);
	}
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	kith_tcp_free(&w.all);
	for (int i = 0; i < PEERS; i++)
		close(w.peers[i]);
	return close(w.listener);
}

/* Its kernel acknowledges everything, so TCP alone would wait for ever. */
static void a_peer_that_reads_nothing_is_given_up(void **state)
{
	static const uint8_t much[256 * 1024];
	struct kith_out out = {
		.kind = KITH_OUT_STREAM_DATA, .stream = w.id, .data = much, .len = sizeof much};

	(void)state;
	while (kith_tcp_is_flushed(w.all)) {
		kith_tcp_output(w.all, &out);
		kith_tcp_ready(w.watchers[1], KITH_TCP_WRITE);
	}
	out.kind = KITH_OUT_STREAM_CLOSE;
	kith_tcp_output(w.all, &out);
	w.now = 8 * KITH_SECOND;
	assert_int_equal(kith_tcp_tick(w.all), 10 * KITH_SECOND);
	assert_false(kith_tcp_is_flushed(w.all));
	w.now = 10 * KITH_SECOND;
	assert_true(kith_tcp_tick(w.all) == KITH_NEVER);
	assert_true(kith_tcp_is_flushed(w.all));
}

static void a_caller_that_has_hung_up_costs_no_handshake(void **state)
{
	(void)state;
	assert_int_equal(shutdown(w.peers[0], SHUT_WR), 0);
	await(w.watchers[0]->fd, POLLRDHUP);
	kith_tcp_ready(w.watchers[0], KITH_TCP_READ);
	assert_int_equal(w.what, KITH_STREAM_CLOSED);
	assert_int_equal(w.bytes_read, 0);
}

static void a_spent_turn_reads_one_stream_and_delays_accepts(void **state)
{
	(void)state;
	assert_true(kith_tcp_may_accept(w.all));
	assert_false(kith_tcp_may_accept(w.all));
	w.now = 1 * KITH_SECOND;
	for (int i = 0; i < PEERS; i++)
		kith_tcp_ready(w.watchers[i], KITH_TCP_READ);
	assert_int_equal(w.bytes_read, 1);
	w.turn.number++;
	assert_false(kith_tcp_may_accept(w.all));
	kith_tcp_ready(w.watchers[1], KITH_TCP_READ);
	assert_int_equal(w.bytes_read, 2);
	w.turn.number++;
	assert_true(kith_tcp_may_accept(w.all));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_peer_that_reads_nothing_is_given_up, setup,
						teardown),
		cmocka_unit_test_setup_teardown(a_caller_that_has_hung_up_costs_no_handshake, setup,
						teardown),
		cmocka_unit_test_setup_teardown(a_spent_turn_reads_one_stream_and_delays_accepts,
						setup, teardown),
	};

	return cmocka_run_group_tests_name("host/tcp", tests, NULL, NULL);
}
