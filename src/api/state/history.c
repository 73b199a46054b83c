/* SPDX-License-Identifier: ISC */
/* Turns the node's events into entries of the history, each with its reason. */
#include "api/state/history.h"
#include "base/text.h"
#include "directory/difference.h"
#include "directory/grade.h"
#include "api/state/absence.h"
#include "api/state/changes.h"
#include "api/state/diagnosis.h"
#include "api/state/expiry.h"
#include "api/state/members.h"
#include "api/state/returns.h"

#include <stdio.h>
#include <string.h>

enum { TEXT_BYTES = KITH_HISTORY_FIELD_BYTES + 1 };
#define DIFFERENCE_MARK "; " /* between an instance's state and the changes of its record */

/* The recorded events, apart from those of services. */
static const char *const reasons[KITH_EVENT_COUNT] = {
	[KITH_EVENT_JOINED] = "",
	[KITH_EVENT_ALIVE] = "it answers again",
	[KITH_EVENT_SUSPECT] = "it does not answer",
	[KITH_EVENT_FAILED] = "it does not answer",
	[KITH_EVENT_RESTARTING] = "it announced a restart",
	[KITH_EVENT_LEFT] = "it left the cluster gracefully",
	[KITH_EVENT_UPDATED] = "its addresses, tags or certificate changed",
	[KITH_EVENT_QUARANTINED] = "it failed and recovered repeatedly",
	[KITH_EVENT_RELEASED] = "its quarantine ended",
	[KITH_EVENT_REVOKED] = "an authority revoked it",
	[KITH_EVENT_REAPED] = "it was removed from the member list",
	[KITH_EVENT_ISOLATED] = "over a third of the members failed: this host may be cut off",
	[KITH_EVENT_REJOINED] = "this host is no longer isolated",
	[KITH_EVENT_RENEWED] = "this host has a new certificate",
};

void kith_history_add(struct kith_app *s, struct kith_history_entry e)
{
	struct kith_member self;

	if (s->host.record == NULL)
		return;
	if (e.node == NULL) {
		kith_node_self(s->host.node, &self);
		e.node = self.name;
	}
	s->host.record(s->host.ctx, &e);
}

static void explain_record(const struct kith_app *s, const struct kith_offer *o,
			   struct kith_text *t)
{
	static const char *const doubts[KITH_REASON_COUNT] = {
		[KITH_REASON_UNCONFIRMED] = "member unconfirmed: a peer has declared it failed",
		[KITH_REASON_UNREACHABLE] =
			"member unreachable: it has not answered at its address",
		[KITH_REASON_CLOSED] =
			"port closed: tests of it, or of most ports of its host, fail",
		[KITH_REASON_SILENT] = "member silent: this host's last probe failed",
	};
	const enum kith_reason reason = kith_offer_reason(o);
	const struct kith_service *v = &o->service;
	const bool is_remote_fault = o->member != NULL && kith_offer_has_remote_fault(o);
	struct kith_member owner;

	if (v->quarantined && (reason == KITH_REASON_QUARANTINED || reason <= KITH_REASON_FAILED)) {
		kith_text_str(t, "member quarantined");
	} else if (reason <= KITH_REASON_FAILED &&
		   kith_node_member(s->host.node, &v->owner, &owner) == 0) {
		kith_text_str(t, reason == KITH_REASON_LEFT ? "member left: " : "member failed: ");
		kith_text_str(t, kith_diagnose(s, &owner)->text);
	} else if (doubts[reason] != NULL && !is_remote_fault) {
		kith_text_str(t, doubts[reason]);
	} else {
		kith_text_str(t, is_remote_fault ? doubts[reason] : "");
		kith_text_str(t, is_remote_fault ? "; " : "");
		kith_text_str(t, v->maintenance ? "drained" : kith_service_health_name(v->health));
		if (v->note.len > 0) {
			kith_text_str(t, ": ");
			kith_text_mem(t, (const char *)v->note.p, v->note.len);
		}
	}
}

