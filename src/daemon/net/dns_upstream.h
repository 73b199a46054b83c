/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/dns_upstream.h: the state of one server of dns.forward.
 *
 * A probe is a query for a random name. If it arrives at kithd, the server loops. A failed query
 * leads to a probe below its name, because a server may send only some domains back. A server that
 * is not healthy is probed again and again.
 *
 * A working server misses a probe if it cannot reach the name's servers, as at a site without the
 * Internet. Each probe therefore comes with a ping, which a server answers by itself.
 *
 * A working server may also refuse some names, or all but its own. A refusal therefore leads to a
 * control query: the last query that the server resolved, or a probe if there was none.
 */
#ifndef KITH_DAEMON_DNS_UPSTREAM_H
#define KITH_DAEMON_DNS_UPSTREAM_H

#include "daemon/net/dns_exchange.h"
#include "daemon/runtime/host.h"
#include "front/dns/dns_forward.h"

#include <ev.h>

enum { KITH_DNS_MARK_LEN = 12 };

enum kith_dns_health {
	KITH_DNS_HEALTHY,
	KITH_DNS_LOOPING,
	KITH_DNS_REFUSING, /* refused a client's query, and then the control query */
	KITH_DNS_SILENT,   /* answered nothing while a ping was under way */
	KITH_DNS_CUT_OFF   /* answers pings, but was overtaken and has missed every probe since */
};

struct kith_dns_upstream {
	struct kith_host *host; /* borrowed */
	struct kith_addr addr;
	enum kith_dns_health health;
	char problem[160];			/* describes any health but HEALTHY */
	char mark[KITH_DNS_MARK_LEN + 1];	/* random; begins the name of each probe */
	struct kith_dns_exchange *probe, *ping; /* owned; NULL between probes */
	struct kith_dns_name suspect; /* the last probe was below this name; len 0: below none */
	bool has_returned;	      /* the last probe */
	bool has_answered;	      /* any query since the last ping began */
	bool is_overtaken;	      /* the last probe tests the uplink */
	kith_us next_uplink_test_at;
	kith_us next_probe_at; /* limits the probes for failed queries */
	ev_timer retry;

	struct kith_dns_exchange *control; /* owned, or NULL */
	uint8_t control_query[KITH_DNS_UPSTREAM_MAX];
	size_t control_len;
	kith_us next_control_at;
};

/* Sends the first probe. */
void kith_dns_upstream_start(struct kith_dns_upstream *u, struct kith_host *host,
			     struct kith_addr addr);
void kith_dns_upstream_stop(struct kith_dns_upstream *u);
/* Records the server's reply to a client's query, even an error. */
void kith_dns_upstream_answered(struct kith_dns_upstream *u, struct kith_bytes query,
				struct kith_bytes reply);
/* Returns true if the server is known to send queries in this query's domain back. */
bool kith_dns_upstream_loops(const struct kith_dns_upstream *u, struct kith_bytes query);
/* Tests whether the server is dead or sends this query back. */
void kith_dns_upstream_suspect(struct kith_dns_upstream *u, struct kith_bytes query);
/* Tests the server's uplink, after a later server has answered a query in its place. */
void kith_dns_upstream_overtaken(struct kith_dns_upstream *u);
/* Returns true, and marks the server as looping, if a client's query is one of its probes. */
bool kith_dns_upstream_catch(struct kith_dns_upstream *u, struct kith_bytes query);

#endif
