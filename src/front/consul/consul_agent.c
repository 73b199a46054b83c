/* SPDX-License-Identifier: ISC */
/* This host, as Consul's agent tells of itself: its services, its checks, and the members that it knows. */
#include "front/consul/consul.h"
#include "base/addr.h"
#include "base/bytes.h"
#include "base/crc.h"
#include "base/mem.h"
#include "base/text.h"
#include "directory/pause.h"
#include "front/consul/consul_ask.h"
#include "front/consul/consul_route.h"
#include "front/http/http_accept.h"
#include "front/http/http_slices.h"
#include "codec/json.h"
#include "codec/limits.h"
#include "api/state/members.h"
#include "registry/overrides.h"
#include "registry/published.h"
#include "api/request/access.h"

#include <string.h>

static void begin(struct kith_http_call *c, struct kith_writer *w)
{
	kith_http_answer(c, 200, KITH_HTTP_JSON);
	kith_write_init(w, &kith_form_json, &c->body);
}

/* --- what is offered here -------------------------------------------------------------------- */

/* An own offer in the form of everybody's; also one that is not signed yet, since whoever registered it
 * asks whether it is there. */
struct own {
	struct kith_member self;
	struct kith_published published;
	struct kith_offer offer; /* borrows from both */
	struct kith_consul_local local;
};

static void own_read(struct own *own, const struct kith_http_host *host,
		     const struct kith_definition *offer)
{
	struct kith_service_def def, given;

	kith_node_self(host->node, &own->self);
	kith_published_compose_warm(host->offers, offer, &own->published);
	def = own->published.def;
	kith_definition_def(offer, &given);
	own->local = (struct kith_consul_local){
		.datacenter = host->cluster,
		.has_override = kith_override_of(host->offers, offer->id) != NULL};
	own->offer = (struct kith_offer){
		.member = &own->self,
		.service = {
			.owner = own->self.mid, .node = own->self.name, .zone = own->self.zone,
			.self = true, .status = own->self.status,
			.name = kith_bytes_of(def.name), .id = kith_bytes_of(def.id),
			.note = kith_bytes_of(def.note), .port = def.port, .weight = def.weight,
			.maintenance = def.maintenance, .health = def.health, .addrs = given.addrs,
			.ports = def.ports, .tags = def.tags, .meta = def.meta,
		},
	};
}

static void services(struct kith_http_call *c)
{
	const struct kith_definition *offer;
	struct kith_consul_filter f;
	struct kith_writer w;
	struct own own;

	if (!kith_consul_ask_filter(c, &kith_consul_service_fields, &f))
		return;
	begin(c, &w);
	kith_write_map(&w);
	for (uint32_t i = 0; (offer = kith_offers_at(c->host->offers, i)) != NULL; i++) {
		if (offer->catalog.is_twin)
			continue;
		own_read(&own, c->host, offer);
		kith_consul_write_service(kith_consul_filter_begin(&f), &own.offer, &own.local);
		if (!kith_consul_filter_matches(&f))
			continue;
		kith_write_key(&w, offer->id);
		kith_consul_write_service(&w, &own.offer, &own.local);
	}
	kith_write_end(&w);
	kith_consul_filter_fini(&f);
}

/* The offer that the path names; NULL: there is none. */
static const struct kith_definition *find(const struct kith_http_call *c)
{
	char id[KITH_SERVICE_ID_MAX + 1] = "";

	if (c->params[0].len < sizeof(id))
		memcpy(id, c->params[0].p, c->params[0].len);
	return kith_offers_find(c->host->offers, id);
}

/* A hash of what is said, to wait with for another. */
static void write_hash(struct kith_http_call *c, const struct own *own, char hash[9])
{
	struct kith_writer w;
	uint32_t crc;

	begin(c, &w);
	kith_consul_write_service(&w, &own->offer, &own->local);
	crc = kith_crc32(c->body.p, c->body.len);
	kith_hex_write(&crc, sizeof(crc), hash);
}

