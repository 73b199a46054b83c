/* SPDX-License-Identifier: ISC */
#include "sim/scenario/verbs_claim.h"

#include "sim/scenario/observers.h"
#include "sim/world/answers.h"
#include "sim/world/offers.h"

#include "sim/world/claims.h"
#include "sim/world/user_events.h"

#include <inttypes.h>
#include <kith/mesh.h>
#include <string.h>

typedef const struct scenario_value value;

/* --- time and claims --------------------------------------------------------------------------- */

void scenario_run_run(struct scenario *s, const struct scenario_value *v)
{
	cluster_run(s->cluster, v[0].us);
}

void scenario_run_agree(struct scenario *s, const struct scenario_value *v)
{
	const kith_us began = s->cluster->world.now;
	const struct observers observers = observers_choose(s, NULL, NULL);

	cluster_wait_all_see_all(s->cluster, v[0].us);
	cluster_wait_equal_roots(s->cluster, v[0].us - (s->cluster->world.now - began));
	observers_require(&observers);
}

static bool have_joined(struct cluster *c, void *arg)
{
	const struct scenario_value *v = arg;
	struct kith_view view;
	uint32_t i;

	for (i = 0; i < v->host_count; i++) {
		if (c->nodes[v->hosts[i]].node == NULL)
			return false;
		cluster_view(c, v->hosts[i], &view);
		if (!view.joined)
			return false;
	}
	return true;
}

void scenario_run_joined(struct scenario *s, const struct scenario_value *v)
{
	cluster_wait(s->cluster, v[1].us, have_joined, (void *)(uintptr_t)v, "the hosts have joined");
}

static bool have_converted(struct cluster *c, void *arg)
{
	const struct scenario_value *v = arg;

	for (uint32_t i = 0; i < v->host_count; i++) {
		const struct cluster_node *n = &c->nodes[v->hosts[i]];

		if (n->node == NULL || kith_node_hubs_of(n->node, &n->mid) != KITH_HUBS_FOLLOWED)
			return false;
	}
	return true;
}

void scenario_run_converted(struct scenario *s, const struct scenario_value *v)
{
	cluster_wait(s->cluster, v[1].us, have_converted, (void *)(uintptr_t)v,
		     "the hosts follow the signed hubs");
}

static bool have_exited(struct cluster *c, void *arg)
{
	const struct scenario_value *v = arg;

	for (uint32_t i = 0; i < v->host_count; i++)
		if (c->nodes[v->hosts[i]].node != NULL)
			return false;
	return true;
}

void scenario_run_exited(struct scenario *s, const struct scenario_value *v)
{
	for (uint32_t i = 0; i < v[0].host_count; i++) {
		const struct cluster_node *n = &s->cluster->nodes[v[0].hosts[i]];

		CLUSTER_CHECK(s->cluster, n->starts > 0, "%s has never run: start it first", n->name);
	}
	cluster_wait(s->cluster, v[1].us, have_exited, (void *)(uintptr_t)v, "the hosts have exited");
}

struct asked {
	struct observers observers;
	value *who;
	int status;
	bool any; /* one pair suffices */
};

static bool holds(struct cluster *c, void *arg)
{
	const struct asked *q = arg;
	uint32_t o, w;

	for (o = 0; o < c->count; o++) {
		if (!observers_has(&q->observers, o, CLUSTER_ANY))
			continue;
		for (w = 0; w < q->who->host_count; w++)
			if ((cluster_status(c, o, q->who->hosts[w]) == q->status) == q->any &&
			    observers_has(&q->observers, o, q->who->hosts[w]))
				return q->any;
	}
	return !q->any;
}

static bool holds_somewhere(struct cluster *c, void *arg)
{
	struct asked q = *(const struct asked *)arg;

	q.any = true;
	return holds(c, &q);
}

void scenario_run_is(struct scenario *s, const struct scenario_value *v)
{
	struct asked q = {observers_choose(s, &v[2], &v[0]), &v[0], v[1].status, false};

	CLUSTER_CHECK(s->cluster, holds(s->cluster, &q), "the hosts are not in the expected state");
}

