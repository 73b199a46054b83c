/* SPDX-License-Identifier: ISC */
#include "agent/follow.h"
#include "agent/agent.h"
#include "base/crc.h"
#include "host/clock.h"
#include <string.h>

enum { LOCKED = 1 }; /* no error: the next poll tries again */
static const kith_us poll_us = 500 * KITH_MS, retry_us = 30 * KITH_SECOND;

int kith_agent_file_error(enum kith_file_result result)
{
	switch (result) {
	case KITH_FILE_OK:
		return 0;
	case KITH_FILE_ABSENT:
		return KITH_ENOTFOUND;
	case KITH_FILE_BAD:
		return KITH_EMALFORMED;
	case KITH_FILE_BUSY:
		return KITH_ESTATE;
	default:
		return KITH_ESYSTEM;
	}
}

/* Reads the node's certificate and the file's. Returns whether they are for one identity. */
static bool is_own(const struct kith_agent *a, const struct kith_idfile *f,
		   struct kith_certificate *own, struct kith_certificate *cert)
{
	struct kith_member self;

	kith_node_self(a->node, &self);
	return kith_certificate_read(self.certificate.p, self.certificate.len, own) == 0 &&
	       kith_certificate_read(f->certificate, f->certificate_len, cert) == 0 &&
	       memcmp(own->identity, cert->identity, sizeof own->identity) == 0;
}

/* Does nothing unless the file's certificate is newer than the node's. */
static int take_certificate(struct kith_agent *a, const struct kith_idfile *f,
			    struct kith_report *r)
{
	const kith_us now = kith_clock_now();
	struct kith_certificate own, cert;
	const bool is_same = is_own(a, f, &own, &cert);
	int error = 0, renewal;

	if (is_same && cert.serial <= own.serial)
		return 0;
	if (!is_same || strcmp(own.name, cert.name) != 0 || strcmp(own.zone, cert.zone) != 0) {
		kith_report_add(r, NULL, 0, "another identity, name or zone needs a restart");
		return KITH_ESTATE;
	}
	for (int i = 0; i < f->vouching_count; i++)
		error = kith_node_vouch(
			a->node, now,
			(struct kith_bytes){f->vouchings[i].bytes, f->vouchings[i].len});
	renewal = kith_node_renew(a->node, now,
				  (struct kith_bytes){f->certificate, f->certificate_len});
	return renewal != 0 && error != 0 ? error : renewal; /* the delegation is the cause */
}

static int take_keys(struct kith_agent *a, struct kith_idfile *f, struct kith_report *r)
{
	struct kith_certificate own, cert;
	int error = kith_agent_file_error(kith_idfile_read(a->join_path, f, r));

	if (error == 0 && !is_own(a, f, &own, &cert)) {
		kith_report_add(r, NULL, 0, "it is not this member's file; restart to use it");
		error = KITH_EMALFORMED;
	}
	if (error == 0)
		error = kith_node_cluster_keys(a->node, f->cluster_keys, f->cluster_key_count);
	if (error == 0)
		a->follow.sums[KITH_RECEIPT_KEYS] = kith_receipt_sum(f, KITH_RECEIPT_KEYS);
	return error;
}

static int take_identity_file(struct kith_agent *a, struct kith_idfile *f, struct kith_report *r)
{
	int error = take_keys(a, f, r);

	if (error != 0)
		return error;
	kith_hubs_offer(&a->runtime.hubs, f);
	/* Only a node that is leaving refuses it. */
	(void)kith_runtime_declare(a->node, kith_defaults_merge(a->choices, f->defaults));
	error = take_certificate(a, f, r);
	if (error != 0)
		a->follow.sums[KITH_RECEIPT_REFUSED] = kith_receipt_sum(f, KITH_RECEIPT_REFUSED);
	return error;
}

static void warn(struct kith_agent *a, struct kith_followed_file *file, const char *path, int error,
		 const struct kith_report *r)
{
	if (!file->has_warned)
		kith_agent_warn(&a->events, "%s is not applied: %s", path,
				r->count > 0 ? kith_report_text(r) : kith_strerror(error));
	file->has_warned = true;
}

static void store(void *agent)
{
	struct kith_follow *w = &((struct kith_agent *)agent)->follow;

	w->result = kith_enrol_commit(&w->enrolment, &w->report);
}

