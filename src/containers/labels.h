/* SPDX-License-Identifier: ISC */
/*
 * containers/labels.h: sorts a container's labels into sections, one for each service.
 *
 *	kith.service.NAME.KEY=VALUE             the line KEY of [service.NAME]; its id is CONTAINER:NAME
 *	kith.service=NAME[:PORT], kith.KEY=..   the same for one service; its id is CONTAINER
 *
 * The fixed words of a label may have any case, and blanks around a value do not count.
 */
#ifndef KITH_CONTAINERS_LABELS_H
#define KITH_CONTAINERS_LABELS_H

#include "base/text.h"
#include "containers/container.h"

enum { KITH_SECTIONS_MAX = 16, KITH_FAULT_SIZE = 256 };

struct kith_section {
	char id[2 * KITH_CONTAINER_NAME_SIZE], name[KITH_CONTAINER_NAME_SIZE];
	char prefix[KITH_CONTAINER_NAME_SIZE +
		    16];	     /* of its labels: "kith." or "kith.service.NAME." */
	json_t *lines;		     /* owned: [[key, value]] */
	char fault[KITH_FAULT_SIZE]; /* "": none */
};

struct kith_sections {
	struct kith_section all[KITH_SECTIONS_MAX];
	size_t count;
	char notice[2 * KITH_FAULT_SIZE]; /* about the labels that belong to no section; "": none */
};

/* Ignores each label that equals the image's, unless the container itself has kith.image-labels=yes. */
void kith_sections_read(struct kith_sections *s, const struct kith_container *c,
			const json_t *image_labels);
void kith_sections_clear(struct kith_sections *s);
/* Returns 1 for yes, on, true or 1, 0 for their opposites, and otherwise -1. */
int kith_label_switch(const char *value);
/* Writes the sentence into a fault, unless that already has one. Returns false. */
[[gnu::format(printf, 2, 3)]] bool kith_fault(char fault[KITH_FAULT_SIZE], const char *format, ...);

#endif
