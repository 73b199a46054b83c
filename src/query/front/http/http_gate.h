/* SPDX-License-Identifier: ISC */
/*
 * query/front/http/http_gate.h: who may ask what over HTTP.
 *
 *	the unix socket       everything: its mode and group decide who reaches it
 *	with the token        everything
 *	loopback, without     may look
 *	a local network       may read, like control.read-group; http.monitor puts loopback here too
 *	the network, without  nothing
 *
 * Any web page can make a local browser reach loopback, also under a name that its author's DNS points
 * there (DNS rebinding). So without the token, the Host must be an address, localhost, the name that
 * uname(2) gives, or one in http.host-name. A request from another origin is refused.
 */
#ifndef KITH_QUERY_HTTP_GATE_H
#define KITH_QUERY_HTTP_GATE_H

#include "query/front/http/http.h"

enum kith_http_right {
	KITH_HTTP_NOTHING,
	KITH_HTTP_FOREIGN, /* nothing: it is a page of somebody else's that asks */
	KITH_HTTP_READ,    /* look, but at no secrets */
	KITH_HTTP_LOOK,
	KITH_HTTP_CHANGE
};

enum kith_http_right kith_http_right_of(const struct kith_http_asked *asked,
					const struct kith_http_host *own);

#endif
