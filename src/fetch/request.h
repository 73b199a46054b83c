/* SPDX-License-Identifier: ISC */
/* fetch/request.h: parses kithd's packet, which fetch/words.h defines. */
#ifndef KITH_FETCH_REQUEST_H
#define KITH_FETCH_REQUEST_H

#include <stdint.h>

enum kith_fetch_kind { KITH_FETCH_HTTP, KITH_FETCH_GRPC, KITH_FETCH_HANDSHAKE };

/* The texts point into the packet, and are "" if absent. */
struct kith_fetch_request {
	uint64_t token;
	long timeout_ms;
	enum kith_fetch_kind kind;
	bool is_insecure, ignores_redirects, stays_on_machine;
	const char *method, *url, *tls_name, *body, *contains;
	const char *headers; /* lines */
};

/* Cuts the packet, a C string, into its parts. Returns false if it is malformed. */
bool kith_fetch_request_parse(char *packet, struct kith_fetch_request *r);

#endif
