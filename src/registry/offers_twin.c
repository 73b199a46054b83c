/* SPDX-License-Identifier: ISC */
/*
 * Consul's catalog/register for this member's own service ID makes a twin, @MEMBER:ID.
 * A twin has none of the server's checks, so it is not published, and only lends the server its
 * tags. It remains a registration, which is stored and deregistered like any other. It ends
 * when the server is deregistered, or registered with other tags.
 */
#include "base/crc.h"
#include "directory/directory.h"
#include "registry/offers_in.h"

#include <string.h>

enum { MARKS_BYTES = 64 }; /* for the meta keys that kithd adds */

/* Returns the ID of @MEMBER:ID, or NULL for any other service. */
static const char *repeated_id(const struct kith_offers *o, const struct kith_definition *d)
{
	const struct kith_bytes node = {(const uint8_t *)d->id + 1, d->catalog.node_bytes};
	struct kith_member self;

	if (d->id[0] != '@' || node.len == 0 || strlen(d->id) <= node.len + 2)
		return NULL;
	kith_offers_self(o, &self);
	return kith_fold_compare(node, kith_bytes_of(self.name)) == 0 ? d->id + node.len + 2 : NULL;
}

static bool is_same_server(const struct kith_offers *o, const struct kith_definition *twin,
			   const struct kith_definition *own)
{
	const struct kith_bytes addrs = {twin->values, twin->addrs_len};
	struct kith_bytes host;

	if (kith_fold_compare(kith_bytes_of(twin->name), kith_bytes_of(own->name)) != 0 ||
	    (twin->port != 0 && twin->port != own->port))
		return false;
	return twin->is_at_host ||
	       kith_bytes_equal(addrs, (struct kith_bytes){own->values, own->addrs_len}) ||
	       (kith_text_next(addrs, &(size_t){0}, &host) && kith_offers_is_own(o, host));
}

const struct kith_definition *kith_twin_original(const struct kith_offers *o,
						 const struct kith_definition *d)
{
	const char *id = repeated_id(o, d);

	for (uint32_t i = 0; id != NULL && i < o->count; i++)
		if (strcmp(o->all[i]->id, id) == 0)
			return o->all[i];
	return NULL;
}

/* The services are sorted by id, and few ids precede '@'. */
struct kith_definition *kith_twin_of(const struct kith_offers *o, const struct kith_definition *own)
{
	for (uint32_t i = 0; own->id[0] != '@' && i < o->count && (uint8_t)o->all[i]->id[0] <= '@';
	     i++) {
		const char *id = repeated_id(o, o->all[i]);

		if (id != NULL && strcmp(id, own->id) == 0 && is_same_server(o, o->all[i], own))
			return o->all[i];
	}
	return NULL;
}

/* The sum ignores the order, because some clients hold their tags in a set. */
static uint64_t digest_tags(const struct kith_definition *own)
{
	struct kith_service_def def;
	struct kith_bytes tag;
	uint64_t sum = 1;

	kith_definition_def(own, &def);
	for (size_t at = 0; kith_text_next(def.tags, &at, &tag);)
		sum += kith_crc32(tag.p, tag.len);
	return sum;
}

bool kith_twin_is_outdated(const struct kith_definition *twin, const struct kith_definition *own)
{
	return twin != NULL && own != NULL && twin->catalog.server_tags != 0 &&
	       twin->catalog.server_tags != digest_tags(own);
}

void kith_twin_mark(const struct kith_offers *o, struct kith_definition *d)
{
	const struct kith_definition *own = kith_twin_original(o, d);

	d->catalog.is_twin |= own != NULL && is_same_server(o, d, own);
}

void kith_twin_lend_tags(const struct kith_offers *o, const struct kith_definition *own,
			 struct kith_service_def *def)
{
	const struct kith_definition *twin = kith_twin_of(o, own);
	struct kith_service_def lent;

	if (twin == NULL || twin->health == KITH_SERVICE_CRITICAL ||
	    twin->tags_len + own->meta_len + MARKS_BYTES > KITH_SERVICE_WORDS_MAX)
		return;
	kith_definition_def(twin, &lent);
	if (kith_text_next(lent.tags, &(size_t){0}, &(struct kith_bytes){0}))
		def->tags = lent.tags;
}

void kith_twin_settle(struct kith_offers *o, kith_us now, struct kith_definition *offer)
{
	struct kith_definition *twin = offer->catalog.is_twin ? offer : kith_twin_of(o, offer);
	const struct kith_definition *own = twin == offer ? kith_twin_original(o, twin) : offer;

	if (twin == NULL)
		return;
	twin->catalog.is_twin = true;
	if (own != NULL)
		twin->catalog.server_tags = digest_tags(own);
	(void)kith_node_service_drop(o->node, now, twin->id);
}
