/* SPDX-License-Identifier: ISC */
/*
 * fetch/words.h: what kithd and kith-check say to each other, a packet each, over a socket of the kind
 * SOCK_SEQPACKET that is kith-check's standard input:
 *
 *	kithd       "TOKEN TIMEOUT_MS INSECURE METHOD URL"     INSECURE: 1: whatever certificate, else 0
 *	            " WORD" ... "\n"                           see below
 *	            "NAME: VALUE\n" ...                        headers, if any
 *	            "\nBODY"                                   if there is one
 *	kith-check  "TOKEN STATUS TEXT"                        of the HTTP answer, with its first line and
 *	                                                       some of its body; STATUS 0 or 2: there was
 *	                                                       none, TEXT says why
 *
 * Each WORD is optional, and an unknown one is skipped:
 *
 *	grpc           call gRPC's health check for the service BODY; STATUS is 200 for SERVING
 *	handshake      only connect with TLS; STATUS is 200 on success
 *	no-redirects   a redirect is the answer
 *	same-machine   a redirect to another machine fails
 *	contains=HEX   STATUS is KITH_FETCH_LACKS_TEXT more unless the body has these bytes
 *	name=HOST      the server name that TLS sends and verifies
 *
 * TOKEN is kithd's, in decimal digits. When the socket closes, kith-check ends.
 */
#ifndef KITH_FETCH_WORDS_H
#define KITH_FETCH_WORDS_H

#include <errno.h>
#include <unistd.h>

enum {
	KITH_FETCH_SKIPPED = 1, /* STATUS: kith-check lacked the resources or the time to ask */
	KITH_FETCH_REFUSED = 2, /* STATUS: nothing listens there */
	KITH_FETCH_LACKS_TEXT = 1000, /* an HTTP status has three digits */
	KITH_FETCH_REQUEST_MAX = 16384,
	KITH_FETCH_TEXT_MAX = 4096,
	KITH_FETCH_PACKET_MAX = KITH_FETCH_TEXT_MAX + 64
};

/* Returns true if an errno value is about this host's resources and not about the checked service. */
static inline bool kith_is_shortage(int error)
{
	return error == EMFILE || error == ENFILE || error == ENOMEM || error == ENOBUFS ||
	       error == EAGAIN;
}

/* Resolvers do not report why a lookup failed, so their callers test for a shortage afterwards. */
static inline bool kith_lacks_descriptors(void)
{
	int fds[2];

	if (pipe(fds) != 0)
		return true;
	close(fds[0]);
	close(fds[1]);
	return false;
}

#endif
