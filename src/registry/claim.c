/* SPDX-License-Identifier: ISC */
#include "registry/claim.h"
#include "base/bytes.h"
#include "base/time.h"
#include "directory/claims.h"
#include "directory/grade.h"
#include "directory/meta.h"
#include "registry/offers_in.h"
#include "registry/overrides.h"

#include <string.h>

#define PING_US (2 * KITH_SECOND) /* kith_node_ping() has ended by then */
#define POLL_US (100 * KITH_MS)	  /* no event reports a packet, or the end of the wait for a view */

static enum kith_role_answer answer_of(const struct kith_offers *o, const struct kith_definition *d,
				       const struct kith_check *check)
{
	const struct kith_override *override = kith_override_of(o, d->id);
	/* An instance that the operator keeps out of the role must not take it from another. */
	const bool is_barred =
		override != NULL && kith_override_removes_tag(override, kith_bytes_of(check->tag));
	const struct kith_checked *c;

	for (uint32_t i = 0; (c = kith_checks_of(o->checks, d->id, i)) != NULL; i++)
		if (strcmp(c->check.id, check->id) == 0)
			return c->health == KITH_SERVICE_PASSING && !is_barred ? KITH_ANSWER_YES
			       : c->is_denied				       ? KITH_ANSWER_NO
									       : KITH_ANSWER_NONE;
	return KITH_ANSWER_NONE;
}

/* --- the other instances --- */

static bool has_tag(const struct kith_service *s, struct kith_bytes wanted)
{
	struct kith_bytes tag;

	for (size_t at = 0; kith_text_next(s->tags, &at, &tag);)
		if (kith_fold_compare(tag, wanted) == 0)
			return true;
	return false;
}

/* While a claim is undecided, a host that has been heard since its start did not cause it. One lost
 * probe proves too little, so a doubted host must also have missed the ping of that start. */
static bool is_host_down(const struct kith_offers *o, kith_us now, const struct kith_own_claim *own,
			 const struct kith_offer *rival)
{
	const bool is_gone = kith_offer_reason(rival) <= KITH_REASON_UNCONFIRMED;
	const kith_us since = own->undecided_since;
	struct kith_member m;

	if (rival->member->status == KITH_STATUS_RESTARTING && rival->member->shutdown)
		return true;
	if (since == 0 || kith_node_member(o->node, &rival->service.owner, &m) != 0)
		return is_gone;
	return (m.heard == KITH_NEVER || m.heard <= since) &&
	       (is_gone ||
		(now >= since + PING_US && (m.silent || m.status == KITH_STATUS_SUSPECT)));
}

static struct kith_claim_ref rival_of(const struct kith_offer *o, uint64_t term)
{
	struct kith_claim_ref r = {.owner = o->service.owner, .term = term};

	memcpy(r.key, o->service.key, sizeof(r.key));
	return r;
}

/* Returns whether `rival` is an instance of this host that an application has registered. */
static bool is_of_app(const struct kith_offers *o, const struct kith_service *rival)
{
	char id[KITH_SERVICE_ID_MAX + 1] = "";
	const struct kith_definition *d;

	if (!rival->self)
		return false;
	memcpy(id, rival->id.p, rival->id.len);
	d = kith_offers_get(o, id);
	return d != NULL && d->owner.is_app;
}

