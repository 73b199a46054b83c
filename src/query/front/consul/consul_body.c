/* SPDX-License-Identifier: ISC */
#include "query/front/consul/consul_body.h"
#include "base/addr.h"
#include "base/mem.h"
#include "base/text.h"
#include "query/front/consul/consul_word.h"
#include "query/codec/json.h"
#include "query/calls/native.h"

#include <stdio.h>
#include <string.h>

enum { STATUS_BAD = 400, STATUS_ERROR = 500 };
enum { MAP_MAX = 64 << 10, MAP_TOKENS = 4096, MAP_DEPTH = 4 }; /* of a definition, four checks included */

/* What is turned into a map of kith's. */
struct reading {
	struct kith_writer w;
	uint32_t deregister_after_ms; /* the least that a check asks for; 0: none does */
	struct kith_consul_refusal *no;
};

static bool refuse(struct reading *g, unsigned status, const char *a, const char *b, const char *c)
{
	struct kith_text t;

	g->no->status = status;
	kith_text_init(&t, g->no->text, sizeof(g->no->text));
	kith_text_str(&t, a);
	kith_text_str(&t, b);
	kith_text_str(&t, c);
	return false;
}

/* --- values ---------------------------------------------------------------------------------- */

/* "", 0, false, {} and [] are what Go's clients send of a field that nobody set. */
static bool is_set(struct kith_value map, const char *key)
{
	const struct kith_value v = kith_consul_get(map, key);
	struct kith_bytes text = {0};
	uint64_t number = 1;
	bool word = false;

	switch (kith_value_type(v)) {
	case KITH_TREE_NIL:
		return false;
	case KITH_TREE_TEXT:
		return kith_value_text(v, &text) && text.len > 0;
	case KITH_TREE_BOOL:
		return kith_value_bool(v, &word) && word;
	case KITH_TREE_ARRAY:
	case KITH_TREE_MAP:
		return kith_value_count(v) > 0;
	default:
		return !kith_value_u64(v, &number) || number != 0;
	}
}

/* false: it is given, and of another type. */
static bool take_text(struct reading *g, struct kith_value map, const char *key, struct kith_bytes *out)
{
	const struct kith_value v = kith_consul_get(map, key);

	*out = (struct kith_bytes){(const uint8_t *)"", 0};
	return kith_value_is(v, KITH_TREE_NIL) || kith_value_text(v, out) ||
	       refuse(g, STATUS_BAD, "Request decode failed: ", key, " is not a string");
}

static bool take_number(struct reading *g, struct kith_value map, const char *key, uint64_t *out)
{
	const struct kith_value v = kith_consul_get(map, key);
	char problem[128] = " is not a number from 0 to 65535";
	struct kith_bytes text;

	if (kith_value_is(v, KITH_TREE_NIL) || kith_value_u64(v, out))
		return true;
	if (kith_value_text(v, &text))
		(void)snprintf(problem, sizeof(problem),
			       " is not a number but the string \"%.*s\": write it without quotes",
			       text.len < 32 ? (int)text.len : 32, (const char *)text.p);
	return refuse(g, STATUS_BAD, "Request decode failed: ", key, problem);
}

/* Refuses a value that is set but is not the expected object or list. Skipping it could lose a check. */
static bool check_type(struct reading *g, struct kith_value map, const char *key, enum kith_tree_type type)
{
	return !is_set(map, key) || kith_value_is(kith_consul_get(map, key), type) ||
	       refuse(g, STATUS_BAD, "Request decode failed: ", key,
		      type == KITH_TREE_MAP ? " is not an object: write it as {...}"
					    : " is not a list: write it as [...]");
}

/* "10s", or a number of nanoseconds; 0 when it is not given. */
static bool take_ms(struct reading *g, struct kith_value map, const char *key, uint64_t *out)
{
	const struct kith_value v = kith_consul_get(map, key);
	struct kith_bytes text;
	uint64_t ns = 0;
	kith_us us = 0;

	*out = 0;
	if (kith_value_text(v, &text) && text.len > 0 && !kith_consul_duration(text, &us))
		return refuse(g, STATUS_BAD, "Request decode failed: time: invalid duration in ", key, "");
	if (kith_value_u64(v, &ns))
		us = (kith_us)(ns / 1000);
	*out = (uint64_t)us / 1000 + (us % 1000 != 0);
	return true;
}

