/* SPDX-License-Identifier: ISC */
#include "query/state/isolation.h"

#include "base/mem.h"
#include "base/time.h"
#include "directory/signers.h"

#include <stdlib.h>

#define RECENT_US (600 * KITH_SECOND)	   /* the node ignores older failures too */
#define DETECTION_US (30 * KITH_SECOND)	   /* a member still ran this long before its verdict */
#define PAUSE_PER_MEMBER_US ((kith_us)100) /* between two counts, which walk all members */

/* The start or the end of the life of a ticket's member. */
struct edge {
	int64_t unix_ms;
	int step; /* 1 or -1 */
};

struct census {
	uint32_t admitted_names, ticket_names; /* of failed members without a successor */
	uint32_t ticket_members_present;
	struct edge *edges;
	size_t edge_count;
};

static bool is_recent_failure(const struct kith_app *s, const struct kith_member *m)
{
	return m->status == KITH_STATUS_FAILED && m->back_s == 0 && s->t.now - m->since < RECENT_US;
}

/* Of several failed members with one name, only the last in the directory counts. */
static bool is_missing_name(const struct kith_app *s, uint32_t rank)
{
	const struct kith_directory *d = s->host.directory;
	const struct kith_member *m = kith_directory_by_name(d, rank), *next;

	while ((next = kith_directory_named(d, ++rank, m->name)) != NULL)
		if (is_recent_failure(s, next))
			return false;
	return !kith_directory_has_successor(d, &m->mid);
}

/* A ticket's host signs its certificate when it joins, so the serial dates its start. */
static void add_life(struct census *c, const struct kith_app *s, const struct kith_member *m)
{
	kith_us last_sign = m->since - DETECTION_US;
	struct kith_certificate cert;
	int64_t start_ms = 0, end_ms;

	if (kith_certificate_read(m->certificate.p, m->certificate.len, &cert) == 0)
		start_ms = (int64_t)cert.serial;
	c->edges[c->edge_count++] = (struct edge){start_ms, 1};
	if (m->status != KITH_STATUS_FAILED) {
		c->ticket_members_present++;
		return;
	}
	if (m->heard != KITH_NEVER && m->heard > last_sign)
		last_sign = m->heard;
	end_ms = s->t.unix_ms - (s->t.now - last_sign) / KITH_MS;
	c->edges[c->edge_count++] = (struct edge){end_ms > start_ms ? end_ms : start_ms, -1};
}

static void add_member(struct census *c, const struct kith_app *s, uint32_t rank)
{
	const struct kith_mid *mid = &kith_directory_by_name(s->host.directory, rank)->mid;
	struct kith_member m;
	bool is_missing;

	if (kith_node_member(s->host.node, mid, &m) != 0 || m.status == KITH_STATUS_LEFT ||
	    (m.status == KITH_STATUS_FAILED && !is_recent_failure(s, &m)))
		return;
	is_missing = m.status == KITH_STATUS_FAILED && is_missing_name(s, rank);
	if (kith_signer_is_ticket(s->host.node, m.issuer)) {
		c->ticket_names += is_missing;
		add_life(c, s, &m);
	} else {
		c->admitted_names += is_missing;
	}
}

static int by_time_starts_first(const void *a, const void *b)
{
	const struct edge *x = a, *y = b;

	if (x->unix_ms != y->unix_ms)
		return x->unix_ms < y->unix_ms ? -1 : 1;
	return y->step - x->step;
}

/* Returns how many more members of tickets once ran together than now. A cut takes members that ran
 * together, whereas the lives of a container follow each other, whatever their names. */
static uint32_t ticket_shortfall(struct census *c)
{
	int running = 0, peak = 0;

	qsort(c->edges, c->edge_count, sizeof(*c->edges), by_time_starts_first);
	for (size_t i = 0; i < c->edge_count; i++) {
		running += c->edges[i].step;
		peak = running > peak ? running : peak;
	}
	return (uint32_t)peak - c->ticket_members_present;
}

/* The node's verdict stands if no other member is left, or if memory is short. */
static bool confirms_isolation(const struct kith_app *s, const struct kith_view *view)
{
	const uint32_t present = view->alive + view->suspect + view->restarting;
	struct kith_directory *d = s->host.directory;
	struct census c = {.edges = NULL};
	uint32_t shortfall, missing;

	if (present <= 1 || kith_directory_update(d) != 0)
		return true;
	c.edges = kith_mem_new(&s->host.alloc, d->member_count, 2 * sizeof(*c.edges));
	if (c.edges == NULL)
		return true;
	for (uint32_t rank = 0; rank < d->member_count; rank++)
		add_member(&c, s, rank);
	shortfall = view->clock_differs ? UINT32_MAX : ticket_shortfall(&c);
	kith_mem_free(&s->host.alloc, c.edges);
	missing = c.admitted_names + (shortfall < c.ticket_names ? shortfall : c.ticket_names);
	return missing >= 2 && missing * 3 > missing + present;
}

bool kith_isolation_update(struct kith_app *s, struct kith_rpc_time t)
{
	const bool was_isolated = s->is_isolated;
	struct kith_view view;

	s->t = t;
	kith_node_view(s->host.node, &view);
	if (!view.isolated) {
		s->is_isolated = false;
	} else if (t.now >= s->next_census_at) {
		s->is_isolated = confirms_isolation(s, &view);
		s->next_census_at = t.now + s->host.directory->member_count * PAUSE_PER_MEMBER_US;
	}
	return s->is_isolated != was_isolated;
}
