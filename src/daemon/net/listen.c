/* SPDX-License-Identifier: ISC */
#include "daemon/net/listen.h"
#include "base/addr.h"
#include "daemon/config/networks.h"
#include "daemon/net/held.h"
#include "host/rebind.h"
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
	const bool is_denied = error == EACCES || error == EPERM;
	const char *cure = is_denied && id != KITH_OPTION_NETWORK_LISTEN
				   ? "; let kithd.socket open a port below 1024, as kith-install(7) shows"
				   : kith_listen_cure(error);

	kith_addr_print(a, text, sizeof text);
	kith_conf_blame(c, id, i, r, "cannot listen on %s: %s%s", text,
			strerror(error), cure);
	return is_denied ? 77 : 71;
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

static int require_gossip(const struct kith_conf *c, struct kith_report *r)
{
	if (kith_conf_count(c, KITH_OPTION_NETWORK_LISTEN) > 0)
		return 0;
	kith_conf_blame(c, KITH_OPTION_NETWORK_LISTEN, 0, r, "there is no address to listen on");
	return 78;
}

static struct kith_selector item_of(const struct kith_conf *c, enum kith_option_id id, size_t i)
{
	return kith_option_selector(&kith_options[id], kith_conf_item(c, id, i));
}

int kith_listens_open(struct kith_listens *l, const struct kith_conf *c, enum kith_option_id id,
		      struct kith_log *log, struct kith_report *r)
{
	*l = (struct kith_listens){0};
	for (size_t i = 0; i < kith_conf_count(c, id); i++) {
		const struct kith_selector s = item_of(c, id, i);
		int error = 0;

		if (kith_selector_is_pattern(&s))
			kith_rebind_reserve(l, &s);
		else
			error = open_address(l, s.net.addr, c, id, log);
		if (error != 0) {
			kith_listens_close(l);
			return blame(c, id, i, &s.net.addr, error, r);
		}
	}
	if (kith_rebind_first(l) != 0) {
		kith_listens_close(l);
		return blame(c, id, 0, &l->refused, l->error, r);
	}
	for (size_t i = 0; i < l->count && id != KITH_OPTION_NETWORK_LISTEN; i++) {
		kith_held_add(l->all[i].udp);
		kith_held_add(l->all[i].tcp);
	}
	return id == KITH_OPTION_NETWORK_LISTEN ? require_gossip(c, r) : 0;
}

/* The addresses that a start would bind, in its order. */
struct plan {
	struct planned {
		struct kith_addr addr;
		enum kith_option_id id;
		size_t item;
		bool is_optional; /* the default of dns.listen */
	} all[KITH_LISTEN_SETTINGS * 2 * KITH_LISTENS_MAX], *end;
};

/* Lists the addresses that a setting would bind now, and the index of the value behind each. */
static void expand(struct kith_listens *l, size_t items[2 * KITH_LISTENS_MAX], const struct kith_conf *c,
		   enum kith_option_id id)
{
	*l = (struct kith_listens){.is_dry_run = true};
	for (size_t i = 0, slot = 0; i < kith_conf_count(c, id); i++) {
		const struct kith_selector s = item_of(c, id, i);
		const struct kith_addr a = s.net.addr;

		if (kith_selector_is_pattern(&s)) {
			kith_rebind_reserve(l, &s);
		} else {
			l->all[l->count++] = (struct kith_listen){a, -1, -1};
			if (a.family == 6 && kith_addr_is_unspecified(&a) && id != KITH_OPTION_RPC_LISTEN)
				l->all[l->count++] =
					(struct kith_listen){{.family = 4, .port = a.port}, -1, -1};
		}
		while (slot < l->count)
			items[slot++] = i;
	}
	kith_rebind_first(l);
}

static void make_plan(struct plan *plan, const struct kith_conf *c)
{
	static const enum kith_option_id ids[] = {KITH_OPTION_NETWORK_LISTEN, KITH_OPTION_DNS_LISTEN,
						  KITH_OPTION_RPC_LISTEN, KITH_OPTION_HTTP_LISTEN};

	plan->end = plan->all;
	for (const enum kith_option_id *id = ids; id < ids + KITH_LISTEN_SETTINGS; id++) {
		const bool is_optional = *id == KITH_OPTION_DNS_LISTEN && !kith_conf_is_set(c, *id);
		size_t items[2 * KITH_LISTENS_MAX];
		struct kith_listens l;

		expand(&l, items, c, *id);
		for (size_t i = 0; i < l.count; i++)
			if (l.all[i].addr.family != 0)
				*plan->end++ = (struct planned){l.all[i].addr, *id, items[i], is_optional};
	}
}

