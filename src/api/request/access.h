/* SPDX-License-Identifier: ISC */
/*
 * api/request/access.h: limits the clients of the application socket, and decides who sees secrets.
 *
 *	FULL   the operator, on any other listener
 *	APP    may read, and manage the services of its own user
 *	READ   may read
 *	NONE   may only learn that it has no access
 *
 * A call needs FULL unless its row names a narrower access. registry/owner.h has the rules
 * for the services themselves.
 */
#ifndef KITH_QUERY_REQUEST_ACCESS_H
#define KITH_QUERY_REQUEST_ACCESS_H

#include "api/request/request.h"
#include "base/refusals.h"

#define KITH_ACCESS_TOO_FAST KITH_REFUSAL_TOO_FAST "; nothing changed"
#define KITH_ACCESS_TOO_FAST_HINT "retry in a few seconds; kith history shows the changes by user"

/* How much of a check's definition a client may read. */
enum kith_check_detail {
	KITH_DETAIL_OUTLINE,  /* its id, name and kind */
	KITH_DETAIL_SETTINGS, /* everything but the secrets */
	KITH_DETAIL_SECRETS
};

/* Returns false after it has refused the request. */
bool kith_access_admit(struct kith_request *r);
/* Returns the owner of the services that this client registers. */
struct kith_owner kith_access_owner(const struct kith_request *r);
/* Returns true if the client may change the service. NULL means the host. */
bool kith_access_manages(const struct kith_request *r, const struct kith_definition *d);
/* Every route that shows a check of this host asks these two. The second returns the check's output,
 * or `note`, which it fills. */
enum kith_check_detail kith_access_check_detail(const struct kith_request *r,
						const struct kith_checked *c);
const char *kith_access_check_output(const struct kith_request *r, const struct kith_checked *c,
				     char note[KITH_SERVICE_NOTE_MAX + 1]);
/* Counts one change of an application. Returns false, and counts nothing, if it is over its rate. */
bool kith_access_pay(struct kith_request *r);
/* Counts more changes of a request that has paid for its first, whatever the rate. */
void kith_access_charge(struct kith_request *r, uint32_t changes);
/* Counts a change that could not pay and cannot wait. Only its own user bears that debt. */
void kith_access_owe(struct kith_request *r);
/* Ends a request's account. A refused request gets back all that it was charged. */
void kith_access_settle(struct kith_request *r, bool is_refused);
/* Refusals are free, so the history takes those of applications only at one user's rate. */
bool kith_access_may_record_refusal(struct kith_request *r);

#endif
