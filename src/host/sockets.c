/* SPDX-License-Identifier: ISC */
#include "host/sockets.h"
#include "base/addr.h"
#include "host/sockaddr.h"
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

enum {
	BACKLOG = 4096,		  /* with a full backlog, a slow process looks like a dead host */
	FREE_PORT_TRIES = 32,	  /* the port UDP got may be taken for TCP */
	RECEIVE_BUFFER = 4 << 20, /* holds a burst while the process is not scheduled */
	SEND_BUFFER = 1 << 20,
	SEGMENT = 1280 - 40 - 20, /* headers of IPv6 and TCP; the kernel takes off TCP's options */
};

bool kith_socket_set(int fd, int level, int name, int value)
{
	return setsockopt(fd, level, name, &value, sizeof value) == 0;
}

static int bind_socket(const struct kith_addr *a, int type, bool is_early)
{
	struct sockaddr_storage s;
	socklen_t len = kith_sockaddr_write(a, &s);
	int fd = socket(s.ss_family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int error;

	if (fd < 0)
		return -1;
	if ((a->family == 6 && !kith_socket_set(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1)) ||
	    (type == SOCK_STREAM && !kith_socket_set(fd, SOL_SOCKET, SO_REUSEADDR, 1)) ||
	    (is_early && !kith_socket_set(fd, IPPROTO_IP, IP_FREEBIND, 1)) ||
	    bind(fd, (struct sockaddr *)&s, len) != 0) {
		error = errno;
		close(fd);
		errno = error;
		return -1;
	}
	return fd;
}

int kith_socket_bind(const struct kith_addr *a, int type)
{
	return bind_socket(a, type, false);
}

int kith_socket_bind_early(const struct kith_addr *a, int type)
{
	return bind_socket(a, type, true);
}

bool kith_socket_send_from(int fd, const struct kith_addr *a)
{
	const struct kith_addr host = kith_addr_make(a->family, a->ip, 0);
	struct sockaddr_storage s;
	const socklen_t len = kith_sockaddr_write(&host, &s);

	/* Lets connections to different peers share a port, as they do without bind(2). */
	(void)kith_socket_set(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1);
	return bind(fd, (struct sockaddr *)&s, len) == 0;
}

void kith_socket_prefer_public(int fd, const struct kith_addr *a)
{
	enum { PREFER_SRC_PUBLIC = 2 }; /* from linux/in6.h, which clashes with netinet/in.h */

	if (a->family == 6)
		(void)kith_socket_set(fd, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, PREFER_SRC_PUBLIC);
}

/* Gossip fits every IPv6 path. An IPv4 path below 1260 bytes must be able to fragment it. */
bool kith_socket_gossip_options(int fd, const struct kith_addr *a)
{
	kith_socket_prefer_public(fd, a);
	/* Without the called address, the kernel chooses the source; see host/sources.h. */
	(void)(a->family == 4 ? kith_socket_set(fd, IPPROTO_IP, IP_PKTINFO, 1)
			      : kith_socket_set(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, 1));
	if (a->family == 4)
		return kith_socket_set(fd, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DONT) &&
		       kith_socket_set(fd, IPPROTO_IP, IP_RECVERR, 1);
	return kith_socket_set(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_DO) &&
	       kith_socket_set(fd, IPPROTO_IPV6, IPV6_RECVERR, 1);
}

void kith_tcp_short_segments(int fd)
{
	(void)kith_socket_set(fd, IPPROTO_TCP, TCP_MAXSEG, SEGMENT);
}

static const struct linger reset = {.l_onoff = 1};

int kith_tcp_connect(const struct kith_addr *to, void (*set_options)(int fd))
{
	struct sockaddr_storage s;
	const socklen_t len = kith_sockaddr_write(to, &s);
	const int fd = socket(s.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return -1;
	if (set_options != NULL)
		set_options(fd);
	if (connect(fd, (struct sockaddr *)&s, len) == 0 || errno == EINPROGRESS)
		return fd;
	close(fd); /* it succeeds, and so keeps errno */
	return -1;
}

static void stay_unseen(int fd)
{
	(void)kith_socket_set(fd, IPPROTO_TCP, TCP_QUICKACK, 0);
	(void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
}

int kith_tcp_test(const struct kith_addr *to)
{
	return kith_tcp_connect(to, stay_unseen);
}

int kith_tcp_result(int fd)
{
	const struct kith_addr local = kith_sockaddr_local(fd), peer = kith_sockaddr_peer(fd);
	int error = EIO;

	(void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof(error)});
	if (peer.family == 0 || !kith_addr_eq(&local, &peer))
		return error;
	(void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
	return ECONNREFUSED;
}

int kith_udp_test(const struct kith_addr *to)
{
	struct sockaddr_storage s;
	const socklen_t len = kith_sockaddr_write(to, &s);
	const int fd = socket(s.ss_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return -1;
	if (connect(fd, (struct sockaddr *)&s, len) == 0) {
		if (kith_tcp_result(fd) == ECONNREFUSED) /* it would answer itself */
			errno = ECONNREFUSED;
		else if (send(fd, "", 0, 0) == 0)
			return fd;
	}
	close(fd);
	return -1;
}

int kith_socket_listen(int fd)
{
	int error;

	if (fd < 0)
		return -1;
	kith_tcp_short_segments(fd);
	if (listen(fd, BACKLOG) != 0) {
		error = errno;
		close(fd);
		errno = error;
		return -1;
	}
	return fd;
}

/* The kernel may grant smaller buffers. */
static bool set_udp_options(int fd, const struct kith_addr *a, const struct kith_socket_use *use)
{
	(void)kith_socket_set(fd, SOL_SOCKET, SO_RCVBUF, RECEIVE_BUFFER);
	(void)kith_socket_set(fd, SOL_SOCKET, SO_SNDBUF, SEND_BUFFER);
	return use->udp_options(fd, a);
}

static int open_udp(const struct kith_addr *a, const struct kith_socket_use *use)
{
	int fd = use->bind(a, SOCK_DGRAM), error;

	if (fd >= 0 && !set_udp_options(fd, a, use)) {
		error = errno;
		close(fd);
		errno = error;
		return -1;
	}
	return fd;
}

static bool open_single(struct kith_listen *l, const struct kith_addr *a,
			const struct kith_socket_use *use)
{
	l->udp = -1;
	l->tcp = kith_socket_listen(use->bind(a, SOCK_STREAM));
	if (l->tcp >= 0)
		l->addr = kith_sockaddr_local(l->tcp);
	return l->tcp >= 0;
}

/* Both sockets on one port; with port 0 the next free one that both can have. */
static bool open_pair(struct kith_listen *l, struct kith_addr a, const struct kith_socket_use *use)
{
	if (use->udp_options == NULL)
		return open_single(l, &a, use);
	for (int i = 0; i < FREE_PORT_TRIES; i++) {
		l->udp = open_udp(&a, use);
		if (l->udp < 0)
			return false;
		l->addr = kith_sockaddr_local(l->udp);
		l->tcp = kith_socket_listen(use->bind(&l->addr, SOCK_STREAM));
		if (l->tcp >= 0)
			return true;
		close(l->udp);
		if (a.port != 0 || errno != EADDRINUSE)
			return false;
	}
	return false;
}

static bool has_no_family(int error)
{
	return error == EAFNOSUPPORT || error == EADDRNOTAVAIL || error == EPROTONOSUPPORT;
}

static void close_pair(struct kith_listen *l)
{
	if (l->udp >= 0)
		close(l->udp);
	if (l->tcp >= 0)
		close(l->tcp);
}

/* [::]: IPv4 too, at the same port; one of the two is enough. A free port of the one family may be
 * taken in the other. */
static int open_both(struct kith_listens *l, struct kith_addr v6, const struct kith_socket_use *use,
		     const char **missing)
{
	static const uint8_t any[4];
	struct kith_listen *six = &l->all[l->count], *four = six + 1;
	int error = 0;

	for (int i = 0; i < FREE_PORT_TRIES; i++) {
		if (!open_pair(six, v6, use)) {
			if (!has_no_family(errno))
				return errno;
			*missing = "IPv6";
			if (!open_pair(six, kith_addr_make(4, any, v6.port), use))
				return errno;
			l->count++;
			return 0;
		}
		if (open_pair(four, kith_addr_make(4, any, six->addr.port), use)) {
			l->count += 2;
			return 0;
		}
		error = errno;
		if (has_no_family(error)) {
			*missing = "IPv4";
			l->count++;
			return 0;
		}
		close_pair(six);
		if (v6.port != 0 || error != EADDRINUSE)
			return error;
	}
	return error;
}

int kith_listens_add(struct kith_listens *l, struct kith_addr a, const struct kith_socket_use *use,
		     const char **missing)
{
	*missing = NULL;
	if (a.family == 6 && kith_addr_is_unspecified(&a))
		return open_both(l, a, use, missing);
	if (!open_pair(&l->all[l->count], a, use))
		return errno;
	l->count++;
	return 0;
}

const char *kith_listen_cure(int error)
{
	if (error == EADDRINUSE)
		return "; another program has the port, perhaps another kithd (ss -lunp, ss -ltnp)";
	if (error == EADDRNOTAVAIL)
		return "; this host has no such address (ip addr)";
	if (error == EACCES || error == EPERM)
		return "; a port below 1024 needs the capability CAP_NET_BIND_SERVICE";
	return "";
}

void kith_listens_close(struct kith_listens *l)
{
	for (size_t i = 0; i < l->count; i++)
		close_pair(&l->all[i]);
	l->count = 0;
}