static bool collide(const struct kith_addr *a, const struct kith_addr *b)
{
	return a->port != 0 && a->port == b->port && a->family == b->family &&
	       (kith_addr_eq(a, b) || kith_addr_is_unspecified(a) || kith_addr_is_unspecified(b));
}

int kith_listens_check_settings(const struct kith_conf *c, bool has_dns, struct kith_report *r)
{
	struct plan plan;

	make_plan(&plan, c);
	for (const struct planned *p = plan.all; p < plan.end; p++) {
		for (const struct planned *q = plan.all; q < p && !p->is_optional; q++) {
			if (!collide(&p->addr, &q->addr) || (q->is_optional && !has_dns))
				continue;
			kith_conf_blame(c, p->id, p->item, r,
					"cannot listen on port %u: %s.listen has it already; %s",
					p->addr.port, kith_options[q->id].section,
					p->id == q->id ? "remove one value ([::] includes IPv4)"
						       : "choose another");
			return 78;
		}
	}
	return require_gossip(c, r);
}

static bool holds(const struct kith_listens_in_use *in_use, const struct kith_addr *a, int type,
		  bool (*matches)(const struct kith_addr *, const struct kith_addr *))
{
	for (size_t i = 0; in_use->conf != NULL && i < KITH_LISTEN_SETTINGS; i++) {
		for (size_t j = 0; j < in_use->all[i]->count; j++) {
			const struct kith_listen *l = &in_use->all[i]->all[j];
			struct kith_addr bound = kith_sockaddr_local(type == SOCK_DGRAM ? l->udp : l->tcp);

			bound.port = a->port == 0 ? 0 : bound.port;
			if (matches(&bound, a))
				return true;
		}
	}
	return false;
}

/* Returns the error that the next start would get from bind(2), or 0. */
static int probe(const struct kith_conf *c, const struct planned *p, int type,
		 const struct kith_listens_in_use *in_use)
{
	const bool is_early = may_appear(c, p->id, &p->addr);
	const bool is_held = holds(in_use, &p->addr, type, kith_addr_eq);
	struct kith_addr a = p->addr;
	int fd, error;

	/* An open socket is no obstacle, unless it has lost its permission to wait for its address. */
	if (is_held && (is_early || !may_appear(in_use->conf, p->id, &a)))
		return 0;
	if (is_held || in_use->conf == NULL)
		a.port = 0; /* a running kithd or its service manager may have the port */
	fd = is_early ? kith_socket_bind_early(&a, type) : kith_socket_bind(&a, type);
	error = fd < 0 ? errno : 0;
	if (fd >= 0)
		close(fd);
	if (error == EADDRINUSE || error == EACCES)
		return error == EADDRINUSE && holds(in_use, &a, type, collide) ? 0 : error;
	if (kith_addr_is_unspecified(&a))
		return 0; /* one family is enough */
	return error == EADDRNOTAVAIL || error == EAFNOSUPPORT ? error : 0;
}

int kith_listens_check(const struct kith_conf *c, const struct kith_listens_in_use *in_use,
		       struct kith_report *r)
{
	const size_t reported = r->count;
	struct plan plan;

	make_plan(&plan, c);
	for (const struct planned *p = plan.all; p < plan.end; p++) {
		const bool has_udp = p->id == KITH_OPTION_NETWORK_LISTEN || p->id == KITH_OPTION_DNS_LISTEN;
		int error;

		if (p->is_optional)
			continue;
		error = probe(c, p, SOCK_STREAM, in_use);
		if (error == 0 && has_udp)
			error = probe(c, p, SOCK_DGRAM, in_use);
		if (error != 0)
			blame(c, p->id, p->item, &p->addr, error, r);
	}
	return r->count > reported ? 78 : 0;
}

void kith_listens_pretend(struct kith_listens *l, const struct kith_conf *c)
{
	size_t items[2 * KITH_LISTENS_MAX];

	expand(l, items, c, KITH_OPTION_NETWORK_LISTEN);
	for (size_t i = 0; i < l->count; i++)
		if (l->all[i].addr.family != 0 && l->all[i].addr.port == 0)
			l->all[i].addr.port = 1; /* as good as any: nobody opens it */
}
