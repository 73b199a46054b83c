/* SPDX-License-Identifier: ISC */
#include "host/hubs.h"

#include "files/credentials.h"
#include "host/clock.h"
#include <kith/mesh.h>
#include <stdio.h>
#include <string.h>

enum { LOCK_WAIT_MS = 250 }; /* short, because the lock's holder may be waiting for this member */
static const kith_us poll_us = 250 * KITH_MS, retry_us = 5 * KITH_SECOND;

static bool is_proven(const struct kith_hubs_file *f)
{
	return kith_hub_list_eq(&f->newest, &f->proven);
}

/* --- seeds ----------------------------------------------------------------------------------- */

static void add_hubs(struct kith_seeds_list *to, const struct kith_hub_list *l)
{
	char seed[KITH_HUB_TEXT_MAX + 1];

	for (size_t at = 0; kith_hub_list_next(l, &at, seed);)
		kith_seeds_list_add(to, seed);
}

static void add_all(struct kith_seeds_list *to, const struct kith_seeds_list *from)
{
	for (size_t i = 0; i < from->count; i++)
		kith_seeds_list_add(to, from->texts[i]);
}

static void add_of_file(struct kith_seeds_list *to, const struct kith_idfile *id)
{
	for (uint8_t i = 0; i < id->seed_count; i++)
		kith_seeds_list_add(to, id->seeds[i]);
}

/* Adds the hubs, the newest first, and returns how many are not in the newest list. */
static size_t collect(const struct kith_hubs *h, struct kith_seeds_list *to)
{
	size_t newest;

	add_hubs(to, &h->lists.newest);
	newest = to->count;
	add_hubs(to, &h->lists.proven);
	if (h->lists.proven.len == 0)
		add_all(to, &h->of_file);
	for (size_t i = 0; i < h->lingering_count; i++)
		kith_seeds_list_add(to, h->lingering[i]);
	return to->count - newest;
}

static size_t publish(struct kith_hubs *h)
{
	struct kith_seeds_list list = {.count = 0};

	if (h->prefers_configured)
		add_all(&list, &h->configured);
	h->keeps_former = collect(h, &list) > 0 && !is_proven(&h->lists);
	add_all(&list, &h->configured);
	return kith_seeder_set(h->seeder, &list);
}

static bool answers(const struct kith_hubs *h, const char *seed)
{
	size_t count;
	const struct kith_addr *addrs = kith_seeder_find(h->seeder, seed, &count);

	for (size_t i = 0; i < count; i++)
		if (kith_node_hub_at(h->node, &addrs[i], NULL))
			return true;
	return false;
}

/* --- the files ------------------------------------------------------------------------------- */

/* Returns false if a later attempt may succeed. A file without seeds marks the first host. */
static bool update_identity_file(const struct kith_hubs *h, struct kith_report *r)
{
	const struct kith_hub_list *list = &h->write.file.proven;
	struct kith_credentials c;
	enum kith_file_result result =
		kith_credentials_open(&c, h->state, h->join_path, LOCK_WAIT_MS, r);
	struct kith_idfile f = c.file;

	if (result == KITH_FILE_OK && kith_hub_list_number(&f.hubs) < kith_hub_list_number(list)) {
		f.hubs = *list;
		if (f.seed_count > 0)
			f.seed_count = kith_hub_line_seeds(list, f.seeds);
		result = kith_credentials_store(&c, &f, r);
	}
	kith_idfile_wipe(&f);
	kith_credentials_close(&c);
	return result != KITH_FILE_BUSY && result != KITH_FILE_FULL;
}

/* Runs in the saver's thread. */
static void write_files(void *hubs)
{
	struct kith_hubs *h = hubs;
	struct kith_hubs_write *w = &h->write;
	struct kith_report r = {0};

	w->is_stored = kith_hubs_file_write(h->state, &w->file, &r) == KITH_FILE_OK;
	snprintf(w->why, sizeof w->why, "%.*s", (int)strcspn(kith_report_text(&r), "\n"),
		 kith_report_text(&r));
	w->is_complete = w->is_stored && (!is_proven(&w->file) || update_identity_file(h, &r));
	kith_report_clear(&r);
}

/* The operator stops the former hubs after the confirmations, so a crash must not undo one. */
static void confirm(struct kith_hubs *h, const struct kith_hubs_file *stored)
{
	struct kith_hub_list held;

	if (kith_hub_list_read(&held, kith_node_hubs(h->node)) &&
	    kith_hub_list_eq(&held, &stored->proven))
		kith_node_hubs_confirm(h->node, kith_clock_now());
}

static void on_written(void *hubs)
{
	struct kith_hubs *h = hubs;

	h->is_writing = false;
	h->is_unstored |= !h->write.is_complete;
	h->write_due = h->write.is_complete ? 0 : kith_clock_now() + retry_us;
	if (h->write.is_stored)
		confirm(h, &h->write.file);
	h->on_news(h->ctx, KITH_HUBS_WRITTEN, h->write.is_stored ? NULL : h->write.why);
}

static void store(struct kith_hubs *h)
{
	if (!h->is_unstored || h->is_writing || kith_clock_now() < h->write_due)
		return;
	h->is_unstored = false;
	h->is_writing = true;
	h->write = (struct kith_hubs_write){
		.task = {.work = write_files, .done = on_written, .ctx = h}, .file = h->lists};
	kith_saver_run(h->saver, &h->write.task);
}

