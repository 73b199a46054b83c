/* SPDX-License-Identifier: ISC */
/*
 * containers/registry.h: makes kithd's registrations equal to the table of instances.
 *
 * A change waits for kithd's disk, so several connections work at once. One more holds a watch. After
 * any news on it, an audit compares kithd's checks with the table. That finds an undrain, a service
 * that somebody removed or replaced, and the leftovers of an earlier process.
 */
#ifndef KITH_CONTAINERS_REGISTRY_H
#define KITH_CONTAINERS_REGISTRY_H

#include "containers/instances.h"

enum { KITH_REGISTRY_FDS = 9 };

struct kith_registry;

/* Borrows both. An empty `socket` selects the default. */
struct kith_registry *kith_registry_new(struct kith_instances *instances, const char *socket);
/* Writes the descriptors to wait for, and returns their number. */
size_t kith_registry_fds(const struct kith_registry *r, int fds[KITH_REGISTRY_FDS]);
/* Reads a descriptor that has become readable. */
void kith_registry_read(struct kith_registry *r, int fd, int64_t now_ms);
/* Connects, and sends the requests that are due. Returns when to call it again. */
int64_t kith_registry_tick(struct kith_registry *r, int64_t now_ms);

#endif
