/* SPDX-License-Identifier: ISC */
/*
 * registry/check_target.h: validates the target of a check, and rewrites each spelling that
 * Go's dialer accepts into the one that kithd and libcurl read.
 *
 *	8080, :8080              127.0.0.1:8080
 *	[10.0.0.5]:80, [db]:80   10.0.0.5:80, db:80
 *	HTTP://:80/health        http://127.0.0.1:80/health
 *
 * Each function works in place, on at least KITH_CHECK_TARGET_MAX + 1 bytes. It returns false if
 * the target is invalid, or would grow beyond that size.
 */
#ifndef KITH_QUERY_CHECK_TARGET_H
#define KITH_QUERY_CHECK_TARGET_H

/* [HOST:]PORT; after a colon, the port may be a name such as "ssh". */
bool kith_target_fit_tcp(char *target);
/* The same, optionally followed by /SERVICE. */
bool kith_target_fit_grpc(char *target);
bool kith_target_fit_url(char *target);

#endif
