/* SPDX-License-Identifier: ISC */
/* What authorities sign elsewhere enters the cluster here; and who they are. */
#include "api/calls/native.h"
#include "base/crc.h"
#include "base/text.h"

#include <kith/broadcast.h>
#include <string.h>

/* --- kith.revoke, kith.vouch ----------------------------------------------------------------- */

/* The bytes that an argument has in hex; their number, or 0 if it is none or longer. */
static size_t read_hex(struct kith_request *r, const char *argument, uint8_t *out, size_t room)
{
	char hex[2 * KITH_VOUCHING_MAX + 1] = "";
	struct kith_bytes text;

	if (!kith_value_text(kith_value_get(r->args, argument), &text) || text.len > 2 * room ||
	    text.len % 2 != 0)
		return 0;
	memcpy(hex, text.p, text.len);
	return kith_hex_read(hex, out, text.len / 2) == 0 ? text.len / 2 : 0;
}

/* Passes a record of an authority to the node, which also succeeds if it has that record already.
 */
static int submit(struct kith_request *r,
		  int (*call)(struct kith_node *, kith_us, struct kith_bytes),
		  struct kith_bytes record)
{
	struct kith_stats before, after;
	int rc;

	kith_node_stats(r->s->host.node, &before);
	rc = call(r->s->host.node, r->t.now, record);
	kith_node_stats(r->s->host.node, &after);
	r->is_unchanged = after.drops.record_old != before.drops.record_old;
	return rc;
}

struct revoked {
	struct kith_mid mid;
	char name[KITH_NAME_MAX + 1];
};

static void answer_revoked(struct kith_request *r)
{
	const struct revoked *v = r->wait.data;

	kith_reply_ok(r);
	kith_write_key_map(&r->w, "revoked");
	kith_write_key_id(&r->w, "id", &v->mid);
	if (v->name[0] != '\0')
		kith_write_key_text(&r->w, "name", v->name);
	else
		kith_write_key_null(&r->w, "name");
	kith_write_end(&r->w);
	kith_reply_end(r);
}

void kith_native_revoke(struct kith_request *r)
{
	uint8_t bytes[KITH_RETIREMENT_SIZE];
	const size_t len = read_hex(r, "revocation", bytes, sizeof(bytes));
	struct revoked *v = kith_wait_data(r, sizeof(*v));
	struct kith_member m;
	int rc;

	if (v == NULL)
		return;
	rc = kith_revocation_read(bytes, len, &v->mid);
	if (rc == 0) {
		if (kith_node_member(r->s->host.node, &v->mid, &m) == 0)
			memcpy(v->name, m.name, strlen(m.name) + 1); /* the node's, which forgets it */
		rc = submit(r, kith_node_revoke, (struct kith_bytes){bytes, len});
	}
	if (rc != 0)
		kith_reply_refuse(r, KITH_CALL_REFUSED, kith_strerror(rc),
				  "run kith revoke NODE with the file of the authority that admitted the "
				  "member");
	else
		kith_wait_for_disk(r, KITH_RPC_KEEP_MEMBERS, answer_revoked);
}

static void answer_vouched(struct kith_request *r)
{
	kith_reply_ok(r);
	kith_write_key_bool(&r->w, "vouched", true);
	kith_reply_end(r);
}

void kith_native_vouch(struct kith_request *r)
{
	uint8_t bytes[KITH_VOUCHING_MAX];
	const size_t len = read_hex(r, "vouching", bytes, sizeof(bytes));
	int rc = submit(r, kith_node_vouch, (struct kith_bytes){bytes, len});

	if (rc != 0)
		kith_reply_refuse(r, KITH_CALL_REFUSED, kith_strerror(rc),
				  rc == KITH_EFULL ? "wait for an entry to expire: kith authority list shows the dates"
						   : "kith authority list shows the authorities that may delegate");
	else
		kith_wait_for_disk(r, KITH_RPC_KEEP_MEMBERS, answer_vouched);
}

/* --- kith.authorities ------------------------------------------------------------------------ */

