/* SPDX-License-Identifier: ISC */
/* Who is there and what they offer, as Consul's catalogue tells it. */
#include "front/consul/consul.h"
#include "base/text.h"
#include "directory/failover.h"
#include "directory/pause.h"
#include "codec/json.h"
#include "front/consul/consul_ask.h"
#include "front/consul/consul_route.h"
#include "front/consul/consul_walk.h"
#include "api/request/wait.h"

#include <stdlib.h>
#include <string.h>

/* --- rows of lists --------------------------------------------------------------------------- */

static const char *datacenter_of(const struct kith_consul_ask *a)
{
	return a->c->host->cluster;
}

/* Other hosts publish only the drains of their instances. */
static const char *drain_of(const struct kith_consul_ask *a, const struct kith_member *m)
{
	return m->self ? kith_offers_drain_reason(a->c->host->offers) : NULL;
}

static void write_node(struct kith_writer *w, const struct kith_consul_ask *a,
		       const struct kith_consul_item *item)
{
	kith_consul_write_node(w, datacenter_of(a), item->member,
			       kith_directory_index(a->d, item->member).modified);
}

static void write_catalog(struct kith_writer *w, const struct kith_consul_ask *a,
			  const struct kith_consul_item *item)
{
	kith_consul_write_catalog(w, datacenter_of(a), item->offer);
}

static void write_service(struct kith_writer *w, const struct kith_consul_ask *,
			  const struct kith_consul_item *item)
{
	kith_consul_write_service(w, item->offer, NULL);
}

static void write_health(struct kith_writer *w, const struct kith_consul_ask *a,
			 const struct kith_consul_item *item)
{
	const struct kith_offer o = kith_consul_item_offer(item);

	kith_consul_write_health(w, datacenter_of(a), &o, drain_of(a, o.member));
}

static struct kith_consul_check member_check(const struct kith_directory *d, const struct kith_member *m)
{
	return kith_consul_member_check(m, kith_consul_is_down(m) && kith_directory_is_serving(d, m));
}

/* The checks of a member: its state, its drain, and from here on those of the whole host. */
enum { FIRST_HOST_CHECK = 2 };

/* Only the host itself knows these checks. Returns NULL after the last. */
static const struct kith_checked *host_check(const struct kith_consul_ask *a, const struct kith_member *m,
					     uint32_t place)
{
	const struct kith_offers *offers = a->c->host->offers;

	return m->self ? kith_checks_of(kith_offers_checks(offers), "", place - FIRST_HOST_CHECK) : NULL;
}

/* Shows no more of the output than the note of a service would. */
static void write_host_check(struct kith_writer *w, const struct kith_consul_ask *a,
			     const struct kith_consul_item *item)
{
	const struct kith_checked *made = host_check(a, item->member, item->check);
	char note[KITH_SERVICE_NOTE_MAX + 1];
	struct kith_consul_check check = {
		.prefix = "", .id = kith_bytes_of(made->check.id), .name = made->check.name,
		.type = kith_check_kind_name(made->check.kind), .status = made->health,
		.notes = kith_bytes_of(""),
	};

	kith_check_note(note, made->health != KITH_SERVICE_PASSING ? made->output : "");
	check.output = kith_bytes_of(note);
	kith_consul_write_check(w, item->member, NULL, &check, kith_http_drain_index(a->c));
}

static void write_check(struct kith_writer *w, const struct kith_consul_ask *a,
			const struct kith_consul_item *item)
{
	struct kith_consul_check checks[KITH_CONSUL_CHECKS_MAX] = {member_check(a->d, item->member)};

	if (item->offer != NULL) {
		const struct kith_offer o = kith_consul_item_offer(item);

		(void)kith_consul_offer_checks(&o, checks);
	} else if (item->check >= FIRST_HOST_CHECK) {
		write_host_check(w, a, item);
		return;
	} else if (item->check > 0) {
		checks[1] = kith_consul_maintenance_check(kith_bytes_of(""),
							  kith_bytes_of(drain_of(a, item->member)));
	}
	kith_consul_write_check(w, item->member, item->offer, &checks[item->check],
				item->offer != NULL ? item->offer->index
						    : kith_directory_index(a->d, item->member).modified);
}

static void write_key_real(struct kith_writer *w, const char *key, double v)
{
	kith_write_key(w, key);
	kith_write_real(w, v);
}

