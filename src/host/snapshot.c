/* SPDX-License-Identifier: ISC */
#include "host/snapshot.h"
#include "base/time.h"
#include "host/clock.h"
#include <string.h>

/* A burst of changes is one write, and the gap between writes doubles while changes go on.
 * An idle node writes a time mark, which bounds the apparent age of its state after a crash. */
static const kith_us delay_us = KITH_SECOND, gap_max_us = 60 * KITH_SECOND,
		     idle_us = 300 * KITH_SECOND;

enum {
	SLACK_BYTES = 64 * 1024, /* a small file is not worth a rewrite */
	SLICE_ENTRIES = 256
};

static void begin(struct kith_snapshot *s, bool is_whole)
{
	kith_kept_batch_free(&s->batch);
	s->is_whole = is_whole;
	if (is_whole)
		kith_node_keep_all(s->node);
}

static bool has_running_peer(const struct kith_node *node)
{
	struct kith_member m;

	for (uint32_t cursor = 0; kith_node_members(node, &cursor, &m);)
		if (!m.self && (m.status == KITH_STATUS_ALIVE || m.status == KITH_STATUS_SUSPECT))
			return true;
	return false;
}

/* Passes the batch to the saver. If entries were lost, the next save rewrites the file. */
static void end(struct kith_snapshot *s, bool is_lost)
{
	struct kith_kept_batch *b = &s->batch;
	const size_t len = b->len;

	s->is_saving = false;
	/* The write before this one may have failed meanwhile. */
	s->is_lost = is_lost || (s->is_lost && !s->is_whole);
	if (s->is_lost || len == 0) {
		kith_kept_batch_free(b);
		return;
	}
	s->size = s->is_whole ? len : s->size + len;
	s->live = s->is_whole ? len : s->live;
	s->saved = kith_clock_now();
	s->is_alone = !has_running_peer(s->node);
	kith_saver_kept(s->saver, b, s->is_whole, ++s->ticket);
}

/* Starts or continues a save. Returns false if more entries remain. */
static bool save_some(struct kith_snapshot *s, uint32_t most)
{
	struct kith_bytes entry;

	if (kith_file_is_unread(s->read_result))
		return true;
	if (!s->is_saving)
		begin(s, s->is_lost);
	s->is_saving = true;
	for (; most > 0; most--) {
		const bool is_any = kith_node_keep(s->node, &entry);

		if (!is_any && !s->is_whole && s->size + s->batch.len > 2 * s->live + SLACK_BYTES) {
			begin(s, true);
		} else if (!is_any || !kith_kept_add(&s->batch, entry)) {
			end(s, is_any);
			return true;
		}
	}
	return false;
}

uint64_t kith_snapshot_save(struct kith_snapshot *s)
{
	if (s->is_lost)
		s->is_saving = false; /* an append in progress would be dropped */
	while (!save_some(s, UINT32_MAX))
		continue;
	if (s->is_lost)
		return s->ticket + 1;
	return s->ticket != s->stored_ticket ? s->ticket : 0;
}

void kith_snapshot_step(struct kith_snapshot *s)
{
	const kith_us now = kith_clock_now();

	if (!s->is_saving && now - s->saved >= s->gap / 2) /* an urgent save leaves the gap alone */
		s->gap = now - s->saved >= idle_us ? delay_us : kith_us_min(2 * s->gap, gap_max_us);
	s->due = now;
	if (save_some(s, SLICE_ENTRIES))
		s->due = kith_clock_now() + (s->is_lost ? gap_max_us : idle_us);
}

void kith_snapshot_changed(struct kith_snapshot *s)
{
	if (s->is_alone && has_running_peer(s->node)) {
		s->is_alone = false;
		s->due = 0;
	}
	s->due = kith_us_min(s->due, kith_us_max(s->saved + s->gap, kith_clock_now() + delay_us));
}

void kith_snapshot_follow_trust(struct kith_snapshot *s)
{
	const kith_us gap_us = 100 * KITH_MS; /* a sync can bring thousands */
	const uint64_t digest = kith_node_trust_digest(s->node);

	if (s->is_saving || digest == s->trust_digest) /* that save may have passed the record */
		return;
	s->trust_digest = digest;
	s->due = kith_us_min(s->due, kith_us_max(s->saved + gap_us, kith_clock_now()));
}

void kith_snapshot_saved(struct kith_snapshot *s, uint64_t ticket, bool is_stored)
{
	if (is_stored) {
		s->stored_ticket = ticket;
		return;
	}
	s->is_lost = true;
	kith_snapshot_changed(s);
}

struct restored {
	uint32_t refused, untrusted;
	size_t live;
	bool has_expired;
};

/* Loads the entries, newest first. An entry that may depend on another one stays in the log.
 * Returns whether another pass could load more. */
static bool restore_pass(struct kith_node *node, struct restored *s, struct kith_kept_log *log)
{
	struct kith_bytes *waiting = log->entries + log->count;
	bool is_any_taken = false;

	if (log->count == 0)
		return false;
	s->untrusted = 0;
	for (size_t i = log->count; i-- > 0;) {
		struct kith_bytes entry = log->entries[i];
		int error = kith_node_restore(node, kith_clock_now(), entry);

		if (error == 0)
			s->live += KITH_KEPT_FRAME + entry.len;
		else if (error == KITH_ECERT || error == KITH_ESCOPE || error == KITH_EREVOKED ||
			 error == KITH_ENOTFOUND)
			*--waiting = entry;
		else if (error != KITH_EREPLAY && error != KITH_EEXPIRED)
			s->refused++;
		s->untrusted += error == KITH_ECERT || error == KITH_ESCOPE;
		s->has_expired |= error == KITH_EEXPIRED;
		is_any_taken = is_any_taken || error == 0;
	}
	log->count = (size_t)(log->entries + log->count - waiting);
	memmove(log->entries, waiting, log->count * sizeof *waiting);
	return is_any_taken && log->count > 0;
}

uint32_t kith_snapshot_restore(struct kith_snapshot *s, struct kith_node *node,
			       struct kith_saver *saver, const struct kith_state *state,
			       struct kith_report *r)
{
	struct restored restored = {0};
	struct kith_kept_log log;
	char path[KITH_PATH_MAX];

	*s = (struct kith_snapshot){.node = node, .saver = saver, .gap = delay_us};
	kith_state_path(state, KITH_STATE_KEPT, path);
	s->read_result = kith_kept_read(path, KITH_KEPT_NODE, &log, r);
	/* Nothing can be appended to a damaged or missing file. */
	s->is_lost = s->read_result != KITH_FILE_OK;
	while (restore_pass(node, &restored, &log))
		continue;
	/* Behind a newer entry, the expired ones would look recent to the next start. */
	s->is_lost |= restored.has_expired;
	s->is_alone = !has_running_peer(node);
	s->size = log.len;
	s->live = restored.live;
	s->trust_digest = kith_node_trust_digest(node);
	s->saved = kith_clock_now() - idle_us;
	s->due = kith_clock_now() + idle_us;
	kith_kept_log_free(&log);
	return restored.refused + restored.untrusted;
}
