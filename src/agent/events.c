/* SPDX-License-Identifier: ISC */
#include "agent/events.h"
#include "base/addr.h"
#include "base/mem.h"
#include "host/clock.h"
#include <kith/broadcast.h>
#include <kith/trust.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct kith_agent_queued {
	struct kith_agent_queued *next;
	enum kith_agent_event_kind kind;
	bool has_detail;
	struct kith_event detail;
	char name[KITH_NAME_MAX + 1], zone[KITH_ZONE_MAX + 1];
	char text[];
};

struct kith_agent_name {
	struct kith_mid mid;
	bool is_reached; /* as the program last saw it */
	char name[KITH_NAME_MAX + 1], zone[KITH_ZONE_MAX + 1];
};

static bool is_reached(const struct kith_node *node, const struct kith_member *m)
{
	return !m->unconfirmed && kith_node_reach(node, &m->mid) == KITH_REACH_DIRECT;
}

/* Returns whether the id has an entry, and its place in either case. */
static bool find_name(const struct kith_agent_events *q, const struct kith_mid *mid, uint32_t *at)
{
	uint32_t end = q->name_count;

	for (*at = 0; *at < end;) {
		const uint32_t middle = *at + (end - *at) / 2;

		if (memcmp(&q->names[middle].mid, mid, sizeof *mid) < 0)
			*at = middle + 1;
		else
			end = middle;
	}
	return *at < q->name_count && memcmp(&q->names[*at].mid, mid, sizeof *mid) == 0;
}

static void remember_name(struct kith_agent_events *q, const struct kith_node *node,
			  const struct kith_member *m)
{
	uint32_t at;

	if (!find_name(q, &m->mid, &at)) {
		if (!kith_mem_grow(&kith_alloc_libc, (void **)&q->names, &q->name_room,
				   q->name_count + 1, sizeof *q->names))
			return;
		memmove(&q->names[at + 1], &q->names[at],
			(q->name_count++ - at) * sizeof *q->names);
		q->names[at].is_reached = is_reached(node, m);
	}
	q->names[at].mid = m->mid;
	snprintf(q->names[at].name, sizeof q->names[at].name, "%s", m->name);
	snprintf(q->names[at].zone, sizeof q->names[at].zone, "%s", m->zone);
}

static void push(struct kith_agent_events *q, enum kith_agent_event_kind kind, const char *text,
		 const struct kith_event *detail)
{
	const size_t len = strcspn(text, "\n");
	struct kith_agent_queued *e = NULL;
	uint32_t at;

	/* After a loss the queue only drains, so that the program reaches the report. */
	if (!q->has_lost && q->count < KITH_AGENT_QUEUE_MAX)
		e = calloc(1, sizeof *e + len + 1);
	if (e == NULL) {
		q->has_lost = true;
		return;
	}
	e->kind = kind;
	memcpy(e->text, text, len);
	if (detail != NULL) {
		e->has_detail = true;
		e->detail = *detail;
	}
	if (detail != NULL && find_name(q, &detail->mid, &at)) {
		memcpy(e->name, q->names[at].name, sizeof e->name);
		memcpy(e->zone, q->names[at].zone, sizeof e->zone);
	}
	if (q->count++ == 0)
		q->first = e;
	else
		q->last->next = e;
	q->last = e;
}

