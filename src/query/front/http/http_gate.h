/* SPDX-License-Identifier: ISC */
/*
 * query/front/http/http_gate.h: who may ask what over HTTP.
 *
 *	the unix socket       everything: its mode and group decide who reaches it
 *	with the token        everything
 *	loopback, without     may look
 *	the network, without  nothing
 *
 * A browser on this host reaches loopback, too, for whoever wrote the page that it shows. So a request
 * without the token must be for an address, one of this host's names, or a name in http.host-name: a name
 * that somebody else's DNS turns to 127.0.0.1 is refused (DNS rebinding). And a page of another origin
 * is refused.
 */
#ifndef KITH_QUERY_HTTP_GATE_H
#define KITH_QUERY_HTTP_GATE_H

#include "query/front/http/http.h"

enum kith_http_right {
	KITH_HTTP_NOTHING,
	KITH_HTTP_FOREIGN, /* nothing: it is a page of somebody else's that asks */
	KITH_HTTP_LOOK,
	KITH_HTTP_CHANGE
};

enum kith_http_right kith_http_right_of(const struct kith_http_asked *asked,
					const struct kith_http_host *own);

#endif
