/* SPDX-License-Identifier: ISC */
/*
 * base/refusals.h: the refusals that pass without any change by the client.
 *
 * kithd names the cause in the key "temporary". Some refusals lack that key, such as that of a
 * handshake. Clients then search the refusal for the words below, so those words must not change.
 */
#ifndef KITH_BASE_REFUSALS_H
#define KITH_BASE_REFUSALS_H

#define KITH_REFUSAL_TAKEN " is registered by another running program"
#define KITH_REFUSAL_QUEUED "this program gets the id when that program ends"
#define KITH_REFUSAL_LIMIT "kithd has reached its limit of"
#define KITH_REFUSAL_TOO_FAST "applications have made too many changes"

/* Columns: name, value of "temporary", words of a refusal without it. The first match counts. */
#define KITH_TEMPORARY_CAUSES(X)                                                                   \
	X(STOPPING, "stopping", "this host is leaving the cluster")                                \
	X(NOT_READY, "not_ready", "to wait for it: kith wait ready")                               \
	X(RATE_LIMIT, "rate_limit", KITH_REFUSAL_TOO_FAST)                                         \
	X(CONNECTIONS, "connections", KITH_REFUSAL_LIMIT)                                          \
	X(QUEUED, "queued", KITH_REFUSAL_QUEUED)                                                   \
	X(TAKEN, "taken", KITH_REFUSAL_TAKEN)

enum kith_temporary {
	KITH_TEMPORARY_NONE,	    /* a success, or a final refusal */
	KITH_TEMPORARY_UNREACHABLE, /* only in clients: kithd is down or silent */
	KITH_TEMPORARY_OTHER,	    /* only in clients: a cause of a later release */
#define X(upper, word, former) KITH_TEMPORARY_##upper,
	KITH_TEMPORARY_CAUSES(X)
#undef X
};

#endif