/* In seconds. Clients take eight dimensions, and those that a member does not have are no distance. */
static void write_coordinate(struct kith_writer *w, const struct kith_consul_ask *a,
			     const struct kith_consul_item *item)
{
	enum { DIMENSIONS = 8 };
	struct kith_member m;

	if (kith_node_member(a->d->node, &item->member->mid, &m) != 0) /* which knows better by now */
		m = *item->member;
	kith_write_map(w);
	kith_write_key_text(w, "Node", m.name);
	kith_write_key_text(w, "Segment", "");
	kith_write_key_map(w, "Coord");
	kith_write_key_array(w, "Vec");
	for (int i = 0; i < DIMENSIONS; i++)
		kith_write_real(w, i < KITH_COORDINATE_DIMENSIONS ? m.coordinate.at_us[i] / 1e6 : 0);
	kith_write_end(w);
	write_key_real(w, "Error", m.coordinate.error / (double)KITH_COORDINATE_ERROR_ONE);
	write_key_real(w, "Adjustment", 0);
	write_key_real(w, "Height", m.coordinate.height_us / 1e6);
	kith_write_end(w);
	kith_write_end(w);
}

static const struct kith_consul_row node_row = {write_node, &kith_consul_node_fields};
static const struct kith_consul_row coordinate_row = {write_coordinate, &kith_consul_coordinate_fields};
static const struct kith_consul_row catalog_row = {write_catalog, &kith_consul_catalog_fields};
static const struct kith_consul_row service_row = {write_service, &kith_consul_service_fields};
static const struct kith_consul_row health_row = {write_health, &kith_consul_health_fields};
static const struct kith_consul_row check_row = {write_check, &kith_consul_check_fields};

/* --- by the name of a service ---------------------------------------------------------------- */

static void add_checks(struct kith_consul_ask *a, const struct kith_offer *o,
		       const struct kith_offer *decided, const enum kith_service_health *only)
{
	struct kith_consul_check checks[KITH_CONSUL_CHECKS_MAX];
	const uint32_t count = kith_consul_offer_checks(decided, checks);

	for (uint32_t i = 0; i < count; i++)
		if (only == NULL || checks[i].status == *only)
			kith_consul_ask_add_decided(a, o, decided, i);
}

static void add_member_checks(struct kith_consul_ask *a, const struct kith_member *m,
			      const enum kith_service_health *only)
{
	const struct kith_checked *made;

	if (only == NULL || member_check(a->d, m).status == *only)
		kith_consul_ask_add(a, m, NULL, 0);
	if (drain_of(a, m) != NULL && (only == NULL || *only == KITH_SERVICE_CRITICAL))
		kith_consul_ask_add(a, m, NULL, 1);
	for (uint32_t i = FIRST_HOST_CHECK; (made = host_check(a, m, i)) != NULL; i++)
		if (only == NULL || made->health == *only)
			kith_consul_ask_add(a, m, NULL, i);
}

static void add_instance(struct kith_consul_ask *a, const struct kith_offer *o,
			 const struct kith_offer *decided)
{
	if (a->row == &check_row)
		add_checks(a, o, decided, NULL);
	else
		kith_consul_ask_add_decided(a, o, decided, 0);
}

static void add_usable(struct kith_consul_ask *a, const struct kith_offer *o,
		       const struct kith_offer *decided)
{
	if (kith_offer_is_usable(decided))
		add_instance(a, o, decided);
}

/* A script that lost the name is told so: no checks would look like no trouble. */
static bool is_named(struct kith_http_call *c, const char *missing)
{
	if (c->params[0].len == 0)
		kith_http_say(c, 400, missing);
	return c->params[0].len > 0;
}

/* Takes back the answer that has begun, because only a call without one runs again. */
static bool awaits_tests(struct kith_http_call *c, struct kith_bytes name)
{
	if (!kith_wait_for_service(&c->r, name))
		return false;
	kith_http_answer(c, 0, NULL);
	return true;
}

static void answer_offers(struct kith_http_call *c, const struct kith_consul_row *row)
{
	const struct kith_http_arg *near = kith_http_arg(c, "near"); /* that member may be unchecked */
	const bool is_known = (near == NULL || kith_bytes_are(near->value, "_agent")) &&
			      kith_wait_knows_service(&c->r, c->params[0]);
	const struct kith_offer_range range = kith_directory_offers(c->host->directory, c->params[0]);
	struct kith_consul_ask ask;

	if (!is_named(c, "Missing service name") || !kith_consul_ask_read(&ask, c, row))
		return;
	ask.is_known = is_known;
	ask.is_lookup = row != &check_row;
	if (!kith_consul_ask_is_due(&ask, range.index) || awaits_tests(c, c->params[0]))
		return;
	if (kith_consul_ask_decide(&ask, range, NULL, add_instance))
		kith_consul_ask_answer_cached(&ask);
}

