/* SPDX-License-Identifier: ISC */
#include "query/services/readiness.h"
#include "base/addr.h"
#include "base/time.h"

#define NOT_READY "kithd is not ready: "

static const char starting[] = NOT_READY "it is still starting";
static const char no_member[] = NOT_READY "it has not synchronised with any member yet";
static const char old_snapshot[] =
	NOT_READY "its snapshot is too old, and it has not synchronised with any member yet";
static const char only_newcomers[] = NOT_READY "it has reached only hosts that are joining too";

void kith_readiness_begin(struct kith_readiness *r, const struct kith_node *node, kith_us now)
{
	struct kith_view v;

	kith_node_view(node, &v);
	*r = (struct kith_readiness){
		.cause = starting, .began_at = now, .synced_at = KITH_NEVER, .due = KITH_NEVER};
	/* A snapshot from before the first answered probe has no age; its services show it. */
	r->has_recent_snapshot =
		v.services > 0 || kith_us_elapsed(v.answered, now) < KITH_READY_SNAPSHOT_US;
	r->has_old_snapshot = !r->has_recent_snapshot && v.answered != KITH_NEVER;
}

static bool has_other_seed(const struct kith_node *node)
{
	struct kith_seed seed;

	for (uint32_t cursor = 0; kith_node_seeds(node, &cursor, &seed);)
		if (!seed.tried || seed.result != KITH_SEED_SELF)
			return true;
	return false;
}

static bool is_member_address(const struct kith_node *node, const struct kith_addr *addr)
{
	struct kith_member m;

	for (uint32_t cursor = 0; kith_node_members(node, &cursor, &m);)
		if (kith_addr_is_among(addr, m.addrs, m.addr_count))
			return true;
	return false;
}

/* Returns whether a seed could lead to members that the view lacks. */
static bool has_unknown_seed(const struct kith_node *node)
{
	struct kith_seed seed;

	for (uint32_t cursor = 0; kith_node_seeds(node, &cursor, &seed);) {
		const bool has_answered = seed.tried && (seed.result == KITH_SEED_JOINED ||
							 seed.result == KITH_SEED_SELF);

		if (!has_answered && !is_member_address(node, &seed.addr))
			return true;
	}
	return false;
}

static bool has_passed(struct kith_readiness *r, kith_us at, kith_us now)
{
	if (now < at)
		r->due = kith_us_min(r->due, at);
	return now >= at;
}

static const char *find_cause(struct kith_readiness *r, const struct kith_node *node,
			      struct kith_readiness_inputs in, kith_us now)
{
	struct kith_view v;

	kith_node_view(node, &v);
	if (!v.started && !in.is_listed_unsigned)
		return starting;
	if (r->has_recent_snapshot || v.informed)
		return NULL;
	/* The first host has nobody to wait for, unless it remembers members or has seeds. */
	if ((in.is_first_host || (!in.has_unresolved_seed && !has_other_seed(node))) &&
	    ((v.joined && !in.has_unresolved_seed) || !v.started ||
	     has_passed(r, r->began_at + KITH_READY_FIRST_US, now)))
		return NULL;
	if (v.synced == KITH_NEVER)
		return r->has_old_snapshot ? old_snapshot : no_member;
	/* When all hosts start together, none has a better view to wait for. */
	r->synced_at = kith_us_min(r->synced_at, v.synced);
	if ((v.joined && !in.has_unresolved_seed && !has_unknown_seed(node)) ||
	    has_passed(r, r->synced_at + KITH_READY_SEEDS_US, now))
		return NULL;
	return only_newcomers;
}

bool kith_readiness_update(struct kith_readiness *r, const struct kith_node *node,
			   struct kith_readiness_inputs in, kith_us now)
{
	if (kith_is_ready(r))
		return false;
	r->due = KITH_NEVER;
	r->cause = find_cause(r, node, in, now);
	return kith_is_ready(r);
}
