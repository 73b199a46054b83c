/* SPDX-License-Identifier: ISC */
#include "daemon/daemon.h"
#include "base/time.h"
#include "daemon/runtime/clock.h"
#include <string.h>

/* A change of a thousand members in a second is one write; while changes go on the disk gets ever
 * more time to recover. Without any, a mark tells now and then that nothing was missed: after a crash
 * the age of what is known is too high by this at most. */
static const double kept_delay_s = 1., kept_gap_max_s = 60., kept_idle_s = 300., epoch_retry_s = 5.;
/* The file is written anew when it is twice as large as what counts in it, and this. */
enum { KEPT_SLACK = 64 * 1024 };
/* So many entries are collected at once, in a millisecond; then it is the turn of the sockets. */
enum { KEPT_SLICE = 256 };

/* --- what is kept ---------------------------------------------------------------------------- */

static double monotonic_s(void)
{
	return (double)kith_clock_now() / KITH_SECOND;
}

static void begin(struct kith_daemon *d, bool is_whole)
{
	kith_kept_batch_free(&d->kept.batch);
	d->kept.is_whole = is_whole;
	if (is_whole)
		kith_node_keep_all(d->host.node);
}

/* All is collected, or lost: then it is written anew the next time. */
static void end(struct kith_daemon *d, bool is_lost)
{
	struct kith_kept_batch *b = &d->kept.batch;
	const size_t len = b->len;

	d->kept.is_saving = false;
	/* The write before this one may have failed meanwhile. */
	d->kept.is_lost = is_lost || (d->kept.is_lost && !d->kept.is_whole);
	if (d->kept.is_lost || len == 0) {
		kith_kept_batch_free(b);
		return;
	}
	d->kept.size = d->kept.is_whole ? len : d->kept.size + len;
	d->kept.live = d->kept.is_whole ? len : d->kept.live;
	d->kept.saved = monotonic_s();
	kith_saver_kept(d->saver, b, d->kept.is_whole, ++d->kept.ticket);
}

/* Collects so many entries, of the save under way or of a new one. False: there are more. */
static bool save_some(struct kith_daemon *d, uint32_t most)
{
	struct kith_bytes entry;

	if (!d->kept.is_saving)
		begin(d, d->kept.is_lost);
	d->kept.is_saving = true;
	for (; most > 0; most--) {
		const bool is_any = kith_node_keep(d->host.node, &entry);

		if (!is_any && !d->kept.is_whole &&
		    d->kept.size + d->kept.batch.len > 2 * d->kept.live + KEPT_SLACK) {
			begin(d, true);
		} else if (!is_any || !kith_kept_add(&d->kept.batch, entry)) {
			end(d, is_any);
			return true;
		}
	}
	return false;
}

static void save_all(struct kith_daemon *d)
{
	while (!save_some(d, UINT32_MAX))
		continue;
}

uint64_t kith_keep_now(struct kith_daemon *d)
{
	uint64_t before = d->kept.ticket;

	save_all(d);
	return d->kept.ticket > before ? d->kept.ticket : 0;
}

static void set_kept_timer(struct kith_daemon *d, double after_s)
{
	ev_timer_stop(d->host.loop, &d->kept.timer);
	ev_timer_set(&d->kept.timer, after_s, 0.);
	ev_timer_start(d->host.loop, &d->kept.timer);
}

static void on_kept_timer(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct kith_daemon *d = timer->data;
	bool was_quiet = monotonic_s() - d->kept.saved >= kept_idle_s;

	(void)loop;
	(void)events;
	if (!d->kept.is_saving) {
		d->kept.gap_s = was_quiet ? kept_delay_s : 2 * d->kept.gap_s;
		if (d->kept.gap_s > kept_gap_max_s)
			d->kept.gap_s = kept_gap_max_s;
	}
	set_kept_timer(d, !save_some(d, KEPT_SLICE) ? 0. : d->kept.is_lost ? kept_gap_max_s : kept_idle_s);
}

void kith_keep_changed(struct kith_daemon *d)
{
	double left_s = d->kept.saved + d->kept.gap_s - monotonic_s();
	double after_s = left_s > kept_delay_s ? left_s : kept_delay_s;

	if (ev_timer_remaining(d->host.loop, &d->kept.timer) > after_s)
		set_kept_timer(d, after_s);
}

