/* SPDX-License-Identifier: ISC */
/*
 * wire/service.h: the body of a service record, kind 2: what a host offers, one instance a record. Who may
 * offer it, and which record of two counts, is core/ingest/store's and core/services/catalogue's.
 *
 *	0 key[8] | 8 flags | 9 health | 10 since u32 | 14 port u16 | 16 weight u16 | len8 name | len8 id |
 *	len8 note | len16 addrs | len16 ports | len16 tags | len16 meta
 *
 * The last four are msgpack values, or nothing: arrays of texts, maps of text to number and of text to
 * text. Of one that is deleted key and flags count alone. Bytes after these belong to a later version and
 * are skipped. Nothing is copied: what is read points into the body.
 *
 * Tags and meta that find no room in the record are told in records of their own, the parts of the service
 * (core/services/parts.h). Its own body ends with the first line then, and the second is the body of a
 * part:
 *
 *	... len16 ports | parts u8 | digest[8]
 *	0 key[8] | 8 flags | 9 index u8 | piece ...
 *
 * Any body but that of a part or an inventory may go on with a manifest (core/services/manifest.h):
 *
 *	... | 1 u8 | hash[16]
 */
#ifndef KITH_WIRE_SERVICE_H
#define KITH_WIRE_SERVICE_H

#include <kith/types.h>

enum { KITH_SERVICE_KEY = 8 };
enum kith_service_flag {
	KITH_SERVICE_DELETED = 1 << 0,     /* it is offered no longer */
	KITH_SERVICE_MAINTENANCE = 1 << 1, /* it is drained */
	KITH_SERVICE_CUT = 1 << 2,         /* its tags and meta are in its parts */
	KITH_SERVICE_PART = 1 << 3,        /* it is one of those */
	KITH_SERVICE_LASTING = 1 << 4,     /* a deletion that stays until an inventory replaces it */
	KITH_SERVICE_INVENTORY = 1 << 5    /* a deletion that is a page of core/services/inventory.h */
};
enum { KITH_SERVICE_DIGEST = 8, KITH_SERVICE_PART_HEAD = KITH_SERVICE_KEY + 2 };
enum { KITH_MANIFEST_TAG = 1, KITH_MANIFEST_HASH = 16 };

struct kith_service_body {
	uint8_t key[KITH_SERVICE_KEY]; /* of the id, so that two of an owner have two */
	uint8_t flags;
	uint8_t health;        /* enum kith_service_health */
	uint32_t since;        /* unix seconds: it has this health */
	uint16_t port, weight;
	struct kith_bytes name, id, note;           /* borrowed */
	struct kith_bytes addrs, ports, tags, meta; /* borrowed msgpack */
	uint8_t parts;           /* CUT: how many, */
	uint8_t digest[KITH_SERVICE_DIGEST]; /* and of what they hold together */
	uint8_t index;           /* PART: its place from 1 on, */
	struct kith_bytes piece; /* and what it holds, borrowed; of the others key and flags count alone */
};

/* KITH_EMALFORMED: a text or a value is out of its bounds or its form, or the health is unknown. */
[[nodiscard]] int kith_service_body_read(struct kith_bytes body, struct kith_service_body *s);
/* Only finds the fields, for a body that has been read before. Returns false if it is truncated. */
[[nodiscard]] bool kith_service_body_split(struct kith_bytes body, struct kith_service_body *s);
/* Returns the hash of the body's manifest, or NULL if it has none. */
const uint8_t *kith_service_manifest(struct kith_bytes body);
/* *len is room in, length out. KITH_EINVAL: as above; KITH_ETOOBIG: no room. */
[[nodiscard]] int kith_service_body_write(const struct kith_service_body *s, uint8_t *out, size_t *len);

/* Whether the bytes are UTF-8 without control characters, so that they fit on a line. */
bool kith_service_text_is_valid(struct kith_bytes text);
/* The next text of an array of texts, the next pair of a map of text to number: *at = 0 to start; 1, or 0
 * at the end. The bytes are valid. */
[[nodiscard]] int kith_texts_next(struct kith_bytes texts, size_t *at, struct kith_bytes *text);
[[nodiscard]] int kith_ports_next(struct kith_bytes ports, size_t *at, struct kith_bytes *name,
				  uint16_t *port);

#endif
