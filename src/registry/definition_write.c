/* SPDX-License-Identifier: ISC */
/* Writes a definition in the form that definition.c reads. */
#include "registry/definition.h"

void kith_write_ports(struct kith_writer *w, struct kith_bytes ports)
{
	struct kith_bytes name;
	uint16_t port;
	size_t at = 0;

	kith_write_map(w);
	while (kith_port_next(ports, &at, &name, &port)) {
		kith_write_keyn(w, (const char *)name.p, name.len);
		kith_write_u64(w, port);
	}
	kith_write_end(w);
}

void kith_write_texts(struct kith_writer *w, struct kith_bytes texts)
{
	struct kith_bytes text;
	size_t at = 0;

	kith_write_array(w);
	while (kith_text_next(texts, &at, &text))
		kith_write_textn(w, (const char *)text.p, text.len);
	kith_write_end(w);
}

void kith_definition_write_checks(struct kith_writer *w, const struct kith_definition *d)
{
	if (d->check_count == 0)
		return;
	kith_write_key_array(w, "checks");
	for (uint32_t i = 0; i < d->check_count; i++)
		kith_check_write(w, &d->checks[i]);
	kith_write_end(w);
}

void kith_definition_write(struct kith_writer *w, const struct kith_definition *d)
{
	struct kith_service_def def;
	struct kith_bytes key, value;
	size_t at = 0;

	kith_definition_def(d, &def);
	kith_write_key_text(w, "name", d->name);
	kith_write_key_text(w, "id", d->id);
	kith_write_key_u64(w, "port", d->port);
	kith_write_key(w,
		       d->is_at_host ? "own_addrs" : "addrs"); /* older releases skip the first */
	kith_write_texts(w, def.addrs);
	kith_write_key(w, "ports");
	kith_write_ports(w, def.ports);
	kith_write_key(w, "tags");
	kith_write_texts(w, def.tags);
	kith_write_key_map(w, "meta");
	while (def.meta.len > 0 && kith_tag_next(def.meta, &at, &key, &value)) {
		kith_write_keyn(w, (const char *)key.p, key.len);
		kith_write_textn(w, (const char *)value.p, value.len);
	}
	kith_write_end(w);
	kith_write_key_u64(w, "weight", d->weight);
	kith_write_key_text(w, "health", kith_service_health_name(d->health));
	kith_write_key_text(w, "note", d->note);
	kith_definition_write_checks(w, d);
	if (d->deregister_after_ms > 0)
		kith_write_key_u64(w, "deregister_after_ms", d->deregister_after_ms);
	if (d->ignored[0] != '\0')
		kith_write_key_text(w, "ignored", d->ignored);
}
