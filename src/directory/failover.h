/* SPDX-License-Identifier: ISC */
/*
 * directory/failover.h: failover lists. A list answers with its first entry that has a
 * preferred instance. An entry reads: SERVICE [same-zone | zone=ZONE] [tag=[!]TAG]...
 */
#ifndef KITH_DIRECTORY_FAILOVER_H
#define KITH_DIRECTORY_FAILOVER_H

#include "directory/grade.h"

enum {
	KITH_FAILOVERS_MAX = 256,
	KITH_FAILOVER_ENTRIES_MAX = 16,
	KITH_FAILOVER_WORD_MAX = 63, /* a DNS label */
	KITH_FAILOVER_TAGS_MAX = 6,
	KITH_FAILOVER_TEXT_SIZE = 576
};

struct kith_failover_entry {
	char service[KITH_FAILOVER_WORD_MAX + 1];
	char zone[KITH_FAILOVER_WORD_MAX + 1]; /* "": any */
	/* A blank follows each tag. An instance needs all, and must lack those that begin with '!'. */
	char tags[KITH_FAILOVER_TAGS_MAX * (KITH_FAILOVER_WORD_MAX + 2) + 1];
	bool is_same_zone;
};

struct kith_failover {
	char name[KITH_FAILOVER_WORD_MAX + 1];
	uint32_t count;
	struct kith_failover_entry entries[KITH_FAILOVER_ENTRIES_MAX];
};

/* Parses an entry. Returns NULL, or the problem and its cure. */
const char *kith_failover_parse(struct kith_failover_entry *e, const char *text);
/* Writes an entry in the form that kith_failover_parse() reads. Returns `out`. */
const char *kith_failover_text(const struct kith_failover_entry *e,
			       char out[KITH_FAILOVER_TEXT_SIZE]);

/* Ignores letter case. Returns NULL if there is no such list. */
const struct kith_failover *kith_failover_find(const struct kith_directory *d,
					       struct kith_bytes name);
/* Returns the index of the last change to the list of this name, or to one of its services.
 * Returns UINT64_MAX for an unknown name, so that no request waits for it. */
uint64_t kith_failover_index(const struct kith_directory *d, struct kith_bytes name);
/* Returns the first entry among those whose answer has the best grade, or NULL. */
const struct kith_failover_entry *kith_failover_choose(struct kith_directory *d,
						       const struct kith_failover *list,
						       bool only_passing,
						       enum kith_purpose purpose);
/* Reports a lookup of the entries before the chosen one, which may be NULL, so that a closed port
 * among them stays under test. Returns true if the answer should wait. */
bool kith_failover_look_up(struct kith_directory *d, const struct kith_failover *list,
			   const struct kith_failover_entry *chosen, kith_us now);

/* Returns all instances of the entry's service; none if `e` is NULL. */
struct kith_offer_range kith_failover_offers(const struct kith_directory *d,
					     const struct kith_failover_entry *e);
/* Returns the zone that the entry selects; "" for any. */
const char *kith_failover_zone(const struct kith_directory *d, const struct kith_failover_entry *e);

/* Returns whether the instance satisfies the `tags` of an entry. Letter case does not count. */
bool kith_failover_admits(const char *tags, const struct kith_service *s);

/* The selection points into this struct, so do not copy it. */
struct kith_failover_selection {
	struct kith_selection selection;
	const char *zone, *tags;
};
/* Selects the instances that have the entry's zone and tags; none if `e` is NULL. */
void kith_failover_select(struct kith_directory *d, const struct kith_failover_entry *e,
			  bool only_passing, struct kith_failover_selection *f);

#endif
