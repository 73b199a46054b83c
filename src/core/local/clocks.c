/* SPDX-License-Identifier: ISC */
#include "core/local/clocks.h"

#include "base/time.h"
#include "core/local/own.h"
#include "core/local/rotate.h"
#include "core/members/isolation.h"
#include "core/mesh/mesh.h"
#include "core/members/peer.h"
#include "core/members/ring.h"
#include "core/runtime/state.h"
#include "core/trust/words.h"
#include <string.h>

enum { DOUBT_S = 5 }; /* more than delays and whole seconds explain */

static int64_t magnitude(int64_t v)
{
	return v < 0 ? -v : v;
}

static struct kith_clock_heard *find(struct kith_clocks *c, const struct kith_mid *mid)
{
	uint32_t i;

	for (i = 0; i < c->count; i++)
		if (memcmp(c->heard[i].mid.b, mid->b, sizeof(mid->b)) == 0)
			return &c->heard[i];
	return NULL;
}

/* A free place, or that of whom we have not heard for longest. */
static struct kith_clock_heard *place(struct kith_clocks *c)
{
	struct kith_clock_heard *oldest = &c->heard[0];
	uint32_t i;

	if (c->count < KITH_CLOCKS_KEPT)
		return &c->heard[c->count++];
	for (i = 1; i < c->count; i++)
		if (c->heard[i].at < oldest->at)
			oldest = &c->heard[i];
	return oldest;
}

/* Those heard lately, in order; returns how many. */
static uint32_t sorted(const struct kith_node *n, int64_t out[KITH_CLOCKS_KEPT])
{
	const struct kith_clocks *c = n->clocks;
	uint32_t count = 0, i, j;

	for (i = 0; i < c->count; i++) {
		if (kith_us_elapsed(c->heard[i].at, n->now) > KITH_CLOCK_FRESH)
			continue;
		for (j = count++; j > 0 && out[j - 1] > c->heard[i].ahead_s; j--)
			out[j] = out[j - 1];
		out[j] = c->heard[i].ahead_s;
	}
	return count;
}

/* How many have to be heard before the median says anything. */
static uint32_t need(const struct kith_node *n)
{
	const uint32_t up = kith_mesh_neighbours_up(n);
	const uint32_t others = up > 1 ? up - 1 : 1;

	return others < KITH_CLOCKS_NEED ? others : KITH_CLOCKS_NEED;
}

static void tell(struct kith_node *n)
{
	struct kith_clocks *c = n->clocks;
	const int64_t apart_s = magnitude(c->ahead_s);
	const bool differs = apart_s > (c->differs ? KITH_CLOCK_AGREES_S : KITH_CLOCK_DIFFERS_S);
	struct kith_event e = {.kind = differs ? KITH_EVENT_CLOCK_DIFFERS : KITH_EVENT_CLOCK_AGREES,
			       .clock_ahead_s = c->ahead_s, .clock_others = c->others};

	n->stats.clock_apart_s = (uint64_t)apart_s;
	if (!c->is_apart)
		c->since = n->now;
	c->is_apart = differs;
	if (differs == c->differs || (differs && kith_us_elapsed(c->since, n->now) < KITH_CLOCK_WAIT))
		return;
	c->differs = differs;
	kith_isolation_on_clock(n, differs);
	kith_out_event(n, &e);
}

/* Of an even number of clocks the one of the middle two that is nearer to ours. */
static int64_t median(const int64_t *ahead_s, uint32_t count)
{
	const int64_t low = ahead_s[(count - 1) / 2], high = ahead_s[count / 2];

	return magnitude(low) < magnitude(high) ? low : high;
}

/* Enough clocks judge; or more than the fewer by which we are judged, who were heard when hardly
 * anybody was known, but only for the better. */
static bool are_judges(const struct kith_node *n, const int64_t *ahead_s, uint32_t count)
{
	const struct kith_clocks *c = n->clocks;

	return count >= need(n) || (c->others > 0 && count > c->others &&
				    magnitude(median(ahead_s, count)) < magnitude(c->ahead_s));
}

/* moved: by our own clock, which tells all there is to know. */
static void judge(struct kith_node *n, bool moved)
{
	struct kith_clocks *c = n->clocks;
	int64_t ahead_s[KITH_CLOCKS_KEPT];
	const uint32_t count = sorted(n, ahead_s);

	if (are_judges(n, ahead_s, count)) {
		c->ahead_s = median(ahead_s, count);
		c->others = count;
	} else if (c->others == 0 || (count > 0 && !moved)) {
		return; /* too few: for now, or since ever */
	}
	tell(n);
}

