/* SPDX-License-Identifier: ISC */
#include "cli/rpc/ready.h"

#include "base/addr.h"
#include "base/text.h"
#include "cli/rpc/ask.h"
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { ASK_EVERY_MS = 5000, FIRST_REPORT_MS = 10000, LOOPBACK_COUNT = 2 };

enum trial { BIND, CONNECT };

static bool succeeds(enum trial trial, const struct kith_addr *a)
{
	const uint16_t port = trial == CONNECT ? htons(a->port) : 0;
	struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = port};
	struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = port};
	const bool is_v4 = a->family == 4;
	const struct sockaddr *to =
		is_v4 ? (const struct sockaddr *)&v4 : (const struct sockaddr *)&v6;
	const int fd =
		socket(is_v4 ? AF_INET : AF_INET6, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	socklen_t size = is_v4 ? sizeof(v4) : sizeof(v6);
	int error = 0;

	if (fd < 0)
		return false;
	memcpy(&v4.sin_addr, a->ip, sizeof(v4.sin_addr));
	memcpy(&v6.sin6_addr, a->ip, sizeof(v6.sin6_addr));
	if ((trial == CONNECT ? connect(fd, to, size) : bind(fd, to, size)) != 0)
		error = errno;
	size = sizeof(error);
	if (error == EINPROGRESS &&
	    poll(&(struct pollfd){fd, POLLOUT, 0}, 1, KITH_READY_PROBE_MS) == 1)
		(void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size);
	close(fd);
	return error == 0;
}

static void add(struct kith_ready *r, const struct kith_addr *a)
{
	for (unsigned i = 0; i < r->count; i++)
		if (kith_addr_eq(&r->addrs[i], a))
			return;
	if (r->count < KITH_READY_ADDRS_MAX)
		r->addrs[r->count++] = *a;
}

static void add_text(struct kith_ready *r, const char *text)
{
	struct kith_addr a;

	if (kith_addr_scan(text, r->port, &a) == 0)
		add(r, &a);
}

/* Skips an address that the program cannot listen on. Behind NAT or in a container, a forwarder may
 * accept connections there before the program does. */
static void add_published(struct kith_ready *r)
{
	struct kith_cli cli = *r->cli; /* a failure here is none of the run */
	struct kith_reply status;
	struct kith_ask q;

	kith_ask_init(&q);
	kith_reply_init(&status);
	if (kith_ask(&q, &cli, "kith.status", &status) == KITH_EXIT_YES) {
		struct kith_value_walk walk =
			kith_value_walk(kith_reply_get(status.root, "self.addrs"));
		struct kith_value text;
		struct kith_addr a;

		r->count = LOOPBACK_COUNT;
		while (kith_value_next(&walk, &text)) {
			if (kith_addr_scan(kith_reply_word(&status, text, ""), r->port, &a) != 0)
				continue;
			a.port = r->port;
			if (succeeds(BIND, &a))
				add(r, &a);
		}
		r->ask_ms = kith_now_ms() + ASK_EVERY_MS;
	} else if (cli.failure.exit != KITH_EXIT_UNREACHABLE) {
		r->ask_ms = kith_now_ms() + ASK_EVERY_MS;
	}
	kith_reply_fini(&status);
}

void kith_ready_init(struct kith_ready *r, struct kith_cli *c, const struct kith_args *a,
		     uint16_t port)
{
	const char *text;
	unsigned at = 0;

	*r = (struct kith_ready){.cli = c,
				 .port = port,
				 .since_ms = kith_now_ms(),
				 .report_after_ms = FIRST_REPORT_MS};
	while ((text = kith_args_next(a, "addr", &at)) != NULL)
		add_text(r, text);
	if (r->count > 0) {
		r->ask_ms = INT64_MAX;
		return;
	}
	add_text(r, "127.0.0.1");
	add_text(r, "::1");
}

bool kith_ready_is_open(struct kith_ready *r)
{
	if (kith_now_ms() >= r->ask_ms)
		add_published(r);
	for (unsigned i = 0; i < r->count; i++)
		if (succeeds(CONNECT, &r->addrs[i]))
			return true;
	return false;
}

void kith_ready_report(struct kith_ready *r, const char *service)
{
	const int64_t waited_ms = kith_now_ms() - r->since_ms;
	char list[KITH_READY_ADDRS_MAX * KITH_ADDR_TEXT_MAX], addr[KITH_ADDR_TEXT_MAX];
	struct kith_text t;

	if (waited_ms < r->report_after_ms)
		return;
	r->report_after_ms = 3 * waited_ms;
	kith_text_init(&t, list, sizeof(list));
	for (unsigned i = 0; i < r->count; i++) {
		kith_text_str(&t, i > 0 ? " or " : "");
		kith_text_str(&t, kith_addr_print(&r->addrs[i], addr, sizeof(addr)));
	}
	fprintf(r->cli->err,
		"kith: %s is not registered after %llds, because nothing accepts connections at "
		"%s; "
		"if the program listens elsewhere, correct the port or --addr; "
		"behind a published port, replace --ready-tcp with a check of the inner port\n",
		service, (long long)(waited_ms / 1000), list);
}
