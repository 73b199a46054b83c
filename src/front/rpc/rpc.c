/* SPDX-License-Identifier: ISC */
#include "front/rpc/rpc.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/refusals.h"
#include "base/time.h"
#include "api/broadcast/queries.h"
#include "api/broadcast/respond.h"
#include "api/broadcast/user_events.h"
#include "api/calls/app.h"
#include "api/calls/watch.h"
#include "front/rpc/dispatch.h"
#include "front/serf/stream.h"

#include <stdio.h>

enum { IN_SLACK = 64 << 10 }; /* what a host may read in one go past the end of a body */

struct kith_rpc {
	struct kith_app *app; /* borrowed */
	struct kith_conns conns;
	struct kith_broadcaster broadcasts;
	struct kith_serf serf;
	bool is_crowded; /* the last connection came from the last quarter of a limit */
	uint32_t shares; /* see KITH_CONNS_SHARE_FDS */
	char refusal[200];
};

static struct kith_rpc_conn *whole(struct kith_conn *c)
{
	return KITH_CONTAINER(c, struct kith_rpc_conn, conn);
}

/* --- life ------------------------------------------------------------------------------------ */

int kith_rpc_new(struct kith_rpc **out, struct kith_app *app)
{
	struct kith_rpc *s = kith_mem_new(&app->host.alloc, 1, sizeof(*s));

	if (s == NULL)
		return KITH_ENOMEM;
	s->app = s->broadcasts.app = s->serf.app = app;
	s->broadcasts.conns = s->serf.conns = &s->conns;
	s->conns.broadcasts = &s->broadcasts;
	s->shares = 1;
	s->conns.serf = &s->serf;
	kith_list_init(&s->conns.all);
	kith_list_init(&s->conns.ready);
	kith_list_init(&s->conns.stalled);
	*out = s;
	return 0;
}

void kith_rpc_free(struct kith_rpc **out)
{
	struct kith_rpc *s = *out;

	if (s == NULL)
		return;
	while (!kith_list_is_empty(&s->conns.all))
		kith_rpc_close(&(struct kith_rpc_conn *){whole(kith_conn_next(&s->conns, NULL))},
			       s->app->t);
	kith_queries_fini(&s->broadcasts);
	kith_respond_fini(&s->broadcasts);
	kith_serf_fini(&s->serf);
	kith_mem_free(&s->app->host.alloc, s);
	*out = NULL;
}

void kith_rpc_set_descriptors(struct kith_rpc *s, uint32_t limit)
{
	const uint32_t shares = limit / KITH_CONNS_SHARE_FDS;

	s->shares = shares < 1 ? 1 : shares > KITH_CONNS_SHARES_MAX ? KITH_CONNS_SHARES_MAX : shares;
}

const char *kith_rpc_refusal(const struct kith_rpc *s)
{
	return s->refusal[0] != '\0' ? s->refusal : "kithd is out of memory; retry later";
}

static bool is_below(struct kith_rpc *s, uint32_t count, uint32_t limit, const char *scope, bool can_grow)
{
	s->refusal[0] = '\0';
	if (count >= limit)
		snprintf(s->refusal, sizeof(s->refusal),
			 KITH_REFUSAL_LIMIT " %u connections %s; close idle clients%s", limit,
			 scope, can_grow ? ", or raise kithd's limit of open files to 16384" : "");
	s->is_crowded |= 4 * count >= 3 * limit;
	return count < limit;
}

static bool has_room(struct kith_rpc *s, enum kith_rpc_kind kind, enum kith_access access,
		     uint32_t uid)
{
	const bool is_scaled = access != KITH_ACCESS_NONE;
	const bool can_grow = is_scaled && s->shares < KITH_CONNS_SHARES_MAX;
	const uint32_t shares = is_scaled ? s->shares : 1;
	uint32_t all = 0, own = 0, others = 0;

	s->is_crowded = false;
	for (const struct kith_conn *c = NULL; (c = kith_conn_next(&s->conns, c)) != NULL;) {
		all += c->request.access == access;
		own += c->request.access == access && c->request.caller.uid == uid;
		others += !c->request.caller.has_uid;
	}
	if (access != KITH_ACCESS_FULL)
		return is_below(s, own, shares * KITH_APP_USER_CONNS_MAX, "for one user", can_grow) &&
		       is_below(s, all, shares * KITH_APP_CONNS_MAX, "for applications", can_grow);
	return is_below(s, all, KITH_RPC_CONNS_MAX + shares * KITH_RPC_CONNS_CONTROL, "with full access",
			can_grow) &&
	       (kind == KITH_RPC_UNIX || is_below(s, others, KITH_RPC_CONNS_MAX, "over TCP", false));
}