/* What kith's reader judges, as it is; nothing if it is not set. */
static void pass(struct reading *g, struct kith_value map, const char *from, const char *to)
{
	if (!is_set(map, from))
		return;
	kith_write_key(&g->w, to);
	kith_write_value(&g->w, kith_consul_get(map, from));
}

/* --- checks ---------------------------------------------------------------------------------- */

/* The kinds that Consul has, told apart by the field that says what to try. */
static const struct {
	const char *field, *kind;
} kinds[] = {{"HTTP", "http"}, {"TCP", "tcp"}};
static const char *const scripts[] = {"Args", "ScriptArgs", "Script", "DockerContainerID"};
/* A check that is tried otherwise, or with more than this, would tell something else. */
static const char *const others[] = {"GRPC",	"UDP",	  "H2PING", "AliasNode", "AliasService",
				     "OSService", "Body", "TCPUseTLS", "TLSServerName"};

static bool judge_kind(struct reading *g, struct kith_value check)
{
	for (size_t i = 0; i < sizeof(scripts) / sizeof(scripts[0]); i++)
		if (is_set(check, scripts[i]))
			return refuse(g, STATUS_ERROR, "Scripts are disabled on this agent ",
				      "from remote calls; configure check.exec in kith.conf", "");
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		if (is_set(check, others[i]))
			return refuse(g, STATUS_BAD, "Invalid check: ", others[i],
				      " is not supported; use TTL, TCP, or HTTP without a body");
	return true;
}

/* {NAME: [VALUE]} as lines. */
static bool write_headers(struct reading *g, struct kith_value check)
{
	struct kith_value_walk names = kith_value_walk(kith_consul_get(check, "Header"));
	struct kith_bytes name, text;
	struct kith_value values, value;

	if (!check_type(g, check, "Header", KITH_TREE_MAP))
		return false;
	kith_write_key_array(&g->w, "headers");
	while (kith_value_pair(&names, &name, &values)) {
		struct kith_value_walk walk = kith_value_walk(values);

		if (kith_value_is(values, KITH_TREE_TEXT))
			return refuse(g, STATUS_BAD, "a value in Header is not a list: use [...]", "", "");
		while (kith_value_next(&walk, &value)) {
			char line[KITH_CHECK_HEADERS_MAX + 1];
			struct kith_text t;

			if (!kith_value_text(value, &text))
				return refuse(g, STATUS_BAD, "Request decode failed: Header",
					      " is not a map of lists of strings", "");
			kith_text_init(&t, line, sizeof(line));
			kith_text_mem(&t, (const char *)name.p, name.len);
			kith_text_str(&t, ": ");
			kith_text_mem(&t, (const char *)text.p, text.len);
			kith_write_text(&g->w, line);
		}
	}
	kith_write_end(&g->w);
	return true;
}

static bool write_kind(struct reading *g, struct kith_value check)
{
	uint64_t ttl_ms, interval_ms;
	const char *kind = NULL;

	if (!judge_kind(g, check) || !take_ms(g, check, "TTL", &ttl_ms) ||
	    !take_ms(g, check, "Interval", &interval_ms))
		return false;
	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		if (kind == NULL && is_set(check, kinds[i].field)) {
			kind = kinds[i].kind;
			pass(g, check, kinds[i].field, "target");
		}
	}
	if (kind != NULL && ttl_ms > 0)
		return refuse(g, STATUS_BAD, "Invalid check: ",
			      "Interval and TTL cannot both be specified", "");
	if (kind != NULL && interval_ms == 0)
		return refuse(g, STATUS_BAD, "Invalid check: ",
			      "Interval must be > 0 for Script, HTTP, H2PING, or TCP checks", "");
	if (kind == NULL && ttl_ms == 0)
		return refuse(g, STATUS_BAD, "Invalid check: TTL must be > 0 for TTL checks", "", "");
	kith_write_key_text(&g->w, "kind", kind != NULL ? kind : "ttl");
	kith_write_key_u64(&g->w, "interval_ms", kind != NULL ? interval_ms : ttl_ms);
	return true;
}

static const char told_states[] = "Status for checks must 'passing', 'warning', 'critical'";