static struct kith_rivals find_rivals(const struct kith_offers *o, kith_us now,
				      const struct kith_definition *offer, struct kith_bytes tag)
{
	const struct kith_offer_range all =
		kith_directory_offers(o->claims.view, kith_bytes_of(offer->name));
	const struct kith_own_claim *own = &offer->claim;
	struct kith_service self = {.id = kith_bytes_of(offer->id)};
	struct kith_rivals r = {};
	struct kith_member m;

	kith_node_self(o->node, &m);
	self.owner = m.mid;
	for (uint32_t i = 0; i < all.count; i++) {
		const struct kith_offer *each = kith_range_offer(&all, i);
		const struct kith_service *s = &each->service;
		struct kith_role_claim c;
		const bool lacks_claim =
			!kith_claim_of(s, &c) || kith_fold_compare(c.tag, tag) != 0;

		if (lacks_claim) /* as on a host of 2.1.0, its tag stands for a claim without a term */
			c = (struct kith_role_claim){.flags = has_tag(s, tag) ? KITH_CLAIM_ACTIVE
									      : KITH_CLAIM_ENDED};
		r.highest_term = c.term > r.highest_term ? c.term : r.highest_term;
		if ((s->self && kith_bytes_equal(s->id, self.id)) ||
		    (!offer->owner.is_app && is_of_app(o, s)))
			continue;
		if ((c.flags & KITH_CLAIM_ENDED) != 0) {
			r.has_successor_ended |=
				c.term >= own->successor.term &&
				memcmp(&s->owner, &own->successor.owner, sizeof(s->owner)) == 0 &&
				memcmp(s->key, own->successor.key, sizeof(s->key)) == 0;
			continue;
		}
		r.has_promoted |= (c.flags & KITH_CLAIM_PROMOTION) != 0;
		if ((c.flags & KITH_CLAIM_PROMOTION) != 0 && c.term > r.promotion.term &&
		    kith_claim_order(c.term, s, own->term, &self) > 0)
			r.promotion = rival_of(each, c.term);
		r.has_defeated |= (c.flags & KITH_CLAIM_SUPERSEDED) != 0;
		if (each->route.is_superseded && !lacks_claim)
			continue;
		r.standing++;
		r.has_outlived |= c.outlived_term >= own->term;
		if ((c.flags & KITH_CLAIM_ACTIVE) == 0 || s->health == KITH_SERVICE_CRITICAL ||
		    is_host_down(o, now, own, each))
			continue;
		r.working++;
		if (c.term > r.holder.term)
			r.holder = rival_of(each, c.term);
	}
	return r;
}

/* An application must not take the role from root's instance on the same host. */
static bool may_supersede(const struct kith_offers *o, const struct kith_definition *offer)
{
	for (uint32_t i = 0; offer->owner.is_app && i < o->count; i++)
		if (!o->all[i]->owner.is_app && kith_fold_compare(kith_bytes_of(o->all[i]->name),
								  kith_bytes_of(offer->name)) == 0)
			return false;
	return true;
}

static struct kith_claim_facts gather(const struct kith_offers *o, kith_us now,
				      const struct kith_definition *offer,
				      const struct kith_check *check, struct kith_rivals *rivals)
{
	struct kith_verdict verdict;

	if (o->claims.view != NULL)
		*rivals = find_rivals(o, now, offer, kith_bytes_of(check->tag));
	return (struct kith_claim_facts){
		.check = check,
		.answer = answer_of(o, offer, check),
		.is_declared = kith_role_is_declared(offer),
		.is_critical = kith_checks_verdict(o->checks, offer->id, &verdict) &&
			       verdict.health == KITH_SERVICE_CRITICAL,
		.may_supersede = may_supersede(o, offer),
		.rivals = o->claims.view != NULL ? rivals : NULL,
		.now = now,
		.unix_ms = o->claims.unix_ms};
}

/* --- following --- */

static bool is_stored_alike(const struct kith_own_claim *a, const struct kith_own_claim *b)
{
	return strcmp(a->tag, b->tag) == 0 && a->term == b->term &&
	       a->outlived_term == b->outlived_term && a->is_promotion == b->is_promotion &&
	       a->is_superseded == b->is_superseded && a->has_ended == b->has_ended &&
	       memcmp(&a->successor, &b->successor, sizeof(a->successor)) == 0;
}

/* A newer claim waits to learn whether this holder had failed. Only a new run of the check shows that it
 * had not, so that a later restart does not look like the cause of that claim. */
static void answer_newcomer(struct kith_offers *o, kith_us now, struct kith_definition *offer,
			    const struct kith_check *check)
{
	struct kith_own_claim *own = &offer->claim;

	if (own->newcomer_term <= own->outlived_term || own->answer != KITH_ANSWER_YES)
		return;
	if (kith_checks_refresh(o->checks, now, check->id, own->newcomer_since))
		own->outlived_term = own->newcomer_term;
	else
		o->claims.due_at = kith_us_min(o->claims.due_at, now + POLL_US);
}

/* Among many holders without a promotion, only an instance's own check can change its claim. */
static bool is_crowd(const struct kith_own_claim *own, const struct kith_rivals *rivals)
{
	return rivals->standing > 2 && !rivals->has_promoted && !rivals->has_defeated &&
	       !own->is_promotion && !own->is_superseded;
}

