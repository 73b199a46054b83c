/* SPDX-License-Identifier: ISC */
#define _GNU_SOURCE 1 /* unshare */
#include "cli/host/trial.h"

#include "base/addr.h"
#include "host/sockets.h"
#include "support/omit.h"
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum { PORT = 50000 };

/* Moves the process into a network of its own, where each connection starts from PORT. */
static bool enter_small_network(void)
{
	struct ifreq loopback = {.ifr_name = "lo", .ifr_flags = IFF_UP};
	FILE *range;
	bool is_up;
	int fd;

	if (unshare(CLONE_NEWNET) != 0 && unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0)
		return false;
	if ((fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)) < 0)
		return false;
	is_up = ioctl(fd, SIOCSIFFLAGS, &loopback) == 0;
	close(fd);
	if (!is_up || (range = fopen("/proc/sys/net/ipv4/ip_local_port_range", "we")) == NULL)
		return false;
	fprintf(range, "%d %d", PORT, PORT);
	return fclose(range) == 0;
}

static bool can_enter_small_network(void)
{
	const pid_t child = fork();
	int status;

	if (child == 0)
		_exit(!enter_small_network());
	return waitpid(child, &status, 0) == child && status == 0;
}

static void a_connection_to_itself_is_refused_and_leaves_the_port_free(void **)
{
	const struct kith_addr addr = kith_addr_make(4, (const uint8_t[]){127, 0, 0, 1}, PORT);
	int server;

	assert_true(enter_small_network());
	assert_int_equal(kith_trial_connect(&addr, 0), KITH_TRIAL_REFUSED);
	server = kith_socket_bind(&addr, SOCK_STREAM);
	assert_true(server >= 0);
	close(server);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_connection_to_itself_is_refused_and_leaves_the_port_free),
	};

	return RUN_TESTS_OMITTING(tests, a_connection_to_itself_is_refused_and_leaves_the_port_free,
				  can_enter_small_network() ? NULL
							    : "no network namespace can be made");
}