static bool write_state(struct reading *g, struct kith_value check)
{
	struct kith_bytes status;

	if (!take_text(g, check, "Status", &status))
		return false;
	if (status.len > 0 && !kith_bytes_are(status, "passing") && !kith_bytes_are(status, "warning") &&
	    !kith_bytes_are(status, "critical"))
		return refuse(g, STATUS_BAD, told_states, "", "");
	pass(g, check, "Status", "initial");
	return true;
}

/* Consul's least is a minute, too. */
static bool take_deregister(struct reading *g, struct kith_value check)
{
	uint64_t ms;

	if (!take_ms(g, check, "DeregisterCriticalServiceAfter", &ms))
		return false;
	if (ms > 0 && ms < KITH_DEREGISTER_MS_MIN)
		ms = KITH_DEREGISTER_MS_MIN;
	if (ms > UINT32_MAX)
		ms = UINT32_MAX;
	if (ms > 0 && (g->deregister_after_ms == 0 || ms < g->deregister_after_ms))
		g->deregister_after_ms = (uint32_t)ms;
	return true;
}

/* As a map. fallback: its id if it says none. */
static bool write_check(struct reading *g, struct kith_value check, const char *fallback)
{
	uint64_t timeout_ms;

	kith_write_map(&g->w);
	if (!write_kind(g, check) || !write_state(g, check) || !take_deregister(g, check) ||
	    !take_ms(g, check, "Timeout", &timeout_ms))
		return false;
	if (is_set(check, "CheckID") || is_set(check, "ID"))
		pass(g, check, is_set(check, "CheckID") ? "CheckID" : "ID", "id");
	else
		kith_write_key_text(&g->w, "id", fallback);
	pass(g, check, "Name", "name");
	if (timeout_ms > 0)
		kith_write_key_u64(&g->w, "timeout_ms", timeout_ms);
	pass(g, check, "SuccessBeforePassing", "passes");
	pass(g, check, "FailuresBeforeCritical", "failures");
	pass(g, check, "TLSSkipVerify", "insecure");
	pass(g, check, "Method", "method");
	if (!write_headers(g, check))
		return false;
	kith_write_end(&g->w);
	return true;
}

/* "service:ID", and of several ":1", ":2" behind it: clients tell a TTL by that without having asked. */
static void name_check(char *out, size_t size, struct kith_bytes service, uint32_t place, uint32_t count)
{
	struct kith_text t;

	kith_text_init(&t, out, size);
	kith_text_str(&t, "service:");
	kith_text_mem(&t, (const char *)service.p, service.len);
	if (count > 1) {
		kith_text_str(&t, ":");
		kith_text_u64(&t, place);
	}
}

static bool write_checks(struct reading *g, struct kith_value body, struct kith_bytes id)
{
	const struct kith_value one = kith_consul_get(body, "Check");
	const struct kith_value more = kith_consul_get(body, "Checks");
	const bool has_one = kith_value_count(one) > 0;
	const uint32_t count = kith_value_count(more) + has_one;
	struct kith_value_walk walk = kith_value_walk(more);
	char name[KITH_CHECK_ID_MAX + 1];
	struct kith_value check = one;
	uint32_t place = 0;

	if (!check_type(g, body, "Check", KITH_TREE_MAP) || !check_type(g, body, "Checks", KITH_TREE_ARRAY))
		return false;
	kith_write_key_array(&g->w, "checks");
	while ((place == 0 && has_one) || kith_value_next(&walk, &check)) {
		place++;
		name_check(name, sizeof(name), id, place, count);
		if (!write_check(g, check, name))
			return false;
	}
	kith_write_end(&g->w);
	return true;
}

/* --- services -------------------------------------------------------------------------------- */

static bool read_address(struct kith_bytes address, struct kith_addr *out)
{
	char text[KITH_ADDR_TEXT_MAX] = "";

	if (address.len >= sizeof(text))
		return false;
	memcpy(text, address.p, address.len);
	return kith_addr_scan(text, 0, out) == 0;
}

/* The host that says so, or nothing. */
static bool is_local(struct kith_bytes address)
{
	struct kith_addr addr;

	return address.len == 0 || kith_bytes_are(address, "localhost") ||
	       (read_address(address, &addr) && kith_addr_is_loopback(&addr));
}

/* Whether others reach it where they reach this host: one that is said in another way would need the
 * certificate's leave for addresses that are not the host's. */
static bool is_self(struct kith_bytes address, const struct kith_member *self)
{
	return is_local(address) || kith_bytes_are(address, self->name);
}