static void service(struct kith_http_call *c)
{
	const struct kith_definition *offer = find(c);
	const struct kith_http_arg *known = kith_http_arg(c, "hash");
	struct kith_consul_ask ask;
	struct kith_writer w;
	struct own own;
	char hash[9];

	if (offer == NULL) {
		kith_consul_refuse_id(c, 404, "unknown service ID: ", c->params[0], "");
		return;
	}
	own_read(&own, c->host, offer);
	write_hash(c, &own, hash);
	if (!kith_consul_ask_read(&ask, c, NULL))
		return;
	ask.index = known != NULL && kith_bytes_are(known->value, hash);
	if (!kith_consul_ask_is_due(&ask, 1))
		return;
	kith_http_header(c, "X-Consul-Contenthash", hash);
	kith_write_init(&w, &kith_form_json, &c->body);
	own.local.hash = hash;
	kith_consul_write_service(&w, &own.offer, &own.local);
}

/* --- checks ---------------------------------------------------------------------------------- */

/* Where checks are listed, and what is asked of them. */
struct listing {
	struct kith_http_call *c;
	struct kith_writer *w;
	struct kith_consul_filter *filter; /* NULL: an array of all; else a map of the matching ones */
};

/* `offer` is NULL for a check of the host. */
static void list_check(struct listing *l, const struct kith_definition *offer,
		       const struct kith_consul_check *check)
{
	char id[KITH_CHECK_ID_MAX + 32];
	struct kith_text t;
	struct own own;
	const struct kith_offer *o = offer != NULL ? &own.offer : NULL;

	kith_node_self(l->c->host->node, &own.self);
	if (offer != NULL)
		own_read(&own, l->c->host, offer);
	if (l->filter != NULL) {
		kith_consul_write_check(kith_consul_filter_begin(l->filter), &own.self, o, check, 0);
		if (!kith_consul_filter_matches(l->filter))
			return;
		kith_text_init(&t, id, sizeof(id));
		kith_text_str(&t, check->prefix);
		kith_text_mem(&t, (const char *)check->id.p, check->id.len);
		kith_write_key(l->w, id);
	}
	kith_consul_write_check(l->w, &own.self, o, check, 0);
}

/* One that is made, or that a program reports. */
static void list_made(struct listing *l, const struct kith_checked *made)
{
	const struct kith_definition *offer = kith_offers_find(l->c->host->offers, made->service);
	const bool shows_notes = kith_access_check_detail(&l->c->r, made) == KITH_DETAIL_SECRETS;
	char note[KITH_SERVICE_NOTE_MAX + 1];
	/* The secrets go before the filter runs, which could otherwise test guesses. */
	const struct kith_consul_check check = {
		.prefix = "", .id = kith_bytes_of(made->check.id), .name = made->check.name,
		.type = kith_check_kind_name(made->check.kind), .status = made->health,
		.notes = kith_bytes_of(shows_notes ? made->check.notes : ""),
		.output = kith_bytes_of(kith_access_check_output(&l->c->r, made, note)),
		.interval_ms = made->check.kind == KITH_CHECK_TTL ? 0 : made->check.interval_ms,
		.timeout_ms = made->check.kind == KITH_CHECK_TTL ? 0 : made->check.timeout_ms,
	};

	list_check(l, offer, &check);
}

/* Lists the checks of a service, or of the host if `offer` is NULL. A drain is a check, too. */
static void list_checks_of(struct listing *l, const struct kith_definition *offer)
{
	const struct kith_offers *offers = l->c->host->offers;
	const char *id = offer != NULL ? offer->id : "";
	const char *reason = kith_offers_drain_reason(offers);
	const struct kith_checked *made;

	for (uint32_t i = 0; (made = kith_checks_of(kith_offers_checks(offers), id, i)) != NULL; i++)
		if (!kith_check_sets_tag(&made->check)) /* a standby is not critical */
			list_made(l, made);
	if (offer != NULL)
		reason = kith_offer_drain_reason(offer);
	if (offer != NULL && reason == NULL)
		reason = kith_timed_drain_reason(offers, id);
	if (reason != NULL) {
		const struct kith_consul_check drain =
			kith_consul_maintenance_check(kith_bytes_of(id), kith_bytes_of(reason));

		list_check(l, offer, &drain);
	}
}

