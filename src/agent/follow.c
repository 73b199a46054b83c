/* SPDX-License-Identifier: ISC */
#include "agent/follow.h"
#include "agent/agent.h"
#include "agent/ticket.h"
#include "base/crc.h"
#include "files/keyring.h"
#include "host/clock.h"
#include <string.h>

static const kith_us poll_us = 500 * KITH_MS, retry_us = 30 * KITH_SECOND;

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
	error = take_certificate(a, f, r);
	if (error != 0)
		a->follow.sums[KITH_RECEIPT_REFUSED] = kith_receipt_sum(f, KITH_RECEIPT_REFUSED);
	return error;
}

static void store(void *agent)
{
	struct kith_agent *a = agent;
	struct kith_idfile before;

	if (kith_idfile_read(a->join_path, &before, &a->follow.report) == KITH_FILE_OK)
		kith_keyring_note(a->state.path, &before, &a->follow.file);
	kith_idfile_wipe(&before);
	(void)!kith_idfile_write(a->join_path, 0, &a->follow.file, &a->follow.report);
}

static void on_stored(void *agent)
{
	struct kith_agent *a = agent;

	if (a->follow.report.count > 0) {
		kith_agent_warn(&a->events, "cannot store the ticket's cluster keys: %s",
				kith_report_text(&a->follow.report));
		a->follow.ticket.retry_due = kith_clock_now() + retry_us;
	}
	kith_follow_fini(&a->follow);
	a->follow.is_storing = false;
}

/* The node judges the certificate first, so that a wrong ticket changes no file and no key. */
static int take_ticket(struct kith_agent *a, struct kith_idfile *f, struct kith_report *r)
{
	struct kith_follow *w = &a->follow;
	int result = kith_agent_file_error(kith_idfile_read(w->ticket_path, f, r));

	if (result == 0)
		result = kith_agent_ticket_use(f, NULL, &a->state, r);
	if (result != 1)
		return result;
	result = kith_agent_file_error(kith_idfile_read(a->join_path, &w->file, r));
	if (result == 0)
		result = take_certificate(a, f, r);
	if (result != 0)
		return result;
	/* The renewal store adds the certificate afterwards, in the same thread. */
	memcpy(w->file.cluster_keys, f->cluster_keys, sizeof f->cluster_keys);
	w->file.cluster_key_count = f->cluster_key_count;
	if (f->seed_count > 0) {
		memcpy(w->file.seeds, f->seeds, sizeof f->seeds);
		w->file.seed_count = f->seed_count;
	}
	w->task = (struct kith_saver_task){.work = store, .done = on_stored, .ctx = a};
	w->is_storing = true;
	kith_saver_run(a->saver, &w->task);
	return 0;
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
	*file = (struct kith_followed_file){st, error != 0 ? now + retry_us : KITH_NEVER};
	if (has_changed && (error != 0 || r.count > 0))
		kith_agent_warn(&a->events, "%s is not applied: %s", path,
				r.count > 0 ? kith_report_text(&r) : kith_strerror(error));
	kith_idfile_wipe(&f);
	kith_report_clear(&r);
}

void kith_follow_confirm(struct kith_agent *a)
{
	struct kith_follow *w = &a->follow;
	struct kith_member self;

	kith_node_self(a->node, &self);
	/* The next command must not edit the file while the renewal store rewrites it. */
	if (!kith_node_renewal_pending(a->node, &self.mid))
		w->sums[KITH_RECEIPT_CERTIFICATE] =
			kith_crc32(self.certificate.p, self.certificate.len);
	if (memcmp(w->sums, w->written, sizeof w->sums) != 0 &&
	    kith_receipt_write(&a->state, w->sums))
		memcpy(w->written, w->sums, sizeof w->sums);
}

void kith_follow_tick(struct kith_agent *a, kith_us now)
{
	struct kith_follow *w = &a->follow;

	if (now < w->due)
		return;
	w->due = now + poll_us;
	if (w->is_storing || a->renewal.write != NULL)
		return;
	follow(a, &w->identity, a->join_path, take_identity_file);
	follow(a, &w->ticket, w->ticket_path, take_ticket);
	kith_follow_confirm(a);
}

void kith_follow_fini(struct kith_follow *f)
{
	kith_idfile_wipe(&f->file);
	kith_report_clear(&f->report);
}

int kith_agent_reload_keys(struct kith_agent *a)
{
	struct kith_report r = {0};
	struct kith_idfile f;
	const int error = take_keys(a, &f, &r);

	kith_idfile_wipe(&f);
	kith_report_clear(&r);
	return error;
}
