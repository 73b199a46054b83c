/* SPDX-License-Identifier: ISC */
/*
 * client/wake.h: the one descriptor that a program polls: an epoll set of a socket and a timer.
 *
 * Any call may read the change of any topic from the socket. The timer then keeps the descriptor
 * readable until the program has asked about that topic. The program may have lost interest, so
 * each round of its calls that omits the topic doubles the time until the next reminder.
 */
#ifndef KITH_CLIENT_WAKE_H
#define KITH_CLIENT_WAKE_H

#include "client/topic.h"

#include <time.h>

struct kith_wake {
	int fd, timer_fd;     /* -1 until the program asks for the descriptor */
	struct timespec mark; /* identifies the timer; see kith_wake_open() */
	int socket_fd;	      /* borrowed, or -1 */
	int64_t timer_ms;     /* as it is set; INT64_MAX: off */
	int64_t remind_ms;    /* of unreported topics */
	uint64_t round;	      /* ends when the program asks about a topic for the second time */
	unsigned ignored;     /* rounds since the last news */
};

void kith_wake_init(struct kith_wake *w);
/* Creates the descriptor unless it exists. Returns false and sets errno if that fails. */
[[nodiscard]] bool kith_wake_open(struct kith_wake *w);
/* Forgets the descriptors that a forked child has closed or replaced. */
void kith_wake_verify(struct kith_wake *w);
/* Gives a forked child a set of its own under the same number. */
void kith_wake_after_fork(struct kith_wake *w);
void kith_wake_close(struct kith_wake *w);
/* Replaces the socket, which must still be open. Returns false without memory. */
bool kith_wake_follow(struct kith_wake *w, int socket_fd);
/* Makes the descriptor readable from `at_ms` on, on kith_now_ms(). */
void kith_wake_at(struct kith_wake *w, int64_t at_ms);
/* Ends a call about the topic `t`, which may be NULL. The library has other work at `due_ms`. */
void kith_wake_plan(struct kith_wake *w, struct kith_topics *topics, struct kith_topic *t,
		    int64_t due_ms);

#endif
