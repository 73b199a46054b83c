/* SPDX-License-Identifier: ISC */
/*
 * directory/closed_in.h: the table of ports under test, in closed_table.c. The directory fills the
 * table and answers from it, and closed.c tests its ports.
 */
#ifndef KITH_DIRECTORY_CLOSED_IN_H
#define KITH_DIRECTORY_CLOSED_IN_H

#include "directory/directory_in.h"

enum { KITH_CLOSED_GOSSIP = 0 }; /* stands for a member's gossip port */

/* The misses in a row that make a port silent. Each is a test with three SYNs or more. With 10 % loss
 * each way, an open port turns silent with 0.19^6 = 5e-5, or with 0.19^9 = 3e-7 once it has replied. */
enum { KITH_CLOSED_FIRST_MISSES = 2, KITH_CLOSED_LATER_MISSES = 3 };

struct kith_closed_port {
	struct kith_ranked in_member, in_queue;
	struct kith_listed_member *member;
	kith_us due_at; /* KITH_NEVER during a test */
	kith_us tested_at;
	uint16_t number;
	uint8_t misses_left; /* 0: it is silent */
	bool is_witness;     /* it gets one test, to show that its service accepts TCP */
};

/* Walks an instance's main port and then its named ports. Starts as zeros. */
struct kith_port_walk {
	size_t at;
	uint16_t number;
	bool has_begun;
};

/* --- for the directory --- */

/* Returns the value for kith_offer.is_closed. */
bool kith_closed_applies(const struct kith_listed_member *m, const struct kith_listed_offer *e);
/* Starts the tests that the member's instances need. Changes no entry of the directory. */
void kith_closed_review(struct kith_directory *d, struct kith_listed_member *m);
/* The member has other addresses. The caller then updates its instances, and after a move of the
 * local node queues all members for a review. */
void kith_closed_on_move(struct kith_directory *d, struct kith_listed_member *m);
/* Repeats the tests of the member's silent ports if it was away in `old`, and is back. */
void kith_closed_follow(struct kith_directory *d, struct kith_listed_member *m,
			const struct kith_member *old);
void kith_closed_drop(struct kith_directory *d, struct kith_listed_member *m);

/* --- for the tests --- */

static inline struct kith_closed_port *kith_closed_port_of_member(struct kith_ranked *item)
{
	return KITH_CONTAINER(item, struct kith_closed_port, in_member);
}

static inline struct kith_closed_port *kith_closed_port_of_queue(struct kith_ranked *item)
{
	return KITH_CONTAINER(item, struct kith_closed_port, in_queue);
}

struct kith_closed_port *kith_closed_port_find(const struct kith_listed_member *m, uint16_t number);
void kith_closed_port_schedule(struct kith_closed *c, struct kith_closed_port *p, kith_us due_at);
/* Adds a port unless it is there. Without memory, it waits for the member's next review. */
void kith_closed_port_add(struct kith_directory *d, struct kith_listed_member *m, uint16_t number,
			  bool is_witness);
void kith_closed_port_drop(struct kith_directory *d, struct kith_closed_port *p);
/* Returns false if the member is gone, or unreachable: its address may then be a stranger's. */
bool kith_closed_is_present(const struct kith_listed_member *m);
/* Returns the address that answers give for this family of the member, or NULL. */
const struct kith_addr *kith_closed_addr(const struct kith_member *m, uint8_t family);
/* Returns whether the instance leads with those addresses, and has only the member's. Any other may
 * have its own firewall. */
bool kith_closed_is_at_host(const struct kith_listed_offer *e);
/* Returns whether it is at its host, and a program has looked its service up. */
bool kith_closed_is_in_use(const struct kith_listed_offer *e);
bool kith_closed_next_port(const struct kith_listed_offer *e, struct kith_port_walk *w);
/* For the gossip port, returns whether the instance has any port. */
bool kith_closed_has_port(const struct kith_listed_offer *e, uint16_t number);
bool kith_closed_is_silent(const struct kith_listed_member *m, uint16_t number);
/* Returns true for the local node, and if the member's gossip port has replied. */
bool kith_closed_is_open(const struct kith_closed *c, const struct kith_listed_member *m);

#endif
