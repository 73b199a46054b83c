/* SPDX-License-Identifier: ISC */
/* What programs of this host register the way Consul takes it, and how they say that they are. All of it is
 * kept over restarts, as what `kith register` says. */
#include "front/consul/consul.h"
#include "base/bytes.h"
#include "base/text.h"
#include "api/calls/services.h"
#include "front/consul/consul_ask.h"
#include "front/consul/consul_body.h"
#include "front/consul/consul_external.h"
#include "front/consul/consul_route.h"
#include "front/consul/consul_word.h"
#include "codec/json.h"
#include "codec/utf8.h"
#include "api/request/wait.h"
#include "registry/timed_drain.h"

#include <stdio.h>
#include <string.h>

/* --- answers --------------------------------------------------------------------------------- */

static void done(struct kith_request *r)
{
	struct kith_http_call *c = kith_http_call_of(r);

	kith_http_answer(c, 200, NULL);
	if (!r->wait.is_on_disk)
		kith_http_header(c, "X-Kith-Kept", "false");
	kith_wait_end(r);
}

static void done_true(struct kith_request *r)
{
	struct kith_http_call *c = kith_http_call_of(r);

	done(r);
	c->type = KITH_HTTP_JSON;
	kith_write_init(&r->w, &kith_form_json, &c->body);
	kith_write_bool(&r->w, true);
}

