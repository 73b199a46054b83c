/* SPDX-License-Identifier: ISC */
/*
 * proxy/listeners.h: the listening sockets, and the callers that they accept.
 *
 * Linux accepts a connection to any of its addresses on every interface, so a listener's address
 * protects nothing. Only this host, its containers and the allowed networks may call.
 */
#ifndef KITH_PROXY_LISTENERS_H
#define KITH_PROXY_LISTENERS_H

#include "proxy/route.h"

/* Opens the addresses of the mapping that are not open yet, without serving them. */
[[nodiscard]] bool kith_listeners_open(const struct kith_mapping *m, char why[KITH_PROXY_WHY_SIZE]);
/* Returns true if any proxy listens at this address. Any thread may ask. */
bool kith_listeners_is_marked(const struct kith_addr *a);
/* Returns true, with the reason, if a program that is no proxy listens at one of those addresses. */
bool kith_listeners_is_taken(const struct kith_mapping *m, char why[KITH_PROXY_WHY_SIZE]);
/* Gives the addresses of the route's mapping to that route. */
void kith_listeners_assign(struct kith_proxy_route *r);
/* Accepts the route's waiting clients, and takes its addresses away. */
void kith_listeners_unassign(struct kith_proxy_route *r);
/* Closes the addresses that no route has. */
void kith_listeners_close_unassigned(void);
bool kith_listeners_have(const struct kith_addr *a);
/* Borrows the settings. At clients_max, further clients wait in the kernel's queue. */
void kith_listeners_configure(const struct kith_proxy_settings *s, size_t clients_max);
void kith_listeners_client_ended(void);
/* Returns true if clients have had to wait since the last call. */
bool kith_listeners_were_full(void);

#endif
