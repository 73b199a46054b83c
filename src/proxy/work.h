/* SPDX-License-Identifier: ISC */
/* proxy/work.h: runs a function that may block in a thread of its own, so that no connection waits. */
#ifndef KITH_PROXY_WORK_H
#define KITH_PROXY_WORK_H

/* Calls `run` in a new thread, and then `on_done`, which may be NULL, in the loop. */
void kith_work(void (*run)(void *ctx), void (*on_done)(void *ctx), void *ctx);

#endif
