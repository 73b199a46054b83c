/* SPDX-License-Identifier: ISC */
/*
 * Idempotency keys and their results, shared by RPC and HTTP. A request with a new key takes four
 * steps:
 *
 * 1. The key is written to disk. If that fails, the request is refused.
 * 2. The handler makes the change.
 * 3. The result is written to disk, after the change itself.
 * 4. The client gets the result.
 *
 * A crash between 1 and 3 leaves a key without a result. A repeat then reports an unknown outcome,
 * so no change runs twice.
 */
#ifndef KITH_QUERY_RETRIES_H
#define KITH_QUERY_RETRIES_H

#include "api/state/host.h"
#include "base/list.h"
#include "codec/calls.h"

enum {
	KITH_RETRY_KEY_BYTES = 255,
	KITH_RETRY_RESULT_BYTES = 60000, /* fits an entry of files/kept.h */
	KITH_RETRIES_MAX = 1000,
	KITH_RETRIES_CONFINED_MAX = 250, /* the share of the applications */
	KITH_RETRIES_BYTES = 512 << 10,
	KITH_RETRIES_AGE_MS = 24 * 3600 * 1000
};

struct kith_retries {
	const struct kith_alloc *alloc;
	struct kith_link entries; /* oldest first */
	size_t count, bytes;
	uint64_t evicted;  /* entries dropped before their time */
	uint64_t revision; /* rises with each change of the entries */
	uint64_t started, ended,
		stored; /* revisions of the last write that began, ended, succeeded */
};

enum kith_retry_stage {
	KITH_RETRY_NO_KEY,
	KITH_RETRY_HAS_KEY,
	KITH_RETRY_QUEUED, /* behind another request with this key */
	KITH_RETRY_STORING_KEY,
	KITH_RETRY_RUNNING,
	KITH_RETRY_STORING_RESULT
};

/* The progress of one request. All zero: it has no key. */
struct kith_retry {
	enum kith_retry_stage stage;
	uint64_t key_digest;
	bool is_confined;
	uint64_t revision; /* waits for the write of this revision */
	kith_us until;
	struct kith_retry_entry *entry; /* while it stores its key or runs */
};

/* The next action for a request. */
struct kith_retry_step {
	enum { KITH_RETRY_RUN, KITH_RETRY_WAIT, KITH_RETRY_REPLAY, KITH_RETRY_REFUSE } action;
	uint16_t status;	    /* REPLAY */
	struct kith_bytes result;   /* REPLAY; borrowed until the store changes */
	enum kith_call_error error; /* REFUSE, with the two texts */
	const char *message, *hint;
};

void kith_retries_init(struct kith_retries *all, const struct kith_alloc *alloc);
void kith_retries_fini(struct kith_retries *all);
/* Returns true if the entries have changed and no write is in progress. */
bool kith_retries_need_write(const struct kith_retries *all);
/* Begins a write: passes each entry to `add`. Returns false as soon as `add` does. */
bool kith_retries_write(struct kith_retries *all, bool (*add)(void *ctx, struct kith_bytes entry),
			void *ctx);
void kith_retries_written(struct kith_retries *all, bool is_on_disk);
/* Adds an entry of an earlier write. Returns false if it is malformed or memory runs out. */
bool kith_retries_restore(struct kith_retries *all, struct kith_bytes entry);

/* Returns false and a message if the key is invalid. */
bool kith_retry_set_key(struct kith_retry *r, struct kith_bytes key, char *why, size_t size);
/* Moves the key among those of one application's user, where it matches no other client's key. */
void kith_retry_confine(struct kith_retry *r, uint32_t uid);
/* Call it before the handler. After WAIT, call it again at kith_retry_deadline(). */
struct kith_retry_step kith_retry_begin(struct kith_retries *all, struct kith_retry *r,
					uint64_t request_digest, struct kith_rpc_time t);
/* Stores the handler's result. Send that at kith_retry_deadline(), and call kith_retry_end(). */
void kith_retry_finish(struct kith_retries *all, struct kith_retry *r, uint16_t status,
		       struct kith_bytes result, kith_us now);
/* Ends a request at any stage. */
void kith_retry_end(struct kith_retries *all, struct kith_retry *r);
/* Ends a running request that changed nothing, and removes its key. */
void kith_retry_forget(struct kith_retries *all, struct kith_retry *r);
bool kith_retry_is_waiting(const struct kith_retry *r);
/* Returns `now` if the wait is over, and KITH_NEVER if the request does not wait. */
kith_us kith_retry_deadline(const struct kith_retries *all, const struct kith_retry *r,
			    kith_us now);

#endif
