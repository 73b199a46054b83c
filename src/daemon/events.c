/* SPDX-License-Identifier: ISC */
#include "daemon/daemon.h"
#include "base/mem.h"
#include "base/text.h"
#include "directory/difference.h"
#include "codec/apart.h"
#include "codec/calls.h"
#include "api/state/absence.h"
#include "api/state/diagnosis.h"
#include "api/state/history.h"
#include <stdio.h>
#include <string.h>

static const struct {
	const char *text, *hint;
} seed_results[] = {
#define X(upper, word, text, hint) [KITH_CALL_SEED_##upper] = {text, hint},
	KITH_CALL_SEEDS(X)
#undef X
};

static const char *const dropped_words[] = {
#define X(upper, problem, text) [KITH_DROPPED_##upper] = text,
	KITH_CALL_DROPPED(X)
#undef X
};

/* A name, or the id of who has none here any more. */
static const char *name_of(const struct kith_node *node, const struct kith_mid *mid, char out[33],
			   struct kith_member *m)
{
	if (kith_node_member(node, mid, m) == 0)
		return m->name;
	kith_hex_write(mid->b, sizeof mid->b, out);
	return out;
}

static bool is_zero(const struct kith_mid *mid)
{
	for (size_t i = 0; i < sizeof mid->b; i++)
		if (mid->b[i] != 0)
			return false;
	return true;
}

static bool has_family(const struct kith_node *node, uint8_t family)
{
	struct kith_member self;

	kith_node_self(node, &self);
	for (uint8_t i = 0; i < self.addr_count; i++)
		if (self.addrs[i].family == family)
			return true;
	return false;
}

static bool is_in_contact(const struct kith_node *node)
{
	struct kith_member m;

	for (uint32_t cursor = 0; kith_node_members(node, &cursor, &m);)
		if (!m.self && m.status == KITH_STATUS_ALIVE && m.heard != KITH_NEVER)
			return true;
	return false;
}

/* A silent seed is no fault if the join works without it, or still may. */
static bool is_seed_needless(const struct kith_node *node, const struct kith_event *e)
{
	bool is_first_try = false, has_untried = false, has_own_family = false;
	struct kith_seed s;

	if (e->result != KITH_SEED_TIMEOUT && e->result != KITH_SEED_REFUSED)
		return false;
	for (uint32_t cursor = 0; kith_node_seeds(node, &cursor, &s);) {
		if (s.tried ? s.result == KITH_SEED_JOINED : s.attempts > 0)
			return true;
		is_first_try |= kith_addr_eq(&s.addr, &e->addr) && s.attempts <= 1;
		has_untried |= !s.tried;
		has_own_family |= has_family(node, s.addr.family);
	}
	return (is_first_try && has_untried) || is_in_contact(node) ||
	       (has_own_family && !has_family(node, e->addr.family));
}

static void log_seed(const struct kith_daemon *d, const struct kith_event *e)
{
	const struct kith_host *h = &d->host;
	const struct kith_seed seed = {.addr = e->addr, .tried = true, .result = e->result};
	const char *error = kith_seed_send_error(&d->app, &seed);
	const char *cure = seed_results[e->result].hint;

	if (e->result == KITH_SEED_JOINED)
		kith_log(h->log, SEED_JOINED, kith_f_addr("seed", &e->addr));
	else if (is_seed_needless(h->node, e))
		return;
	else if (error != NULL)
		kith_log(h->log, SEED_FAILED, kith_f_addr("seed", &e->addr), kith_f_text("why", error),
			 kith_f_text("cure", "check this host's network"));
	else if (e->result != KITH_SEED_SELF && e->result != KITH_SEED_BUSY)
		kith_log(h->log, SEED_FAILED, kith_f_addr("seed", &e->addr),
			 kith_f_text("why", seed_results[e->result].text),
			 kith_f_text(*cure != '\0' ? "cure" : NULL, cure));
}

static void log_dropped(const struct kith_host *h, const struct kith_event *e)
{
	struct kith_log_field fields[4] = {kith_f_addr("from", &e->addr)}, *f = fields + 1;
	struct kith_member m;

	if (kith_node_member(h->node, &e->mid, &m) == 0)
		*f++ = kith_f_text("node", m.name);
	*f = kith_f_text("they", dropped_words[e->dropped]);
	kith_log_write(h->log, KITH_LOG_ID_DROPPED, fields);
}

