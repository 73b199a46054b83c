/* SPDX-License-Identifier: ISC */
#include "api/calls/watch.h"

#include "api/calls/services.h"
#include "directory/pause.h"

bool kith_watch_has_news(const struct kith_watch *w)
{
	return !w->has_begun || (w->has_more && w->feed->is_filled) ||
	       w->version < w->feed->version;
}

bool kith_watch_needs_snapshot(const struct kith_watch *w)
{
	return !w->has_begun ||
	       (w->feed->forgotten > w->version && w->feed->forgotten > w->snapshot);
}

static const struct kith_feed_row *row_at(struct kith_link *link)
{
	return KITH_CONTAINER(link, struct kith_feed_row, by_version);
}

struct key_text {
	char text[2 * sizeof(struct kith_feed_key) + 1];
};

static struct key_text key_of(const struct kith_feed *f, const struct kith_feed_row *row)
{
	struct key_text key;

	kith_hex_write((const uint8_t *)&row->key,
		       f->query.is_members ? sizeof(row->key.member) : sizeof(row->key), key.text);
	return key;
}

/* The feed can lag behind the node. It then reports the removal of a missing row later. */
static void write_row(struct kith_request *r, const struct kith_feed *f,
		      const struct kith_feed_row *row)
{
	const struct kith_offer *listed;
	struct kith_member member;
	struct kith_offer offer;

	kith_pause_step(r->s->host.directory);
	if (f->query.is_members) {
		if (kith_node_member(r->s->host.node, &row->key.member, &member) != 0)
			return;
		kith_write_key(&r->w, key_of(f, row).text);
		kith_write_member(r, &member, false);
		return;
	}
	listed = kith_directory_find(r->s->host.directory, &row->key.member, row->key.service);
	if (listed == NULL)
		return;
	offer = *listed;
	offer.route.is_duplicate = false;
	offer.route.is_held = (row->flags & KITH_ROW_HELD) != 0;
	offer.route.is_unsteady = (row->flags & KITH_ROW_STEADY) == 0;
	kith_write_key(&r->w, key_of(f, row).text);
	kith_write_service(r, &offer);
}

static void write_rows(struct kith_request *r, const struct kith_watch *w, struct kith_link *first,
		       struct kith_link *end)
{
	kith_write_key_array(&r->w, "removed");
	for (struct kith_link *at = first; at != end; at = at->next)
		if ((row_at(at)->flags & KITH_ROW_LISTED) == 0 && row_at(at)->version > w->snapshot)
			kith_write_text(&r->w, key_of(w->feed, row_at(at)).text);
	kith_write_end(&r->w);
	kith_write_key_map(&r->w, w->feed->query.is_members ? "members" : "services");
	for (struct kith_link *at = first; at != end; at = at->next)
		if ((row_at(at)->flags & KITH_ROW_LISTED) != 0)
			write_row(r, w->feed, row_at(at));
	kith_write_end(&r->w);
	if (w->feed->query.is_members)
		return;
	kith_write_key_map(&r->w, "silent");
	for (struct kith_link *at = first; at != end; at = at->next)
		if (row_at(at)->flags == KITH_ROW_STEADY)
			write_row(r, w->feed, row_at(at));
	kith_write_end(&r->w);
}

static const struct kith_feed_row *move_at(struct kith_link *link)
{
	return KITH_CONTAINER(link, struct kith_feed_row, by_move);
}

/* Round trips are no news, so those beyond the limit wait for the next batch. */
static void write_rtts(struct kith_request *r, struct kith_watch *w, uint32_t count_max)
{
	struct kith_link *end = &w->feed->by_move, *at = end;

	while (at->prev != end && move_at(at->prev)->move > w->moves)
		at = at->prev;
	kith_write_key_map(&r->w, "rtts_us");
	for (; at != end && count_max > 0; at = at->next, count_max--) {
		const struct kith_feed_row *row = move_at(at);
		char id[2 * sizeof(row->key.member) + 1];

		kith_hex_write(row->key.member.b, sizeof(row->key.member), id);
		if (row->rtt_us != KITH_FAR_US)
			kith_write_key_u64(&r->w, id, row->rtt_us);
		else
			kith_write_key_null(&r->w, id);
	}
	kith_write_end(&r->w);
	w->moves = at != end ? move_at(at)->move - 1 : w->feed->moves;
}

uint32_t kith_watch_write(struct kith_watch *w, struct kith_request *r, uint32_t rows_max)
{
	struct kith_feed *f = w->feed;
	const bool is_snapshot = kith_watch_needs_snapshot(w);
	struct kith_link *first, *end;
	uint32_t count = 0;

	if (is_snapshot)
		*w = (struct kith_watch){
			.feed = f, .snapshot = f->version, .moves = f->moves, .has_begun = true};
	first = kith_feed_after(f, w->version, w->has_more ? &w->last : NULL);
	for (end = first; end != &f->by_version && count < rows_max; end = end->next)
		count++;
	w->has_more = end != &f->by_version || !f->is_filled;
	w->version = end != &f->by_version ? row_at(end->prev)->version : f->version;
	if (count > 0)
		w->last = row_at(end->prev)->key;
	kith_write_key_bool(&r->w, "snapshot", is_snapshot);
	kith_write_key_bool(&r->w, "more", w->has_more);
	write_rows(r, w, first, end);
	if (!w->has_more && w->moves != f->moves)
		write_rtts(r, w, rows_max);
	return count;
}
