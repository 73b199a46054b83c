/* SPDX-License-Identifier: ISC */
/* daemon/net/http_admit.h: the limits on HTTP connections; see LIMITS in kith-api(7). */
#ifndef KITH_DAEMON_HTTP_ADMIT_H
#define KITH_DAEMON_HTTP_ADMIT_H

#include "daemon/runtime/host.h"

/* Over TCP, and as many over the unix socket: enough for 5,000 blocking requests. */
enum { KITH_HTTPD_CONNECTIONS = 8192 };

/* Returns whether a new connection fits. Otherwise it counts the refusal and sends the client an
 * error; the caller closes fd. `open` counts the connections over the unix socket and over TCP, and
 * `same_host` those from the client's host, if that is a remote one. */
bool kith_httpd_admit(struct kith_host *host, int fd, const uint32_t open[2], bool is_tcp,
		      uint32_t same_host);

#endif