/* What we signed of others by the wrong clock is refused by them as well, and would be told again for
 * hours; who still does not answer is suspected anew. */
static void withdraw_suspicions(struct kith_node *n)
{
	uint32_t i;

	for (i = 0; i < n->peers->count; i++)
		kith_own_withdraw(n, kith_ring_at(n, i));
}

/* How far our clock is ahead of what we believe the time to be: 0 when it is trusted, or at most. */
static int64_t ahead_of_belief_s(const struct kith_node *n)
{
	return (int64_t)kith_wall_unix_s(n) - (int64_t)kith_now_unix_s(n);
}

/* The time by which we sign, less that of the others, as far as they are known. */
static int64_t signs_ahead_s(const struct kith_node *n)
{
	return n->clocks->others > 0 ? n->clocks->ahead_s - ahead_of_belief_s(n) : 0;
}

bool kith_clocks_are_far(const struct kith_node *n)
{
	return magnitude(signs_ahead_s(n)) > KITH_RECORD_SLACK_S;
}

/* Peers that are over ten years behind have booted without a clock, and sign by their snapshots. */
bool kith_clocks_drop_records(const struct kith_node *n)
{
	const int64_t ahead_s = signs_ahead_s(n);

	return ahead_s < -KITH_RECORD_BEHIND_S ||
	       (ahead_s > KITH_RECORD_AHEAD_S && ahead_s <= INT64_C(3650) * 86400);
}

bool kith_clocks_symptom(const struct kith_node *n, uint32_t at, struct kith_symptom *s)
{
	const struct kith_clock_heard *h = &n->clocks->heard[at];

	*s = (struct kith_symptom){h->mid, KITH_SYMPTOM_CLOCK, 1, h->at, -h->ahead_s};
	return kith_us_elapsed(h->at, n->now) <= KITH_CLOCK_FRESH &&
	       magnitude(h->ahead_s - ahead_of_belief_s(n)) >= KITH_RECORD_BEHIND_S;
}

/* True: the time we sign by was far from where it is, and is like that of the others now, as far as it
 * is known. What was signed by the wrong one may be taken for expired, or from the future. */
static bool mend(struct kith_node *n)
{
	struct kith_clocks *c = n->clocks;

	if (!c->is_stale || kith_clocks_are_far(n))
		return false;
	c->is_stale = false;
	c->moved_s = 0;
	kith_own_sign(n, KITH_OWN_REFRESH);
	withdraw_suspicions(n);
	if (c->others > 0) /* else nobody says that it is right */
		kith_peers_forget_future(n);
	return true;
}

/* Returns whether the lower bound stems from a wrong date: the local clock and those of the peers agree on
 * a much earlier one. Clocks that all boot in the past agree too, but predate the certificate. */
static bool is_floor_refuted(const struct kith_node *n)
{
	const struct kith_clocks *c = n->clocks;
	const struct kith_certificate *own = &n->own->certificate->c;
	const int64_t wall_s = kith_wall_unix_s(n), lifetime_max_s = INT64_C(3651) * 86400;

	return ahead_of_belief_s(n) < -KITH_RECORD_SLACK_S && c->others >= need(n) &&
	       magnitude(c->ahead_s) <= KITH_CLOCK_DIFFERS_S &&
	       wall_s + KITH_CLOCK_DIFFERS_S >= (int64_t)(own->serial / 1000) &&
	       wall_s + lifetime_max_s >= own->not_after;
}

/* A partial mesh spares probes, so the clocks that come unasked may be too few to judge. */
bool kith_clocks_want(const struct kith_node *n, const struct kith_mid *mid)
{
	const struct kith_clock_heard *h = find(n->clocks, mid);
	int64_t ahead_s[KITH_CLOCKS_KEPT];
	uint32_t count;

	if (h != NULL && kith_us_elapsed(h->at, n->now) <= KITH_CLOCK_FRESH)
		return false;
	count = sorted(n, ahead_s);
	return count == 0 || (count < need(n) &&
			      magnitude(median(ahead_s, count) - n->clocks->ahead_s) > DOUBT_S);
}

