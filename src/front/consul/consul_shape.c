/* SPDX-License-Identifier: ISC */
#include "front/consul/consul_shape.h"
#include "base/addr.h"
#include "base/bytes.h"
#include "base/text.h"
#include "directory/address.h"
#include "directory/external.h"
#include "directory/weights.h"
#include "front/consul/consul_address.h"
#include "api/state/members.h"

#include <string.h>

static void write_bytes(struct kith_writer *w, const char *key, struct kith_bytes text)
{
	kith_write_key(w, key);
	kith_write_textn(w, (const char *)text.p, text.len);
}

static void write_empty_map(struct kith_writer *w, const char *key)
{
	kith_write_key_map(w, key);
	kith_write_end(w);
}

static void write_indexes(struct kith_writer *w, uint64_t index)
{
	kith_write_key_u64(w, "CreateIndex", index);
	kith_write_key_u64(w, "ModifyIndex", index);
}

/* --- addresses ------------------------------------------------------------------------------- */

/* Without the port of gossip. */
static void write_host(struct kith_writer *w, const char *key, struct kith_addr addr)
{
	char text[KITH_ADDR_TEXT_MAX];

	addr.port = 0;
	kith_write_key_text(w, key, kith_addr_print(&addr, text, sizeof(text)));
}

static const struct kith_addr *first_of(const struct kith_member *m, uint8_t family)
{
	for (uint8_t i = 0; i < m->addr_count; i++)
		if (m->addrs[i].family == family)
			return &m->addrs[i];
	return NULL;
}

/* A member has one set of addresses, from near and from far. */
static void write_tagged_hosts(struct kith_writer *w, const struct kith_member *m)
{
	static const char *const keys[][3] = {{"lan", "lan_ipv4", "lan_ipv6"},
					      {"wan", "wan_ipv4", "wan_ipv6"}};
	const struct kith_addr *v4 = first_of(m, 4), *v6 = first_of(m, 6);

	kith_write_key_map(w, "TaggedAddresses");
	for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
		if (m->addr_count > 0)
			write_host(w, keys[i][0], *kith_directory_addr(m));
		if (v4 != NULL)
			write_host(w, keys[i][1], *v4);
		if (v6 != NULL)
			write_host(w, keys[i][2], *v6);
	}
	kith_write_end(w);
}

static void write_address(struct kith_writer *w, const struct kith_member *m)
{
	if (m->addr_count > 0)
		write_host(w, "Address", *kith_directory_addr(m));
	else
		kith_write_key_text(w, "Address", "");
}

/* The preferred own address of an offer; none: clients take that of its node. */
static struct kith_bytes address_of(const struct kith_offer *o)
{
	struct kith_bytes text = kith_bytes_of("");
	size_t at = 0;

	(void)kith_text_next(o->service.addrs, &at, &text);
	return text;
}

/* --- members --------------------------------------------------------------------------------- */

static bool find_tag(const struct kith_member *m, struct kith_bytes key, struct kith_bytes *value)
{
	struct kith_bytes name;
	size_t at = 0;

	while (kith_tag_next(m->tags, &at, &name, value))
		if (name.len == key.len && memcmp(name.p, key.p, key.len) == 0)
			return true;
	return false;
}

bool kith_consul_meta(const struct kith_member *m, struct kith_bytes key, struct kith_bytes *value)
{
	if (find_tag(m, key, value))
		return true;
	*value = kith_bytes_of(m->zone);
	return value->len > 0 && kith_bytes_are(key, "zone");
}

static void write_meta(struct kith_writer *w, const char *key, const struct kith_member *m)
{
	struct kith_bytes name, value;
	size_t at = 0;

	kith_write_key_map(w, key);
	while (kith_tag_next(m->tags, &at, &name, &value)) {
		kith_write_keyn(w, (const char *)name.p, name.len);
		kith_write_textn(w, (const char *)value.p, value.len);
	}
	if (m->zone[0] != '\0' && !find_tag(m, kith_bytes_of("zone"), &value))
		kith_write_key_text(w, "zone", m->zone);
	kith_write_end(w);
}

