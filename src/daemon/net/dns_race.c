/* SPDX-License-Identifier: ISC */
#include "daemon/net/dns_race.h"
#include "base/addr.h"

static const double tick_s = .2;

enum {
	NEXT_SERVER_TICKS = 4,
	SHORT_PATIENCE_TICKS = 8, /* over one repeat, and under glibc's two tries of a second */
	PATIENCE_TICKS = 24,	  /* glibc and musl wait five seconds */
	END_TICKS = 2 * PATIENCE_TICKS /* glibc asks twice */
};

static struct kith_dns_upstream *server_of(const struct kith_dns_attempt *a)
{
	struct kith_dns_servers *servers = a->race->servers;

	for (size_t i = 0; i < servers->count; i++)
		if (kith_addr_eq(&servers->all[i].addr, &a->server))
			return &servers->all[i];
	return NULL;
}

static bool is_silent(const struct kith_dns_attempt *a)
{
	const struct kith_dns_upstream *u = server_of(a);

	return u != NULL && u->health == KITH_DNS_SILENT;
}

/* A silent server gets no early repeats: they would only add to its load. */
static void share(const struct kith_dns_attempt *a)
{
	if (a->is_open && !is_silent(a))
		kith_dns_exchange_share(a->exchange, a->race->queries);
}

/* Returns the ticks for which an open attempt holds back a later server's result. For
 * KITH_DNS_FAILURE, which is no result, it holds back the query to the next server. */
static unsigned lead_ticks(const struct kith_dns_attempt *a, enum kith_dns_result later)
{
	const struct kith_dns_upstream *u = server_of(a);

	if (is_silent(a)) /* the server may just have returned */
		return later == KITH_DNS_DENIAL ? 1 : 0;
	if (u != NULL && u->health == KITH_DNS_CUT_OFF)
		return later == KITH_DNS_DENIAL ? SHORT_PATIENCE_TICKS : 1;
	return later == KITH_DNS_FAILURE ? NEXT_SERVER_TICKS : PATIENCE_TICKS;
}

static void on_done(void *ctx, uint8_t *answer, size_t len);

static void ask(struct kith_dns_attempt *a)
{
	const struct kith_dns_request request = {.query = a->race->query,
						 .server = a->server,
						 .is_tcp = a->race->is_tcp,
						 .timeout_s = END_TICKS * tick_s,
						 .repeat_sockets =
							 &a->race->servers->repeat_sockets,
						 .on_done = on_done,
						 .ctx = a};

	kith_dns_exchange_free(&a->exchange);
	a->answer = NULL;
	a->len = 0;
	a->exchange = kith_dns_exchange_start(a->race->loop, &request);
	a->is_asked = true;
	a->is_open = a->exchange != NULL;
}

static void ask_due_servers(struct kith_dns_race *r)
{
	for (struct kith_dns_attempt *a = r->attempts; a < r->attempts + r->count; a++) {
		if (!a->is_asked) {
			ask(a);
			share(a);
		}
		if (a->result != KITH_DNS_FAILURE ||
		    (a->is_open && a->ticks < lead_ticks(a, KITH_DNS_FAILURE)))
			return;
	}
}

static bool must_hold(const struct kith_dns_race *r, const struct kith_dns_attempt *answered)
{
	const bool is_denial = answered->result == KITH_DNS_DENIAL;

	for (const struct kith_dns_attempt *a = r->attempts; a < answered; a++)
		if (a->is_open && r->ticks < lead_ticks(a, answered->result))
			return is_denial || r->ticks < SHORT_PATIENCE_TICKS;
	return false;
}

