/* SPDX-License-Identifier: ISC */
/*
 * cli/host/channels.h: carries several connections over the input and output of one ssh session.
 *
 *	verb <-> socket <-> kith_channels_run() <-> ssh <-> kith_channels_run() <-> kithd
 *
 * The host sends the greeting, and then both ends send frames: a type (1 byte), a channel (4), a
 * length (2, little-endian) and the payload. Only the workstation opens channels, each with a
 * request. The first bytes that return are the reply.
 */
#ifndef KITH_CLI_CHANNELS_H
#define KITH_CLI_CHANNELS_H

#include "codec/buf.h"

/* Its first byte occurs only once, which keeps the search for it simple. */
#define KITH_CHANNELS_GREETING "\001kith-remote 1\n"

/* Writes the reply. Returns the socket that the channel continues with, or -1 to close it. */
typedef int (*kith_channel_answer_f)(void *ctx, struct kith_bytes request, struct kith_buf *reply);

struct kith_channels {
	int in, out;
	int control; /* on the workstation, the other end of kith_channel_open(); else -1 */
	kith_channel_answer_f answer; /* on the host; else NULL */
	void *ctx;
};

/* Returns when the session or the control socket ends. The caller ignores SIGPIPE. */
void kith_channels_run(const struct kith_channels *ends);
/* Returns the socket of a new channel, or -1. `control` is a SOCK_SEQPACKET socket. */
int kith_channel_open(int control, const struct kith_buf *request);

#endif
