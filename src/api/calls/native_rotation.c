/* SPDX-License-Identifier: ISC */
/* The rows kith.rotation and kith.rotate, with which kith key rotate drives a rotation. */
#include "api/calls/native.h"
#include "base/cur.h"
#include "base/text.h"

#include <kith/rotation.h>
#include <string.h>

enum { NAMES_MAX = 100 };
enum group { CONFIRMED, WAITING, AHEAD, ABSENT, TOO_OLD, GROUP_COUNT };

/* A rotation would lock such a member out, and the floor must never split a cluster. An old member
 * that has failed counts too, because it may return. */
static enum group group_of(const struct kith_node *node, const struct kith_member *m,
			   uint64_t number)
{
	const uint64_t confirmed = kith_node_rotation_confirmed(node, &m->mid);

	if (m->proto_max < KITH_PROTOCOL_ROTATION && m->status != KITH_STATUS_LEFT)
		return TOO_OLD;
	if (confirmed == number)
		return CONFIRMED;
	if (m->status != KITH_STATUS_ALIVE && m->status != KITH_STATUS_SUSPECT)
		return ABSENT;
	return confirmed > number ? AHEAD : WAITING;
}

static void write_group(struct kith_request *r, enum group group, uint64_t number)
{
	static const char *const keys[GROUP_COUNT] = {"confirmed", "waiting", "ahead", "absent",
						      "too_old"};
	struct kith_member m;
	uint32_t count = 0;

	kith_write_key_map(&r->w, keys[group]);
	kith_write_key_array(&r->w, "names");
	for (uint32_t cursor = 0; kith_node_members(r->s->host.node, &cursor, &m);)
		if (group_of(r->s->host.node, &m, number) == group && count++ < NAMES_MAX)
			kith_write_text(&r->w, m.name);
	kith_write_end(&r->w);
	kith_write_key_u64(&r->w, "count", count);
	kith_write_end(&r->w);
}

void kith_native_rotation(struct kith_request *r)
{
	char hex[2 * KITH_ROTATION_STATE_MAX + 1];
	struct kith_key_rotation rotation;
	struct kith_revoked revoked;
	uint32_t revocations = 0; /* a checksum, so that an expiry cannot hide a new one */
	struct kith_view view;

	kith_node_view(r->s->host.node, &view);
	kith_node_rotation(r->s->host.node, &rotation);
	kith_hex_write(rotation.announcement.p, rotation.announcement.len, hex);
	for (uint32_t cursor = 0; kith_node_revocations(r->s->host.node, &cursor, &revoked);)
		revocations += kith_get_u32(revoked.target.b) + revoked.until;
	kith_reply_ok(r);
	kith_write_key_text(&r->w, "announcement", hex);
	kith_write_key_u64(&r->w, "number", rotation.number);
	kith_write_key_u64(&r->w, "revocations", revocations);
	kith_write_key_bool(&r->w, "may_be_cut_off", view.may_be_cut_off);
	for (enum group group = 0; group < GROUP_COUNT; group++)
		write_group(r, group, rotation.number);
	kith_reply_end(r);
}

static const char *reason_of(int error)
{
	switch (error) {
	case KITH_ECERT:
		return "only the first authority or its heir can rotate the cluster key";
	case KITH_EREPLAY:
		return "another rotation has overtaken this one";
	case KITH_EKEY:
		return "the announcement does not follow from this host's cluster keys";
	default:
		return kith_strerror(error);
	}
}

void kith_native_rotate(struct kith_request *r)
{
	struct kith_bytes announcement, key;
	int error = KITH_EMALFORMED;

	if (kith_value_bytes(kith_value_get(r->args, "announcement"), &announcement) &&
	    kith_value_bytes(kith_value_get(r->args, "key"), &key) && key.len == KITH_KEY_LEN)
		error = kith_node_rotation_announce(r->s->host.node, r->t.now, announcement, key.p);
	if (error != 0)
		kith_reply_refuse(r, KITH_CALL_REFUSED, reason_of(error),
				  "run kith key rotate with the current file of that authority");
	else
		kith_native_rotation(r);
}