static void log_member(const struct kith_daemon *d, enum kith_log_id id, const struct kith_event *e)
{
	const struct kith_host *h = &d->host;
	char mid_text[33], by_text[33], evidence[16] = "", hint[KITH_HINT_TEXT];
	struct kith_log_field fields[9], *f = fields;
	struct kith_member m = {.addr_count = 0}, by;

	*f++ = kith_f_text("node", name_of(h->node, &e->mid, mid_text, &m));
	if (m.addr_count > 0)
		*f++ = kith_f_addr("addr", &m.addrs[0]);
	if (e->kind == KITH_EVENT_RELEASED)
		*f++ = kith_f_text("is", kith_status_name(e->to));
	else if (e->kind != KITH_EVENT_JOINED && e->from != e->to && e->from < KITH_STATUS_COUNT)
		*f++ = kith_f_text("from", kith_status_name(e->from));
	/* What a member's own record says needs no other witness. */
	if (!is_zero(&e->by) && memcmp(&e->by, &e->mid, sizeof e->by) != 0)
		*f++ = kith_f_text("by", name_of(h->node, &e->by, by_text, &by));
	if (e->kind == KITH_EVENT_SUSPECT || e->kind == KITH_EVENT_FAILED) {
		snprintf(evidence, sizeof evidence, "%u/%u", e->evidence, e->need);
		*f++ = kith_f_text("evidence", evidence);
	}
	if (m.name != NULL && m.status == e->to &&
	    (e->kind == KITH_EVENT_FAILED || (e->kind == KITH_EVENT_RESTARTING && m.shutdown))) {
		const struct kith_diagnosis *cause = kith_diagnose(&d->app, &m);

		*f++ = kith_f_text("why", cause->text);
		(void)kith_directory_update(d->app.host.directory); /* or the hint walks all members */
		if (*kith_diagnosis_hint(&d->app, &m, cause, hint) != '\0')
			*f++ = kith_f_text("cure", hint);
	}
	if (id == KITH_LOG_ID_NODE_REVOKED)
		*f++ = kith_f_text("cure", "kith admit NAME with its former options, "
				   "then kith join FILE into an empty state directory");
	f->key = NULL;
	kith_log_write(h->log, id, fields);
}

static void log_node(const struct kith_host *h, enum kith_log_id id)
{
	struct kith_view view;
	struct kith_member self;
	struct kith_log_field fields[4];

	kith_node_view(h->node, &view);
	kith_node_self(h->node, &self);
	fields[0] = kith_f_number("alive", view.alive);
	fields[1] = kith_f_number("failed", view.failed);
	fields[2] = kith_f_number("epoch", self.epoch);
	fields[3].key = NULL;
	kith_log_write(h->log, id, fields);
}

static void log_clock(const struct kith_host *h, const struct kith_event *e)
{
	char text[KITH_APART_TEXT];

	kith_apart_text(e->clock_ahead_s, e->clock_others, text);
	if (e->kind == KITH_EVENT_CLOCK_DIFFERS)
		kith_log(h->log, CLOCK_DIFFERS, kith_f_text("is", text),
			 kith_f_text("cure", "set the clock: chronyc makestep, or timedatectl"));
	else
		kith_log(h->log, CLOCK_AGREES, kith_f_text("is", text));
}

/* Logs a local service with its state. A failed check also gets a warning with its output. */
static void log_own_service(const struct kith_host *h, enum kith_log_id id, const struct kith_event *e,
			    const char *changes)
{
	struct kith_log_field fields[6] = {
		kith_f_text("service", e->service), kith_f_text("id", e->service_id)};
	char note[KITH_SERVICE_NOTE_MAX + 1];
	struct kith_service s;

	if (e->change == KITH_SERVICE_REMOVED ||
	    kith_node_service(h->node, &e->mid, kith_bytes_of(e->service_id), &s) != 0) {
		kith_log_write(h->log, id, fields);
		return;
	}
	fields[2] = kith_f_text("health", kith_service_health_name(e->health));
	if (s.maintenance)
		fields[3] = kith_f_text("drained", "yes");
	if (changes[0] != '\0')
		fields[3 + s.maintenance] = kith_f_text("changes", changes);
	kith_log_write(h->log, id, fields);
	/* The note of a drained service is the reason for the drain. */
	if (e->health == KITH_SERVICE_PASSING || s.health != e->health || s.maintenance ||
	    kith_bytes_are(s.note, KITH_CHECKS_UNCHECKED) || kith_bytes_are(s.note, KITH_CHECKS_RISING))
		return;
	snprintf(note, sizeof note, "%.*s", (int)s.note.len, s.note.len > 0 ? (const char *)s.note.p : "");
	fields[3] = kith_f_text("why", note);
	kith_log_write(h->log, KITH_LOG_ID_SERVICE_UNHEALTHY, fields);
}

static void log_service(struct kith_daemon *d, const struct kith_event *e)
{
	const struct kith_difference difference = kith_difference_of(&d->directory, e);
	const struct kith_host *h = &d->host;
	static const enum kith_log_id own[] = {
		[KITH_SERVICE_ADDED] = KITH_LOG_ID_SERVICE_ADDED,
		[KITH_SERVICE_CHANGED] = KITH_LOG_ID_SERVICE_CHANGED,
		[KITH_SERVICE_REMOVED] = KITH_LOG_ID_SERVICE_REMOVED,
	};
	static const char *const words[] = {
		[KITH_SERVICE_ADDED] = "added",
		[KITH_SERVICE_CHANGED] = "changed",
		[KITH_SERVICE_REMOVED] = "removed",
	};
	char mid_text[33];
	struct kith_member m;

	if (kith_events_is_own(h, e) && !difference.is_minor)
		log_own_service(h, own[e->change], e, difference.text);
	else
		kith_log(h->log, SERVICE_HEARD, kith_f_text("service", e->service),
			 kith_f_text("id", e->service_id),
			 kith_f_text("node", name_of(h->node, &e->mid, mid_text, &m)),
			 kith_f_text("change", words[e->change]));
}

