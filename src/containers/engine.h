/* SPDX-License-Identifier: ISC */
/*
 * containers/engine.h: sends GET requests to the engine's unix socket, through libcurl. Each reply is
 * bounded in size and time, and none is logged.
 */
#ifndef KITH_CONTAINERS_ENGINE_H
#define KITH_CONTAINERS_ENGINE_H

#include "codec/buf.h"

#include <curl/curl.h>
#include <limits.h>

struct kith_engine {
	CURLM *multi;
	const char *given;   /* borrowed: --engine, or "" */
	char path[PATH_MAX]; /* the real path; "" until the first connection, and then fixed */
	char version[16];    /* "/v1.41", from the last reply that named one */
	bool shares_pids;
};

/* The caller owns it, sets the first three fields, and zeroes the others. */
struct kith_engine_request {
	/* `status` is that of HTTP, or 0 without a whole reply. The function may start a request. */
	void (*on_done)(void *ctx, long status, struct kith_bytes body);
	/* Gets each line of a stream without a time limit; or NULL. It must not call this file. */
	void (*on_line)(void *ctx, struct kith_bytes line);
	void *ctx;

	CURL *easy; /* NULL unless it is under way */
	struct kith_engine *engine;
	struct kith_buf body;
	bool is_open; /* the head of a successful reply has come */
};

/* Finds and tests the socket. If that fails, writes the problem and its cure, and returns false. */
[[nodiscard]] bool kith_engine_find(struct kith_engine *e, char *why, size_t size);
/* `target` starts with a slash, and lacks the version. */
void kith_engine_get(struct kith_engine *e, struct kith_engine_request *q, const char *target);
/* Ends the request, if it is under way, without calling on_done. */
void kith_engine_cancel(struct kith_engine_request *q);
/* Moves the transfers on, and calls their functions. */
void kith_engine_run(struct kith_engine *e);

#endif
