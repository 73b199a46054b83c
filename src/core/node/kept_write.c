/* SPDX-License-Identifier: ISC */
/* Writes the entries of the snapshot; kept.c restores them. */
#include "core/node/kept_format.h"

#include "base/check.h"
#include "base/cur.h"
#include "core/local/addresses.h"
#include "core/node/leave.h"
#include "core/services/manifest.h"
#include "core/trust/trust.h"

/* A time of the monotonic clock as unix seconds; 0: never. */
static uint32_t unix_s(const struct kith_node *n, kith_us at)
{
	const int64_t s =
		at == KITH_NEVER ? 0 : (kith_now_unix_ms(n) - (n->now - at) / KITH_MS) / 1000;

	return s < 0 ? 0 : s > UINT32_MAX ? UINT32_MAX : (uint32_t)s;
}

/* The members tell such a node nothing, so its next start must not give these frozen answers. */
static bool is_self_out(const struct kith_node *n)
{
	return n->expulsions->is_self_out || kith_trust_is_over(n, &n->own->certificate->c);
}

static void write_head(struct kith_node *n, struct kith_wr *w, enum kind kind,
		       const struct kith_mid *mid, enum kith_status status, uint8_t flags,
		       kith_us since)
{
	const bool is_out = is_self_out(n);

	if (!is_out && !n->kept->lacks_services && n->partners->ready == KITH_READY_YES)
		flags |= FLAG_READY;
	else if (is_out || n->kept->lacks_services || !n->partners->is_informed)
		flags |= FLAG_UNINFORMED;
	if (kith_mesh_self_was_hub(n))
		flags |= FLAG_HUB;
	n->kept->is_marked_out = is_out;
	n->kept->marked = kith_now_unix_s(n);
	kith_wr_init(w, n->kept->entry, sizeof(n->kept->entry));
	kith_wr_u8(w, VERSION);
	kith_wr_u8(w, (uint8_t)kind);
	kith_wr_u8(w, (uint8_t)status);
	kith_wr_u8(w, flags);
	kith_wr_u32(w, n->kept->marked);
	kith_wr_u32(w, unix_s(n, n->probes->answered));
	kith_wr_u32(w, unix_s(n, since));
	kith_wr_bytes(w, mid->b, sizeof(mid->b));
}

static int finish(struct kith_node *n, struct kith_wr *w, struct kith_bytes *entry)
{
	uint8_t mac[KITH_KEPT_MAC];

	make_mac(n, n->kept->entry, kith_wr_len(w), mac);
	kith_wr_bytes(w, mac, sizeof(mac));
	KITH_ASSERT(!w->bad);
	*entry = (struct kith_bytes){n->kept->entry, kith_wr_len(w)};
	return 1;
}

static int member_entry(struct kith_node *n, struct kith_peer *p, struct kith_bytes *entry)
{
	static const uint8_t path_flags[] = {
		[KITH_KEPT_PATH_FORMER] = FLAG_REACHED,
		[KITH_KEPT_PATH_FIRST] = FLAG_REACHED | FLAG_PATH_OPEN,
		[KITH_KEPT_PATH_LATER] = FLAG_REACHED | FLAG_PATH_OPEN | FLAG_LATER_ADDRESS};
	const struct kith_bytes certificate = p->certificate->fact.raw;
	const struct kith_bytes record = p->record->fact.raw;
	const bool is_unreported = kith_evidence_is_unreported(p);
	uint8_t flags = is_unreported || p->is_unconfirmed ? FLAG_UNCONFIRMED : 0;
	struct kith_wr w;

	p->is_kept = true;
	flags |= path_flags[kith_mesh_kept_path(n, p)];
	if ((p->record->body.profile & KITH_MEMBER_BEHIND_NAT) != 0 &&
	    !kith_marked_is_behind_nat(n, p))
		flags |= FLAG_REACHED;
	if (p->status == KITH_STATUS_RESTARTING) {
		p->ledger->is_kept_silent = kith_peer_is_silent(p);
		flags |= p->ledger->is_kept_silent ? FLAG_SILENT : 0;
	}
	/* What we concluded alone is no more than a suspicion to our next life. */
	write_head(n, &w, MEMBER, &p->record->mid, is_unreported ? KITH_STATUS_SUSPECT : p->status,
		   flags, p->is_unconfirmed ? p->ledger->gone_at : p->since);
	kith_wr_u16(&w, (uint16_t)certificate.len);
	kith_wr_bytes(&w, certificate.p, certificate.len);
	kith_wr_bytes(&w, record.p, record.len);
	return finish(n, &w, entry);
}

static int tomb_entry(struct kith_node *n, struct kith_tomb *t, struct kith_bytes *entry)
{
	struct kith_wr w;

	t->is_kept = true;
	write_head(n, &w, TOMB, &t->mid, KITH_STATUS_LEFT,
		   t->failed_digest != 0 && kith_mesh_is_partial(n) ? FLAG_VERDICT : 0, KITH_NEVER);
	kith_wr_u32(&w, t->epoch);
	kith_wr_u32(&w, t->seq);
	kith_wr_u32(&w, t->until);
	kith_wr_u64(&w, t->leaf);
	kith_wr_u32(&w, t->counts ? unix_s(n, t->counts_until) : 0);
	return finish(n, &w, entry);
}

static int service_entry(struct kith_node *n, const struct kith_peer *owner,
			 struct kith_service_entry *o, struct kith_bytes *entry)
{
	const struct kith_bytes record = o->record->fact.raw;
	struct kith_wr w;

