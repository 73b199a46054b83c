/* SPDX-License-Identifier: ISC */
#include "daemon/daemon.h"
#include "daemon/net/own_names.h"
#include "daemon/program.h"
#include "base/grace.h"
#include "base/mem.h"
#include "host/clock.h"
#include "registry/losses.h"
#include "api/state/history.h"
#include "api/state/tags.h"
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const double retry_s = 5.; /* a disk that failed is tried again */

static const char *own_name(const struct kith_node *node, struct kith_member *self)
{
	kith_node_self(node, self);
	return self->name;
}

/* --- what is configured ---------------------------------------------------------------------- */

/* All of `conf`, or all as it was. 0, or an exit code. A service may always wait for its address.
 * A forbidden name is an error, except at a start, which nobody attends. */
static int configure(struct kith_offers *offers, const struct kith_node *node, const struct kith_conf *conf,
		     bool is_start, struct kith_losses *losses, struct kith_report *r)
{
	struct kith_services services;
	struct kith_member self;
	uint32_t failed;
	int code = kith_services_read(&services, conf, r), error;

	if (code != 0)
		return code;
	for (uint32_t i = 0; i < services.count; i++)
		services.all[i]->may_wait = is_start || kith_offers_allows_name(offers, services.all[i]);
	for (uint32_t i = 0; losses != NULL && i < services.count; i++)
		kith_losses_add(losses, kith_offers_find(offers, services.all[i]->id), services.all[i]);
	error = kith_offers_configure(offers, kith_clock_now(),
				      (const struct kith_definition *const *)services.all, services.count,
				      &failed);
	if (error != 0 && services.count > 0)
		code = kith_services_blame(conf, failed, error, own_name(node, &self), r);
	kith_services_free(&services);
	return code;
}

int kith_offering_configure(struct kith_daemon *d, const struct kith_conf *conf, struct kith_losses *losses,
			    struct kith_report *r)
{
	const int code = configure(d->offering.offers, d->host.node, conf, false, losses, r);

	(void)kith_offering_keep(d); /* one that was registered may be configured now */
	return code;
}

int kith_offering_check(struct kith_node *node, const char *cluster, const struct kith_conf *conf,
			struct kith_report *r, struct kith_report *hints)
{
	struct kith_offers *offers = kith_offers_new(node, &kith_alloc_libc);
	struct kith_own_addrs addrs = {0};
	struct kith_own_names names = {node, cluster, conf, &addrs};
	const struct kith_definition *offer;
	struct kith_withheld why;
	int code;

	if (offers == NULL) {
		kith_report_add(r, NULL, 0, "out of memory");
		return 71;
	}
	kith_offers_set_own_test(offers, kith_is_own_name, &names);
	code = configure(offers, node, conf, false, NULL, r);
	for (uint32_t i = 0; (offer = kith_offers_at(offers, i)) != NULL; i++) {
		if (offer->obstacle == 0)
			continue;
		kith_offers_explain(offers, offer, &why);
		kith_report_add(hints, NULL, 0, "%s; %s", why.message, why.hint);
	}
	kith_offers_free(&offers);
	kith_own_addrs_clear(&addrs);
	return code;
}

/* --- keeping --------------------------------------------------------------------------------- */

static bool has_process(uint32_t pid)
{
	return kill((pid_t)pid, 0) == 0 || errno != ESRCH;
}

static void describe_machine(struct kith_offers *offers)
{
	const struct kith_machine machine = {kith_clock_now(), kith_clock_unix_ms(), has_process,
					     kith_program_identify, kith_program_exists};

	kith_offers_set_machine(offers, &machine);
}

/* A new registration is appended: rewriting the file for each would take quadratic time. */
static bool append(struct kith_daemon *d)
{
	struct kith_kept_batch b = {.bytes = NULL};
	struct kith_buf buf;
	bool is_queued;

	kith_buf_init(&buf, &kith_alloc_libc, KITH_OFFERS_ENTRY_MAX);
	is_queued = kith_offers_added_entry(d->offering.offers, d->offering.asked, &buf) &&
		    kith_kept_add(&b, (struct kith_bytes){buf.p, buf.len}) &&
		    kith_saver_add_services(d->runtime.saver, &b, d->offering.ticket + 1);
	kith_kept_batch_free(&b);
	kith_buf_fini(&buf);
	return is_queued;
}

