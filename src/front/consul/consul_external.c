/* SPDX-License-Identifier: ISC */
#include "front/consul/consul_external.h"
#include "base/addr.h"
#include "base/mem.h"
#include "directory/address.h"
#include "front/consul/consul_body_in.h"
#include "api/request/change.h"

#include <string.h>

struct request {
	struct reading g;
	struct kith_http_call *c;
	struct kith_offers *offers;
	struct kith_value body;
	struct kith_bytes node;
	struct kith_bytes service; /* its ID; no bytes if the request names none */
	char node_address[KITH_CHECK_HOST_MAX + 1];
	uint32_t records; /* of kith_offers_verify() */
	/* The effects, which other hosts may have to share. */
	const struct kith_definition *wanted; /* the service to register, or NULL */
	bool is_removal, is_for_all, is_address_new, is_health_new, has_node_check;
	enum kith_service_health node_health;
};

/* --- ids ------------------------------------------------------------------------------------- */

/* Consul's catalogue ignores the letter case of names and ids. */
static bool is_same(struct kith_bytes a, struct kith_bytes b)
{
	return kith_fold_compare(a, b) == 0;
}

/* Returns true if the id is "@NODE:SERVICE". An empty `service` matches any. */
static bool is_of_node(struct kith_bytes id, struct kith_bytes node, struct kith_bytes service)
{
	const size_t at = node.len + 2;

	return id.len > at && id.p[0] == '@' && id.p[at - 1] == ':' &&
	       is_same((struct kith_bytes){id.p + 1, node.len}, node) &&
	       (service.len == 0 || is_same((struct kith_bytes){id.p + at, id.len - at}, service));
}

/* A request may also use the member's name and the id, as the catalogue lists them. */
static bool is_named(const struct request *q, const char *member, struct kith_bytes id,
		     struct kith_bytes service)
{
	return is_of_node(id, q->node, service) ||
	       (is_same(q->node, kith_bytes_of(member)) && is_same(id, service));
}

/* "@a:b:db" may be of the node "a" or of "a:b", so a definition stores the length of that name. */
static bool is_in_node(const struct request *q, const struct kith_definition *d,
		       struct kith_bytes service)
{
	return d->origin == KITH_OFFER_REGISTERED &&
	       (d->catalog.node_bytes == 0 || d->catalog.node_bytes == q->node.len) &&
	       is_of_node(kith_bytes_of(d->id), q->node, service);
}

/* Returns the next service of the node from place *at on, and moves *at behind it. */
static const struct kith_definition *next_of_node(const struct request *q,
						  struct kith_bytes service, uint32_t *at)
{
	const struct kith_definition *d;

	while ((d = kith_offers_at(q->offers, (*at)++)) != NULL)
		if (is_in_node(q, d, service))
			return d;
	return NULL;
}

static const struct kith_definition *find(const struct request *q, struct kith_bytes service)
{
	uint32_t at = 0;

	return next_of_node(q, service, &at);
}

/* --- other hosts ----------------------------------------------------------------------------- */

static struct kith_bytes first_of(struct kith_bytes addrs)
{
	struct kith_bytes first;
	size_t at = 0;

	return kith_text_next(addrs, &at, &first) ? first : kith_bytes_of("");
}

static bool is_copy(const struct kith_definition *d, const struct kith_service *s)
{
	struct kith_service_def def;

	kith_definition_def(d, &def);
	return d->port == s->port && is_same(kith_bytes_of(d->name), s->name) &&
	       is_same(first_of(def.addrs), first_of(s->addrs));
}

/* Returns true if the member and this host have a service of the node in common. The client then
 * keeps a copy of the node on each for redundancy, and sends its requests to both. */
static bool has_copy(const struct request *q, const struct kith_member *m)
{
	const struct kith_directory *d = q->c->host->directory;
	const size_t at = q->node.len + 2;

	for (uint32_t i = 0; i < d->offer_count; i++) {
		const struct kith_offer *o = kith_directory_offer(d, i);
		const struct kith_bytes id = o->service.id;

		if (o->member == m && is_of_node(id, q->node, kith_bytes_of("")) &&
		    (find(q, (struct kith_bytes){id.p + at, id.len - at}) != NULL ||
		     (q->wanted != NULL && is_of_node(id, q->node, q->service))))
			return true;
	}
	return false;
}