	o->is_kept = true;
	write_head(n, &w, o->is_former ? FORMER : SERVICE, &o->record->mid, KITH_STATUS_ALIVE, 0,
		   o->is_former ? o->changed : KITH_NEVER);
	if (o->is_former)
		kith_wr_u32(&w, owner->record->epoch);
	kith_wr_bytes(&w, record.p, record.len);
	return finish(n, &w, entry);
}

static int word_entry(struct kith_node *n, struct kith_authority_record *word,
		      struct kith_bytes *entry)
{
	const struct kith_bytes record = word->record->raw;
	struct kith_wr w;

	word->is_kept = true;
	write_head(n, &w, WORD, &word->key.target, KITH_STATUS_LEFT, 0, KITH_NEVER);
	kith_wr_bytes(&w, record.p, record.len);
	return finish(n, &w, entry);
}

static void write_row(struct kith_wr *w, const struct kith_addr *addr, uint8_t flags,
		      uint32_t number)
{
	kith_wr_u8(w, addr->family);
	kith_wr_bytes(w, addr->ip, sizeof(addr->ip));
	kith_wr_u16(w, addr->port);
	kith_wr_u8(w, flags);
	kith_wr_u32(w, number);
}

static int mark_entry(struct kith_node *n, struct kith_bytes *entry)
{
	const struct kith_nat_result nat = kith_addresses_kept_result(n);
	struct kith_wr w;

	n->kept->marked_answer_at = n->probes->answered;
	write_head(n, &w, MARK, &n->own->secrets->identity.mid, KITH_STATUS_ALIVE, 0,
		   n->probes->answered_on_port);
	for (uint32_t i = 0; i < n->lost->count; i++) {
		const struct kith_lost_addr *lost = &n->lost->table[i];

		write_row(&w, &lost->addr, lost->has_stopped,
			  (uint32_t)(kith_us_elapsed(lost->since, n->now) / KITH_SECOND));
	}
	if (nat.inner_digest != 0)
		write_row(&w, &nat.outer,
			  (uint8_t)(ROW_NAT | (nat.is_alone ? ROW_ALONE : 0) |
				    (nat.is_marked ? ROW_MARKED : 0) |
				    (nat.is_settled ? ROW_SETTLED : 0) |
				    (nat.has_other_family ? ROW_OTHER_FAMILY : 0) |
				    (nat.has_returned ? ROW_RETURNED : 0)),
			  nat.inner_digest);
	n->lost->is_changed = false;
	return finish(n, &w, entry);
}

static struct kith_service_entry *unkept_offer(const struct kith_node *n, const struct kith_peer *p)
{
	const struct kith_service_entries *os = kith_catalogue_of(n, p);
	uint32_t i;

	for (i = 0; os != NULL && i < os->count; i++)
		if (!os->table[i].is_kept && !os->table[i].is_unchecked)
			return &os->table[i];
	return NULL;
}

/* Other entries lack the time of the last answer on this port, so a save after any answer needs a mark. */
static bool is_mark_due(const struct kith_node *n)
{
	const struct kith_probes *ps = n->probes;

	return n->kept->marked != kith_now_unix_s(n) || n->lost->is_changed ||
	       n->kept->is_marked_out != is_self_out(n) ||
	       (ps->answered_on_port != KITH_NEVER && ps->answered != n->kept->marked_answer_at);
}

int kith_node_keep(struct kith_node *n, struct kith_bytes *entry)
{
	struct kith_kept *k = n->kept;
	const uint32_t slots = kith_slab_end(&n->peers->table), tombs = slots + n->tombs->count;
	const uint32_t all = tombs + n->words->count;

	k->lacks_services |= n->catalogue->is_checking;
	if (n->leave->is_done) /* nobody waits for answers any more, and the next start may be alone */
		kith_manifest_check(n, UINT32_MAX);
	if (k->was_checking && !n->catalogue->is_checking)
		k->at = 0;
	k->was_checking = n->catalogue->is_checking;
	for (; k->at < slots; k->at++) {
		struct kith_peer *p = kith_peer_at(n, k->at);
		struct kith_service_entry *o;

		if (p == NULL || p->is_self)
			continue;
		/* Given back in the other direction: whose they are comes first. */
		o = unkept_offer(n, p);
		if (o != NULL)
			return service_entry(n, p, o, entry);
		if (!p->is_kept || (p->status == KITH_STATUS_RESTARTING &&
				    p->ledger->is_kept_silent != kith_peer_is_silent(p)))
			return member_entry(n, p, entry);
	}
	for (; k->at < tombs; k->at++)
		if (!n->tombs->table[k->at - slots].is_kept)
			return tomb_entry(n, &n->tombs->table[k->at - slots], entry);
	for (; k->at < all; k->at++)
		if (!n->words->table[k->at - tombs].is_kept)
			return word_entry(n, &n->words->table[k->at - tombs], entry);
	k->at = 0;
	if (k->lacks_services != k->was_checking) /* not earlier, because a write can be torn */
		k->marked = 0;
	k->lacks_services = k->was_checking;
	return is_mark_due(n) ? mark_entry(n, entry) : 0;
}

void kith_node_keep_all(struct kith_node *n)
{
	uint32_t i, k;

	n->kept->at = n->kept->marked = 0;
	n->kept->marked_answer_at = KITH_NEVER;
	n->lost->is_changed = n->lost->count > 0;
	for (i = 0; i < n->peers->count; i++) {
		struct kith_peer *p = kith_ring_at(n, i);
		const struct kith_service_entries *os = kith_catalogue_of(n, p);

		p->is_kept = false;
		for (k = 0; os != NULL && k < os->count; k++)
			os->table[k].is_kept = false;
	}
	for (i = 0; i < n->tombs->count; i++)
		n->tombs->table[i].is_kept = false;
	for (i = 0; i < n->words->count; i++)
		n->words->table[i].is_kept = false;
}