static void refuse(struct kith_http_call *c, int rc, const char *id)
{
	static const struct {
		int rc;
		unsigned status;
		const char *behind;
	} rows[] = {
		{KITH_ERIGHT, 403, ": the certificate of this host does not allow this service name or an "
				   "external address; see kith-services(5)"},
		{KITH_ETOOBIG, 400, ": the definition is too large; shorten its tags or its meta"},
		{KITH_EFULL, 400, ": a host has at most 512 services, each with 16 checks of 40 KiB together; "
				  "deregister one"},
		{KITH_ESTATE, 500, ": this host is leaving the cluster"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		if (rows[i].rc == rc) {
			kith_consul_refuse_id(c, rows[i].status, "", kith_bytes_of(id), rows[i].behind);
			return;
		}
	}
	kith_http_say(c, 500, kith_strerror(rc));
}

/* `event` names the change in the history; NULL: a heartbeat, which would flood it. */
static void finish(struct kith_http_call *c, const char *event, int rc, const char *id,
		   void (*answer)(struct kith_request *r))
{
	if (event != NULL)
		kith_consul_audit(c, event);
	if (rc != 0) {
		refuse(c, rc, id);
		return;
	}
	kith_change_compare(&c->r);
	kith_offers_tick(c->host->offers, c->t.now);
	kith_wait_for_disk(&c->r, KITH_RPC_KEEP_SERVICES, answer);
}

static void finish_register(struct kith_http_call *c, int rc, const struct kith_definition *d,
			    void (*answer)(struct kith_request *r))
{
	struct kith_right_refusal no;
	char text[sizeof(no) + 2];

	finish(c, "register", rc, d->id, answer);
	if (rc != KITH_ERIGHT)
		return;
	kith_explain_right(c->host->app, d, &no);
	(void)snprintf(text, sizeof(text), "%s; %s", no.message, no.hint);
	kith_http_say(c, 403, text);
}

/* --- what is asked --------------------------------------------------------------------------- */

/* An id in the path; one that is too long is nobody's. */
static const char *id_of(const struct kith_http_call *c, char id[KITH_CHECK_ID_MAX + 1])
{
	const struct kith_bytes text = c->params[0];

	id[0] = '\0';
	if (text.len <= KITH_CHECK_ID_MAX) {
		memcpy(id, text.p, text.len);
		id[text.len] = '\0';
	}
	return id;
}

/* false: it is answered that the body is none. */
static bool read_body(struct kith_http_call *c, struct kith_value *body)
{
	char why[160] = "EOF";
	int rc = kith_http_body(c, body, why, sizeof(why));

	if (rc == 0 && kith_value_is(*body, KITH_TREE_MAP))
		return true;
	if (rc == 0 && c->request.body.len > 0)
		(void)snprintf(why, sizeof(why), "the body is not a JSON object");
	kith_consul_refuse_id(c, rc == KITH_ENOMEM ? 500 : 400, "Request decode failed: ", kith_bytes_of(""),
			      why);
	return false;
}

static void unknown_service(struct kith_http_call *c)
{
	kith_consul_refuse_id(c, 404, "Unknown service ID \"", c->params[0],
			      "\". Ensure that the service ID is passed, not the service name.");
}

static void unknown_check(struct kith_http_call *c)
{
	kith_consul_refuse_id(c, 404, "Unknown check ID \"", c->params[0],
			      "\". Ensure that the check ID is passed, not the check name.");
}

/* Whether somebody else looks after the offer of this id; then that is answered. */
static bool is_elses(struct kith_http_call *c, const struct kith_definition *known, enum kith_claim claim)
{
	const enum kith_conflict conflict = kith_change_conflict(&c->r, known, claim);

	if (conflict == KITH_CONFLICT_NONE)
		return false;
	kith_consul_audit(c, claim == KITH_CLAIM_REMOVAL ? "deregister" : "register");
	kith_consul_refuse_id(c, 400, "", kith_bytes_of(known->id),
			      conflict == KITH_CONFLICT_CONFIGURED
				      ? " is defined in kith.conf; change it there, or use another ID"
				      : " is registered by a running program; use another ID, or kith override");
	return true;
}

/* --- services -------------------------------------------------------------------------------- */

/* Checks that are not named again stay, unless ?replace-existing-checks. */
static int keep_checks(const struct kith_http_call *c, const struct kith_definition *known,
		       struct kith_definition *d)
{
	const bool is_replaced = kith_consul_flag(c, "replace-existing-checks");

	return known == NULL || is_replaced ? 0 : kith_offer_inherit_checks(d, known, NULL);
}

static void register_service(struct kith_http_call *c)
{
	const struct kith_definition *known;
	struct kith_consul_refusal no;
	struct kith_definition d;
	struct kith_value body;
	int rc;

	if (!read_body(c, &body))
		return;
	if (!kith_consul_read_service(body, c->host->offers, &d, &no)) {
		kith_http_say(c, no.status, no.text);
		return;
	}
	known = kith_offers_find(c->host->offers, d.id);
	if (is_elses(c, known, KITH_CLAIM_PERSISTENT))
		return;
	rc = keep_checks(c, known, &d);
	if (rc == 0)
		rc = kith_offers_put(c->host->offers, c->t.now, &d, KITH_OFFER_REGISTERED, NULL);
	finish_register(c, rc, &d, done);
}

static void deregister_service(struct kith_http_call *c)
{
	char id[KITH_CHECK_ID_MAX + 1];
	const struct kith_definition *known = kith_offers_find(c->host->offers, id_of(c, id));

	if (known == NULL)
		unknown_service(c);
	else if (!is_elses(c, known, KITH_CLAIM_REMOVAL))
		finish(c, "deregister", kith_offers_drop(c->host->offers, c->t.now, id), id, done);
}

/* --- hosts without kithd ---------------------------------------------------------------------- */

/* false: it is answered that the body is meant for others than this host. */
static bool is_meant_here(struct kith_http_call *c, struct kith_value body)
{
	const struct kith_value v = kith_consul_get(body, "Datacenter");
	struct kith_bytes name = kith_bytes_of("");
	struct kith_member self;

	if (!kith_value_is(v, KITH_TREE_NIL) && !kith_value_text(v, &name)) {
		kith_http_say(c, 400, "Request decode failed: Datacenter is not a string");
		return false;
	}
	kith_node_self(c->host->node, &self);
	if (name.len == 0 || kith_fold_compare(name, kith_bytes_of(c->host->cluster)) == 0 ||
	    kith_fold_compare(name, kith_bytes_of(self.zone)) == 0)
		return true;
	kith_http_say(c, 500, "No path to datacenter");
	return false;
}

static void register_external(struct kith_http_call *c)
{
	struct kith_consul_refusal no;
	struct kith_definition d;
	struct kith_value body;
	int rc;

	if (!read_body(c, &body) || !is_meant_here(c, body))
		return;
	rc = kith_consul_external_register(c, body, &d, &no);
	finish_register(c, rc, &d, done_true);
	if (no.status != 0)
		kith_http_say(c, no.status, no.text);
}

static void deregister_external(struct kith_http_call *c)
{
	struct kith_consul_refusal no;
	struct kith_value body;

	if (!read_body(c, &body) || !is_meant_here(c, body))
		return;
	finish(c, "deregister", kith_consul_external_deregister(c, body, &no), "this host", done_true);
	if (no.status != 0)
		kith_http_say(c, no.status, no.text);
}

/* --- maintenance ----------------------------------------------------------------------------- */

/* Longer ones are cut where a character begins. Bytes that do not fit on a line become blanks. */
static void read_reason(const struct kith_http_call *c, char out[KITH_SERVICE_NOTE_MAX + 1])
{
	const struct kith_http_arg *reason = kith_http_arg(c, "reason");
	size_t len = reason != NULL ? reason->value.len : 0;

	if (len > KITH_SERVICE_NOTE_MAX)
		for (len = KITH_SERVICE_NOTE_MAX; len > 0 && (reason->value.p[len] & 0xC0) == 0x80;)
			len--;
	memset(out, ' ', len);
	for (size_t at = 0, n; at < len; at += n > 0 ? n : 1) {
		n = kith_utf8_next(reason->value.p + at, len - at);
		if (kith_text_is_line(reason->value.p + at, n))
			memcpy(out + at, reason->value.p + at, n);
	}
	out[len] = '\0';
}

static void maintain(struct kith_http_call *c, const char *id)
{
	const struct kith_http_arg *enable = kith_http_arg(c, "enable");
	char reason[KITH_SERVICE_NOTE_MAX + 1];
	bool is_on;
	int rc;

	if (enable == NULL || enable->value.len == 0) {
		kith_http_say(c, 400, "Missing value for enable");
		return;
	}
	if (!kith_consul_bool(enable->value, &is_on)) {
		kith_consul_refuse_id(c, 400, "Invalid value for enable: \"", enable->value, "\"");
		return;
	}
	read_reason(c, reason);
	rc = kith_offers_maintain(c->host->offers, c->t.now, id, is_on, is_on ? reason : "");
	if (rc == 0 && c->r.access == KITH_ACCESS_FULL)
		rc = kith_timed_drain_cancel(c->host->offers, c->t.now, id);
	finish(c, "maintenance", rc, id != NULL ? id : "this host", done);
}

static void maintain_service(struct kith_http_call *c)
{
	char id[KITH_CHECK_ID_MAX + 1];

	if (kith_offers_find(c->host->offers, id_of(c, id)) != NULL)
		maintain(c, id);
	else
		kith_consul_refuse_id(c, 404, "No service registered with ID \"", c->params[0], "\"");
}

static void maintain_node(struct kith_http_call *c)
{
	maintain(c, NULL);
}

/* --- checks ---------------------------------------------------------------------------------- */

static void register_check(struct kith_http_call *c)
{
	char service[KITH_SERVICE_ID_MAX + 1];
	const struct kith_definition *known;
	struct kith_consul_refusal no;
	struct kith_check check;
	struct kith_value body;

	if (!read_body(c, &body))
		return;
	if (!kith_consul_read_check(body, &check, service, &no)) {
		kith_http_say(c, no.status, no.text);
		return;
	}
	known = kith_offers_find(c->host->offers, service);
	if (known == NULL && service[0] != '\0')
		kith_consul_refuse_id(c, 404, "ServiceID \"", kith_bytes_of(service), "\" does not exist");
	else
		finish(c, "register", kith_offers_check_put(c->host->offers, c->t.now, service, &check),
		       known != NULL ? service : "this host", done);
}

static void deregister_check(struct kith_http_call *c)
{
	char id[KITH_CHECK_ID_MAX + 1];
	const int rc = kith_offers_check_drop(c->host->offers, c->t.now, id_of(c, id));

	if (rc == KITH_ENOTFOUND)
		unknown_check(c);
	else
		finish(c, "deregister", rc, id, done);
}

/* Clients that hear anything but 200 register again, which is right when kithd has lost the service. */
static void report(struct kith_http_call *c, enum kith_service_health health, struct kith_bytes output)
{
	char id[KITH_CHECK_ID_MAX + 1];
	const int rc = kith_checks_report(kith_offers_checks(c->host->offers), c->t.now, id_of(c, id),
					  health, output);

	if (rc == KITH_ENOTFOUND)
		unknown_check(c);
	else if (rc == KITH_EINVAL)
		kith_consul_refuse_id(c, 500, "CheckID \"", c->params[0],
				      "\" does not have associated TTL");
	else
		finish(c, NULL, rc, id, done);
}

static void report_note(struct kith_http_call *c, enum kith_service_health health)
{
	const struct kith_http_arg *note = kith_http_arg(c, "note");

	report(c, health, note != NULL ? note->value : kith_bytes_of(""));
}

static void pass(struct kith_http_call *c)
{
	report_note(c, KITH_SERVICE_PASSING);
}

static void warn(struct kith_http_call *c)
{
	report_note(c, KITH_SERVICE_WARNING);
}

static void fail(struct kith_http_call *c)
{
	report_note(c, KITH_SERVICE_CRITICAL);
}

static void update(struct kith_http_call *c)
{
	struct kith_bytes output = kith_bytes_of(""), status = kith_bytes_of("");
	enum kith_service_health health;
	struct kith_value body;

	if (!read_body(c, &body))
		return;
	(void)kith_value_text(kith_consul_get(body, "Output"), &output);
	(void)kith_value_text(kith_consul_get(body, "Status"), &status);
	if (kith_value_health(kith_consul_get(body, "Status"), &health))
		report(c, health, output);
	else
		kith_consul_refuse_id(c, 400, "Invalid check status: '", status, "'");
}

#define PUT(...) KITH_CONSUL_ROUTE(PUT, __VA_ARGS__)
const struct kith_http_route kith_consul_change_routes[] = {
	PUT("/v1/agent/service/register", register_service, "replace-existing-checks",
	    "registers a persistent service", .needs_body = true),
	PUT("/v1/agent/service/deregister/:id", deregister_service, "", "deregisters a service"),
	PUT("/v1/catalog/register", register_external, "dc datacenter",
	    "registers a service or check of a host without kithd", .needs_body = true),
	PUT("/v1/catalog/deregister", deregister_external, "dc datacenter",
	    "removes a host without kithd, or its service or check", .needs_body = true),
	PUT("/v1/agent/service/maintenance/:id", maintain_service, "enable reason",
	    "drains or undrains a service"),
	PUT("/v1/agent/maintenance", maintain_node, "enable reason", "drains or undrains this host"),
	PUT("/v1/agent/check/register", register_check, "", "adds a check to a service or to this host",
	    .needs_body = true),
	PUT("/v1/agent/check/deregister/:id", deregister_check, "", "removes a check"),
	PUT("/v1/agent/check/pass/:id", pass, "note", "sets a TTL check to passing"),
	PUT("/v1/agent/check/warn/:id", warn, "note", "sets a TTL check to warning"),
	PUT("/v1/agent/check/fail/:id", fail, "note", "sets a TTL check to critical"),
	PUT("/v1/agent/check/update/:id", update, "", "sets a TTL check to the status in the body",
	    .needs_body = true),
	{.path = NULL},
};
