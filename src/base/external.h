/* SPDX-License-Identifier: ISC */
/* base/external.h: marks and identifies external services, alike in kithd and libkith-client. */
#ifndef KITH_BASE_EXTERNAL_H
#define KITH_BASE_EXTERNAL_H

#include <kith/types.h>

/* The mark is a pair in the service's meta, so every member stores and relays it. */
#define KITH_EXTERNAL_KEY "kith-external"
#define KITH_EXTERNAL_VALUE "true"

/* Returns a stand-in for the owner's id that is the same for every checker: the port and an
 * FNV-1a hash of the address. An IP address counts in its canonical form, and a host name in lower
 * case and without a final dot. */
struct kith_mid kith_external_owner(struct kith_bytes address, uint16_t port);

#endif
