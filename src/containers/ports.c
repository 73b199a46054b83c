/* SPDX-License-Identifier: ISC */
#include "containers/ports.h"
#include "base/addr.h"
#include "base/ascii.h"

#include <stdio.h>
#include <strings.h>

enum { BINDINGS_MAX = 16 };

struct bindings {
	struct kith_addr all[BINDINGS_MAX];
	size_t count;
};

static void add(struct kith_addr_set *set, struct kith_addr a)
{
	a.port = 0;
	if (set->count < KITH_SERVICE_ADDRS_MAX && !kith_addr_is_among(&a, set->all, set->count))
		set->all[set->count++] = a;
}

bool kith_addr_set_narrow(struct kith_addr_set *set, const struct kith_addr_set *other)
{
	struct kith_addr_set both = {};

	if (set->count == 0 || other->count == 0) {
		*set = set->count == 0 ? *other : *set;
		return true;
	}
	for (size_t i = 0; i < set->count; i++)
		if (kith_addr_is_among(&set->all[i], other->all, other->count))
			add(&both, set->all[i]);
	*set = both;
	return both.count > 0;
}

bool kith_ports_use_network(struct kith_ports *p, const char *name, const char *project)
{
	const json_t *addrs = json_object_get(p->network->networks, name);
	char full[2 * KITH_CONTAINER_NAME_SIZE];
	struct kith_addr a;

	snprintf(full, sizeof(full), "%s_%s", project, name);
	if (addrs == NULL)
		addrs = json_object_get(p->network->networks, full);
	for (size_t i = 0; i < json_array_size(addrs); i++)
		if (kith_addr_scan(kith_json_text(json_array_get(addrs, i)), 0, &a) == 0)
			add(&p->direct, a);
	return p->direct.count > 0 ||
	       kith_fault(p->fault, "it has no address in '%s'; correct %snetwork", name,
			  p->prefix);
}

static const json_t *published(const struct kith_ports *p, struct kith_inner_port inner)
{
	char key[16];

	snprintf(key, sizeof(key), "%d/%s", inner.number, inner.is_udp ? "udp" : "tcp");
	return json_object_get(p->network->ports, key);
}

static bool find_only_port(const struct kith_ports *p, uint64_t *number)
{
	const char *key;
	json_t *bindings;

	if (p->network->is_host || p->direct.count > 0)
		return kith_fault(p->fault, "its port is unknown; add the label %sport", p->prefix);
	json_object_foreach(p->network->ports, key, bindings)
	{
		uint64_t found = 0;

		if (json_array_size(bindings) == 0 ||
		    kith_decimal_scan(key, SIZE_MAX, UINT16_MAX, &found) == 0)
			continue;
		if (*number != 0 && *number != found)
			return kith_fault(p->fault,
					  "it publishes several ports; choose one with %sport",
					  p->prefix);
		*number = found;
	}
	return *number != 0 ||
	       kith_fault(p->fault, "it publishes no port; publish one, as with -p 80");
}

bool kith_ports_read(const struct kith_ports *p, const char *text, struct kith_inner_port *inner)
{
	const char *protocol = "";
	uint64_t number = 0;

	if (text != NULL)
		protocol = text + kith_decimal_scan(text, SIZE_MAX, UINT16_MAX, &number);
	else if (!find_only_port(p, &number))
		return false;
	*inner = (struct kith_inner_port){(uint16_t)number, strcasecmp(protocol, "/udp") == 0};
	if (number == 0 ||
	    (*protocol != '\0' && !inner->is_udp && strcasecmp(protocol, "/tcp") != 0))
		return kith_fault(p->fault,
				  "'%.20s' is not a port; use the container's, as in 80 or 53/udp",
				  text);
	if (*protocol == '\0' && json_array_size(published(p, *inner)) == 0)
		inner->is_udp = json_array_size(published(
					p, (struct kith_inner_port){inner->number, true})) > 0;
	return true;
}

