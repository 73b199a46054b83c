/* SPDX-License-Identifier: ISC */
/* Services that are registered at a name or an interface of this host. Peers cannot verify those,
 * so the record carries the advertised addresses instead. */
#include "base/addr.h"
#include "base/text.h"
#include "query/services/address.h"
#include "query/services/directory.h"
#include "query/services/meta.h"
#include "query/services/offers_in.h"

#include <string.h>

enum { HOST_BYTES_MAX = 255 };

void kith_offers_set_own_test(struct kith_offers *o, kith_own_test_f *is_own, void *ctx)
{
	o->is_own = is_own;
	o->own_ctx = ctx;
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

struct kith_bytes kith_offers_addrs(const struct kith_offers *o,
				    const struct kith_definition *offer)
{
	const struct kith_bytes given = addrs_of(offer);
	struct kith_member self;
	struct kith_bytes host;
	size_t at = 0;

	if (!offer->is_at_host)
		return given;
	kith_node_self(o->node, &self);
	while (kith_text_next(given, &at, &host))
		if (!kith_address_is_allowed(&self, host) || kith_address_is_local(&self, host))
			return (struct kith_bytes){o->advertised.addrs, o->advertised.len};
	return given;
}

/* Returns false when out of memory. */
static bool read_advertised(const struct kith_offers *o, const struct kith_member *self,
			    struct kith_advertised *out)
{
	char text[KITH_ADDR_TEXT_MAX];
	struct kith_writer w;
	struct kith_buf buf;
	bool is_done;

	kith_buf_init(&buf, &o->alloc, sizeof(out->addrs));
	kith_write_init(&w, &kith_form_msgpack, &buf);
	kith_write_array(&w);
	for (uint8_t i = 0; i < self->addr_count; i++) {
		struct kith_addr host = self->addrs[i];
		bool is_repeated = false;

		host.port = 0;
		for (uint8_t k = 0; k < i; k++)
			is_repeated |= kith_addr_same_host(&host, &self->addrs[k]);
		if (!is_repeated)
			kith_write_text(&w, kith_addr_print(&host, text, sizeof(text)));
	}
	kith_write_end(&w);
	is_done = kith_write_done(&w);
	if (is_done) {
		memcpy(out->addrs, buf.p, buf.len);
		out->len = buf.len;
	}
	kith_buf_fini(&buf);
	return is_done;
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
	known->is_published = read_advertised(o, &self, known);
	return true;
}

void kith_offers_self(const struct kith_offers *o, struct kith_member *self)
{
	kith_node_self(o->node, self);
}

bool kith_offers_describe_unadvertised(const struct kith_offers *o, char *out, size_t size)
{
	struct kith_member self;
	struct kith_bytes host;
	struct kith_addr addr;
	struct kith_text t;

	kith_node_self(o->node, &self);
	for (uint32_t i = 0; i < o->count; i++) {
		const struct kith_definition *offer = o->all[i];
		size_t at = 0;

		while (offer->is_at_host && offer->obstacle == 0 &&
		       kith_text_next(addrs_of(offer), &at, &host)) {
			if (!kith_address_scan(host, &addr) || kith_addr_is_loopback(&addr) ||
			    kith_address_is_allowed(&self, host))
				continue;
			kith_text_init(&t, out, size);
			kith_text_str(&t, offer->id);
			kith_text_str(&t, " is registered at ");
			kith_text_mem(&t, (const char *)host.p, host.len);
			kith_text_str(&t, ", which this host does not advertise; answers give the "
					  "advertised addresses");
			return true;
		}
	}
	return false;
}
