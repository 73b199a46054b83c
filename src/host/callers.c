/* SPDX-License-Identifier: ISC */
#include "host/callers.h"
#include "base/addr.h"
#include "host/netlink.h"

#include <linux/rtnetlink.h>
#include <net/if.h>
#include <string.h>
#include <sys/socket.h>

struct lookup {
	uint8_t family;
	size_t len; /* of an address */
	enum kith_caller_place place;
};

/* Operators also give names like br-100 to physical networks. Docker appends twelve digits, and by
 * default takes the first address of 172.17/16 to 172.31/16. */
static bool is_like_compose(const char *name, const struct kith_addr *a)
{
	return strlen(name) == strlen("br-") + 12 ||
	       (a->family == 4 && a->ip[0] == 172 && a->ip[1] >= 17 && a->ip[1] <= 31 &&
		a->ip[2] == 0 && a->ip[3] == 1);
}

bool kith_is_guest_bridge(const char *name, const struct kith_addr *own)
{
	static const char *const starts[] = {"br-",	   "docker", "podman",
					     "cni-podman", "virbr",  "lxdbr"};

	if (strncmp(name, "br-", 3) == 0 && !is_like_compose(name, own))
		return false;
	for (size_t i = 0; i < sizeof(starts) / sizeof(*starts); i++) {
		const size_t len = strlen(starts[i]);

		if (strncmp(name, starts[i], len) == 0)
			return name[len + strspn(name + len, "0123456789abcdef")] == '\0';
	}
	return false;
}

/* A machine behind a gateway is no guest, even if that gateway is one. */
static bool take_route(void *ctx, const struct nlmsghdr *h)
{
	struct lookup *l = ctx;
	const struct rtmsg *route = kith_netlink_body(h);
	const uint8_t *source = kith_netlink_attribute(h, sizeof(*route), RTA_PREFSRC, l->len);
	const uint8_t *interface =
		kith_netlink_attribute(h, sizeof(*route), RTA_OIF, sizeof(uint32_t));
	char name[IF_NAMESIZE];
	struct kith_addr own;
	uint32_t index;

	if (route->rtm_type == RTN_LOCAL)
		l->place = KITH_CALLER_HOST;
	if (route->rtm_type != RTN_UNICAST || source == NULL || interface == NULL ||
	    kith_netlink_attribute(h, sizeof(*route), RTA_GATEWAY, l->len) != NULL)
		return false;
	memcpy(&index, interface, sizeof(index));
	own = kith_addr_make(l->family, source, 0);
	if (if_indextoname(index, name) != NULL && kith_is_guest_bridge(name, &own))
		l->place = KITH_CALLER_GUEST;
	return false; /* the only row */
}

static enum kith_caller_place look_up(const struct kith_addr *a)
{
	struct lookup l = {.family = a->family, .len = a->family == 4 ? 4 : 16};
	struct {
		struct rtmsg route;
		struct rtattr destination;
		uint8_t ip[16];
	} request = {.route = {.rtm_family = a->family == 4 ? AF_INET : AF_INET6,
			       .rtm_dst_len = (uint8_t)(8 * l.len)},
		     .destination = {(uint16_t)RTA_LENGTH(l.len), RTA_DST}};

	memcpy(request.ip, a->ip, l.len);
	kith_netlink_ask(NETLINK_ROUTE, RTM_GETROUTE, &request, sizeof(request) - 16 + l.len,
			 take_route, &l);
	return l.place;
}

enum kith_caller_place kith_callers_place(struct kith_callers *c, const struct kith_addr *caller,
					  kith_us now)
{
	struct kith_cached_caller *slot;
	uint32_t hash = 0;

	if (kith_addr_is_loopback(caller))
		return KITH_CALLER_HOST;
	/* Every interface has a route to fe80::/10. */
	if (caller->family == 0 ||
	    (caller->family == 6 && caller->ip[0] == 0xfe && caller->ip[1] >= 0x80))
		return KITH_CALLER_OTHER;
	for (size_t i = 0; i < (caller->family == 4 ? 4 : 16); i++)
		hash = hash * 257 + caller->ip[i];
	slot = &c->cache[hash % KITH_CALLERS_CACHED];
	if (now >= slot->until || !kith_addr_same_host(&slot->addr, caller))
		*slot = (struct kith_cached_caller){*caller, look_up(caller), now + KITH_SECOND};
	return slot->place;
}
