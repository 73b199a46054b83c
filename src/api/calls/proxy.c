/* SPDX-License-Identifier: ISC */
/* The calls kith.proxy and kith.proxy_report. */
#include "api/calls/native.h"
#include "api/state/proxies.h"
#include "registry/offers.h"

static void write_mappings(struct kith_request *r)
{
	const struct kith_proxy_row *row;
	struct kith_writer *w = &r->w;

	kith_write_key_array(w, "mappings");
	for (uint32_t at = 0; (row = kith_proxies_next(r->s, &at)) != NULL;) {
		kith_write_map(w);
		kith_write_key_text(w, "mapping", row->mapping);
		kith_write_key_u64(w, "port", row->port);
#define X(upper, word, help) kith_write_key_u64(w, word, row->counted[KITH_PROXY_##upper]);
		KITH_PROXY_RESULTS(X)
#undef X
		kith_write_key_u64(w, "open", row->open);
		kith_write_key_u64(w, "avoided", row->avoided);
		kith_write_key_text(w, "problem", row->problem);
		kith_write_end(w);
	}
	kith_write_end(w);
}

static void write_port(struct kith_writer *w, const struct kith_definition *d, uint16_t port)
{
	kith_write_map(w);
	kith_write_key_u64(w, "port", port);
	kith_write_key_text(w, "id", d->id);
	kith_write_key_bool(w, "app", d->owner.is_app);
	kith_write_end(w);
}

static void write_local_ports(struct kith_writer *w, const struct kith_offers *offers)
{
	const struct kith_definition *d;

	kith_write_key_array(w, "local_ports");
	for (uint32_t i = 0; offers != NULL && (d = kith_offers_at(offers, i)) != NULL; i++) {
		struct kith_service_def def;
		struct kith_bytes text;
		uint16_t port;

		kith_definition_def(d, &def);
		if (kith_text_next(def.addrs, &(size_t){0}, &text) &&
		    !kith_offers_is_own(offers, text))
			continue;
		if (def.port != 0)
			write_port(w, d, def.port);
		for (size_t at = 0; kith_port_next(def.ports, &at, &text, &port) == 1;)
			write_port(w, d, port);
	}
	kith_write_end(w);
}

void kith_native_proxy(struct kith_request *r)
{
	kith_reply_ok(r);
	write_mappings(r);
	kith_reply_end(r);
}

void kith_native_proxy_report(struct kith_request *r)
{
	kith_proxies_take(r->s, r->args, r->caller.uid, r->caller.pid);
	kith_reply_ok(r);
	write_mappings(r);
	write_local_ports(&r->w, r->s->host.offers);
	kith_reply_end(r);
}
