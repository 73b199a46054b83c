/* SPDX-License-Identifier: ISC */
#include "daemon/daemon.h"
#include "base/time.h"
#include "host/clock.h"

static const double retry_s = 5.; /* after a failed write */

static void retry_later(struct kith_daemon *d, ev_timer *timer)
{
	ev_timer_stop(d->host.loop, timer);
	ev_timer_set(timer, retry_s, 0.);
	ev_timer_start(d->host.loop, timer);
}

/* --- what is kept ---------------------------------------------------------------------------- */

uint64_t kith_keep_now(struct kith_daemon *d)
{
	return kith_snapshot_save(&d->snapshot);
}

static void set_kept_timer(struct kith_daemon *d)
{
	const kith_us after = kith_us_elapsed(kith_clock_now(), d->snapshot.due);

	ev_timer_stop(d->host.loop, &d->snapshot_timer);
	ev_timer_set(&d->snapshot_timer, (double)after / KITH_SECOND, 0.);
	ev_timer_start(d->host.loop, &d->snapshot_timer);
}

static void on_kept_timer(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct kith_daemon *d = timer->data;

	(void)loop;
	(void)events;
	kith_snapshot_step(&d->snapshot);
	set_kept_timer(d);
}

void kith_keep_changed(struct kith_daemon *d)
{
	const kith_us due = d->snapshot.due;

	kith_snapshot_changed(&d->snapshot);
	if (d->snapshot.due != due) /* restarting the timer would cancel a pending callback */
		set_kept_timer(d);
}

void kith_keep_trust(struct kith_daemon *d)
{
	const kith_us due = d->snapshot.due;

	kith_snapshot_follow_trust(&d->snapshot);
	if (d->snapshot.due != due)
		set_kept_timer(d);
}

void kith_keep_ready(struct kith_daemon *d)
{
	const struct kith_readiness *r = &d->directory.readiness;
	const enum kith_ready ready = kith_is_ready(r) ? KITH_READY_YES : KITH_READY_WAITING;

	kith_node_set_ready(d->host.node, kith_readiness_doubts_view(r) ? KITH_READY_NO : ready);
	if (!kith_readiness_doubts_view(r) && d->snapshot.ticket == 0 && !r->has_old_snapshot)
		return; /* no entry on disk denies it */
	d->snapshot.due = kith_clock_now();
	set_kept_timer(d);
}

/* --- and given back -------------------------------------------------------------------------- */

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

static enum kith_file_result restore(struct kith_daemon *d, struct kith_report *why)
{
	struct kith_report r = {0};
	const uint32_t refused = kith_snapshot_restore(&d->snapshot, d->host.node, d->saver, &d->state, &r);
	struct kith_view view;

	if (kith_stored_end_read(d, d->snapshot.read_result, &r, why) != KITH_FILE_OK)
		return d->snapshot.read_result;
	log_restored(d, refused);
	kith_readiness_begin(&d->directory.readiness, d->host.node, kith_clock_now());
	/* A start that ends early must not spoil the snapshot of a ready process. */
	kith_node_view(d->host.node, &view);
	kith_node_set_ready(d->host.node, view.informed ? KITH_READY_YES : KITH_READY_WAITING);
	return KITH_FILE_OK;
}

/* --- epoch ----------------------------------------------------------------------------------- */

void kith_keep_epoch(struct kith_daemon *d, uint32_t epoch, uint64_t token)
{
	d->epoch = epoch;
	d->epoch_token = token;
	kith_saver_epoch(d->saver, epoch, token);
}

static void on_epoch_timer(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct kith_daemon *d = timer->data;

	(void)loop;
	(void)events;
	kith_saver_epoch(d->saver, d->epoch, d->epoch_token);
}

static void on_saved(void *ctx, enum kith_save what, uint64_t token, enum kith_file_result result,
		     const char *text)
{
	static const char *const names[KITH_SAVE_COUNT] = {
		[KITH_SAVE_EPOCH] = "epoch", [KITH_SAVE_SERVICES] = "services", [KITH_SAVE_KEPT] = "kept"};
	struct kith_daemon *d = ctx;

	kith_stored_report(d, names[what], &d->is_save_failing[what], result != KITH_FILE_OK ? text : NULL);
	if (result != KITH_FILE_OK) {
		if (what == KITH_SAVE_EPOCH) {
			kith_directory_list_unsigned(&d->directory, d->offering.offers);
			retry_later(d, &d->epoch_timer); /* meanwhile the old epoch stays in use */
		} else if (what == KITH_SAVE_SERVICES) {
			kith_offering_saved(d, token, false);
		} else {
			d->snapshot.is_lost = true;
			kith_keep_changed(d);
			kith_wait_kept(&d->app, kith_control_time(), KITH_RPC_KEEP_MEMBERS, token, false);
		}
		return;
	}
	kith_clock_reseed(d->host.node); /* a new epoch has a new session key */
	if (what == KITH_SAVE_EPOCH) {
		kith_node_persisted(d->host.node, kith_clock_now(), token);
		if (token == d->epoch_token)
			d->offering.file.epoch = d->epoch;
		kith_services_file_mark(d);
	} else if (what == KITH_SAVE_SERVICES) {
		kith_offering_saved(d, token, true);
	} else {
		d->snapshot.stored_ticket = token;
		kith_wait_kept(&d->app, kith_control_time(), KITH_RPC_KEEP_MEMBERS, token, true);
	}
}

