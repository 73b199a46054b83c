/* SPDX-License-Identifier: ISC */
/*
 * registry/overrides.h: what the operator has decided about the ids of this host.
 *
 * A decision belongs to an id, whoever registers it, and outlasts each registration: programs
 * deregister at every stop. It never changes a definition or its owner; published.h applies it.
 * - An override lasts until it is reset.
 * - A timed drain lasts until its end; see timed_drain.h.
 */
#ifndef KITH_QUERY_OVERRIDES_H
#define KITH_QUERY_OVERRIDES_H

#include "registry/offers.h"
#include "registry/override.h"

enum { KITH_OVERRIDES_MAX = 512 }; /* ids, as many as a host has services */

#define KITH_TIMED_DRAIN_MS_MIN UINT64_C(1000)
#define KITH_TIMED_DRAIN_MS_MAX (UINT64_C(30) * 24 * 3600 * 1000)

struct kith_overridden {
	char id[KITH_SERVICE_ID_MAX + 1]; /* "": the host, which can have only a drain */
	kith_us drained_until;		  /* 0: it has no timed drain */
	uint32_t drained_until_s;	  /* the same in unix time, as it is published */
	char reason[KITH_SERVICE_NOTE_MAX + 1];
	size_t room_bytes;	       /* allocated for an entry of the table; it never shrinks */
	struct kith_override override; /* last, because such an entry ends with its last edit */
};

/* The results are borrowed until the next change. They lack the unused edits, so only
 * kith_overrides_copy() may copy one. */
/* Returns the i-th in the order of the ids, or NULL after the last. */
const struct kith_overridden *kith_overrides_at(const struct kith_offers *o, uint32_t i);
/* Returns NULL if the id has neither an override nor a timed drain. */
const struct kith_overridden *kith_overrides_find(const struct kith_offers *o, const char *id);
/* Returns NULL if the id has no override. */
const struct kith_override *kith_override_of(const struct kith_offers *o, const char *id);
/* Returns the reason of the id's timed drain, which may be "", or NULL if it has none. */
const char *kith_timed_drain_reason(const struct kith_offers *o, const char *id);
/* Returns the unix time at which the id's timed drain ends, or 0 if it has none. */
uint32_t kith_timed_drain_until_s(const struct kith_offers *o, const char *id);

/* Replaces the override of an id, and publishes the result. After an error, nothing has changed.
 * - KITH_ETOOBIG: the service would be too large with it and with all tags of its checks. A change
 *   that adds no tag and no meta always fits.
 * - KITH_EFULL: the host has too many overrides, or no room for the larger record.
 * - The other errors of kith_node_service_put(). */
[[nodiscard]] int kith_overrides_set(struct kith_offers *o, kith_us now, const char *id,
				     const struct kith_override *v);

/* --- for the other files of registry --- */

/* Replaces all that is decided about wanted->id, without a test of its size, and publishes it. */
[[nodiscard]] int kith_overrides_put(struct kith_offers *o, kith_us now,
				     const struct kith_overridden *wanted);
/* Only enters it in the table. KITH_EFULL if the id is new there; KITH_ENOMEM if it is new, or
 * has more edits than ever before. */
[[nodiscard]] int kith_overrides_store(struct kith_offers *o, const struct kith_overridden *e);
/* Removes the id from the table if nothing is decided about it. */
void kith_overrides_prune(struct kith_offers *o, const char *id);
/* Returns a copy of what is decided about the id, which may be nothing. */
struct kith_overridden kith_overrides_copy(const struct kith_offers *o, const char *id);
void kith_overrides_free(struct kith_offers *o);
/* Writes an entry for the file of services. It lies under the key "override". */
void kith_overrides_write_entry(const struct kith_offers *o, const struct kith_overridden *e,
				struct kith_writer *w);
/* Restores the map under that key, whose texts the caller has read. The caller publishes the result.
 * KITH_EMALFORMED, and the errors of kith_overrides_store(). */
[[nodiscard]] int kith_overrides_restore(struct kith_offers *o, kith_us now, const char *id,
					 const char *reason, struct kith_value map);

#endif
