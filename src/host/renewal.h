/* SPDX-License-Identifier: ISC */
/*
 * host/renewal.h: writes a renewed certificate into the state directory and into the identity file,
 * in the saver's thread. One of the two suffices, and the node then confirms the renewal.
 */
#ifndef KITH_HOST_RENEWAL_H
#define KITH_HOST_RENEWAL_H

#include "files/state.h"
#include "host/saver.h"
#include <kith/kith.h>

/* Called in the loop after each write. `why` is NULL if the certificate is on disk. */
typedef void kith_renewal_f(void *ctx, const char *why);

/* The owner sets the first five fields, which are borrowed, and zeroes the rest. */
struct kith_renewal_store {
	struct kith_node *node;
	struct kith_saver *saver;
	const struct kith_state *state;
	kith_renewal_f *on_done;
	void *ctx;
	struct kith_renewal_write *write; /* owned; in progress, or NULL */
};

/* Stores the node's current certificate. Copies `path`, which names the identity file. */
void kith_renewal_store(struct kith_renewal_store *s, const char *path);
/* Call it after the saver has ended. */
void kith_renewal_store_fini(struct kith_renewal_store *s);

#endif
