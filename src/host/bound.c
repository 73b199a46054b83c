/* SPDX-License-Identifier: ISC */
#include "host/bound.h"
#include "base/addr.h"
#include "base/mem.h"
#include "host/netlink.h"
#include <errno.h>
#include <kith/kith.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* From here on, Linux gives ports to UDP clients, whose sockets look like those of servers. */
enum { FIRST_EPHEMERAL_PORT = 32768 };

/* --- reading --------------------------------------------------------------------------------- */

static bool append(struct kith_bound_table *t, struct kith_bound_socket s)
{
	void *all = t->all;

	if (!kith_mem_grow(&kith_alloc_libc, &all, &t->room, t->count + 1, sizeof(s)))
		return false;
	t->all = all;
	t->all[t->count++] = s;
	return true;
}

/* A socket on [::] serves IPv4 too, unless it has IPV6_V6ONLY. */
static bool add(struct kith_bound_table *t, struct kith_bound_socket s, bool is_udp,
		bool is_v6_only)
{
	s.may_be_client = is_udp && s.addr.port >= FIRST_EPHEMERAL_PORT;
	if (!append(t, s))
		return false;
	if (s.addr.family != 6 || !kith_addr_is_unspecified(&s.addr) || is_v6_only)
		return true;
	s.addr.family = 4;
	return append(t, s);
}

static bool on_socket(void *table, const struct nlmsghdr *h)
{
	const struct inet_diag_msg *m = kith_netlink_body(h);
	const uint8_t *is_v6_only = kith_netlink_attribute(h, sizeof(*m), INET_DIAG_SKV6ONLY, 1);
	const struct kith_addr a =
		kith_addr_make(m->idiag_family == AF_INET ? 4 : 6, (const uint8_t *)m->id.idiag_src,
			       ntohs(m->id.idiag_sport));

	return add(table, (struct kith_bound_socket){.addr = a, .inode = m->idiag_inode},
		   m->idiag_state != TCP_LISTEN, is_v6_only != NULL && *is_v6_only);
}

/* For UDP, the state "closed" means unconnected. */
static bool read_diag(struct kith_bound_table *t, uint8_t family, bool is_udp)
{
	const struct inet_diag_req_v2 request = {
		.sdiag_family = family,
		.sdiag_protocol = is_udp ? IPPROTO_UDP : IPPROTO_TCP,
		.idiag_states = 1u << (is_udp ? TCP_CLOSE : TCP_LISTEN)};

	return kith_netlink_dump(NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, &request, sizeof(request),
				 on_socket, t);
}

/* The file has an address as hexadecimal words of 32 bits, in the byte order of this machine. */
static bool add_udp_line(struct kith_bound_table *t, const char *line)
{
	char host[33], port[5], state[3], inode[21];
	struct kith_bound_socket s = {0};
	uint32_t ip[4] = {0};

	if (sscanf(line, "%*s %32[0-9A-F]:%4s %*s %2s %*s %*s %*s %*s %*s %20s", host, port, state,
		   inode) != 4 ||
	    strtoul(state, NULL, 16) != TCP_CLOSE)
		return true;
	for (size_t i = 0; i < strlen(host) / 8; i++) {
		char word[9] = "";

		memcpy(word, host + 8 * i, 8);
		ip[i] = (uint32_t)strtoul(word, NULL, 16);
	}
	s.addr = kith_addr_make(strlen(host) == 8 ? 4 : 6, (const uint8_t *)ip,
				(uint16_t)strtoul(port, NULL, 16));
	s.inode = (uint32_t)strtoul(inode, NULL, 10);
	return add(t, s, true, false);
}

static bool read_udp_file(struct kith_bound_table *t, const char *path, bool may_be_absent)
{
	FILE *file = fopen(path, "re");
	bool is_whole = true;
	char line[256];

	if (file == NULL)
		return may_be_absent && errno == ENOENT;
	while (is_whole && fgets(line, sizeof(line), file) != NULL)
		is_whole = add_udp_line(t, line);
	is_whole = is_whole && !ferror(file);
	(void)fclose(file);
	return is_whole;
}

/* Many kernels lack sock_diag for UDP alone. The file for TCP is no substitute, because it has a line
 * for each connection. */
static bool read_table(struct kith_bound_table *t, bool is_udp)
{
	t->count = 0;
	if (read_diag(t, AF_INET, is_udp) && read_diag(t, AF_INET6, is_udp))
		return true;
	t->count = 0;
	return is_udp && read_udp_file(t, "/proc/net/udp", false) &&
	       read_udp_file(t, "/proc/net/udp6", true);
}

static int compare_ports(const void *a, const void *b)
{
	const struct kith_bound_socket *left = a, *right = b;

	return (int)left->addr.port - (int)right->addr.port;
}