static void catalog_service(struct kith_http_call *c)
{
	answer_offers(c, &catalog_row);
}

static void health_service(struct kith_http_call *c)
{
	answer_offers(c, &health_row);
}

static void health_checks(struct kith_http_call *c)
{
	answer_offers(c, &check_row);
}

/* Services of a mesh: there is none, and that does not change. */
static void no_service(struct kith_http_call *c)
{
	const bool is_catalog = kith_bytes_are(c->request.segments[1], "catalog");
	const struct kith_consul_row *row = is_catalog ? &catalog_row : &health_row;
	struct kith_consul_ask ask;

	if (is_named(c, "Missing service name") && kith_consul_ask_read(&ask, c, row) &&
	    kith_consul_ask_is_due(&ask, 1))
		kith_consul_ask_answer(&ask);
}

/* --- failover lists, as prepared queries ----------------------------------------------------- */

static void write_query(const struct kith_consul_ask *a, const struct kith_failover *list,
			const struct kith_failover_entry *used)
{
	char text[KITH_FAILOVER_TEXT_SIZE];
	struct kith_writer w;

	kith_write_init(&w, &kith_form_json, &a->c->body);
	kith_write_map(&w);
	kith_write_key_text(&w, "Service", used != NULL ? used->service : "");
	kith_write_key_text(&w, "Entry", used != NULL ? kith_failover_text(used, text) : "");
	kith_write_key_array(&w, "Nodes");
	for (uint32_t i = 0; i < a->count; i++) {
		kith_pause_step(a->d);
		write_health(&w, a, &a->items[i]);
	}
	kith_write_end(&w);
	kith_write_key_map(&w, "DNS");
	kith_write_key_text(&w, "TTL", "");
	kith_write_end(&w);
	kith_write_key_text(&w, "Datacenter", datacenter_of(a));
	kith_write_key_u64(&w, "Failovers", used != NULL ? (uint64_t)(used - list->entries) : list->count);
	kith_write_end(&w);
}

static void execute_query(struct kith_http_call *c)
{
	struct kith_directory *d = c->host->directory;
	const struct kith_failover *list = kith_failover_find(d, c->params[0]);
	const struct kith_failover_entry *used;
	struct kith_failover_selection f;
	struct kith_consul_ask ask;

	if (list == NULL) {
		kith_http_say(c, 404, "Query not found");
		return;
	}
	if (!kith_consul_ask_read(&ask, c, &health_row) ||
	    !kith_consul_ask_is_due(&ask, kith_failover_index(d, c->params[0])))
		return;
	used = kith_failover_choose(d, list, ask.only_passing, KITH_FOR_ANSWER);
	if (kith_wait_for_failover(&c->r, list, used)) {
		kith_http_answer(c, 0, NULL); /* as in awaits_tests() */
		return;
	}
	ask.is_lookup = true;
	kith_failover_select(d, used, ask.only_passing, &f);
	if (!kith_consul_ask_decide(&ask, f.selection.range, &f.selection, add_usable) ||
	    !kith_consul_ask_select(&ask))
		return;
	if (kith_consul_flag(c, "connect")) /* no instance is in a mesh */
		ask.count = 0;
	if (ask.count > kith_consul_limit(c))
		ask.count = kith_consul_limit(c);
	write_query(&ask, list, used);
	kith_consul_ask_free(&ask);
}

/* --- by the name of a node ------------------------------------------------------------------- */

static const struct kith_member *member_by_name_or_id(const struct kith_directory *d,
						      struct kith_bytes text)
{
	const struct kith_member *m = kith_directory_member(d, text);
	char id[KITH_CONSUL_ID_SIZE] = "";
	struct kith_mid mid;

	if (m != NULL || text.len + 1 != sizeof(id))
		return m;
	for (size_t i = 0, len = 0; i < text.len; i++)
		if (text.p[i] != '-')
			id[len++] = (char)text.p[i];
	if (kith_hex_read(id, mid.b, sizeof(mid.b)) != 0 || !kith_bytes_are(text, kith_consul_id(&mid, id)))
		return NULL;
	return kith_directory_find_member(d, &mid);
}

