/* SPDX-License-Identifier: ISC */
#include "host/connections.h"
#include "base/addr.h"
#include "host/netlink.h"
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>

/* The file has a line of names, and then a line of values. Both start with "TcpExt:". */
uint64_t kith_connections_read_repeats(FILE *file)
{
	size_t wanted = SIZE_MAX;
	char word[64];

	for (size_t column = 0; fscanf(file, "%63s", word) == 1; column++) {
		if (strcmp(word, "TcpExt:") == 0)
			column = 0;
		else if (strcmp(word, "TCPSynRetrans") == 0)
			wanted = column;
		else if (column == wanted)
			return strtoull(word, NULL, 10);
	}
	return 0;
}

uint64_t kith_connections_count_repeats(void)
{
	FILE *file = fopen("/proc/self/net/netstat", "re");
	uint64_t count;

	if (file == NULL)
		return 0;
	count = kith_connections_read_repeats(file);
	(void)fclose(file);
	return count;
}

static bool on_connection(void *connections, const struct nlmsghdr *row)
{
	const struct inet_diag_msg *m = kith_netlink_body(row);
	struct kith_connections *c = connections;

	if (m->idiag_state == TCP_SYN_SENT && m->idiag_retrans == 0)
		return true;
	if (c->count == KITH_CONNECTIONS_MAX)
		return false;
	c->to[c->count++] =
		kith_addr_make(m->idiag_family == AF_INET ? 4 : 6, (const uint8_t *)m->id.idiag_dst,
			       ntohs(m->id.idiag_dport));
	return true;
}

struct kith_connections *kith_connections_list(enum kith_connection_kind kind)
{
	static const uint8_t families[] = {AF_INET, AF_INET6};
	static const uint32_t states[] = {[KITH_CONNECTIONS_HANGING] = 1u << TCP_SYN_SENT,
					  [KITH_CONNECTIONS_ACCEPTED] =
						  1u << TCP_ESTABLISHED | 1u << TCP_FIN_WAIT1 |
						  1u << TCP_FIN_WAIT2 | 1u << TCP_TIME_WAIT |
						  1u << TCP_CLOSE_WAIT};
	struct kith_connections *c = malloc(sizeof(*c));

	if (c == NULL)
		return NULL;
	c->count = 0;
	for (size_t i = 0; i < sizeof(families); i++) {
		const struct inet_diag_req_v2 request = {.sdiag_family = families[i],
							 .sdiag_protocol = IPPROTO_TCP,
							 .idiag_states = states[kind]};

		(void)kith_netlink_dump(NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, &request,
					sizeof(request), on_connection, c);
	}
	qsort(c->to, c->count, sizeof(*c->to), kith_addr_order);
	return c;
}