const struct kith_bound_table *kith_bound_table(struct kith_bound *b,
						enum kith_bound_protocol protocol)
{
	struct kith_bound_table *t = &b->tables[protocol];

	if (t->is_read)
		return t;
	t->is_read = true;
	t->is_refused = !read_table(t, protocol == KITH_BOUND_UDP);
	if (t->is_refused)
		t->count = 0; /* half a list would hide a family */
	if (t->count > 0)
		qsort(t->all, t->count, sizeof(*t->all), compare_ports);
	return t;
}

void kith_bound_expire(struct kith_bound *b)
{
	for (int i = 0; i < KITH_BOUND_PROTOCOL_COUNT; i++)
		b->tables[i].is_read = false;
	kith_own_addrs_clear(&b->own);
}

void kith_bound_free(struct kith_bound *b)
{
	for (int i = 0; i < KITH_BOUND_PROTOCOL_COUNT; i++)
		kith_mem_free(&kith_alloc_libc, b->tables[i].all);
	kith_own_addrs_clear(&b->own);
	*b = (struct kith_bound){0};
}

/* --- questions ------------------------------------------------------------------------------- */

/* Returns the position of the first socket that has this port or a higher one. */
static uint32_t place_of(const struct kith_bound_table *t, uint16_t port)
{
	uint32_t low = 0, high = t->count;

	while (low < high) {
		const uint32_t middle = low + (high - low) / 2;

		if (t->all[middle].addr.port < port)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

bool kith_bound_is_server(const struct kith_bound_socket *s)
{
	return !s->may_be_client && !kith_addr_is_loopback(&s->addr);
}

static bool table_has(const struct kith_bound_table *t, const struct kith_addr *a)
{
	for (uint32_t i = place_of(t, a->port); i < t->count && t->all[i].addr.port == a->port; i++)
		if (kith_bound_is_server(&t->all[i]) && kith_addr_eq(&t->all[i].addr, a))
			return true;
	return false;
}

bool kith_bound_has(struct kith_bound *b, const struct kith_addr *a)
{
	return table_has(kith_bound_table(b, KITH_BOUND_TCP), a) ||
	       table_has(kith_bound_table(b, KITH_BOUND_UDP), a);
}

bool kith_bound_has_udp(struct kith_bound *b, uint16_t port)
{
	const struct kith_bound_table *t = kith_bound_table(b, KITH_BOUND_UDP);
	const uint32_t i = place_of(t, port);

	return i < t->count && t->all[i].addr.port == port;
}

struct evidence {
	bool has_ipv4, has_ipv6, has_loopback, has_doubt;
};

static enum kith_listening weigh(struct evidence *e, const struct kith_bound_table *t,
				 uint16_t port)
{
	e->has_doubt |= t->is_refused;
	for (uint32_t i = place_of(t, port); i < t->count && t->all[i].addr.port == port; i++) {
		if (t->all[i].may_be_client)
			e->has_doubt = true;
		else if (kith_addr_is_loopback(&t->all[i].addr))
			e->has_loopback = true;
		else if (t->all[i].addr.family == 4)
			e->has_ipv4 = true;
		else
			e->has_ipv6 = true;
	}
	if (e->has_ipv4)
		return e->has_ipv6 ? KITH_LISTENING_BOTH : KITH_LISTENING_IPV4;
	if (e->has_ipv6)
		return KITH_LISTENING_IPV6;
	if (e->has_doubt)
		return KITH_LISTENING_UNKNOWN;
	return e->has_loopback ? KITH_LISTENING_LOOPBACK : KITH_LISTENING_NONE;
}

enum kith_listening kith_bound_find(struct kith_bound *b, uint16_t port, enum kith_listening former)
{
	struct evidence e = {0};
	const enum kith_listening tcp = weigh(&e, kith_bound_table(b, KITH_BOUND_TCP), port);

	if (tcp == KITH_LISTENING_UNKNOWN || tcp == KITH_LISTENING_BOTH ||
	    (tcp == former && (e.has_ipv4 || e.has_ipv6)))
		return tcp;
	return weigh(&e, kith_bound_table(b, KITH_BOUND_UDP), port);
}

enum kith_listening kith_bound_find_at(struct kith_bound *b, const struct kith_member *self,
				       uint16_t port, enum kith_listening former)
{
	const enum kith_listening found = kith_bound_find(b, port, former);

	for (uint8_t i = 0; found == KITH_LISTENING_LOOPBACK && i < self->addr_count; i++)
		if (kith_addr_is_loopback(&self->addrs[i]) ||
		    !kith_own_addrs_has(&b->own, self->addrs[i]))
			return KITH_LISTENING_UNKNOWN;
	return found;
}
