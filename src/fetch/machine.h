/* SPDX-License-Identifier: ISC */
/* fetch/machine.h: decides whether a redirect stays on the machine that was checked. */
#ifndef KITH_FETCH_MACHINE_H
#define KITH_FETCH_MACHINE_H

#include <sys/socket.h>

/* Returns true if the two IP addresses are equal, or both this machine's. */
bool kith_is_same_machine(const struct sockaddr *a, const struct sockaddr *b);

#endif