/* podman leaves the address empty for all addresses. */
static struct bindings read_bindings(const json_t *list)
{
	struct bindings b = {};

	for (size_t i = 0; i < json_array_size(list) && b.count < BINDINGS_MAX; i++) {
		const json_t *item = json_array_get(list, i);
		const char *ip = kith_json_text(json_object_get(item, "HostIp"));
		const char *port = kith_json_text(json_object_get(item, "HostPort"));
		uint64_t number;

		if (kith_decimal_parse(kith_bytes_of(port), UINT16_MAX, &number) && number != 0 &&
		    kith_addr_scan(*ip != '\0' ? ip : "0.0.0.0", 0, &b.all[b.count]) == 0)
			b.all[b.count++].port = (uint16_t)number;
	}
	return b;
}

static struct kith_addr_set host_addrs(const struct kith_ports *p, uint8_t family)
{
	struct kith_addr_set set = {};

	for (size_t i = 0; i < p->host->count; i++)
		if (p->host->all[i].family == family)
			add(&set, p->host->all[i]);
	return set;
}

/* Lower is better. The port comes last, so that the engine's order does not matter. */
static uint32_t rank(const struct kith_ports *p, const struct kith_addr *a)
{
	return (uint32_t)kith_addr_is_loopback(a) << 19 |
	       (uint32_t)(host_addrs(p, a->family).count == 0) << 18 |
	       (uint32_t)(a->family == 6) << 17 | (uint32_t)!kith_addr_is_unspecified(a) << 16 |
	       a->port;
}

/* The other family may have this outer port for another container. */
static bool has_family_apart(const struct bindings *b, const struct kith_addr *best)
{
	bool has_other = false;

	for (const struct kith_addr *a = b->all; a < b->all + b->count; a++) {
		if (a->family != best->family && a->port == best->port)
			return false;
		has_other |= a->family != best->family;
	}
	return has_other;
}

static struct kith_addr loopback(uint8_t family, uint16_t port)
{
	static const uint8_t ipv4[4] = {127, 0, 0, 1}, ipv6[16] = {[15] = 1};

	return kith_addr_make(family, family == 4 ? ipv4 : ipv6, port);
}

bool kith_ports_translate(const struct kith_ports *p, struct kith_inner_port inner,
			  bool is_for_check, struct kith_outer_port *outer)
{
	const struct bindings b = read_bindings(published(p, inner));
	const struct kith_addr *best = b.all;

	*outer = (struct kith_outer_port){p->direct,
					  p->direct.count > 0 ? p->direct.all[0] : loopback(4, 0)};
	outer->local.port = inner.number;
	if (p->network->is_lost)
		return kith_fault(
			p->fault,
			"the container that lends its network has restarted; restart it too");
	if (p->direct.count > 0 || p->network->is_host)
		return true;
	if (b.count == 0)
		return kith_fault(p->fault, "its port %d is not published; add -p %d%s",
				  inner.number, inner.number, inner.is_udp ? "/udp" : "");
	for (const struct kith_addr *a = b.all; a < b.all + b.count; a++)
		best = rank(p, a) < rank(p, best) ? a : best;
	if (kith_addr_is_loopback(best) && !is_for_check)
		return kith_fault(p->fault, "its port %d is published only on loopback; use -p %d",
				  inner.number, inner.number);
	outer->local = kith_addr_is_unspecified(best) ? loopback(best->family, best->port) : *best;
	if (kith_addr_is_unspecified(best)) {
		const struct kith_addr_set own = host_addrs(p, best->family);

		if (has_family_apart(&b, best) && own.count < p->host->count)
			outer->addrs = own;
		return true;
	}
	add(&outer->addrs, *best);
	for (const struct kith_addr *a = b.all; a < b.all + b.count; a++)
		if (a->port == best->port && !kith_addr_is_unspecified(a) &&
		    !kith_addr_is_loopback(a))
			add(&outer->addrs, *a);
	return true;
}
