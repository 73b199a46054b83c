/* SPDX-License-Identifier: ISC */
/* Puts the registrations into the directory while the node cannot sign them. */
#include "directory/directory_in.h"
#include "registry/published.h"

/* Lists the local node and its services, which the node has not signed yet. */
static int scan_unsigned(struct kith_directory *d)
{
	const struct kith_definition *offer;
	struct kith_member self;
	int rc;

	kith_node_self(d->node, &self);
	rc = kith_listed_member_put(d, &self);
	for (uint32_t i = 0; rc == 0 && (offer = kith_offers_at(d->local, i)) != NULL; i++) {
		struct kith_published p;
		struct kith_service s;

		if (offer->catalog.is_twin)
			continue;
		kith_published_compose(d->local, offer, &p);
		s = kith_published_service(&p, &self);
		memcpy(s.key, &i, sizeof(i)); /* only the node derives real keys */
		rc = kith_listed_offer_put(d, kith_listed_member_find(d, &self.mid), &s);
	}
	return rc;
}

void kith_directory_list_unsigned(struct kith_directory *d, const struct kith_offers *local)
{
	d->local = local;
	d->scan_local = scan_unsigned;
	kith_directory_rescan(d);
}
