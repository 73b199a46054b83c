/* SPDX-License-Identifier: ISC */
#include "daemon/daemon.h"
#include "program/notify.h"
#include "directory/signers.h"
#include "host/clock.h"
#include "api/state/expiry.h"
#include "api/state/members.h"
#include <stdio.h>

/* Who came by a ticket goes on with the next one; nobody has to sign for it. */
static void write_cure(const struct kith_daemon *d, const struct kith_member *self, char *cure, size_t size)
{
	if (kith_member_is_of_pool(d->host.node, self))
		snprintf(cure, size, "on a host that renews its pool: kith renew --auto");
	else if (kith_signer_is_known_ticket(d->host.node, self->issuer))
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
	steps += kith_member_is_long_lived(&self, kith_clock_unix_ms() / 1000) &&
		 left_s < KITH_LONG_WARN_DAYS * 86400;
	if (steps > d->certificate_steps) {
		write_cure(d, &self, cure, sizeof cure);
		kith_log(d->host.log, CERTIFICATE_ENDS, kith_f_number("hours", left_s / 3600),
			 kith_f_text("cure", cure));
	}
	d->certificate_steps = steps;
}

void kith_tick_on_clock(void *daemon)
{
	struct kith_daemon *d = daemon;

	d->app.clock_step_s = d->runtime.step_s;
	d->app.clock_stepped = d->runtime.stepped_at;
	warn_of_end(d);
	if (d->is_clock_doubted != d->runtime.is_clock_trusted)
		return;
	d->is_clock_doubted = !d->runtime.is_clock_trusted;
	if (d->is_clock_doubted)
		kith_log(d->host.log, CLOCK_UNTRUSTED,
			 kith_f_text("cure", "run an NTP client; chrony needs rtcsync in chrony.conf"));
	else
		kith_log(d->host.log, CLOCK_TRUSTED, kith_f_number("unix_ms", kith_clock_unix_ms()));
}

static void on_watchdog(struct ev_loop *, ev_timer *timer, int)
{
	struct kith_daemon *d = timer->data;

	if (d->owes_ready && d->stage == KITH_STAGE_RUNNING)
		d->owes_ready = !kith_notify_try("READY=1");
	(void)kith_notify_try("WATCHDOG=1");
}

void kith_tick_start(struct kith_daemon *d)
{
	double watchdog_s = kith_notify_watchdog_s();

	ev_init(&d->watchdog, on_watchdog);
	d->watchdog.data = d;
	if (watchdog_s > 0) {
		ev_timer_set(&d->watchdog, watchdog_s, watchdog_s);
		ev_timer_start(d->host.loop, &d->watchdog);
	}
}

void kith_tick_stop(struct kith_daemon *d)
{
	ev_timer_stop(d->host.loop, &d->watchdog);
}
