/* SPDX-License-Identifier: ISC */
/*
 * kith-proxy. `kith proxy` passes: kithd's socket or "", "check" or "run", the file or "", and then
 * further lines of settings.
 */
#include "program/notify.h"
#include "program/say.h"
#include "proxy/answers.h"
#include "proxy/listeners.h"
#include "proxy/load.h"
#include "proxy/names.h"
#include "proxy/work.h"

#include <signal.h>
#include <stdio.h>

/* Each client needs two descriptors. These are for the rest: followers, listeners, probes and races. */
enum { SPARE_FDS = 64, FDS_PER_MAPPING = 16 };
static const ev_tstamp report_s = 5., finish_s = 5.;

static struct {
	struct kith_proxy_load arguments, reload;
	struct kith_proxy_settings settings;
	struct kith_link routes;
	struct kith_proxy_report report;
	size_t descriptors;
	bool is_reporting, is_report_due, is_reloading, is_reload_due, is_stopping;
	ev_timer report_timer, reap_timer, finish_timer;
	ev_signal hangup, terminate, interrupt;
} proxy;

static struct kith_proxy_route *next(const struct kith_proxy_route *r)
{
	struct kith_link *link = r != NULL ? r->link.next : proxy.routes.next;

	return link != &proxy.routes ? KITH_CONTAINER(link, struct kith_proxy_route, link) : NULL;
}

static void apply_answers(void)
{
	for (struct kith_proxy_route *r = next(NULL); r != NULL; r = next(r))
		kith_answers_apply(r);
}

/* --- the end of routes ----------------------------------------------------------------------- */

static void on_reap(struct ev_loop *loop, ev_timer *, int)
{
	size_t clients = 0;

	for (struct kith_proxy_route *r = next(NULL), *after; r != NULL; r = after) {
		after = next(r);
		clients += r->client_count;
		if (r->answers == NULL && r->client_count == 0)
			kith_proxy_route_free(r);
	}
	if (proxy.is_stopping && clients == 0)
		ev_break(loop, EVBREAK_ALL);
}

static void on_client_end(struct kith_proxy_route *r)
{
	kith_listeners_client_ended();
	if (r->client_count == 0 && (r->answers == NULL || proxy.is_stopping))
		ev_timer_start(EV_DEFAULT_UC, &proxy.reap_timer);
}

static void on_finish(struct ev_loop *loop, ev_timer *, int)
{
	ev_break(loop, EVBREAK_ALL);
}

static void on_stop(struct ev_loop *loop, ev_signal *, int)
{
	if (proxy.is_stopping) {
		ev_break(loop, EVBREAK_ALL);
		return;
	}
	proxy.is_stopping = true;
	(void)kith_notify_try("STOPPING=1");
	for (struct kith_proxy_route *r = next(NULL); r != NULL; r = next(r))
		kith_listeners_unassign(r);
	kith_listeners_close_unassigned();
	ev_timer_stop(loop, &proxy.report_timer);
	ev_timer_start(loop, &proxy.reap_timer);
	ev_timer_start(loop, &proxy.finish_timer);
}

/* --- reports --------------------------------------------------------------------------------- */

/* A proxy that kept a local server's port would stop that server's start, and pass its TCP check. */
static void review_port(struct kith_proxy_route *r)
{
	char why[KITH_PROXY_WHY_SIZE];
	const bool has_yielded = r->yield_reason[0] != '\0';

	if (kith_proxy_report_admits(&proxy.report, &r->mapping, false, why) &&
	    (!has_yielded || kith_listeners_open(&r->mapping, why))) {
		why[0] = '\0';
		kith_listeners_assign(r);
	} else {
		kith_listeners_unassign(r);
	}
	kith_listeners_close_unassigned();
	if (has_yielded != (why[0] != '\0')) {
		kith_say("%s: %s%s", r->mapping.text,
			 has_yielded ? "listening again" : "not listening: ", why);
		apply_answers();
	}
	snprintf(r->yield_reason, sizeof(r->yield_reason), "%.255s", why);
}

static void send_report(void);

static void on_reported(void *)
{
	for (struct kith_proxy_route *r = next(NULL); r != NULL; r = next(r))
		if (proxy.report.is_answered && r->answers != NULL && !proxy.is_stopping)
			review_port(r);
	kith_proxy_report_end(&proxy.report);
	proxy.is_reporting = false;
	if (proxy.is_report_due)
		send_report();
}

static void send_report(void)
{
	proxy.is_report_due = proxy.is_reporting;
	if (proxy.is_reporting || proxy.is_stopping)
		return;
	proxy.is_reporting = true;
	kith_proxy_report_begin(&proxy.report, proxy.arguments.socket, &proxy.routes,
				kith_listeners_were_full());
	kith_work(kith_proxy_report_send, on_reported, &proxy.report);
}

static void on_report_timer(struct ev_loop *, ev_timer *, int)
{
	send_report();
}

/* --- settings -------------------------------------------------------------------------------- */

static bool has_mapping(const struct kith_proxy_settings *s, const char *text)
{
	for (size_t i = 0; i < s->mapping_count; i++)
		if (strcmp(s->mappings[i].text, text) == 0)
			return true;
	return false;
}

