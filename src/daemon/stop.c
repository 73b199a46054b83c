/* SPDX-License-Identifier: ISC */
#include "daemon/daemon.h"
#include "base/time.h"
#include "daemon/net/handover.h"
#include "program/notify.h"
#include "host/clock.h"
#include <kith/broadcast.h>
#include <signal.h>
#include <unistd.h>

/* The node says LEAVE_DONE within 3 s; what is written then has a second more to get out. */
static const double leave_patience_s = 3.5, drain_patience_s = 1., verbose_s = 300.;
static const double checking_poll_s = .005;
static const kith_us checks_wait_us = 500 * KITH_MS;

static void end(struct kith_daemon *d)
{
	const uint32_t unconfirmed = kith_node_user_events_unconfirmed(d->host.node);

	if (unconfirmed > 0 && d->stage != KITH_STAGE_ENDED)
		kith_log(d->host.log, EVENTS_UNCONFIRMED, kith_f_number("count", unconfirmed));
	d->stage = KITH_STAGE_ENDED;
	ev_break(d->host.loop, EVBREAK_ALL);
}

static void enter(struct kith_daemon *d, enum kith_stage stage, double patience_s)
{
	d->stage = stage;
	d->app.is_stopping = stage != KITH_STAGE_CHECKING;
	ev_timer_stop(d->host.loop, &d->patience);
	ev_timer_set(&d->patience, patience_s, 0.);
	ev_timer_start(d->host.loop, &d->patience);
}

static void drain(struct kith_daemon *d)
{
	enter(d, KITH_STAGE_DRAINING, drain_patience_s);
}

/* The node signs nothing after this. */
static void announce(struct kith_daemon *d)
{
	const kith_us now = kith_clock_now();
	int (*const stop)(struct kith_node *, kith_us, uint16_t) =
		kith_offers_is_shutting_down(d->offering.offers) ? kith_node_shutdown : kith_node_restart;

	kith_offers_tick(d->offering.offers, now); /* passes the last results of checks to the node */
	if ((d->back_s > 0 && stop(d->host.node, now, d->back_s) == 0) ||
	    kith_node_leave(d->host.node, now) == 0)
		enter(d, KITH_STAGE_LEAVING, leave_patience_s);
	else
		drain(d);
}

static void announce_once_checked(struct kith_daemon *d)
{
	struct kith_offers *offers = d->offering.offers;
	const kith_us waited_us = kith_clock_now() - d->stop_began;

	if (kith_checks_await_last(kith_offers_checks(offers)) && waited_us < checks_wait_us)
		enter(d, KITH_STAGE_CHECKING, checking_poll_s);
	else
		announce(d);
}

static void on_patience_over(struct ev_loop *, ev_timer *timer, int)
{
	struct kith_daemon *d = timer->data;

	if (d->stage == KITH_STAGE_CHECKING)
		announce_once_checked(d);
	else if (d->stage == KITH_STAGE_LEAVING)
		drain(d);
	else
		end(d);
}

int kith_stop_begin(struct kith_daemon *d, uint16_t back_s, const char *why)
{
	/* A restart that is not announced yet can still become a leave. */
	if (d->stage != KITH_STAGE_RUNNING && (d->stage != KITH_STAGE_CHECKING || back_s > 0))
		return KITH_ESTATE;
	kith_log(d->host.log, STOP, kith_f_text("why", why),
		 back_s > 0 ? kith_f_number("back_within_s", back_s)
			    : kith_f_text("as", "leaving"));
	kith_journal_note(d, "stopping", why);
	(void)kith_notify_try("STOPPING=1");
	kith_checker_stopping(d->checker);
	d->back_s = back_s;
	if (back_s == 0) {
		announce(d);
		return 0;
	}
	/* Peers keep the services in their answers during a restart, so check them once more. */
	d->stop_began = kith_clock_now();
	kith_offers_check_last(d->offering.offers, d->stop_began);
	announce_once_checked(d);
	return 0;
}

void kith_stop_now(struct kith_daemon *d, const char *why)
{
	kith_log(d->host.log, STOP, kith_f_text("why", why), kith_f_text("as", "silent"));
	kith_journal_note(d, "stopping", why);
	(void)kith_notify_try("STOPPING=1");
	drain(d);
}

void kith_stop_revoked(struct kith_daemon *d)
{
	d->exit_code = 78;
	kith_stop_now(d, "this host is revoked");
}

void kith_stop_left(struct kith_daemon *d)
{
	if (d->stage == KITH_STAGE_LEAVING)
		drain(d);
}

