/* SPDX-License-Identifier: ISC */
#include "client/roster.h"

#include "base/bytes.h"
#include "base/time.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

struct shared_breaker {
	atomic_uint refs;
	atomic_bool is_open; /* lets a ranking leave the locks of closed breakers alone */
	pthread_mutex_t lock;
	struct kith_breaker breaker;
};

struct entry {
	struct kith_rendezvous_candidate candidate;
	const struct kith_row *row;
	struct shared_breaker *shared;
};

struct kith_roster {
	atomic_uint refs;
	struct kith_copy *copy;
	uint32_t count;
	struct entry all[]; /* sorted by_instance() */
};

/* --- rosters --- */

/* A host can choose an id with another instance's hash, so the hash alone must not decide. */
static int by_instance(const void *a, const void *b)
{
	const struct entry *x = a, *y = b;
	int order;

	if (x->candidate.hash != y->candidate.hash)
		return x->candidate.hash < y->candidate.hash ? -1 : 1;
	if (x->row == y->row)
		return 0;
	order = memcmp(x->row->owner.b, y->row->owner.b, sizeof(x->row->owner.b));
	if (order == 0)
		order = strcmp(x->row->service.id, y->row->service.id);
	return order != 0 ? order : strcmp(x->row->service.name, y->row->service.name);
}

static const struct entry *find(const struct kith_roster *r, const struct kith_row *row)
{
	const struct entry wanted = {.candidate.hash = row->hash, .row = row};

	return bsearch(&wanted, r->all, r->count, sizeof(*r->all), by_instance);
}

static struct shared_breaker *breaker_for(const struct kith_roster *last,
					  const struct kith_row *row)
{
	const struct entry *was = last != NULL ? find(last, row) : NULL;
	struct shared_breaker *shared;

	if (was != NULL && !kith_breaker_is_new_run(&was->row->run, &row->run)) {
		atomic_fetch_add(&was->shared->refs, 1);
		return was->shared;
	}
	shared = calloc(1, sizeof(*shared));
	if (shared == NULL)
		return NULL;
	atomic_init(&shared->refs, 1);
	atomic_init(&shared->is_open, false);
	pthread_mutex_init(&shared->lock, NULL);
	return shared;
}

struct kith_roster *kith_roster_next(struct kith_roster *last, struct kith_copy *copy)
{
	const uint32_t count = copy->answer.services != NULL ? copy->rows.count : 0;
	struct kith_roster *r;

	if (last != NULL && last->copy == copy) {
		atomic_fetch_add(&last->refs, 1);
		return last;
	}
	r = malloc(sizeof(*r) + count * sizeof(*r->all));
	if (r == NULL)
		return NULL;
	atomic_init(&r->refs, 1);
	r->copy = kith_copy_ref(copy);
	for (r->count = 0; r->count < count; r->count++) {
		const struct kith_row *row = copy->rows.all[r->count];
		struct shared_breaker *shared = breaker_for(last, row);

		if (shared == NULL) {
			kith_roster_unref(r);
			return NULL;
		}
		r->all[r->count] = (struct entry){
			{row->hash, r->count, row->service.weight, row->weight_percent},
			row,
			shared};
	}
	qsort(r->all, count, sizeof(*r->all), by_instance);
	return r;
}

void kith_roster_unref(struct kith_roster *r)
{
	if (r == NULL || atomic_fetch_sub(&r->refs, 1) > 1)
		return;
	for (uint32_t i = 0; i < r->count; i++) {
		if (atomic_fetch_sub(&r->all[i].shared->refs, 1) > 1)
			continue;
		pthread_mutex_destroy(&r->all[i].shared->lock);
		free(r->all[i].shared);
	}
	kith_copy_unref(r->copy);
	free(r);
}

/* No timer runs, so the report first catches up. Another thread may have brought a later time. */
static bool record(struct kith_breaker *b, kith_us now, bool succeeded)
{
	while (b->state != KITH_BREAKER_CLOSED && now >= b->until)
		kith_breaker_advance(b, b->until);
	if (b->state == KITH_BREAKER_OPEN)
		return false;
	kith_breaker_record(b, kith_us_max(now, b->last_report_s * KITH_SECOND),
			    succeeded ? KITH_REPORTED_OK : KITH_REPORTED_FAIL);
	return b->state == KITH_BREAKER_OPEN;
}