static bool is_at(const struct kith_member *m, struct kith_bytes address)
{
	struct kith_addr addr;

	for (uint8_t i = 0; i < m->addr_count && read_address(address, &addr); i++)
		if (kith_addr_same_host(&addr, &m->addrs[i]))
			return true;
	return false;
}

/* One that the host itself has is kept: Nomad registers anew when it is not told what it said. */
static bool write_address(struct reading *g, struct kith_bytes address, const struct kith_member *self)
{
	if (kith_bytes_are(address, "0.0.0.0") || kith_bytes_are(address, "::") ||
	    kith_bytes_are(address, "[::]"))
		return refuse(g, STATUS_BAD, "Invalid service address", "", "");
	if (is_self(address, self) && !is_at(self, address))
		return true;
	kith_write_key_array(&g->w, "addrs");
	kith_write_textn(&g->w, (const char *)address.p, address.len);
	kith_write_end(&g->w);
	return true;
}

/* Those that Consul itself makes are of networks, and not of ports: "lan", "wan_ipv4", and so on. */
static bool is_of_network(struct kith_bytes name)
{
	return name.len >= 3 && (memcmp(name.p, "lan", 3) == 0 || memcmp(name.p, "wan", 3) == 0) &&
	       (name.len == 3 || name.p[3] == '_');
}

/* A named port is where the service is: one that is elsewhere would be told at a wrong address. */
static bool is_beside(struct kith_bytes tagged, struct kith_bytes address, const struct kith_member *self)
{
	if (tagged.len == 0 || (tagged.len == address.len && memcmp(tagged.p, address.p, address.len) == 0))
		return true;
	return is_self(address, self) && (is_self(tagged, self) || is_at(self, tagged));
}

static bool write_ports(struct reading *g, struct kith_value body, struct kith_bytes address,
			const struct kith_member *self)
{
	struct kith_value_walk walk = kith_value_walk(kith_consul_get(body, "TaggedAddresses"));
	struct kith_bytes name, at;
	struct kith_value tagged;

	kith_write_key_map(&g->w, "ports");
	while (kith_value_pair(&walk, &name, &tagged)) {
		uint64_t port = 0;

		if (!take_number(g, tagged, "Port", &port) || !take_text(g, tagged, "Address", &at))
			return false;
		if (is_of_network(name) || port == 0 || !is_beside(at, address, self))
			continue;
		kith_write_keyn(&g->w, (const char *)name.p, name.len);
		kith_write_u64(&g->w, port);
	}
	kith_write_end(&g->w);
	return true;
}

static bool write_weight(struct reading *g, struct kith_value body)
{
	const struct kith_value weights = kith_consul_get(body, "Weights");
	uint64_t passing = 1;

	if (!take_number(g, weights, "Passing", &passing))
		return false;
	if (passing == 0)
		return refuse(g, STATUS_BAD, "Invalid Weights: Passing must be greater than 0", "", "");
	kith_write_key_u64(&g->w, "weight", passing);
	return true;
}

/* What a service says of itself in both ways of registering it; `place` has its address. */
static bool write_said(struct reading *g, struct kith_value service, struct kith_value place,
		       const struct kith_member *self)
{
	struct kith_bytes address;
	uint64_t port = 0;

	if (!take_number(g, service, "Port", &port) || !take_text(g, place, "Address", &address) ||
	    !check_type(g, service, "Weights", KITH_TREE_MAP) ||
	    !check_type(g, service, "TaggedAddresses", KITH_TREE_MAP))
		return false;
	kith_write_key_u64(&g->w, "port", port);
	pass(g, service, "Tags", "tags");
	pass(g, service, "Meta", "meta");
	return write_address(g, address, self) && write_ports(g, service, address, self) &&
	       write_weight(g, service);
}

static bool write_service(struct reading *g, struct kith_value body, const struct kith_member *self)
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
	if (!write_said(g, body, body, self) || !write_checks(g, body, id.len > 0 ? id : name))
		return false;
	if (g->deregister_after_ms > 0)
		kith_write_key_u64(&g->w, "deregister_after_ms", g->deregister_after_ms);
	kith_write_end(&g->w);
	return true;
}

/* --- hosts without kithd --------------------------------------------------------------------- */