/* Ids are 16 bytes, as Consul's are. */
const char *kith_consul_id(const struct kith_mid *mid, char text[KITH_CONSUL_ID_SIZE])
{
	static const uint8_t groups[] = {4, 2, 2, 2, 6};
	const uint8_t *at = mid->b;
	struct kith_text t;

	kith_text_init(&t, text, KITH_CONSUL_ID_SIZE);
	for (size_t i = 0; i < sizeof(groups); i++) {
		kith_text_str(&t, i > 0 ? "-" : "");
		kith_text_hex(&t, at, groups[i]);
		at += groups[i];
	}
	return text;
}

void kith_consul_write_key_id(struct kith_writer *w, const char *key, const struct kith_mid *mid)
{
	char text[KITH_CONSUL_ID_SIZE];

	kith_write_key_text(w, key, kith_consul_id(mid, text));
}

void kith_consul_write_node(struct kith_writer *w, const char *datacenter, const struct kith_member *m,
			    uint64_t index)
{
	kith_write_map(w);
	kith_consul_write_key_id(w, "ID", &m->mid);
	kith_write_key_text(w, "Node", m->name);
	write_address(w, m);
	kith_write_key_text(w, "Datacenter", datacenter);
	write_tagged_hosts(w, m);
	write_meta(w, "Meta", m);
	write_indexes(w, index);
	kith_write_end(w);
}

/* Serf's numbers of a member's state. */
static unsigned serf_status(const struct kith_member *m)
{
	enum { ALIVE = 1, LEAVING, LEFT, FAILED };

	if (m->status == KITH_STATUS_LEFT)
		return LEFT;
	return m->status == KITH_STATUS_FAILED ? FAILED : ALIVE;
}

/* "VERSION:REVISION", as Nomad parses it. The revision is the member's version of kith. */
static void write_build(struct kith_writer *w, const struct kith_member *m)
{
	char text[sizeof(KITH_CONSUL_VERSION) + 16];
	struct kith_text t;

	kith_text_init(&t, text, sizeof(text));
	kith_text_str(&t, KITH_CONSUL_VERSION);
	for (size_t i = 0; i < sizeof(m->version); i++) {
		kith_text_str(&t, i == 0 ? ":" : ".");
		kith_text_u64(&t, m->version[i]);
	}
	kith_write_key_text(w, "build", text);
}

/* What `consul members` makes its columns of, and then the member's own tags. */
static void write_serf_tags(struct kith_writer *w, const char *datacenter, const struct kith_member *m)
{
	static const char *const taken[] = {"role", "dc", "id", "build", "vsn"};
	struct kith_bytes name, value;
	size_t at = 0;

	kith_write_key_map(w, "Tags");
	kith_write_key_text(w, taken[0], "node");
	kith_write_key_text(w, taken[1], datacenter);
	kith_consul_write_key_id(w, taken[2], &m->mid);
	write_build(w, m);
	kith_write_key_text(w, taken[4], "2");
	if (!find_tag(m, kith_bytes_of("segment"), &value))
		kith_write_key_text(w, "segment", ""); /* Nomad warns without it */
	while (kith_tag_next(m->tags, &at, &name, &value)) {
		bool is_taken = false;

		for (size_t i = 0; i < sizeof(taken) / sizeof(taken[0]); i++)
			is_taken = is_taken || kith_bytes_are(name, taken[i]);
		if (is_taken)
			continue;
		kith_write_keyn(w, (const char *)name.p, name.len);
		kith_write_textn(w, (const char *)value.p, value.len);
	}
	kith_write_end(w);
}

void kith_consul_write_member(struct kith_writer *w, const char *datacenter,
			      const struct kith_member *m)
{
	/* Of Serf's protocol, which clients print. */
	static const struct {
		const char *key;
		uint8_t version;
	} protocols[] = {{"ProtocolMin", 1}, {"ProtocolMax", 5}, {"ProtocolCur", 2},
			 {"DelegateMin", 2}, {"DelegateMax", 5}, {"DelegateCur", 4}};

	kith_write_map(w);
	kith_write_key_text(w, "Name", m->name);
	if (m->addr_count > 0)
		write_host(w, "Addr", *kith_directory_addr(m));
	else
		kith_write_key_text(w, "Addr", "");
	kith_write_key_u64(w, "Port", m->addr_count > 0 ? kith_directory_addr(m)->port : 0);
	write_serf_tags(w, datacenter, m);
	kith_write_key_u64(w, "Status", serf_status(m));
	for (size_t i = 0; i < sizeof(protocols) / sizeof(protocols[0]); i++)
		kith_write_key_u64(w, protocols[i].key, protocols[i].version);
	kith_write_end(w);
}