static void retry_later(struct kith_daemon *d)
{
	ev_timer_stop(d->host.loop, &d->offering.timer);
	ev_timer_set(&d->offering.timer, retry_s, 0.);
	ev_timer_start(d->host.loop, &d->offering.timer);
}

static bool exists(const struct kith_daemon *d, const char *name)
{
	char path[KITH_PATH_MAX];

	return access(kith_state_path(&d->state, name, path), F_OK) == 0;
}

uint64_t kith_offering_keep(struct kith_daemon *d)
{
	const uint64_t revision = kith_offers_revision(d->offering.offers);
	struct kith_kept_batch b = {.bytes = NULL};

	if (revision == d->offering.saved)
		return 0;
	if (revision == d->offering.asked)
		return d->offering.ticket; /* it is on its way */
	describe_machine(d->offering.offers);
	if (append(d)) {
		d->offering.asked = revision;
		return ++d->offering.ticket;
	}
	if (!kith_services_file_collect(d, &b)) {
		kith_kept_batch_free(&b);
		retry_later(d);
		return d->offering.ticket + 1; /* that of the next time */
	}
	d->offering.asked = revision;
	kith_saver_services(d->runtime.saver, &b, ++d->offering.ticket);
	return d->offering.ticket;
}

void kith_offering_turn(struct kith_daemon *d)
{
	const uint64_t revision = kith_offers_revision(d->offering.offers);
	const kith_us changed_at = kith_netwatch_changed_at(d->host.netwatch);

	if (changed_at != d->offering.network_changed_at)
		kith_offers_review_by(d->offering.offers, kith_clock_now());
	d->offering.network_changed_at = changed_at;
	if (revision != d->offering.seen)
		(void)kith_offering_keep(d);
	d->offering.seen = revision;
}

void kith_offering_saved(struct kith_daemon *d, uint64_t ticket, bool is_on_disk)
{
	if (!is_on_disk) {
		d->offering.saved = d->offering.asked = UINT64_MAX; /* the retry writes all entries */
		retry_later(d);
	} else if (ticket == d->offering.ticket) {
		d->offering.saved = d->offering.asked;
		d->offering.file.exists = d->offering.file.has_count = true;
		kith_services_file_mark(d);
	}
	kith_wait_kept(&d->app, kith_control_time(), KITH_RPC_KEEP_SERVICES, ticket, is_on_disk);
}

static void on_timer(struct ev_loop *, ev_timer *timer, int)
{
	(void)kith_offering_keep(timer->data);
}

/* --- and given back -------------------------------------------------------------------------- */

static void log_ignored(void *ctx, const char *id, const char *fields)
{
	const struct kith_daemon *d = ctx;

	kith_log(d->host.log, SERVICE_IGNORED, kith_f_text("id", id), kith_f_text("fields", fields));
}

static void log_dropped(void *log, const char *service, const char *check)
{
	kith_log(log, CHECK_DROPPED, kith_f_text("check", check), kith_f_text("service", service));
}

static void log_withheld(void *ctx, const struct kith_definition *offer)
{
	const struct kith_daemon *d = ctx;
	struct kith_withheld why;

	if (offer->obstacle == 0) {
		kith_log(d->host.log, SERVICE_RESUMED, kith_f_text("id", offer->id));
		return;
	}
	kith_offers_explain(d->offering.offers, offer, &why);
	kith_log(d->host.log, SERVICE_WITHHELD, kith_f_text("id", offer->id),
		 kith_f_text("why", why.message), kith_f_text("cure", why.hint));
}

static void log_failed(void *ctx, const struct kith_definition *offer, const struct kith_checked *c)
{
	char note[KITH_SERVICE_NOTE_MAX + 1], reason[KITH_SERVICE_NOTE_MAX + 64];
	struct kith_daemon *d = ctx;

	kith_check_note(note, c->health != KITH_SERVICE_PASSING ? c->output : "held down for flapping");
	if (offer == NULL) {
		kith_log(d->host.log, CHECK_UNHEALTHY, kith_f_text("check", c->check.id),
			 kith_f_text("health", kith_service_health_name(c->health)),
			 kith_f_text("why", note));
		return;
	}
	snprintf(reason, sizeof(reason), "critical for longer than its --deregister-after%s%s",
		 note[0] != '\0' ? ": " : "", note);
	kith_log(d->host.log, SERVICE_EXPIRED, kith_f_text("id", offer->id),
		 kith_f_text("check", c->check.id), kith_f_text("why", reason));
	kith_history_add(&d->app, (struct kith_history_entry){.kind = "service", .event = "changed",
							      .service = offer->name, .id = offer->id,
							      .reason = reason});
}