/* Returns a message if the event shows a problem, or NULL. */
static const char *problem_of(const struct kith_node *node, const struct kith_event *e, char *buf,
			      size_t size)
{
#define X(upper, lower, help) help,
	static const char *const events[] = {KITH_EVENTS(X)};
	static const char *const seed_results[] = {KITH_SEED_RESULTS(X)};
#undef X
#define X(upper, counter) #counter,
	static const char *const drops[] = {KITH_DROPPED(X)};
#undef X
	char addr[KITH_ADDR_TEXT_MAX];

	switch (e->kind) {
	case KITH_EVENT_SEED:
		if (e->result == KITH_SEED_JOINED || e->result == KITH_SEED_SELF ||
		    e->result == KITH_SEED_BUSY)
			return NULL;
		snprintf(buf, size, "cannot join through %s: %s",
			 kith_addr_text(&e->addr, addr, sizeof addr), seed_results[e->result]);
		return buf;
	case KITH_EVENT_DROPPED:
		snprintf(buf, size, "dropping packets from %s: see %s in <kith/stats.h>",
			 kith_addr_text(&e->addr, addr, sizeof addr), drops[e->dropped]);
		return buf;
	case KITH_EVENT_ISOLATED:
		return kith_node_lacks_hub(node) ? "this member reaches no hub" : events[e->kind];
	case KITH_EVENT_DUPLICATE:
	case KITH_EVENT_CLOCK_DIFFERS:
		return events[e->kind];
	default:
		return NULL;
	}
}

void kith_agent_events_add(struct kith_agent_events *q, const struct kith_node *node,
			   const struct kith_event *e)
{
	static const char *const changes[] = {
		[KITH_SERVICE_ADDED] = "added",
		[KITH_SERVICE_CHANGED] = "changed",
		[KITH_SERVICE_REMOVED] = "removed",
	};
	char buf[256];
	const char *problem = problem_of(node, e, buf, sizeof buf);
	struct kith_member m;
	uint32_t at;

	if (kith_node_member(node, &e->mid, &m) == 0)
		remember_name(q, node, &m);
	if (problem != NULL)
		push(q, KITH_AGENT_WARNING, problem, e);
	else if (e->kind == KITH_EVENT_SERVICE)
		push(q, KITH_AGENT_SERVICE, changes[e->change], e);
	else if (e->kind <= KITH_EVENT_REAPED || e->kind == KITH_EVENT_RESTARTED)
		push(q, KITH_AGENT_MEMBER, kith_event_name(e->kind), e);
	else
		push(q, KITH_AGENT_OTHER, kith_event_name(e->kind), e);
	if (e->kind == KITH_EVENT_REAPED && find_name(q, &e->mid, &at))
		memmove(&q->names[at], &q->names[at + 1],
			(--q->name_count - at) * sizeof *q->names);
}

static bool is_live(enum kith_status status)
{
	return status != KITH_STATUS_FAILED && status != KITH_STATUS_LEFT;
}

static void add_service(struct kith_agent_events *q, const struct kith_node *node,
			const struct kith_service *s, enum kith_service_change change)
{
	struct kith_event e = {
		.kind = KITH_EVENT_SERVICE,
		.change = change,
		.mid = s->owner,
		.from = s->status,
		.to = s->status,
		.health = s->health,
		.maintenance = s->maintenance,
		.unix_ms = kith_clock_unix_ms(),
	};

	snprintf(e.service, sizeof e.service, "%.*s", (int)s->name.len, s->name.p);
	snprintf(e.service_id, sizeof e.service_id, "%.*s", (int)s->id.len, s->id.p);
	kith_agent_events_add(q, node, &e);
}

void kith_agent_events_restore(struct kith_agent_events *q, const struct kith_node *node)
{
	const int64_t unix_ms = kith_clock_unix_ms();
	struct kith_service s;
	struct kith_member m;

	for (uint32_t cursor = 0; kith_node_members(node, &cursor, &m);) {
		const struct kith_event e = {.kind = KITH_EVENT_JOINED,
					     .mid = m.mid,
					     .to = m.status,
					     .unix_ms = unix_ms};

		remember_name(q, node, &m);
		if (!m.self && is_live(m.status))
			kith_agent_events_add(q, node, &e);
	}
	for (uint64_t cursor = 0; kith_node_services(node, &cursor, &s);)
		if (is_live(s.status))
			add_service(q, node, &s, KITH_SERVICE_ADDED);
}

