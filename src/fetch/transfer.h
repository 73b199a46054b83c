/* SPDX-License-Identifier: ISC */
/*
 * fetch/transfer.h: one check, from kithd's request to its result. Each redirect is a new request
 * of libcurl, because libcurl would keep the method after a 303, and forget the TLS server name.
 *
 *	kith_transfer_new() -> kith_transfer_start() -> libcurl runs -> kith_transfer_end()
 *	                                ^------------ a redirect ------------'
 *
 * kith_transfer_watch() can produce the result earlier, while libcurl runs.
 */
#ifndef KITH_FETCH_TRANSFER_H
#define KITH_FETCH_TRANSFER_H

#include "fetch/compat.h"
#include "fetch/request.h"
#include "fetch/search.h"
#include "fetch/words.h"
#include <sys/socket.h>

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
	char *location;				 /* owned; the response's header, or NULL */
	int64_t started_ms;
	int64_t head_ms; /* when the headers of the HTTP response ended, or 0 */
	int64_t lost_ms; /* the part of the timeout that kith-check's own delays took */
	size_t body_bytes;
	struct kith_body_search search; /* for request.contains */
	unsigned redirects;
	struct sockaddr_storage first_peer;  /* the address of the first request */
	bool has_left_host, has_left_origin; /* the current URL, compared with the first */
	bool is_full, is_resolved, lacked_socket, has_coding, decodes;
	bool refused_machine;	     /* a redirect led to another machine than request allows */
	bool is_abandoned;	     /* the result is out, and only a lookup still runs */
	long grpc_status;	     /* -1 until it arrives */
	char error[CURL_ERROR_SIZE]; /* from libcurl, or gRPC's message */
	char packet[];
};

/* Returns the time of the monotonic clock. */
int64_t kith_transfer_now_ms(void);
/* Copies the packet. Returns NULL when out of memory. */
struct kith_transfer *kith_transfer_new(const char *packet);
void kith_transfer_free(struct kith_transfer *t);
/* Each returns true if a request is under way, and false if the result is ready. */
bool kith_transfer_start(struct kith_transfer *t, CURLM *multi);
bool kith_transfer_end(struct kith_transfer *t, CURLM *multi, CURLcode code);
/* Call it around each run of libcurl, with the time since the last call in which kith-check could
 * not react to its sockets. An abandoned transfer must live until libcurl ends it. */
bool kith_transfer_watch(struct kith_transfer *t, CURLM *multi, int64_t now_ms, int64_t lag_ms);

#endif