/* The pair of the boundary: at no observer before `after`, at each of them by `within`. */
void scenario_run_wait(struct scenario *s, const struct scenario_value *v)
{
	struct asked q = {observers_choose(s, &v[2], &v[0]), &v[0], v[1].status, false};
	struct cluster *c = s->cluster;
	const kith_us from = v[5].given ? s->mark : c->world.now;

	CLUSTER_CHECK(c, c->world.now <= from + (v[3].given ? v[3].us : v[4].us),
		      "that time after the mark has passed: put the shortest wait first");
	if (v[3].given)
		CLUSTER_CHECK(c, !cluster_try_wait(c, from + v[3].us - c->world.now, holds_somewhere, &q),
			      "a host saw the state earlier than %.3f s", (double)v[3].us / 1e6);
	cluster_wait(c, from + v[4].us - c->world.now, holds, &q, "the hosts reach the expected state");
	observers_require(&q.observers);
}

void scenario_run_mark(struct scenario *s, const struct scenario_value *)
{
	s->mark = s->cluster->world.now;
	answers_mark(s->cluster);
}

void scenario_run_never(struct scenario *s, const struct scenario_value *v)
{
	uint32_t i, k;

	for (i = 0; i < v[0].host_count; i++) {
		if (!v[2].given)
			cluster_forbid(s->cluster, CLUSTER_ANY, v[0].hosts[i],
				       (enum kith_status)v[1].status);
		for (k = 0; k < v[2].host_count; k++)
			cluster_forbid(s->cluster, v[2].hosts[k], v[0].hosts[i],
				       (enum kith_status)v[1].status);
	}
	observers_await(s, &v[2], &v[0], true);
}

void scenario_run_allow(struct scenario *s, const struct scenario_value *)
{
	observers_settle(s);
	cluster_allow_all(s->cluster);
}

struct tagged {
	struct observers observers;
	value *v;
};

static bool is_tagged(struct cluster *c, void *arg)
{
	const struct tagged *t = arg;
	value *v = t->v;
	uint32_t o, w;

	for (o = 0; o < c->count; o++)
		for (w = 0; w < v[0].host_count; w++)
			if (observers_has(&t->observers, o, v[0].hosts[w]) &&
			    !cluster_tag_is(c, o, v[0].hosts[w], v[1].word, v[2].word))
				return false;
	return true;
}

void scenario_run_tagged(struct scenario *s, const struct scenario_value *v)
{
	struct tagged t = {observers_choose(s, &v[3], &v[0]), v};

	cluster_wait(s->cluster, v[4].us, is_tagged, &t, "the given hosts see the tag");
	observers_require(&t.observers);
}

/* --- services ---------------------------------------------------------------------------------- */

/* Whether all observers list it on this port; 0: none lists it as usable. */
struct offered {
	struct observers observers;
	value *hosts;
	const char *name;
	uint16_t port;
};

static bool is_offered(struct cluster *c, void *arg)
{
	const struct offered *f = arg;
	uint32_t o, w;

	for (o = 0; o < c->count; o++)
		for (w = 0; w < f->hosts->host_count; w++)
			if (observers_has(&f->observers, o, f->hosts->hosts[w]) &&
			    cluster_offered(c, o, f->hosts->hosts[w], f->name) != f->port)
				return false;
	return true;
}

void scenario_run_offered(struct scenario *s, const struct scenario_value *v)
{
	struct offered f = {observers_choose(s, &v[3], &v[0]), &v[0], v[1].word, (uint16_t)v[2].number};

	cluster_wait(s->cluster, v[4].us, is_offered, &f, "the given hosts list the service");
	observers_require(&f.observers);
}

void scenario_run_missing(struct scenario *s, const struct scenario_value *v)
{
	struct offered f = {observers_choose(s, &v[2], &v[0]), &v[0], v[1].word, 0};

	cluster_wait(s->cluster, v[3].us, is_offered, &f, "the given hosts no longer list the service");
	observers_require(&f.observers);
}

void scenario_run_steady(struct scenario *s, const struct scenario_value *v)
{
	uint32_t i, k;

	for (i = 0; i < v[0].host_count; i++) {
		if (!v[2].given)
			cluster_steady(s->cluster, CLUSTER_ANY, v[0].hosts[i], v[1].word);
		for (k = 0; k < v[2].host_count; k++)
			cluster_steady(s->cluster, v[2].hosts[k], v[0].hosts[i], v[1].word);
	}
	observers_await(s, &v[2], &v[0], false);
}