void kith_stop_look(struct kith_daemon *d)
{
	if (d->stage == KITH_STAGE_DRAINING && kith_control_is_flushed(d->control) &&
	    kith_httpd_is_flushed(d->http) &&
	    kith_tcp_is_flushed(d->transport.tcp) && kith_handover_finish(d->host.loop))
		end(d);
}

/* --- signals --------------------------------------------------------------------------------- */

static void on_end_signal(struct ev_loop *, ev_signal *signal, int)
{
	struct kith_daemon *d = signal->data;
	const kith_us grace = kith_conf_number(d->conf, KITH_OPTION_TIMING_RESTART_GRACE);

	if (d->stage == KITH_STAGE_CHECKING) { /* the second one: announce, and wait for nobody */
		announce(d);
		drain(d);
		return;
	}
	/* Half a second is no wish to leave. */
	if (kith_stop_begin(d, (uint16_t)((grace + KITH_SECOND - 1) / KITH_SECOND),
			    signal->signum == SIGINT   ? "SIGINT"
			    : signal->signum == SIGPWR ? "SIGPWR"
						       : "SIGTERM") != 0)
		end(d); /* the second one: at once */
}

/* kithd goes on, because applications may need its answers while they stop. Each service costs one
 * record, so a host that changed hundreds of them in its last minute withdraws only some. */
static void on_shutdown(struct ev_loop *loop, ev_signal *signal, int events)
{
	struct kith_daemon *d = signal->data;

	kith_log(d->host.log, SHUTDOWN, kith_f_text("why", "SIGPWR"));
	kith_journal_note(d, "shutdown", "SIGPWR");
	kith_offers_shut_down(d->offering.offers, kith_clock_now());
	/* Process 1 of a container gets only one signal. */
	if (getpid() == 1 && d->stage == KITH_STAGE_RUNNING)
		on_end_signal(loop, signal, events);
}

static void on_quit(struct ev_loop *, ev_signal *signal, int)
{
	kith_stop_now(signal->data, "SIGQUIT");
}

static void on_reload(struct ev_loop *, ev_signal *signal, int)
{
	char said[512];

	if (kith_reload(signal->data, said, sizeof said) == 0)
		kith_journal_note(signal->data, "reloaded", "SIGHUP");
}

static void on_state(struct ev_loop *, ev_signal *signal, int)
{
	kith_state_log(signal->data);
}

static void on_quiet_again(struct ev_loop *, ev_timer *timer, int)
{
	struct kith_daemon *d = timer->data;

	kith_log_verbose(d->host.log, false);
}

static void on_verbose(struct ev_loop *loop, ev_signal *signal, int)
{
	struct kith_daemon *d = signal->data;

	kith_log_verbose(d->host.log, true);
	ev_timer_stop(loop, &d->quiet_again);
	ev_timer_set(&d->quiet_again, verbose_s, 0.);
	ev_timer_start(loop, &d->quiet_again);
}

static void mask_requests(int how)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGHUP);
	sigaddset(&set, SIGUSR1);
	sigaddset(&set, SIGUSR2);
	(void)pthread_sigmask(how, &set, NULL);
}

void kith_signals_hold(void)
{
	mask_requests(SIG_BLOCK);
}

void kith_signals_start(struct kith_daemon *d)
{
	static const struct {
		int number;
		void (*on)(struct ev_loop *, ev_signal *, int);
	} all[KITH_SIGNALS] = {
		{SIGTERM, on_end_signal}, {SIGINT, on_end_signal}, {SIGQUIT, on_quit},
		{SIGHUP, on_reload},	  {SIGUSR1, on_state},	   {SIGUSR2, on_verbose},
		{SIGPWR, on_shutdown},
	};

	for (int i = 0; i < KITH_SIGNALS; i++) {
		ev_signal_init(&d->signals[i], all[i].on, all[i].number);
		d->signals[i].data = d;
		/* Of signals that arrive together, SIGPWR comes first, and a check's SIGCHLD last. */
		ev_set_priority(&d->signals[i], all[i].number == SIGPWR ? 2 : 1);
		ev_signal_start(d->host.loop, &d->signals[i]);
	}
	ev_init(&d->patience, on_patience_over);
	ev_init(&d->quiet_again, on_quiet_again);
	d->patience.data = d->quiet_again.data = d;
	mask_requests(SIG_UNBLOCK);
}

void kith_signals_stop(struct kith_daemon *d)
{
	kith_signals_hold(); /* the last writes are still to come */
	for (int i = 0; i < KITH_SIGNALS; i++)
		ev_signal_stop(d->host.loop, &d->signals[i]);
	ev_timer_stop(d->host.loop, &d->patience);
	ev_timer_stop(d->host.loop, &d->quiet_again);
}