static bool is_in_crowd(const struct kith_definition *crowd, const struct kith_definition *offer)
{
	const struct kith_own_claim *own = &offer->claim;

	const bool is_settled =
		own->answer == KITH_ANSWER_NO
			? !own->is_holder_down
			: own->is_granted && own->undecided_since == 0 && kith_own_claim_lasts(own);

	return crowd != NULL && is_settled && strcmp(crowd->name, offer->name) == 0 &&
	       strcmp(kith_claim_check(crowd)->tag, kith_claim_check(offer)->tag) == 0;
}

/* *crowd is an instance for which is_crowd() has held in this tick, or NULL. */
static void follow(struct kith_offers *o, kith_us now, struct kith_definition *offer,
		   const struct kith_definition **crowd)
{
	const struct kith_check *check = kith_claim_check(offer);
	struct kith_own_claim *own = &offer->claim;
	const struct kith_own_claim before = *own;
	struct kith_claim_facts facts;
	struct kith_rivals rivals = {};
	uint64_t index = 0, token;

	if (own->tag[0] != '\0' &&
	    (check == NULL || !kith_check_decides(check, kith_bytes_of(own->tag))))
		*own = (struct kith_own_claim){};
	if (check != NULL && o->claims.view != NULL)
		index = 1 + kith_directory_offers(o->claims.view, kith_bytes_of(offer->name)).index;
	if (index != 0 && is_in_crowd(*crowd, offer))
		own->seen_index = index;
	if (check != NULL && (index == 0 || index != own->seen_index || own->undecided_since != 0 ||
			      answer_of(o, offer, check) != own->answer)) {
		facts = gather(o, now, offer, check, &rivals);
		kith_own_claim_follow(own, &facts);
		own->seen_index = index;
		*crowd = is_crowd(own, &rivals) ? offer : *crowd;
	}
	if (check != NULL)
		answer_newcomer(o, now, offer, check);
	/* Only a no ends the defeat, and the server may have the role again before the next check. */
	if (check != NULL && own->is_superseded && !before.is_superseded)
		(void)kith_checks_refresh(o->checks, now, check->id, now);
	/* An answer to this ping shows that the holder's host has outlived the change of the role. */
	if (own->undecided_since != 0 && before.undecided_since == 0)
		(void)kith_node_ping(o->node, now, &rivals.holder.owner, &token);
	if (own->undecided_since != 0 || (own->answer == KITH_ANSWER_YES && index == 0))
		o->claims.due_at = kith_us_min(o->claims.due_at, now + POLL_US);
	o->revision += !is_stored_alike(own, &before);
	if ((!is_stored_alike(own, &before) || own->answer != before.answer ||
	     own->is_granted != before.is_granted) &&
	    kith_offers_tell(o, now, offer) == KITH_ENOMEM)
		kith_offers_review_by(o, now + KITH_SECOND);
}

void kith_claims_set_view(struct kith_offers *o, const struct kith_directory *d, int64_t unix_ms)
{
	o->claims.view = d;
	o->claims.unix_ms = unix_ms;
}

void kith_claims_tick(struct kith_offers *o, kith_us now)
{
	/* Both counters only rise, so their sum changes whenever either does. */
	const uint64_t revision = kith_checks_revision(o->checks) + o->edits;
	const uint64_t index = o->claims.view != NULL ? 1 + o->claims.view->last.services : 0;

	const struct kith_definition *crowd = NULL;

	if (revision == o->claims.revision && index == o->claims.index && now < o->claims.due_at)
		return;
	o->claims.revision = revision;
	o->claims.index = index;
	o->claims.due_at = KITH_NEVER;
	for (uint32_t i = 0; i < o->count; i++)
		if (o->all[i]->claim.tag[0] != '\0' || kith_claim_check(o->all[i]) != NULL)
			follow(o, now, o->all[i], &crowd);
}

