/* SPDX-License-Identifier: ISC */
/* core/detector/watch.h: starts the probes that core/mesh/watch.c asks for, beside the regular one. */
#ifndef KITH_CORE_WATCH_H
#define KITH_CORE_WATCH_H

struct kith_node;

void kith_watch_on_period(struct kith_node *n);

#endif
