/* SPDX-License-Identifier: ISC */
/*
 * directory/peers.h: the peers of a clustered program, which must find each other before any of
 * them is healthy. A DNS name lists them if it has KITH_PEERS_LABEL in the place of a zone; see
 * kith-peers(7).
 */
#ifndef KITH_DIRECTORY_PEERS_H
#define KITH_DIRECTORY_PEERS_H

#include "directory/grade.h"

#define KITH_PEERS_LABEL "peers"

enum kith_peers_meaning { KITH_MEANS_PEERS, KITH_MEANS_ZONE, KITH_MEANS_CLUSTER };

/* A zone or cluster of that name keeps the label. A zone that a ticket's host chose does not count,
 * because that host would become the only peer of every service. */
enum kith_peers_meaning kith_peers_meaning(const struct kith_directory *d, const char *cluster);
/* Like kith_selects(), but the result also depends on members that have no instance. */
bool kith_selects_peer(const struct kith_selection *s, const struct kith_offer *o);

#endif
