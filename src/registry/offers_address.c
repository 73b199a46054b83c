/* SPDX-License-Identifier: ISC */
/* The addresses in the records of local services. Peers accept only those of the member record, so
 * an address of this host either joins that record, or gives way to the advertised addresses. */
#include "base/addr.h"
#include "base/text.h"
#include "directory/address.h"
#include "directory/directory.h"
#include "registry/meta_write.h"
#include "registry/offers_in.h"

#include <string.h>

enum { HOST_BYTES_MAX = 255 };

void kith_offers_set_own_test(struct kith_offers *o, kith_own_test_f *is_own, void *ctx)
{
	o->is_own = is_own;
	o->own_ctx = ctx;
}

void kith_offers_set_network(struct kith_offers *o, struct kith_offers_network network)
{
	o->network = network;
}

static bool ask_system(const struct kith_offers *o, const char host[HOST_BYTES_MAX + 1])
{
	if (o->memo == NULL)
		return o->is_own(o->own_ctx, host);
	if (strcmp(o->memo->host, host) != 0) {
		memcpy(o->memo->host, host, sizeof(o->memo->host));
		o->memo->is_own = o->is_own(o->own_ctx, host);
	}
	return o->memo->is_own;
}

bool kith_offers_is_own(const struct kith_offers *o, struct kith_bytes host)
{
	char text[HOST_BYTES_MAX + 1] = "";
	struct kith_member self;

	if (host.len > 0 && host.p[host.len - 1] == '.')
		host.len--;
	if (host.len == 0 || host.len >= sizeof(text) || memchr(host.p, '\0', host.len) != NULL)
		return false;
	kith_node_self(o->node, &self);
	memcpy(text, host.p, host.len);
	return kith_address_is_loopback(host) || kith_address_is_advertised(&self, host) ||
	       kith_fold_compare(host, kith_bytes_of(self.name)) == 0 ||
	       (o->is_own != NULL && ask_system(o, text));
}

static struct kith_bytes addrs_of(const struct kith_definition *d)
{
	struct kith_service_def def;

	kith_definition_def(d, &def);
	return def.addrs;
}

enum kith_address_right kith_offers_address_right(const struct kith_offers *o,
						  const struct kith_definition *d)
{
	enum kith_address_right right = KITH_ADDRESSES_ALLOWED;
	struct kith_service_def def;
	struct kith_member self;
	struct kith_bytes host;
	size_t at = 0;

	kith_definition_def(d, &def);
	kith_node_self(o->node, &self);
	while (kith_text_next(def.addrs, &at, &host))
		if (!kith_address_is_allowed(&self, host))
			right = KITH_ADDRESSES_OWN;
	if (right == KITH_ADDRESSES_ALLOWED)
		return right;
	/* The address identifies an external service, so it is never replaced. */
	if (kith_meta_has_mark(def.meta, KITH_META_EXTERNAL))
		return KITH_ADDRESSES_EXTERNAL;
	for (at = 0; kith_text_next(def.addrs, &at, &host);)
		if (!kith_offers_is_own(o, host))
			return KITH_ADDRESSES_EXTERNAL;
	return KITH_ADDRESSES_OWN;
}

/* A name that once meant this host keeps that meaning. An IP address can move to another host. */
struct kith_bytes kith_offers_absent_address(const struct kith_offers *o,
					     const struct kith_definition *d)
{
	struct kith_service_def def;
	struct kith_member self;
	struct kith_bytes host;
	struct kith_addr addr;

	kith_definition_def(d, &def);
	kith_node_self(o->node, &self);
	for (size_t at = 0; kith_text_next(def.addrs, &at, &host);) {
		if (kith_address_is_allowed(&self, host) ||
		    (d->is_at_host && !kith_address_scan(host, &addr)))
			continue;
		if (!kith_offers_is_own(o, host) ||
		    (!d->is_at_host && kith_meta_has_mark(def.meta, KITH_META_EXTERNAL)))
			return host;
	}
	return kith_bytes_of("");
}

static enum kith_placement place(const struct kith_offers *o, struct kith_bytes host, uint16_t port)
{
	struct kith_member self;
	struct kith_addr addr;

	kith_node_self(o->node, &self);
	if (kith_address_is_local(&self, host))
		return KITH_PLACED_AT_HOST;
	if (kith_address_is_allowed(&self, host))
		return KITH_PLACED_THERE;
	if (!kith_address_scan(host, &addr))
		return KITH_PLACED_AT_HOST;
	addr.port = port;
	return o->network.place != NULL ? o->network.place(o->network.ctx, &addr)
					: KITH_PLACED_ELSEWHERE;
}

static enum kith_placement place_all(const struct kith_offers *o, const struct kith_definition *d,
				     struct kith_bytes *worst_host)
{
	enum kith_placement worst = KITH_PLACED_THERE;
	struct kith_bytes host;

	if (!d->is_at_host && kith_offers_address_right(o, d) != KITH_ADDRESSES_OWN)
		return worst;
	for (size_t at = 0; kith_text_next(addrs_of(d), &at, &host);) {
		const enum kith_placement placement = place(o, host, d->port);

		if (placement > worst) {
			worst = placement;
			*worst_host = host;
		}
	}
	return worst;
}

