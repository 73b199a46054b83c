/* SPDX-License-Identifier: ISC */
/* Every documented field of Consul's services and checks, and how kith treats it. kith-consul(7)
 * prints this table, and tests/lint/man.sh compares the two. */
#include "front/consul/consul_body_in.h"
#include "registry/ignored.h"

enum support {
	HONOURED,
	HARMLESS,    /* it has no effect, and none is missed */
	UNSUPPORTED, /* the registration goes on without it, with a warning */
	REFUSED,     /* unsupported, and the check would test something else without it */
	SCRIPT,	     /* refused too: only the configuration may run commands */
};

/* ANY: the translation checks the type, or the value is not used. */
enum type { ANY, TEXT, NUMBER, SWITCH };

struct field {
	const char *name; /* NULL ends a table */
	enum support support;
	enum type type;
	const char *preset; /* a text that is the same as none */
	const char *arg;    /* its argument of kith.register, if that has another name */
};

#define FIELD(name_, support_, ...) {.name = name_, .support = support_, .type = __VA_ARGS__}

static const struct field service_fields[] = {
	FIELD("ID", HONOURED, TEXT),
	FIELD("Name", HONOURED, TEXT),
	FIELD("Service", HONOURED, ANY),
	FIELD("Tags", HONOURED, ANY),
	FIELD("Meta", HONOURED, ANY),
	FIELD("Port", HONOURED, ANY),
	FIELD("Ports", HONOURED, ANY),
	FIELD("Address", HONOURED, TEXT, .arg = "addrs"),
	FIELD("TaggedAddresses", HONOURED, ANY, .arg = "ports"),
	FIELD("Weights", HONOURED, ANY, .arg = "weight"),
	FIELD("WarmUp", HONOURED, ANY, .arg = "warm_up_ms"),
	FIELD("Share", HONOURED, TEXT),
	FIELD("Check", HONOURED, ANY, .arg = "checks"),
	FIELD("Checks", HONOURED, ANY),
	FIELD("EnableTagOverride", HARMLESS, ANY),
	FIELD("Token", HARMLESS, ANY),
	FIELD("Datacenter", HARMLESS, ANY),
	FIELD("ContentHash", HARMLESS, ANY),
	FIELD("CreateIndex", HARMLESS, ANY),
	FIELD("ModifyIndex", HARMLESS, ANY),
	FIELD("Kind", UNSUPPORTED, ANY, .preset = "typical"),
	FIELD("Connect", UNSUPPORTED, ANY),
	FIELD("Proxy", UNSUPPORTED, ANY),
	FIELD("ProxyDestination", UNSUPPORTED, ANY),
	FIELD("SocketPath", UNSUPPORTED, ANY),
	FIELD("Locality", UNSUPPORTED, ANY),
	FIELD("Namespace", UNSUPPORTED, ANY, .preset = "default"),
	FIELD("Partition", UNSUPPORTED, ANY, .preset = "default"),
	{.name = NULL},
};

static const struct field weights_fields[] = {
	FIELD("Passing", HONOURED, NUMBER),
	FIELD("Warning", HONOURED, NUMBER),
	{.name = NULL},
};

static const struct field port_fields[] = {
	FIELD("Name", HONOURED, TEXT),
	FIELD("Port", HONOURED, NUMBER),
	FIELD("Default", HONOURED, SWITCH),
	{.name = NULL},
};

static const struct field check_fields[] = {
	FIELD("ID", HONOURED, TEXT),
	FIELD("CheckID", HONOURED, TEXT, .arg = "id"),
	FIELD("Name", HONOURED, TEXT),
	FIELD("Notes", HONOURED, ANY),
	FIELD("ServiceID", HONOURED, TEXT),
	FIELD("Status", HONOURED, TEXT),
	FIELD("Interval", HONOURED, ANY, .arg = "interval_ms"),
	FIELD("Timeout", HONOURED, ANY, .arg = "timeout_ms"),
	FIELD("TTL", HONOURED, ANY, .arg = "interval_ms"),
	FIELD("HTTP", HONOURED, TEXT, .arg = "target"),
	FIELD("Method", HONOURED, TEXT),
	FIELD("Header", HONOURED, ANY, .arg = "headers"),
	FIELD("Body", HONOURED, TEXT),
	FIELD("DisableRedirects", HONOURED, SWITCH),
	FIELD("Codes", HONOURED, TEXT),
	FIELD("Contains", HONOURED, TEXT),
	FIELD("TCP", HONOURED, TEXT, .arg = "target"),
	FIELD("TCPUseTLS", HONOURED, SWITCH),
	FIELD("UDP", HONOURED, TEXT, .arg = "target"),
	FIELD("GRPC", HONOURED, TEXT, .arg = "target"),
	FIELD("GRPCUseTLS", HONOURED, SWITCH),
	FIELD("TLSServerName", HONOURED, TEXT, .arg = "tls_name"),
	FIELD("TLSSkipVerify", HONOURED, SWITCH),
	FIELD("SuccessBeforePassing", HONOURED, NUMBER, .arg = "passes"),
	FIELD("FailuresBeforeWarning", HONOURED, NUMBER, .arg = "warn_after"),
	FIELD("FailuresBeforeCritical", HONOURED, NUMBER, .arg = "failures"),
	FIELD("DeregisterCriticalServiceAfter", HONOURED, ANY),
	FIELD("OutputMaxSize", HARMLESS, ANY),
	FIELD("Shell", HARMLESS, ANY),
	FIELD("H2PingUseTLS", HARMLESS, ANY),
	FIELD("Token", HARMLESS, ANY),
	FIELD("Namespace", UNSUPPORTED, ANY, .preset = "default"),
	FIELD("Partition", UNSUPPORTED, ANY, .preset = "default"),
	FIELD("H2PING", REFUSED, ANY),
	FIELD("AliasNode", REFUSED, ANY),
	FIELD("AliasService", REFUSED, ANY),
	FIELD("OSService", REFUSED, ANY),
	FIELD("Args", SCRIPT, ANY),
	FIELD("ScriptArgs", SCRIPT, ANY),
	FIELD("Script", SCRIPT, ANY),
	FIELD("DockerContainerID", SCRIPT, ANY),
	{.name = NULL},
};

