/* SPDX-License-Identifier: ISC */
#include "front/consul/consul_route.h"
#include "base/bytes.h"
#include "base/text.h"
#include "codec/expr_scan.h"
#include "codec/json.h"
#include "front/consul/consul_word.h"

#include <stdio.h>

enum { STATUS_BAD = 400, STATUS_ERROR = 500 };

/* --- values ---------------------------------------------------------------------------------- */

static struct kith_bytes value_of(const struct kith_http_call *c, const char *name)
{
	const struct kith_http_arg *arg = kith_http_arg(c, name);

	return arg != NULL ? arg->value : kith_bytes_of("");
}

bool kith_consul_flag(const struct kith_http_call *c, const char *name)
{
	bool is_on;

	return kith_consul_bool(value_of(c, name), &is_on) ? is_on : kith_http_arg(c, name) != NULL;
}

static bool read_number(struct kith_bytes text, int64_t *number)
{
	return kith_word_number((struct kith_word){.p = (const char *)text.p, .len = text.len},
				false, number);
}

uint32_t kith_consul_limit(const struct kith_http_call *c)
{
	int64_t limit;

	if (!read_number(value_of(c, "limit"), &limit) || limit <= 0 || limit > UINT32_MAX)
		return UINT32_MAX;
	return (uint32_t)limit;
}

static bool is_word(struct kith_bytes text, const char *word)
{
	return kith_fold_compare(text, kith_bytes_of(word)) == 0;
}

struct kith_bytes kith_consul_zone(const struct kith_http_call *c)
{
	const struct kith_bytes dc = value_of(c, value_of(c, "dc").len > 0 ? "dc" : "datacenter");

	return is_word(dc, c->host->cluster) ? kith_bytes_of("") : dc;
}

bool kith_consul_is_in_zone(const struct kith_member *m, struct kith_bytes zone)
{
	return zone.len == 0 || is_word(zone, m->zone);
}

/* --- parameters ------------------------------------------------------------------------------ */

enum rule {
	/* The cluster is the default namespace and partition, and a read may ask for all. */
	DEFAULT,
	NONE,
	SEGMENT,
	LAN, /* the WAN pool can be listed, and is empty */
	NEAR,
	FLAG,
	NUMBER,
	DURATION,
};

#define NAMESPACES "Namespaces are a Consul Enterprise feature"
#define PARTITIONS "Partitions are a Consul Enterprise feature"
#define PEERS "clusters are not peered; ask a host of that cluster"
#define GROUPS "Sameness groups are a Consul Enterprise feature"

/* The parameters of which only some values can be honoured. Handlers check the others. */
static const struct parameter {
	const char *name;
	enum rule rule;
	const char *why;
	const char *field; /* the same in a body */
} parameters[] = {
	{"ns", DEFAULT, NAMESPACES, "Namespace"},
	{"namespace", DEFAULT, NAMESPACES, NULL},
	{"partition", DEFAULT, PARTITIONS, "Partition"},
	{"ap", DEFAULT, PARTITIONS, NULL},
	{"peer", NONE, PEERS, "PeerName"},
	{"sameness-group", NONE, GROUPS, NULL},
	{"sg", NONE, GROUPS, NULL},
	{"segment", SEGMENT, "Network segments are a Consul Enterprise feature", NULL},
	{"wan", LAN, "there is no WAN pool; omit the parameter", NULL},
	{"near", NEAR, "_ip is not supported; use _agent or a member's name", NULL},
	{"passing", FLAG, NULL, NULL},
	{"connect", FLAG, NULL, NULL},
	{"replace-existing-checks", FLAG, NULL, NULL},
	{"limit", NUMBER, NULL, NULL},
	{"max_stale", DURATION, NULL, NULL},
	{.name = NULL},
};

static bool allows(const struct kith_http_call *c, enum rule rule, struct kith_bytes value)
{
	int64_t number;
	bool is_on;

	if (value.len == 0)
		return rule != LAN || !c->route->is_change;
	switch (rule) {
	case DEFAULT:
		return is_word(value, "default") || (is_word(value, "*") && !c->route->is_change);
	case SEGMENT:
		return kith_bytes_are(value, "_all");
	case LAN:
		return kith_consul_bool(value, &is_on) && !(is_on && c->route->is_change);
	case NEAR:
		return !kith_bytes_are(value, "_ip");
	case FLAG:
		return kith_consul_bool(value, &is_on);
	case NUMBER:
		return read_number(value, &number);
	case DURATION:
		return kith_consul_duration(value, &number);
	default:
		return false;
	}
}

