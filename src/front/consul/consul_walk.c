/* SPDX-License-Identifier: ISC */
#include "front/consul/consul_walk.h"

#include "base/bytes.h"
#include "codec/json.h"
#include "directory/tally.h"
#include "front/http/http_slices.h"

struct walk {
	struct kith_consul_ask *ask;
	kith_consul_visit_f *visit;
	struct kith_consul_filter filter;
	struct kith_sieve sieve;
};

void kith_consul_walk_add(struct kith_consul_ask *a, const struct kith_member *m,
			  const struct kith_offer *o)
{
	kith_consul_ask_add(a, m, o, 0);
}

/* Adds the entry's items on trial. */
static bool has_item(void *walk, const struct kith_member *m, const struct kith_offer *o)
{
	struct walk *k = walk;
	struct kith_consul_ask *a = k->ask;
	const uint32_t count = a->count;
	bool is_any = false;

	/* The checks of these members change while their entries stay the same. */
	if (o == NULL && (m->self || kith_consul_is_down(m)))
		return true;
	k->visit(a, m, o);
	for (uint32_t i = count; i < a->count && !is_any; i++)
		is_any = kith_consul_ask_passes(a, &k->filter, &a->items[i]);
	a->count = count;
	return is_any;
}

static bool begin(struct walk *k, struct kith_consul_ask *a, struct kith_bytes topic,
		  kith_consul_visit_f *visit, uint32_t span)
{
	k->ask = a;
	k->visit = visit;
	k->sieve = (struct kith_sieve){.directory = a->d, .keeps = has_item, .ctx = k};
	if (!kith_consul_ask_filter(a->c, a->row->fields, &k->filter))
		return false;
	kith_consul_ask_sieve(a, &k->sieve, topic, span);
	return true;
}

static void end(struct walk *k)
{
	k->ask->has_memory &= !k->filter.lacked_memory;
	if (!k->ask->has_memory)
		kith_sieve_discard(&k->sieve);
	kith_consul_filter_fini(&k->filter);
}

/* The order of `near` needs all rows at once. */
static void visit_slice(struct walk *k, uint32_t offers)
{
	struct kith_consul_ask *a = k->ask;
	const struct kith_directory *d = a->d;
	const struct kith_http_slice at = kith_http_slice_begin(a->c);

	for (uint32_t i = at.member; (i = kith_sieve_member(&k->sieve, i)) < d->member_count; i++) {
		if (i > at.member && a->near == NULL && kith_http_slice_ends_at_member(a->c, i))
			return;
		k->visit(a, kith_directory_by_name(d, i), NULL);
	}
	for (uint32_t i = at.offer; (i = kith_sieve_offer(&k->sieve, i, offers)) < offers; i++) {
		const struct kith_offer *o = kith_directory_offer(d, i);

		if (i > at.offer && a->near == NULL && kith_http_slice_ends_at_offer(a->c, o))
			return;
		k->visit(a, o->member, o);
	}
}

bool kith_consul_walk(struct kith_consul_ask *a, struct kith_bytes topic,
		      kith_consul_visit_f *visit)
{
	const struct kith_directory *d = a->d;
	const uint32_t offers = a->row->fields == &kith_consul_check_fields ? d->offer_count : 0;
	struct walk k;
	bool is_primed;

	if (!begin(&k, a, topic, visit, d->member_count + offers))
		return false;
	is_primed = kith_sieve_prime(&k.sieve, d->member_count, 0, offers);
	if (is_primed)
		visit_slice(&k, offers);
	else
		kith_consul_ask_free(a);
	end(&k);
	return !kith_consul_ask_yields(a, is_primed);
}

/* --- names and their tags --- */

static void write_names(struct kith_http_call *c, struct kith_ranked *tally)
{
	struct kith_writer w;

	kith_write_init(&w, &kith_form_json, &c->body);
	kith_write_map(&w);
	for (uint32_t i = 0; i < kith_ranked_count(tally); i++) {
		const struct kith_tally_row *name = kith_tally_at(tally, i);

		kith_write_keyn(&w, (const char *)name->text.p, name->text.len);
		kith_write_array(&w);
		for (uint32_t k = 0; k < kith_ranked_count(name->tags); k++) {
			const struct kith_bytes tag = kith_tally_at(name->tags, k)->text;

			kith_write_textn(&w, (const char *)tag.p, tag.len);
		}
		kith_write_end(&w);
	}
	kith_write_end(&w);
}

/* The cache's other keys are longer than a version. */
static void write_names_cached(struct kith_http_call *c, const struct kith_sieve_slot *slot)
{
	const struct kith_bytes key = {(const uint8_t *)&slot->tally_version,
				       sizeof(slot->tally_version)};
	const struct kith_bytes cached = kith_http_cache_get(c->cache, c->t.now, key);

	if (cached.len > 0) {
		kith_buf_add(&c->body, cached.p, cached.len);
		return;
	}
	write_names(c, slot->tally);
	if (!c->body.bad)
		kith_http_cache_put(c->cache, c->t.now, key,
				    (struct kith_bytes){c->body.p, c->body.len});
}

void kith_consul_walk_names(struct kith_consul_ask *a)
{
	struct kith_ranked *own = NULL;
	struct walk k;

	a->near = NULL;
	if (!begin(&k, a, kith_bytes_of(""), kith_consul_walk_add, a->d->offer_count))
		return;
	if (!kith_sieve_tally(&k.sieve, &own))
		a->has_memory = false;
	end(&k);
	if (!a->has_memory)
		kith_http_say(a->c, 500, kith_strerror(KITH_ENOMEM));
	else if (k.sieve.slot == NULL)
		write_names(a->c, own);
	else if (!kith_consul_ask_yields(a, k.sieve.slot->is_primed))
		write_names_cached(a->c, k.sieve.slot);
	kith_tally_free(&own, a->d->alloc);
	kith_consul_ask_free(a);
}
