/* SPDX-License-Identifier: ISC */
#include "query/services/external.h"
#include "query/services/meta.h"

bool kith_is_external(const struct kith_service *s)
{
	struct kith_bytes address;
	size_t at = 0;

	return kith_meta_has_mark(s->meta, KITH_META_EXTERNAL) &&
	       kith_text_next(s->addrs, &at, &address);
}

struct kith_mid kith_instance_owner(const struct kith_service *s)
{
	struct kith_bytes address;
	size_t at = 0;

	if (kith_is_external(s) && kith_text_next(s->addrs, &at, &address))
		return kith_external_owner(address, s->port);
	return s->owner;
}

static bool lacks_host(struct kith_bytes target)
{
	size_t digits = 0;

	while (digits < target.len && target.p[digits] >= '0' && target.p[digits] <= '9')
		digits++;
	if (digits == 0)
		return target.len > 0 && target.p[0] == ':';
	return digits == target.len || target.p[digits] == '/';
}

const char *kith_external_problem(struct kith_value map)
{
	const struct kith_value checks = kith_value_get(map, "checks");
	struct kith_value_walk walk = kith_value_walk(checks);
	struct kith_value check;
	struct kith_bytes target;

	if (kith_value_count(kith_value_get(map, "addrs")) == 0)
		return "needs the address of the service: add --addr, or address in kith.conf";
	if (kith_value_count(checks) == 0)
		return "needs a health check: add --check-tcp or --check-http, or check.tcp or "
		       "check.http in kith.conf";
	while (kith_value_next(&walk, &check))
		if (kith_value_text(kith_value_get(check, "target"), &target) && lacks_host(target))
			return "needs HOST:PORT in its TCP check: a port alone checks this host";
	return NULL;
}