void scenario_run_changes(struct scenario *s, const struct scenario_value *v)
{
	struct cluster *c = s->cluster;
	const struct observers observers = observers_choose(s, &v[2], &v[0]);

	for (uint32_t o = 0; o < c->count; o++)
		for (uint32_t w = 0; w < v[0].host_count; w++) {
			uint32_t changes;

			if (!observers_has(&observers, o, v[0].hosts[w]))
				continue;
			CLUSTER_CHECK(c, c->nodes[o].node != NULL, "%s is not running", c->nodes[o].name);
			changes = answers_find(&c->nodes[o], v[0].hosts[w], v[1].word).changes;
			CLUSTER_CHECK(c, changes <= v[3].number, "%s of %s entered or left the answers of %s %u times",
				      v[1].word, c->nodes[v[0].hosts[w]].name, c->nodes[o].name, changes);
		}
}

/* --- traffic ----------------------------------------------------------------------------------- */

/* Returns the bytes offered to a link, or for link 0 the mean payload that a host has sent. */
static uint64_t bytes_so_far(const struct cluster *c, uint8_t link, const struct scenario_value *from)
{
	const uint32_t count = from->given ? from->host_count : c->count;
	uint64_t sum = 0;

	if (link != 0)
		return c->net.links[link].offered_bytes;
	for (uint32_t i = 0; i < count; i++) {
		const struct net_host *h = &c->net.hosts[from->given ? from->hosts[i] : i];

		sum += h->udp_bytes_sent + h->tcp_bytes_sent;
	}
	return sum / count;
}

static bool is_any_running(struct cluster *c)
{
	for (uint32_t i = 0; i < c->count; i++)
		if (cluster_is_running(c, i))
			return true;
	return false;
}

void scenario_run_traffic(struct scenario *s, const struct scenario_value *v)
{
	struct cluster *c = s->cluster;
	const uint8_t link = v[0].given ? c->net.hosts[v[0].hosts[0]].link : 0;
	const uint64_t before = bytes_so_far(c, link, &v[3]);
	uint64_t bytes_per_s;

	CLUSTER_CHECK(c, !v[0].given || link != 0, "the host is behind no link: add a link statement");
	CLUSTER_CHECK(c, !v[0].given || !v[3].given, "across and from exclude each other: remove one");
	CLUSTER_CHECK(c, v[2].us > 0, "the time is 0: use 10s, for example");
	CLUSTER_CHECK(c, is_any_running(c), "the assertion has no observer: start a host first");
	cluster_run(c, v[2].us);
	bytes_per_s = (bytes_so_far(c, link, &v[3]) - before) * KITH_SECOND / (uint64_t)v[2].us;
	if (c->opts.events)
		printf("%11.6f traffic was %" PRIu64 " B/s\n", (double)(c->world.now - WORLD_START) / 1e6,
		       bytes_per_s);
	CLUSTER_CHECK(c, bytes_per_s <= v[1].number, "the traffic is %" PRIu64 " B/s", bytes_per_s);
}

/* --- user events ------------------------------------------------------------------------------- */

struct delivered {
	struct observers observers;
	value *origins;
	const char *name;
	uint64_t count, lost;
	uint32_t host, origin; /* the last pair that was read, and its result */
	struct user_events seen;
};

static bool is_delivered(struct cluster *c, void *arg)
{
	struct delivered *d = arg;

	for (d->host = 0; d->host < c->count; d->host++) {
		if (!observers_has(&d->observers, d->host, CLUSTER_ANY))
			continue;
		CLUSTER_CHECK(c, c->nodes[d->host].node != NULL, "%s is not running",
			      c->nodes[d->host].name);
		for (uint32_t i = 0; i < d->origins->host_count; i++) {
			d->origin = d->origins->hosts[i];
			if (!observers_has(&d->observers, d->host, d->origin))
				continue;
			d->seen = user_events_read(c, d->host, d->origin, d->name);
			if (d->seen.count - d->seen.expired != d->count || d->seen.lost != d->lost)
				return false;
		}
	}
	return true;
}

void scenario_run_delivered(struct scenario *s, const struct scenario_value *v)
{
	struct delivered d = {.observers = observers_choose(s, &v[4], &v[0]), .origins = &v[0],
			      .name = v[1].word, .count = v[2].given ? v[2].number : 1,
			      .lost = v[3].number};
	struct cluster *c = s->cluster;

	CLUSTER_CHECK(c, cluster_try_wait(c, v[5].us, is_delivered, &d),
		      "not within %.3f s: %s has %u such events of %s, %u of them expired, and reports %u lost",
		      (double)v[5].us / 1e6, c->nodes[d.host].name, d.seen.count, c->nodes[d.origin].name,
		      d.seen.expired, d.seen.lost);
	observers_require(&d.observers);
}