const char kith_offering_loss[] =
	"the file of services was damaged or missing: "
	"drains, registrations and persistent tags may be lost";

bool kith_offering_has_loss(struct kith_daemon *d)
{
	if (d->offering.has_loss && d->offering.is_set_aside)
		d->offering.has_loss = exists(d, KITH_STATE_SERVICES_DAMAGED);
	return d->offering.has_loss;
}

/* A link leaves the readable entries in place until they are written again, in case of a crash. An empty
 * file stands for a missing one. */
static void set_aside(const char *path, const char *aside, bool is_absent)
{
	struct kith_report r = {0};

	if (is_absent) {
		(void)kith_file_write(aside, KITH_FILE_NEW, "", 0, &r);
		kith_report_clear(&r);
		return;
	}
	(void)unlink(aside);
	if (link(path, aside) != 0)
		(void)rename(path, aside);
}

static void record_loss(struct kith_daemon *d, const char *path, enum kith_file_result result)
{
	const bool is_absent = result == KITH_FILE_ABSENT;
	const bool is_new = is_absent ? exists(d, KITH_STATE_HAS_SERVICES) : result != KITH_FILE_OK;
	char aside[KITH_PATH_MAX];

	kith_state_path(&d->state, KITH_STATE_SERVICES_DAMAGED, aside);
	if (is_new) {
		set_aside(path, aside, is_absent);
		kith_log(d->host.log, FILE_IGNORED, kith_f_text("what", kith_offering_loss));
	}
	d->offering.is_set_aside = exists(d, KITH_STATE_SERVICES_DAMAGED);
	d->offering.has_loss = is_new || d->offering.is_set_aside;
	snprintf(d->offering.loss_hint, sizeof(d->offering.loss_hint),
		 "drain and register again, then %s %s", d->offering.is_set_aside ? "remove" : "restart",
		 d->offering.is_set_aside ? aside : "kithd");
}

static int restore(struct kith_daemon *d, struct kith_report *why)
{
	char path[KITH_PATH_MAX], about[KITH_SERVICE_ID_MAX + 1];
	struct kith_kept_log log;
	struct kith_report r = {0};
	enum kith_file_result result;
	bool is_unfinished;

	kith_offers_on_ignored(d->offering.offers, log_ignored, d);
	kith_offers_on_dropped(d->offering.offers, log_dropped, d->host.log);
	describe_machine(d->offering.offers);
	kith_state_path(&d->state, KITH_STATE_SERVICES, path);
	result = kith_services_file_read(d, &log, &r);
	if (kith_stored_end_read(d, result, &r, why) != KITH_FILE_OK)
		return kith_file_exit_code(result);
	is_unfinished = log.is_unfinished;
	for (size_t i = 0; i < log.count; i++) {
		const int error = kith_offers_restore(d->offering.offers, kith_clock_now(),
						      log.entries[i], about);

		if (error == 0)
			continue;
		kith_log(d->host.log, SERVICE_REFUSED, kith_f_text("id", about),
			 kith_f_text("why", kith_strerror(error)));
		result = KITH_FILE_BAD;
	}
	kith_kept_log_free(&log);
	record_loss(d, path, result);
	/* A damaged file is as good as what was read of it only when it is written anew. */
	d->offering.saved = d->offering.asked = kith_offers_revision(d->offering.offers);
	if (result != KITH_FILE_OK || is_unfinished || !d->offering.file.has_count)
		d->offering.saved = d->offering.asked = UINT64_MAX;
	/* After an older release, which may have stored no session, clients get the node's full default. */
	if (d->offering.file.marked_epoch == d->offering.file.epoch)
		kith_node_service_grace(d->host.node, kith_clock_now(), KITH_INVENTORY_GRACE_US);
	/* A new host needs no inventory, because its first record can carry this flag. */
	if (result == KITH_FILE_ABSENT && !exists(d, KITH_STATE_KEPT))
		kith_node_service_retract_all(d->host.node, kith_clock_now());
	return 0;
}

