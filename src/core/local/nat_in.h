/* SPDX-License-Identifier: ISC */
/* core/local/nat_in.h: the parts of core/local/nat.h. Each uses only those above it here. */
#ifndef KITH_CORE_NAT_IN_H
#define KITH_CORE_NAT_IN_H

#include "core/local/nat.h"

/* --- nat_facts.c --- */

/* Keeps the time of the first such event. */
void kith_nat_note(const struct kith_node *n, kith_us *at);
void kith_nat_forget(struct kith_nat_facts *f);
void kith_nat_end_case(struct kith_nat_facts *f);
/* Makes the facts those of a present inner address. Returns false if the node cannot take this outer
 * one. */
bool kith_nat_open_facts(struct kith_node *n, const struct kith_addr *outer);
void kith_nat_note_reached(struct kith_node *n);
/* Returns whether the node advertises an outer address. */
bool kith_nat_is_outside(const struct kith_node *n);
/* Forgets which members have reached the inner address. */
void kith_nat_forget_callers(struct kith_node *n);
/* Adds a sign. Returns whether it begins a run. */
bool kith_nat_doubt(const struct kith_node *n, struct kith_nat_doubt *d, kith_us life_us);
/* Returns whether a review is due, and counts it. The gaps grow with the age of the doubt. */
bool kith_nat_take_review(struct kith_node *n, struct kith_nat_doubt *d, kith_us longest_gap_us);
/* The same if there was a sign since the last review. */
bool kith_nat_take_new_review(struct kith_node *n, struct kith_nat_doubt *d,
			      kith_us longest_gap_us);

/* --- nat_test.c --- */

void kith_nat_enter(struct kith_node *n, enum kith_nat_state state, kith_us wait_us);
kith_us kith_nat_ping_gap_us(const struct kith_nat *t);
struct kith_nat_witness *kith_nat_find_witness(struct kith_nat *t, const struct kith_mid *mid);
/* s has brought it, or is NULL. `is_news` ends a rest. */
void kith_nat_add_witness(struct kith_node *n, const struct kith_stream *s,
			  struct kith_nat_witness next, bool is_news);
/* w may be NULL. */
void kith_nat_dismiss(struct kith_node *n, struct kith_nat_witness *w);
void kith_nat_dismiss_all(struct kith_node *n);
/* w, or for NULL some seed, needs no outer address. */
void kith_nat_prove(struct kith_node *n, struct kith_nat_witness *w);
/* finder.outer has led here. Returns whether the node advertises it, which ends all tests. */
bool kith_nat_note_outer(struct kith_node *n, struct kith_nat_witness finder);
/* Asks the first witness for a call-back. */
void kith_nat_ask(struct kith_node *n);
void kith_nat_on_asked(struct kith_node *n, const struct kith_stream *s,
		       enum kith_seed_result result);
/* The first witness has called back, but not at the inner address so far. */
void kith_nat_await_other_calls(struct kith_node *n);
/* Dials an address, to see whether it leads back. */
void kith_nat_check(struct kith_node *n, const struct kith_addr *candidate);
/* Returns false if it has dialled again. Otherwise says whether the address counts as the node's. */
bool kith_nat_end_check(struct kith_node *n, const struct kith_addr *at,
			enum kith_seed_result result, bool *is_own);
/* The first witness has called back in vain, or has reached only an address that the node cannot take. */
void kith_nat_fail(struct kith_node *n);
void kith_nat_rest(struct kith_node *n);
/* Its `seen` starts a test if that is news. */
void kith_nat_sync_with_seed(struct kith_node *n);

/* --- nat_full.c and nat_partial.c --- */

/* What differs between the meshes. A mesh may be converted in any state. */
struct kith_nat_path {
	/* A seed has seen a foreign address, which has the port of the inner one. */
	void (*on_seen)(struct kith_node *n, const struct kith_stream *s,
			const struct kith_addr *seen);
	/* Returns whether a node without seeds may believe the caller of s. */
	bool (*needs_address)(const struct kith_node *n, const struct kith_stream *s);
	/* The caller of s has dialled a credible address that the record lacks. */
	void (*on_dialled)(struct kith_node *n, const struct kith_stream *s,
			   const struct kith_addr *at);
	void (*on_checked)(struct kith_node *n, const struct kith_addr *at, bool is_own);
	void (*on_timer)(struct kith_node *n);
	void (*on_period)(struct kith_node *n);
};

extern const struct kith_nat_path kith_nat_full, kith_nat_partial;

/* Only a full mesh learns from contact at the inner address. */
void kith_nat_full_on_plain(struct kith_node *n, const struct kith_stream *s);
void kith_nat_full_on_inner_call(struct kith_node *n, const struct kith_mid *mid, uint8_t family);

#endif