static void write_id(struct kith_writer *w, const char *key, const uint8_t id[16], bool is_there)
{
	struct kith_mid mid;

	memcpy(mid.b, id, sizeof(mid.b));
	if (is_there)
		kith_write_key_id(w, key, &mid);
	else
		kith_write_key_null(w, key);
}

static void write_scope(struct kith_writer *w, const struct kith_authority *a)
{
	char hex[2 * KITH_VOUCHING_MAX + 1];

	kith_write_key_text(w, "names", a->scope.name);
	kith_write_key_text(w, "zone", a->scope.zone);
	kith_write_key_text(w, "services", a->scope.services);
	if (a->scope.live_max > 0)
		kith_write_key_u64(w, "live_max", a->scope.live_max);
	else
		kith_write_key_null(w, "live_max");
	kith_write_key_unix(w, "until", a->scope.until);
	kith_hex_write(a->vouching.p, a->vouching.len, hex);
	kith_write_key_text(w, "vouching", hex);
}

static void write_authority(struct kith_writer *w, const struct kith_authority *a)
{
	static const uint8_t nobody[16];
	const bool is_ticket = (a->scope.flags & KITH_VOUCH_TICKET) != 0;
	char key[KITH_KEY_TEXT_LEN + 1];

	kith_key_write(a->scope.key, key);
	kith_write_map(w);
	write_id(w, "id", a->id, true);
	kith_write_key_text(w, "key", key);
	write_id(w, "by", a->voucher, !a->is_configured);
	kith_write_key_text(w, "kind", a->is_configured ? "configured"
				       : a->scope.flags == KITH_VOUCH_POOL ? "pool" : is_ticket ? "ticket"
				       : a->scope.flags == 0 ? "renewer" : "authority");
	kith_write_key_bool(w, "vouches", (a->scope.flags & KITH_VOUCH_VOUCHES) != 0);
	kith_write_key_bool(w, "revokes", (a->scope.flags & KITH_VOUCH_REVOKES) != 0);
	kith_write_key_bool(w, "retired", a->is_retired);
	write_id(w, "heir", a->heir, memcmp(a->heir, nobody, sizeof(nobody)) != 0);
	kith_write_key_u64(w, "members", a->members);
	if (!a->is_configured)
		write_scope(w, a);
	kith_write_end(w);
}

static void write_revocations(struct kith_request *r)
{
	struct kith_revoked revoked;
	uint8_t by[16] = {0};
	uint32_t cursor = 0;

	kith_write_key_array(&r->w, "revocations");
	while (read_hex(r, "by", by, sizeof(by)) == sizeof(by) &&
	       kith_node_revocations(r->s->host.node, &cursor, &revoked)) {
		if (memcmp(revoked.by, by, sizeof(by)) != 0)
			continue;
		kith_write_map(&r->w);
		kith_write_key_id(&r->w, "id", &revoked.target);
		kith_write_key_u64(&r->w, "until_s", revoked.until);
		kith_write_end(&r->w);
	}
	kith_write_end(&r->w);
}

static void write_cluster_keys(struct kith_request *r)
{
	uint8_t ids[KITH_CLUSTER_KEYS_MAX][KITH_KEY_ID_LEN];
	const size_t count = kith_node_key_ids(r->s->host.node, ids);
	char hex[2 * KITH_KEY_ID_LEN + 1];

	kith_write_key_array(&r->w, "cluster_keys");
	for (size_t i = 0; i < count; i++) {
		kith_hex_write(ids[i], KITH_KEY_ID_LEN, hex);
		kith_write_text(&r->w, hex);
	}
	kith_write_end(&r->w);
}

void kith_native_authorities(struct kith_request *r)
{
	struct kith_authority a;
	uint32_t cursor = 0;

	kith_reply_ok(r);
	kith_write_key_array(&r->w, "authorities");
	while (kith_node_authorities(r->s->host.node, &cursor, &a))
		write_authority(&r->w, &a);
	kith_write_end(&r->w);
	write_revocations(r);
	write_cluster_keys(r);
	kith_reply_end(r);
}
