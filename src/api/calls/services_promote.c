/* SPDX-License-Identifier: ISC */
/* The row kith.promote: the operator gives a role back to a superseded instance. */
#include "api/calls/services.h"
#include "api/request/change.h"
#include "registry/claim.h"

#include <stdio.h>
#include <string.h>

struct promoted {
	char id[KITH_SERVICE_ID_MAX + 1], tag[KITH_CHECK_TAG_MAX + 1];
	bool supersedes;
};

static void answer(struct kith_request *r)
{
	const struct promoted *done = r->wait.data;

	kith_reply_ok(r);
	kith_write_key_map(&r->w, "promoted");
	kith_write_key_text(&r->w, "id", done->id);
	kith_write_key_text(&r->w, "tag", done->tag);
	kith_write_key_bool(&r->w, "supersedes", done->supersedes);
	kith_write_end(&r->w);
	kith_services_write_backlog(r, done->id);
	kith_reply_end(r);
}

static void refuse(struct kith_request *r, const char *id, int rc)
{
	char message[KITH_SERVICE_ID_MAX + 128];
	const char *hint;

	switch (rc) {
	case KITH_ENOTFOUND:
		snprintf(message, sizeof(message), "this host has no service with the id %s",
			 id[0] != '\0' ? id : "that was given");
		hint = "kith services --all -v lists the ids; for another host, add --via HOST";
		break;
	case KITH_EINVAL:
		snprintf(message, sizeof(message), "%s has no role with one holder", id);
		hint = "give it a role check, and name that tag in sole-tag";
		break;
	case KITH_ESTATE:
		snprintf(message, sizeof(message),
			 "the role check of %s does not pass, or an override removes its tag", id);
		hint = "promote the server itself first, and see the result in kith check";
		break;
	case KITH_EREFUSED:
		snprintf(message, sizeof(message), "this host does not know the other claims yet");
		hint = "try again after: kith wait ready";
		break;
	default:
		kith_services_refuse(r, kith_offers_find(r->s->host.offers, id), rc);
		return;
	}
	kith_reply_refuse(r, rc == KITH_ENOTFOUND ? KITH_CALL_NOT_FOUND : KITH_CALL_REFUSED,
			  message, hint);
}

void kith_services_promote(struct kith_request *r)
{
	struct kith_offers *offers = r->s->host.offers;
	struct promoted *done = kith_wait_data(r, sizeof(*done));
	const struct kith_own_claim *claim;
	int rc;

	if (done == NULL)
		return;
	kith_services_read_id(r, done->id);
	rc = offers != NULL ? kith_claim_promote(offers, r->t.now, done->id) : KITH_ENOTFOUND;
	if (rc != 0) {
		refuse(r, done->id, rc);
		return;
	}
	claim = &kith_offers_find(offers, done->id)->claim;
	memcpy(done->tag, claim->tag, sizeof(done->tag));
	done->supersedes = claim->is_promotion;
	kith_change_compare(r);
	kith_wait_for_disk(r, KITH_RPC_KEEP_SERVICES, answer);
}
