/* SPDX-License-Identifier: ISC */
#include "proxy/choice.h"
#include "base/addr.h"
#include "base/mem.h"
#include "base/time.h"
#include "program/say.h"

#include <errno.h>

#define PATIENCE_US (20 * KITH_MS)
#define PATIENCE_UNKNOWN_US (250 * KITH_MS)
#define PROBE_GAP_MAX_US (900 * KITH_MS)
#define ROUND (INT64_C(1) << 40) /* the interval of the weight 1, in a tier's own time */
#define TIME_MAX (INT64_C(1) << 60)

void kith_choice_init(struct kith_choice *c, struct kith_choice_io io, uint64_t seed)
{
	*c = (struct kith_choice){.io = io};
	kith_list_init(&c->avoided);
	kith_rng_init_u64(&c->rng, seed);
	for (size_t i = 0; i < 2 * (size_t)KITH_RANKS_MAX; i++)
		kith_heap_init(&c->tiers[i].turns, &kith_alloc_libc);
}

/* --- turns ----------------------------------------------------------------------------------- */

static int64_t interval(const struct kith_upstream *u)
{
	return ROUND / (u->weight > 0 ? u->weight : 1);
}

static struct kith_endpoint *first_open(struct kith_upstream *u)
{
	for (struct kith_endpoint *e = u->endpoints;
	     u->is_listed && e < u->endpoints + u->endpoint_count; e++)
		if (!kith_list_has(&e->avoided))
			return e;
	return NULL;
}

/* An instance keeps its place within its interval, so that a pause hardly moves the shares. */
static void leave_turns(struct kith_choice *c, struct kith_upstream *u)
{
	struct kith_tier *t = &c->tiers[u->tier];

	if (!kith_heap_has(&u->turn))
		return;
	u->turn_left = (double)(u->turn.at - t->time) / (double)interval(u);
	kith_heap_stop(&t->turns, &u->turn);
}

static void review_turn(struct kith_choice *c, struct kith_upstream *u)
{
	struct kith_tier *t = &c->tiers[u->tier];

	if (first_open(u) == NULL) {
		leave_turns(c, u);
	} else if (!kith_heap_has(&u->turn)) {
		if (!kith_heap_reserve(&t->turns, t->turns.count + 1))
			kith_exit_without_memory();
		kith_heap_set(&t->turns, &u->turn,
			      t->time + (int64_t)(u->turn_left * (double)interval(u)));
	}
}

static size_t best_tier(const struct kith_choice *c)
{
	size_t i = 0;

	while (i < 2 * (size_t)KITH_RANKS_MAX - 1 && c->tiers[i].turns.count == 0)
		i++;
	return i;
}

bool kith_choice_has_any(const struct kith_choice *c)
{
	return c->tiers[best_tier(c)].turns.count > 0;
}

struct kith_endpoint *kith_choice_next(struct kith_choice *c, struct kith_upstream *same)
{
	struct kith_tier *t = &c->tiers[best_tier(c)];
	struct kith_upstream *u;

	if (same != NULL && first_open(same) != NULL)
		return first_open(same);
	if (t->turns.count == 0)
		return NULL;
	u = KITH_CONTAINER(kith_heap_first(&t->turns), struct kith_upstream, turn);
	for (uint32_t i = u->turn.at > TIME_MAX ? t->turns.count : 0; i-- > 0;)
		t->turns.nodes[i]->at -= TIME_MAX;
	t->time = u->turn.at;
	kith_heap_set(&t->turns, &u->turn, t->time + interval(u));
	return first_open(u);
}

/* --- avoidance ------------------------------------------------------------------------------- */

kith_us kith_choice_patience_us(const struct kith_endpoint *e)
{
	const kith_us rtt_us = e->rtt_us > 0 ? e->rtt_us : e->upstream->rtt_us;

	return rtt_us < 0 ? PATIENCE_UNKNOWN_US : PATIENCE_US + 2 * rtt_us;
}

static void cancel_probe(struct kith_choice *c, struct kith_endpoint *e)
{
	if (e->probe == NULL)
		return;
	c->io.cancel(c->io.ctx, e->probe);
	e->probe = NULL;
	c->probe_count--;
}

