/* SPDX-License-Identifier: ISC */
#include "host/hanging.h"
#include "base/addr.h"
#include "host/netlink.h"
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>

/* The file has a line of names, and then a line of values. Both start with "TcpExt:". */
uint64_t kith_hanging_read_repeats(FILE *file)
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

uint64_t kith_hanging_count_repeats(void)
{
	FILE *file = fopen("/proc/self/net/netstat", "re");
	uint64_t count;

	if (file == NULL)
		return 0;
	count = kith_hanging_read_repeats(file);
	(void)fclose(file);
	return count;
}

static bool on_connection(void *hanging, const struct nlmsghdr *row)
{
	const struct inet_diag_msg *m = kith_netlink_body(row);
	const struct kith_addr to =
		kith_addr_make(m->idiag_family == AF_INET ? 4 : 6, (const uint8_t *)m->id.idiag_dst,
			       ntohs(m->id.idiag_dport));
	struct kith_hanging *h = hanging;

	if (m->idiag_retrans > 0 && h->count < KITH_HANGING_MAX &&
	    !kith_addr_is_among(&to, h->to, h->count))
		h->to[h->count++] = to;
	return true;
}

void kith_hanging_list(struct kith_hanging *h)
{
	static const uint8_t families[] = {AF_INET, AF_INET6};

	h->count = 0;
	for (size_t i = 0; i < sizeof(families); i++) {
		const struct inet_diag_req_v2 request = {.sdiag_family = families[i],
							 .sdiag_protocol = IPPROTO_TCP,
							 .idiag_states = 1u << TCP_SYN_SENT};

		(void)kith_netlink_dump(NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, &request,
					sizeof(request), on_connection, h);
	}
}