static bool must_change(const struct request *q, const struct kith_offer *o)
{
	const struct kith_service *s = &o->service;

	if (q->service.len > 0 && is_named(q, o->member->name, s->id, q->service))
		return find(q, q->service) == NULL && (q->wanted == NULL || !is_copy(q->wanted, s));
	return is_of_node(s->id, q->node, kith_bytes_of("")) &&
	       (q->is_for_all || (q->is_health_new && s->health != q->node_health) ||
		(q->is_address_new &&
		 !is_same(first_of(s->addrs), kith_bytes_of(q->node_address)))) &&
	       !has_copy(q, o->member);
}

/* Refuses a request that would have to change a service of another host. A registration may
 * succeed that of a failed host, or of the host that this one replaces. */
static bool check_other_hosts(struct request *q)
{
	const struct kith_directory *d = q->c->host->directory;

	for (uint32_t i = 0; i < d->offer_count; i++) {
		const struct kith_offer *o = kith_directory_offer(d, i);
		const bool is_failed = o->member->status == KITH_STATUS_FAILED;
		const bool is_replaced =
			d->self != NULL && strcmp(o->member->name, d->self->name) == 0;

		if (o->member == d->self || o->member->status == KITH_STATUS_LEFT ||
		    ((is_failed || is_replaced) && !q->is_removal) || !must_change(q, o))
			continue;
		q->g.no->status = STATUS_BAD;
		(void)snprintf(
			q->g.no->text, sizeof(q->g.no->text),
			"%.*s is registered through %s, and only that host can change it; %s",
			(int)o->service.id.len, (const char *)o->service.id.p, o->member->name,
			is_failed ? "it has failed: remove it with agent/force-leave"
				  : "deregister that ServiceID there, and send all requests about "
				    "its "
				    "Node to one host");
		return false;
	}
	return true;
}

/* --- stored checks --------------------------------------------------------------------------- */

/* Each is a line: the initial of its status, 'n' for the node's or 's' for the service's, its id. */
enum { LINE_STATUS, LINE_SCOPE, LINE_ID };

static bool next_line(const char **lines, struct kith_bytes *line)
{
	*line = (struct kith_bytes){(const uint8_t *)*lines, strcspn(*lines, "\n")};
	if (line->len < LINE_ID || (*lines)[line->len] == '\0')
		return false;
	*lines += line->len + 1;
	return true;
}

/* Removes the checks with this id, or in this scope. Returns true if there was one. */
static bool remove_checks(char *lines, struct kith_bytes id, uint8_t scope)
{
	struct kith_bytes line;
	const char *rest = lines;
	char *end = lines;

	while (next_line(&rest, &line)) {
		if (line.p[LINE_SCOPE] == scope ||
		    is_same((struct kith_bytes){line.p + LINE_ID, line.len - LINE_ID}, id))
			continue;
		memmove(end, line.p, line.len + 1);
		end += line.len + 1;
	}
	*end = '\0';
	return end != rest;
}

static enum kith_service_health worst_of(const char *lines, bool is_node_only)
{
	enum kith_service_health worst = KITH_SERVICE_PASSING;
	struct kith_bytes line;

	while (worst != KITH_SERVICE_CRITICAL && next_line(&lines, &line))
		if (line.p[LINE_STATUS] != 'p' && (!is_node_only || line.p[LINE_SCOPE] == 'n'))
			worst = line.p[LINE_STATUS] == 'w' ? KITH_SERVICE_WARNING
							   : KITH_SERVICE_CRITICAL;
	return worst;
}

/* Releases up to 1.0.0 stored a service's health, but not its checks. */
static bool lacks_checks(const struct kith_definition *d)
{
	return d->catalog.checks[0] == '\0' && d->health != KITH_SERVICE_PASSING;
}

/* --- both routes ----------------------------------------------------------------------------- */

static bool begin(struct request *q, struct kith_http_call *c, struct kith_value body,
		  struct kith_consul_refusal *no)
{
	*no = (struct kith_consul_refusal){0};
	*q = (struct request){.g.no = no, .c = c, .offers = c->host->offers, .body = body};
	return take_text(&q->g, body, "Node", &q->node) &&
	       (q->node.len > 0 || refuse(&q->g, STATUS_ERROR, "Must provide node", "", ""));
}

static bool may_claim(struct request *q, const struct kith_definition *known)
{
	const enum kith_conflict conflict =
		kith_change_conflict(&q->c->r, known, KITH_CLAIM_PERSISTENT);

	return conflict == KITH_CONFLICT_NONE ||
	       refuse(&q->g, STATUS_BAD, known->id,
		      conflict == KITH_CONFLICT_CONFIGURED
			      ? " is defined in kith.conf; change it there"
			      : " is registered by a running program; use another ID",
		      "");
}

