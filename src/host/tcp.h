/* SPDX-License-Identifier: ISC */
/*
 * host/tcp.h: the TCP connections between members.
 *
 * The node numbers the streams that it opens with odd ids; accepted ones get even ids. Its output
 * waits in a queue until the socket takes it, and the node then gets WRITABLE.
 *
 * Closing a socket with unread input would destroy its unsent output. A closed stream therefore
 * sends the rest and its end of file, and waits a moment for the peer's. A stream of datagrams may lose
 * its output, and closes at once.
 */
#ifndef KITH_HOST_TCP_H
#define KITH_HOST_TCP_H

#include "host/netwatch.h"
#include "host/turn.h"

enum { KITH_TCP_READ = 1, KITH_TCP_WRITE = 2 };

struct kith_tcp;

/* The connection to the caller's event loop. All pointers are borrowed. */
struct kith_tcp_loop {
	struct kith_node *node;
	struct kith_netwatch *netwatch;
	const struct kith_listens *listens;
	const struct kith_loop_turn *turn;
	/* Each stream has a watcher of this size for the loop, which starts as zeros. */
	size_t watcher_size;
	/* Sets the events to wait for; 0 precedes the close. Returns false on failure. */
	bool (*watch)(void *ctx, void *watcher, int fd, unsigned events);
	void *ctx;
};

/* Returns NULL without memory. */
struct kith_tcp *kith_tcp_new(const struct kith_tcp_loop *loop);
/* Cuts all connections. */
void kith_tcp_free(struct kith_tcp **all);

/* Accepts a connection unless it would take one of the highest descriptors: a quarter of the limit,
 * at most 256. An urgent listener may use half of those. Returns -1 with errno. */
int kith_tcp_accept(int listener, bool is_urgent);
/* Returns whether an error of kith_tcp_accept() calls for a pause of the listener. */
bool kith_tcp_is_exhausted(int error);
#define KITH_TCP_ACCEPT_PAUSE_US (200 * KITH_MS)

/* Returns whether to accept a member's connection in this turn. */
bool kith_tcp_may_accept(struct kith_tcp *all);
/* Takes over an accepted socket. */
void kith_tcp_adopt(struct kith_tcp *all, int fd);
/* Handles the events of one stream, and may free its watcher. An error counts as all events. */
void kith_tcp_ready(void *watcher, unsigned events);
/* Carries out KITH_OUT_CONNECT, _STREAM_DATA or _STREAM_CLOSE. */
void kith_tcp_output(struct kith_tcp *all, const struct kith_out *out);
/* Ends the closed streams whose time is up, and returns the next deadline. */
kith_us kith_tcp_tick(struct kith_tcp *all);
/* Returns the number of connections that were closed for lack of room. */
uint64_t kith_tcp_refused(const struct kith_tcp *all);
/* Returns whether the sockets have taken all output. */
bool kith_tcp_is_flushed(const struct kith_tcp *all);

#endif
