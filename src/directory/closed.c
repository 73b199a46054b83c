/* SPDX-License-Identifier: ISC */
#include "directory/closed.h"
#include "base/time.h"
#include "directory/closed_in.h"
#include "directory/grade.h"

enum { LOOKUP_AGES = 2 };

/* The kernel repeats a SYN after 1 s and 3 s, or sooner. */
#define SHORT_TEST_US KITH_SECOND
#define LONG_TEST_US (3 * KITH_SECOND)
#define SLACK_US (250 * KITH_MS)
#define UNKNOWN_RTT_US KITH_SECOND	  /* a test waits for twice the round trip */
#define SILENT_REST_US (30 * KITH_SECOND) /* ufw limit allows five SYNs in such a span */
#define OPEN_REST_US (600 * KITH_SECOND)
#define PACE_US (10 * KITH_MS)

static struct kith_listed_member *owner_of(const struct kith_directory *d,
					   const struct kith_listed_offer *e)
{
	return kith_listed_member_find(d, &e->offer.service.owner);
}

void kith_closed_look_up(struct kith_directory *d, struct kith_bytes name)
{
	struct kith_name_group *g =
		d->closed.is_on ? kith_name_group_find(d->sets.service_names, name) : NULL;

	if (g == NULL)
		return;
	if (g->closed.lookup_ages == 0) {
		const struct kith_offer_range range = kith_directory_offers(d, name);

		for (uint32_t i = 0; i < range.count; i++)
			kith_listed_member_enqueue(d, kith_range_offer(&range, i)->member);
	}
	g->closed.lookup_ages = LOOKUP_AGES;
}

void kith_closed_configure(struct kith_directory *d, bool is_on)
{
	for (uint32_t i = 0; is_on && !d->closed.is_on && i < kith_ranked_count(d->sets.by_id); i++)
		kith_listed_member_enqueue(d, kith_directory_by_id(d, i));
	d->closed.is_on = is_on;
	while (!is_on && d->closed.queue != NULL) {
		struct kith_listed_member *m =
			kith_closed_port_of_queue(kith_ranked_at(d->closed.queue, 0))->member;

		kith_closed_drop(d, m);
		kith_listed_offers_follow_ports(d, m);
	}
}

/* --- witnesses: instances that show whether their service accepts TCP --- */

/* The instances behind a silent gossip port have their tests anyway. The others take turns, and
 * the pause doubles, because a service on UDP never gives the proof. */
static void call_witness(struct kith_directory *d, const struct kith_listed_offer *missed,
			 kith_us now)
{
	struct kith_closed_name *name = &missed->name->closed;
	struct kith_offer_range range;

	if (name->accepts_tcp || now < name->witness_at)
		return;
	range = kith_directory_offers(d, missed->offer.service.name);
	name->witness_at = now + KITH_SECOND;
	for (uint32_t i = 0; i < range.count; i++) {
		const struct kith_listed_offer *e = kith_listed_offer_by_rank(
			d, range.rank + (name->witness_turn + i) % range.count);
		struct kith_listed_member *m = owner_of(d, e);
		struct kith_port_walk first = {0};

		if (!kith_closed_is_open(&d->closed, m) || !kith_closed_is_at_host(e) ||
		    kith_offer_grade(&e->offer) != KITH_GRADE_PREFERRED ||
		    !kith_closed_next_port(e, &first))
			continue;
		kith_closed_port_add(d, m, first.number, true);
		name->witness_turn = (name->witness_turn + i + 1) % range.count;
		name->witness_gap_us =
			kith_us_min(2 * name->witness_gap_us + KITH_SECOND, OPEN_REST_US);
		name->witness_at = now + name->witness_gap_us;
		return;
	}
}

static void note_acceptance(struct kith_directory *d, const struct kith_listed_offer *e)
{
	struct kith_offer_range range;

	if (e->name->closed.accepts_tcp)
		return;
	e->name->closed.accepts_tcp = true;
	range = kith_directory_offers(d, e->offer.service.name);
	for (uint32_t i = 0; i < range.count; i++) {
		struct kith_listed_member *m =
			owner_of(d, kith_listed_offer_by_rank(d, range.rank + i));

		if (m->closed.ports != NULL)
			kith_listed_offers_follow_ports(d, m);
	}
}

/* --- tests --- */

static bool is_wanted(const struct kith_closed_port *p)
{
	const struct kith_listed_member *m = p->member;

	for (uint32_t i = 0; kith_closed_is_present(m) && i < kith_ranked_count(m->offers); i++)
		if (kith_closed_is_in_use(kith_listed_offer_in(m, i)) &&
		    kith_closed_has_port(kith_listed_offer_in(m, i), p->number))
			return true;
	return false;
}

/* A test is short if a miss cannot make its port silent, or only keeps it so. */
static kith_us timeout_of(const struct kith_directory *d, const struct kith_closed_port *p)
{
	const bool is_short = p->misses_left == 0 || (p->number == KITH_CLOSED_GOSSIP &&
						      p->misses_left == KITH_CLOSED_FIRST_MISSES);
	struct kith_member m;
	const bool has_rtt =
		kith_node_member(d->node, &p->member->member.mid, &m) == 0 && m.rtt >= 0;

	return (is_short ? SHORT_TEST_US : LONG_TEST_US) + 2 * (has_rtt ? m.rtt : UNKNOWN_RTT_US) +
	       SLACK_US;
}

