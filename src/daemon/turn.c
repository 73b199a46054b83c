/* SPDX-License-Identifier: ISC */
#include "daemon/daemon.h"
#include "base/histogram.h"
#include "base/time.h"
#include "daemon/net/handover.h"
#include "host/clock.h"
#include "query/state/isolation.h"
#include "query/state/members.h"
#include <string.h>

static void on_trace(struct kith_daemon *d, const struct kith_out *out)
{
	char text[512];
	size_t len = out->len < sizeof text ? out->len : sizeof text - 1;

	if (!kith_log_wants(d->host.log, KITH_LOG_DEBUG))
		return;
	memcpy(text, out->data, len);
	text[len] = '\0';
	kith_log(d->host.log, TRACE, kith_f_text("what", text));
}

static void on_node_event(struct kith_daemon *d, const struct kith_event *e)
{
	if (e->kind == KITH_EVENT_ISOLATED || e->kind == KITH_EVENT_REJOINED)
		return; /* update_isolation() decides */
	kith_events_log(d, e);
	kith_rpc_event(d->rpc, kith_control_time(), e);
	kith_app_event(&d->app, kith_control_time(), e);
	if (kith_events_is_own(&d->host, e))
		kith_directory_expire(&d->directory);
	kith_netwatch_event(d->host.netwatch, e);
	if (e->kind == KITH_EVENT_SERVICE && kith_events_is_own(&d->host, e))
		kith_netwatch_touch(d->host.netwatch); /* its address may decide the choice */
	if (e->kind == KITH_EVENT_LEAVE_DONE)
		kith_stop_left(d);
	else if (e->kind == KITH_EVENT_REVOKED && kith_events_is_own(&d->host, e))
		kith_stop_revoked(d);
	else if (e->kind == KITH_EVENT_DUPLICATE) /* the state directory may be a backup */
		kith_node_service_retract_all(d->host.node, kith_clock_now());
	else if (e->kind == KITH_EVENT_RENEWED)
		kith_keep_certificate(d);
	else if (kith_snapshot_is_affected(&d->snapshot, e))
		kith_keep_changed(d);
}

/* What the node lends is good until the next call on it: each thing is copied away or done. */
static void drain_node(struct kith_daemon *d)
{
	struct kith_out out;

	while (kith_node_next(d->host.node, &out)) {
		switch (out.kind) {
		case KITH_OUT_DATAGRAM:
		case KITH_OUT_CONNECT:
		case KITH_OUT_STREAM_DATA:
		case KITH_OUT_STREAM_CLOSE:
			kith_transport_output(&d->transport, &out);
			break;
		case KITH_OUT_PERSIST:
			kith_keep_epoch(d, out.epoch, out.token);
			break;
		case KITH_OUT_EVENT:
			on_node_event(d, &out.event);
			break;
		case KITH_OUT_TRACE:
			on_trace(d, &out);
			break;
		}
	}
	kith_keep_trust(d);
}

/* Seeds of a former cluster may refuse a new first host, but that host is a seed itself. */
static bool is_refused_newcomer(const struct kith_node *node)
{
	bool is_refused = false;
	struct kith_seed seed;

	for (uint32_t cursor = 0; kith_node_seeds(node, &cursor, &seed);) {
		if (seed.tried && seed.result == KITH_SEED_SELF)
			return false;
		is_refused |= seed.tried && (seed.result == KITH_SEED_CLOSED ||
					     seed.result == KITH_SEED_UNTRUSTED);
	}
	return is_refused;
}

/* kith init writes an identity without seeds. kith join --first leaves a mark, which is wrong if the
 * signing log was incomplete. */
static bool is_first_host(const struct kith_daemon *d)
{
	struct kith_member self;

	kith_node_self(d->host.node, &self);
	return (d->id.seed_count == 0 ||
		(kith_state_is_first(d->state.path) && !is_refused_newcomer(d->host.node))) &&
	       !kith_member_is_of_ticket(d->host.node, &self);
}

static void check_time(struct kith_daemon *d)
{
	const struct kith_rpc_time t = kith_control_time();
	const struct kith_readiness_clock clock = {.unix_s = t.unix_ms / 1000,
						   .is_trusted = d->is_clock_trusted,
						   .step_s = d->app.clock_step_s,
						   .stepped_at = d->app.clock_stepped};
	struct kith_readiness *r = &d->directory.readiness;
	const bool had_doubts = kith_readiness_doubts_view(r);

	kith_readiness_check_time(r, d->host.node, t.now, clock);
	if (had_doubts != kith_readiness_doubts_view(r))
		kith_keep_ready(d);
}