/* --- and given back -------------------------------------------------------------------------- */

struct restored {
	uint32_t refused;   /* they are not from us */
	uint32_t untrusted; /* not any more */
	size_t live;
};

/* All, the newest first. Those refused for want of what may be among the others stay in the log, for
 * another turn if some were taken: a service is its member's, a certificate rests on what authorities said,
 * and that on what others did. */
static bool give_back(struct kith_daemon *d, struct restored *s, struct kith_kept_log *log)
{
	struct kith_bytes *waiting = log->entries + log->count;
	bool is_any_taken = false;

	if (log->count == 0)
		return false;
	s->untrusted = 0;
	for (size_t i = log->count; i-- > 0;) {
		struct kith_bytes entry = log->entries[i];
		int error = kith_node_restore(d->host.node, kith_clock_now(), entry);

		if (error == 0)
			s->live += KITH_KEPT_FRAME + entry.len;
		else if (error == KITH_ECERT || error == KITH_ENOTFOUND)
			*--waiting = entry;
		else if (error != KITH_EREPLAY && error != KITH_EEXPIRED && error != KITH_EREVOKED)
			s->refused++;
		s->untrusted += error == KITH_ECERT ? 1 : 0;
		is_any_taken = is_any_taken || error == 0;
	}
	log->count = (size_t)(log->entries + log->count - waiting);
	memmove(log->entries, waiting, log->count * sizeof *waiting);
	return is_any_taken && log->count > 0;
}

static void log_restored(struct kith_daemon *d, const struct restored *s)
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
	if (s->refused + s->untrusted > 0)
		kith_log(d->host.log, KEPT_REFUSED, kith_f_number("count", s->refused + s->untrusted));
	if (members > 0)
		kith_log_write(d->host.log, KITH_LOG_ID_KEPT, fields);
}

