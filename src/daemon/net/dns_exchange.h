/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/dns_exchange.h: sends one query to one name server.
 *
 * An overdue query is repeated until the timeout. Each copy has a fresh source port and a random id
 * (RFC 5452), because a faulty path or backend loses every packet of a flow. The earlier ports stay
 * open for a slow server, and the first answer wins.
 *
 * It does not use c-ares, whose newer versions reject valid names and records.
 */
#ifndef KITH_DAEMON_DNS_EXCHANGE_H
#define KITH_DAEMON_DNS_EXCHANGE_H

#include <kith/types.h>

struct ev_loop;
struct kith_dns_exchange;

struct kith_dns_request {
	struct kith_bytes query; /* see front/dns/dns_forward.h; copied */
	struct kith_addr server;
	bool is_tcp;
	double timeout_s;
	/* Counts the sockets of repeats in all that share a limit; or NULL. */
	size_t *repeat_sockets;
	/* Called once, from the loop. `answer` is writable and lasts until the exchange is freed.
	 * It is NULL after a timeout or an error. */
	void (*on_done)(void *ctx, uint8_t *answer, size_t len);
	void *ctx;
};

/* Returns NULL without memory or a socket. */
struct kith_dns_exchange *kith_dns_exchange_start(struct ev_loop *loop,
						  const struct kith_dns_request *request);
/* Sets the number of queries that depend on the exchange. Each further query pays for one early
 * repeat, since it would have had a packet of its own without merging. However many clients ask,
 * a slow server gets at most ten copies in ten seconds. */
void kith_dns_exchange_share(struct kith_dns_exchange *e, size_t queries);
/* Also cancels an exchange. on_done may call it. */
void kith_dns_exchange_free(struct kith_dns_exchange **exchange);

#endif