static void describe(const struct kith_closed_port *p, struct kith_path_test *path)
{
	const struct kith_member *m = &p->member->member;
	const struct kith_addr *second = kith_closed_addr(m, m->addrs[0].family == 4 ? 6 : 4);

	*path = (struct kith_path_test){.mid = m->mid, .port = p->number, .to[0] = m->addrs[0]};
	if (second != NULL)
		path->to[1] = *second;
	if (p->number != KITH_CLOSED_GOSSIP)
		path->to[0].port = path->to[1].port = p->number;
}

kith_us kith_closed_deadline(const struct kith_closed *c)
{
	return c->queue != NULL
		       ? kith_us_max(kith_closed_port_of_queue(kith_ranked_at(c->queue, 0))->due_at,
				     c->paced_until)
		       : KITH_NEVER;
}

bool kith_closed_next(struct kith_directory *d, kith_us now, struct kith_closed_test *test)
{
	struct kith_closed *c = &d->closed;

	while (kith_closed_deadline(c) <= now) {
		struct kith_closed_port *p = kith_closed_port_of_queue(kith_ranked_at(c->queue, 0));
		struct kith_listed_member *m = p->member;

		if (is_wanted(p)) {
			*test = (struct kith_closed_test){.started_at = now,
							  .timeout_us = timeout_of(d, p)};
			describe(p, &test->path);
			p->tested_at = now;
			kith_closed_port_schedule(c, p, KITH_NEVER);
			c->paced_until = now + PACE_US;
			return true;
		}
		if (p->number == KITH_CLOSED_GOSSIP)
			kith_closed_drop(d, m);
		else
			kith_closed_port_drop(d, p);
		kith_listed_offers_follow_ports(d, m);
	}
	return false;
}

/* The gossip port matters only while a service's port misses its tests, so it otherwise rests. */
static void count_result(struct kith_closed *c, struct kith_closed_port *p,
			 const struct kith_closed_test *test, bool has_reply)
{
	struct kith_closed_port *gossip = kith_closed_port_find(p->member, KITH_CLOSED_GOSSIP);

	p->misses_left =
		has_reply ? KITH_CLOSED_LATER_MISSES : p->misses_left - (p->misses_left > 0);
	if (!has_reply && p->misses_left > 0) /* an ICMP error may have ended the test early */
		kith_closed_port_schedule(c, p, p->tested_at + test->timeout_us);
	else
		kith_closed_port_schedule(
			c, p,
			p->tested_at + (has_reply || p == gossip ? OPEN_REST_US : SILENT_REST_US));
	if (!has_reply && gossip != NULL && gossip != p && gossip->due_at != KITH_NEVER)
		kith_closed_port_schedule(
			c, gossip, kith_us_min(gossip->due_at, gossip->tested_at + SILENT_REST_US));
}

void kith_closed_conclude(struct kith_directory *d, const struct kith_closed_test *test,
			  bool was_made)
{
	const enum kith_dial_result *results = test->path.results;
	const enum kith_dial_result best = results[results[1] > results[0]];
	struct kith_listed_member *m = kith_listed_member_find(d, &test->path.mid);
	struct kith_closed_port *p = m != NULL ? kith_closed_port_find(m, test->path.port) : NULL;

	if (p == NULL || p->due_at != KITH_NEVER || p->tested_at != test->started_at)
		return; /* the member has moved meanwhile */
	if (!was_made) {
		kith_closed_port_schedule(&d->closed, p, p->tested_at + SILENT_REST_US);
		return;
	}
	if (p->is_witness) {
		kith_closed_port_drop(d, p);
	} else if (p->number == KITH_CLOSED_GOSSIP && best != KITH_DIAL_SILENT) {
		m->closed.open_in = d->closed.moves + 1;
		kith_closed_drop(d, m);
	} else {
		count_result(&d->closed, p, test, best != KITH_DIAL_SILENT);
	}
	for (uint32_t i = 0;
	     test->path.port != KITH_CLOSED_GOSSIP && i < kith_ranked_count(m->offers); i++) {
		const struct kith_listed_offer *e = kith_listed_offer_in(m, i);

		if (!kith_closed_has_port(e, test->path.port) || !kith_closed_is_in_use(e))
			continue;
		if (best == KITH_DIAL_ACCEPTED)
			note_acceptance(d, e);
		else if (best == KITH_DIAL_SILENT)
			call_witness(d, e, test->started_at);
	}
	kith_closed_review(d, m);
	kith_listed_offers_follow_ports(d, m);
}

/* --- for the status --- */

static bool is_before(const struct kith_closed_port *p, const struct kith_closed_summary *s)
{
	const int order = strcmp(p->member->member.name, s->member->name);

	return order != 0 ? order < 0 : p->number < s->port;
}

struct kith_closed_summary kith_closed_summarize(const struct kith_directory *d,
						 const struct kith_member *m)
{
	struct kith_ranked *set =
		m != NULL ? ((const struct kith_listed_member *)m)->closed.ports : d->closed.queue;
	struct kith_closed_summary s = {0};

	for (uint32_t i = 0; i < kith_ranked_count(set); i++) {
		const struct kith_closed_port *p =
			(m != NULL ? kith_closed_port_of_member
				   : kith_closed_port_of_queue)(kith_ranked_at(set, i));

		if (p->number == KITH_CLOSED_GOSSIP || p->misses_left > 0 ||
		    !kith_closed_is_silent(p->member, KITH_CLOSED_GOSSIP) ||
		    !kith_closed_is_present(p->member))
			continue;
		if (s.count++ == 0 || is_before(p, &s)) {
			s.member = &p->member->member;
			s.port = p->number;
		}
	}
	return s;
}