static void checks(struct kith_http_call *c)
{
	const struct kith_definition *offer;
	struct kith_consul_filter filter;
	struct kith_writer w;
	struct listing l = {c, &w, &filter};

	if (!kith_consul_ask_filter(c, &kith_consul_check_fields, &filter))
		return;
	begin(c, &w);
	kith_write_map(&w);
	list_checks_of(&l, NULL);
	for (uint32_t i = 0; (offer = kith_offers_at(c->host->offers, i)) != NULL; i++)
		list_checks_of(&l, offer);
	kith_write_end(&w);
	kith_consul_filter_fini(&filter);
}

/* --- health by status code ------------------------------------------------------------------- */

static const char *word_of(const struct own *own)
{
	return own->offer.service.maintenance ? "maintenance"
					      : kith_service_health_name(kith_consul_health(&own->offer));
}

static bool wants_text(const struct kith_http_call *c)
{
	const struct kith_http_arg *format = kith_http_arg(c, "format");

	return (format != NULL && kith_bytes_are(format->value, "text")) ||
	       kith_http_prefers(c->request.accept, "text/plain", KITH_HTTP_JSON);
}

/* What a load balancer that reads nothing but the status is to do. */
static void answer_health(struct kith_http_call *c, enum kith_service_health health, const char *word)
{
	static const unsigned statuses[] = {
		[KITH_SERVICE_PASSING] = 200, [KITH_SERVICE_WARNING] = 429, [KITH_SERVICE_CRITICAL] = 503};

	kith_http_answer(c, statuses[health], KITH_HTTP_JSON);
	if (wants_text(c))
		kith_http_say(c, statuses[health], word);
	kith_http_header(c, "X-Consul-Reason", word);
}

static bool has_health_check(const struct kith_definition *offer)
{
	for (uint32_t i = 0; i < offer->check_count; i++)
		if (!kith_check_sets_tag(&offer->checks[i]))
			return true;
	return false;
}

static void write_health(struct kith_writer *w, struct kith_http_call *c,
			 const struct kith_definition *offer, const struct own *own)
{
	struct kith_consul_check overall[KITH_CONSUL_CHECKS_MAX];
	struct listing l = {c, w, NULL};

	kith_write_map(w);
	kith_write_key_text(w, "AggregatedStatus", word_of(own));
	kith_write_key(w, "Service");
	kith_consul_write_service(w, &own->offer, &own->local);
	kith_write_key_array(w, "Checks");
	list_checks_of(&l, NULL);
	if (!has_health_check(offer) && kith_consul_offer_checks(&own->offer, overall) > 0)
		list_check(&l, offer, &overall[0]);
	list_checks_of(&l, offer);
	kith_write_end(w);
	kith_write_end(w);
}

static void health_by_id(struct kith_http_call *c)
{
	const struct kith_definition *offer = find(c);
	struct kith_writer w;
	struct own own;

	if (offer == NULL && wants_text(c)) {
		kith_consul_refuse_id(c, 404, "ServiceId ", c->params[0], " not found");
		return;
	}
	if (offer == NULL) {
		kith_http_answer(c, 404, KITH_HTTP_JSON);
		kith_write_init(&w, &kith_form_json, &c->body);
		kith_write_map(&w);
		kith_write_key_text(&w, "AggregatedStatus", "critical");
		kith_write_key_null(&w, "Service");
		kith_write_key_null(&w, "Checks");
		kith_write_end(&w);
		return;
	}
	own_read(&own, c->host, offer);
	answer_health(c, kith_consul_health(&own.offer), word_of(&own));
	kith_write_init(&w, &kith_form_json, &c->body);
	if (c->body.len == 0)
		write_health(&w, c, offer, &own);
}

