/* SPDX-License-Identifier: ISC */
/*
 * daemon/runtime/log_queue.h: a thread that writes the log's lines, so that a stalled reader or
 * disk never stops the event loop. O_NONBLOCK would not do: files ignore it, and other processes
 * share the flag.
 */
#ifndef KITH_DAEMON_LOG_QUEUE_H
#define KITH_DAEMON_LOG_QUEUE_H

#include <stddef.h>
#include <stdint.h>

enum { KITH_LOG_QUEUE_BYTES = 256 << 10 }; /* wait, besides as many that the thread has taken */

struct kith_log_queue;

/* Borrows fd. Returns NULL without memory or a thread. */
struct kith_log_queue *kith_log_queue_new(int fd);
/* Flushes the queue and frees it. If the reader stalls, abandons the queue and its thread. */
void kith_log_queue_free(struct kith_log_queue *q);
/* Copies whole lines. Returns false if they do not fit. */
bool kith_log_queue_add(struct kith_log_queue *q, const char *lines, size_t len);
/* Waits until all lines are written. Returns false after a second without success. */
bool kith_log_queue_flush(struct kith_log_queue *q);
/* Returns the number of lines that write(2) refused. */
uint64_t kith_log_queue_failures(struct kith_log_queue *q);

#endif
