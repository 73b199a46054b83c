/* SPDX-License-Identifier: ISC */
/*
 * api/request/change.h: the write path of every front end.
 *
 *	kith_change_admit()     rights, a stop of kithd, then the idempotency key
 *	kith_request_run()      begins the history entry, and runs the handler
 *	kith_change_conflict()  who owns a service's id
 *	kith_wait_for_disk()    the answer follows the write
 *	kith_request_end()      records the entry, and stores the reply under the key
 */
#ifndef KITH_QUERY_REQUEST_CHANGE_H
#define KITH_QUERY_REQUEST_CHANGE_H

#include "api/request/request.h"

enum kith_claim { KITH_CLAIM_PERSISTENT, KITH_CLAIM_SESSION, KITH_CLAIM_REMOVAL };

/* The owner that stands against a claim. */
enum kith_conflict {
	KITH_CONFLICT_NONE,
	KITH_CONFLICT_CONFIGURED,
	KITH_CONFLICT_PERSISTENT,
	KITH_CONFLICT_OTHER_SESSION,
	KITH_CONFLICT_OWN_SESSION
};

/* The handler of kith.idempotency. */
void kith_change_set_key(struct kith_request *r);
/* After WAIT, call it again when the request waits no more. `digest` identifies the request;
 * r->call may still be NULL. */
struct kith_retry_step kith_change_admit(struct kith_request *r,
					 uint64_t (*digest)(struct kith_request *r));
void kith_request_run(struct kith_request *r);
/* Sets r->is_unchanged if the local services are as they were. Call it right after changing them. */
void kith_change_compare(struct kith_request *r);
/* `known` is the offer that has the id, or NULL. */
enum kith_conflict kith_change_conflict(const struct kith_request *r,
					const struct kith_definition *known, enum kith_claim claim);
/* Withdraws the services of the client's session, if it has one. */
void kith_change_end_session(struct kith_request *r, kith_us now);
/* If the request waits afterwards, hold the reply until that ends. Status 0 abandons the request. */
void kith_request_end(struct kith_request *r, uint16_t status, struct kith_bytes reply);
/* For a removal whose target is absent. While changes of this kind are unstored, it may repeat one
 * of them: then this writes them, answers the request, and returns true. */
bool kith_change_repeat_removal(struct kith_request *r, enum kith_rpc_keep what);
/* Replays a native call's success that was too large to store. Its stored result is empty. */
void kith_change_reply_abridged(struct kith_request *r);
/* Returns true for a changing call that has no arguments, and so only lists. */
bool kith_change_only_lists(const struct kith_request *r);

#endif