int kith_claim_promote(struct kith_offers *o, kith_us now, const char *id)
{
	struct kith_definition *offer = kith_offers_get(o, id);
	const struct kith_check *check = offer != NULL ? kith_claim_check(offer) : NULL;
	struct kith_claim_facts facts;
	struct kith_rivals rivals;

	if (check == NULL)
		return offer == NULL ? KITH_ENOTFOUND : KITH_EINVAL;
	facts = gather(o, now, offer, check, &rivals);
	if (facts.rivals == NULL)
		return KITH_EREFUSED;
	if (facts.answer != KITH_ANSWER_YES)
		return KITH_ESTATE;
	follow(o, now, offer, &(const struct kith_definition *){});
	kith_own_claim_promote(&offer->claim, &facts);
	o->revision++;
	o->edits++;
	return kith_offers_tell(o, now, offer);
}

/* --- the record and the file --- */

bool kith_claim_withholds(const struct kith_definition *offer, struct kith_bytes tag)
{
	const struct kith_check *check = kith_claim_check(offer);

	return check != NULL && kith_check_decides(check, tag) && !offer->claim.is_granted;
}

bool kith_claim_text(const struct kith_definition *offer, char out[KITH_CLAIM_TEXT_SIZE])
{
	const struct kith_own_claim *own = &offer->claim;
	const bool is_active = own->answer == KITH_ANSWER_YES && !own->has_ended;
	const unsigned flags = (own->is_promotion ? KITH_CLAIM_PROMOTION : 0) |
			       (own->is_superseded ? KITH_CLAIM_SUPERSEDED : 0) |
			       (is_active ? KITH_CLAIM_ACTIVE : 0) |
			       (own->has_ended ? KITH_CLAIM_ENDED : 0) |
			       (own->is_unused ? KITH_CLAIM_UNUSED : 0);

	kith_claim_print((struct kith_role_claim){kith_bytes_of(own->tag), own->term, flags,
						  own->outlived_term},
			 out, KITH_CLAIM_TEXT_SIZE);
	return own->tag[0] != '\0';
}

void kith_claim_write(const struct kith_definition *offer, struct kith_writer *w)
{
	const struct kith_claim_ref *successor = &offer->claim.successor;
	char text[KITH_CLAIM_TEXT_SIZE];

	if (!kith_claim_text(offer, text))
		return;
	kith_write_key_text(w, "claim", text);
	if (!offer->claim.is_superseded)
		return;
	kith_write_key_map(w, "successor");
	kith_write_key(w, "owner");
	kith_write_bytes(w, successor->owner.b, sizeof(successor->owner.b));
	kith_write_key(w, "key");
	kith_write_bytes(w, successor->key, sizeof(successor->key));
	kith_write_key_u64(w, "term", successor->term);
	kith_write_end(w);
}

static void read_bytes(struct kith_value map, const char *key, uint8_t *out, size_t len)
{
	struct kith_bytes bytes;

	if (kith_value_bytes(kith_value_get(map, key), &bytes) && bytes.len == len)
		memcpy(out, bytes.p, len);
}

/* A result from just before a restart of kithd still grants the tag, so that no answer lacks it. */
bool kith_claim_restore(const struct kith_offers *o, struct kith_definition *offer,
			struct kith_value entry)
{
	const struct kith_value successor = kith_value_get(entry, "successor");
	const struct kith_check *check = kith_claim_check(offer);
	struct kith_own_claim *own = &offer->claim;
	struct kith_bytes text;
	struct kith_role_claim c;

	if (check == NULL)
		return false;
	*own = (struct kith_own_claim){.answer = answer_of(o, offer, check)};
	if (kith_value_text(kith_value_get(entry, "claim"), &text) && kith_claim_parse(text, &c) &&
	    kith_check_decides(check, c.tag)) {
		memcpy(own->tag, check->tag, sizeof(own->tag));
		own->term = c.term;
		own->outlived_term = c.outlived_term;
		own->is_promotion = (c.flags & KITH_CLAIM_PROMOTION) != 0;
		own->is_superseded = (c.flags & KITH_CLAIM_SUPERSEDED) != 0;
		own->has_ended = (c.flags & KITH_CLAIM_ENDED) != 0;
		own->is_unused = (c.flags & KITH_CLAIM_UNUSED) != 0;
		read_bytes(successor, "owner", own->successor.owner.b,
			   sizeof(own->successor.owner.b));
		read_bytes(successor, "key", own->successor.key, sizeof(own->successor.key));
		(void)kith_value_u64(kith_value_get(successor, "term"), &own->successor.term);
	}
	own->is_granted = own->answer == KITH_ANSWER_YES && !own->is_superseded;
	return true;
}
