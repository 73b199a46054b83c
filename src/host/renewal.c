/* SPDX-License-Identifier: ISC */
#include "host/renewal.h"

#include "files/credentials.h"
#include "host/clock.h"
#include "host/identity.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { LOCK_WAIT_MS = 250 };

struct kith_renewal_write {
	struct kith_saver_task task;
	char path[KITH_PATH_MAX];
	struct kith_idfile renewed; /* only the name, the certificate and its delegations */
	enum kith_file_result result;
	struct kith_report report;
};

/* The next start needs the delegations that lead to the certificate's issuer. */
static void copy_delegations(const struct kith_node *node, struct kith_idfile *id)
{
	struct kith_bytes path[KITH_VOUCHINGS_MAX];

	id->vouching_count = (uint8_t)kith_node_delegations(node, path);
	for (unsigned i = 0; i < id->vouching_count; i++) {
		memcpy(id->vouchings[i].bytes, path[i].p, path[i].len);
		id->vouchings[i].len = path[i].len;
	}
}

/* Writes no secret: the identity file may be mounted so that none reaches this disk. */
static enum kith_file_result write_renewal(const struct kith_idfile *id,
					   const struct kith_state *state, struct kith_report *r)
{
	struct kith_idfile renewal = *id;
	enum kith_file_result result;
	char path[KITH_PATH_MAX];

	renewal.cluster_key_count = renewal.seed_count = 0;
	renewal.hubs.len = 0;
	renewal.defaults = (struct kith_defaults){0};
	renewal.has_identity = false;
	result = kith_idfile_write(kith_state_path(state, KITH_STATE_CERTIFICATE, path), 0,
				   &renewal, r);
	kith_idfile_wipe(&renewal);
	return result;
}

static bool is_of_same_member(const struct kith_idfile *a, const struct kith_idfile *b)
{
	struct kith_certificate of_a, of_b;

	return kith_certificate_read(a->certificate, a->certificate_len, &of_a) == 0 &&
	       kith_certificate_read(b->certificate, b->certificate_len, &of_b) == 0 &&
	       memcmp(of_a.identity, of_b.identity, sizeof(of_a.identity)) == 0;
}

static uint64_t serial_of(const struct kith_idfile *f)
{
	struct kith_certificate cert;

	return kith_certificate_read(f->certificate, f->certificate_len, &cert) == 0 ? cert.serial
										     : 0;
}

/* The wait is short, because the lock's holder may be waiting for this member. A newer certificate
 * in the file is one that the member has yet to take. */
static bool update_identity_file(const struct kith_state *state, struct kith_renewal_write *w,
				 bool is_in_file)
{
	struct kith_credentials c;
	const enum kith_file_result result =
		kith_credentials_open(&c, state, w->path, LOCK_WAIT_MS, &w->report);
	bool is_stored = result == KITH_FILE_OK && is_of_same_member(&c.file, &w->renewed);

	if (is_stored && serial_of(&c.file) <= serial_of(&w->renewed)) {
		kith_idfile_renew(&c.file, &w->renewed);
		is_stored = kith_credentials_store(&c, &c.file, &w->report) == KITH_FILE_OK;
	}
	kith_credentials_close(&c);
	return is_stored || (result == KITH_FILE_BUSY && is_in_file); /* the holder stored it */
}

static void write_files(void *store)
{
	const struct kith_renewal_store *s = store;
	struct kith_renewal_write *w = s->write;
	const struct kith_idfile *renewed = &w->renewed;
	struct kith_idfile id;

	w->result = kith_idfile_read(w->path, &id, &w->report);
	if (w->result == KITH_FILE_ABSENT)
		kith_report_add(&w->report, w->path, 0, "the identity file is gone; restore it");
	if (w->result != KITH_FILE_OK)
		return;
	if (is_of_same_member(&id, renewed)) {
		const bool is_in_file =
			memcmp(id.certificate, renewed->certificate, id.certificate_len) == 0;

		kith_idfile_renew(&id, renewed);
		w->result = write_renewal(&id, s->state, &w->report);
		if ((!is_in_file || w->result != KITH_FILE_OK) &&
		    update_identity_file(s->state, w, is_in_file))
			w->result = KITH_FILE_OK;
	} else {
		kith_report_add(&w->report, w->path, 0,
				"it now belongs to another identity; restart to use it");
		w->result = KITH_FILE_BAD;
	}
	kith_idfile_wipe(&id);
}

static void start(struct kith_renewal_store *s)
{
	struct kith_idfile *renewed = &s->write->renewed;
	struct kith_member self;

	kith_node_self(s->node, &self);
	snprintf(renewed->name, sizeof(renewed->name), "%s", self.name);
	memcpy(renewed->certificate, self.certificate.p, self.certificate.len);
	renewed->certificate_len = self.certificate.len;
	copy_delegations(s->node, renewed);
	kith_saver_run(s->saver, &s->write->task);
}

static void finish(void *store)
{
	struct kith_renewal_store *s = store;
	struct kith_renewal_write *w = s->write;
	struct kith_member self;

	kith_node_self(s->node, &self);
	if (self.certificate.len != w->renewed.certificate_len ||
	    memcmp(self.certificate.p, w->renewed.certificate, self.certificate.len) != 0) {
		kith_report_clear(&w->report);
		start(s); /* a later one arrived during the write */
		return;
	}
	if (w->result == KITH_FILE_OK)
		kith_node_certificate_stored(s->node, kith_clock_now());
	s->on_done(s->ctx, w->result == KITH_FILE_OK ? NULL : kith_report_text(&w->report));
	kith_renewal_store_fini(s);
}

void kith_renewal_store(struct kith_renewal_store *s, const char *path)
{
	if (s->write != NULL)
		return;
	s->write = calloc(1, sizeof(*s->write));
	if (s->write == NULL) {
		s->on_done(s->ctx, "out of memory");
		return;
	}
	s->write->task = (struct kith_saver_task){.work = write_files, .done = finish, .ctx = s};
	snprintf(s->write->path, sizeof(s->write->path), "%s", path);
	start(s);
}

void kith_renewal_store_fini(struct kith_renewal_store *s)
{
	if (s->write != NULL)
		kith_report_clear(&s->write->report);
	free(s->write);
	s->write = NULL;
}
