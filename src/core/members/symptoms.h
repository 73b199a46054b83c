/* SPDX-License-Identifier: ISC */
/*
 * core/members/symptoms.h: remembers which protocol fails with which member, for diagnosis only.
 *
 * The detector and the streams add a symptom at each failure, and clear it at the next success.
 * No verdict depends on it. The table is small, and the oldest entry makes room.
 */
#ifndef KITH_CORE_SYMPTOMS_H
#define KITH_CORE_SYMPTOMS_H

#include "core/runtime/limits.h"
#include <kith/kith.h>

struct kith_symptoms {
	struct kith_symptom table[KITH_SYMPTOMS_MAX]; /* a count of 0 marks a free entry */
};

/* Returns the entry, or NULL if there is none or it is outdated. */
struct kith_symptom *kith_symptom_find(const struct kith_node *n, const struct kith_mid *mid,
				       enum kith_symptom_kind kind);
void kith_symptom_add(struct kith_node *n, const struct kith_mid *mid, enum kith_symptom_kind kind);
void kith_symptom_clear(struct kith_node *n, const struct kith_mid *mid,
			enum kith_symptom_kind kind);
/* Records whether the member's host accepted a connection. */
void kith_symptom_on_dial(struct kith_node *n, const struct kith_mid *mid, bool is_accepted);
/* Records a ping whose datagram was answered promptly, while its connection was not accepted. */
void kith_symptom_on_udp_only(struct kith_node *n, const struct kith_mid *mid);
/* Records that a host of the cluster has connected, so the local port is open. */
void kith_symptom_on_incoming(struct kith_node *n);
/* Returns whether the entry is recent, and its member has been alive ever since. */
bool kith_symptom_is_current(const struct kith_node *n, const struct kith_symptom *s);

#endif
