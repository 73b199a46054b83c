/* SPDX-License-Identifier: ISC */
#include "daemon/config/networks.h"
#include "base/addr.h"
#include "base/check.h"
#include "daemon/config/forwards.h"

static struct kith_subnet network_of(const char *text)
{
	struct kith_subnet n;
	const bool is_valid = kith_subnet_read(&n, text);

	KITH_ASSERT(is_valid); /* the configuration holds only valid values */
	return n;
}

static void read_list(struct kith_networks *list, const struct kith_conf *c, enum kith_option_id id)
{
	list->count = kith_conf_count(c, id);
	for (size_t i = 0; i < list->count; i++)
		list->all[i] = network_of(kith_conf_item(c, id, i));
}

void kith_networks_read(struct kith_networks *local, const struct kith_conf *c)
{
	read_list(local, c, KITH_OPTION_NETWORK_LOCAL);
}

void kith_monitors_read(struct kith_monitors *m, const struct kith_conf *c)
{
	read_list(&m->networks, c, KITH_OPTION_HTTP_MONITOR);
	if (m->networks.count > 0 && kith_conf_number(c, KITH_OPTION_HTTP_LOCAL_CHANGES) == 0)
		m->limits_loopback = true;
}

bool kith_networks_is_local(const struct kith_networks *local, const struct kith_addr *a)
{
	for (size_t i = 0; i < local->count; i++)
		if (kith_subnet_has(&local->all[i], a))
			return true;
	return kith_addr_is_loopback(a);
}

/* A public network may be one subnet, as a bridge with routed addresses has. */
static bool admits_strangers(struct kith_subnet n)
{
	static const char *const unrouted[] = {"10.0.0.0/8",	 "100.64.0.0/10", "127.0.0.0/8",
					       "169.254.0.0/16", "172.16.0.0/12", "192.168.0.0/16",
					       "fc00::/7",	 "fe80::/10"};

	for (size_t i = 0; i < sizeof(unrouted) / sizeof(*unrouted); i++) {
		const struct kith_subnet range = network_of(unrouted[i]);

		if (n.bits >= range.bits && kith_subnet_has(&range, &n.addr))
			return false;
	}
	return n.bits < (n.addr.family == 4 ? 24 : 64);
}

static void check_list(const struct kith_conf *c, enum kith_option_id id, struct kith_report *r)
{
	for (size_t i = 0; i < kith_conf_count(c, id); i++) {
		const char *text = kith_conf_item(c, id, i);

		if (admits_strangers(network_of(text)))
			kith_conf_blame(
				c, id, i, r,
				"'%s' would admit hosts on the Internet; use a private network, "
				"or a public one no larger than /24 (IPv6: /64)",
				text);
	}
}

void kith_networks_check(const struct kith_conf *c, struct kith_report *r)
{
	check_list(c, KITH_OPTION_NETWORK_LOCAL, r);
	check_list(c, KITH_OPTION_HTTP_MONITOR, r);
	kith_forwards_check(c, r);
}