/* The worst of all instances here. */
static void health_by_name(struct kith_http_call *c)
{
	enum kith_service_health worst = KITH_SERVICE_PASSING;
	const struct kith_definition *offer;
	const char *word = kith_service_health_name(worst);
	uint32_t count = 0;
	struct kith_writer w;
	struct own own;

	for (uint32_t i = 0; (offer = kith_offers_at(c->host->offers, i)) != NULL; i++) {
		if (!kith_bytes_are(c->params[0], offer->name) || offer->catalog.is_twin)
			continue;
		own_read(&own, c->host, offer);
		count++;
		if (kith_consul_health(&own.offer) > worst) {
			worst = kith_consul_health(&own.offer);
			word = word_of(&own);
		}
	}
	answer_health(c, worst, word);
	if (count == 0 && wants_text(c))
		kith_consul_refuse_id(c, 404, "ServiceName ", c->params[0], " not found");
	else if (count == 0)
		kith_http_answer(c, 404, KITH_HTTP_JSON);
	if (c->body.len > 0)
		return;
	kith_write_init(&w, &kith_form_json, &c->body);
	kith_write_array(&w);
	for (uint32_t i = 0; (offer = kith_offers_at(c->host->offers, i)) != NULL; i++) {
		if (!kith_bytes_are(c->params[0], offer->name) || offer->catalog.is_twin)
			continue;
		own_read(&own, c->host, offer);
		write_health(&w, c, offer, &own);
	}
	kith_write_end(&w);
}

/* --- the agent ------------------------------------------------------------------------------- */

static void members(struct kith_http_call *c)
{
	const struct kith_directory *d = c->host->directory;
	const bool has_filter = kith_http_arg(c, "filter") != NULL;
	const bool is_wan = kith_consul_flag(c, "wan"); /* only Consul's servers know that pool */
	struct kith_consul_filter f;
	struct kith_writer w;

	if (!kith_consul_ask_filter(c, &kith_consul_member_fields, &f))
		return;
	begin(c, &w);
	kith_write_array(&w);
	for (uint32_t i = kith_http_slice_begin(c).member;
	     !is_wan && i < d->member_count && !kith_http_slice_ends_at_member(c, i); i++) {
		const struct kith_member *m = kith_directory_by_name(d, i);

		kith_pause_step(c->host->directory);
		if (has_filter)
			kith_consul_write_member(kith_consul_filter_begin(&f), c->host->cluster, m);
		if (!has_filter || kith_consul_filter_matches(&f))
			kith_consul_write_member(&w, c->host->cluster, m);
	}
	kith_write_end(&w);
	kith_http_slice_end(c);
	kith_consul_filter_fini(&f);
}

/* Prometheus, fabio and consul-template take the name of the datacenter and of the node from here. */
static void write_config(struct kith_writer *w, const struct kith_http_host *host,
			 const struct kith_member *m)
{
	kith_write_key_map(w, "Config");
	kith_write_key_text(w, "Datacenter", host->cluster);
	kith_write_key_text(w, "PrimaryDatacenter", host->cluster);
	kith_write_key_text(w, "NodeName", m->name);
	kith_consul_write_key_id(w, "NodeID", &m->mid);
	kith_write_key_text(w, "Revision", host->version);
	kith_write_key_bool(w, "Server", false);
	kith_write_key_text(w, "Version", KITH_CONSUL_VERSION);
	kith_write_end(w);
}

/* Nomad warns unless it finds these. They describe the mesh, which is off. */
static void write_debug_config(struct kith_writer *w)
{
	kith_write_key_map(w, "DebugConfig");
	kith_write_key_bool(w, "ConnectEnabled", false);
	kith_write_key(w, "GRPCPort");
	kith_write_i64(w, -1);
	kith_write_key(w, "DNSPort");
	kith_write_i64(w, -1);
	kith_write_key_array(w, "DNSAddrs");
	kith_write_end(w);
	kith_write_end(w);
}