/* The release from a quarantine and the return from a failure are events of their own. */
static void follow_path(struct kith_agent_events *q, const struct kith_node *node,
			const struct kith_member *m)
{
	struct kith_service s;
	uint32_t at;

	if (!find_name(q, &m->mid, &at) || q->names[at].is_reached == is_reached(node, m))
		return;
	q->names[at].is_reached = !q->names[at].is_reached;
	for (uint32_t cursor = 0; kith_node_services_of(node, &m->mid, &cursor, &s);) {
		s.unreachable = s.unconfirmed = false;
		if (kith_service_is_usable(&s))
			add_service(q, node, &s, KITH_SERVICE_CHANGED);
	}
}

void kith_agent_events_paths(struct kith_agent_events *q, const struct kith_node *node)
{
	struct kith_delta delta;
	struct kith_member m;
	int result;

	while ((result = kith_node_deltas(node, &q->delta_cursor, &delta)) == 1)
		if (delta.kind == KITH_DELTA_MEMBER && kith_node_member(node, &delta.mid, &m) == 0)
			follow_path(q, node, &m);
	for (uint32_t cursor = 0; result != 0 && kith_node_members(node, &cursor, &m);)
		follow_path(q, node, &m);
}

/* Programs may rely on a detail in every event but warnings and losses. */
static const struct kith_event none = {.kind = KITH_EVENT_COUNT};

void kith_agent_events_readiness(struct kith_agent_events *q, const char *cause)
{
	if (cause == NULL && !q->is_informed)
		push(q, KITH_AGENT_OTHER, "informed", &none);
	else if (cause != NULL && q->is_informed)
		kith_agent_warn(q, "this member is no longer informed: %s", cause);
	q->is_informed = cause == NULL;
}

void kith_agent_events_picks(struct kith_agent_events *q, const char *news)
{
	if (news != NULL)
		push(q, KITH_AGENT_OTHER, news, &none);
}

void kith_agent_events_messages(struct kith_agent_events *q, const struct kith_node *node)
{
	const uint64_t messages = kith_node_messages(node);

	if (messages != q->messages)
		push(q, KITH_AGENT_MESSAGE, "message", &none);
	if (!q->has_lost)
		q->messages = messages;
}

void kith_agent_warn(struct kith_agent_events *q, const char *format, ...)
{
	char text[1024];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	push(q, KITH_AGENT_WARNING, text, NULL);
}

/* Programs may rely on a member in every service event. */
static struct kith_member forgotten_owner(const struct kith_agent_queued *e)
{
	return (struct kith_member){.mid = e->detail.mid,
				    .name = e->name,
				    .zone = e->zone,
				    .status = KITH_STATUS_LEFT,
				    .heard = KITH_NEVER,
				    .released = KITH_NEVER,
				    .rtt = -1};
}

const struct kith_agent_event *kith_agent_events_take(struct kith_agent_events *q,
						      const struct kith_node *node)
{
	static const struct kith_agent_event lost = {
		.kind = KITH_AGENT_LOST,
		.text = "events were lost: read the members and services again",
		.name = "",
	};
	struct kith_agent_queued *e = q->first;

	free(q->current);
	q->current = e;
	if (e == NULL) {
		const bool has_lost = q->has_lost;

		q->has_lost = false;
		return has_lost ? &lost : NULL;
	}
	q->first = e->next;
	q->count--;
	q->event = (struct kith_agent_event){.kind = e->kind, .text = e->text, .name = e->name};
	if (e->has_detail) {
		q->event.detail = &e->detail;
		if (kith_node_member(node, &e->detail.mid, &q->member) == 0)
			q->event.member = &q->member;
	}
	if (e->kind == KITH_AGENT_SERVICE && q->event.member == NULL) {
		q->member = forgotten_owner(e);
		q->event.member = &q->member;
	}
	return &q->event;
}

void kith_agent_events_free(struct kith_agent_events *q)
{
	while (q->first != NULL) {
		struct kith_agent_queued *e = q->first;

		q->first = e->next;
		free(e);
	}
	free(q->current);
	free(q->names);
}
