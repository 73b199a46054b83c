/* SPDX-License-Identifier: ISC */
/* The row kith.report, which feeds the circuit breakers. */
#include "api/calls/services.h"
#include "api/state/decisions.h"
#include "api/state/members.h"
#include "base/addr.h"
#include "directory/aliases.h"
#include "directory/failover.h"
#include "directory/grade.h"

#include <string.h>

enum { ADDRESS_SIZE = 264, MESSAGE_SIZE = 512 }; /* a host name with its port */

/* --- finding the instance --- */

struct search {
	struct kith_bytes instance, id; /* as given; the id may be empty */
	struct kith_addr addr;		/* the instance as an address; family 0 if it is none */
	const struct kith_directory *directory;
	bool is_member_id; /* the instance is the full id of a listed member */
	const struct kith_offer *found;
	bool is_ambiguous;
};

static bool is_addr(const struct search *q, struct kith_addr addr, uint16_t port)
{
	addr.port = q->addr.port != 0 ? port : 0;
	return q->addr.family != 0 && kith_addr_eq(&addr, &q->addr);
}

static bool is_host(const struct search *q, struct kith_bytes host, uint16_t port)
{
	char with_port[ADDRESS_SIZE];
	struct kith_text t;

	kith_text_init(&t, with_port, sizeof(with_port));
	kith_text_mem(&t, (const char *)host.p, host.len);
	kith_text_str(&t, ":");
	kith_text_u64(&t, port);
	return kith_fold_compare(q->instance, host) == 0 ||
	       kith_fold_compare(q->instance, kith_bytes_of(with_port)) == 0;
}

static bool has_address(const struct search *q, const struct kith_offer *o)
{
	const struct kith_service *s = &o->service;
	struct kith_bytes host;
	size_t at = 0;

	while (kith_text_next(s->addrs, &at, &host))
		if (is_addr(q, kith_alias_addr(host), s->port) || is_host(q, host, s->port))
			return true;
	for (uint8_t i = 0; s->addrs.len == 0 && i < o->member->addr_count; i++)
		if (is_addr(q, o->member->addrs[i], s->port))
			return true;
	return false;
}

static bool has_id(const struct kith_service *s, struct kith_bytes id)
{
	return s->id.len == id.len && memcmp(s->id.p, id.p, id.len) == 0;
}

static bool matches(const struct search *q, const struct kith_offer *o)
{
	const struct kith_service *s = &o->service;
	char node_id[2 * sizeof(s->owner.b) + 1];

	if (o->route.is_duplicate || (q->id.len > 0 && !has_id(s, q->id)))
		return false;
	kith_hex_write(s->owner.b, sizeof(s->owner.b), node_id);
	if (q->is_member_id)
		return kith_bytes_are(q->instance, node_id);
	return has_id(s, q->instance) || has_address(q, o) ||
	       (is_host(q, kith_bytes_of(s->node), s->port) && !kith_member_is_id(q->instance) &&
		!kith_directory_index(q->directory, o->member).is_hidden);
}

/* A live instance wins over others, such as the failed host that had its address before. */
static void consider(void *search, const struct kith_offer *o)
{
	struct search *q = search;
	int order = 1;

	if (o == q->found || !matches(q, o))
		return;
	if (q->found != NULL)
		order = (kith_offer_grade(o) != KITH_GRADE_OUT) -
			(kith_offer_grade(q->found) != KITH_GRADE_OUT);
	if (order >= 0)
		q->is_ambiguous = order == 0;
	if (order > 0)
		q->found = o;
}

static void quote(struct kith_text *t, struct kith_bytes text)
{
	const bool is_printable =
		text.len <= KITH_SERVICE_ID_MAX && kith_text_is_line(text.p, text.len);

	kith_text_str(t, "'");
	kith_text_mem(t, is_printable ? (const char *)text.p : "...", is_printable ? text.len : 3);
	kith_text_str(t, "'");
}