bool kith_events_is_own(const struct kith_host *h, const struct kith_event *e)
{
	struct kith_member self;

	kith_node_self(h->node, &self);
	return memcmp(self.mid.b, e->mid.b, sizeof self.mid.b) == 0;
}

static void log_event(struct kith_daemon *d, const struct kith_event *e)
{
	const struct kith_host *h = &d->host;

	switch (e->kind) {
	case KITH_EVENT_JOINED:
		log_member(d, KITH_LOG_ID_MEMBER_JOINED, e);
		break;
	case KITH_EVENT_ALIVE:
		log_member(d, KITH_LOG_ID_MEMBER_ALIVE, e);
		break;
	case KITH_EVENT_SUSPECT:
		log_member(d, KITH_LOG_ID_MEMBER_SUSPECT, e);
		break;
	case KITH_EVENT_FAILED:
		log_member(d, KITH_LOG_ID_MEMBER_FAILED, e);
		break;
	case KITH_EVENT_RESTARTING:
		log_member(d, KITH_LOG_ID_MEMBER_RESTARTING, e);
		break;
	case KITH_EVENT_LEFT:
		log_member(d, KITH_LOG_ID_MEMBER_LEFT, e);
		break;
	case KITH_EVENT_UPDATED:
		log_member(d, KITH_LOG_ID_MEMBER_UPDATED, e);
		break;
	case KITH_EVENT_QUARANTINED:
		log_member(d, KITH_LOG_ID_MEMBER_QUARANTINED, e);
		break;
	case KITH_EVENT_RELEASED:
		log_member(d, KITH_LOG_ID_MEMBER_RELEASED, e);
		break;
	case KITH_EVENT_REVOKED:
		log_member(d, kith_events_is_own(h, e) ? KITH_LOG_ID_NODE_REVOKED
						       : KITH_LOG_ID_MEMBER_REVOKED, e);
		break;
	case KITH_EVENT_REAPED:
		log_member(d, KITH_LOG_ID_MEMBER_REAPED, e);
		break;
	case KITH_EVENT_SEED:
		log_seed(d, e);
		break;
	case KITH_EVENT_STARTED:
		log_node(h, KITH_LOG_ID_NODE_STARTED);
		break;
	case KITH_EVENT_ISOLATED:
		log_node(h, KITH_LOG_ID_NODE_ISOLATED);
		break;
	case KITH_EVENT_REJOINED:
		log_node(h, KITH_LOG_ID_NODE_REJOINED);
		break;
	case KITH_EVENT_DUPLICATE:
		log_node(h, KITH_LOG_ID_NODE_DUPLICATE);
		break;
	case KITH_EVENT_DROPPED:
		log_dropped(h, e);
		break;
	case KITH_EVENT_CLOCK_DIFFERS:
	case KITH_EVENT_CLOCK_AGREES:
		log_clock(h, e);
		break;
	case KITH_EVENT_SERVICE:
		log_service(d, e);
		break;
	case KITH_EVENT_LEAVE_DONE: /* the stop says so */
	case KITH_EVENT_PING:       /* who asked is answered */
	case KITH_EVENT_RENEWED:    /* said when it is kept */
	case KITH_EVENT_RESTARTED:  /* the services of a host outlive its kithd */
	case KITH_EVENT_COUNT:
		break;
	}
}

static void defer_join(struct kith_deferred_joins *joins, const struct kith_mid *mid)
{
	void *members = joins->members;

	if (!kith_mem_grow(&kith_alloc_libc, &members, &joins->room, joins->count + 1, sizeof(*mid)))
		return;
	joins->members = members;
	joins->members[joins->count++] = *mid;
}

void kith_events_release_joins(struct kith_daemon *d)
{
	struct kith_deferred_joins *joins = &d->deferred_joins;
	struct kith_view view;
	struct kith_member m;

	if (joins->count == 0)
		return;
	kith_node_view(d->host.node, &view);
	if (view.changes == joins->seen_changes)
		return;
	joins->seen_changes = view.changes;
	for (uint32_t i = joins->count; i-- > 0;) {
		const struct kith_event join = {.kind = KITH_EVENT_JOINED, .mid = joins->members[i]};

		if (kith_absence_is_old_news(&d->app, &join))
			continue;
		joins->members[i] = joins->members[--joins->count];
		if (kith_node_member(d->host.node, &join.mid, &m) == 0) {
			log_event(d, &join);
			kith_history_event(&d->app, &join);
		}
	}
}

void kith_events_log(struct kith_daemon *d, const struct kith_event *e)
{
	kith_events_release_joins(d); /* a member's join precedes its other lines */
	if (!kith_absence_is_old_news(&d->app, e))
		log_event(d, e);
	else if (e->kind == KITH_EVENT_JOINED)
		defer_join(&d->deferred_joins, &e->mid);
}
