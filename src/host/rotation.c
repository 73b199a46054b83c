/* SPDX-License-Identifier: ISC */
#include "host/rotation.h"

#include "base/bytes.h"
#include "files/credentials.h"
#include "host/clock.h"

#include <stdio.h>
#include <stdlib.h>

enum { LOCK_WAIT_MS = 250 }; /* short, because the lock's holder may be waiting for this member */
static const kith_us retry_us = 5 * KITH_SECOND;

struct kith_rotation_write {
	struct kith_saver_task task;
	char path[KITH_PATH_MAX];
	struct kith_key_rotation rotation; /* its state points to `bytes` */
	uint8_t bytes[KITH_ROTATION_STATE_MAX];
	bool is_stored, is_complete;
	struct kith_report report;
};

enum kith_file_result kith_rotation_store_restore(struct kith_rotation_store *s,
						  struct kith_report *r)
{
	char path[KITH_PATH_MAX], *bytes;
	size_t len;
	const enum kith_file_result result = kith_file_read(
		kith_state_path(s->state, KITH_STATE_ROTATION, path), 0, &bytes, &len, r);
	int error;

	if (result != KITH_FILE_OK)
		return result;
	error = kith_node_rotation_restore(s->snapshot->node,
					   (struct kith_bytes){(uint8_t *)bytes, len});
	kith_file_free(&bytes, len);
	s->is_restored = error == 0;
	if (error == 0)
		return KITH_FILE_OK;
	kith_report_add(r, path, 0, "%s",
			error == KITH_ENOMEM
				? "out of memory"
				: "damaged; using the cluster keys of the identity file");
	return error == KITH_ENOMEM ? KITH_FILE_OS : KITH_FILE_BAD;
}

static bool has_content(const char *path, struct kith_bytes wanted)
{
	struct kith_report ignored = {0};
	bool is_equal = false;
	char *bytes;
	size_t len;

	if (kith_file_read(path, 0, &bytes, &len, &ignored) == KITH_FILE_OK) {
		is_equal = kith_bytes_equal((struct kith_bytes){(uint8_t *)bytes, len}, wanted);
		kith_file_free(&bytes, len);
	}
	kith_report_clear(&ignored);
	return is_equal && kith_file_sync_parent(path) == 0;
}

/* Returns false if a later attempt may succeed. */
static bool update_identity_file(const struct kith_state *state, struct kith_rotation_write *w)
{
	struct kith_credentials c;
	enum kith_file_result result =
		kith_credentials_open(&c, state, w->path, LOCK_WAIT_MS, &w->report);
	struct kith_idfile f = c.file;

	if (result == KITH_FILE_OK &&
	    kith_rotation_apply(w->rotation.state, f.cluster, f.cluster_keys,
				&f.cluster_key_count) == 0 &&
	    memcmp(f.cluster_keys, c.file.cluster_keys, sizeof(f.cluster_keys)) != 0)
		result = kith_credentials_store(&c, &f, &w->report);
	kith_idfile_wipe(&f);
	kith_credentials_close(&c);
	return result != KITH_FILE_BUSY && result != KITH_FILE_FULL;
}

static void write_files(void *store)
{
	const struct kith_rotation_store *s = store;
	struct kith_rotation_write *w = s->write;
	const struct kith_bytes state = w->rotation.state;
	char path[KITH_PATH_MAX];

	kith_state_path(s->state, KITH_STATE_ROTATION, path);
	w->is_stored = has_content(path, state) ||
		       kith_file_write(path, 0, state.p, state.len, &w->report) == KITH_FILE_OK;
	w->is_complete = w->is_stored && update_identity_file(s->state, w);
}

static void finish(void *store)
{
	struct kith_rotation_store *s = store;
	const struct kith_rotation_write *w = s->write;

	if (w->is_stored)
		kith_node_rotation_stored(s->snapshot->node, kith_clock_now(), w->rotation.number);
	if (w->is_complete)
		s->revision = w->rotation.revision;
	else
		s->retry_at = kith_clock_now() +
			      (s->tried_revision == w->rotation.revision ? retry_us : 0);
	s->tried_revision = w->rotation.revision;
	s->on_done(s->ctx, w->is_stored ? NULL : kith_report_text(&w->report));
	kith_rotation_store_fini(s);
}

void kith_rotation_store_turn(struct kith_rotation_store *s, const char *path)
{
	struct kith_rotation_write *w;
	struct kith_key_rotation r;

	if (s->snapshot == NULL || s->write != NULL)
		return;
	kith_node_rotation(s->snapshot->node, &r);
	if (r.revision == s->revision ||
	    (r.revision == s->tried_revision && kith_clock_now() < s->retry_at))
		return;
	w = s->write = calloc(1, sizeof(*w));
	if (w == NULL)
		return;
	w->task = (struct kith_saver_task){.work = write_files, .done = finish, .ctx = s};
	snprintf(w->path, sizeof(w->path), "%s", path);
	w->rotation = r;
	w->rotation.state.p = memcpy(w->bytes, r.state.p, r.state.len);
	if (!s->is_restored)
		(void)kith_snapshot_save(s->snapshot); /* the next start notices if it fails */
	s->is_restored = false;
	kith_saver_run(s->snapshot->saver, &w->task);
}

void kith_rotation_store_fini(struct kith_rotation_store *s)
{
	if (s->write == NULL)
		return;
	kith_report_clear(&s->write->report);
	explicit_bzero(s->write, sizeof(*s->write));
	free(s->write);
	s->write = NULL;
}
