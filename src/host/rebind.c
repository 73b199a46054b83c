/* SPDX-License-Identifier: ISC */
#include "host/rebind.h"
#include "base/addr.h"
#include <errno.h>
#include <unistd.h>

static const struct kith_listen vacant = {.udp = -1, .tcp = -1};

void kith_rebind_reserve(struct kith_listens *l, const struct kith_selector *pattern)
{
	static const uint8_t families[] = {6, 4}; /* as for [::] */

	for (size_t i = 0; i < sizeof families; i++) {
		if (pattern->kind == KITH_SELECT_SUBNET && pattern->net.addr.family != families[i])
			continue;
		l->patterns[l->count] = *pattern;
		l->patterns[l->count].net.addr.family = families[i];
		l->all[l->count++] = vacant;
	}
}

static void vacate(struct kith_listens *l, size_t i)
{
	if (l->all[i].udp >= 0) {
		if (l->watch != NULL)
			l->watch(l->ctx, i, false);
		close(l->all[i].udp);
		close(l->all[i].tcp);
	}
	l->all[i] = vacant;
}

static void occupy(struct kith_listens *l, size_t i, struct kith_addr a)
{
	static const struct kith_socket_use gossip = {kith_socket_bind, kith_socket_gossip_options};
	struct kith_listens opened = {.all = {{a, -1, -1}}};
	const char *missing;
	int error;

	for (size_t j = 0; j < l->count; j++)
		if (kith_addr_eq(&l->all[j].addr, &a))
			return; /* two values name one address */
	error = l->is_dry_run ? 0 : kith_listens_add(&opened, a, &gossip, &missing);
	if (error == 0)
		l->all[i] = opened.all[0];
	if (error == 0 && l->watch != NULL && !l->watch(l->ctx, i, true)) {
		error = errno;
		vacate(l, i);
	}
	if (error != 0 && error != EADDRNOTAVAIL) { /* netlink reports an address that just went */
		l->error = error;
		l->refused = a;
	}
}

void kith_rebind(struct kith_listens *l, const struct kith_routes *r)
{
	struct kith_addr wanted[2 * KITH_LISTENS_MAX] = {0};

	/* All sockets close first, because an address may have moved to another slot. */
	for (size_t i = 0; i < l->count; i++) {
		const struct kith_selector *pattern = &l->patterns[i];

		if (!kith_selector_is_pattern(pattern))
			continue;
		wanted[i] =
			kith_routes_select(r, pattern, pattern->net.addr.family, &l->all[i].addr);
		wanted[i].port = pattern->net.addr.port;
		if (!kith_addr_same_host(&wanted[i], &l->all[i].addr))
			vacate(l, i);
	}
	l->error = 0;
	for (size_t i = 0; i < l->count; i++)
		if (wanted[i].family != 0 && l->all[i].addr.family == 0)
			occupy(l, i, wanted[i]);
}

bool kith_rebind_has_slots(const struct kith_listens *l)
{
	for (size_t i = 0; i < l->count; i++)
		if (kith_selector_is_pattern(&l->patterns[i]))
			return true;
	return false;
}

int kith_rebind_first(struct kith_listens *l)
{
	struct kith_routes routes;

	if (kith_rebind_has_slots(l) && kith_routes_read(&routes)) {
		kith_rebind(l, &routes);
		kith_routes_free(&routes);
	}
	return l->error;
}