/* Only the node knows of revocations. It judges the certificate before it gets the file's keys. */
static void on_stored(void *agent)
{
	struct kith_agent *a = agent;
	struct kith_follow *w = &a->follow;
	int error = kith_agent_file_error(w->result);

	if (error == 0)
		error = take_certificate(a, &w->enrolment.plan.file, &w->report);
	if (error != 0) {
		(void)kith_credentials_undo(&w->enrolment.stored);
		warn(a, &w->ticket, w->ticket_path, error, &w->report);
		w->ticket.retry_due = kith_clock_now() + retry_us;
	}
	kith_follow_fini(w);
	w->is_storing = false;
	w->due = 0;
}

static int take_ticket(struct kith_agent *a, struct kith_idfile *f, struct kith_report *r)
{
	struct kith_follow *w = &a->follow;
	struct kith_enrolment *e = &w->enrolment;
	enum kith_file_result result = kith_idfile_read(w->ticket_path, f, r);

	e->in.is_running = e->in.is_unattended = true;
	if (result == KITH_FILE_OK)
		result = kith_enrol_open(e, &a->state, 0, r);
	if (result == KITH_FILE_OK)
		result = kith_enrol_prepare(e, f, r);
	if (e->why[0] != '\0')
		kith_report_add(r, NULL, 0, "%s", e->why);
	w->is_storing = result == KITH_FILE_OK && e->changes_file;
	w->task = (struct kith_saver_task){.work = store, .done = on_stored, .ctx = a};
	if (w->is_storing)
		kith_saver_run(a->runtime.saver, &w->task);
	else
		kith_enrol_close(e);
	return result == KITH_FILE_BUSY ? LOCKED : kith_agent_file_error(result);
}

/* A missing file is no fault: the program may have removed the secret after the start. */
static void follow(struct kith_agent *a, struct kith_followed_file *file, const char *path,
		   int (*take)(struct kith_agent *, struct kith_idfile *, struct kith_report *))
{
	const kith_us now = kith_clock_now();
	struct kith_report r = {0};
	struct kith_idfile f;
	struct stat st;
	bool has_changed;
	int error;

	if (path[0] == '\0' || stat(path, &st) != 0)
		return;
	has_changed = st.st_ino != file->seen.st_ino || st.st_size != file->seen.st_size ||
		      st.st_ctim.tv_sec != file->seen.st_ctim.tv_sec ||
		      st.st_ctim.tv_nsec != file->seen.st_ctim.tv_nsec;
	if (!has_changed && now < file->retry_due)
		return;
	error = take(a, &f, &r);
	if (error != LOCKED) {
		*file = (struct kith_followed_file){st, error != 0 ? now + retry_us : KITH_NEVER,
						    file->has_warned && !has_changed};
		if (error != 0 || r.count > 0)
			warn(a, file, path, error, &r);
	}
	kith_idfile_wipe(&f);
	kith_report_clear(&r);
}

void kith_follow_confirm(struct kith_agent *a)
{
	struct kith_follow *w = &a->follow;
	struct kith_member self;

	kith_node_self(a->node, &self);
	if (!kith_node_renewal_pending(a->node, &self.mid))
		w->sums[KITH_RECEIPT_CERTIFICATE] =
			kith_crc32(self.certificate.p, self.certificate.len);
	if (memcmp(w->sums, w->written, sizeof w->sums) != 0 &&
	    kith_receipt_write(&a->state, w->sums))
		memcpy(w->written, w->sums, sizeof w->sums);
}

void kith_agent_follow_tick(struct kith_agent *a, kith_us now)
{
	struct kith_follow *w = &a->follow;

	if (now < w->due)
		return;
	w->due = now + poll_us;
	if (w->is_storing || a->runtime.renewal.write != NULL)
		return;
	follow(a, &w->identity, a->join_path, take_identity_file);
	follow(a, &w->ticket, w->ticket_path, take_ticket);
	kith_follow_confirm(a);
}

void kith_follow_fini(struct kith_follow *f)
{
	kith_enrol_close(&f->enrolment);
	kith_report_clear(&f->report);
}

int kith_agent_reload_keys(struct kith_agent *a)
{
	struct kith_report r = {0};
	struct kith_idfile f;
	const int error = kith_agent_is_inherited(a) ? KITH_ESTATE : take_keys(a, &f, &r);

	kith_idfile_wipe(&f);
	kith_report_clear(&r);
	return error;
}
