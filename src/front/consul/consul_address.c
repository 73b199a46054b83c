/* SPDX-License-Identifier: ISC */
#include "front/consul/consul_address.h"
#include "base/addr.h"
#include "base/text.h"
#include "directory/address.h"
#include "codec/json.h"
#include "front/consul/consul_word.h"
#include "registry/ignored.h"
#include "registry/meta_write.h"

#include <string.h>

enum { HOST_BYTES_MAX = 255, TAGGED_BYTES_MAX = 1024 + HOST_BYTES_MAX };

/* --- registering --- */

/* Consul's own tags name networks, and not ports: "lan", "wan_ipv4", and so on. */
static bool is_of_network(struct kith_bytes name)
{
	return name.len >= 3 && (memcmp(name.p, "lan", 3) == 0 || memcmp(name.p, "wan", 3) == 0) &&
	       (name.len == 3 || name.p[3] == '_');
}

static bool is_named_port(const struct kith_tagged *t)
{
	return t->is_own && t->port != 0 && !is_of_network(t->name);
}

static bool is_beside(const struct kith_offers *offers, struct kith_bytes tagged,
		      struct kith_bytes address)
{
	const struct kith_bytes host = kith_address_host(tagged);
	struct kith_addr a, b;

	if (tagged.len == 0 || kith_fold_compare(host, address) == 0)
		return true;
	if (kith_address_scan(host, &a) && kith_address_scan(address, &b) &&
	    kith_addr_same_host(&a, &b))
		return true;
	return (address.len == 0 || kith_offers_is_own(offers, address)) &&
	       kith_offers_is_own(offers, host);
}

static const char *read_tagged(const struct kith_offers *offers,
			       const struct kith_consul_place *place, struct kith_value entry,
			       struct kith_tagged *t)
{
	const struct kith_value address = kith_consul_get(entry, "Address");
	const struct kith_value port = kith_consul_get(entry, "Port");
	uint64_t number = 0;

	t->address = kith_bytes_of("");
	if (!kith_value_is(port, KITH_TREE_NIL) &&
	    (!kith_value_u64(port, &number) || number > UINT16_MAX))
		return "Request decode failed: Port is not a number from 0 to 65535";
	if (!kith_value_is(address, KITH_TREE_NIL) && !kith_value_text(address, &t->address))
		return "Request decode failed: Address is not a string";
	if (!kith_text_is_line(t->name.p, t->name.len) ||
	    !kith_text_is_line(t->address.p, t->address.len))
		return "Invalid service: a tagged address has control characters; remove them";
	t->port = (uint16_t)number;
	t->is_own = is_beside(offers, t->address, place->address);
	return NULL;
}

static void write_addrs(struct kith_writer *w, struct kith_bytes address)
{
	char text[HOST_BYTES_MAX + 1];
	struct kith_text t;

	kith_text_init(&t, text, sizeof(text));
	kith_text_mem(&t, (const char *)address.p, address.len);
	/* Loopback may come with brackets or a port. */
	if (kith_address_is_loopback(address) && !kith_addr_is_host(text))
		address = kith_bytes_of("localhost");
	kith_write_key_array(w, "addrs");
	if (address.len > 0)
		kith_write_textn(w, (const char *)address.p, address.len);
	kith_write_end(w);
}

const char *kith_consul_place_write(struct kith_writer *w, const struct kith_offers *offers,
				    const struct kith_consul_place *place, struct kith_value *wrong)
{
	struct kith_value_walk walk = kith_value_walk(place->tagged);
	struct kith_value entry;
	struct kith_tagged t;

	if (kith_bytes_are(place->address, "0.0.0.0") || kith_bytes_are(place->address, "::") ||
	    kith_bytes_are(place->address, "[::]"))
		return "Invalid service address";
	write_addrs(w, place->address);
	kith_write_key_map(w, "ports");
	while (kith_value_pair(&walk, &t.name, &entry)) {
		const char *problem = read_tagged(offers, place, entry, &t);

		if (problem != NULL) {
			*wrong = entry;
			return problem;
		}
		if (!is_named_port(&t))
			continue;
		kith_write_keyn(w, (const char *)t.name.p, t.name.len);
		kith_write_u64(w, t.port);
	}
	for (walk = kith_value_walk(place->ports); kith_value_next(&walk, &entry);) {
		if (!kith_value_text(kith_consul_get(entry, "Name"), &t.name))
			continue;
		kith_write_keyn(w, (const char *)t.name.p, t.name.len);
		kith_write_value(w, kith_consul_get(entry, "Port"));
	}
	kith_write_end(w);
	return NULL;
}

