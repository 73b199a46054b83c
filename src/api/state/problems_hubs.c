/* SPDX-License-Identifier: ISC */
/* The problems of the hubs of a partial mesh. */
#include "api/state/hubs.h"
#include "api/state/problems.h"
#include "base/addr.h"

#include <kith/mesh.h>
#include <stdio.h>
#include <string.h>

enum { NAMES_TEXT = 2 * KITH_NAME_MAX + 16, HINT_TEXT = KITH_ADDR_TEXT_MAX + 100 };

enum kith_hubs_group kith_hubs_group_of(const struct kith_node *node, const struct kith_member *m)
{
	const enum kith_hubs_state state = kith_node_hubs_of(node, &m->mid);
	const bool is_running = m->status == KITH_STATUS_ALIVE || m->status == KITH_STATUS_SUSPECT;

	if (m->status == KITH_STATUS_LEFT)
		return KITH_HUBS_GROUP_COUNT;
	if (state == KITH_HUBS_FOLLOWED)
		return KITH_HUBS_GROUP_FOLLOWING;
	if (state == KITH_HUBS_NONE && is_running)
		return KITH_HUBS_GROUP_UNABLE;
	return is_running ? KITH_HUBS_GROUP_WAITING : KITH_HUBS_GROUP_ABSENT;
}

/* The records show it, so a sleeping member is named too. */
static void lagging_members(struct kith_condition *s, enum kith_hubs_group group, const char *what,
			    const char *hint)
{
	char names[NAMES_TEXT];
	struct kith_member m;
	struct kith_text t;
	uint32_t count = 0, named = 0;

	if ((s->hubs_groups >> group & 1) == 0)
		return;
	kith_text_init(&t, names, sizeof(names));
	for (uint32_t cursor = 0; kith_node_members(s->app->host.node, &cursor, &m);) {
		if (kith_hubs_group_of(s->app->host.node, &m) != group ||
		    ++count > KITH_PROBLEMS_MEMBERS || t.len > KITH_NAME_MAX / 2)
			continue;
		kith_text_str(&t, named++ > 0 ? ", " : "");
		kith_text_str(&t, m.name);
	}
	if (count > named)
		kith_text_str(&t, ", ...");
	if (count > 0)
		kith_problem(s, KITH_PROBLEM(HUBS_DIFFER, .hint = hint), "%u member%s %s: %s",
			     count, count == 1 ? " has" : "s have", what, names);
}

/* The name of a hub often resolves to another of its addresses on that hub itself. */
static bool is_local(const struct kith_condition *s, const struct kith_addr *addr)
{
	return s->app->host.has_address != NULL && s->app->host.has_address(addr);
}

/* Returns whether the seed must belong to another hub. The name of this one may also have a family
 * that it does not advertise, or a loopback address as in Debian's /etc/hosts. */
static bool is_other_hub(const struct kith_condition *s, const struct kith_member *hub,
			 const struct kith_addr *seed)
{
	bool has_family = false;

	for (uint8_t i = 0; i < hub->addr_count; i++)
		has_family |= hub->addrs[i].family == seed->family &&
			      kith_addr_is_loopback(&hub->addrs[i]) == kith_addr_is_loopback(seed);
	return has_family && !kith_addr_is_among(seed, hub->addrs, hub->addr_count) &&
	       !is_local(s, seed);
}

static void lone_hub(struct kith_condition *s)
{
	const struct kith_node *node = s->app->host.node;
	struct kith_member hub = {.name = NULL};
	char addr[KITH_ADDR_TEXT_MAX];
	struct kith_seed seed;
	struct kith_mid mid;

	for (uint32_t cursor = 0; kith_node_seeds(node, &cursor, &seed);) {
		if (!kith_node_hub_at(node, &seed.addr, &mid))
			continue;
		if (hub.name != NULL && memcmp(&mid, &hub.mid, sizeof(mid)) != 0)
			return;
		if (kith_node_member(node, &mid, &hub) != 0)
			return;
	}
	for (uint32_t cursor = 0; hub.name != NULL && kith_node_seeds(node, &cursor, &seed);) {
		if (!is_other_hub(s, &hub, &seed.addr))
			continue;
		kith_problem(s, KITH_PROBLEM(HUB_ALONE),
			     "%s is the only hub that answers: none does at %s", hub.name,
			     kith_addr_print(&seed.addr, addr, sizeof(addr)));
		return;
	}
}

/* Hubs that have never reached each other may be apart by design. After a restart, the snapshot lists
 * a hub as alive even if it has crashed since, so only a packet of that hub shows that it runs. */
static bool is_cut_off(const struct kith_node *node, const struct kith_member *m)
{
	return m->status == KITH_STATUS_ALIVE && m->heard != KITH_NEVER &&
	       kith_node_is_hub(node, &m->mid) &&
	       kith_node_reach(node, &m->mid) == KITH_REACH_RELAYED &&
	       kith_node_has_reached(node, &m->mid);
}

