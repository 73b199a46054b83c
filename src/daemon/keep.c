/* SPDX-License-Identifier: ISC */
#include "daemon/daemon.h"
#include "base/time.h"
#include "daemon/net/handover.h"
#include "host/clock.h"

static void log_restored(struct kith_daemon *d, uint32_t refused)
{
	struct kith_log_field fields[3] = {{.key = NULL}};
	struct kith_view view;
	uint32_t members;

	kith_node_view(d->host.node, &view);
	members = view.alive + view.restarting + view.failed + view.left;
	fields[0] = kith_f_number("members", members);
	if (view.answered != KITH_NEVER)
		fields[1] = kith_f_number("age_s", kith_us_elapsed(view.answered, kith_clock_now()) /
							   KITH_SECOND);
	if (refused > 0)
		kith_log(d->host.log, KEPT_REFUSED, kith_f_number("count", refused));
	if (members > 0)
		kith_log_write(d->host.log, KITH_LOG_ID_KEPT, fields);
}

/* --- the hooks of the runtime ---------------------------------------------------------------- */

static void on_saved(void *daemon, enum kith_save what, uint64_t token, const char *why)
{
	static const char *const names[KITH_SAVE_COUNT] = {
		[KITH_SAVE_EPOCH] = "epoch", [KITH_SAVE_SERVICES] = "services", [KITH_SAVE_KEPT] = "kept"};
	struct kith_daemon *d = daemon;

	kith_stored_report(d, names[what], &d->is_save_failing[what], why);
	if (what == KITH_SAVE_EPOCH)
		kith_checker_started(d->checker);
	if (what == KITH_SAVE_SERVICES) {
		kith_offering_saved(d, token, why == NULL);
	} else if (what == KITH_SAVE_KEPT) {
		d->has_rewritten_snapshot = d->runtime.snapshot.is_whole;
		kith_wait_kept(&d->app, kith_control_time(), KITH_RPC_KEEP_MEMBERS, token, why == NULL);
	} else if (why != NULL) {
		kith_directory_list_unsigned(&d->directory, d->offering.offers);
		d->runtime.serves_unsigned = true;
	} else {
		if (token == d->runtime.epoch_token)
			d->offering.file.epoch = d->runtime.epoch;
		kith_services_file_mark(d);
	}
}

static void on_renewed(void *daemon, const char *why)
{
	struct kith_daemon *d = daemon;
	struct kith_member self;
	int64_t left_s;

	kith_node_self(d->host.node, &self);
	left_s = (int64_t)self.certificate_not_after - kith_clock_unix_ms() / 1000;
	d->certificate_steps = 0;
	if (why == NULL)
		kith_log(d->host.log, CERTIFICATE_RENEWED, kith_f_number("days", left_s / 86400));
	else
		kith_log(d->host.log, CERTIFICATE_UNKEPT, kith_f_text("file", d->runtime.join_path),
			 kith_f_text("why", why));
}

static void on_rotated(void *daemon, const char *why)
{
	struct kith_daemon *d = daemon;

	kith_stored_report(d, KITH_STATE_ROTATION, &d->is_rotation_failing, why);
}

static void on_hubs(void *daemon, enum kith_hubs_news news, const char *text)
{
	struct kith_daemon *d = daemon;

	if (news == KITH_HUBS_NEW_LIST)
		kith_log(d->host.log, HUBS_CHANGED, kith_f_text("hubs", text));
	else if (news == KITH_HUBS_ANSWERED)
		kith_log(d->host.log, HUBS_ANSWERED, kith_f_text("hubs", text));
	else
		kith_stored_report(d, KITH_STATE_HUBS, &d->is_hubs_failing, text);
}

static void on_readiness(void *daemon)
{
	struct kith_daemon *d = daemon;

	kith_app_set_readiness(&d->app, kith_control_time(), d->runtime.unready);
	if (d->runtime.unready == NULL)
		kith_handover_serve(d->host.loop);
}

static void on_forgetting(void *daemon, const struct kith_broadcast *e, const struct kith_member *m)
{
	struct kith_daemon *d = daemon;

	kith_rpc_forgetting(d->rpc, e, m);
}

/* --- life ------------------------------------------------------------------------------------ */

static void on_readable(struct ev_loop *, ev_io *io, int)
{
	struct kith_daemon *d = io->data;

	if (io == &d->saver_done)
		kith_saver_collect(d->runtime.saver);
	else
		kith_runtime_clock_set(&d->runtime);
}

static void watch(struct kith_daemon *d, ev_io *io, int fd)
{
	ev_io_init(io, on_readable, fd, EV_READ);
	io->data = d;
	if (fd >= 0)
		ev_io_start(d->host.loop, io);
}

bool kith_keep_start(struct kith_daemon *d)
{
	static const struct kith_runtime_hooks hooks = {on_saved,	    on_renewed,	  on_rotated,
							kith_tick_on_clock, on_readiness, on_forgetting,
							on_hubs};
	const char *join_path = kith_conf_text(d->conf, KITH_OPTION_CLUSTER_JOIN_FILE);

	d->runtime = (struct kith_runtime){.node = d->host.node, .state = &d->state, .seeder = d->seeder,
					   .netwatch = d->host.netwatch, .hooks = &hooks, .ctx = d};
	if (!kith_runtime_start(&d->runtime, &d->id, join_path))
		return false;
	watch(d, &d->saver_done, kith_saver_fd(d->runtime.saver));
	watch(d, &d->clock_set, d->runtime.clock_fd);
	kith_journal_start(d);
	return true;
}

int kith_keep_restore(struct kith_daemon *d, uint32_t epoch, struct kith_report *r)
{
	struct kith_report found = {0};
	enum kith_file_result result;
	uint32_t refused;

	/* Only the whole snapshot shows whether the host was cut off. With auto, an ordinary start must
	 * not list members that are due to be forgotten. */
	kith_node_retain_failed(d->host.node, d->directory.alone.setting == KITH_ALONE_KEEP);
	result = kith_stored_end_read(d, kith_runtime_restore(&d->runtime, &refused, &found), &found, r);
	if (result == KITH_FILE_OK) {
		log_restored(d, refused);
		result = kith_retry_file_restore(d, r);
	}
	if (result == KITH_FILE_OK)
		result = kith_name_file_restore(d, r);
	kith_dialer_restore(d);
	d->offering.file.epoch = epoch;
	return kith_file_exit_code(result);
}

void kith_keep_stop(struct kith_daemon *d)
{
	if (d->runtime.saver == NULL)
		return;
	kith_offering_stop(d);
	ev_io_stop(d->host.loop, &d->saver_done);
	ev_io_stop(d->host.loop, &d->clock_set);
	kith_runtime_stop(&d->runtime);
	kith_journal_stop(d);
}