/* `v` is one member's record, or NULL once withdrawn. `listed` overrules it, unless it is NULL. */
static void explain_service(const struct kith_app *s, const struct kith_service *v,
			    const struct kith_offer *listed, char out[TEXT_BYTES])
{
	struct kith_offer own = {.service.status = KITH_STATUS_LEFT};
	const struct kith_offer *decided = listed != NULL ? listed : &own;
	struct kith_text t;

	if (v != NULL)
		own.service = *v;
	own.route = decided->route;
	own.member = decided->member;
	own.is_closed = decided->is_closed;
	if (decided->is_vacant)
		own.service.health = decided->service.health;
	kith_text_init(&t, out, TEXT_BYTES);
	kith_text_str(&t, kith_offer_passes(decided) ? "in the answers: " : "out of the answers: ");
	if (own.route.breaker != KITH_BREAKER_CLOSED) {
		kith_text_str(&t, "breaker ");
		kith_text_str(&t, kith_breaker_word(kith_offer_breaker(decided)));
		kith_text_str(&t, "; ");
	} else if (kith_offer_is_stale(decided)) {
		kith_text_str(&t, "stale; ");
	} else if (own.route.is_held) {
		kith_text_str(&t, kith_offer_grade(decided) == KITH_GRADE_OUT ? "failing open; "
									      : "too few others; ");
	}
	if (own.route.checkers > 0) {
		kith_text_str(&t, "healthy for ");
		kith_text_u64(&t, own.route.healthy);
		kith_text_str(&t, " of ");
		kith_text_u64(&t, own.route.checkers);
		kith_text_str(&t, " checkers; this one: ");
	}
	if (v != NULL)
		explain_record(s, &own, &t);
	else
		kith_text_str(&t, "withdrawn");
}

static void record_service(struct kith_app *s, const struct kith_event *e)
{
	const struct kith_bytes id = kith_bytes_of(e->service_id);
	const struct kith_difference difference = kith_difference_of(s->host.directory, e);
	char reason[TEXT_BYTES + sizeof(DIFFERENCE_MARK) + sizeof(difference.text)];
	struct kith_service v;

	if (difference.is_minor)
		return;
	if (e->change == KITH_SERVICE_REMOVED) {
		const struct kith_bytes name = kith_bytes_of(e->service);

		/* An external instance stays while it has other checkers. */
		explain_service(s, NULL, kith_routing_external(s->host.directory, name, id),
				reason);
	} else {
		const bool is_stored = kith_node_service(s->host.node, &e->mid, id, &v) == 0;
		const struct kith_offer *listed =
			is_stored ? kith_routing_listed(s->host.directory, &v) : NULL;

		/* The catalogue may already hold a later state than the event. */
		if (!is_stored || v.health != e->health || v.maintenance != e->maintenance)
			v = (struct kith_service){.status = KITH_STATUS_ALIVE,
						  .health = e->health,
						  .maintenance = e->maintenance};
		explain_service(s, &v, listed, reason);
	}
	if (difference.text[0] != '\0')
		snprintf(reason + strlen(reason), sizeof(reason) - TEXT_BYTES, DIFFERENCE_MARK "%s",
			 difference.text);
	kith_history_add(s, (struct kith_history_entry){.kind = "service",
							.event = kith_changed_word(e->change),
							.node = kith_member_name(s, &e->mid),
							.service = e->service,
							.id = e->service_id,
							.reason = reason});
}

void kith_history_decision(struct kith_app *s, const struct kith_offer *o)
{
	const struct kith_service *v = &o->service;
	char name[TEXT_BYTES], id[TEXT_BYTES], reason[TEXT_BYTES];

	if (s->host.record == NULL)
		return;
	snprintf(name, sizeof(name), "%.*s", (int)v->name.len, (const char *)v->name.p);
	snprintf(id, sizeof(id), "%.*s", (int)v->id.len, (const char *)v->id.p);
	explain_service(s, v, kith_routing_instance(s->host.directory, o), reason);
	kith_history_add(s, (struct kith_history_entry){.kind = "service",
							.event = "changed",
							.node = v->node,
							.service = name,
							.id = id,
							.reason = reason});
}

static bool has_state(const char *reason, const char *state)
{
	const size_t len = strlen(state);

	return strncmp(reason, state, len) == 0 &&
	       (reason[len] == '\0' ||
		strncmp(reason + len, DIFFERENCE_MARK, strlen(DIFFERENCE_MARK)) == 0);
}

