/* SPDX-License-Identifier: ISC */
/*
 * front/consul/consul_body.h: what Consul's clients register, as the definition of a service or
 * check.
 *
 *	JSON of agent/service/register -> the arguments of kith.register (codec/calls.h), judged by
 *	kith_definition_read(); JSON of agent/check/register -> likewise, by kith_check_read()
 *
 * Keys are read in any letter case, with or without underscores. consul_fields.c lists them all. The result
 * names the unsupported and unknown ones in `ignored`.
 */
#ifndef KITH_QUERY_CONSUL_BODY_H
#define KITH_QUERY_CONSUL_BODY_H

#include "registry/offers.h"

/* Why a request is refused: the body of the answer, and its status. */
struct kith_consul_refusal {
	unsigned status;
	char text[320];
	struct kith_value value; /* the part of the body that is wrong; without tree if unknown */
};

/* `offers` recognises this host's addresses. Returns false if the body is refused. */
[[nodiscard]] bool kith_consul_read_service(struct kith_value body, const struct kith_offers *offers,
					    struct kith_definition *d, struct kith_consul_refusal *no);
/* The same with the defaults of Consul's configuration files: the warning weight is 1 and not 0, and
 * `check` is numbered after `checks` and not before. */
[[nodiscard]] bool kith_consul_read_configured(struct kith_value body, const struct kith_offers *offers,
					       struct kith_definition *d, struct kith_consul_refusal *no);
/* What catalog/register says of a host without kithd, offered by this one: its id is "@NODE:ID". */
[[nodiscard]] bool kith_consul_read_external(struct kith_value body, const struct kith_offers *offers,
					     struct kith_definition *d, struct kith_consul_refusal *no);
/* A check by itself; *service: the id that it is for, "" for the host. */
[[nodiscard]] bool kith_consul_read_check(struct kith_value body, struct kith_check *check,
					  char service[KITH_SERVICE_ID_MAX + 1],
					  struct kith_consul_refusal *no);

#endif