/* --- counters ---------------------------------------------------------------------------------- */

static const struct {
	const char *name;
	size_t offset;
} stats[] = {
#define X(name, help) {#name, offsetof(struct kith_stats, name)},
	KITH_STATS(X)
#undef X
#define X(name, help) {"drops." #name, offsetof(struct kith_stats, drops.name)},
	KITH_DROPS(X)
#undef X
};

bool scenario_stat_find(const char *name, uint32_t *row)
{
	for (*row = 0; *row < sizeof(stats) / sizeof(stats[0]); ++*row)
		if (strcmp(stats[*row].name, name) == 0)
			return true;
	return false;
}

uint64_t scenario_stat_read(const struct kith_stats *st, uint32_t row)
{
	uint64_t n;

	memcpy(&n, (const uint8_t *)st + stats[row].offset, sizeof(n));
	return n;
}

void scenario_run_stat(struct scenario *s, const struct scenario_value *v)
{
	const struct observers observers = observers_choose(s, &v[1], NULL);
	struct kith_stats st;
	uint64_t sum = 0;
	uint32_t i;

	for (i = 0; i < s->cluster->count; i++) {
		if (!observers_has(&observers, i, CLUSTER_ANY) || s->cluster->nodes[i].node == NULL)
			continue;
		cluster_stats(s->cluster, i, &st);
		sum += scenario_stat_read(&st, v[0].stat);
	}
	CLUSTER_CHECK(s->cluster, !v[2].given || sum >= v[2].number, "%s is %" PRIu64 ", below the minimum",
		      stats[v[0].stat].name, sum);
	CLUSTER_CHECK(s->cluster, !v[3].given || sum <= v[3].number, "%s is %" PRIu64 ", above the maximum",
		      stats[v[0].stat].name, sum);
}

/* --- the end ----------------------------------------------------------------------------------- */

static const char *const remain_names[SCENARIO_REMAIN_COUNT] = {
#define X(upper, lower, help) [SCENARIO_REMAIN_##upper] = #lower,
	SCENARIO_REMAINS(X)
#undef X
};

void scenario_run_remains(struct scenario *s, const struct scenario_value *v)
{
	uint8_t bit = 0;
	uint32_t i;

	while (strcmp(remain_names[bit], v[0].word) != 0)
		bit++;
	for (i = 0; i < v[1].host_count; i++)
		s->remains[v[1].hosts[i]] |= (uint8_t)(1u << bit);
}

/* A revoked insider runs on, and suspects everyone that now ignores it. */
static bool is_suspected(struct cluster *c, uint32_t h)
{
	uint32_t o;

	for (o = 0; o < c->count; o++)
		if (cluster_is_running(c, o) && !c->nodes[o].is_revoked &&
		    cluster_status(c, o, h) == KITH_STATUS_SUSPECT)
			return true;
	return false;
}

static bool is_cut(const struct cluster *c, uint32_t h)
{
	const struct net_host *host = &c->net.hosts[h];

	return host->offline || host->group != 0 || net_is_cut(&c->net, h);
}

void scenario_settle(struct scenario *s)
{
	struct cluster *c = s->cluster;
	uint32_t h;
	int bit;

	observers_settle(s);
	for (h = 0; h < c->count; h++) {
		const bool is[SCENARIO_REMAIN_COUNT] = {
			[SCENARIO_REMAIN_DOWN] = c->nodes[h].node == NULL,
			[SCENARIO_REMAIN_PAUSED] = c->net.hosts[h].stopped,
			[SCENARIO_REMAIN_CUT] = is_cut(c, h),
			[SCENARIO_REMAIN_SUSPECT] = is_suspected(c, h),
		};

		for (bit = 0; bit < SCENARIO_REMAIN_COUNT; bit++)
			CLUSTER_CHECK(c, !is[bit] || (s->remains[h] & 1u << bit),
				      "%s is still %s; undo that, or add: remains %s %s", c->nodes[h].name,
				      remain_names[bit], remain_names[bit], c->nodes[h].name);
	}
}
