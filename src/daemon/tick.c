/* SPDX-License-Identifier: ISC */
#include "daemon/daemon.h"
#include "daemon/runtime/notify.h"
#include "host/clock.h"
#include "query/state/members.h"
#include <stdio.h>
#include <string.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

static const double minute_s = 60.;

/* Who came by a ticket goes on with the next one; nobody has to sign for it. */
static void write_cure(const struct kith_daemon *d, const struct kith_member *self, char *cure, size_t size)
{
	struct kith_certificate cert;
	struct kith_authority a;

	if (kith_member_is_of_pool(d->host.node, self))
		snprintf(cure, size, "on a host that renews its pool: kith renew --auto");
	else if (kith_certificate_read(self->certificate.p, self->certificate.len, &cert) == 0 &&
	    kith_identity_issuer(d->host.node, cert.issuer, &a) &&
	    (a.scope.flags & KITH_VOUCH_TICKET) != 0)
		snprintf(cure, size, "with a new ticket: kith join --ticket FILE");
	else
		snprintf(cure, size, "on the host with the authority file: kith renew %s", self->name);
}

/* Once at each of these, so that it is neither overlooked nor everywhere. */
static void warn_of_end(struct kith_daemon *d)
{
	static const int before_days[] = {30, 7, 1, 0};
	char cure[KITH_NAME_MAX + 96];
	struct kith_member self;
	int steps = 0;
	int64_t left_s;

	kith_node_self(d->host.node, &self);
	left_s = (int64_t)self.certificate_not_after - kith_clock_unix_ms() / 1000;
	while (steps < 4 && left_s < before_days[steps] * (int64_t)86400)
		steps++;
	if (steps > d->certificate_steps) {
		write_cure(d, &self, cure, sizeof cure);
		kith_log(d->host.log, CERTIFICATE_ENDS, kith_f_number("hours", left_s / 3600),
			 kith_f_text("cure", cure));
	}
	d->certificate_steps = steps;
}

/* Constant while nobody sets the wall clock. */
static int64_t boot_unix_ms(void)
{
	return kith_clock_unix_ms() - kith_clock_now() / KITH_MS;
}

static int64_t step_s(const struct kith_daemon *d)
{
	return (boot_unix_ms() - d->boot_unix_ms) / 1000;
}

static void tell(struct kith_daemon *d)
{
	bool trusted = kith_clock_is_trusted();

	if (step_s(d) != 0) {
		d->app.clock_step_s = step_s(d);
		d->app.clock_stepped = kith_clock_now();
	}
	d->boot_unix_ms = boot_unix_ms();
	warn_of_end(d);
	kith_clock_report(d->host.node, trusted);
	if (trusted == d->is_clock_trusted)
		return;
	d->is_clock_trusted = trusted;
	if (trusted)
		kith_log(d->host.log, CLOCK_TRUSTED, kith_f_number("unix_ms", kith_clock_unix_ms()));
	else
		kith_log(d->host.log, CLOCK_UNTRUSTED,
			 kith_f_text("cure", "run an NTP client; chrony needs rtcsync in chrony.conf"));
}

void kith_tick_turn(struct kith_daemon *d)
{
	if (step_s(d) != 0)
		tell(d);
}

static void on_minute(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	tell(timer->data);
}

static void on_jump(struct ev_loop *loop, ev_io *io, int events)
{
	uint64_t count;

	(void)loop;
	(void)events;
	(void)!read(io->fd, &count, sizeof count); /* ECANCELED */
	kith_clock_watch(io->fd);
	tell(io->data);
}

static void on_watchdog(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct kith_daemon *d = timer->data;

	(void)loop;
	(void)events;
	if (d->owes_ready && d->stage == KITH_STAGE_RUNNING)
		d->owes_ready = !kith_notify_try("READY=1");
	(void)kith_notify_try("WATCHDOG=1");
}

void kith_tick_start(struct kith_daemon *d)
{
	double watchdog_s = kith_notify_watchdog_s();
	int fd = timerfd_create(CLOCK_REALTIME, TFD_NONBLOCK | TFD_CLOEXEC);

	d->boot_unix_ms = boot_unix_ms();
	d->is_clock_trusted = true; /* an untrusted one is told now */
	ev_timer_init(&d->minute, on_minute, minute_s, minute_s);
	d->minute.data = d;
	ev_timer_start(d->host.loop, &d->minute);
	ev_init(&d->watchdog, on_watchdog);
	d->watchdog.data = d;
	if (watchdog_s > 0) {
		ev_timer_set(&d->watchdog, watchdog_s, watchdog_s);
		ev_timer_start(d->host.loop, &d->watchdog);
	}
	ev_io_init(&d->jump, on_jump, fd, EV_READ);
	d->jump.data = d;
	if (fd >= 0) {
		kith_clock_watch(fd);
		ev_io_start(d->host.loop, &d->jump);
	}
	tell(d);
}

void kith_tick_stop(struct kith_daemon *d)
{
	ev_timer_stop(d->host.loop, &d->minute);
	ev_timer_stop(d->host.loop, &d->watchdog);
	ev_io_stop(d->host.loop, &d->jump);
	if (d->jump.fd >= 0)
		close(d->jump.fd);
}
