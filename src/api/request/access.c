/* SPDX-License-Identifier: ISC */
#include "api/request/access.h"
#include "base/text.h"
#include "api/request/reply.h"
#include "registry/owner.h"

static const kith_us all_gap = KITH_SECOND / KITH_APP_CHANGES_RATE;
static const kith_us user_gap = KITH_SECOND / KITH_APP_USER_CHANGES_RATE;

bool kith_access_admit(struct kith_request *r)
{
	static const char *const has[] = {[KITH_ACCESS_APP] =
						  "may only read, and manage its own services",
					  [KITH_ACCESS_READ] = "has read-only access",
					  [KITH_ACCESS_NONE] = "has no access to kithd"};
	static const char *const hints[] = {
		[KITH_ACCESS_FULL] = "run as root or as a member of the control group",
		[KITH_ACCESS_APP] = "use sudo, or list a group of this user in control.app-group",
		[KITH_ACCESS_READ] =
			"use sudo, or list a group of this user in control.read-group"};
	char message[160];
	struct kith_text t;

	if (r->access <= r->call->access)
		return true;
	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, r->call->name);
	kith_text_str(&t, " is not allowed: this user ");
	kith_text_str(&t, has[r->access]);
	if (r->call->right == KITH_CALL_CHANGE)
		kith_retry_end(&r->s->retries, &r->retry);
	kith_reply_refuse(r, KITH_CALL_NOT_ALLOWED, message, hints[r->call->access]);
	return false;
}

struct kith_owner kith_access_owner(const struct kith_request *r)
{
	const bool is_app = r->access != KITH_ACCESS_FULL;

	return (struct kith_owner){.is_app = is_app, .uid = is_app ? r->caller.uid : 0};
}

bool kith_access_manages(const struct kith_request *r, const struct kith_definition *d)
{
	return r->access == KITH_ACCESS_FULL || (r->access == KITH_ACCESS_APP && d != NULL &&
						 kith_owner_eq(d->owner, kith_access_owner(r)));
}

enum kith_check_detail kith_access_check_detail(const struct kith_request *r,
						const struct kith_checked *c)
{
	if (!kith_access_manages(r, kith_offers_find(r->s->host.offers, c->service)))
		return KITH_DETAIL_OUTLINE;
	return r->has_credential ? KITH_DETAIL_SECRETS : KITH_DETAIL_SETTINGS;
}

/*
 * - The operator gets the whole output.
 * - An application gets the note of its own check, which would otherwise be a proxy with kithd's user,
 *   and nothing of another user's.
 * - A client without a credential gets the note of a failure, as every member does.
 */
const char *kith_access_check_output(const struct kith_request *r, const struct kith_checked *c,
				     char note[KITH_SERVICE_NOTE_MAX + 1])
{
	const bool is_own = kith_access_check_detail(r, c) == KITH_DETAIL_SECRETS;
	const bool is_public = !r->has_credential && c->health != KITH_SERVICE_PASSING;

	if (is_own && r->access == KITH_ACCESS_FULL)
		return c->output;
	kith_check_note(note, is_own || is_public ? c->output : "");
	return note;
}

static kith_us *rested_at(const struct kith_request *r)
{
	return &r->s->user_rested[r->caller.uid % KITH_APP_USER_SLOTS];
}

static void postpone(kith_us *rested, kith_us now, kith_us by)
{
	*rested = (*rested > now ? *rested : now) + by;
}

void kith_access_charge(struct kith_request *r, uint32_t changes)
{
	if (r->access == KITH_ACCESS_FULL)
		return;
	postpone(&r->s->apps_rested, r->t.now, changes * all_gap);
	postpone(rested_at(r), r->t.now, changes * user_gap);
	r->charged += changes;
}

void kith_access_owe(struct kith_request *r)
{
	postpone(rested_at(r), r->t.now, user_gap);
}

void kith_access_settle(struct kith_request *r, bool is_refused)
{
	if (is_refused && r->charged > 0) {
		r->s->apps_rested -= r->charged * all_gap;
		*rested_at(r) -= r->charged * user_gap;
	}
	r->charged = 0;
}

bool kith_access_may_record_refusal(struct kith_request *r)
{
	if (r->access == KITH_ACCESS_FULL)
		return true;
	if (r->s->refusals_rested >= r->t.now + KITH_APP_USER_CHANGES_BURST * user_gap)
		return false;
	postpone(&r->s->refusals_rested, r->t.now, user_gap);
	return true;
}

bool kith_access_pay(struct kith_request *r)
{
	if (r->access != KITH_ACCESS_FULL &&
	    (r->s->apps_rested >= r->t.now + KITH_APP_CHANGES_BURST * all_gap ||
	     *rested_at(r) >= r->t.now + KITH_APP_USER_CHANGES_BURST * user_gap)) {
		r->temporary = KITH_TEMPORARY_RATE_LIMIT;
		return false;
	}
	kith_access_charge(r, 1);
	return true;
}
