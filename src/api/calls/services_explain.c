/* SPDX-License-Identifier: ISC */
/* The warnings about a registration, and the refusals that follow from the node's errors. */
#include "api/calls/services.h"
#include "directory/signers.h"
#include "registry/losses.h"
#include "registry/overrides.h"
#include "registry/share.h"

void kith_services_write_warning(struct kith_request *r, const char *id,
				 const struct kith_losses *losses)
{
	const struct kith_offers *offers = r->s->host.offers;
	const struct kith_definition *d = kith_offers_find(offers, id);
	static const char cure[] =
		"; a registration replaces the whole definition, so repeat all of it";
	static const char overridden[] =
		"the operator overrides its weight, tags or meta; see kith override";
	char place[KITH_MISPLACED_BYTES], doubt[KITH_SHARE_DOUBT_BYTES];
	char text[sizeof(place) + sizeof(*losses) + sizeof(cure) + sizeof(overridden) +
		  sizeof(doubt) + 4];
	struct kith_text t;

	kith_text_init(&t, text, sizeof(text));
	if (d != NULL &&
	    kith_offers_describe_misplaced(offers, d, KITH_PLACED_ELSEWHERE, place, sizeof(place)))
		kith_text_str(&t, place);
	if (losses->text[0] != '\0') {
		kith_text_str(&t, t.len > 0 ? "; " : "");
		kith_text_str(&t, losses->text);
		kith_text_str(&t, cure);
	}
	if (d != NULL && kith_override_of(offers, id) != NULL) {
		kith_text_str(&t, t.len > 0 ? "; " : "");
		kith_text_str(&t, overridden);
	}
	if (d != NULL && kith_share_describe_doubt(offers, d, doubt)) {
		kith_text_str(&t, t.len > 0 ? "; " : "");
		kith_text_str(&t, doubt);
	}
	if (t.len > 0)
		kith_write_key_text(&r->w, "warning", text);
}

bool kith_is_checked_elsewhere(const struct kith_app *s, const struct kith_definition *own)
{
	const struct kith_offer *listed;
	struct kith_service_def def;

	kith_definition_def(own, &def);
	listed = kith_routing_listed(s->host.directory,
				     &(struct kith_service){.name = kith_bytes_of(own->name),
							    .id = kith_bytes_of(own->id),
							    .port = def.port,
							    .addrs = def.addrs,
							    .meta = def.meta});
	return listed != NULL && listed->route.checkers > (listed->service.self ? 1 : 0);
}

void kith_explain_right(const struct kith_app *s, const struct kith_definition *d,
			struct kith_right_refusal *out)
{
	const bool is_external = !d->is_at_host && kith_offers_address_right(s->host.offers, d) ==
							   KITH_ADDRESSES_EXTERNAL;
	const bool lacks_name = !is_external || !kith_offers_allows_name(s->host.offers, d);
	struct kith_member self;
	struct kith_text t, m;

	if (kith_offers_describe_misplaced(s->host.offers, d, KITH_PLACED_NOWHERE, out->message,
					   sizeof(out->message))) {
		kith_text_init(&t, out->hint, sizeof(out->hint));
		kith_text_str(&t, kith_misplaced_hint);
		return;
	}
	kith_node_self(s->host.node, &self);
	kith_text_init(&t, out->hint, sizeof(out->hint));
	kith_text_str(&t, "on the host with the authority file: kith renew ");
	kith_text_member(&t, s, &self);
	kith_text_str(&t, " --service '");
	for (const char *p = d->name; *p != '\0'; p++)
		kith_text_str(&t, *p == '\'' ? "'\\''" : (const char[]){*p, '\0'});
	kith_text_str(&t, is_external ? "' --external" : "'");
	if (kith_signer_is_known_ticket(s->host.node, self.issuer))
		kith_text_str(&t, "; that frees this host from its ticket's expiry and revocation, "
				  "which a new ticket would not");
	kith_text_init(&m, out->message, sizeof(out->message));
	kith_text_str(&m, "the certificate of this host does not allow ");
	kith_text_str(&m, lacks_name ? "the service " : "an external address for ");
	kith_text_str(&m, d->name);
	kith_text_str(&m, is_external && lacks_name ? " or an external address" : "");
}

static void refuse_right(struct kith_request *r, const struct kith_definition *d)
{
	struct kith_right_refusal no;

	kith_explain_right(r->s, d, &no);
	kith_reply_refuse(r, KITH_CALL_NOT_ALLOWED, no.message, no.hint);
}

void kith_services_refuse(struct kith_request *r, const struct kith_definition *d, int rc)
{
	switch (rc) {
	case KITH_ERIGHT:
		if (d != NULL)
			refuse_right(r, d);
		else
			kith_reply_refuse(r, KITH_CALL_NOT_ALLOWED, kith_strerror(rc), "");
		break;
	case KITH_ETOOBIG:
		kith_reply_refuse(
			r, KITH_CALL_TOO_BIG,
			"tags and meta must fit 8 KiB, and the other fields about 800 bytes",
			"shorten its tags or its meta");
		break;
	case KITH_EFULL:
		kith_reply_refuse(r, KITH_CALL_REFUSED,
				  "this host has reached its limit of services",
				  "remove one: kith deregister ID");
		break;
	case KITH_ESTATE:
		kith_reply_refuse(r, KITH_CALL_REFUSED, "this host is leaving the cluster",
				  "start kithd again: systemctl restart kithd");
		break;
	case KITH_ENOMEM:
		kith_reply_no_memory(r);
		break;
	default:
		kith_reply_refuse(r, KITH_CALL_REFUSED, kith_strerror(rc), "");
	}
}