static void on_saver_done(struct ev_loop *loop, ev_io *io, int events)
{
	(void)loop;
	(void)events;
	kith_saver_collect(io->data);
}

/* --- the own certificate --------------------------------------------------------------------- */

static void on_certificate_stored(void *daemon, const char *why)
{
	struct kith_daemon *d = daemon;
	const char *path = kith_conf_text(d->conf, KITH_OPTION_CLUSTER_JOIN_FILE);
	struct kith_member self;
	int64_t left_s;

	kith_node_self(d->host.node, &self);
	left_s = (int64_t)self.certificate_not_after - kith_clock_unix_ms() / 1000;
	d->certificate_steps = 0;
	if (why == NULL) {
		ev_timer_stop(d->host.loop, &d->certificate_timer);
		kith_log(d->host.log, CERTIFICATE_RENEWED, kith_f_number("days", left_s / 86400));
		return;
	}
	kith_log(d->host.log, CERTIFICATE_UNKEPT, kith_f_text("file", path), kith_f_text("why", why));
	retry_later(d, &d->certificate_timer);
}

void kith_keep_certificate(struct kith_daemon *d)
{
	kith_renewal_store(&d->renewal, kith_conf_text(d->conf, KITH_OPTION_CLUSTER_JOIN_FILE));
}

static void on_certificate_timer(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	kith_keep_certificate(timer->data);
}

/* --- rotated cluster keys -------------------------------------------------------------------- */

static void on_rotation_stored(void *daemon, const char *why)
{
	struct kith_daemon *d = daemon;

	kith_stored_report(d, KITH_STATE_ROTATION, &d->is_rotation_failing, why);
}

static enum kith_file_result restore_rotation(struct kith_daemon *d, struct kith_report *why)
{
	struct kith_report r = {0};

	d->rotation = (struct kith_rotation_store){
		.snapshot = &d->snapshot, .state = &d->state, .on_done = on_rotation_stored, .ctx = d};
	return kith_stored_end_read(d, kith_rotation_store_restore(&d->rotation, &r), &r, why);
}

/* --- life ------------------------------------------------------------------------------------ */

bool kith_keep_start(struct kith_daemon *d, const struct kith_mid *mid)
{
	ev_init(&d->snapshot_timer, on_kept_timer);
	ev_init(&d->epoch_timer, on_epoch_timer);
	ev_init(&d->certificate_timer, on_certificate_timer);
	d->snapshot_timer.data = d->epoch_timer.data = d->certificate_timer.data = d;
	d->saver = kith_saver_new(d->state.path, mid, on_saved, d);
	if (d->saver == NULL)
		return false;
	d->renewal = (struct kith_renewal_store){
		d->host.node, d->saver, &d->state, on_certificate_stored, d, NULL};
	ev_io_init(&d->saver_done, on_saver_done, kith_saver_fd(d->saver), EV_READ);
	d->saver_done.data = d->saver;
	ev_io_start(d->host.loop, &d->saver_done);
	kith_journal_start(d);
	return true;
}

int kith_keep_restore(struct kith_daemon *d, uint32_t epoch, struct kith_report *r)
{
	enum kith_file_result result;

	/* Only the whole snapshot shows whether the host was cut off. */
	kith_node_retain_failed(d->host.node, d->directory.alone.keeps);
	result = restore(d, r); /* first, because every stop saves it */
	if (result == KITH_FILE_OK)
		result = restore_rotation(d, r);
	if (result == KITH_FILE_OK)
		result = kith_retry_file_restore(d, r);
	if (result == KITH_FILE_OK)
		result = kith_name_file_restore(d, r);
	kith_path_tests_restore(d);
	d->offering.file.epoch = epoch;
	set_kept_timer(d);
	return kith_file_exit_code(result);
}

void kith_keep_stop(struct kith_daemon *d)
{
	if (d->saver == NULL)
		return;
	ev_timer_stop(d->host.loop, &d->snapshot_timer);
	ev_timer_stop(d->host.loop, &d->epoch_timer);
	kith_offering_stop(d);
	(void)kith_keep_now(d);
	ev_io_stop(d->host.loop, &d->saver_done);
	kith_saver_free(&d->saver);
	ev_timer_stop(d->host.loop, &d->certificate_timer);
	kith_renewal_store_fini(&d->renewal);
	kith_rotation_store_fini(&d->rotation);
	kith_journal_stop(d);
}
