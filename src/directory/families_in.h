/* SPDX-License-Identifier: ISC */
/*
 * directory/families_in.h: the table of paths, in families_table.c. The directory fills the
 * table and answers from it, and families.c tests its paths.
 */
#ifndef KITH_DIRECTORY_FAMILIES_IN_H
#define KITH_DIRECTORY_FAMILIES_IN_H

#include "directory/address.h"
#include "directory/directory_in.h"

enum kith_path_basis {
	KITH_PATH_INHERITED, /* no evidence: the member's gossip port decides */
	KITH_PATH_UNTESTED,  /* new, so only one family is given */
	KITH_PATH_REFUSED,   /* nothing listens, and only the first family reported that */
	KITH_PATH_PROVEN     /* a connection was accepted */
};

struct kith_tested_path {
	struct kith_ranked in_member;
	struct kith_link in_all;
	struct kith_listed_member *member;
	kith_us due_at, tested_at;
	uint16_t port;
	enum kith_path_basis basis;
	uint8_t omitted; /* a family, or 0 */
	uint8_t misses, retries;
	bool is_active;	 /* it is tested; a restored port is not, until a lookup */
	bool is_awaited; /* an answer may be waiting for its first test */
	bool is_in_test, is_on_disk;
	bool is_offered, is_wanted; /* only during kith_families_review() */
};

/* --- for the directory --- */

enum { KITH_HOSTS_BYTES = 4 * (1 + KITH_ADDRESS_LIST_BYTES) };

/* Encodes kith_listed_member.hosts, or nothing unless the member is remote and dual-stack. */
struct kith_bytes kith_families_write_hosts(const struct kith_member *m,
					    uint8_t out[KITH_HOSTS_BYTES]);
/* The member is new, or has other addresses. */
void kith_families_on_addresses(struct kith_directory *d, struct kith_listed_member *m);
/* The instance is new, has moved or has recovered, so its server may have started. */
void kith_families_on_offer(struct kith_directory *d, struct kith_listed_member *m,
			    const struct kith_listed_offer *e);
/* Adds the member's paths that programs have looked up, and drops the others. Call
 * kith_listed_member_readdress() afterwards. */
void kith_families_review(struct kith_directory *d, struct kith_listed_member *m);
void kith_families_drop(struct kith_directory *d, struct kith_listed_member *m);
/* Returns the addresses for the answers; borrowed from the member or the instance. */
struct kith_bytes kith_families_addrs(const struct kith_directory *d,
				      const struct kith_listed_member *m,
				      const struct kith_listed_offer *e);
/* Returns the family that must not come first among the member's addresses, or 0. */
uint8_t kith_families_demoted(const struct kith_directory *d, const struct kith_listed_member *m);

/* --- for the tests, the lookups and their explanations --- */

/* Starts to test the instance's port if a lookup calls for that, and returns its path; else NULL.
 * is_new: the answers have not had the instance yet. */
struct kith_tested_path *kith_path_want(struct kith_directory *d, struct kith_listed_member *m,
					const struct kith_listed_offer *e, bool is_new);
/* Returns the local node's first family, unless the member's gossip port is dead in that. */
uint8_t kith_families_main(const struct kith_families *t, const struct kith_listed_member *m);
uint8_t kith_families_second(const struct kith_families *t);
struct kith_tested_path *kith_path_of(struct kith_link *link);
struct kith_tested_path *kith_path_find(const struct kith_listed_member *m, uint16_t port);
/* Returns the path whose result applies to this port, or NULL. */
const struct kith_tested_path *kith_path_deciding(const struct kith_listed_member *m,
						  uint16_t port);
/* Returns true if a port that is dead in this family keeps its address, in the last place. */
bool kith_families_only_demote(const struct kith_families *t, const struct kith_listed_member *m,
			       uint8_t family);
/* Returns NULL if the table is full, or without memory. */
struct kith_tested_path *kith_path_add(struct kith_directory *d, struct kith_listed_member *m,
				       uint16_t port, enum kith_path_basis basis, uint8_t omitted);
/* Makes its test due, if it is active. */
void kith_path_hurry(struct kith_families *t, struct kith_tested_path *p);
/* Returns true for a gossip port that lacks a family. */
bool kith_path_is_broken(const struct kith_tested_path *p);

#endif