const char kith_offering_tags_dropped[] =
	"the persistent tags are not advertised: they and node.tag exceed 512 bytes together "
	"(shorten node.tag, or use kith tag unset --persist KEY)";

static bool has_tag(struct kith_bytes tags, struct kith_bytes key, struct kith_bytes value)
{
	struct kith_bytes k, v;

	for (size_t at = 0; kith_tag_next(tags, &at, &k, &v);)
		if (k.len == key.len && v.len == value.len && memcmp(k.p, key.p, k.len) == 0 &&
		    memcmp(v.p, value.p, v.len) == 0)
			return true;
	return false;
}

bool kith_offering_lacks_tags(const struct kith_daemon *d)
{
	const struct kith_bytes stored = kith_offers_tags(d->offering.offers);
	struct kith_bytes key, value;
	struct kith_member self;

	kith_node_self(d->host.node, &self);
	for (size_t at = 0; d->offering.has_dropped_tags && kith_tag_next(stored, &at, &key, &value);)
		if (!has_tag(self.tags, key, value))
			return true;
	return false;
}

static void merge_tags(struct kith_daemon *d, struct kith_bytes configured)
{
	const struct kith_bytes stored = kith_offers_tags(d->offering.offers);
	const kith_us now = kith_clock_now();
	const int error = stored.len > 0 ? kith_tags_merge(d->host.node, now, configured, stored)
					 : kith_node_tags(d->host.node, now, configured);

	d->offering.has_dropped_tags = error == KITH_ETOOBIG || error == KITH_EFULL;
	if (!d->offering.has_dropped_tags)
		return;
	kith_log(d->host.log, FILE_IGNORED, kith_f_text("what", kith_offering_tags_dropped));
	(void)kith_node_tags(d->host.node, kith_clock_now(), configured);
}

void kith_offering_tags(struct kith_daemon *d, struct kith_bytes configured)
{
	struct kith_bytes tags;

	kith_offers_configure_tags(d->offering.offers, configured);
	merge_tags(d, configured);
	if (kith_offers_boot_tags(d->offering.offers, &tags))
		(void)kith_node_tags(d->host.node, kith_clock_now(), tags);
}

static void restore_tags(struct kith_daemon *d)
{
	struct kith_report r = {0};
	struct kith_tags tags;

	if (kith_tags_pack(&tags, d->conf, &r) == 0)
		kith_offering_tags(d, (struct kith_bytes){tags.bytes, tags.len});
	kith_report_clear(&r);
}

/* --- life ------------------------------------------------------------------------------------ */

int kith_offering_start(struct kith_daemon *d, struct kith_report *r)
{
	bool has_configured;
	int code;

	ev_init(&d->offering.timer, on_timer);
	kith_offers_on_withheld(d->offering.offers, log_withheld, d);
	kith_offers_on_failed(d->offering.offers, log_failed, d);
	code = configure(d->offering.offers, d->host.node, d->conf, true, NULL, r);
	if (code != 0)
		return code;
	has_configured = kith_offers_revision(d->offering.offers) > 0;
	code = restore(d, r);
	if (code != 0)
		return code;
	restore_tags(d);
	d->offering.seen = kith_offers_revision(d->offering.offers);
	d->offering.timer.data = d; /* before this nothing may be written over what is there */
	/* The next start needs the configured ids, to withdraw those that are gone by then. */
	if (has_configured)
		d->offering.saved = d->offering.asked = UINT64_MAX;
	(void)kith_offering_keep(d);
	kith_services_file_mark(d);
	return 0;
}

void kith_offering_stop(struct kith_daemon *d)
{
	struct kith_bytes tags;

	if (d->offering.timer.data == NULL)
		return;
	ev_timer_stop(d->host.loop, &d->offering.timer);
	/* How the checks are is no change, but is believed after a restart that is short. Sessions
	 * and the tags of this boot need the present clocks, in case the wall clock was set. Appended
	 * entries need to be counted. */
	if (d->offering.ticket > 1 || kith_offers_has_session(d->offering.offers) ||
	    kith_offers_boot_tags(d->offering.offers, &tags) ||
	    kith_checks_at(kith_offers_checks(d->offering.offers), 0) != NULL)
		d->offering.saved = d->offering.asked = UINT64_MAX;
	kith_checks_lease(kith_offers_checks(d->offering.offers), 0);
	(void)kith_offering_keep(d);
	d->offering.timer.data = NULL;
}
