/* SPDX-License-Identifier: ISC */
#include "front/consul/consul_body.h"
#include "base/addr.h"
#include "base/mem.h"
#include "base/text.h"
#include "directory/address.h"
#include "api/calls/native.h"
#include "codec/json.h"
#include "front/consul/consul_body_in.h"
#include "registry/override_copy.h"

#include <string.h>

enum { MAP_MAX = 128 << 10, MAP_TOKENS = 16384, MAP_DEPTH = 4 }; /* of a definition with its checks */

/* --- services -------------------------------------------------------------------------------- */

/* The host that says so, or nothing. */
static bool is_local(struct kith_bytes address)
{
	return address.len == 0 || kith_address_is_loopback(address);
}

static bool write_weight(struct reading *g, struct kith_value body)
{
	const struct kith_value weights = kith_consul_get(body, "Weights");
	uint64_t passing = 1, warning = g->is_config ? 1 : 0;

	if (!take_number(g, weights, "Passing", &passing) ||
	    !take_number(g, weights, "Warning", &warning))
		return false;
	if (passing == 0)
		return refuse(blame(g, weights, "Passing"), STATUS_BAD, "Invalid Weights: ",
			      "Passing must be greater than 0", "");
	kith_write_key_u64(&g->w, "weight", passing);
	if (kith_consul_is_set(weights))
		kith_write_key_u64(&g->w, "warning_weight", warning);
	return kith_consul_review(g, KITH_CONSUL_WEIGHTS, weights, g->ignored);
}

/* Go reads null as an empty string. */
static void write_meta(struct reading *g, struct kith_value service)
{
	struct kith_value value = kith_consul_get(service, "Meta");
	struct kith_value_walk walk = kith_value_walk(value);
	struct kith_bytes key;

	if (!kith_value_is(value, KITH_TREE_MAP)) {
		pass(g, service, "Meta", "meta");
		return;
	}
	kith_write_key_map(&g->w, "meta");
	while (kith_value_pair(&walk, &key, &value)) {
		kith_write_keyn(&g->w, (const char *)key.p, key.len);
		if (kith_value_is(value, KITH_TREE_NIL))
			kith_write_text(&g->w, "");
		else
			kith_write_value(&g->w, value);
	}
	kith_write_end(&g->w);
}

static bool has_name(struct kith_value_walk ports, struct kith_bytes name)
{
	struct kith_bytes other;
	struct kith_value entry;

	while (kith_value_next(&ports, &entry))
		if (kith_value_text(kith_consul_get(entry, "Name"), &other) &&
		    kith_bytes_equal(name, other))
			return true;
	return false;
}

/* Validates Ports, which become named ports. Without a Port, their default becomes *port. */
static bool take_ports(struct reading *g, struct kith_value service, uint64_t *port)
{
	struct kith_value_walk walk;
	struct kith_value entry;
	uint32_t defaults = 0;

	if (!is_set(service, "Ports"))
		return true;
	g->place.ports = kith_consul_get(service, "Ports");
	if (!check_type(g, service, "Ports", KITH_TREE_ARRAY))
		return false;
	if (kith_value_count(g->place.ports) > KITH_SERVICE_PORTS_MAX)
		return refuse(blame(g, service, "Ports"), STATUS_BAD, "Invalid Ports: ",
			      "a service has at most 16 named ports; remove some", "");
	for (walk = kith_value_walk(g->place.ports); kith_value_next(&walk, &entry);) {
		struct kith_bytes name;
		uint64_t number = 0;

		if (!kith_consul_review(g, KITH_CONSUL_PORT, entry, g->ignored) ||
		    !take_text(g, entry, "Name", &name) || !take_number(g, entry, "Port", &number))
			return false;
		g->no->value = entry;
		if (name.len == 0 || has_name(walk, name) || number == 0 || number > UINT16_MAX)
			return refuse(g, STATUS_BAD, "Invalid Ports: ",
				      "give each its own Name, and a Port from 1 to 65535", "");
		defaults += is_set(entry, "Default");
		if (is_set(entry, "Default") && !is_set(service, "Port"))
			*port = number;
	}
	return defaults == 1 || is_set(service, "Port") ||
	       refuse(blame(g, service, "Ports"), STATUS_BAD, "Invalid Ports: ",
		      "set Default to true for exactly one", "");
}

/* Consul takes any text, such as a template's "$IP" that nothing has replaced. */
static bool check_address(struct reading *g)
{
	const struct kith_bytes address = g->place.address;
	char text[KITH_CHECK_HOST_MAX + 1];
	struct kith_text t;

	kith_text_init(&t, text, sizeof(text));
	kith_text_mem(&t, (const char *)address.p, address.len);
	return is_local(address) || t.cut || kith_addr_is_host(text) ||
	       refuse(g, STATUS_BAD, "Invalid service address '", text,
		      "': use an IP address or a host name, without a port");
}

