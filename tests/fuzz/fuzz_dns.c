/* SPDX-License-Identifier: ISC */
/*
 * DNS queries: arbitrary bytes behind one that chooses the transport and the settings. Whatever they are,
 * the answer is well-formed, no longer than its client takes, and belongs to the query; and what is no
 * query has none. The same bytes also serve as the answer of another name server.
 */
#include "base/check.h"
#include "front/dns/dns.h"
#include "front/dns/dns_forward.h"
#include "support/dns_world.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

enum { TCP = 1, PREFER_ZONE = 2, ONLY_PASSING = 4, LONG = 8, LIMITED = 16, PREFER_NEAREST = 32 };

static struct dns_world *world(void)
{
	static struct dns_world w;

	if (w.dns == NULL) {
		dns_world_init(&w);
		dns_world_offer_sixty(&w);
		w.six->addrs = DNS_MSGPACK("\x91\xAF" "n2.node.consul.");
	}
	return &w;
}

static void choose(struct dns_world *w, uint8_t how)
{
	w->config.prefer = (how & PREFER_ZONE) != 0 ? KITH_DNS_PREFER_ZONE : KITH_DNS_PREFER_ANY;
	if ((how & PREFER_NEAREST) != 0)
		w->config.prefer = KITH_DNS_PREFER_NEAREST;
	w->config.only_passing = (how & ONLY_PASSING) != 0;
	w->config.udp_limit = (how & LONG) != 0 ? KITH_DNS_UDP_MOST : 1232;
	w->config.zone_min = 1;
	dns_world_set(w);
}

static bool is_query(const uint8_t *p, size_t len)
{
	return len >= 12 && (p[2] & 0x80) == 0;
}

static void on_addr(void *ctx, struct kith_addr addr)
{
	(void)ctx;
	KITH_ASSERT(addr.family == 4 || addr.family == 6);
}

/* Uses the input twice: without its records as the query, and with the QR flag as the answer. */
static void forward(struct dns_world *w, enum kith_dns_transport transport, struct kith_bytes input)
{
	const struct kith_dns_client client = {.transport = transport, .may_forward = true};
	const struct kith_bytes query = {input.p, input.len < KITH_DNS_QUERY_MAX ? input.len : 64};
	struct kith_bytes upstream, answer;
	uint8_t plain[KITH_DNS_QUERY_MAX], error[KITH_DNS_UPSTREAM_MAX], *reply;

	memcpy(plain, query.p, query.len);
	memset(plain + 6, 0, 5); /* at most the OPT record */
	plain[11] &= 1;
	if (kith_dns_try_answer(w->dns, client, w->t, (struct kith_bytes){plain, query.len}, &upstream) !=
	    KITH_DNS_FORWARD)
		return;
	KITH_ASSERT(dns_is_well_formed(upstream));
	KITH_ASSERT(dns_is_well_formed(kith_dns_upstream_error(error, upstream, input)));
	reply = malloc(input.len);
	KITH_ASSERT(reply != NULL);
	memcpy(reply, input.p, input.len);
	reply[2] |= 0x80;
	(void)kith_dns_upstream_is_reply(upstream, (struct kith_bytes){reply, input.len});
	reply[0] ^= 1;
	KITH_ASSERT(!kith_dns_upstream_is_reply(upstream, (struct kith_bytes){reply, input.len}));
	answer = kith_dns_upstream_answer(upstream, transport == KITH_DNS_TCP, reply, input.len);
	KITH_ASSERT(answer.len <= input.len);
	KITH_ASSERT(transport == KITH_DNS_TCP || answer.len <= w->config.udp_limit);
	KITH_ASSERT(answer.len == 0 || memcmp(answer.p, input.p, 2) == 0);
	free(reply);
}

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	struct dns_world *w = world();
	struct kith_bytes query, answer;
	enum kith_dns_transport transport = KITH_DNS_UDP;
	bool is_tcp, is_limited;

	if (len == 0)
		return 0;
	query = (struct kith_bytes){buf + 1, len - 1};
	kith_dns_upstream_addrs(query, on_addr, NULL);
	(void)kith_dns_upstream_is_refusal(query);
	(void)kith_dns_upstream_fallback(query);
	is_tcp = (buf[0] & TCP) != 0;
	is_limited = (buf[0] & LIMITED) != 0;
	if (is_tcp)
		transport = KITH_DNS_TCP;
	else if (is_limited)
		transport = KITH_DNS_UDP_LIMITED;
	choose(w, buf[0]);
	answer = kith_dns_answer(w->dns, transport, (struct kith_rpc_time){0, 1800000000000}, query);
	KITH_ASSERT((answer.len > 0) == is_query(query.p, query.len));
	if (answer.len == 0)
		return 0;
	KITH_ASSERT(is_tcp || !is_limited || answer.len <= query.len);
	KITH_ASSERT(is_tcp || answer.len <= w->config.udp_limit);
	KITH_ASSERT(memcmp(answer.p, query.p, 2) == 0);
	KITH_ASSERT((answer.p[2] & 0xF9) == (0x80 | (query.p[2] & 0x79)));
	KITH_ASSERT(dns_is_well_formed(answer));
	forward(w, transport, query);
	return 0;
}
