/* SPDX-License-Identifier: ISC */
#include "query/services/external.h"
#include "base/external.h"
#include "base/mem.h"
#include "query/services/definition.h"

#include <string.h>

bool kith_meta_has_mark(struct kith_bytes meta, const char *mark)
{
	struct kith_bytes key, value;
	size_t at = 0;

	while (meta.len > 0 && kith_tag_next(meta, &at, &key, &value))
		if (kith_bytes_are(key, mark))
			return kith_bytes_are(value, KITH_EXTERNAL_VALUE);
	return false;
}

bool kith_is_external(const struct kith_service *s)
{
	struct kith_bytes address;
	size_t at = 0;

	return kith_meta_has_mark(s->meta, KITH_EXTERNAL_KEY) &&
	       kith_text_next(s->addrs, &at, &address);
}

struct kith_mid kith_instance_owner(const struct kith_service *s)
{
	struct kith_bytes address;
	size_t at = 0;

	if (kith_is_external(s) && kith_text_next(s->addrs, &at, &address))
		return kith_external_owner(address, s->port);
	return s->owner;
}

static bool lacks_host(struct kith_bytes target)
{
	size_t digits = 0;

	while (digits < target.len && target.p[digits] >= '0' && target.p[digits] <= '9')
		digits++;
	if (digits == 0)
		return target.len > 0 && target.p[0] == ':';
	return digits == target.len || target.p[digits] == '/';
}

const char *kith_external_problem(struct kith_value map)
{
	const struct kith_value checks = kith_value_get(map, "checks");
	struct kith_value_walk walk = kith_value_walk(checks);
	struct kith_value check;
	struct kith_bytes target;

	if (kith_value_count(kith_value_get(map, "addrs")) == 0)
		return "needs the address of the service: add --addr, or address in kith.conf";
	if (kith_value_count(checks) == 0)
		return "needs a health check: add --check-tcp or --check-http, or check.tcp or "
		       "check.http in kith.conf";
	while (kith_value_next(&walk, &check))
		if (kith_value_text(kith_value_get(check, "target"), &target) && lacks_host(target))
			return "needs HOST:PORT in its TCP check: a port alone checks this host";
	return NULL;
}

/* Copies the pairs whose keys sort before the mark, or after it. Returns their number. */
static uint32_t copy_pairs(struct kith_writer *w, struct kith_bytes meta, const char *mark,
			   bool wants_later)
{
	struct kith_bytes key, value;
	uint32_t count = 0;
	size_t at = 0;

	while (meta.len > 0 && kith_tag_next(meta, &at, &key, &value)) {
		const bool is_later = strncmp((const char *)key.p, mark, key.len) > 0;

		if (is_later != wants_later || kith_bytes_are(key, mark))
			continue;
		kith_write_keyn(w, (const char *)key.p, key.len);
		kith_write_textn(w, (const char *)value.p, value.len);
		count++;
	}
	return count;
}

/* The keys stay sorted, so that the definition compares equal after a restart. */
bool kith_definition_mark(struct kith_definition *d, const char *mark, const char *value,
			  uint32_t keys_max)
{
	const size_t start = (size_t)d->addrs_len + d->ports_len + d->tags_len;
	const struct kith_bytes meta = {d->values + start, d->meta_len};
	struct kith_writer w;
	struct kith_buf buf;
	uint32_t keys;
	bool fits;

	kith_buf_init(&buf, &kith_alloc_libc, sizeof(d->values) - start);
	kith_write_init(&w, &kith_form_msgpack, &buf);
	kith_write_map(&w);
	keys = copy_pairs(&w, meta, mark, false);
	kith_write_key_text(&w, mark, value);
	keys += 1 + copy_pairs(&w, meta, mark, true);
	kith_write_end(&w);
	fits = kith_write_done(&w) && keys <= keys_max;
	if (fits) {
		memcpy(d->values + start, buf.p, buf.len);
		d->meta_len = (uint16_t)buf.len;
	}
	kith_buf_fini(&buf);
	return fits;
}