static void stop_avoiding(struct kith_choice *c, struct kith_endpoint *e)
{
	cancel_probe(c, e);
	kith_list_remove(&e->avoided);
	c->confirmed_count -= e->is_confirmed;
	e->is_confirmed = false;
	e->probe_gap_us = 0;
}

/* One late reply is no news, so only a failed probe is reported. */
static void confirm(struct kith_choice *c, struct kith_endpoint *e, int error)
{
	e->error = error;
	if (e->is_confirmed)
		return;
	e->is_confirmed = true;
	c->confirmed_count++;
	c->io.on_change(c->io.ctx, e);
}

static struct kith_endpoint *endpoint_at(struct kith_upstream *u, const struct kith_addr *addr)
{
	for (struct kith_endpoint *e = u->endpoints;
	     u->is_listed && e < u->endpoints + u->endpoint_count; e++)
		if (kith_addr_eq(&e->addr, addr))
			return e;
	return NULL;
}

void kith_choice_failed(struct kith_choice *c, struct kith_upstream *u,
			const struct kith_addr *addr, int error)
{
	struct kith_endpoint *e = endpoint_at(u, addr);

	if (e == NULL || kith_list_has(&e->avoided))
		return;
	e->error = error;
	e->probed_at = INT64_MIN / 2;
	kith_list_append(c->avoided.next, &e->avoided); /* first in the list */
	c->probe_at = 0;
	review_turn(c, u);
}

void kith_choice_connected(struct kith_choice *c, struct kith_upstream *u,
			   const struct kith_addr *addr, kith_us took_us)
{
	struct kith_endpoint *e = endpoint_at(u, addr);
	bool was_confirmed;

	if (e == NULL)
		return;
	if (took_us < KITH_SECOND) /* or else the kernel has sent its request again */
		e->rtt_us = 1 + (e->rtt_us > 0 && !kith_list_has(&e->avoided)
					 ? (7 * e->rtt_us + took_us) / 8
					 : took_us);
	if (!kith_list_has(&e->avoided))
		return;
	was_confirmed = e->is_confirmed;
	stop_avoiding(c, e);
	review_turn(c, u);
	if (was_confirmed)
		c->io.on_change(c->io.ctx, e);
}

static kith_us probe_due(const struct kith_endpoint *e, bool is_held)
{
	const bool hurries = is_held && e->probe == NULL;

	return e->probed_at +
	       (hurries ? kith_us_min(e->probe_gap_us, KITH_HELD_PROBE_GAP_US) : e->probe_gap_us);
}

static void start_probe(struct kith_choice *c, struct kith_endpoint *e, kith_us now)
{
	const kith_us patience_us = kith_choice_patience_us(e);
	int error = 0;

	e->probed_at = now;
	e->probe_gap_us = kith_us_min(2 * e->probe_gap_us, PROBE_GAP_MAX_US) + patience_us;
	kith_list_remove(&e->avoided);
	kith_list_append(&c->avoided, &e->avoided);
	e->probe = c->io.probe(c->io.ctx, e, &error);
	c->probe_count += e->probe != NULL;
	if (error != 0)
		confirm(c, e, error);
}

void kith_choice_probe(struct kith_choice *c, bool is_held, kith_us now)
{
	struct kith_link *last = c->avoided.prev, *link = NULL;
	size_t started = 0;

	if (kith_list_is_empty(&c->avoided) || (!is_held && now < c->probe_at))
		return;
	c->probe_at = KITH_NEVER;
	for (struct kith_link *next = c->avoided.next; link != last;) {
		struct kith_endpoint *e =
			KITH_CONTAINER(link = next, struct kith_endpoint, avoided);

		next = link->next;
		if (now >= probe_due(e, is_held) && e->probe != NULL) {
			cancel_probe(c, e);
			confirm(c, e, ETIMEDOUT);
		}
		if (now >= probe_due(e, is_held) && c->probe_count < KITH_PROBES_MAX &&
		    started++ < KITH_PROBES_MAX)
			start_probe(c, e, now);
		c->probe_at = kith_us_min(c->probe_at,
					  kith_us_max(probe_due(e, false), now + PATIENCE_US));
	}
}