static struct kith_rpc_conn *open_conn(struct kith_rpc *s, struct kith_rpc_time t,
				       enum kith_rpc_kind kind, bool is_admitted, void *user)
{
	const struct kith_rpc_host *host = &s->app->host;
	const bool is_keyed = host->auth_key != NULL && host->auth_key[0] != '\0';
	struct kith_rpc_conn *c = NULL;

	s->app->t = t;
	if (is_admitted)
		c = kith_mem_new(&host->alloc, 1, sizeof(*c));
	if (c == NULL || (c->tree = kith_tree_new(&host->alloc)) == NULL) {
		kith_mem_free(&host->alloc, c);
		s->app->counters.connections_refused++;
		return NULL;
	}
	c->conn.conns = &s->conns;
	c->conn.is_reserve = s->is_crowded;
	c->conn.request = (struct kith_request){
		.s = s->app, .c = &c->conn,
		.denial = kind == KITH_RPC_UNIX_LOOKING ? "this user has read-only access" : NULL,
		.denial_hint = "run as root or as a member of the control group",
		.has_credential = kind == KITH_RPC_UNIX || (kind == KITH_RPC_TCP && is_keyed),
		.may_broadcast = kind != KITH_RPC_TCP || host->is_loopback_trusted || is_keyed};
	c->user = user;
	c->is_anonymous = kind == KITH_RPC_TCP && !is_keyed && !host->is_loopback_trusted;
	c->has_key = kind != KITH_RPC_TCP || !is_keyed;
	kith_buf_init(&c->in, &host->alloc, KITH_RPC_HEADER_MAX + KITH_RPC_BODY_MAX + IN_SLACK);
	kith_buf_init(&c->conn.out, &host->alloc, KITH_RPC_OUT_MAX);
	kith_rpc_expect(c, false);
	kith_list_append(&s->conns.all, &c->conn.in_conns);
	s->app->counters.connections++;
	s->app->counters.connections_opened++;
	return c;
}

struct kith_rpc_conn *kith_rpc_open(struct kith_rpc *s, struct kith_rpc_time t,
				    enum kith_rpc_kind kind, void *user)
{
	return open_conn(s, t, kind, has_room(s, kind, KITH_ACCESS_FULL, 0), user);
}

struct kith_rpc_conn *kith_rpc_open_limited(struct kith_rpc *s, struct kith_rpc_time t,
					    enum kith_access access, uint32_t uid, void *user)
{
	struct kith_rpc_conn *c =
		open_conn(s, t, KITH_RPC_UNIX, has_room(s, KITH_RPC_UNIX, access, uid), user);

	KITH_ASSERT(access != KITH_ACCESS_FULL);
	if (c != NULL) {
		c->conn.request.access = access;
		c->conn.request.caller = (struct kith_rpc_caller){.has_uid = true, .uid = uid};
	}
	return c;
}

void kith_rpc_close(struct kith_rpc_conn **out, struct kith_rpc_time t)
{
	struct kith_rpc_conn *c = *out;

	if (c == NULL)
		return;
	c->conn.request.s->t = t;
	c->conn.request.s->counters.connections--;
	kith_queries_detach(&c->conn);
	kith_watcher_free(&c->conn);
	kith_conn_fini(&c->conn);
	kith_tree_free(&c->tree);
	kith_buf_fini(&c->in);
	kith_mem_free(&c->conn.request.s->host.alloc, c);
	*out = NULL;
}

void kith_rpc_set_caller(struct kith_rpc_conn *c, struct kith_rpc_caller caller)
{
	c->conn.request.caller = caller;
}

