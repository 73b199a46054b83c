/* SPDX-License-Identifier: ISC */
#include "sim/world/hubs.h"

#include "directory/hub_rule.h"
#include "seal/hubs.h"
#include "sim/world/process.h"
#include "sim/world/report.h"

#include <assert.h>
#include <inttypes.h>
#include <kith/mesh.h>
#include <stdio.h>
#include <stdlib.h>

static const kith_us poll_us = 250 * KITH_MS;

struct hubs_file {
	struct kith_hub_list newest;
	bool is_proven;
	uint64_t former;    /* the hubs of the last proven list, or of the identity file */
	uint64_t lingering; /* a restart loses these */
	kith_us due;
};

static uint64_t hosts_of(const struct kith_hub_list *l)
{
	char seed[KITH_HUB_TEXT_MAX + 1];
	uint64_t hosts = 0;

	for (size_t at = 0; kith_hub_list_next(l, &at, seed);)
		hosts |= UINT64_C(1) << strtoul(seed + 1, NULL, 10);
	return hosts;
}

static struct hubs_file *file_of(struct cluster_node *n)
{
	if (n->hubs == NULL) {
		n->hubs = calloc(1, sizeof(*n->hubs));
		assert(n->hubs != NULL);
		n->hubs->former = n->seed_hosts;
	}
	return n->hubs;
}

/* --- the host --- */

static uint64_t seeds_of(const struct hubs_file *f)
{
	return hosts_of(&f->newest) | f->former | f->lingering;
}

static void settle(struct cluster_node *n, struct hubs_file *f)
{
	const uint64_t newest = hosts_of(&f->newest), all = seeds_of(f);
	struct kith_hub_seed seeds[CLUSTER_SEEDS_MAX];
	const bool was_proven = f->is_proven;
	size_t count = 0;

	for (uint32_t k = 0; k < CLUSTER_SEEDS_MAX; k++) {
		struct kith_addr a;

		if ((all >> k & 1) == 0)
			continue;
		a = cluster_addr(n->cluster, k);
		seeds[count++] =
			(struct kith_hub_seed){.is_newest = newest >> k & 1,
					       .answers = kith_node_hub_at(n->node, &a, NULL),
					       .lingers = f->lingering >> k & 1};
	}
	f->is_proven =
		kith_hubs_settle(seeds, count, was_proven, kith_hubs_have_lagging_member(n->node));
	f->lingering = 0;
	for (uint32_t k = 0, i = 0; k < CLUSTER_SEEDS_MAX; k++)
		if ((all >> k & 1) != 0 && seeds[i++].lingers)
			f->lingering |= UINT64_C(1) << k;
	if (f->is_proven == was_proven)
		return;
	f->former = newest;
	kith_node_hubs_confirm(n->node, cluster_clock(n->cluster, n->index));
}

static void restore(struct cluster_node *n)
{
	const kith_us now = cluster_clock(n->cluster, n->index);
	struct hubs_file *f = n->hubs;

	kith_node_allow_conversion(n->node, true);
	if (f == NULL)
		return;
	f->lingering = 0;
	n->seed_hosts = seeds_of(f);
	if (kith_node_hubs_restore(n->node, now, kith_hub_list_bytes(&f->newest)) == 0 &&
	    f->is_proven)
		kith_node_hubs_confirm(n->node, now);
}

static void follow(struct cluster_node *n)
{
	struct cluster *c = n->cluster;
	struct kith_hub_list held;
	struct kith_member self;
	struct hubs_file *f;

	if (!n->started || (n->hubs != NULL && c->world.now < n->hubs->due) ||
	    !kith_hub_list_read(&held, kith_node_hubs(n->node)))
		return;
	kith_node_self(n->node, &self);
	if (self.status == KITH_STATUS_LEFT || self.status == KITH_STATUS_RESTARTING)
		return; /* such a node takes no seeds */
	f = file_of(n);
	f->due = c->world.now + poll_us;
	f->is_proven &= kith_hub_list_eq(&held, &f->newest);
	f->newest = held;
	if (!f->is_proven || f->lingering != 0)
		settle(n, f);
	if (n->seed_hosts == seeds_of(f))
		return;
	n->seed_hosts = seeds_of(f);
	report_line(c, n, "SEEDS %" PRIx64, n->seed_hosts);
	cluster_give_seeds(c, n->index);
}

/* --- the operator --- */

static void sign(struct cluster *c, uint64_t hubs, uint64_t number)
{
	char seeds[KITH_HUB_TEXT_MAX + 1] = "";
	struct kith_identity signer;
	struct kith_cid cid;
	int len = 0;
	bool is_signed;

	for (uint32_t k = 0; k < CLUSTER_SEEDS_MAX; k++)
		if ((hubs >> k & 1) != 0)
			len += snprintf(seeds + len, sizeof(seeds) - (size_t)len, "%sn%02u.example",
					len > 0 ? " " : "", k);
	kith_cid_make(&cid, c->cluster_name);
	is_signed = kith_identity_init(&signer, c->authority_seed) == 0 &&
		    kith_hub_list_sign(&c->hubs, &signer, &cid, number, seeds);
	assert(is_signed);
	c->on_start = restore;
	c->before_tick = follow;
	for (uint32_t i = 0; i < c->count; i++)
		if (c->nodes[i].starts == 0 && c->nodes[i].hubs == NULL)
			*file_of(&c->nodes[i]) =
				(struct hubs_file){.newest = c->hubs, .former = hubs};
}

void cluster_sign_hubs(struct cluster *c, uint64_t hubs)
{
	sign(c, hubs, kith_hub_list_number(&c->hubs) + 1);
}

void cluster_sign_conversion(struct cluster *c, uint64_t hubs)
{
	sign(c, hubs, KITH_HUB_LIST_CONVERTED);
	c->opts.is_mesh_partial = true;
	for (uint32_t i = 0; i < c->count; i++)
		if (c->nodes[i].node != NULL)
			kith_node_allow_conversion(c->nodes[i].node, true);
}

void cluster_meter(struct cluster *c, uint32_t i, bool is_metered)
{
	struct cluster_node *n = &c->nodes[i];

	n->is_metered = is_metered;
	if (n->node == NULL)
		return;
	CLUSTER_CHECK(c, kith_node_set_metered(n->node, cluster_clock(c, i), is_metered) == 0,
		      "%s has left", n->name);
	process_tick(n);
}

enum kith_mesh cluster_mesh_at_start(const struct cluster_node *n)
{
	const struct cluster *c = n->cluster;
	const bool is_partial =
		kith_hub_list_is_converted(&c->hubs) ? n->hubs != NULL : c->opts.is_mesh_partial;

	return is_partial ? KITH_MESH_PARTIAL : KITH_MESH_FULL;
}

int cluster_publish_hubs(struct cluster *c, uint32_t i)
{
	const int error = kith_node_hubs_announce(c->nodes[i].node, cluster_clock(c, i),
						  kith_hub_list_bytes(&c->hubs));

	process_tick(&c->nodes[i]);
	return error;
}

bool cluster_are_hubs_followed(const struct cluster *c, uint32_t i)
{
	const struct cluster_node *n = &c->nodes[i];
	struct kith_member m;

	if (n->hubs == NULL || !kith_hub_list_eq(&n->hubs->newest, &c->hubs))
		return false;
	for (uint32_t cursor = 0; kith_node_members(n->node, &cursor, &m);)
		if (m.status == KITH_STATUS_ALIVE &&
		    kith_node_hubs_of(n->node, &m.mid) != KITH_HUBS_FOLLOWED)
			return false;
	return true;
}
