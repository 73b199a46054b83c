/* SPDX-License-Identifier: ISC */
/* host/thread.h: starts a thread that leaves all signals to the main loop. */
#ifndef KITH_HOST_THREAD_H
#define KITH_HOST_THREAD_H

#include <pthread.h>

/* Returns 0 or an errno value. */
int kith_thread_start(pthread_t *thread, void *(*run)(void *), void *ctx);

#endif
