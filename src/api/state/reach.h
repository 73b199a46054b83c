/* SPDX-License-Identifier: ISC */
/* api/state/reach.h: describes the paths of a partial mesh for the member list and the diagnosis. */
#ifndef KITH_QUERY_STATE_REACH_H
#define KITH_QUERY_STATE_REACH_H

#include <kith/mesh.h>

/* Ends a hint in a full mesh. */
#define KITH_MESH_CURE "convert the cluster: kith authority seeds --mesh partial"

/* Returns the field "reach" of a member, or NULL in a full mesh and for an absent member. */
const char *kith_reach_word(const struct kith_node *node, const struct kith_member *m);
/* Returns the field "fallback" of a member, or NULL if it has none. */
const char *kith_reach_fallback_word(const struct kith_node *node, const struct kith_member *m);
/* Returns "reach" for a Prometheus target, which a failed member remains. NULL only in a full mesh. */
const char *kith_reach_target_word(const struct kith_node *node, const struct kith_member *m);
/* Returns whether this host is a branch, and m is a branch that it has never reached. */
bool kith_reach_is_other_site(const struct kith_node *node, const struct kith_member *m);
/* Returns whether this host must reach m directly. In a partial mesh, that holds only for seeds. */
bool kith_reach_is_required(const struct kith_node *node, const struct kith_member *m);
/* Returns whether m is the only live hub that this host of a partial mesh can use. */
bool kith_reach_is_only_hub(const struct kith_node *node, const struct kith_member *m);

#endif