/* A number counts nanoseconds. Below a check's least interval, it was meant as seconds. */
static bool take_warm_up(struct reading *g, struct kith_value service, uint64_t *ms)
{
	enum { NUMBER_NS_MIN = 100 * 1000 * 1000 };
	uint64_t ns = 0;

	if (kith_value_u64(kith_consul_get(service, "WarmUp"), &ns) && ns > 0 && ns < NUMBER_NS_MIN)
		return refuse(blame(g, service, "WarmUp"), STATUS_BAD, "Invalid service: ", "WarmUp",
			      " needs a unit; write it like \"60s\"");
	return kith_consul_take_ms(g, service, "WarmUp", ms);
}

/* What a service says of itself in both ways of registering it; `place` has its address. */
static bool write_said(struct reading *g, struct kith_value service, struct kith_value place)
{
	const char *problem;
	uint64_t port = 0, warm_up_ms = 0;

	if (!take_number(g, service, "Port", &port) || !take_text(g, place, "Address", &g->place.address) ||
	    !take_warm_up(g, service, &warm_up_ms) ||
	    !check_type(g, service, "Weights", KITH_TREE_MAP) ||
	    !check_type(g, service, "Meta", KITH_TREE_MAP) ||
	    !check_type(g, service, "TaggedAddresses", KITH_TREE_MAP) || !take_ports(g, service, &port))
		return false;
	kith_write_key_u64(&g->w, "port", port);
	kith_write_key_u64(&g->w, "warm_up_ms", warm_up_ms);
	if (is_set(service, "Share"))
		pass(g, service, "Share", "share");
	pass(g, service, "Tags", "tags");
	write_meta(g, service);
	g->place.has_tag_override = is_set(service, "EnableTagOverride");
	g->place.tagged = kith_consul_get(service, "TaggedAddresses");
	(void)blame(g, place, "Address");
	problem = kith_consul_place_write(&g->w, g->offers, &g->place, &g->no->value);
	if (problem != NULL)
		return refuse(g, STATUS_BAD, problem, "", "");
	return check_address(g) && kith_consul_review(g, KITH_CONSUL_SERVICE, service, g->ignored);
}

static bool write_service(struct reading *g, struct kith_value body)
{
	struct kith_bytes name, id;

	if (!kith_value_is(body, KITH_TREE_MAP))
		return refuse(g, STATUS_BAD, "Request decode failed: it is not an object", "", "");
	if (!take_text(g, body, "Name", &name) || !take_text(g, body, "ID", &id))
		return false;
	if (name.len == 0)
		return refuse(g, STATUS_BAD, "Missing service name",
			      is_set(body, "Service") || is_set(body, "Services")
				      ? ": send one service, with Name at the top level" : "", "");
	kith_write_map(&g->w);
	pass(g, body, "Name", "name");
	pass(g, body, "ID", "id");
	if (!write_said(g, body, body) || !write_weight(g, body) ||
	    !kith_consul_translate_checks(g, body, id.len > 0 ? id : name))
		return false;
	kith_write_end(&g->w);
	return true;
}

static bool write_configured(struct reading *g, struct kith_value body)
{
	g->is_config = true;
	return write_service(g, body);
}

/* --- hosts without kithd --------------------------------------------------------------------- */

static void write_external_id(struct reading *g, struct kith_bytes node, struct kith_bytes id)
{
	char text[KITH_SERVICE_ID_MAX + 2]; /* one that is too long is refused as such */
	struct kith_text t;

	kith_text_init(&t, text, sizeof(text));
	kith_text_str(&t, "@");
	kith_text_mem(&t, (const char *)node.p, node.len);
	kith_text_str(&t, ":");
	kith_text_mem(&t, (const char *)id.p, id.len);
	kith_write_key_text(&g->w, "id", text);
}

static bool write_external(struct reading *g, struct kith_value body)
{
	const struct kith_value service = kith_consul_get(body, "Service");
	struct kith_bytes node, name, id, own;

	if (!take_text(g, body, "Node", &node) || !take_text(g, service, "Service", &name) ||
	    !take_text(g, service, "ID", &id) || !take_text(g, service, "Address", &own))
		return false;
	if (name.len == 0)
		return refuse(g, STATUS_BAD, "Missing service name: set Service in Service", "", "");
	kith_write_map(&g->w);
	pass(g, service, "Service", "name");
	write_external_id(g, node, id.len > 0 ? id : name);
	/* Go's client sends zero weights by default, and Consul's catalogue then uses its own. */
	if (!write_said(g, service, is_local(own) ? body : service) ||
	    (is_set(kith_consul_get(service, "Weights"), "Passing") && !write_weight(g, service)))
		return false;
	kith_write_end(&g->w);
	return true;
}

/* --- both ------------------------------------------------------------------------------------ */

struct judged {
	struct kith_buf buf;
	struct kith_tree *tree; /* owned */
	struct reading g;
};

static void judged_init(struct judged *j, struct kith_consul_refusal *no)
{
	*j = (struct judged){.g.no = no};
	no->value = (struct kith_value){0};
	kith_buf_init(&j->buf, &kith_alloc_libc, MAP_MAX);
	kith_write_init(&j->g.w, &kith_form_msgpack, &j->buf);
}

