/* SPDX-License-Identifier: ISC */
#include "daemon/limits.h"
#include "daemon/daemon.h"
#include "host/clock.h"
#include "api/state/problems.h"

static const kith_us span_us = 60 * KITH_SECOND;

/* Columns: the counter as kith stats names it, the cause, the cure. */
#define WATCHED(X)                                                                                 \
	X(limits.descriptors,                                                                      \
	  "new connections wait: kithd is short of file descriptors or memory",                    \
	  "close idle clients, or raise LimitNOFILE and restart kithd")                            \
	X(limits.http_connections, "HTTP connections are refused: kithd has too many",             \
	  "close idle clients; below 8,192 connections, raise LimitNOFILE and restart kithd")      \
	X(limits.http_host_connections, "HTTP connections are refused: one remote host has 200",   \
	  "find it with ss -tn; use fewer connections there, or a kithd on that host")             \
	X(limits.http_user_connections, "HTTP connections are refused: one user has too many",     \
	  "find it with ss -xp; below 1,024 connections, raise LimitNOFILE and restart kithd")     \
	X(limits.http_unread, "HTTP clients are cut off: their unread answers exceed 64 MiB",      \
	  "find them by the send queue in ss -tx, and make them read or close")                    \
	X(limits.dns_host_names, "DNS omits addresses: over 256 external host names are in use",   \
	  "register some of those services by address")                                            \
	X(rpc.connections_refused, "RPC connections are refused: too many in all, or of one user", \
	  "find the clients with ss -xtp, and close idle ones")                                    \
	X(dns.limited, "DNS clients are sent to TCP: a remote host exceeds dns.rate",              \
	  "raise dns.rate, then: kith reload")                                                     \
	X(dns.forward_limited, "forwarded DNS queries fail: too many wait for an answer",          \
	  "test the servers of dns.forward with dig, or slow down the busiest client")             \
	X(drops.services_full, "services of other hosts are dropped: the catalogue is full",       \
	  "deregister unused services; kith-services(5) has the limits")                           \
	X(drops.revocations_full,                                                                  \
	  "revocations or delegations are dropped: an authority is at its quota",                  \
	  "kith authority list; retire unused authorities, or replace that one")

static const struct {
	const char *counter, *cause, *cure;
} rows[] = {
#define X(counter, cause, cure) {#counter, cause, cure},
	WATCHED(X)
#undef X
};
static_assert(sizeof(rows) / sizeof(*rows) == KITH_LIMITS_WATCHED, "each row needs a watch");

static void watch(struct kith_daemon *d, size_t row, uint64_t count)
{
	struct kith_limit_watch *w = &d->limit_watches[row];
	kith_us now;

	if (count == w->logged)
		return;
	now = kith_clock_now();
	if (count != w->seen)
		w->shown_until = now + span_us;
	w->seen = count;
	if (now < w->quiet_until)
		return;
	kith_log(d->host.log, LIMIT_REACHED, kith_f_text("counter", rows[row].counter),
		 kith_f_number("total", (int64_t)count), kith_f_text("why", rows[row].cause),
		 kith_f_text("cure", rows[row].cure));
	w->logged = count;
	w->quiet_until = now + span_us;
}

void kith_limits_turn(struct kith_daemon *d)
{
	const struct kith_dns_counters *dns = kith_dns_counted(d->dns);
	struct {
		struct kith_limit_counters limits;
		struct kith_rpc_counters rpc;
		struct kith_dns_counters dns;
		struct {
			uint64_t services_full, revocations_full;
		} drops;
	} all = {.limits = d->host.limits, .rpc = d->app.counters};
	struct kith_stats stats;
	size_t row = 0;

	if (dns != NULL)
		all.dns = *dns;
	kith_node_stats(d->host.node, &stats);
	all.drops.services_full = stats.drops.services_full;
	all.drops.revocations_full = stats.drops.revocations_full;
#define X(counter, cause, cure) watch(d, row++, all.counter);
	WATCHED(X)
#undef X
}

void kith_limits_problems(const struct kith_daemon *d, struct kith_condition *s)
{
	for (size_t row = 0; row < KITH_LIMITS_WATCHED; row++)
		if (kith_clock_now() < d->limit_watches[row].shown_until)
			kith_problem(s, KITH_PROBLEM(LIMIT_REACHED, .hint = rows[row].cure), "%s",
				     rows[row].cause);
}