void kith_choice_probed(struct kith_choice *c, struct kith_endpoint *e, int error, kith_us now)
{
	e->probe = NULL;
	c->probe_count--;
	if (error == 0)
		kith_choice_connected(c, e->upstream, &e->addr, now - e->probed_at);
	else
		confirm(c, e, error);
}

/* --- answers --------------------------------------------------------------------------------- */

struct kith_upstream *kith_choice_find(const struct kith_choice *c, const char *key)
{
	struct kith_upstream *u;

	HASH_FIND_STR(c->upstreams, key, u);
	return u;
}

/* A random first turn spreads the heavy instances among the light ones, and the proxies of all hosts
 * over all instances. */
static struct kith_upstream *add(struct kith_choice *c, const struct kith_choice_row *row)
{
	const size_t key_size = strlen(row->key) + 1, name_size = strlen(row->name) + 1;
	struct kith_upstream *u = kith_new_or_exit(sizeof(*u) + key_size + name_size);

	memcpy(u->key, row->key, key_size);
	u->name = memcpy(u->key + key_size, row->name, name_size);
	u->turn_left = kith_rng_below(&c->rng, UINT32_MAX) / (double)UINT32_MAX;
	HASH_ADD_KEYPTR(hh, c->upstreams, u->key, key_size - 1, u);
	return u;
}

static void forget_endpoints(struct kith_choice *c, struct kith_upstream *u)
{
	while (u->endpoint_count > 0)
		stop_avoiding(c, &u->endpoints[--u->endpoint_count]);
}

static bool has_addrs(const struct kith_upstream *u, const struct kith_choice_row *row)
{
	for (size_t i = 0; i < u->endpoint_count && i < row->addr_count; i++)
		if (!kith_addr_eq(&u->endpoints[i].addr, &row->addrs[i]))
			return false;
	return u->endpoint_count == row->addr_count;
}

void kith_choice_begin(struct kith_choice *c)
{
	c->answer++;
	c->listed_count = 0;
}

void kith_choice_put(struct kith_choice *c, const struct kith_choice_row *row)
{
	const unsigned rank = row->rank < KITH_RANKS_MAX ? row->rank : KITH_RANKS_MAX - 1;
	const uint8_t tier = (uint8_t)(2 * rank + (row->weight == 0));
	struct kith_upstream *u = kith_choice_find(c, row->key);

	if (u == NULL)
		u = add(c, row);
	if (u->answer == c->answer)
		return;
	if (u->tier != tier || u->weight != row->weight)
		leave_turns(c, u);
	if (!has_addrs(u, row)) {
		forget_endpoints(c, u);
		for (size_t i = 0; i < row->addr_count; i++)
			u->endpoints[u->endpoint_count++] =
				(struct kith_endpoint){.upstream = u, .addr = row->addrs[i]};
	}
	u->answer = c->answer;
	u->tier = tier;
	u->weight = row->weight;
	u->rtt_us = row->rtt_us;
	u->is_listed = true;
	u->lacks_role = false;
	c->listed_count++;
	review_turn(c, u);
}

static void free_if_unused(struct kith_choice *c, struct kith_upstream *u)
{
	if (u->is_listed || u->users > 0)
		return;
	HASH_DEL(c->upstreams, u);
	free(u);
}

void kith_choice_end(struct kith_choice *c)
{
	struct kith_upstream *u, *next;

	HASH_ITER(hh, c->upstreams, u, next)
	{
		if (u->answer == c->answer)
			continue;
		u->is_listed = false;
		leave_turns(c, u);
		forget_endpoints(c, u);
		free_if_unused(c, u);
	}
}

void kith_choice_release(struct kith_choice *c, struct kith_upstream *u)
{
	u->users--;
	free_if_unused(c, u);
}

void kith_choice_fini(struct kith_choice *c)
{
	kith_choice_begin(c);
	kith_choice_end(c);
	for (size_t i = 0; i < 2 * (size_t)KITH_RANKS_MAX; i++)
		kith_heap_fini(&c->tiers[i].turns);
}