/* The member that the path names, and whether its answer is due. */
static bool find_node(struct kith_consul_ask *a, struct kith_http_call *c,
		      const struct kith_consul_row *row, const struct kith_member **m)
{
	const struct kith_directory *d = c->host->directory;
	struct kith_member_index index;

	*m = member_by_name_or_id(d, c->params[0]);
	index = kith_directory_index(d, *m);
	return is_named(c, "Missing node name") && kith_consul_ask_read(a, c, row) &&
	       kith_consul_ask_is_due(a, index.self > index.offers ? index.self : index.offers);
}

static int in_directory_order(const void *a, const void *b)
{
	const struct kith_consul_item *x = a, *y = b;
	const int order = kith_directory_order(&x->offer->service, &y->offer->service);

	return order != 0 ? order : (x->place > y->place) - (x->place < y->place);
}

static void add_offers_of(struct kith_consul_ask *a, const struct kith_member *m, bool are_checks)
{
	const uint32_t first = a->count;
	const struct kith_offer *o;

	a->near = NULL; /* all items are equally near */
	for (uint32_t i = 0; (o = kith_directory_offer_of(m, i)) != NULL; i++) {
		if (are_checks)
			add_checks(a, o, o, NULL);
		else
			kith_consul_ask_add(a, m, o, 0);
	}
	if (a->count > first)
		qsort(a->items + first, a->count - first, sizeof(*a->items), in_directory_order);
}

static void health_node(struct kith_http_call *c)
{
	const struct kith_member *m;
	struct kith_consul_ask ask;

	if (!find_node(&ask, c, &check_row, &m))
		return;
	if (m != NULL) {
		add_member_checks(&ask, m, NULL);
		add_offers_of(&ask, m, true);
	}
	kith_consul_ask_answer(&ask);
}

/* {"Node", "Services"}: these by their ids, or as a list. */
static void answer_node(struct kith_http_call *c, bool is_list)
{
	const struct kith_member *m;
	struct kith_consul_ask ask;
	struct kith_writer w;

	if (!find_node(&ask, c, &service_row, &m))
		return;
	if (m != NULL)
		add_offers_of(&ask, m, false);
	if (!kith_consul_ask_select(&ask))
		return;
	kith_write_init(&w, &kith_form_json, &c->body);
	if (m == NULL || !kith_consul_ask_means(&ask, m)) { /* then the list has no items */
		kith_write_null(&w);
		return;
	}
	kith_write_map(&w);
	kith_write_key(&w, "Node");
	write_node(&w, &ask, &(struct kith_consul_item){.member = m});
	kith_write_key(&w, "Services");
	is_list ? kith_write_array(&w) : kith_write_map(&w);
	for (uint32_t i = 0; i < ask.count; i++) {
		const struct kith_bytes id = ask.items[i].offer->service.id;

		if (!is_list)
			kith_write_keyn(&w, (const char *)id.p, id.len);
		write_service(&w, &ask, &ask.items[i]);
	}
	kith_write_end(&w);
	kith_write_end(&w);
	kith_consul_ask_free(&ask);
}

static void catalog_node(struct kith_http_call *c)
{
	answer_node(c, false);
}

static void catalog_node_services(struct kith_http_call *c)
{
	answer_node(c, true);
}

/* --- all ------------------------------------------------------------------------------------- */

static void catalog_nodes(struct kith_http_call *c)
{
	const struct kith_directory *d = c->host->directory;
	struct kith_consul_ask ask;

	if (!kith_consul_ask_read(&ask, c, &node_row) || !kith_consul_ask_is_due(&ask, d->last.members))
		return;
	if (kith_consul_walk(&ask, kith_bytes_of(""), kith_consul_walk_add))
		kith_consul_ask_answer(&ask);
}

/* Where a member lies moves all the time, and wakes nobody. */
static void coordinates(struct kith_http_call *c)
{
	const struct kith_directory *d = c->host->directory;
	struct kith_consul_ask ask;
	struct kith_member m;
	uint32_t kept = 0;

	if (!kith_consul_ask_read(&ask, c, &coordinate_row) ||
	    !kith_consul_ask_is_due(&ask, d->last.members) ||
	    !kith_consul_walk(&ask, kith_bytes_of(""), kith_consul_walk_add))
		return;
	for (uint32_t i = 0; i < ask.count; i++)
		if (kith_node_member(d->node, &ask.items[i].member->mid, &m) == 0 && m.has_coordinate)
			ask.items[kept++] = ask.items[i];
	ask.count = kept;
	kith_consul_ask_answer(&ask);
}