/* A laptop that reaches both sides of a cut relays the probes, so no member fails. */
static void cut_off_hub(struct kith_condition *s)
{
	const struct kith_node *node = s->app->host.node;
	struct kith_member m;

	if (!kith_node_is_hub(node, NULL))
		return;
	for (uint32_t cursor = 0; kith_node_members(node, &cursor, &m);) {
		if (!is_cut_off(node, &m))
			continue;
		kith_problem(s, KITH_PROBLEM(HUB_CUT_OFF),
			     "this hub has lost its direct path to the hub %s", m.name);
		return;
	}
}

bool kith_is_advertised(const struct kith_node *node, const struct kith_addr *addr)
{
	struct kith_member m;

	for (uint32_t cursor = 0; kith_node_members(node, &cursor, &m);)
		if (kith_addr_is_among(addr, m.addrs, m.addr_count))
			return true;
	return false;
}

/* Some clouds do not lead a host's public address back to that host, but its peers see the address. */
static bool leads_here(const struct kith_condition *s, const struct kith_seed *seed)
{
	struct kith_addr seen = s->feedback.seen_at;

	seen.port = s->self.addrs[0].port;
	if (seed->tried && (seed->result == KITH_SEED_SELF || seed->result == KITH_SEED_JOINED))
		return seed->result == KITH_SEED_SELF;
	return s->view.joined && kith_addr_eq(&seen, &seed->addr);
}

/* Returns whether no seed is an address of this host. *own is then a seed that leads here, or zeros. */
static bool lacks_own_seed(const struct kith_condition *s, struct kith_addr *own)
{
	const struct kith_node *node = s->app->host.node;
	struct kith_seed seed;
	bool has_seed = false;

	*own = (struct kith_addr){.family = 0};
	for (uint32_t cursor = 0; kith_node_seeds(node, &cursor, &seed); has_seed = true) {
		if (kith_addr_is_among(&seed.addr, s->self.addrs, s->self.addr_count) ||
		    is_local(s, &seed.addr))
			return false;
		if (leads_here(s, &seed) && !kith_addr_is_loopback(&seed.addr) &&
		    !kith_is_advertised(node, &seed.addr))
			*own = seed.addr;
	}
	return has_seed;
}

/* Only a dial that has led back proves it, because other hosts may share the outer address. */
static bool has_dialled_itself(const struct kith_node *node, const struct kith_addr *addr)
{
	struct kith_seed seed;

	for (uint32_t cursor = 0; kith_node_seeds(node, &cursor, &seed);)
		if (kith_addr_eq(&seed.addr, addr))
			return seed.tried && seed.result == KITH_SEED_SELF;
	return false;
}

/* A cloud host often knows only its private address, and datagrams go to advertised addresses. */
bool kith_problem_of_own_seed(struct kith_condition *s)
{
	char addr[KITH_ADDR_TEXT_MAX], advertised[KITH_ADDR_TEXT_MAX], hint[HINT_TEXT];
	struct kith_addr own;
	bool is_sure;

	if (!lacks_own_seed(s, &own) || own.family == 0)
		return false;
	is_sure = has_dialled_itself(s->app->host.node, &own);
	kith_addr_print(&own, addr, sizeof(addr));
	snprintf(hint, sizeof(hint), "%s, set network.advertise = %s and restart kithd",
		 is_sure ? "on this host" : "if that port leads to this host", addr);
	kith_problem(s, KITH_PROBLEM(SEED_UNADVERTISED, .is_note = !is_sure, .hint = hint),
		     "this host %s the seed at %s, but advertises %s, so it cannot be a hub",
		     is_sure ? "is" : "may be", addr,
		     kith_addr_print(&s->self.addrs[0], advertised, sizeof(advertised)));
	return true;
}

/* A note, because no peer has reported this host's outer address yet. */
void kith_problem_of_first_host(struct kith_condition *s)
{
	char advertised[KITH_ADDR_TEXT_MAX];
	struct kith_addr own;

	if (kith_node_mesh(s->app->host.node) == KITH_MESH_FULL || !lacks_own_seed(s, &own) ||
	    own.family != 0)
		return;
	kith_problem(s,
		     KITH_PROBLEM(SEED_UNADVERTISED, .is_note = true,
				  .hint = "behind NAT, wait until the next host has joined; if "
					  "this note stays, set network.advertise to its public "
					  "address and restart kithd"),
		     "the first host advertises %s, which is no seed, so it is not a hub yet",
		     kith_addr_print(&s->self.addrs[0], advertised, sizeof(advertised)));
}

void kith_problems_of_hubs(struct kith_condition *s)
{
	const struct kith_node *node = s->app->host.node;

	/* A node that ignores lists has none, so each running member with a list is waiting. */
	if (kith_node_mesh(node) == KITH_MESH_FULL && !kith_node_may_convert(node))
		lagging_members(s, KITH_HUBS_GROUP_WAITING,
				"signed hubs, but this host keeps a full mesh",
				"to follow them, remove network.mesh = full and run kith reload");
	cut_off_hub(s);
	if (kith_node_hubs(node).len == 0)
		return;
	lone_hub(s);
	lagging_members(s, KITH_HUBS_GROUP_WAITING, "not reached the newest hubs yet", NULL);
	lagging_members(s, KITH_HUBS_GROUP_ABSENT, "been away since the hubs changed", NULL);
	lagging_members(s, KITH_HUBS_GROUP_UNABLE, "no signed hubs",
			"check network.mesh on each such member");
}