static void compare_instance(struct kith_app *s, struct kith_history_entry e)
{
	struct kith_directory *d = s->host.directory;
	const struct kith_bytes id = kith_bytes_of(e.id);
	const struct kith_member *owner = kith_directory_member(d, kith_bytes_of(e.node));
	char reason[TEXT_BYTES] = "out of the answers: not known after the restart";
	const struct kith_offer *listed;
	struct kith_service v;

	if (owner != NULL && kith_node_service(s->host.node, &owner->mid, id, &v) == 0 &&
	    kith_bytes_are(v.name, e.service)) {
		explain_service(s, &v, kith_routing_listed(d, &v), reason);
		e.event = "changed";
	} else if (strcmp(e.event, "removed") != 0) {
		listed = kith_routing_external(d, kith_bytes_of(e.service), id);
		if (listed != NULL)
			explain_service(s, NULL, listed, reason);
		e.event = "removed";
	} else {
		return;
	}
	if (has_state(e.reason, reason))
		return;
	e.reason = reason;
	kith_history_add(s, e);
}

void kith_history_compare(struct kith_app *s, struct kith_bytes line)
{
	char texts[KITH_HISTORY_LINE_BYTES];
	struct kith_history_entry e;

	if (kith_history_parse(line, texts, &e) && kith_directory_update(s->host.directory) == 0)
		compare_instance(s, e);
}

static void record_member(struct kith_app *s, const struct kith_event *e)
{
	char id[2 * sizeof(e->mid.b) + 1];
	struct kith_history_entry entry = {.kind = "member",
					   .event = kith_event_name(e->kind),
					   .node = kith_member_name(s, &e->mid),
					   .id = id,
					   .reason = reasons[e->kind]};
	const struct kith_expired_member *expired = kith_expired_by_id(s, &e->mid);
	const struct kith_return *back;
	char reason[TEXT_BYTES];
	struct kith_member m;

	kith_hex_write(e->mid.b, sizeof(e->mid.b), id);
	if (expired != NULL) {
		entry.node = expired->name;
		entry.reason = kith_diagnose_expired()->text;
	}
	if ((e->kind == KITH_EVENT_SUSPECT || e->kind == KITH_EVENT_FAILED) &&
	    kith_node_member(s->host.node, &e->mid, &m) == 0 && m.status == e->to)
		entry.reason = kith_diagnose(s, &m)->text;
	if (e->kind == KITH_EVENT_RESTARTING && kith_node_member(s->host.node, &e->mid, &m) == 0 &&
	    m.shutdown)
		entry.reason = "its host announced a shutdown or a reboot";
	if (e->kind == KITH_EVENT_ALIVE && kith_node_member(s->host.node, &e->mid, &m) == 0 &&
	    (back = kith_member_return(s->host.node, &m)) != NULL) {
		snprintf(reason, sizeof(reason), "%s: %s", reasons[e->kind], back->message);
		entry.reason = reason;
	}
	kith_history_add(s, entry);
}

static void record_daemon(struct kith_app *s, const struct kith_event *e, const char *reason)
{
	kith_history_add(s, (struct kith_history_entry){.kind = "daemon",
							.event = kith_event_name(e->kind),
							.reason = reason});
}

void kith_history_event(struct kith_app *s, const struct kith_event *e)
{
	if (s->host.record == NULL || kith_absence_is_old_news(s, e))
		return;
	/* The member's own entry already accounts for the services that go with it. */
	if (e->kind == KITH_EVENT_SERVICE &&
	    (e->to == KITH_STATUS_FAILED || e->to == KITH_STATUS_LEFT))
		return;
	if (e->kind == KITH_EVENT_SERVICE)
		record_service(s, e);
	else if (e->kind <= KITH_EVENT_REAPED)
		record_member(s, e);
	else if (e->kind == KITH_EVENT_ISOLATED && kith_node_lacks_hub(s->host.node))
		record_daemon(s, e, "this host reaches no hub");
	else if (reasons[e->kind] != NULL)
		record_daemon(s, e, reasons[e->kind]);
}
