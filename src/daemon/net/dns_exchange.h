/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/dns_exchange.h: sends one query to one name server, with c-ares.
 *
 * Each exchange has a channel of its own. It therefore has a fresh source port and a random id
 * (RFC 5452), and no version of c-ares can cache the answer or choose another server.
 */
#ifndef KITH_DAEMON_DNS_EXCHANGE_H
#define KITH_DAEMON_DNS_EXCHANGE_H

#include <kith/types.h>
#include <stdbool.h>

struct ev_loop;
struct kith_dns_exchange;

struct kith_dns_request {
	struct kith_bytes query; /* see query/front/dns/dns_forward.h; copied */
	struct kith_addr server;
	bool is_tcp;
	double timeout_s;
	/* Called once, from the loop. `answer` is writable and lasts until the exchange is freed.
	 * If it is NULL, `is_silent` tells a server that did not answer from any other failure. */
	void (*on_done)(void *ctx, uint8_t *answer, size_t len, bool is_silent);
	void *ctx;
};

/* Returns NULL without memory, or in a build without c-ares. */
struct kith_dns_exchange *kith_dns_exchange_start(struct ev_loop *loop,
						  const struct kith_dns_request *request);
/* Also cancels an exchange. on_done may call it. */
void kith_dns_exchange_free(struct kith_dns_exchange **exchange);

#endif