static void self(struct kith_http_call *c)
{
	struct kith_member m;
	struct kith_writer w;

	kith_node_self(c->host->node, &m);
	begin(c, &w);
	kith_write_map(&w);
	write_config(&w, c->host, &m);
	write_debug_config(&w);
	kith_write_key(&w, "Member");
	kith_consul_write_member(&w, c->host->cluster, &m);
	kith_write_key_map(&w, "Stats");
	kith_write_end(&w);
	kith_write_key(&w, "Meta");
	kith_write_tags(&w, m.tags);
	kith_write_end(&w);
}

/* --- the cluster ----------------------------------------------------------------------------- */

static void datacenters(struct kith_http_call *c)
{
	struct kith_writer w;

	begin(c, &w);
	kith_write_array(&w);
	kith_write_text(&w, c->host->cluster);
	kith_write_end(&w);
}

/* A host that is not ready has neither leader nor peers, like a Consul server before its election. */
static bool is_peer(const struct kith_http_call *c, const struct kith_member *m)
{
	return kith_is_ready(c->host->directory) && m->status != KITH_STATUS_FAILED &&
	       m->status != KITH_STATUS_LEFT && m->addr_count > 0 &&
	       kith_consul_is_in_zone(m, kith_consul_zone(c));
}

/* Nobody leads. Scripts wait until somebody does, so it is the member with the least id that is there,
 * which is the same for all who see the same. */
static void leader(struct kith_http_call *c)
{
	const struct kith_directory *d = c->host->directory;
	char text[KITH_ADDR_TEXT_MAX] = "";
	struct kith_writer w;

	for (uint32_t i = 0; i < d->member_count && text[0] == '\0'; i++)
		if (is_peer(c, kith_directory_by_id(d, i)))
			(void)kith_addr_print(kith_directory_addr(kith_directory_by_id(d, i)), text,
					      sizeof(text));
	begin(c, &w);
	kith_write_text(&w, text);
}

static void peers(struct kith_http_call *c)
{
	const struct kith_directory *d = c->host->directory;
	char text[KITH_ADDR_TEXT_MAX];
	struct kith_writer w;

	begin(c, &w);
	kith_write_array(&w);
	for (uint32_t i = 0; i < d->member_count; i++)
		if (is_peer(c, kith_directory_by_id(d, i)))
			kith_write_text(&w, kith_addr_print(kith_directory_addr(kith_directory_by_id(d, i)),
							    text, sizeof(text)));
	kith_write_end(&w);
}

#define GET(...) KITH_CONSUL_ROUTE(GET, __VA_ARGS__)
const struct kith_http_route kith_consul_agent_routes[] = {
	GET("/v1/agent/self", self, "", "this member, and the name of the cluster as its datacenter"),
	GET("/v1/agent/members", members, "filter wan segment", "all members, with Serf's states"),
	GET("/v1/agent/services", services, "filter", "local services, by id"),
	GET("/v1/agent/service/:id", service, "hash index wait",
	    "one local service; with its hash, waits for a change"),
	GET("/v1/agent/checks", checks, "filter", "checks of this host, by id"),
	GET("/v1/agent/health/service/id/:id", health_by_id, "format",
	    "health of a local instance, also as the HTTP status"),
	GET("/v1/agent/health/service/name/:name", health_by_name, "format",
	    "health of a service's local instances, also as the HTTP status"),
	GET("/v1/catalog/datacenters", datacenters, "", "the cluster's name, in a list"),
	GET("/v1/status/leader", leader, "dc datacenter", "the address of one live member"),
	GET("/v1/status/peers", peers, "dc datacenter", "the addresses of all live members"),
	{.path = NULL},
};