static bool refuse(struct kith_http_call *c, const char *place, const char *name, const char *why)
{
	char text[192];

	if (why != NULL)
		(void)snprintf(text, sizeof(text), "Bad request: Invalid %s: \"%s\" - %s", place,
			       name, why);
	else
		(void)snprintf(text, sizeof(text), "Invalid value for ?%s", name);
	kith_http_say(c, STATUS_BAD, text);
	return false;
}

static bool check_arguments(struct kith_http_call *c)
{
	for (uint32_t i = 0; i < c->request.arg_count; i++) {
		const struct kith_http_arg *arg = &c->request.args[i];

		for (const struct parameter *p = parameters; p->name != NULL; p++)
			if (kith_bytes_are(arg->name, p->name) && !allows(c, p->rule, arg->value) &&
			    kith_http_arg(c, p->name) != NULL)
				return refuse(c, "query parameter", p->name, p->why);
	}
	return true;
}

static bool check_headers(struct kith_http_call *c)
{
	if (!allows(c, DEFAULT, kith_bytes_of(c->request.consul_namespace)))
		return refuse(c, "header", "X-Consul-Namespace", NAMESPACES);
	return allows(c, DEFAULT, kith_bytes_of(c->request.consul_partition)) ||
	       refuse(c, "header", "X-Consul-Partition", PARTITIONS);
}

/* As in DNS, a zone may stand for a datacenter. A change applies to this host, so to its zone. */
static bool check_datacenter(struct kith_http_call *c)
{
	const struct kith_bytes zone = kith_consul_zone(c);
	struct kith_member self;

	if (zone.len == 0)
		return true;
	kith_node_self(c->host->node, &self);
	if (is_word(zone, self.zone) ||
	    (!c->route->is_change && kith_directory_has_zone(c->host->directory, zone)))
		return true;
	kith_http_say(c, STATUS_ERROR, "No path to datacenter");
	return false;
}

static bool check_consistency(struct kith_http_call *c)
{
	kith_us max_stale_us = 0;
	const bool is_stale =
		kith_http_arg(c, "stale") != NULL ||
		(kith_consul_duration(value_of(c, "max_stale"), &max_stale_us) && max_stale_us > 0);

	if (kith_http_arg(c, "consistent") == NULL ||
	    (!is_stale && kith_http_arg(c, "cached") == NULL))
		return true;
	kith_http_say(c, STATUS_BAD,
		      is_stale ? "Cannot specify ?stale with ?consistent, conflicting semantics."
			       : "Cannot specify ?cached with ?consistent, conflicting semantics.");
	return false;
}

/* --- bodies ---------------------------------------------------------------------------------- */

/* Checks an object or a list of objects, with their services and checks. */
static bool check_scope(struct kith_http_call *c, struct kith_value v)
{
	struct kith_value_walk walk = kith_value_walk(v);
	struct kith_bytes text;
	struct kith_value item;

	while (kith_value_is(v, KITH_TREE_ARRAY) && kith_value_next(&walk, &item))
		if (!check_scope(c, item))
			return false;
	if (!kith_value_is(v, KITH_TREE_MAP))
		return true;
	for (const struct parameter *p = parameters; p->name != NULL; p++)
		if (p->field != NULL && kith_value_text(kith_consul_get(v, p->field), &text) &&
		    !allows(c, p->rule, text))
			return refuse(c, "field", p->field, p->why);
	return check_scope(c, kith_consul_get(v, "Service")) &&
	       check_scope(c, kith_consul_get(v, "Check")) &&
	       check_scope(c, kith_consul_get(v, "Checks"));
}

/* A handler that needs the body reports its syntax errors. */
static bool check_body(struct kith_http_call *c)
{
	struct kith_value body;
	char why[160];
	const int rc = kith_http_body(c, &body, why, sizeof(why));

	if (rc != KITH_ENOMEM)
		return rc != 0 || check_scope(c, body);
	kith_http_say(c, STATUS_ERROR, kith_strerror(rc));
	return false;
}

/* --- serving --------------------------------------------------------------------------------- */

static void indent(struct kith_buf *body)
{
	struct kith_buf compact = *body;

	kith_buf_init(body, compact.alloc, compact.max);
	kith_json_indent((struct kith_bytes){compact.p, compact.len}, body);
	kith_buf_fini(&compact);
}

void kith_consul_serve(struct kith_http_call *c)
{
	if (!check_arguments(c) || !check_headers(c) || !check_consistency(c) ||
	    !check_datacenter(c) || (c->route->is_change && !check_body(c)))
		return;
	c->route->run(c);
	if (kith_http_arg(c, "pretty") != NULL && c->status != 0 && c->body.len > 0 &&
	    !c->body.bad && kith_bytes_are(kith_bytes_of(c->type), KITH_HTTP_JSON))
		indent(&c->body);
}