/* --- checks ---------------------------------------------------------------------------------- */

bool kith_consul_is_down(const struct kith_member *m)
{
	return m->status == KITH_STATUS_FAILED || m->unconfirmed || m->quarantined;
}

struct kith_consul_check kith_consul_member_check(const struct kith_member *m, bool is_serving)
{
	const bool is_up = is_serving || (m->status != KITH_STATUS_LEFT && !kith_consul_is_down(m));
	const bool is_stale = is_serving && (m->status == KITH_STATUS_FAILED || m->unconfirmed);

	return (struct kith_consul_check){
		.prefix = "serfHealth", .name = "Serf Health Status", .type = "", .notes = kith_bytes_of(""),
		.id = kith_bytes_of(""),
		.status = is_up ? KITH_SERVICE_PASSING : KITH_SERVICE_CRITICAL,
		.output = kith_bytes_of(is_stale ? "Stale: alive when this agent lost contact"
					: is_up  ? "Agent alive and reachable"
						 : "Agent not live or unreachable"),
	};
}

#define NO_REASON(noun) \
	"Maintenance mode is enabled for this " noun ", but no reason was provided. This is a default message."

struct kith_consul_check kith_consul_maintenance_check(struct kith_bytes id, struct kith_bytes reason)
{
	const bool is_node = id.len == 0;

	if (reason.len == 0)
		reason = kith_bytes_of(is_node ? NO_REASON("node") : NO_REASON("service"));
	return (struct kith_consul_check){
		.prefix = is_node ? "_node_maintenance" : "_service_maintenance:", .id = id,
		.name = is_node ? "Node Maintenance Mode" : "Service Maintenance Mode",
		.type = "maintenance", .status = KITH_SERVICE_CRITICAL, .notes = reason,
		.output = kith_bytes_of(""),
	};
}

/* The note of an offer is of its health, or says why it is in maintenance. */
uint32_t kith_consul_offer_checks(const struct kith_offer *o,
				  struct kith_consul_check checks[KITH_CONSUL_CHECKS_MAX])
{
	static const char *const doubts[KITH_REASON_COUNT] = {
		[KITH_REASON_UNCONFIRMED] = "A newer member has replaced its host",
		[KITH_REASON_UNREACHABLE] = "This agent has no direct path to its host",
		[KITH_REASON_CLOSED] = "Its port does not reply to this agent's connections",
		[KITH_REASON_SILENT] = "Its host did not answer this agent's last probe",
		[KITH_REASON_EJECTED] = "Its circuit breaker is open",
		[KITH_REASON_QUARANTINED] = "Its host is quarantined for flapping",
	};
	const enum kith_reason reason = kith_offer_reason(o);
	const bool is_member_check = reason == KITH_REASON_UNCONFIRMED && o->member->unconfirmed;
	const struct kith_service *s = &o->service;

	checks[0] = (struct kith_consul_check){
		.prefix = "service:", .id = s->id, .type = "", .status = s->health,
		.notes = kith_bytes_of(""),
		.output = s->maintenance ? kith_bytes_of("") : s->note,
	};
	/* Some clients ask only for one passing check, and others for none that is critical. */
	if (doubts[reason] != NULL && !is_member_check && !kith_offer_has_remote_fault(o) &&
	    !kith_offer_passes(o)) {
		checks[0].status = KITH_SERVICE_CRITICAL;
		checks[0].output = kith_bytes_of(doubts[reason]);
	} else if (s->health == KITH_SERVICE_CRITICAL && kith_offer_passes(o)) {
		checks[0].status = KITH_SERVICE_WARNING;
	}
	if (!s->maintenance && kith_offer_breaker(o) == KITH_BREAKER_OPEN) {
		checks[1] = (struct kith_consul_check){
			.prefix = "_circuit_breaker:", .id = s->id, .name = "Circuit Breaker", .type = "",
			.status = KITH_SERVICE_CRITICAL, .notes = kith_bytes_of(""),
			.output = kith_bytes_of("Applications on this agent's host report failed calls"),
		};
		return 2;
	}
	if (!s->maintenance)
		return 1;
	checks[1] = kith_consul_maintenance_check(s->id, s->note);
	return 2;
}

