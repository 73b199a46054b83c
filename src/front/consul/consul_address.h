/* SPDX-License-Identifier: ISC */
/*
 * front/consul/consul_address.h: a service's Address and TaggedAddresses, in both directions.
 *
 * A tagged address on the service's host is a named port. Unless it is the service's own address,
 * its text also goes into the meta; see directory/address.h.
 */
#ifndef KITH_QUERY_CONSUL_ADDRESS_H
#define KITH_QUERY_CONSUL_ADDRESS_H

#include "directory/directory.h"
#include "registry/offers.h"

/* The fields of a registration that kith.register lacks. */
struct kith_consul_place {
	struct kith_bytes address;
	struct kith_value tagged; /* a map of {Address, Port}, or nil */
	struct kith_value ports;  /* a list of {Name, Port}, or nil */
	bool has_tag_override;
};

/* Writes "addrs" and "ports" of kith.register. Returns NULL, or the reason for a refusal. If a
 * tagged address caused it, *wrong is that address. */
const char *kith_consul_place_write(struct kith_writer *w, const struct kith_offers *offers,
				    const struct kith_consul_place *place,
				    struct kith_value *wrong);
/* Completes the definition that was read from those arguments. Returns false if the
 * tagged addresses do not fit. */
bool kith_consul_place_apply(struct kith_definition *d, const struct kith_offers *offers,
			     const struct kith_consul_place *place);

/* Writes nothing if there are none. `as_registered` is for the agent's routes, whose clients
 * compare the answer with their registration; the others get addresses that any host can use. */
void kith_consul_write_tagged(struct kith_writer *w, const char *key, const struct kith_offer *o,
			      bool as_registered);

#endif