void *kith_rpc_user(const struct kith_rpc_conn *c)
{
	return c->user;
}

/* --- output ---------------------------------------------------------------------------------- */

struct kith_rpc_conn *kith_rpc_ready(struct kith_rpc *s)
{
	struct kith_link *first;

	kith_watchers_push(s->app, &s->conns);
	first = s->conns.ready.next;
	if (kith_list_is_empty(&s->conns.ready))
		return NULL;
	kith_list_remove(first);
	return KITH_CONTAINER(first, struct kith_rpc_conn, conn.in_ready);
}

size_t kith_rpc_output(const struct kith_rpc_conn *c, const uint8_t **p)
{
	const bool is_held = c->conn.request.retry.stage == KITH_RETRY_STORING_RESULT;
	const size_t len = is_held ? 0 : c->conn.out.len - c->conn.out_head;

	*p = len > 0 ? c->conn.out.p + c->conn.out_head : NULL;
	return len;
}

void kith_rpc_consume(struct kith_rpc_conn *c, struct kith_rpc_time t, size_t len)
{
	c->conn.request.s->t = t;
	kith_conn_consume(&c->conn, len);
}

bool kith_rpc_is_closed(const struct kith_rpc_conn *c)
{
	return c->conn.is_closed;
}

bool kith_rpc_is_idle(const struct kith_rpc *s)
{
	for (struct kith_conn *c = NULL; (c = kith_conn_next(&s->conns, c)) != NULL;)
		/* Serf's client calls a leave failed when the end comes with the answer. */
		if (c->out.len > c->out_head ||
		    (c->has_asked_to_leave && !whole(c)->has_eof && !c->is_closed))
			return false;
	return kith_app_is_idle(s->app);
}

/* --- news ------------------------------------------------------------------------------------ */

void kith_rpc_event(struct kith_rpc *s, struct kith_rpc_time t, const struct kith_event *e)
{
	s->app->t = t;
	if (e->kind <= KITH_EVENT_REAPED && !kith_forced_hides(&s->serf, e))
		kith_stream_event(&s->serf, e);
}

void kith_rpc_forgetting(struct kith_rpc *s, const struct kith_broadcast *e, const struct kith_member *m)
{
	kith_forced_event_in(&s->serf, e, m);
}

void kith_rpc_log(struct kith_rpc *s, struct kith_rpc_time t, enum kith_rpc_level level,
		  const char *text)
{
	KITH_ASSERT(level < KITH_RPC_LEVEL_COUNT);
	s->app->t = t;
	kith_monitor_log(&s->serf, level, t.unix_ms, text);
}

bool kith_rpc_wants_debug(const struct kith_rpc *s)
{
	if (s->conns.monitor_count == 0)
		return false;
	for (const struct kith_conn *c = NULL; (c = kith_conn_next(&s->conns, c)) != NULL;)
		for (uint32_t i = 0; i < c->sub_count; i++)
			if (c->subs[i].is_monitor && c->subs[i].mask <= KITH_RPC_DEBUG)
				return true;
	return false;
}

/* --- time ------------------------------------------------------------------------------------ */

void kith_rpc_tick(struct kith_rpc *s, struct kith_rpc_time t)
{
	s->app->t = t;
	kith_stream_tick(&s->serf);
	kith_user_events_tick(&s->broadcasts);
	kith_follow_tick(&s->broadcasts);
	kith_respond_tick(&s->broadcasts);
	kith_queries_tick(&s->broadcasts);
	/* A callback of the host may close no connection, so the walk need not fear for its next one. */
	for (struct kith_link *at = s->conns.stalled.next, *next; at != &s->conns.stalled; at = next) {
		next = at->next;
		kith_rpc_resume(whole(KITH_CONTAINER(at, struct kith_conn, in_stalled)), t);
	}
}

kith_us kith_rpc_deadline(const struct kith_rpc *s)
{
	kith_us at = kith_us_min(kith_stream_deadline(&s->serf), kith_follow_deadline(&s->broadcasts));

	return kith_us_min(at, kith_queries_deadline(&s->broadcasts));
}
