/* SPDX-License-Identifier: ISC */
/* The functions of consul_ask.h that write a list: from the cache, at once, or in slices. */
#include "api/request/wait.h"
#include "base/search.h"
#include "codec/json.h"
#include "directory/pause.h"
#include "front/consul/consul_ask.h"
#include "front/http/http_slices.h"

enum { SERVICE_SLICES_MAX = 12 }; /* each selects among all instances of the service again */

static void write_list(struct kith_consul_ask *a)
{
	struct kith_writer w;

	kith_write_init(&w, &kith_form_json, &a->c->body);
	kith_write_array(&w);
	for (uint32_t i = 0; i < a->count; i++) {
		kith_pause_step(a->d);
		a->row->write(&w, a, &a->items[i]);
	}
	kith_write_end(&w);
	kith_http_slice_end(a->c);
}

/* Returns the place of the first item whose instance has at least this rank in the directory. */
static uint32_t place_of(const struct kith_consul_ask *a, uint32_t rank)
{
	return KITH_LOWER_BOUND(i, rank > 0 ? a->count : 0,
				kith_directory_offer_rank(a->d, &a->items[i].offer->service) <
					rank);
}

/* Writes the next slice of one service's items. The order of `near` has no place at which to go on. */
static void write_instances(struct kith_consul_ask *a)
{
	const uint32_t first = place_of(a, kith_http_slice_begin(a->c).offer);
	const uint32_t end_min = a->near == NULL ? first + a->count / SERVICE_SLICES_MAX : a->count;
	struct kith_writer w;

	kith_write_init(&w, &kith_form_json, &a->c->body);
	kith_write_array(&w);
	for (uint32_t i = first; i < a->count; i++) {
		if (i > end_min && a->items[i].offer != a->items[i - 1].offer &&
		    kith_http_slice_ends_at_offer(a->c, a->items[i].offer))
			break;
		kith_pause_step(a->d);
		a->row->write(&w, a, &a->items[i]);
	}
	kith_write_end(&w);
	kith_http_slice_end(a->c);
}

void kith_consul_ask_answer(struct kith_consul_ask *a)
{
	if (kith_consul_ask_select(a))
		write_list(a);
	kith_consul_ask_free(a);
}

/* An instance changes or goes only with a new index, so its address identifies it. */
static void write_cache_key(const struct kith_consul_ask *a, struct kith_buf *key)
{
	const uint64_t head[] = {(uintptr_t)a->row, a->answer_index};

	kith_buf_add(key, head, sizeof(head));
	for (const struct kith_consul_item *item = a->items; item < a->items + a->count; item++) {
		const uint64_t words[] = {(uintptr_t)item->offer,
					  (uint64_t)item->check << 1 | item->route.is_held};

		kith_buf_add(key, words, sizeof(words));
	}
}

static void write_list_cached(struct kith_consul_ask *a, struct kith_bytes key)
{
	struct kith_http_call *c = a->c;
	const struct kith_bytes cached = kith_http_cache_get(c->cache, c->t.now, key);
	const bool is_unchanged = c->slices.index == a->answer_index;

	if (cached.len > 0) {
		kith_http_slices_free(c);
		kith_buf_add(&c->body, cached.p, cached.len);
		return;
	}
	write_instances(a);
	if (c->status == 200 && is_unchanged && !c->body.bad)
		kith_http_cache_put(c->cache, c->t.now, key,
				    (struct kith_bytes){c->body.p, c->body.len});
}

void kith_consul_ask_answer_cached(struct kith_consul_ask *a)
{
	struct kith_buf key;

	if (!kith_consul_ask_select(a))
		return;
	kith_buf_init(&key, a->d->alloc, KITH_HTTP_CACHE_ENTRY_BYTES);
	if (a->count > 0)
		write_cache_key(a, &key);
	if (a->count == 0 && kith_wait_withholds_empty(&a->c->r))
		kith_http_answer(a->c, 0, NULL);
	else if (key.len == 0 || key.bad)
		write_instances(a);
	else
		write_list_cached(a, (struct kith_bytes){key.p, key.len});
	kith_buf_fini(&key);
	kith_consul_ask_free(a);
}