static void judged_fini(struct judged *j)
{
	kith_tree_free(&j->tree);
	kith_buf_fini(&j->buf);
}

/* What was written, to be read by kith's own reader. */
static bool parse(struct judged *j)
{
	const struct kith_tree_limits limits = {.len = MAP_MAX, .tokens = MAP_TOKENS, .depth = MAP_DEPTH};

	j->tree = kith_tree_new(&kith_alloc_libc);
	if (j->tree == NULL)
		return refuse(&j->g, STATUS_ERROR, kith_strerror(KITH_ENOMEM), "", "");
	kith_tree_start(j->tree, &limits);
	return (kith_write_done(&j->g.w) && kith_tree_feed(j->tree, j->buf.p, j->buf.len) == 1) ||
	       refuse(&j->g, STATUS_BAD, "Request decode failed: the definition is too large", "", "");
}

static bool is_copy(struct kith_value map)
{
	const char *key = kith_meta_fields[KITH_META_OVERRIDDEN].key;

	return kith_value_is(kith_value_get(kith_value_get(map, "meta"), key), KITH_TREE_TEXT);
}

typedef bool (*write_fn)(struct reading *g, struct kith_value body);

static bool read_with(write_fn write, struct kith_value body, const struct kith_offers *offers,
		      struct kith_definition *d, struct kith_consul_refusal *no)
{
	const struct kith_call *call = kith_call_find(kith_calls, kith_bytes_of("kith.register"));
	struct judged j;
	char why[160];
	bool is_good;

	judged_init(&j, no);
	j.g.offers = offers;
	is_good = write(&j.g, body) && parse(&j);
	if (is_good && (kith_call_check(call, kith_tree_root(j.tree), why, sizeof(why)) != 0 ||
			kith_definition_read(kith_tree_root(j.tree), d, why, sizeof(why)) != 0)) {
		if (strstr(why, "' of a check ") != NULL)
			kith_consul_blame_checks(&j.g, body,
						 kith_value_get(kith_tree_root(j.tree), "checks"));
		else
			kith_consul_blame_argument(&j.g, KITH_CONSUL_SERVICE, body, why);
		is_good = refuse(&j.g, STATUS_BAD, "Invalid service: ", why, "");
	}
	if (is_good)
		memcpy(d->ignored, j.g.ignored, sizeof(d->ignored));
	if (is_good && !kith_consul_place_apply(d, offers, &j.g.place))
		is_good = refuse(blame(&j.g, body, "TaggedAddresses"), STATUS_BAD, "Invalid service: ",
				 "the meta and the tagged addresses are too large together; ",
				 "shorten them");
	if (is_good && is_copy(kith_tree_root(j.tree)) && !kith_override_take_out(offers, d))
		is_good = refuse(blame(&j.g, body, "Meta"), STATUS_BAD, "Invalid service: ",
				 "the tags and meta are too large without the override; ", "shorten them");
	judged_fini(&j);
	return is_good;
}

bool kith_consul_read_service(struct kith_value body, const struct kith_offers *offers,
			      struct kith_definition *d, struct kith_consul_refusal *no)
{
	return read_with(write_service, body, offers, d, no);
}

bool kith_consul_read_configured(struct kith_value body, const struct kith_offers *offers,
				 struct kith_definition *d, struct kith_consul_refusal *no)
{
	return read_with(write_configured, body, offers, d, no);
}

bool kith_consul_read_external(struct kith_value body, const struct kith_offers *offers,
			       struct kith_definition *d, struct kith_consul_refusal *no)
{
	return read_with(write_external, body, offers, d, no);
}

bool kith_consul_read_check(struct kith_value body, struct kith_check *check,
			    char service[KITH_SERVICE_ID_MAX + 1], struct kith_consul_refusal *no)
{
	struct kith_bytes name, id;
	struct judged j;
	char why[160];
	bool is_good;

	judged_init(&j, no);
	is_good = take_text(&j.g, body, "Name", &name) && take_text(&j.g, body, "ServiceID", &id);
	if (is_good && name.len == 0)
		is_good = refuse(&j.g, STATUS_BAD, "Missing check name", "", "");
	if (is_good && (id.len > KITH_SERVICE_ID_MAX || !kith_text_is_line(id.p, id.len)))
		is_good = refuse(blame(&j.g, body, "ServiceID"), STATUS_BAD, "Invalid check: ",
				 "ServiceID is not a valid id", "");
	/* Its name is its id, if it says none. */
	is_good = is_good && kith_consul_translate_check(&j.g, body, "") && parse(&j);
	if (is_good && kith_check_read(kith_tree_root(j.tree), check, why, sizeof(why)) != 0) {
		kith_consul_blame_argument(&j.g, KITH_CONSUL_CHECK, body, why);
		is_good = refuse(&j.g, STATUS_BAD, "Invalid check: ", why, "");
	}
	if (is_good) {
		if (check->id[0] == '\0')
			memcpy(check->id, check->name, sizeof(check->name));
		memcpy(service, id.p, id.len);
		service[id.len] = '\0';
	}
	judged_fini(&j);
	return is_good;
}