/* A dry run changes nothing: it finds the error, and the effect on the node's health. */
static int put(struct request *q, struct kith_definition *d, bool is_dry)
{
	const struct kith_definition *known = find(q, kith_bytes_of(""));

	d->health = worst_of(d->catalog.checks, false);
	if (!is_dry)
		return kith_offers_put(q->offers, q->c->t.now, d, KITH_OFFER_REGISTERED, NULL);
	q->node_health = worst_of(d->catalog.checks, true);
	q->is_health_new = known != NULL ? q->node_health != worst_of(known->catalog.checks, true)
					 : q->has_node_check;
	return kith_offers_verify(q->offers, d, &q->records);
}

/* --- registering ----------------------------------------------------------------------------- */

/* Applies one check of the request to one service of its node. */
static bool apply_check(struct request *q, struct kith_value check, struct kith_definition *d)
{
	enum kith_service_health health = KITH_SERVICE_CRITICAL;
	struct kith_bytes node, id, service;
	char *lines = d->catalog.checks;
	struct reading *g = &q->g;
	size_t room;

	if (!take_text(g, check, "Node", &node) || !take_text(g, check, "ServiceID", &service) ||
	    !take_text(g, check, is_set(check, "CheckID") ? "CheckID" : "Name", &id))
		return false;
	if (is_set(check, "Status") &&
	    !kith_value_health(kith_consul_get(check, "Status"), &health))
		return refuse(g, STATUS_BAD,
			      "Invalid check: ", "Status must be passing, warning or critical", "");
	if (node.len > 0 && !is_same(node, q->node))
		return refuse(g, STATUS_ERROR, "Invalid check: ",
			      "its Node is not the Node of the request; leave it out", "");
	if (service.len > 0 && !is_same(service, q->service) && find(q, service) == NULL)
		return refuse(g, STATUS_ERROR, "Missing service registration: ",
			      "register the ServiceID of the check through this host first", "");
	/* A check without an id belongs to the request's service, until the next update of that. */
	if (id.len == 0 && service.len == 0)
		service = q->service;
	if (!kith_text_is_line(id.p, id.len) || (id.len == 0 && q->service.len == 0))
		return refuse(g, STATUS_BAD,
			      "Invalid check: ", "it needs a CheckID without control characters",
			      "");
	if (id.len > 0)
		(void)remove_checks(lines, id, '\0');
	if (!is_of_node(kith_bytes_of(d->id), q->node, service))
		return true;
	if (service.len > 0 && q->service.len == 0)
		(void)remove_checks(lines, kith_bytes_of(""), '\0');
	q->has_node_check |= service.len == 0;
	room = sizeof(d->catalog.checks) - strlen(lines);
	if ((size_t)snprintf(lines + strlen(lines), room, "%c%c%.*s\n",
			     kith_service_health_name(health)[0], service.len > 0 ? 's' : 'n',
			     (int)id.len, (const char *)id.p) >= room)
		return refuse(g, STATUS_BAD, "Invalid check: the ids of the checks of ", d->id,
			      " exceed 1 KiB together; shorten or deregister some");
	return kith_consul_review(g, KITH_CONSUL_CATALOG_CHECK, check, d->ignored);
}

/* Replaces the addresses, which come first in the definition's values. */
static bool move_to_node(struct request *q, struct kith_definition *d)
{
	const size_t rest = (size_t)d->ports_len + d->tags_len + d->meta_len;
	const struct kith_bytes address = kith_bytes_of(q->node_address);
	struct kith_member self;
	struct kith_addr addr;
	struct kith_writer w;
	struct kith_buf buf;
	bool fits;

	if (!kith_addr_is_host(q->node_address) ||
	    (kith_address_scan(address, &addr) && kith_addr_is_unspecified(&addr)))
		return refuse(&q->g, STATUS_BAD, "Invalid service address: '", q->node_address,
			      "' is not a host; set the Address of the node or of the service");
	kith_buf_init(&buf, &kith_alloc_libc, sizeof(d->values) - rest);
	kith_write_init(&w, &kith_form_msgpack, &buf);
	kith_write_array(&w);
	kith_write_text(&w, q->node_address);
	kith_write_end(&w);
	fits = kith_write_done(&w);
	if (fits) {
		memmove(d->values + buf.len, d->values + d->addrs_len, rest);
		memcpy(d->values, buf.p, buf.len);
		d->addrs_len = (uint16_t)buf.len;
		kith_offers_self(q->offers, &self);
		d->is_at_host = kith_address_is_local(&self, address);
	}
	kith_buf_fini(&buf);
	return fits ||
	       refuse(&q->g, STATUS_BAD, d->id, " is too large; shorten its tags or meta", "");
}

