/* SPDX-License-Identifier: ISC */
/*
 * fetch/tls.h: the TLS settings of a request. All requests share one store of trusted certificates,
 * because parsing the system's bundle takes about 50 ms. libcurl's own cache needs version 7.87,
 * excludes the hashed directory, and misses updates.
 *
 * If libcurl uses another TLS library than kith-check, it loads the certificates itself.
 */
#ifndef KITH_FETCH_TLS_H
#define KITH_FETCH_TLS_H

#include "fetch/compat.h"
#include "fetch/request.h"

/* Loads the trusted certificates, unless they are current. Returns NULL, or the file that failed. */
const char *kith_tls_refresh_trust(int64_t now_ms);
/* The request must outlive the handle. Returns false if libcurl refuses a setting. */
bool kith_tls_configure(CURL *easy, const struct kith_fetch_request *request);

#endif
