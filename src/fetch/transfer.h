/* SPDX-License-Identifier: ISC */
/*
 * fetch/transfer.h: one check, from kithd's request to its result. Each redirect is a new request
 * of libcurl, because libcurl would keep the method after a 303, and forget the TLS server name.
 *
 *	kith_transfer_new() -> kith_transfer_start() -> libcurl runs -> kith_transfer_end()
 *	                                ^------------ a redirect ------------'
 */
#ifndef KITH_FETCH_TRANSFER_H
#define KITH_FETCH_TRANSFER_H

#include "fetch/request.h"
#include "fetch/words.h"
#include <curl/curl.h>

struct kith_transfer {
	struct kith_transfer *next,
		**link; /* in the caller's list; `link` points to this transfer */
	struct kith_fetch_request request;
	/* The result: STATUS and TEXT of fetch/words.h. */
	long status;
	size_t len;
	char text[KITH_FETCH_TEXT_MAX];

	CURL *easy;				 /* owned; its private pointer is this transfer */
	CURLU *url;				 /* owned; of the current request */
	CURLU *first_url;			 /* owned */
	struct curl_slist *headers, *connect_to; /* owned */
	long elapsed_ms;
	unsigned redirects;
	bool has_left_host, has_left_origin; /* the current URL, compared with the first */
	bool is_full, lacked_socket;
	long grpc_status;	     /* -1 until it arrives */
	char error[CURL_ERROR_SIZE]; /* from libcurl, or gRPC's message */
	char packet[];
};

/* Copies the packet. Returns NULL when out of memory. */
struct kith_transfer *kith_transfer_new(const char *packet);
void kith_transfer_free(struct kith_transfer *t);
/* Each returns true if a request is under way, and false if the result is ready. */
bool kith_transfer_start(struct kith_transfer *t, CURLM *multi);
bool kith_transfer_end(struct kith_transfer *t, CURLM *multi, CURLcode code);

#endif
