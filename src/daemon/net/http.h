/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/http.h: the sockets of HTTP: the unix sockets beside the one for kith, and TCP where
 * http.listen says so. libmicrohttpd reads requests and writes answers within our loop, without a
 * thread; what is answered is front/http/http.h's.
 *
 *	accept --libmicrohttpd--> a complete request --kith_http_ask()--> an answer at once, or else the
 *	connection sleeps until kith_httpd_flush() finds it at the end of a turn
 *
 * A kithd that was built without it refuses to be told to listen (http_none.c).
 */
#ifndef KITH_DAEMON_HTTP_H
#define KITH_DAEMON_HTTP_H

#include "daemon/runtime/host.h"
#include "daemon/net/grants.h"
#include "daemon/net/listen.h"
#include "front/http/http.h"

/* Listening sockets, opened before the node exists. */
struct kith_http_sockets {
	int local;      /* -1: none */
	char path[256]; /* of the unix socket */
	bool has_app;   /* the socket for control.app-group and control.read-group is open */
	int app;
	char app_path[256];
	bool has_page; /* the read-only socket for the status page is open */
	int page;
	char page_path[256];
	struct kith_grants grants;
	struct kith_listens tcp;
};

struct kith_httpd;

/* Opens them. Without the unix socket kithd runs all the same, and says so; an address that is configured
 * must be had. 0, or an exit code with sentences in r; log may be NULL. */
[[nodiscard]] int kith_httpd_open(struct kith_http_sockets *s, const struct kith_conf *c,
				  struct kith_log *log, struct kith_report *r);
void kith_httpd_close(struct kith_http_sockets *s);
/* Serves them; all is borrowed. 0, or KITH_ENOMEM; *out is NULL where there is nothing to serve. */
[[nodiscard]] int kith_httpd_start(struct kith_httpd **out, struct kith_host *host,
				   const struct kith_http_sockets *s, const struct kith_http_host *lent);
void kith_httpd_stop(struct kith_httpd **h);

/* Once at the end of each turn of the loop: time passes, and answers go out. h may be NULL, here and
 * below. Returns true if the cache of answers has just emptied. */
bool kith_httpd_flush(struct kith_httpd *h);
kith_us kith_httpd_deadline(const struct kith_httpd *h);
/* No answer is still to be sent. */
bool kith_httpd_is_flushed(const struct kith_httpd *h);
/* NULL serves nothing, and has counted nothing. */
struct kith_http_counters kith_httpd_counted(const struct kith_httpd *h);
/* Whether this kithd was built with it; the library's name and version. */
bool kith_httpd_is_built(void);
const char *kith_httpd_version(void);
/* The handler of kith.import; NULL without HTTP. */
extern void (*const kith_httpd_import)(struct kith_request *r);

#endif