static void restore(struct kith_daemon *d)
{
	struct restored s = {.live = 0};
	struct kith_kept_log log;
	struct kith_report r = {0};
	char path[KITH_PATH_MAX];
	enum kith_file_result result;

	kith_state_path(&d->state, KITH_STATE_KEPT, path);
	result = kith_kept_read(path, KITH_KEPT_NODE, &log, &r);
	/* Nothing can be added behind damage; and to no file at all. */
	d->kept.is_lost = result != KITH_FILE_OK;
	if (r.count > 0)
		kith_log(d->host.log, FILE_IGNORED, kith_f_text("what", kith_report_text(&r)));
	kith_report_clear(&r);
	while (give_back(d, &s, &log))
		continue;
	d->kept.size = log.len;
	d->kept.live = s.live;
	kith_kept_log_free(&log);
	log_restored(d, &s);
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

/* The node goes on under the old epoch until the new one is on disk. */
static void retry_epoch(struct kith_daemon *d)
{
	ev_timer_stop(d->host.loop, &d->epoch_timer);
	ev_timer_set(&d->epoch_timer, epoch_retry_s, 0.);
	ev_timer_start(d->host.loop, &d->epoch_timer);
}

static void on_saved(void *ctx, enum kith_save what, uint64_t token, enum kith_file_result result,
		     const char *text)
{
	static const char *const names[KITH_SAVE_COUNT] = {
		[KITH_SAVE_EPOCH] = "epoch", [KITH_SAVE_SERVICES] = "services", [KITH_SAVE_KEPT] = "kept"};
	struct kith_daemon *d = ctx;

	if (result != KITH_FILE_OK) {
		kith_log(d->host.log, FILE_FAILED, kith_f_text("file", names[what]),
			 kith_f_text("why", text));
		d->is_disk_failing = true;
		if (what == KITH_SAVE_EPOCH) {
			kith_directory_list_unsigned(&d->directory, d->offering.offers);
			retry_epoch(d);
		} else if (what == KITH_SAVE_SERVICES) {
			kith_offering_saved(d, token, false);
		} else {
			d->kept.is_lost = true;
			kith_keep_changed(d);
			kith_rpc_kept(d->rpc, kith_control_time(), KITH_RPC_KEEP_MEMBERS, token, false);
		}
		return;
	}
	if (d->is_disk_failing)
		kith_log(d->host.log, FILE_WRITTEN, kith_f_text("file", names[what]));
	d->is_disk_failing = false;
	if (what == KITH_SAVE_EPOCH)
		kith_node_persisted(d->host.node, kith_clock_now(), token);
	else if (what == KITH_SAVE_SERVICES)
		kith_offering_saved(d, token, true);
	else
		kith_rpc_kept(d->rpc, kith_control_time(), KITH_RPC_KEEP_MEMBERS, token, true);
}

/* --- life ------------------------------------------------------------------------------------ */

bool kith_keep_start(struct kith_daemon *d, const struct kith_mid *mid)
{
	ev_init(&d->kept.timer, on_kept_timer);
	ev_init(&d->epoch_timer, on_epoch_timer);
	d->kept.timer.data = d->epoch_timer.data = d;
	d->saver = kith_saver_new(d->host.loop, d->state.path, mid, on_saved, d);
	if (d->saver == NULL)
		return false;
	restore(d);
	d->kept.saved = monotonic_s() - kept_idle_s;
	d->kept.gap_s = kept_delay_s;
	set_kept_timer(d, kept_idle_s);
	return true;
}

void kith_keep_stop(struct kith_daemon *d)
{
	if (d->saver == NULL)
		return;
	ev_timer_stop(d->host.loop, &d->kept.timer);
	ev_timer_stop(d->host.loop, &d->epoch_timer);
	kith_offering_stop(d);
	save_all(d);
	kith_saver_free(&d->saver);
}

/* --- the own certificate --------------------------------------------------------------------- */

bool kith_keep_issuer(const struct kith_daemon *d, const uint8_t id[16], struct kith_authority *a)
{
	struct kith_authority each;
	bool is_found = false;
	uint32_t cursor = 0;

	while ((!is_found || a->is_retired) && kith_node_authorities(d->host.node, &cursor, &each) == 1)
		if (memcmp(each.id, id, sizeof(each.id)) == 0) {
			*a = each;
			is_found = true;
		}
	return is_found;
}

/* How the authority of our certificate is vouched for: the next start has no other way to know it. */
static void take_path(const struct kith_daemon *d, const struct kith_member *self, struct kith_idfile *id)
{
	struct kith_certificate cert;
	struct kith_authority a;

	if (kith_certificate_read(self->certificate.p, self->certificate.len, &cert) != 0)
		return;
	id->vouching_count = 0;
	while (id->vouching_count < KITH_VOUCHINGS_MAX && kith_keep_issuer(d, cert.issuer, &a) &&
	       !a.is_configured) {
		memmove(&id->vouchings[1], &id->vouchings[0],
			id->vouching_count * sizeof id->vouchings[0]);
		memcpy(id->vouchings[0].bytes, a.vouching.p, a.vouching.len);
		id->vouchings[0].len = a.vouching.len;
		id->vouching_count++;
		memcpy(cert.issuer, a.voucher, sizeof(cert.issuer));
	}
}

void kith_keep_certificate(struct kith_daemon *d)
{
	const char *path = kith_conf_text(d->conf, KITH_OPTION_CLUSTER_JOIN_FILE);
	struct kith_report r = {0};
	struct kith_member self;
	struct kith_idfile id;
	int64_t left_s;
	enum kith_file_result result = kith_idfile_read(path, &id, &r);

	kith_node_self(d->host.node, &self);
	left_s = (int64_t)self.certificate_not_after - kith_clock_unix_ms() / 1000;
	if (result == KITH_FILE_OK) {
		memcpy(id.certificate, self.certificate.p, self.certificate.len);
		id.certificate_len = self.certificate.len;
		take_path(d, &self, &id);
		result = kith_idfile_write(path, 0, &id, &r);
		kith_idfile_wipe(&id);
	}
	d->certificate_steps = 0;
	if (result == KITH_FILE_OK)
		kith_log(d->host.log, CERTIFICATE_RENEWED, kith_f_number("days", left_s / 86400));
	else
		kith_log(d->host.log, CERTIFICATE_UNKEPT, kith_f_text("file", path),
			 kith_f_text("why", kith_report_text(&r)));
	kith_report_clear(&r);
}
