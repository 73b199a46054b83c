/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/descriptors.h: the shares of the descriptor limit for HTTP and DNS.
 *
 * RPC connections have no share, because a low limit must still admit a few hundred; see
 * codec/limits.h. kith_tcp_accept() keeps a reserve from all accepted connections.
 */
#ifndef KITH_DAEMON_DESCRIPTORS_H
#define KITH_DAEMON_DESCRIPTORS_H

#include <stdint.h>
#include <sys/resource.h>

/* Each value divides the limit. */
enum kith_fd_share {
	KITH_FDS_HTTP = 2,
	KITH_FDS_HTTP_APPS = 16, /* for applications, and again for readers */
	KITH_FDS_DNS_TCP = 16,	 /* for idle connections, and again for waiting ones */
	KITH_FDS_DNS_FORWARD = 8,
	KITH_FDS_DNS_REPEATS = 16,
	KITH_FDS_LOOKUPS = 8 /* names that one resolver looks up at a time */
};

static_assert(1024 / KITH_FDS_HTTP + 2 * 1024 / KITH_FDS_HTTP_APPS + 2 * 1024 / KITH_FDS_DNS_TCP +
			      1024 / KITH_FDS_DNS_FORWARD + 1024 / KITH_FDS_DNS_REPEATS <
		      1024,
	      "HTTP and DNS together must leave descriptors over");

/* Returns the share of the present limit, but no more than `most`. */
static inline uint32_t kith_fds_of(enum kith_fd_share share, uint32_t most)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) != 0 || files.rlim_cur / share > most)
		return most;
	return (uint32_t)(files.rlim_cur / share);
}

#endif