/* Searches the service, then the failover list of that name. Returns NULL after a refusal. */
static const struct kith_offer *find_instance(struct kith_request *r)
{
	struct kith_directory *d = r->s->host.directory;
	const struct kith_failover *list;
	struct kith_bytes name = kith_bytes_of("");
	struct search q = {.instance = name, .directory = d};
	struct kith_member member;
	char message[MESSAGE_SIZE];
	struct kith_text t;

	(void)kith_value_text(kith_value_get(r->args, "name"), &name);
	(void)kith_value_text(kith_value_get(r->args, "instance"), &q.instance);
	(void)kith_value_text(kith_value_get(r->args, "id"), &q.id);
	q.addr = kith_alias_addr(q.instance);
	q.is_member_id =
		kith_member_is_id(q.instance) && kith_member_find(r->s, q.instance, &member) == 0;
	kith_aliases_search(d, kith_directory_offers(d, name), q.instance, consider, &q);
	list = q.found == NULL ? kith_failover_find(d, name) : NULL;
	for (uint32_t i = 0; list != NULL && i < list->count; i++)
		kith_aliases_search(d, kith_failover_offers(d, &list->entries[i]), q.instance,
				    consider, &q);
	if (q.found != NULL && !q.is_ambiguous)
		return q.found;
	kith_text_init(&t, message, sizeof(message));
	quote(&t, q.instance);
	kith_text_str(&t, q.is_ambiguous ? " matches several instances of "
					 : " matches no instance of ");
	quote(&t, name);
	if (q.id.len > 0) {
		kith_text_str(&t, " with the id ");
		quote(&t, q.id);
	}
	kith_reply_refuse(
		r, q.is_ambiguous ? KITH_CALL_AMBIGUOUS : KITH_CALL_NOT_FOUND, message,
		"give ADDRESS:PORT, or the host and the id; kith services --all -v lists them");
	return NULL;
}

/* --- kith.report --- */

/* Returns false after a refusal. */
static bool read_outcome(struct kith_request *r, enum kith_reported *outcome)
{
	static const char *const words[] = {[KITH_REPORTED_OK] = "ok",
					    [KITH_REPORTED_FAIL] = "fail",
					    [KITH_REPORTED_RESET] = "reset"};
	struct kith_bytes word = kith_bytes_of("");
	char message[MESSAGE_SIZE];
	struct kith_text t;

	(void)kith_value_text(kith_value_get(r->args, "outcome"), &word);
	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
		*outcome = (enum kith_reported)i;
		if (kith_bytes_are(word, words[i]))
			return true;
	}
	kith_text_init(&t, message, sizeof(message));
	quote(&t, word);
	kith_text_str(&t, " is not an outcome: use ok, fail or reset");
	kith_reply_refuse(r, KITH_CALL_USAGE, message, "");
	return false;
}

void kith_native_report(struct kith_request *r)
{
	struct kith_directory *d = r->s->host.directory;
	const struct kith_offer *o = NULL;
	enum kith_reported outcome;
	int rc = KITH_ENOMEM;

	if (!read_outcome(r, &outcome))
		return;
	if (kith_services_are_known(r)) {
		o = find_instance(r);
		if (o == NULL)
			return;
		rc = kith_breakers_report(&d->routing.breakers, d->alloc, r->t.now, &o->service,
					  outcome);
	}
	if (rc == 1)
		o = kith_decisions_breaker(r->s,
					   kith_breakers_find(&d->routing.breakers, &o->service));
	if (rc == KITH_EFULL) {
		kith_reply_refuse(r, KITH_CALL_REFUSED,
				  "4096 breakers are open or on trial, the limit for one host",
				  "check this host's network");
	} else if (rc < 0 || o == NULL) {
		kith_reply_no_memory(r);
	} else {
		kith_reply_ok(r);
		kith_write_key(&r->w, "reported");
		kith_write_service(r, o);
		kith_reply_end(r);
	}
}