static void adopt_mappings(const struct kith_proxy_settings *s)
{
	for (struct kith_proxy_route *r = next(NULL); r != NULL; r = next(r)) {
		if (r->answers == NULL || has_mapping(s, r->mapping.text))
			continue;
		kith_listeners_unassign(r);
		kith_answers_stop(r);
	}
	for (const struct kith_mapping *m = s->mappings; m < s->mappings + s->mapping_count; m++) {
		struct kith_proxy_route *r;

		if (has_mapping(&proxy.settings, m->text))
			continue;
		r = kith_proxy_route_new(m, on_client_end);
		kith_list_append(&proxy.routes, &r->link);
		kith_answers_start(r, proxy.arguments.socket, kith_listeners_have);
	}
	for (struct kith_proxy_route *r = next(NULL); r != NULL; r = next(r)) {
		r->yield_reason[0] = '\0';
		if (r->answers != NULL)
			kith_listeners_assign(r);
	}
}

/* Takes over the loaded settings. If a port cannot be opened, it changes nothing, and sets l->exit. */
static void adopt(struct kith_proxy_load *l)
{
	const size_t spare = SPARE_FDS + FDS_PER_MAPPING * l->settings.mapping_count;

	for (size_t i = 0; i < l->settings.mapping_count && l->exit == KITH_EXIT_YES; i++)
		if (!kith_listeners_open(&l->settings.mappings[i], l->why))
			l->exit = KITH_EXIT_REFUSED;
	if (l->exit == KITH_EXIT_YES) {
		adopt_mappings(&l->settings);
		kith_proxy_settings_clear(&proxy.settings);
		proxy.settings = l->settings;
		l->settings = (struct kith_proxy_settings){};
		kith_listeners_configure(&proxy.settings, proxy.descriptors > spare + 2
								  ? (proxy.descriptors - spare) / 2
								  : 1);
		ev_timer_start(EV_DEFAULT_UC, &proxy.reap_timer);
		send_report();
	}
	kith_listeners_close_unassigned();
	apply_answers();
}

static void start_reload(void);

static void on_reloaded(void *)
{
	if (!proxy.is_stopping)
		adopt(&proxy.reload);
	if (proxy.reload.exit == KITH_EXIT_YES)
		kith_say("reloaded");
	else
		kith_say("%s; the reload changed nothing", proxy.reload.why);
	kith_proxy_load_end(&proxy.reload);
	proxy.is_reloading = false;
	if (proxy.is_reload_due)
		start_reload();
}

static void start_reload(void)
{
	proxy.is_reload_due = proxy.is_reloading;
	if (proxy.is_reloading || proxy.is_stopping)
		return;
	proxy.is_reloading = true;
	proxy.reload = proxy.arguments;
	kith_work(kith_proxy_load, on_reloaded, &proxy.reload);
}

static void on_hangup(struct ev_loop *, ev_signal *, int)
{
	start_reload();
}

static void check_ports(struct kith_proxy_load *l)
{
	for (size_t i = 0; i < l->settings.mapping_count && l->exit == KITH_EXIT_YES; i++)
		if (kith_listeners_is_taken(&l->settings.mappings[i], l->why))
			l->exit = KITH_EXIT_REFUSED;
}

static void watch(void)
{
	struct ev_loop *loop = ev_default_loop(EVBACKEND_EPOLL | EVFLAG_NOENV);

	if (loop == NULL)
		kith_exit_without_memory();
	(void)signal(SIGPIPE, SIG_IGN);
	ev_signal_init(&proxy.hangup, on_hangup, SIGHUP);
	ev_signal_init(&proxy.terminate, on_stop, SIGTERM);
	ev_signal_init(&proxy.interrupt, on_stop, SIGINT);
	ev_signal_start(loop, &proxy.hangup);
	ev_signal_start(loop, &proxy.terminate);
	ev_signal_start(loop, &proxy.interrupt);
	ev_timer_init(&proxy.report_timer, on_report_timer, report_s, report_s);
	ev_timer_init(&proxy.reap_timer, on_reap, 0., 0.);
	ev_timer_init(&proxy.finish_timer, on_finish, finish_s, 0.);
	ev_timer_start(loop, &proxy.report_timer);
}

int main(int argc, char **argv)
{
	static struct kith_proxy_load load;

	if (argc < 4) {
		kith_say("this program is a part of another; run: kith proxy");
		return KITH_EXIT_USAGE;
	}
	proxy.descriptors = kith_raise_descriptor_limit();
	proxy.arguments = (struct kith_proxy_load){.socket = argv[1][0] != '\0' ? argv[1] : NULL,
						   .path = argv[3][0] != '\0' ? argv[3] : NULL,
						   .lines = argv + 4};
	kith_list_init(&proxy.routes);
	kith_names_init(apply_answers);
	watch();
	load = proxy.arguments;
	kith_proxy_load(&load);
	if (strcmp(argv[2], "check") == 0)
		check_ports(&load);
	else
		adopt(&load);
	kith_proxy_load_end(&load);
	if (load.exit != KITH_EXIT_YES)
		kith_say("%s", load.why);
	if (load.exit != KITH_EXIT_YES || strcmp(argv[2], "check") == 0)
		return (int)load.exit;
	kith_notify("READY=1");
	ev_run(EV_DEFAULT_UC, 0);
	for (struct kith_proxy_route *r = next(NULL); r != NULL; r = next(r))
		kith_proxy_route_abort(r);
	return KITH_EXIT_YES;
}
