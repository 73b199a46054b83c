/* SPDX-License-Identifier: ISC */
/* host/clock.h: the two clocks, and fresh entropy: all that the daemon asks the world for. */
#ifndef KITH_HOST_CLOCK_H
#define KITH_HOST_CLOCK_H

#include <kith/kith.h>

/* Microseconds that also count while the machine sleeps. */
kith_us kith_clock_now(void);
int64_t kith_clock_unix_ms(void);
/* The kernel says that the wall clock is synchronised. */
bool kith_clock_is_trusted(void);
/* Arms a CLOCK_REALTIME timerfd. It becomes readable when the clock is set, or after a day. */
void kith_clock_watch(int timer_fd);
/* Fills out from the kernel's generator; waits for it early in the boot. Aborts if there is none. */
void kith_clock_entropy(void *out, size_t len);
/* Gives a node fresh entropy. Call it before each input that can create a key: this process may have
 * been restored from a memory snapshot since the last input. */
void kith_clock_reseed(struct kith_node *node);

#endif
