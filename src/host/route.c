/* SPDX-License-Identifier: ISC */
#include "host/route.h"
#include "base/addr.h"
#include "base/check.h"
#include "host/sockaddr.h"
#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { UNLISTED_MAX = 8 }; /* sources that only a route shows, as where netlink is forbidden */

struct kith_addr kith_route_source(const struct kith_addr *to)
{
	struct sockaddr_storage s;
	const socklen_t len = kith_sockaddr_write(to, &s);
	const int fd = socket(s.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct kith_addr source = {0};

	if (fd < 0)
		return source;
	if (connect(fd, (struct sockaddr *)&s, len) == 0)
		source = kith_sockaddr_local(fd);
	close(fd);
	source.port = 0;
	return source;
}

static struct kith_route *find(const struct kith_routes *r, const struct kith_addr *source)
{
	for (size_t i = 0; i < r->count; i++)
		if (kith_addr_same_host(&r->all[i].source, source))
			return &r->all[i];
	return NULL;
}

/* Returns the entry of a local address, or NULL if other hosts cannot use the address. */
static struct kith_route *enter(struct kith_routes *r, struct kith_addr source)
{
	struct kith_route *known = find(r, &source);

	KITH_ASSERT(r->all != NULL);
	source.port = 1;
	if (known != NULL || r->count == r->room || !kith_addr_is_usable(&source) ||
	    kith_addr_is_loopback(&source))
		return known;
	source.port = 0;
	r->all[r->count] = (struct kith_route){.source = source};
	return &r->all[r->count++];
}

static void enter_interface(struct kith_routes *r, const struct ifaddrs *i)
{
	const int family = i->ifa_addr != NULL ? i->ifa_addr->sa_family : AF_UNSPEC;
	struct sockaddr_storage s = {0};
	struct kith_route *route;

	if ((i->ifa_flags & IFF_UP) == 0 || (family != AF_INET && family != AF_INET6))
		return;
	memcpy(&s, i->ifa_addr,
	       family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6));
	route = enter(r, kith_sockaddr_read(&s));
	if (route != NULL)
		route->interface = if_nametoindex(i->ifa_name);
}

/* No network uses the documentation prefixes (RFC 5737, RFC 3849): they take the default route. */
static void mark_defaults(struct kith_routes *r)
{
	static const struct kith_addr unused[] = {
		{.family = 4, .port = 9, .ip = {192, 0, 2, 1}},
		{.family = 6, .port = 9, .ip = {0x20, 0x01, 0x0d, 0xb8, [15] = 1}},
	};

	for (size_t i = 0; i < sizeof unused / sizeof *unused; i++) {
		struct kith_route *route = enter(r, kith_route_source(&unused[i]));

		if (route != NULL)
			route->is_default = true;
	}
}

bool kith_routes_read(struct kith_routes *r, const struct kith_addr *current, size_t current_count)
{
	struct ifaddrs *interfaces = NULL;

	*r = (struct kith_routes){.room = UNLISTED_MAX};
	if (getifaddrs(&interfaces) != 0 && (errno == EMFILE || errno == ENFILE || errno == ENOMEM))
		return false;
	for (const struct ifaddrs *i = interfaces; i != NULL; i = i->ifa_next)
		r->room++;
	r->all = calloc(r->room, sizeof *r->all);
	for (const struct ifaddrs *i = interfaces; i != NULL && r->all != NULL; i = i->ifa_next)
		enter_interface(r, i);
	freeifaddrs(interfaces);
	if (r->all == NULL)
		return false;
	mark_defaults(r);
	for (size_t i = 0; i < current_count; i++) {
		struct kith_route *route = find(r, &current[i]);

		if (route != NULL)
			route->is_current = true;
	}
	return true;
}

void kith_routes_free(struct kith_routes *r)
{
	free(r->all);
	*r = (struct kith_routes){0};
}

bool kith_routes_is_local(const struct kith_routes *r, const struct kith_addr *a)
{
	return kith_addr_is_loopback(a) || find(r, a) != NULL;
}

void kith_routes_vote(struct kith_routes *r, const struct kith_addr *to, uint64_t weight,
		      bool is_only)
{
	const bool is_local = kith_routes_is_local(r, to);
	struct kith_route *route = enter(r, is_local ? *to : kith_route_source(to));

	r->has_remote |= !is_local;
	if (route == NULL)
		return;
	route->votes += weight;
	route->is_required |= is_only;
	r->has_votes = true;
}

/* Votes decide. In a tie a specific route wins, because the default route takes any address. */
static uint64_t rank(const struct kith_route *route)
{
	const bool is_preferred = route->votes > 0 ? !route->is_default : route->is_default;

	return 4 * route->votes + (is_preferred ? 2 : 0) + (route->is_current ? 1 : 0);
}

const struct kith_route *kith_routes_best(const struct kith_routes *r, uint8_t family)
{
	const struct kith_route *winner = r->all, *best = NULL;

	for (size_t i = 0; i < r->count; i++)
		if (rank(&r->all[i]) > rank(winner))
			winner = &r->all[i];
	for (size_t i = 0; i < r->count; i++) {
		const struct kith_route *route = &r->all[i];
		const bool leads_there = !r->has_votes || route->is_required ||
					 route->interface == winner->interface;

		if (route->source.family == family && leads_there &&
		    (best == NULL || rank(route) > rank(best)))
			best = route;
	}
	return best;
}
