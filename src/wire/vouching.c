/* SPDX-License-Identifier: ISC */
#include "wire/vouching.h"

#include "base/cur.h"
#include "base/glob.h"
#include "base/text.h"
#include <string.h>

static_assert(KITH_RECORD_HEAD + 38 + 1 + KITH_SCOPE_NAME_MAX + 1 + KITH_ZONE_MAX + 1 +
			       KITH_SCOPE_SERVICES_MAX + KITH_RECORD_SIG == KITH_VOUCHING_MAX,
	       "the fields at their longest fill it");

/* A pool has a further bit on the wire, because a plain ticket that may delegate stays malformed. */
enum { WIRE_POOL = KITH_VOUCH_POOL | 1 << 3 };

static bool is_valid(const struct kith_vouching *v)
{
	const uint8_t more = KITH_VOUCH_VOUCHES | KITH_VOUCH_REVOKES;

	return (v->flags & ~(more | KITH_VOUCH_TICKET)) == 0 &&
	       ((v->flags & KITH_VOUCH_TICKET) == 0 || (v->flags & KITH_VOUCH_REVOKES) == 0) &&
	       v->name[0] != '\0' && kith_globs_are_valid(v->name) &&
	       (v->zone[0] == '\0' || kith_name_is_valid(v->zone, KITH_ZONE_MAX)) &&
	       kith_globs_are_valid(v->services);
}

int kith_vouching_body_read(struct kith_bytes body, struct kith_vouching *v)
{
	struct kith_vouching got;
	struct kith_rd r;

	memset(&got, 0, sizeof(got));
	kith_rd_init(&r, body.p, body.len);
	kith_rd_copy(&r, got.key, sizeof(got.key));
	got.flags = kith_rd_u8(&r);
	if (got.flags == KITH_VOUCH_POOL)
		return KITH_EMALFORMED;
	if (got.flags == WIRE_POOL)
		got.flags = KITH_VOUCH_POOL;
	got.rights = kith_rd_u8(&r);
	got.hours = kith_rd_u16(&r);
	got.live_max = kith_rd_u16(&r);
	kith_rd_text8(&r, got.name, KITH_SCOPE_NAME_MAX);
	kith_rd_text8(&r, got.zone, KITH_ZONE_MAX);
	kith_rd_text8(&r, got.services, KITH_SCOPE_SERVICES_MAX);
	if (r.bad || kith_rd_left(&r) != 0 || !is_valid(&got))
		return KITH_EMALFORMED;
	got.until = v->until;
	*v = got;
	return 0;
}

static bool ends_within(const char *text, size_t size)
{
	return memchr(text, '\0', size) != NULL;
}

int kith_vouching_body_write(const struct kith_vouching *v, uint8_t *out, size_t *len)
{
	struct kith_wr w;

	if (!ends_within(v->name, sizeof(v->name)) || !ends_within(v->zone, sizeof(v->zone)) ||
	    !ends_within(v->services, sizeof(v->services)) || !is_valid(v))
		return KITH_EINVAL;
	kith_wr_init(&w, out, *len);
	kith_wr_bytes(&w, v->key, sizeof(v->key));
	kith_wr_u8(&w, v->flags == KITH_VOUCH_POOL ? WIRE_POOL : v->flags);
	kith_wr_u8(&w, v->rights);
	kith_wr_u16(&w, v->hours);
	kith_wr_u16(&w, v->live_max);
	kith_wr_text8(&w, v->name);
	kith_wr_text8(&w, v->zone);
	kith_wr_text8(&w, v->services);
	if (w.bad)
		return KITH_EINVAL;
	*len = kith_wr_len(&w);
	return 0;
}
