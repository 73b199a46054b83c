/* SPDX-License-Identifier: ISC */
#include "front/consul/consul_filter.h"
#include "base/check.h"

#include <string.h>

/* --- values ---------------------------------------------------------------------------------- */

/* Of an array its i-th item, of a map its i-th value with the key. Without tree: there is none. */
static struct kith_value item_at(struct kith_value all, size_t i, struct kith_bytes *key)
{
	struct kith_value_walk walk = kith_value_walk(all);
	struct kith_value item = {0};

	while (kith_value_is(all, KITH_TREE_MAP) ? kith_value_pair(&walk, key, &item)
						 : kith_value_next(&walk, &item))
		if (i-- == 0)
			return item;
	return (struct kith_value){0};
}

/* Follows the dots of a name; of several objects in between, to that of the i-th. */
static struct kith_value follow(struct kith_value v, const char *name, size_t i)
{
	char key[32];

	for (const char *p = name; *p != '\0';) {
		const size_t len = strcspn(p, ".");

		KITH_ASSERT(len < sizeof(key));
		memcpy(key, p, len);
		key[len] = '\0';
		if (kith_value_is(v, KITH_TREE_ARRAY))
			v = item_at(v, i, NULL);
		v = kith_value_get(v, key);
		p += len + (p[len] == '.');
	}
	return v;
}

/* Reads an item of a list or map. An object has no value, but counts as an item. */
static bool read_item(const struct kith_expr_field *row, struct kith_value item,
		      struct kith_expr_value *out)
{
	uint64_t number;

	if (row->member != NULL)
		item = kith_value_get(item, row->member + 1);
	if (!kith_value_text(item, &out->text))
		out->text = (struct kith_bytes){(const uint8_t *)"", 0};
	out->number = kith_value_u64(item, &number) && number < INT64_MAX ? (int64_t)number : 0;
	return !kith_value_is(item, KITH_TREE_NIL);
}

/* Reads item `at` of the lists of several objects, end to end. An empty list is one item without text. */
static bool read_nested(const struct kith_expr_field *row, struct kith_value root, size_t at,
			struct kith_expr_value *out)
{
	struct kith_value list;

	out->text = (struct kith_bytes){NULL, 0};
	for (size_t i = 0; kith_value_is(list = follow(root, row->name, i), KITH_TREE_ARRAY); i++) {
		const size_t count = kith_value_count(list) > 0 ? kith_value_count(list) : 1;

		if (at < count) {
			(void)kith_value_text(item_at(list, at, &out->key), &out->text);
			return true;
		}
		at -= count;
	}
	return false;
}

/* A boolean or number that the answer omits is false or 0, as in Consul. */
static bool next(const struct kith_expr_field *row, const void *object, size_t *at,
		 struct kith_expr_value *out)
{
	const struct kith_value root = *(const struct kith_value *)object;
	const struct kith_value v = follow(root, row->name, *at);
	uint64_t number = 0;
	bool word = false;

	switch (row->member != NULL ? KITH_EXPR_MAP : row->kind) {
	case KITH_EXPR_LIST:
	case KITH_EXPR_MAP:
		if (row->is_each)
			return read_nested(row, root, (*at)++, out);
		return read_item(row, item_at(v, (*at)++, &out->key), out);
	case KITH_EXPR_BOOL:
		out->number = kith_value_bool(v, &word) && word;
		return true;
	case KITH_EXPR_NUMBER:
		*at += row->is_each;
		if (!kith_value_u64(v, &number) && row->is_each)
			return false;
		out->number = number < INT64_MAX ? (int64_t)number : INT64_MAX;
		return true;
	default:
		*at += row->is_each;
		/* What Consul leaves out, as Kind, is empty. */
		out->text = (struct kith_bytes){(const uint8_t *)"", 0};
		return kith_value_text(v, &out->text) || !row->is_each;
	}
}

/* --- fields ---------------------------------------------------------------------------------- */

#define ONE(key, type) {.name = key, .kind = KITH_EXPR_##type}
#define EACH(key) {.name = key, .kind = KITH_EXPR_TEXT, .is_each = true}
#define EACH_OF(key, type) {.name = key, .kind = KITH_EXPR_##type, .is_each = true}
#define MEMBER(key, of, type) {.name = key, .kind = KITH_EXPR_##type, .member = of}
#define OBJECTS(key, type) {.name = key, .kind = KITH_EXPR_##type, .has_objects = true}

#define TAGGED(in) \
	MEMBER(in "TaggedAddresses", ".Address", TEXT), MEMBER(in "TaggedAddresses", ".Port", NUMBER), \
	OBJECTS(in "TaggedAddresses", MAP)
#define UPSTREAMS(list) \
	OBJECTS(list, LIST), EACH(list ".Datacenter"), EACH(list ".DestinationName"), \
	EACH(list ".DestinationNamespace"), EACH(list ".DestinationType"), EACH(list ".LocalBindAddress"), \
	EACH_OF(list ".LocalBindPort", NUMBER), EACH(list ".MeshGateway.Mode")
/* kith has no mesh, so these are always empty. Clients use them to exclude proxies. */
#define MESH(in) \
	ONE(in "Connect.Native", BOOL), ONE(in "Proxy.DestinationServiceID", TEXT), \
	ONE(in "Proxy.DestinationServiceName", TEXT), ONE(in "Proxy.LocalServiceAddress", TEXT), \
	ONE(in "Proxy.LocalServicePort", NUMBER), ONE(in "Proxy.Mode", TEXT), \
	ONE(in "Proxy.MeshGateway.Mode", TEXT), \
	ONE(in "Proxy.TransparentProxy.OutboundListenerPort", NUMBER), UPSTREAMS(in "Proxy.Upstreams")