/* Gives a service the node's address and the checks of the request. As in Consul, Check has the
 * last word. */
static bool amend(struct request *q, struct kith_definition *d)
{
	struct kith_value_walk walk = kith_value_walk(kith_consul_get(q->body, "Checks"));
	struct kith_value check;

	while (kith_value_next(&walk, &check))
		if (!apply_check(q, check, d))
			return false;
	check = kith_consul_get(q->body, "Check");
	if (kith_consul_has_content(check) && !apply_check(q, check, d))
		return false;
	memcpy(d->catalog.node_address, q->node_address, sizeof(q->node_address));
	return !d->catalog.is_at_node || move_to_node(q, d);
}

/* Amends the node's services, except the request's own. */
static int amend_others(struct request *q, struct kith_definition *d, bool is_dry)
{
	const struct kith_definition *old;
	int rc = 0;

	for (uint32_t at = 0; rc == 0 && (old = next_of_node(q, kith_bytes_of(""), &at)) != NULL;) {
		if (q->service.len > 0 && is_of_node(kith_bytes_of(old->id), q->node, q->service))
			continue;
		kith_definition_copy(d, old);
		if (lacks_checks(d))
			(void)snprintf(d->catalog.checks, sizeof(d->catalog.checks), "%cs\n",
				       kith_service_health_name(d->health)[0]);
		if (!amend(q, d) ||
		    (q->service.len == 0 &&
		     !kith_consul_review(&q->g, KITH_CONSUL_CATALOG, q->body, d->ignored)))
			return KITH_EINVAL;
		rc = put(q, d, is_dry);
	}
	return rc;
}

/* A service keeps its checks, and a new one gets those of its node. */
static bool read_service(struct request *q, struct kith_definition *d)
{
	const struct kith_definition *old = find(q, q->service);
	const struct kith_definition *from = old != NULL ? old : find(q, kith_bytes_of(""));
	struct kith_bytes address;

	if (!kith_consul_read_external(q->body, q->offers, d, q->g.no) ||
	    !take_text(&q->g, kith_consul_get(q->body, "Service"), "Address", &address) ||
	    !kith_consul_review(&q->g, KITH_CONSUL_CATALOG, q->body, d->ignored))
		return false;
	if (old != NULL)
		memcpy(d->id, old->id, sizeof(d->id));
	if (from != NULL)
		d->catalog = from->catalog;
	(void)remove_checks(d->catalog.checks, kith_bytes_of(""), old != NULL ? '\0' : 's');
	d->catalog.is_at_node = address.len == 0 || kith_address_is_loopback(address);
	d->catalog.node_bytes = (uint16_t)q->node.len;
	d->catalog.is_twin = false;
	d->catalog.server_tags = 0;
	q->wanted = d;
	return may_claim(q, kith_offers_find(q->offers, d->id)) && amend(q, d);
}

static bool read_node(struct request *q)
{
	const struct kith_value service = kith_consul_get(q->body, "Service");
	const struct kith_definition *known = find(q, kith_bytes_of(""));
	const bool skips_node = is_set(q->body, "SkipNodeUpdate");
	struct reading *g = &q->g;
	struct kith_bytes address;

	if (!take_text(g, q->body, "Address", &address) ||
	    !check_type(g, q->body, "Service", KITH_TREE_MAP) ||
	    !check_type(g, q->body, "Check", KITH_TREE_MAP) ||
	    !check_type(g, q->body, "Checks", KITH_TREE_ARRAY) ||
	    !take_text(g, service, is_set(service, "ID") ? "ID" : "Service", &q->service))
		return false;
	if (address.len == 0 && !skips_node)
		return refuse(g, STATUS_ERROR, "Must provide address if SkipNodeUpdate is not set",
			      "", "");
	q->is_for_all = q->service.len == 0 && known == NULL;
	if (q->is_for_all && !check_other_hosts(q))
		return false;
	if (q->service.len == 0 && (known == NULL || kith_consul_has_content(service)))
		return refuse(g, STATUS_BAD, "Missing service name: a host without kithd ",
			      "exists only through the services that it has on this host; ",
			      "register it with a service");
	if (skips_node && known != NULL && known->catalog.node_address[0] != '\0')
		address = kith_bytes_of(known->catalog.node_address);
	if (address.len >= sizeof(q->node_address) || !kith_text_is_line(address.p, address.len))
		return refuse(g, STATUS_BAD,
			      "Invalid node address: ", "use an IP address or a host name", "");
	memcpy(q->node_address, address.p, address.len);
	/* Other hosts advertise only the addresses of services, which need not be the node's. */
	q->is_address_new = known != NULL && known->catalog.node_address[0] != '\0'
				    ? !is_same(address, kith_bytes_of(known->catalog.node_address))
				    : !skips_node && !is_set(service, "Address");
	return true;
}