enum kith_placement kith_offers_place(const struct kith_offers *o, const struct kith_definition *d)
{
	return place_all(o, d, &(struct kith_bytes){0});
}

static bool is_replaced(const struct kith_offers *o, const struct kith_definition *d)
{
	const enum kith_placement placement = kith_offers_place(o, d);

	return placement == KITH_PLACED_AT_HOST ||
	       (placement == KITH_PLACED_ELSEWHERE && kith_offers_absent_address(o, d).len == 0);
}

struct kith_bytes kith_offers_addrs(const struct kith_offers *o,
				    const struct kith_definition *offer)
{
	return is_replaced(o, offer) ? (struct kith_bytes){o->advertised.addrs, o->advertised.len}
				     : addrs_of(offer);
}

bool kith_offers_has_host_addrs(const struct kith_offers *o, const struct kith_definition *offer)
{
	return !kith_text_next(addrs_of(offer), &(size_t){0}, &(struct kith_bytes){0}) ||
	       (offer->is_at_host && is_replaced(o, offer));
}

/* Returns true if the service was registered at its member's name in the DNS. */
static bool is_at_member_name(const struct kith_offers *o, const struct kith_member *self,
			      const struct kith_definition *d)
{
	const struct kith_bytes name = kith_bytes_of(self->name), label = kith_bytes_of(".node.");
	struct kith_bytes host;

	return kith_text_next(addrs_of(d), &(size_t){0}, &host) &&
	       host.len > name.len + label.len &&
	       kith_fold_compare((struct kith_bytes){host.p, name.len}, name) == 0 &&
	       kith_fold_compare((struct kith_bytes){host.p + name.len, label.len}, label) == 0 &&
	       kith_offers_place(o, d) == KITH_PLACED_AT_HOST;
}

static bool put_marked(const struct kith_offers *o, kith_us now, struct kith_service_def def,
		       bool is_named)
{
	uint8_t meta[KITH_SERVICE_WORDS_MAX];

	return kith_meta_set(&def.meta, meta, sizeof(meta), kith_meta_fields[KITH_META_AT_HOST].key,
			     is_named ? "true" : "false") &&
	       kith_node_service_put(o->node, now, &def) == 0;
}

bool kith_offers_put_at_host(const struct kith_offers *o, kith_us now,
			     const struct kith_definition *offer, struct kith_service_def def)
{
	const bool has_addrs =
		kith_text_next(addrs_of(offer), &(size_t){0}, &(struct kith_bytes){0});
	uint8_t addrs[KITH_ADDRESS_LIST_BYTES];
	struct kith_member self;
	bool is_named;

	kith_node_self(o->node, &self);
	is_named = !has_addrs || is_at_member_name(o, &self, offer);
	if (offer->sockets.missing_family == 0 && !(has_addrs ? is_named : o->has_further_addrs))
		return false;
	def.addrs = kith_address_list(&self, offer->sockets.missing_family, addrs);
	if (!kith_text_next(def.addrs, &(size_t){0}, &(struct kith_bytes){0})) {
		def.health = KITH_SERVICE_CRITICAL;
		def.note = offer->sockets.missing_family == 6
				   ? "it listens only on IPv4, which its host does not advertise"
				   : "it listens only on IPv6, which its host does not advertise";
	}
	return put_marked(o, now, def, is_named) || kith_node_service_put(o->node, now, &def) == 0;
}

bool kith_offers_follow_self(struct kith_offers *o)
{
	struct kith_advertised *known = &o->advertised;
	uint8_t signature[sizeof(known->signature)] = {0};
	struct kith_member self;

	kith_node_self(o->node, &self);
	if (self.certificate.len >= sizeof(signature))
		memcpy(signature, self.certificate.p + self.certificate.len - sizeof(signature),
		       sizeof(signature));
	if (known->is_published && known->rights == self.rights &&
	    memcmp(known->signature, signature, sizeof(signature)) == 0 &&
	    kith_addrs_eq(known->hosts, known->host_count, self.addrs, self.addr_count))
		return false;
	memcpy(known->signature, signature, sizeof(signature));
	memcpy(known->hosts, self.addrs, sizeof(known->hosts));
	known->host_count = self.addr_count;
	known->rights = self.rights;
	known->len = kith_address_list(&self, 0, known->addrs).len;
	known->is_published = true;
	return true;
}

void kith_offers_self(const struct kith_offers *o, struct kith_member *self)
{
	kith_node_self(o->node, self);
}

const char kith_misplaced_hint[] =
	"to publish any address, on the host with the authority file: kith renew HOST --external";

bool kith_offers_describe_misplaced(const struct kith_offers *o, const struct kith_definition *d,
				    enum kith_placement placement, char *out, size_t size)
{
	struct kith_bytes host = {0};
	struct kith_text t;

	if (place_all(o, d, &host) != placement || kith_offers_absent_address(o, d).len > 0)
		return false;
	kith_text_init(&t, out, size);
	kith_text_str(&t, d->id);
	kith_text_str(&t, " cannot be published at ");
	kith_text_mem(&t, (const char *)host.p, host.len);
	kith_text_str(&t,
		      ", which this host does not advertise (it is behind NAT, shared, down, on a "
		      "container bridge, or a fifth address)");
	if (placement == KITH_PLACED_ELSEWHERE)
		kith_text_str(&t, "; answers give the advertised addresses");
	return true;
}
