/* SPDX-License-Identifier: ISC */
/* fetch/compat.h: includes libcurl, and holds all differences between its versions from 7.74 on. */
#ifndef KITH_FETCH_COMPAT_H
#define KITH_FETCH_COMPAT_H

#include <curl/curl.h>
#include <limits.h>

#if !CURL_AT_LEAST_VERSION(7, 78, 0)
#define CURLU_ALLOW_SPACE 0 /* these versions always allow spaces */
#endif

static inline const char *kith_curl_url_error(CURLUcode code)
{
#if CURL_AT_LEAST_VERSION(7, 80, 0)
	return curl_url_strerror(code);
#else
	return code == CURLUE_UNSUPPORTED_SCHEME ? "Unsupported URL scheme" : "Malformed URL";
#endif
}

static inline bool kith_curl_allow_only_http(CURL *easy)
{
#if CURL_AT_LEAST_VERSION(7, 85, 0)
	return curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https") == CURLE_OK;
#else
	return curl_easy_setopt(easy, CURLOPT_PROTOCOLS,
				(long)(CURLPROTO_HTTP | CURLPROTO_HTTPS)) == CURLE_OK;
#endif
}

/* When a request times out during a lookup, libcurl blocks until the lookup ends. Older versions
 * cannot turn that off, so kith_transfer_watch() takes over just before the timeout. */
static inline bool kith_curl_never_await_lookup([[maybe_unused]] CURL *easy)
{
#if CURL_AT_LEAST_VERSION(7, 87, 0)
	return curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L) == CURLE_OK;
#else
	return true;
#endif
}

/* From 8.20 on, lookups queue for 20 threads, so names without an answer would fail other checks.
 * The option is given by number, because the library can be newer than its headers were. Older
 * versions reject it, and start a thread for each lookup anyway. */
static inline void kith_curl_never_queue_lookups(CURLM *multi)
{
	const int resolve_threads_max = CURLOPTTYPE_LONG + 20;

	(void)curl_multi_setopt(multi, (CURLMoption)resolve_threads_max, (long)INT_MAX);
}

#endif