int kith_consul_external_register(struct kith_http_call *c, struct kith_value body,
				  struct kith_definition *d, struct kith_consul_refusal *no)
{
	struct request q;
	int rc;

	d->id[0] = '\0';
	if (!begin(&q, c, body, no) || !read_node(&q))
		return KITH_EINVAL;
	rc = amend_others(&q, d, true);
	if (rc == 0 && q.service.len > 0)
		rc = read_service(&q, d) ? put(&q, d, true) : KITH_EINVAL;
	if (rc == 0 && !check_other_hosts(&q))
		return KITH_EINVAL;
	if (rc == 0 && q.service.len > 0)
		rc = put(&q, d, false);
	return rc == 0 ? amend_others(&q, d, false) : rc;
}

/* --- deregistering --------------------------------------------------------------------------- */

static int remove_check(struct request *q, struct kith_bytes id, bool *is_found, bool is_dry)
{
	const struct kith_definition *old;
	struct kith_definition d;
	int rc = 0;

	for (uint32_t at = 0; rc == 0 && (old = next_of_node(q, kith_bytes_of(""), &at)) != NULL;) {
		kith_definition_copy(&d, old);
		if (remove_checks(d.catalog.checks, id, '\0')) {
			*is_found = true;
			rc = put(q, &d, is_dry);
		}
	}
	for (uint32_t at = 0;
	     !*is_found && (old = next_of_node(q, kith_bytes_of(""), &at)) != NULL;)
		if (lacks_checks(old)) {
			(void)refuse(&q->g, STATUS_BAD, "the checks of ", old->id,
				     " are not stored; register the service again");
			return KITH_EINVAL;
		}
	return rc;
}

/* Removes only what catalog/register can have made. */
static int remove_services(struct request *q, bool *is_found, bool is_dry)
{
	const struct kith_definition *d, *other = NULL;
	struct kith_member self;
	int rc = 0;

	kith_offers_self(q->offers, &self);
	for (uint32_t at = 0; rc == 0 && (d = kith_offers_at(q->offers, at)) != NULL;) {
		const bool is_meant =
			q->service.len > 0
				? is_named(q, self.name, kith_bytes_of(d->id), q->service)
				: is_in_node(q, d, q->service);
		const bool is_removed =
			is_meant && d->id[0] == '@' && d->origin == KITH_OFFER_REGISTERED;

		*is_found |= is_removed;
		other = is_meant && !is_removed ? d : other;
		if (is_removed && !is_dry)
			rc = kith_offers_drop(q->offers, q->c->t.now, d->id);
		else
			at++;
	}
	if (*is_found || other == NULL)
		return rc;
	(void)refuse(&q->g, STATUS_BAD, other->id, " is a service of this agent; ",
		     "remove it with agent/service/deregister");
	return KITH_EINVAL;
}

/* As in Consul, ServiceID overrides CheckID, and removing an unknown thing succeeds. */
int kith_consul_external_deregister(struct kith_http_call *c, struct kith_value body,
				    struct kith_consul_refusal *no)
{
	const struct kith_member *member;
	struct kith_bytes check;
	bool is_found = false;
	struct request q;
	int rc;

	if (!begin(&q, c, body, no) || !take_text(&q.g, body, "ServiceID", &q.service) ||
	    !take_text(&q.g, body, "CheckID", &check))
		return KITH_EINVAL;
	if (q.service.len > 0)
		check.len = 0;
	rc = check.len > 0 ? remove_check(&q, check, &is_found, true)
			   : remove_services(&q, &is_found, true);
	if (rc != 0)
		return rc;
	member = kith_directory_member(c->host->directory, q.node);
	if (member != NULL && member->status != KITH_STATUS_LEFT && !is_found &&
	    q.service.len == 0) {
		(void)refuse(
			&q.g, STATUS_BAD, member->name, " is a member, which reports for itself; ",
			check.len > 0
				? "use agent/check/deregister there, or the Node of "
				  "catalog/register"
				: "use agent/leave there, or agent/force-leave if it has failed");
		return KITH_EINVAL;
	}
	q.is_removal = true;
	q.is_for_all = q.service.len == 0 && (check.len == 0 || !is_found);
	if (!check_other_hosts(&q))
		return KITH_EINVAL;
	return check.len > 0 ? remove_check(&q, check, &is_found, false)
			     : remove_services(&q, &is_found, false);
}
