/* SPDX-License-Identifier: ISC */
#include "registry/external_rules.h"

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