void kith_hubs_restore(struct kith_hubs *h, struct kith_report *r)
{
	struct kith_report found = {0};
	enum kith_file_result result;
	char path[KITH_PATH_MAX];

	if (kith_node_mesh(h->node) == KITH_MESH_FULL)
		return;
	result = kith_hubs_file_read(h->state, &h->lists, &found);
	kith_report_clear(&found);
	if (result == KITH_FILE_OK &&
	    kith_node_hubs_restore(h->node, kith_clock_now(),
				   kith_hub_list_bytes(&h->lists.newest)) == KITH_EAUTH)
		result = KITH_FILE_BAD;
	if (result == KITH_FILE_OK) {
		confirm(h, &h->lists);
	} else if (result != KITH_FILE_ABSENT) {
		memset(&h->lists, 0, sizeof h->lists);
		kith_report_add(r, kith_state_path(h->state, KITH_STATE_HUBS, path), 0,
				"damaged or unreadable; using the hubs of the identity file");
	}
}

bool kith_hubs_are_stored(const struct kith_idfile *id, const struct kith_state *state)
{
	struct kith_report ignored = {0};
	struct kith_hubs_file f;
	const bool are_stored =
		id->hubs.len > 0 ||
		(state != NULL && kith_hubs_file_read(state, &f, &ignored) == KITH_FILE_OK &&
		 kith_hub_list_is_converted(&f.newest));

	kith_report_clear(&ignored);
	return are_stored;
}

void kith_hubs_add_stored(struct kith_seeds_list *to, const struct kith_idfile *id,
			  const struct kith_state *state)
{
	struct kith_report ignored = {0};
	struct kith_hubs_file f;

	add_of_file(to, id);
	add_hubs(to, &id->hubs);
	if (state == NULL)
		return;
	(void)kith_hubs_file_read(state, &f, &ignored);
	kith_report_clear(&ignored);
	add_hubs(to, &f.newest);
	add_hubs(to, &f.proven);
}

/* --- changes --------------------------------------------------------------------------------- */

static void note_change(struct kith_hubs *h, enum kith_hubs_news news)
{
	char seeds[KITH_HUB_TEXT_MAX + 1];

	h->is_unstored = true;
	h->on_news(h->ctx, news, kith_hub_list_text(&h->lists.newest, seeds));
}

static bool follow_node(struct kith_hubs *h)
{
	struct kith_hub_list held;

	if (!kith_hub_list_read(&held, kith_node_hubs(h->node)) ||
	    kith_hub_list_eq(&held, &h->lists.newest))
		return false;
	h->lists.newest = held;
	note_change(h, KITH_HUBS_NEW_LIST);
	return true;
}

static bool lingers(const struct kith_hubs *h, const char *seed)
{
	for (size_t i = 0; i < h->lingering_count; i++)
		if (strcmp(h->lingering[i], seed) == 0)
			return true;
	return false;
}

/* Proves the newest list, and drops former hubs. Returns whether the seeds have changed. */
static bool settle(struct kith_hubs *h)
{
	struct kith_seeds_list all = {.count = 0};
	struct kith_hub_seed seeds[sizeof all.texts / sizeof *all.texts] = {};
	const size_t former = collect(h, &all), lingered = h->lingering_count;
	const bool was_proven = is_proven(&h->lists);
	bool is_proven_now;

	for (size_t i = 0; i < all.count; i++)
		seeds[i] = (struct kith_hub_seed){.is_newest = i < all.count - former,
						  .answers = answers(h, all.texts[i]),
						  .lingers = lingers(h, all.texts[i])};
	is_proven_now = kith_hubs_settle(seeds, all.count, was_proven,
					 kith_hubs_have_lagging_member(h->node));
	h->lingering_count = 0;
	for (size_t i = 0; i < all.count; i++)
		if (seeds[i].lingers)
			memcpy(h->lingering[h->lingering_count++], all.texts[i],
			       sizeof *h->lingering);
	if (is_proven_now == was_proven)
		return h->lingering_count < lingered;
	h->lists.proven = h->lists.newest;
	note_change(h, KITH_HUBS_ANSWERED);
	return true;
}

/* The node refuses the list if its mesh must stay full, or if it has a newer one. */
void kith_hubs_offer(struct kith_hubs *h, const struct kith_idfile *id)
{
	if (id->hubs.len > 0)
		(void)kith_node_hubs_restore(h->node, kith_clock_now(),
					     kith_hub_list_bytes(&id->hubs));
}

size_t kith_hubs_set(struct kith_hubs *h, const struct kith_idfile *id,
		     const struct kith_seeds_list *configured)
{
	h->of_file.count = h->configured.count = 0;
	add_of_file(&h->of_file, id);
	add_all(&h->configured, configured);
	kith_hubs_offer(h, id);
	(void)follow_node(h);
	/* A crash may have come between the two files. */
	h->is_unstored |= is_proven(&h->lists) &&
			  kith_hub_list_number(&id->hubs) < kith_hub_list_number(&h->lists.proven);
	h->is_started = true;
	return publish(h);
}

void kith_hubs_tick(struct kith_hubs *h)
{
	bool is_changed;

	if (!h->is_started || kith_node_hubs(h->node).len == 0 || kith_clock_now() < h->due)
		return;
	h->due = kith_clock_now() + poll_us;
	is_changed = follow_node(h);
	if (!is_proven(&h->lists) || h->lingering_count > 0)
		is_changed |= settle(h);
	if (is_changed)
		(void)publish(h);
	store(h);
}
