/* SPDX-License-Identifier: ISC */
/* The host's tags in the file of services. */
#include "registry/offers_in.h"

#include "base/bytes.h"

#include <string.h>

static void copy_tags(uint8_t to[KITH_TAGS_MAX], size_t *len, struct kith_bytes tags)
{
	if (tags.len > 0)
		memcpy(to, tags.p, tags.len);
	*len = tags.len;
}

struct kith_bytes kith_offers_tags(const struct kith_offers *o)
{
	return (struct kith_bytes){o->tags, o->tags_len};
}

void kith_offers_set_tags(struct kith_offers *o, struct kith_bytes tags)
{
	copy_tags(o->tags, &o->tags_len, tags);
	o->revision++;
}

bool kith_offers_boot_tags(const struct kith_offers *o, struct kith_bytes *tags)
{
	*tags = (struct kith_bytes){o->boot_tags.tags, o->boot_tags.len};
	return o->boot_tags.is_set;
}

void kith_offers_set_boot_tags(struct kith_offers *o, struct kith_bytes tags)
{
	copy_tags(o->boot_tags.tags, &o->boot_tags.len, tags);
	o->boot_tags.is_set = true;
	o->revision++;
}

struct kith_bytes kith_offers_configured_tags(const struct kith_offers *o)
{
	return (struct kith_bytes){o->boot_tags.configured, o->boot_tags.configured_len};
}

/* Ended tags also leave the file, or an edit that is undone would bring them back. */
void kith_offers_configure_tags(struct kith_offers *o, struct kith_bytes configured)
{
	const struct kith_bytes former = kith_offers_configured_tags(o);

	if (o->boot_tags.is_of_earlier_boot || !kith_bytes_equal(former, configured)) {
		o->revision += o->boot_tags.is_set;
		o->boot_tags.is_set = o->boot_tags.is_of_earlier_boot = false;
	}
	copy_tags(o->boot_tags.configured, &o->boot_tags.configured_len, configured);
}

void kith_offers_write_tags(const struct kith_offers *o, struct kith_writer *w)
{
	if (o->tags_len > 0) {
		kith_write_key(w, "node_tags");
		kith_write_bytes(w, o->tags, o->tags_len);
	}
	if (!o->boot_tags.is_set)
		return;
	kith_write_key_map(w, "boot_tags");
	kith_write_key(w, "tags");
	kith_write_bytes(w, o->boot_tags.tags, o->boot_tags.len);
	kith_write_key(w, "configured");
	kith_write_bytes(w, o->boot_tags.configured, o->boot_tags.configured_len);
	kith_write_end(w);
}

static bool read_tags(struct kith_value map, const char *key, struct kith_bytes *tags)
{
	return kith_value_bytes(kith_value_get(map, key), tags) && tags->len <= KITH_TAGS_MAX;
}

void kith_offers_restore_tags(struct kith_offers *o, struct kith_value entry, bool is_of_this_boot)
{
	const struct kith_value boot = kith_value_get(entry, "boot_tags");
	struct kith_bytes tags, configured;

	if (read_tags(entry, "node_tags", &tags))
		kith_offers_set_tags(o, tags);
	if (!read_tags(boot, "tags", &tags) || !read_tags(boot, "configured", &configured))
		return;
	kith_offers_set_boot_tags(o, tags);
	copy_tags(o->boot_tags.configured, &o->boot_tags.configured_len, configured);
	o->boot_tags.is_of_earlier_boot = !is_of_this_boot;
}