/* Of a node, a service and a check, below `in`. */
#define NODE(in) \
	ONE(in "ID", TEXT), ONE(in "Node", TEXT), ONE(in "Address", TEXT), ONE(in "Datacenter", TEXT), \
	ONE(in "TaggedAddresses", MAP)
#define SERVICE(in) \
	ONE(in "ID", TEXT), ONE(in "Service", TEXT), ONE(in "Kind", TEXT), ONE(in "Tags", LIST), \
	ONE(in "Meta", MAP), ONE(in "Address", TEXT), ONE(in "Port", NUMBER), \
	ONE(in "Weights.Passing", NUMBER), ONE(in "Weights.Warning", NUMBER), \
	ONE(in "EnableTagOverride", BOOL), TAGGED(in), MESH(in)

static const struct kith_expr_field node[] = {NODE(""), ONE("Meta", MAP)};
static const struct kith_expr_field member[] = {
	ONE("Name", TEXT), ONE("Addr", TEXT), ONE("Port", NUMBER), ONE("Tags", MAP), ONE("Status", NUMBER),
	ONE("ProtocolMin", NUMBER), ONE("ProtocolMax", NUMBER), ONE("ProtocolCur", NUMBER),
	ONE("DelegateMin", NUMBER), ONE("DelegateMax", NUMBER), ONE("DelegateCur", NUMBER),
};
static const struct kith_expr_field coordinate[] = {ONE("Node", TEXT), ONE("Segment", TEXT)};
static const struct kith_expr_field service[] = {SERVICE("")};
static const struct kith_expr_field catalog[] = {
	NODE(""), ONE("NodeMeta", MAP), ONE("ServiceKind", TEXT), ONE("ServiceID", TEXT),
	ONE("ServiceName", TEXT), ONE("ServiceTags", LIST), ONE("ServiceAddress", TEXT),
	ONE("ServiceMeta", MAP), ONE("ServicePort", NUMBER), ONE("ServiceWeights.Passing", NUMBER),
	ONE("ServiceWeights.Warning", NUMBER), ONE("ServiceEnableTagOverride", BOOL), TAGGED("Service"),
	MESH("Service"),
};
static const struct kith_expr_field check[] = {
	ONE("Node", TEXT), ONE("CheckID", TEXT), ONE("Name", TEXT), ONE("Status", TEXT), ONE("Notes", TEXT),
	ONE("Output", TEXT), ONE("ServiceID", TEXT), ONE("ServiceName", TEXT), ONE("ServiceTags", LIST),
	ONE("Type", TEXT),
};
static const struct kith_expr_field health[] = {
	NODE("Node."), ONE("Node.Meta", MAP), SERVICE("Service."),
	EACH("Checks.Node"), EACH("Checks.CheckID"), EACH("Checks.Name"), EACH("Checks.Status"),
	EACH("Checks.Notes"), EACH("Checks.Output"), EACH("Checks.ServiceID"), EACH("Checks.ServiceName"),
	EACH("Checks.Type"), EACH_OF("Checks.ServiceTags", LIST), OBJECTS("Checks", LIST),
};

#define FIELDS(table) \
	{.rows = (table), .count = sizeof(table) / sizeof((table)[0]), .has_go_numbers = true, .next = next}
const struct kith_expr_fields kith_consul_node_fields = FIELDS(node);
const struct kith_expr_fields kith_consul_member_fields = FIELDS(member);
const struct kith_expr_fields kith_consul_coordinate_fields = FIELDS(coordinate);
const struct kith_expr_fields kith_consul_service_fields = FIELDS(service);
const struct kith_expr_fields kith_consul_catalog_fields = FIELDS(catalog);
const struct kith_expr_fields kith_consul_check_fields = FIELDS(check);
const struct kith_expr_fields kith_consul_health_fields = FIELDS(health);

/* --- filters --------------------------------------------------------------------------------- */

enum { OBJECT_MAX = 64 << 10, OBJECT_TOKENS = 8192 }; /* the longest record has some 50 KB less */

int kith_consul_filter_init(struct kith_consul_filter *f, const struct kith_expr_fields *fields,
			    struct kith_bytes text, const struct kith_alloc *alloc,
			    char why[KITH_EXPR_WHY_MAX])
{
	kith_buf_init(&f->buf, alloc, OBJECT_MAX);
	f->tree = kith_tree_new(alloc);
	f->lacked_memory = false;
	why[0] = '\0';
	return f->tree != NULL ? kith_expr_parse(&f->expr, fields, text, why) : KITH_ENOMEM;
}

void kith_consul_filter_fini(struct kith_consul_filter *f)
{
	kith_tree_free(&f->tree);
	kith_buf_fini(&f->buf);
}

struct kith_writer *kith_consul_filter_begin(struct kith_consul_filter *f)
{
	kith_buf_cut(&f->buf, 0);
	kith_write_init(&f->w, &kith_form_msgpack, &f->buf);
	return &f->w;
}

bool kith_consul_filter_matches(struct kith_consul_filter *f)
{
	const struct kith_tree_limits limits = {.len = OBJECT_MAX, .tokens = OBJECT_TOKENS, .depth = 8};
	struct kith_value object;
	int rc;

	kith_tree_start(f->tree, &limits);
	rc = kith_write_done(&f->w) ? kith_tree_feed(f->tree, f->buf.p, f->buf.len) : KITH_ENOMEM;
	f->lacked_memory |= rc == KITH_ENOMEM;
	if (rc != 1)
		return false;
	object = kith_tree_root(f->tree);
	return kith_expr_matches(&f->expr, &object);
}
