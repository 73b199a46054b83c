/* SPDX-License-Identifier: ISC */
#include "daemon/dialer.h"

#include "api/request/wait.h"
#include "base/time.h"
#include "daemon/daemon.h"
#include "daemon/runtime/journal_file.h"
#include "directory/directory_in.h"
#include "directory/targets.h"
#include "host/clock.h"

static bool fill(struct kith_daemon *d, struct kith_kept_batch *batch)
{
	uint8_t entry[KITH_PATH_ENTRY_BYTES];

	for (struct kith_link *cursor = NULL; kith_families_entry(&d->directory, &cursor, entry);)
		if (!kith_kept_add(batch, (struct kith_bytes){entry, sizeof(entry)}))
			return false;
	return true;
}

static bool restore(struct kith_daemon *d, struct kith_bytes entry)
{
	return kith_families_restore(&d->directory, kith_clock_now(), entry);
}

static const struct kith_stored_kind kind = {.name = KITH_STATE_FAMILIES,
					     .first_line = "kith-families 1\n",
					     .fill = fill,
					     .restore = restore};

static bool fill_lookups(struct kith_daemon *d, struct kith_kept_batch *batch)
{
	for (uint32_t i = 0; i < d->directory.name_count; i++) {
		const struct kith_name_group *g =
			kith_name_group_at(d->directory.sets.service_names, i);

		if (g->closed.has_closed && !kith_kept_add(batch, kith_bytes_of(g->name)))
			return false;
	}
	return true;
}

/* A stored verdict could be outdated, so the new process tests again. */
static bool restore_lookup(struct kith_daemon *d, struct kith_bytes name)
{
	struct kith_name_group *g = kith_name_group_find(d->directory.sets.service_names, name);

	if (g != NULL)
		g->closed = (struct kith_closed_name){.lookup_ages = KITH_LOOKUP_IDLE,
						      .has_closed = true};
	return true;
}

static const struct kith_stored_kind lookups_kind = {.name = KITH_STATE_LOOKUPS,
						     .first_line = "kith-lookups 1\n",
						     .fill = fill_lookups,
						     .restore = restore_lookup};

void kith_dialer_configure(struct kith_daemon *d)
{
	const bool has_tests = kith_conf_number(d->conf, KITH_OPTION_ANSWERS_FAMILIES) == 0;
	const bool is_graded = kith_conf_number(d->conf, KITH_OPTION_ANSWERS_SELECTION) == 0;

	kith_families_configure(&d->directory, has_tests);
	kith_closed_configure(&d->directory, has_tests && is_graded);
	kith_netwatch_lack_ipv4(d->host.netwatch, kith_families_lack_ipv4(&d->directory.families));
}

/* New tests replace an unreadable file within seconds, so it does not prevent a start. */
void kith_dialer_restore(struct kith_daemon *d)
{
	struct kith_report why = {0};
	const bool has_families = kith_stored_restore(d, &kind, &why) == KITH_FILE_OK;

	if (kith_stored_restore(d, &lookups_kind, &why) != KITH_FILE_OK || !has_families)
		kith_log(d->host.log, FILE_IGNORED, kith_f_text("what", kith_report_text(&why)));
	kith_report_clear(&why);
	kith_dialer_configure(d);
}

static void on_families(void *daemon, const struct kith_path_test *test, int omitted)
{
	struct kith_daemon *d = daemon;
	const struct kith_member *m = kith_directory_find_member(&d->directory, &test->mid);

	if (omitted > 0)
		kith_log(d->host.log, FAMILY_OMITTED, kith_f_text("node", m->name),
			 kith_f_addr("addr", &test->to[test->to[1].family == omitted]));
	else if (omitted == 0)
		kith_log(d->host.log, FAMILY_RESTORED, kith_f_text("node", m->name),
			 kith_f_number("port", test->to[0].port));
	kith_netwatch_lack_ipv4(d->host.netwatch, kith_families_lack_ipv4(&d->directory.families));
}

static void on_replies(struct ev_loop *, ev_io *io, int)
{
	kith_path_tests_read(io->data, kith_clock_now());
}

bool kith_dialer_start(struct kith_daemon *d)
{
	struct kith_dialer *p = &d->dialer;

	p->tests = (struct kith_path_tests){.directory = &d->directory,
					    .node = d->host.node,
					    .on_families = on_families,
					    .ctx = d};
	if (!kith_path_tests_open(&p->tests))
		return false;
	ev_io_init(&p->replies, on_replies, p->tests.fd, EV_READ);
	p->replies.data = &p->tests;
	ev_io_start(d->host.loop, &p->replies);
	return true;
}

/* A lookup that must wait longer sets resume_at again. */
kith_us kith_dialer_turn(struct kith_daemon *d)
{
	struct kith_families *families = &d->directory.families;
	struct kith_dialer *p = &d->dialer;
	kith_us due;

	if (families->resume_at != 0 && families->resume_at <= d->app.t.now) {
		families->resume_at = 0;
		kith_dns_resume(d->dns);
		kith_wait_resume_lookups(&d->app);
	}
	if (p->stored_revision != families->revision)
		kith_stored_save(d, &p->file, &kind);
	p->stored_revision = families->revision;
	if (d->directory.closed.has_name_news)
		kith_stored_save(d, &p->lookups_file, &lookups_kind);
	d->directory.closed.has_name_news = false;
	due = kith_path_tests_turn(&p->tests, d->app.t.now);
	return kith_us_min(due, families->resume_at != 0 ? families->resume_at : KITH_NEVER);
}

/* A family that still waits for its first test must stay out of the next process's answers. */
void kith_dialer_stop(struct kith_daemon *d)
{
	struct kith_dialer *p = &d->dialer;
	const bool was_testing = p->tests.family_files > 0;

	if (ev_is_active(&p->replies))
		ev_io_stop(d->host.loop, &p->replies);
	kith_path_tests_close(&p->tests);
	if (was_testing || p->file.is_outdated)
		kith_stored_save(d, &p->last_file, &kind);
}