enum kith_service_health kith_consul_health(const struct kith_offer *o)
{
	if (!kith_offer_passes(o))
		return KITH_SERVICE_CRITICAL;
	return o->service.health == KITH_SERVICE_PASSING ? KITH_SERVICE_PASSING : KITH_SERVICE_WARNING;
}

/* Of a member's check all of this is empty. */
static void write_subject(struct kith_writer *w, const struct kith_offer *o)
{
	write_bytes(w, "ServiceID", o != NULL ? o->service.id : kith_bytes_of(""));
	write_bytes(w, "ServiceName", o != NULL ? o->service.name : kith_bytes_of(""));
	kith_write_key(w, "ServiceTags");
	kith_write_texts(w, o != NULL ? o->service.tags : kith_bytes_of(""));
}

static void write_name(struct kith_writer *w, const struct kith_offer *o)
{
	char name[KITH_SERVICE_NAME_MAX + 24];
	struct kith_text t;

	kith_text_init(&t, name, sizeof(name));
	kith_text_str(&t, "Service '");
	kith_text_mem(&t, (const char *)o->service.name.p, o->service.name.len);
	kith_text_str(&t, "' check");
	kith_write_key_text(w, "Name", name);
}

/* "10s", "1500ms". */
static void write_ms(struct kith_writer *w, const char *key, uint32_t ms)
{
	const bool is_whole = ms % 1000 == 0;
	struct kith_text t;
	char text[16];

	kith_text_init(&t, text, sizeof(text));
	if (ms > 0) {
		kith_text_u64(&t, is_whole ? ms / 1000 : ms);
		kith_text_str(&t, is_whole ? "s" : "ms");
	}
	kith_write_key_text(w, key, text);
}

void kith_consul_write_check(struct kith_writer *w, const struct kith_member *m,
			     const struct kith_offer *o, const struct kith_consul_check *check,
			     uint64_t index)
{
	char id[KITH_SERVICE_ID_MAX + 32];
	struct kith_text t;

	kith_text_init(&t, id, sizeof(id));
	kith_text_str(&t, check->prefix);
	kith_text_mem(&t, (const char *)check->id.p, check->id.len);
	kith_write_map(w);
	kith_write_key_text(w, "Node", m->name);
	kith_write_key_text(w, "CheckID", id);
	if (check->name != NULL)
		kith_write_key_text(w, "Name", check->name);
	else
		write_name(w, o);
	kith_write_key_text(w, "Status", kith_service_health_name(check->status));
	write_bytes(w, "Notes", check->notes);
	write_bytes(w, "Output", check->output);
	write_subject(w, o);
	kith_write_key_text(w, "Type", check->type);
	write_ms(w, "Interval", check->interval_ms);
	write_ms(w, "Timeout", check->timeout_ms);
	kith_write_key_u64(w, "ExposedPort", 0);
	write_empty_map(w, "Definition");
	write_indexes(w, index);
	kith_write_end(w);
}

/* --- offers ---------------------------------------------------------------------------------- */

static void write_weights(struct kith_writer *w, const char *key, const struct kith_offer *o)
{
	const struct kith_weights weights =
		kith_weights_of(o->service.meta, (struct kith_weights){o->service.weight, 1});

	kith_write_key_map(w, key);
	kith_write_key_u64(w, "Passing", weights.passing);
	kith_write_key_u64(w, "Warning", weights.warning);
	kith_write_end(w);
}

/* Omits the pairs that other fields show: a client reads back its own meta. */
static void write_service_meta(struct kith_writer *w, struct kith_bytes meta, bool has_override)
{
	struct kith_bytes key, value;
	struct kith_tagged tagged;
	size_t at = 0;

	kith_write_map(w);
	while (meta.len > 0 && kith_meta_next_shown(meta, &at, &key, &value)) {
		if (kith_meta_key_is(key, KITH_META_HIDDEN) || kith_tagged_read(key, value, &tagged))
			continue;
		kith_write_keyn(w, (const char *)key.p, key.len);
		kith_write_textn(w, (const char *)value.p, value.len);
	}
	if (has_override)
		kith_write_key_text(w, kith_meta_fields[KITH_META_OVERRIDDEN].key, "true");
	kith_write_end(w);
}

