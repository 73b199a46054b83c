/* SPDX-License-Identifier: ISC */
/*
 * front/http/http_gate.h: who may ask what over HTTP.
 *
 *	with the token        everything, except on the page socket
 *	the page socket       may read
 *	other unix sockets    a program may do all that the socket allows; a browser may read
 *	loopback, without     may look, but at no secrets
 *	a local network       may read, like control.read-group; http.monitor puts loopback here too
 *	the network, without  nothing
 *
 * Any web page can make a browser reach loopback, and through a tunnel every other listener, also under a
 * name that its author's DNS points there (DNS rebinding). Browsers in kith-api(7) has the rules.
 */
#ifndef KITH_QUERY_HTTP_GATE_H
#define KITH_QUERY_HTTP_GATE_H

#include "front/http/http.h"

enum kith_http_right {
	KITH_HTTP_NOTHING,
	KITH_HTTP_FOREIGN, /* nothing: it is a page of somebody else's that asks */
	KITH_HTTP_READ,    /* look, but at no secrets */
	KITH_HTTP_BROWSE,  /* the same, because the client may be a browser */
	KITH_HTTP_LOOK,    /* also at the history and the like */
	KITH_HTTP_TRUSTED, /* change too, by http.local-changes, but still see no secrets */
	KITH_HTTP_CHANGE
};

enum kith_http_right kith_http_right_of(const struct kith_http_asked *asked,
					const struct kith_http_host *own);
/* The same, but the token may also be an argument of the call. */
enum kith_http_right kith_http_right_of_call(const struct kith_http_call *c,
					     const struct kith_http_asked *asked);

#endif