static void heard(struct kith_node *n, const struct kith_mid *mid, int64_t ahead_s)
{
	struct kith_clock_heard *h = find(n->clocks, mid);

	if (h == NULL)
		h = place(n->clocks);
	*h = (struct kith_clock_heard){*mid, n->now, ahead_s};
	judge(n, false);
	if (is_floor_refuted(n)) {
		const int64_t before_ms = kith_now_unix_ms(n);

		n->floor = (struct kith_floor){.count = 0};
		kith_clocks_moved(n, 0, kith_now_unix_ms(n) - before_ms);
	}
	(void)mend(n); /* who told us that ours is wrong may have been wrong itself */
}

/* The distance that is congruent mod 2^16 s to the one told, and nearest to `guess`. */
static int64_t nearest(int64_t told, int64_t guess)
{
	return guess + (int16_t)(uint16_t)(uint64_t)(told - guess);
}

/* 18 hours tell no days, so an ack that agrees with what is known confirms it, to the second. Else
 * it was one of the two clocks that was set, most likely right: to the local clock if the ack fits
 * that, and otherwise to what we believe the time to be. */
void kith_clocks_ack(struct kith_node *n, const struct kith_mid *mid, uint32_t clock)
{
	const struct kith_clock_heard *h = find(n->clocks, mid);
	const int64_t right = ahead_of_belief_s(n);
	const int64_t known = h != NULL ? h->ahead_s : n->clocks->others > 0 ? n->clocks->ahead_s : right;
	const int64_t told = (int64_t)kith_wall_unix_s(n) - (int64_t)clock;
	const int64_t near = nearest(told, known);
	const int64_t guess = magnitude(nearest(told, 0)) <= KITH_CLOCK_DIFFERS_S ? 0 : right;

	heard(n, mid, magnitude(near - known) <= KITH_CLOCK_DIFFERS_S ? near : nearest(told, guess));
}

void kith_clocks_hello(struct kith_node *n, const struct kith_mid *mid, uint32_t unix_s)
{
	heard(n, mid, (int64_t)kith_wall_unix_s(n) - (int64_t)unix_s);
}

kith_us kith_clocks_record_age_us(struct kith_node *n, const struct kith_mid *mid, uint32_t expires_s)
{
	const struct kith_clock_heard *h = find(n->clocks, mid);
	const int64_t signed_s = (int64_t)expires_s - KITH_RECORD_LIFE_S;

	if (h == NULL)
		return 0;
	return kith_us_max(0, ((int64_t)kith_wall_unix_s(n) - h->ahead_s - signed_s) * KITH_SECOND);
}

/* The others' clocks have not moved, so all is known at once of a host whose clock was set, perhaps
 * in several steps. */
void kith_clocks_moved(struct kith_node *n, int64_t wall_by_ms, int64_t now_by_ms)
{
	struct kith_clocks *c = n->clocks;
	const int64_t by_s = wall_by_ms / 1000, now_by_s = now_by_ms / 1000;
	bool is_rotated;
	int64_t before_s;
	uint32_t i;

	for (i = 0; i < c->count; i++)
		c->heard[i].ahead_s += by_s;
	if (c->others > 0)
		c->ahead_s += by_s;
	before_s = c->others > 0 ? magnitude(signs_ahead_s(n) - now_by_s) : 0;
	judge(n, by_s != 0);
	/* All clocks may follow the same wrong one, and nobody would know any more who is expelled. */
	if (now_by_s > KITH_RECORD_SLACK_S)
		n->words->doubt = kith_us_add(n->now, KITH_WORDS_DOUBT);
	c->moved_s += now_by_s;
	c->is_stale |= magnitude(c->moved_s) > KITH_RECORD_SLACK_S;
	is_rotated = kith_rotate_jumped(n, wall_by_ms);
	/* Nearer to what one other says that may be wrong itself: nobody else can tell, as long as our
	 * record is refused. */
	if (!mend(n) && (is_rotated || (magnitude(now_by_s) > KITH_RECORD_SLACK_S &&
					magnitude(signs_ahead_s(n)) < before_s)))
		kith_own_sign(n, is_rotated ? KITH_OWN_START : KITH_OWN_REFRESH);
}

void kith_clocks_update_floor(struct kith_node *n, const struct kith_mid *mid, uint32_t unix_s)
{
	const int64_t before_ms = kith_now_unix_ms(n);

	if (kith_floor_hear(n, mid, unix_s))
		kith_clocks_moved(n, 0, kith_now_unix_ms(n) - before_ms);
}