/* false: no check is ever in this state. NULL in *only: in any. */
static bool read_state(struct kith_bytes text, enum kith_service_health *health,
		       const enum kith_service_health **only)
{
	*only = kith_bytes_are(text, "any") ? NULL : health;
	for (int i = 0; *only != NULL && i < KITH_SERVICE_HEALTH_COUNT; i++) {
		*health = (enum kith_service_health)i;
		if (kith_bytes_are(text, kith_service_health_name(*health)))
			return true;
	}
	return *only == NULL;
}

static void add_in_state(struct kith_consul_ask *a, const struct kith_member *m, const struct kith_offer *o)
{
	enum kith_service_health health = KITH_SERVICE_PASSING;
	const enum kith_service_health *only;

	if (!read_state(a->c->params[0], &health, &only))
		return;
	if (o != NULL)
		add_checks(a, o, o, only);
	else
		add_member_checks(a, m, only);
}

static void health_state(struct kith_http_call *c)
{
	const struct kith_directory *d = c->host->directory;
	const uint64_t index = d->last.members > d->last.services ? d->last.members : d->last.services;
	struct kith_consul_ask ask;

	if (!is_named(c, "Missing check state") || !kith_consul_ask_read(&ask, c, &check_row) ||
	    !kith_consul_ask_is_due(&ask, index))
		return;
	if (kith_consul_walk(&ask, c->params[0], add_in_state))
		kith_consul_ask_answer(&ask);
}

/* --- names and their tags -------------------------------------------------------------------- */

/* Who asks for those of some instances has other names when one of these changes. */
static uint64_t index_of_names(const struct kith_consul_ask *ask)
{
	const bool is_some = ask->only_passing || kith_consul_ask_is_narrow(ask);

	return is_some ? ask->d->last.services : ask->d->last.names;
}

static void catalog_services(struct kith_http_call *c)
{
	struct kith_consul_ask ask;

	if (kith_consul_ask_read(&ask, c, &catalog_row) &&
	    kith_consul_ask_is_due(&ask, index_of_names(&ask)))
		kith_consul_walk_names(&ask);
}

/* There is no store of keys, but clients that look for their configuration there must be made to wait. */
static void no_key(struct kith_http_call *c)
{
	struct kith_consul_ask ask;

	if (!kith_consul_ask_read(&ask, c, NULL) || !kith_consul_ask_is_due(&ask, 1))
		return;
	c->status = 404;
	c->type = NULL;
}

/* stale and consistent are only checked: each host answers from its own view. */
#define READ "dc datacenter stale consistent leader max_stale cached index wait "
#define NODES READ "filter node-meta near "
#define INSTANCES NODES "tag passing merge-central-config "
#define GET(...) KITH_CONSUL_ROUTE(GET, __VA_ARGS__)
const struct kith_http_route kith_consul_catalog_routes[] = {
	GET("/v1/catalog/nodes", catalog_nodes, NODES, "members"),
	GET("/v1/catalog/node/:name", catalog_node, INSTANCES, "a member and its services, by their ids"),
	GET("/v1/catalog/node-services/:name", catalog_node_services, INSTANCES,
	    "a member and its services, as a list"),
	GET("/v1/catalog/services", catalog_services, INSTANCES, "names of services, with all their tags"),
	GET("/v1/catalog/service/:name", catalog_service, INSTANCES, "instances of a service"),
	GET("/v1/catalog/connect/:name", no_service, INSTANCES, "always empty: there is no service mesh"),
	GET("/v1/health/service/:name", health_service, INSTANCES,
	    "instances of a service, with their checks"),
	GET("/v1/health/connect/:name", no_service, INSTANCES, "always empty: there is no service mesh"),
	GET("/v1/health/ingress/:name", no_service, INSTANCES, "always empty: there is no service mesh"),
	GET("/v1/health/checks/:name", health_checks, INSTANCES, "checks of a service"),
	GET("/v1/health/node/:name", health_node, INSTANCES, "checks of a member and its services"),
	GET("/v1/health/state/:state", health_state, INSTANCES,
	    "checks that are passing, warning, critical or any"),
	GET("/v1/query/:name/execute", execute_query, INSTANCES "limit connect",
	    "the instances that a failover list answers with"),
	GET("/v1/coordinate/nodes", coordinates, NODES "segment", "network coordinates of the members"),
	GET("/v1/kv/*", no_key, READ "recurse raw keys separator", "no keys: there is no key-value store"),
	{.path = NULL},
};
