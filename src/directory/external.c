/* SPDX-License-Identifier: ISC */
#include "directory/external.h"
#include "directory/meta.h"

bool kith_is_external(const struct kith_service *s)
{
	struct kith_bytes address;
	size_t at = 0;

	return kith_meta_has_mark(s->meta, KITH_META_EXTERNAL) &&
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
