/* SPDX-License-Identifier: ISC */
/*
 * containers/service.h: turns a section of labels into the arguments of kith.register.
 *
 * codec/fields.h marks the fields that a label may set. Every port is translated, and every check
 * calls one of the container's own ports.
 */
#ifndef KITH_CONTAINERS_SERVICE_H
#define KITH_CONTAINERS_SERVICE_H

#include "codec/buf.h"
#include "containers/ports.h"

enum { KITH_CONTAINER_TTL_MS = 90'000, KITH_CONTAINER_RENEW_MS = 30'000 };

struct kith_labelled {
	struct kith_buf full; /* owned; equal to `bare` if there is a fault */
	struct kith_buf
		bare; /* owned; only the name, the id, the container's meta and the TTL check */
	struct kith_inner_port port; /* the server must listen there */
	char fault[KITH_FAULT_SIZE]; /* "": none */
};

/* `engine` is the path of the engine's socket, which marks the service as this engine's. */
void kith_labelled_make(struct kith_labelled *out, const struct kith_section *section,
			const struct kith_container *c, const struct kith_addr_set *host,
			const char *engine);
void kith_labelled_clear(struct kith_labelled *l);

#endif
