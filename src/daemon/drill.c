/* SPDX-License-Identifier: ISC */
#include "daemon/drill.h"

#include "daemon/daemon.h"

const char *kith_drill_describe(struct kith_daemon *d)
{
	const struct kith_gossip_fault *f = &d->drill.chaos.fault;
	char effect[48] = "is cut";

	if (d->host.chaos == NULL)
		return NULL;
	if (f->delay_ms > 0)
		snprintf(effect, sizeof(effect), "is delayed by %ums", f->delay_ms);
	else if (!kith_chaos_is_cut(d->host.chaos))
		snprintf(effect, sizeof(effect), "has %u%% loss", f->loss_percent);
	snprintf(d->drill.text, sizeof(d->drill.text),
		 "chaos: this host's gossip %s for another %ds", effect,
		 (int)(ev_timer_remaining(d->host.loop, &d->drill.end) + .999));
	return d->drill.text;
}

void kith_drill_end(struct kith_daemon *d, const char *why)
{
	if (d->host.chaos == NULL)
		return;
	ev_timer_stop(d->host.loop, &d->drill.end);
	kith_chaos_stop(&d->drill.chaos);
	kith_log(d->host.log, CHAOS_ENDED, kith_f_text("why", why));
	kith_journal_note(d, "chaos_ended", why);
}

static void on_end(struct ev_loop *, ev_timer *timer, int)
{
	kith_drill_end(timer->data, "its time is over");
}

bool kith_drill_set(void *daemon, const struct kith_gossip_fault *fault)
{
	struct kith_daemon *d = daemon;

	if (fault->for_ms == 0) {
		const bool was_on = d->host.chaos != NULL;

		kith_drill_end(d, "on request");
		return was_on;
	}
	if (kith_conf_number(d->conf, KITH_OPTION_CHAOS_ALLOW) == 0)
		return false;
	kith_drill_end(d, "another fault replaces it");
	d->drill.chaos = (struct kith_chaos){.fault = *fault,
					     .host = &d->host,
					     .listens = &d->listens,
					     .udp = d->transport.udp,
					     .send = kith_udp_send};
	kith_chaos_start(&d->drill.chaos);
	ev_timer_init(&d->drill.end, on_end, fault->for_ms / 1000., 0.);
	d->drill.end.data = d;
	ev_timer_start(d->host.loop, &d->drill.end);
	kith_log(d->host.log, CHAOS_STARTED, kith_f_number("loss_percent", fault->loss_percent),
		 kith_f_number("delay_ms", fault->delay_ms),
		 kith_f_number("for_ms", fault->for_ms));
	return true;
}
