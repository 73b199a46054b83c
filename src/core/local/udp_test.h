/* SPDX-License-Identifier: ISC */
/*
 * core/local/udp_test.h: decides when a member behind NAT reaches its hubs over TCP.
 *
 * - Nothing happens until the node doubts UDP; see core/mesh/no_udp.c. A test then pings each hub five
 *   times by UDP, and at its end dials the hubs that have no connection.
 * - Tests repeat at doubling intervals, which begin anew after the first connection or a lost one.
 *   So does a move that removes the NAT mark, because the doubt ends until the mark is back.
 * - A sign that an unconnected hub can be reached starts one more test.
 * - One ack of any hub by UDP ends the doubt, and closes all connections.
 */
#ifndef KITH_CORE_UDP_TEST_H
#define KITH_CORE_UDP_TEST_H

#include "core/runtime/timer.h"
#include "core/transport/fallback.h"

struct kith_udp_test {
	bool is_on;		/* the node doubts UDP */
	bool has_fallen_back;	/* it lacked UDP at the last review */
	uint8_t pings;		/* of the running test; 0: none runs */
	kith_us on_at;		/* the last change of is_on */
	kith_us synced_at;	/* with a hub, or KITH_NEVER */
	kith_us began_at;	/* the last test */
	kith_us due_at, gap_us; /* of the regular tests */
	struct kith_timer timer;
};

[[nodiscard]] bool kith_udp_test_init(struct kith_node *n);
void kith_udp_test_fini(struct kith_node *n);
/* Starts or ends the tests. Call it after anything that can change kith_mesh_doubts_udp(). */
void kith_udp_test_review(struct kith_node *n);
/* Returns whether a seed has answered over TCP, and the first test needs a few more seconds. */
bool kith_udp_test_is_pending(const struct kith_node *n);
/* Returns whether a hub has just completed a sync and a seed rejects frames, so that another sync is
 * useless. */
bool kith_udp_test_is_futile(const struct kith_node *n);
/* A series of greetings of p begins, as after its restart. */
void kith_udp_test_on_greeting(struct kith_node *n, const struct kith_peer *p);
/* A sync with p is complete. */
void kith_udp_test_on_sync(struct kith_node *n, const struct kith_peer *p);
/* See struct kith_fallback_hooks. */
void kith_udp_test_on_connected(struct kith_node *n, const struct kith_addr *to);
void kith_udp_test_on_ended(struct kith_node *n, const struct kith_addr *to,
			    enum kith_fallback_end how);

#endif