/* Returns the attempt that ends the race, or NULL. If all fail, that is the first error answer. */
static const struct kith_dns_attempt *winner(const struct kith_dns_race *r)
{
	const struct kith_dns_attempt *failed = r->attempts;
	bool is_open = false;

	for (const struct kith_dns_attempt *a = r->attempts; a < r->attempts + r->count; a++) {
		if (a->result != KITH_DNS_FAILURE)
			return must_hold(r, a) ? NULL : a;
		/* A silent server must not delay every error answer of a working one. */
		is_open |= a->is_open && (!is_silent(a) || a->ticks < NEXT_SERVER_TICKS);
		if (failed->answer == NULL && (a->answer != NULL || a->is_open))
			failed = a;
	}
	return (is_open || failed->is_open) && r->ticks < END_TICKS ? NULL : failed;
}

/* Returns false if the race is over, and may have been freed. */
static bool advance(struct kith_dns_race *r)
{
	const struct kith_dns_attempt *a;

	ask_due_servers(r);
	a = winner(r);
	if (a == NULL)
		return true;
	for (const struct kith_dns_attempt *late = r->attempts; late < a; late++)
		if (late->is_open && a->result != KITH_DNS_FAILURE && server_of(late) != NULL)
			kith_dns_upstream_overtaken(server_of(late));
	r->on_result(r, a->answer, a->len, true);
	return false;
}

static void on_done(void *ctx, uint8_t *answer, size_t len)
{
	struct kith_dns_attempt *a = ctx;
	struct kith_dns_upstream *u = server_of(a);

	a->is_open = false;
	a->answer = answer;
	a->len = len;
	a->result = kith_dns_upstream_result((struct kith_bytes){answer, len});
	if (u != NULL && answer != NULL)
		kith_dns_upstream_answered(u, a->race->query, (struct kith_bytes){answer, len});
	else if (u != NULL)
		kith_dns_upstream_suspect(u, a->race->query);
	(void)advance(a->race);
}

static void on_tick(struct ev_loop *, ev_timer *timer, int)
{
	struct kith_dns_race *r = timer->data;

	r->ticks++;
	for (struct kith_dns_attempt *a = r->attempts; a < r->attempts + r->count; a++) {
		a->ticks += a->is_asked;
		if (a->is_open && a->ticks == NEXT_SERVER_TICKS && server_of(a) != NULL)
			kith_dns_upstream_suspect(server_of(a), r->query);
	}
	if (advance(r) && r->ticks == PATIENCE_TICKS)
		r->on_result(r, NULL, 0, false);
}

static void add_servers(struct kith_dns_race *r, bool loop_everything)
{
	for (size_t i = 0; i < r->servers->count; i++) {
		const struct kith_dns_upstream *u = &r->servers->all[i];

		if ((u->health == KITH_DNS_LOOPING && u->suspect.len == 0) == loop_everything)
			r->attempts[r->count++] =
				(struct kith_dns_attempt){.race = r, .server = u->addr};
	}
}

void kith_dns_race_start(struct kith_dns_race *r)
{
	r->queries = 1;
	add_servers(r, false);
	add_servers(r, true);
	ask_due_servers(r);
	ev_timer_init(&r->tick, on_tick, tick_s, tick_s);
	ev_set_priority(&r->tick, EV_MINPRI);
	r->tick.data = r;
	ev_timer_start(r->loop, &r->tick);
}

void kith_dns_race_stop(struct kith_dns_race *r)
{
	ev_timer_stop(r->loop, &r->tick);
	for (size_t i = 0; i < r->count; i++)
		kith_dns_exchange_free(&r->attempts[i].exchange);
}

void kith_dns_race_join(struct kith_dns_race *r)
{
	r->queries++;
	for (struct kith_dns_attempt *a = r->attempts; a < r->attempts + r->count; a++) {
		share(a);
		if (!a->is_open && a->result == KITH_DNS_FAILURE && a->ticks >= NEXT_SERVER_TICKS)
			ask(a);
	}
}

bool kith_dns_race_is_looping(const struct kith_dns_race *r)
{
	for (const struct kith_dns_attempt *a = r->attempts; a < r->attempts + r->count; a++)
		if (a->is_open && server_of(a) != NULL &&
		    kith_dns_upstream_loops(server_of(a), r->query))
			return true;
	return false;
}