/* The worst that is said of it; nobody here tries anything. */
static bool write_told_health(struct reading *g, struct kith_value body)
{
	enum kith_service_health worst = KITH_SERVICE_PASSING, health;
	struct kith_value_walk walk = kith_value_walk(kith_consul_get(body, "Checks"));
	struct kith_value check = kith_consul_get(body, "Check");

	if (!check_type(g, body, "Check", KITH_TREE_MAP) || !check_type(g, body, "Checks", KITH_TREE_ARRAY))
		return false;
	do {
		if (!is_set(check, "Status"))
			continue;
		if (!kith_value_health(kith_consul_get(check, "Status"), &health))
			return refuse(g, STATUS_BAD, told_states, "", "");
		worst = health > worst ? health : worst;
	} while (kith_value_next(&walk, &check));
	kith_write_key_text(&g->w, "health", kith_service_health_name(worst));
	return true;
}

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

static bool write_external(struct reading *g, struct kith_value body, const struct kith_member *self)
{
	const struct kith_value service = kith_consul_get(body, "Service");
	struct kith_bytes node, address, name, id, own;

	if (!take_text(g, body, "Node", &node) || !take_text(g, body, "Address", &address) ||
	    !take_text(g, service, "Service", &name) || !take_text(g, service, "ID", &id) ||
	    !take_text(g, service, "Address", &own))
		return false;
	if (node.len == 0)
		return refuse(g, STATUS_ERROR, "Must provide node", "", "");
	if (address.len == 0 && !is_set(body, "SkipNodeUpdate"))
		return refuse(g, STATUS_ERROR, "Must provide address if SkipNodeUpdate is not set", "", "");
	if (name.len == 0)
		return refuse(g, STATUS_BAD, "Missing service name: a host without kithd ",
			      "must be registered with a service", "");
	if (address.len == 0 && is_local(own))
		return refuse(g, STATUS_BAD, "Invalid service address: a host without kithd ",
			      "has only the addresses of its services", "");
	kith_write_map(&g->w);
	pass(g, service, "Service", "name");
	write_external_id(g, node, id.len > 0 ? id : name);
	if (!write_said(g, service, is_local(own) ? body : service, self) || !write_told_health(g, body))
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

typedef bool (*write_fn)(struct reading *g, struct kith_value body, const struct kith_member *self);

static bool read_with(write_fn write, struct kith_value body, const struct kith_member *self,
		      struct kith_definition *d, struct kith_consul_refusal *no)
{
	const struct kith_call *call = kith_call_find(kith_calls, kith_bytes_of("kith.register"));
	struct judged j;
	char why[160];
	bool is_good;

	judged_init(&j, no);
	is_good = write(&j.g, body, self) && parse(&j);
	if (is_good && (kith_call_check(call, kith_tree_root(j.tree), why, sizeof(why)) != 0 ||
			kith_definition_read(kith_tree_root(j.tree), d, why, sizeof(why)) != 0))
		is_good = refuse(&j.g, STATUS_BAD, "Invalid service: ", why, "");
	judged_fini(&j);
	return is_good;
}

bool kith_consul_read_service(struct kith_value body, const struct kith_member *self,
			      struct kith_definition *d, struct kith_consul_refusal *no)
{
	return read_with(write_service, body, self, d, no);
}

bool kith_consul_read_external(struct kith_value body, const struct kith_member *self,
			       struct kith_definition *d, struct kith_consul_refusal *no)
{
	return read_with(write_external, body, self, d, no);
}

bool kith_consul_read_check(struct kith_value body, struct kith_check *check,
			    char service[KITH_SERVICE_ID_MAX + 1], uint32_t *deregister_after_ms,
			    struct kith_consul_refusal *no)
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
		is_good = refuse(&j.g, STATUS_BAD, "Invalid check: ", "ServiceID is not a valid id", "");
	/* Its name is its id, if it says none. */
	is_good = is_good && write_check(&j.g, body, "") && parse(&j);
	if (is_good && kith_check_read(kith_tree_root(j.tree), check, why, sizeof(why)) != 0)
		is_good = refuse(&j.g, STATUS_BAD, "Invalid check: ", why, "");
	if (is_good) {
		if (check->id[0] == '\0')
			memcpy(check->id, check->name, sizeof(check->name));
		memcpy(service, id.p, id.len);
		service[id.len] = '\0';
		*deregister_after_ms = j.g.deregister_after_ms;
	}
	judged_fini(&j);
	return is_good;
}
