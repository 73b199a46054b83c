/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/dns_race.h: gets the answer to one query from the servers of dns.forward.
 *
 * The next server is asked when the previous one fails or is slow. Its answer is held for a while,
 * because only an earlier server may know a private name. The waits depend on that server's health:
 *
 *	earlier server   next query   records   negative answer
 *	healthy          0.8 s        1.6 s     4.8 s
 *	cut off          0.2 s        0.2 s     1.6 s
 *	silent           0            0         0.2 s
 */
#ifndef KITH_DAEMON_DNS_RACE_H
#define KITH_DAEMON_DNS_RACE_H

#include "daemon/config/options.h"
#include "daemon/net/dns_upstream.h"
#include "front/dns/dns_forward.h"

struct kith_dns_servers {
	struct kith_dns_upstream all[KITH_DNS_FORWARD_MAX];
	size_t count;
	size_t repeat_sockets; /* see struct kith_dns_request */
};

struct kith_dns_attempt {
	struct kith_dns_race *race;
	struct kith_addr server;	    /* a reload may have removed it */
	struct kith_dns_exchange *exchange; /* owned */
	bool is_asked, is_open;
	unsigned ticks; /* since it was first asked */
	enum kith_dns_result result;
	uint8_t *answer; /* in the exchange, or NULL */
	size_t len;
};

/* The caller sets the fields up to on_result, and zeroes the others. */
struct kith_dns_race {
	struct ev_loop *loop;
	struct kith_dns_servers *servers; /* borrowed, as is the query */
	struct kith_bytes query;
	bool is_tcp;
	/* Called from the loop; `answer` is writable, or NULL if there is none. A call without
	 * is_over means that clients are about to give up, and the race goes on for their retries.
	 * After a call with is_over, the caller must stop the race. */
	void (*on_result)(struct kith_dns_race *race, uint8_t *answer, size_t len, bool is_over);

	struct kith_dns_attempt attempts[KITH_DNS_FORWARD_MAX]; /* in the order of preference */
	size_t count;
	size_t queries; /* the first, and those that joined it */
	ev_timer tick;
	unsigned ticks;
};

void kith_dns_race_start(struct kith_dns_race *r);
void kith_dns_race_stop(struct kith_dns_race *r);
/* Adds an identical query. Servers that are overdue, or failed a while ago, are asked again. */
void kith_dns_race_join(struct kith_dns_race *r);
/* Returns true if the race waits for a server that is known to send this query back. */
bool kith_dns_race_is_looping(const struct kith_dns_race *r);

#endif