static void update_readiness(struct kith_daemon *d)
{
	struct kith_readiness_inputs in;

	if (kith_is_ready(&d->directory.readiness))
		return;
	in.is_first_host = is_first_host(d);
	in.was_expelled = d->was_expelled;
	in.has_unresolved_seed = kith_seeder_unresolved(d->seeder) != NULL;
	in.is_listed_unsigned = d->directory.local != NULL;
	if (!kith_app_update_readiness(&d->app, kith_control_time(), in))
		return;
	kith_keep_ready(d);
	kith_handover_serve(d->host.loop);
}

static void update_isolation(struct kith_daemon *d)
{
	const struct kith_rpc_time t = kith_control_time();
	struct kith_event e = {.unix_ms = t.unix_ms};

	if (!kith_isolation_update(&d->app, t))
		return;
	e.kind = d->app.is_isolated ? KITH_EVENT_ISOLATED : KITH_EVENT_REJOINED;
	kith_events_log(d, &e);
	kith_app_event(&d->app, t, &e);
}

static void set_deadline(struct kith_daemon *d, kith_us streams_due)
{
	kith_us at = kith_us_min(kith_node_deadline(d->host.node), kith_rpc_deadline(d->rpc));

	at = kith_us_min(at, kith_app_deadline(&d->app));
	at = kith_us_min(at, kith_httpd_deadline(d->http));
	at = kith_us_min(at, kith_netwatch_deadline(d->host.netwatch));
	at = kith_us_min(at, streams_due);
	ev_timer_stop(d->host.loop, &d->deadline);
	if (at == KITH_NEVER)
		return;
	d->deadline_at = at;
	ev_timer_set(&d->deadline, (double)kith_us_elapsed(kith_clock_now(), at) / 1e6, 0.);
	ev_timer_start(d->host.loop, &d->deadline);
}

/* libev calls this when all that was ready has been handled, before it sleeps. */
static void on_prepare(struct ev_loop *loop, ev_prepare *prepare, int events)
{
	struct kith_daemon *d = prepare->data;
	kith_us streams_due;

	(void)events;
	kith_log_sink_debug(d->host.log, kith_rpc_wants_debug(d->rpc));
	kith_node_trace(d->host.node, kith_log_wants(d->host.log, KITH_LOG_DEBUG));
	kith_tick_turn(d);
	kith_node_tick(d->host.node, kith_clock_now());
	kith_netwatch_tick(d->host.netwatch);
	kith_checker_turn(d->checker);
	check_time(d);
	drain_node(d); /* the history gets an event before its consequences */
	update_readiness(d);
	update_isolation(d);
	kith_app_tick(&d->app, kith_control_time());
	kith_rpc_tick(d->rpc, kith_control_time());
	kith_network_problems_turn(&d->network_problems, d->host.log, &d->app);
	drain_node(d);
	kith_switches_turn(d);
	kith_control_flush(d->control);
	kith_httpd_flush(d->http);
	drain_node(d); /* an answer that is out lets the next request in */
	kith_udp_flush(d->transport.udp);
	kith_offering_turn(d);
	kith_journal_turn(d);
	kith_name_file_turn(d);
	kith_rotation_store_turn(&d->rotation, kith_conf_text(d->conf, KITH_OPTION_CLUSTER_JOIN_FILE));
	kith_limits_turn(d);
	streams_due = kith_tcp_tick(d->transport.tcp);
	kith_stop_look(d);
	/* Deadlines are counted from now, not from when the loop woke up. */
	ev_now_update(loop);
	set_deadline(d, kith_us_min(streams_due, kith_path_tests_turn(d)));
}

/* Datagrams come first, and this comes between them and all others who are ready: the answer to a probe
 * waits for no application. */
static void on_check(struct ev_loop *loop, ev_check *check, int events)
{
	struct kith_daemon *d = check->data;

	(void)loop;
	(void)events;
	drain_node(d);
	kith_udp_flush(d->transport.udp);
}

/* Waking up is what it is for; the rest comes before the loop sleeps again. */
static void on_deadline(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct kith_daemon *d = timer->data;

	(void)loop;
	(void)events;
	kith_histogram_add(&d->lag, kith_us_elapsed(d->deadline_at, kith_clock_now()));
}

void kith_turn_start(struct kith_daemon *d)
{
	ev_init(&d->deadline, on_deadline);
	d->deadline.data = d;
	ev_prepare_init(&d->prepare, on_prepare);
	d->prepare.data = d;
	ev_prepare_start(d->host.loop, &d->prepare);
	ev_check_init(&d->check, on_check);
	ev_set_priority(&d->check, KITH_UDP_PRIORITY - 1);
	d->check.data = d;
	ev_check_start(d->host.loop, &d->check);
}

void kith_turn_stop(struct kith_daemon *d)
{
	ev_timer_stop(d->host.loop, &d->deadline);
	ev_prepare_stop(d->host.loop, &d->prepare);
	ev_check_stop(d->host.loop, &d->check);
}