/* What a service without a mesh says of it. */
static void write_proxy(struct kith_writer *w, const char *proxy, const char *connect)
{
	kith_write_key_map(w, proxy);
	kith_write_key_text(w, "Mode", "");
	write_empty_map(w, "MeshGateway");
	write_empty_map(w, "Expose");
	kith_write_end(w);
	write_empty_map(w, connect);
}

static void write_service(struct kith_writer *w, const struct kith_offer *o,
			  const struct kith_consul_local *local)
{
	const struct kith_service *s = &o->service;

	write_bytes(w, "ID", s->id);
	write_bytes(w, "Service", s->name);
	kith_write_key(w, "Tags");
	kith_write_texts(w, s->tags);
	write_bytes(w, "Address", address_of(o));
	kith_consul_write_tagged(w, "TaggedAddresses", o, local != NULL);
	kith_write_key(w, "Meta");
	write_service_meta(w, s->meta, local != NULL && local->has_override);
	kith_write_key_u64(w, "Port", s->port);
	write_weights(w, "Weights", o);
	kith_write_key_bool(w, "EnableTagOverride", kith_meta_has_mark(s->meta, KITH_META_TAG_OVERRIDE));
	write_proxy(w, "Proxy", "Connect");
}

void kith_consul_write_service(struct kith_writer *w, const struct kith_offer *o,
			       const struct kith_consul_local *local)
{
	kith_write_map(w);
	write_service(w, o, local);
	if (local != NULL)
		kith_write_key_text(w, "Datacenter", local->datacenter);
	else
		write_indexes(w, o->index);
	if (local != NULL && local->hash != NULL)
		kith_write_key_text(w, "ContentHash", local->hash);
	kith_write_end(w);
}

void kith_consul_write_catalog(struct kith_writer *w, const char *datacenter, const struct kith_offer *o)
{
	const struct kith_service *s = &o->service;

	kith_write_map(w);
	kith_consul_write_key_id(w, "ID", &o->member->mid);
	kith_write_key_text(w, "Node", o->member->name);
	write_address(w, o->member);
	kith_write_key_text(w, "Datacenter", datacenter);
	write_tagged_hosts(w, o->member);
	write_meta(w, "NodeMeta", o->member);
	kith_write_key_text(w, "ServiceKind", "");
	write_bytes(w, "ServiceID", s->id);
	write_bytes(w, "ServiceName", s->name);
	kith_write_key(w, "ServiceTags");
	kith_write_texts(w, s->tags);
	write_bytes(w, "ServiceAddress", address_of(o));
	kith_consul_write_tagged(w, "ServiceTaggedAddresses", o, false);
	write_weights(w, "ServiceWeights", o);
	kith_write_key(w, "ServiceMeta");
	write_service_meta(w, s->meta, false);
	kith_write_key_u64(w, "ServicePort", s->port);
	kith_write_key_text(w, "ServiceSocketPath", "");
	kith_write_key_bool(w, "ServiceEnableTagOverride",
			    kith_meta_has_mark(s->meta, KITH_META_TAG_OVERRIDE));
	write_proxy(w, "ServiceProxy", "ServiceConnect");
	write_indexes(w, o->index);
	kith_write_end(w);
}

void kith_consul_write_health(struct kith_writer *w, const char *datacenter, const struct kith_offer *o,
			      const char *drain_reason)
{
	const struct kith_consul_check alive = kith_consul_member_check(o->member, kith_offer_passes(o));
	struct kith_consul_check checks[KITH_CONSUL_CHECKS_MAX];
	const uint32_t count = kith_consul_offer_checks(o, checks);

	/* All of it has the index of the offer, which changes when anything of it does. */
	kith_write_map(w);
	kith_write_key(w, "Node");
	kith_consul_write_node(w, datacenter, o->member, o->index);
	kith_write_key(w, "Service");
	kith_consul_write_service(w, o, NULL);
	kith_write_key_array(w, "Checks");
	kith_consul_write_check(w, o->member, NULL, &alive, o->index);
	if (drain_reason != NULL) {
		const struct kith_consul_check drain =
			kith_consul_maintenance_check(kith_bytes_of(""), kith_bytes_of(drain_reason));

		kith_consul_write_check(w, o->member, NULL, &drain, o->index);
	}
	for (uint32_t i = 0; i < count; i++)
		kith_consul_write_check(w, o->member, o, &checks[i], o->index);
	kith_write_end(w);
	kith_write_end(w);
}