static const struct field catalog_fields[] = {
	FIELD("Node", HONOURED, TEXT),
	FIELD("Address", HONOURED, TEXT),
	FIELD("Datacenter", HONOURED, TEXT),
	FIELD("SkipNodeUpdate", HONOURED, ANY),
	FIELD("Service", HONOURED, ANY),
	FIELD("Check", HONOURED, ANY),
	FIELD("Checks", HONOURED, ANY),
	FIELD("ID", HARMLESS, ANY),
	FIELD("WriteRequest", HARMLESS, ANY),
	FIELD("NodeMeta", UNSUPPORTED, ANY),
	FIELD("TaggedAddresses", UNSUPPORTED, ANY),
	FIELD("Locality", UNSUPPORTED, ANY),
	FIELD("Namespace", UNSUPPORTED, ANY, .preset = "default"),
	FIELD("Partition", UNSUPPORTED, ANY, .preset = "default"),
	{.name = NULL},
};

static const struct field catalog_check_fields[] = {
	FIELD("Status", HONOURED, TEXT),
	FIELD("Node", HONOURED, TEXT),
	FIELD("CheckID", HONOURED, TEXT),
	FIELD("Name", HONOURED, TEXT),
	FIELD("ServiceID", HONOURED, TEXT),
	FIELD("Notes", HARMLESS, ANY),
	FIELD("Output", HARMLESS, ANY),
	FIELD("Type", HARMLESS, ANY),
	FIELD("ServiceName", HARMLESS, ANY),
	FIELD("Definition", UNSUPPORTED, ANY),
	FIELD("Namespace", UNSUPPORTED, ANY, .preset = "default"),
	FIELD("Partition", UNSUPPORTED, ANY, .preset = "default"),
	{.name = NULL},
};

static const struct field *find(enum kith_consul_object object, struct kith_bytes key)
{
	static const struct field *const tables[] = {
		[KITH_CONSUL_SERVICE] = service_fields,
		[KITH_CONSUL_WEIGHTS] = weights_fields,
		[KITH_CONSUL_PORT] = port_fields,
		[KITH_CONSUL_CHECK] = check_fields,
		[KITH_CONSUL_CATALOG] = catalog_fields,
		[KITH_CONSUL_CATALOG_CHECK] = catalog_check_fields,
	};

	for (const struct field *f = tables[object]; f->name != NULL; f++)
		if (kith_consul_is_key(key, f->name))
			return f;
	return NULL;
}

static bool has_type(struct reading *g, const struct field *f, struct kith_value map)
{
	struct kith_bytes text;
	uint64_t number;
	bool is_on;

	if (f->type == TEXT)
		return take_text(g, map, f->name, &text);
	if (f->type == NUMBER)
		return take_number(g, map, f->name, &number);
	return f->type != SWITCH || kith_value_bool(kith_consul_get(map, f->name), &is_on) ||
	       refuse(blame(g, map, f->name), STATUS_BAD, "Request decode failed: ", f->name,
		      " is not true or false");
}

static bool is_preset(const struct field *f, struct kith_value value)
{
	struct kith_bytes text;

	return f->preset != NULL && kith_value_text(value, &text) &&
	       kith_bytes_are(text, f->preset);
}

bool kith_consul_review(struct reading *g, enum kith_consul_object object, struct kith_value map,
			char ignored[KITH_IGNORED_MAX + 1])
{
	struct kith_value_walk walk = kith_value_walk(map);
	struct kith_value value;
	struct kith_bytes key;

	while (kith_value_is(map, KITH_TREE_MAP) && kith_value_pair(&walk, &key, &value)) {
		const struct field *f = find(object, key);

		if (!kith_consul_has_content(value) || (f != NULL && is_preset(f, value)))
			continue;
		if (f == NULL || f->support == UNSUPPORTED)
			kith_ignored_add(ignored, f != NULL ? kith_bytes_of(f->name) : key);
		else if (f->support == SCRIPT)
			return refuse(
				blame(g, map, f->name), STATUS_ERROR,
				"Scripts are disabled on this agent from remote calls; ",
				"configure check.exec in the [service.NAME] section of kith.conf, ",
				"with exec = yes in [checks]");
		else if (f->support == REFUSED)
			return refuse(blame(g, map, f->name), STATUS_BAD,
				      "Invalid check: ", f->name,
				      " is not supported; use TTL, TCP, HTTP or GRPC");
		else if (!has_type(g, f, map))
			return false;
	}
	return true;
}

void kith_consul_blame_argument(struct reading *g, enum kith_consul_object object,
				struct kith_value map, const char *why)
{
	const char *quote = strchr(why, '\'');
	struct kith_value_walk walk = kith_value_walk(map);
	struct kith_bytes key, arg = kith_bytes_of(quote != NULL ? quote + 1 : "");
	struct kith_value value;

	arg.len = strcspn((const char *)arg.p, "'");
	g->no->value = map;
	while (kith_value_pair(&walk, &key, &value)) {
		const struct field *f = find(object, key);

		if (f != NULL && kith_consul_is_set(value) &&
		    (f->arg != NULL ? kith_bytes_are(arg, f->arg)
				    : kith_consul_is_key(arg, f->name)))
			g->no->value = value;
	}
}
