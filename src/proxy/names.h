/* SPDX-License-Identifier: ISC */
/* proxy/names.h: resolves the host names of instances off the loop, and again every 30 seconds. */
#ifndef KITH_PROXY_NAMES_H
#define KITH_PROXY_NAMES_H

#include "proxy/choice.h"

/* `on_change` is called when a name has other addresses. It must look up every name that it still uses. */
void kith_names_init(void (*on_change)(void));
/* Appends the addresses that the IP address or name has now, at this port. */
void kith_names_add(struct kith_choice_row *row, const char *host, uint16_t port);

#endif
