/* SPDX-License-Identifier: ISC */
#include "daemon/net/dns_upstream.h"
#include "base/addr.h"
#include "base/bytes.h"
#include "base/text.h"
#include "base/time.h"
#include "directory/directory.h"
#include "host/clock.h"
#include "front/dns/dns_forward.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

static const double probe_timeout_s = 5., retry_silent_s = 1., retry_other_s = 5.;

static const char *const symptoms[] = {
	[KITH_DNS_LOOPING] = "sends queries back to kithd",
	[KITH_DNS_REFUSING] = "refuses this host's queries",
	[KITH_DNS_SILENT] = "does not answer",
	[KITH_DNS_CUT_OFF] = "does not answer for outside names",
};

static void set_health(struct kith_dns_upstream *u, enum kith_dns_health health)
{
	const double retry_s = health == KITH_DNS_SILENT ? retry_silent_s : retry_other_s;
	char addr[KITH_ADDR_TEXT_MAX];

	if (health == u->health)
		return;
	u->health = health;
	u->retry.repeat = health == KITH_DNS_HEALTHY ? 0. : retry_s;
	ev_timer_again(u->host->loop, &u->retry);
	if (health < KITH_DNS_LOOPING)
		return;
	(void)snprintf(u->problem, sizeof(u->problem), "the server %s in dns.forward %s",
		       kith_addr_print(&u->addr, addr, sizeof(addr)), symptoms[health]);
	kith_log(u->host->log, DNS_FORWARD_FAILED, kith_f_text("why", u->problem));
}

static struct kith_dns_exchange *send_query(struct kith_dns_upstream *u, struct kith_bytes query,
					    void (*on_done)(void *ctx, uint8_t *answer, size_t len))
{
	const struct kith_dns_request request = {.query = query,
						 .server = u->addr,
						 .timeout_s = probe_timeout_s,
						 .on_done = on_done,
						 .ctx = u};

	return kith_dns_exchange_start(u->host->loop, &request);
}

static void mark_alive(struct kith_dns_upstream *u)
{
	u->has_answered = true;
	if (u->health == KITH_DNS_SILENT)
		set_health(u, KITH_DNS_HEALTHY);
}

static void on_pinged(void *ctx, uint8_t *answer, size_t)
{
	struct kith_dns_upstream *u = ctx;

	if (answer != NULL)
		mark_alive(u);
	else if (!u->has_answered && !u->has_returned)
		set_health(u, KITH_DNS_SILENT);
	kith_dns_exchange_free(&u->ping);
}

static void on_probed(void *ctx, uint8_t *answer, size_t)
{
	struct kith_dns_upstream *u = ctx;

	u->has_answered |= answer != NULL;
	u->is_overtaken &= answer == NULL;
	if (!u->has_returned && u->has_answered && u->health != KITH_DNS_REFUSING)
		set_health(u, u->is_overtaken ? KITH_DNS_CUT_OFF : KITH_DNS_HEALTHY);
	u->is_overtaken = u->health == KITH_DNS_CUT_OFF;
	kith_dns_exchange_free(&u->probe);
}

static void write_random(char text[KITH_DNS_MARK_LEN + 1])
{
	uint8_t bytes[KITH_DNS_MARK_LEN / 2];

	kith_clock_entropy(bytes, sizeof(bytes));
	kith_hex_write(bytes, sizeof(bytes), text);
}

/* The name is MARK.RANDOM[.suspect]. Local resolvers forward it, unlike a name in test or invalid. */
static void probe(struct kith_dns_upstream *u, const struct kith_dns_name *suspect)
{
	uint8_t query[KITH_DNS_UPSTREAM_MAX];
	char fresh[KITH_DNS_MARK_LEN + 1];
	struct kith_dns_name name = {.len = 0};

	if (u->ping == NULL) {
		u->has_answered = false;
		u->ping = send_query(u, kith_dns_upstream_ping(query), on_pinged);
	}
	if (u->probe != NULL)
		return;
	if (u->health != KITH_DNS_LOOPING) /* only the same name can show that a loop has ended */
		u->suspect = *suspect;
	write_random(fresh);
	if (!kith_dns_name_label(&name, kith_bytes_of(u->mark)) ||
	    !kith_dns_name_label(&name, kith_bytes_of(fresh)) ||
	    !kith_dns_name_end(&name, u->suspect.len > 0 ? &u->suspect : NULL))
		return;
	u->has_returned = false;
	if (u->control_len == 0)
		u->control_len = kith_dns_upstream_probe(u->control_query, &name).len;
	u->probe = send_query(u, kith_dns_upstream_probe(query, &name), on_probed);
}