int kith_roster_report(const struct kith_roster *r, kith_us now,
		       const struct kith_client_service *s, bool succeeded)
{
	struct kith_row wanted = {.service = *s, .owner = kith_client_owner(s)};
	const struct entry *e;
	bool has_opened;

	wanted.hash = kith_rendezvous_instance(&wanted.owner, kith_bytes_of(s->id));
	e = find(r, &wanted);
	if (e == NULL)
		return KITH_ENOTFOUND;
	/* Reports collide only where they are plentiful, and a sample of them decides as well. */
	if (pthread_mutex_trylock(&e->shared->lock) != 0)
		return 0;
	has_opened = record(&e->shared->breaker, now, succeeded);
	atomic_store(&e->shared->is_open, e->shared->breaker.state == KITH_BREAKER_OPEN);
	pthread_mutex_unlock(&e->shared->lock);
	return has_opened;
}

/* --- rankings --- */

struct doubt {
	kith_us since;
	struct kith_rendezvous_candidate candidate;
};

/* Returns KITH_NEVER without a doubt. As in kithd, silence weighs more than any open breaker. */
static kith_us doubted_since(const struct entry *e, kith_us now, kith_us *until)
{
	const struct kith_breaker *b = &e->shared->breaker;
	kith_us since = KITH_NEVER;

	if (e->row->is_doubted)
		return -1;
	if (!atomic_load(&e->shared->is_open))
		return KITH_NEVER;
	pthread_mutex_lock(&e->shared->lock);
	if (b->state == KITH_BREAKER_OPEN && now < b->until) {
		since = b->since;
		*until = kith_us_min(*until, b->until);
	}
	pthread_mutex_unlock(&e->shared->lock);
	return since;
}

static int latest_first(const void *a, const void *b)
{
	const struct doubt *x = a, *y = b;

	if (x->since != y->since)
		return x->since > y->since ? -1 : 1;
	return (int)x->candidate.place - (int)y->candidate.place;
}

/* Beside an instance without a path, the answer may hold last resorts that other hosts never pick. */
static bool has_pathless(const struct kith_roster *r)
{
	for (const struct entry *e = r->all; e < r->all + r->count; e++)
		if (e->row->kind == KITH_ROW_SILENT && !e->row->is_doubted)
			return true;
	return false;
}

struct kith_ranking *kith_ranking_new(const struct kith_roster *r, kith_us now)
{
	struct doubt *doubts = malloc((r->count + 1) * sizeof(*doubts));
	struct kith_ranking *k =
		doubts != NULL ? calloc(1, sizeof(*k) + r->count * sizeof(*k->all)) : NULL;
	const bool only_candidates = has_pathless(r);
	uint32_t doubtful = 0;

	if (k == NULL) {
		free(doubts);
		return NULL;
	}
	atomic_init(&k->refs, 1);
	k->until = KITH_NEVER;
	for (const struct entry *e = r->all; e < r->all + r->count; e++) {
		const kith_us since = doubted_since(e, now, &k->until);

		if (only_candidates && !e->row->is_candidate)
			continue;
		if (since == KITH_NEVER)
			k->all[k->count++] = e->candidate;
		else
			doubts[doubtful++] = (struct doubt){since, e->candidate};
	}
	qsort(doubts, doubtful, sizeof(*doubts), latest_first);
	for (uint32_t i = 0; i < doubtful; i++)
		k->all[k->count++] = doubts[i].candidate;
	k->front_count = k->count - kith_floor_limit(doubtful, k->count);
	free(doubts);
	return k;
}

void kith_ranking_unref(struct kith_ranking *k)
{
	if (k != NULL && atomic_fetch_sub(&k->refs, 1) == 1)
		free(k);
}

uint32_t kith_ranking_pick(const struct kith_ranking *k, const struct kith_copy *copy,
			   uint64_t key_hash, uint32_t most,
			   const struct kith_client_service **picked)
{
	struct kith_rendezvous best[KITH_PICKED_MAX];
	uint32_t count = kith_rendezvous_pick(key_hash, k->all, k->front_count, best, most);

	if (count < most)
		count +=
			kith_rendezvous_pick(key_hash, k->all + k->front_count,
					     k->count - k->front_count, best + count, most - count);
	for (uint32_t i = 0; i < count; i++)
		picked[i] = &copy->rows.all[best[i].place]->service;
	return count;
}
