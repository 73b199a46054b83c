/* SPDX-License-Identifier: ISC */
#include "client/exchange.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* Connecting, and a kithd that is slow in every way, are in test_cli_caller.c. */

static void the_environment_names_the_socket(void **state)
{
	struct kith_default_socket s;

	(void)state;
	setenv("KITH_SOCKET", "/x/y.sock", 1);
	assert_string_equal(kith_default_socket_init(&s), "/x/y.sock");
	setenv("KITH_SOCKET", "", 1);
	assert_non_null(strstr(kith_default_socket_init(&s), "/kithd.sock"));
}

static void a_socket_that_is_left_over_is_not_final(void **)
{
	struct sockaddr_un at = {.sun_family = AF_UNIX};
	struct kith_default_socket stale = {.own = "/nonexistent/kithd.sock"}, live;
	const int fd = socket(AF_UNIX, SOCK_STREAM, 0);
	char dir[] = "/tmp/kith-test.XXXXXX";

	assert_non_null(mkdtemp(dir));
	snprintf(at.sun_path, sizeof(at.sun_path), "%s/kithd.sock", dir);
	snprintf(stale.path, sizeof(stale.path), "%s", at.sun_path);
	live = stale;
	assert_int_equal(bind(fd, (struct sockaddr *)&at, sizeof(at)), 0);
	kith_default_socket_find(&live);
	close(fd);
	kith_default_socket_find(&stale);
	unlink(at.sun_path);
	rmdir(dir);
	assert_true(live.is_found);
	assert_false(stale.is_found);
}

/* {"Seq":1,"Error":""} and the body {"n":7} */
static const uint8_t seven[] = {0x82, 0xa3, 'S', 'e', 'q', 0x01, 0xa5, 'E', 'r', 'r', 'o', 'r', 0xa0,
				0x81, 0xa1, 'n', 0x07};

/* Cut anywhere, the answer is complete once the rest came, and the next one follows. */
static void a_late_answer_is_received_later(void **state)
{
	(void)state;
	for (size_t cut = 0; cut < sizeof(seven); cut++) {
		struct kith_exchange x = {.fd = -1};
		struct kith_reply r;
		int ends[2];

		kith_reply_init(&r);
		assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
		x.fd = ends[0];
		assert_int_equal(kith_exchange_send(&x, "kith.status", NULL, kith_now_ms()), 0);
		assert_int_equal(write(ends[1], seven, cut), cut);
		assert_int_equal(kith_exchange_receive(&x, &r, kith_now_ms()), KITH_ETIMEOUT);
		assert_true(x.is_receiving);
		assert_int_equal(write(ends[1], seven + cut, sizeof(seven) - cut), sizeof(seven) - cut);
		assert_int_equal(kith_exchange_receive(&x, &r, kith_now_ms()), 0);
		assert_false(x.is_receiving);
		assert_int_equal(kith_reply_uint(r.root, "n", 0), 7);
		kith_reply_fini(&r);
		close(ends[1]);
		assert_int_equal(kith_exchange_call(&x, "kith.status", NULL, &r, kith_now_ms()),
				 KITH_EUNREACHABLE);
		kith_exchange_close(&x);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_environment_names_the_socket),
		cmocka_unit_test(a_socket_that_is_left_over_is_not_final),
		cmocka_unit_test(a_late_answer_is_received_later),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