static void on_control(void *ctx, uint8_t *answer, size_t len)
{
	struct kith_dns_upstream *u = ctx;
	const bool is_refused = kith_dns_upstream_is_refusal((struct kith_bytes){answer, len});

	if (answer != NULL && u->health != KITH_DNS_LOOPING)
		set_health(u, is_refused ? KITH_DNS_REFUSING : KITH_DNS_HEALTHY);
	kith_dns_exchange_free(&u->control);
}

static void send_control(struct kith_dns_upstream *u)
{
	if (u->control != NULL || kith_clock_now() < u->next_control_at)
		return;
	u->next_control_at = kith_clock_now() + KITH_SECOND;
	u->control =
		send_query(u, (struct kith_bytes){u->control_query, u->control_len}, on_control);
}

static void on_retry(struct ev_loop *, ev_timer *timer, int)
{
	struct kith_dns_upstream *u = timer->data;

	probe(u, &(struct kith_dns_name){.len = 0});
	if (u->health == KITH_DNS_REFUSING)
		send_control(u);
}

void kith_dns_upstream_answered(struct kith_dns_upstream *u, struct kith_bytes query,
				struct kith_bytes reply)
{
	mark_alive(u);
	if (u->health == KITH_DNS_HEALTHY && kith_dns_upstream_is_refusal(reply))
		send_control(u);
	if (kith_dns_upstream_result(reply) == KITH_DNS_FAILURE)
		return;
	kith_dns_exchange_free(&u->control);
	memcpy(u->control_query, query.p, query.len);
	u->control_len = query.len;
	if (u->health == KITH_DNS_REFUSING)
		set_health(u, KITH_DNS_HEALTHY);
}

bool kith_dns_upstream_loops(const struct kith_dns_upstream *u, struct kith_bytes query)
{
	const struct kith_dns_name name = kith_dns_upstream_name(query);

	return u->health == KITH_DNS_LOOPING &&
	       (u->suspect.len == 0 ||
		kith_fold_compare(kith_dns_name_suffix(&name, 2),
				  kith_dns_name_suffix(&u->suspect, 2)) == 0);
}

void kith_dns_upstream_suspect(struct kith_dns_upstream *u, struct kith_bytes query)
{
	const struct kith_dns_name name = kith_dns_upstream_name(query);

	if (u->health >= KITH_DNS_LOOPING || kith_clock_now() < u->next_probe_at)
		return;
	u->next_probe_at = kith_clock_now() + KITH_SECOND;
	probe(u, &name);
}

void kith_dns_upstream_overtaken(struct kith_dns_upstream *u)
{
	if (u->health != KITH_DNS_HEALTHY || u->is_overtaken ||
	    kith_clock_now() < u->next_uplink_test_at)
		return;
	u->next_uplink_test_at = kith_clock_now() + KITH_SECOND;
	u->is_overtaken = true;
	kith_dns_exchange_free(&u->probe); /* one dead domain would explain its failure */
	probe(u, &(struct kith_dns_name){.len = 0});
}

bool kith_dns_upstream_catch(struct kith_dns_upstream *u, struct kith_bytes query)
{
	const struct kith_dns_name name = kith_dns_upstream_name(query);

	if (name.b[0] != KITH_DNS_MARK_LEN ||
	    strncasecmp((const char *)name.b + 1, u->mark, KITH_DNS_MARK_LEN) != 0)
		return false;
	u->has_returned = true;
	set_health(u, KITH_DNS_LOOPING);
	return true;
}

void kith_dns_upstream_start(struct kith_dns_upstream *u, struct kith_host *host,
			     struct kith_addr addr)
{
	*u = (struct kith_dns_upstream){.host = host, .addr = addr};
	write_random(u->mark);
	ev_init(&u->retry, on_retry);
	u->retry.data = u;
	on_retry(host->loop, &u->retry, 0);
}

void kith_dns_upstream_stop(struct kith_dns_upstream *u)
{
	kith_dns_exchange_free(&u->probe);
	kith_dns_exchange_free(&u->ping);
	kith_dns_exchange_free(&u->control);
	ev_timer_stop(u->host->loop, &u->retry);
}