bool kith_consul_place_apply(struct kith_definition *d, const struct kith_offers *offers,
			     const struct kith_consul_place *place)
{
	struct kith_value_walk walk = kith_value_walk(place->tagged);
	struct kith_member self;
	struct kith_value entry;
	struct kith_tagged t;

	kith_offers_self(offers, &self);
	d->is_at_host = kith_address_is_local(&self, place->address);
	while (kith_value_pair(&walk, &t.name, &entry)) {
		if (read_tagged(offers, place, entry, &t) != NULL ||
		    (is_named_port(&t) &&
		     (t.address.len == 0 || kith_bytes_equal(t.address, place->address))))
			continue;
		if (!kith_tagged_add(d, &t))
			return false;
		if (!t.is_own && !kith_address_is_allowed(&self, kith_address_host(t.address)))
			kith_ignored_add(d->ignored, kith_bytes_of("TaggedAddresses"));
	}
	return !place->has_tag_override || kith_meta_mark(d, KITH_META_TAG_OVERRIDE);
}

/* --- reading --- */

static struct kith_bytes host_of(const struct kith_offer *o, char text[KITH_ADDR_TEXT_MAX])
{
	struct kith_addr addr = *kith_directory_addr(o->member);
	struct kith_bytes host;
	size_t at = 0;

	if (kith_text_next(o->service.addrs, &at, &host))
		return host;
	addr.port = 0;
	return kith_bytes_of(
		o->member->addr_count > 0 ? kith_addr_print(&addr, text, KITH_ADDR_TEXT_MAX) : "");
}

/* Returns the tagged address with the service's host in place of its own. */
static struct kith_bytes rehost(struct kith_bytes address, struct kith_bytes host,
				char out[TAGGED_BYTES_MAX])
{
	const struct kith_bytes old = kith_address_host(address);
	const size_t start = (size_t)(old.p - address.p);
	const bool has_colon = memchr(host.p, ':', host.len) != NULL;
	struct kith_text t;

	if (old.len == address.len)
		return host;
	kith_text_init(&t, out, TAGGED_BYTES_MAX);
	kith_text_mem(&t, (const char *)address.p, start);
	kith_text_str(&t, has_colon ? "[" : "");
	kith_text_mem(&t, (const char *)host.p, host.len);
	kith_text_str(&t, has_colon ? "]" : "");
	kith_text_mem(&t, (const char *)old.p + old.len, address.len - start - old.len);
	return t.cut ? host : kith_bytes_of(out);
}

/* The map is opened with its first entry. */
struct listing {
	struct kith_writer *w;
	const char *key;
	bool is_open;
};

static void write_entry(struct listing *l, struct kith_bytes name, struct kith_bytes address,
			uint16_t port)
{
	if (!l->is_open)
		kith_write_key_map(l->w, l->key);
	l->is_open = true;
	kith_write_keyn(l->w, (const char *)name.p, name.len);
	kith_write_map(l->w);
	kith_write_key(l->w, "Address");
	kith_write_textn(l->w, (const char *)address.p, address.len);
	kith_write_key_u64(l->w, "Port", port);
	kith_write_end(l->w);
}

static bool has_tagged(struct kith_bytes meta, struct kith_bytes name)
{
	struct kith_tagged t;

	for (size_t at = 0; kith_tagged_next(meta, &at, &t);)
		if (kith_bytes_equal(t.name, name))
			return true;
	return false;
}

void kith_consul_write_tagged(struct kith_writer *w, const char *key, const struct kith_offer *o,
			      bool as_registered)
{
	char literal[KITH_ADDR_TEXT_MAX], moved[TAGGED_BYTES_MAX];
	struct listing l = {w, key, false};
	struct kith_tagged t;

	for (size_t at = 0; kith_port_next(o->service.ports, &at, &t.name, &t.port);)
		if (!has_tagged(o->service.meta, t.name))
			write_entry(&l, t.name, host_of(o, literal), t.port);
	for (size_t at = 0; kith_tagged_next(o->service.meta, &at, &t);) {
		const struct kith_bytes host = kith_address_host(t.address);
		const bool is_unusable =
			t.is_own && (host.len == 0 || kith_address_is_local(o->member, host));

		if (as_registered || (kith_address_is_allowed(o->member, host) && !is_unusable))
			write_entry(&l, t.name, t.address, t.port);
		else if (t.is_own)
			write_entry(&l, t.name, rehost(t.address, host_of(o, literal), moved),
				    t.port);
	}
	if (l.is_open)
		kith_write_end(w);
}
