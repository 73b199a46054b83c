/* SPDX-License-Identifier: ISC */
#include "daemon/net/listen.h"
#include "base/addr.h"
#include "daemon/config/networks.h"
#include "daemon/net/held.h"
#include "host/sockaddr.h"
#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

static int open_socket(const struct kith_addr *a, int type)
{
	const int fd = kith_held_take(a, type);

	return fd >= 0 ? fd : kith_socket_bind(a, type);
}

int kith_listen_tcp(const struct kith_addr *a)
{
	return kith_socket_listen(open_socket(a, SOCK_STREAM));
}

/* Whom an answer of the DNS is for learns of its loss by waiting, and asks again; what a router says of its
 * path is nothing that anybody has proved. Answers come from the address that was asked. */
static bool set_dns_options(int fd, const struct kith_addr *a)
{
	if (a->family == 4)
		return kith_socket_set(fd, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_OMIT) &&
		       (!kith_addr_is_unspecified(a) || kith_socket_set(fd, IPPROTO_IP, IP_PKTINFO, 1));
	return kith_socket_set(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_OMIT) &&
	       (!kith_addr_is_unspecified(a) || kith_socket_set(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, 1));
}

static int blame(const struct kith_conf *c, enum kith_option_id id, size_t i, const struct kith_addr *a,
		 int error, struct kith_report *r)
{
	char text[KITH_ADDR_TEXT_MAX];
	const char *cure = kith_listen_cure(error);

	kith_addr_print(a, text, sizeof text);
	kith_conf_blame(c, id, i, r, "cannot listen on %s: %s%s", text,
			strerror(error), cure);
	return error == EACCES || error == EPERM ? 77 : 71;
}

/* A container bridge often appears after kithd has started. Any other absent address is a mistake. */
static bool may_appear(const struct kith_conf *c, enum kith_option_id id, const struct kith_addr *a)
{
	struct kith_networks local;

	kith_networks_read(&local, c);
	return id != KITH_OPTION_NETWORK_LISTEN && id != KITH_OPTION_RPC_LISTEN &&
	       !kith_addr_is_loopback(a) &&
	       (kith_addr_is_link_local4(a) || kith_networks_is_local(&local, a));
}

static int open_address(struct kith_listens *l, struct kith_addr a, const struct kith_conf *c,
			enum kith_option_id id, struct kith_log *log)
{
	struct kith_socket_use use = {
		.bind = open_socket,
		.udp_options = id == KITH_OPTION_HTTP_LISTEN  ? NULL
			       : id == KITH_OPTION_DNS_LISTEN ? set_dns_options
							      : kith_socket_gossip_options,
	};
	const char *missing;
	int error = kith_listens_add(l, a, &use, &missing);

	if (error == EADDRNOTAVAIL && may_appear(c, id, &a)) {
		use.bind = kith_socket_bind_early;
		error = kith_listens_add(l, a, &use, &missing);
		if (error == 0 && log != NULL)
			kith_log(log, LISTEN_EARLY, kith_f_addr("addr", &a));
	}
	if (missing != NULL && log != NULL)
		kith_log(log, LISTEN_FAMILY, kith_f_text("missing", missing));
	return error;
}

int kith_listens_open(struct kith_listens *l, const struct kith_conf *c, enum kith_option_id id,
		      struct kith_log *log, struct kith_report *r)
{
	*l = (struct kith_listens){0};
	for (size_t i = 0; i < kith_conf_count(c, id); i++) {
		struct kith_addr a = kith_option_addr(&kith_options[id], kith_conf_item(c, id, i));
		const int error = open_address(l, a, c, id, log);

		if (error != 0) {
			kith_listens_close(l);
			return blame(c, id, i, &a, error, r);
		}
	}
	for (size_t i = 0; i < l->count && id != KITH_OPTION_NETWORK_LISTEN; i++) {
		kith_held_add(l->all[i].udp);
		kith_held_add(l->all[i].tcp);
	}
	if (l->count > 0 || id != KITH_OPTION_NETWORK_LISTEN)
		return 0;
	kith_conf_blame(c, id, 0, r, "there is no address to listen on");
	return 78;
}

/* Uses a free port, because a running daemon may have the configured one. */
static bool is_absent(struct kith_addr a)
{
	int fd;

	a.port = 0;
	fd = kith_socket_bind(&a, SOCK_STREAM);
	if (fd >= 0)
		close(fd);
	return fd < 0 && errno == EADDRNOTAVAIL && !kith_addr_is_unspecified(&a);
}

int kith_listens_check(const struct kith_conf *c, struct kith_report *r)
{
	static const enum kith_option_id ids[] = {KITH_OPTION_NETWORK_LISTEN, KITH_OPTION_DNS_LISTEN,
						  KITH_OPTION_HTTP_LISTEN, KITH_OPTION_RPC_LISTEN};
	const size_t reported = r->count;

	for (const enum kith_option_id *id = ids; id < ids + sizeof ids / sizeof *ids; id++) {
		for (size_t i = 0; kith_conf_is_set(c, *id) && i < kith_conf_count(c, *id); i++) {
			const struct kith_addr a =
				kith_option_addr(&kith_options[*id], kith_conf_item(c, *id, i));

			if (is_absent(a) && !may_appear(c, *id, &a))
				blame(c, *id, i, &a, EADDRNOTAVAIL, r);
		}
	}
	return r->count > reported ? 78 : 0;
}

void kith_listens_pretend(struct kith_listens *l, const struct kith_conf *c)
{
	static const uint8_t any[4];

	*l = (struct kith_listens){0};
	for (size_t i = 0; i < kith_conf_count(c, KITH_OPTION_NETWORK_LISTEN); i++) {
		const enum kith_option_id id = KITH_OPTION_NETWORK_LISTEN;
		struct kith_addr a = kith_option_addr(&kith_options[id], kith_conf_item(c, id, i));

		if (a.port == 0)
			a.port = 1; /* as good as any: nobody opens it */
		l->all[l->count++] = (struct kith_listen){a, -1, -1};
		if (a.family == 6 && kith_addr_is_unspecified(&a))
			l->all[l->count++] =
				(struct kith_listen){kith_addr_make(4, any, a.port), -1, -1};
	}
}
