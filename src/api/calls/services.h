/* SPDX-License-Identifier: ISC */
/*
 * api/calls/services.h: the rows kith.services, kith.pick, kith.register, kith.deregister,
 * kith.maintenance, kith.override, kith.promote, kith.checks and kith.check.
 *
 * A change goes to the node at once (registry/offers.h). Its answer waits until the host has it
 * on disk, and says so; what lives for a session alone is answered at once.
 */
#ifndef KITH_QUERY_SERVICES_H
#define KITH_QUERY_SERVICES_H

#include "api/calls/native.h"

void kith_services_list(struct kith_request *r); /* services_list.c */
void kith_services_counts(struct kith_request *r); /* services_counts.c */
void kith_services_pick(struct kith_request *r); /* services_pick.c */
void kith_services_failover(struct kith_request *r); /* services_failover.c */
void kith_services_failovers(struct kith_request *r);
void kith_services_register(struct kith_request *r);
/* Adds "backlog" to a reply if a change of this service, or with "" of any, waits for the rate limit. */
void kith_services_write_backlog(struct kith_request *r, const char *id);
void kith_services_import(struct kith_request *r);
/* Answers with an error of kith_offers_put(). `d` is the refused definition, or NULL. */
void kith_services_refuse(struct kith_request *r, const struct kith_definition *d, int rc);
/* Refuses the request and returns true if `known`, which may be NULL, has another owner. */
bool kith_services_is_taken(struct kith_request *r, const struct kith_definition *known, bool is_session);
/* Refuses the request and returns false unless the client manages the service. NULL means the host. */
bool kith_services_may_change(struct kith_request *r, const struct kith_definition *d);
void kith_services_deregister(struct kith_request *r);
void kith_services_drain(struct kith_request *r); /* of an id, or of the host */
void kith_services_maintenance(struct kith_request *r); /* services_named.c; the same, or of a name */
/* Returns whether the argument "id" is one that a drain can act on. */
bool kith_drain_knows_id(struct kith_request *r);
/* These three return false after a refusal. `own` is the caller's own registration, or NULL. */
bool kith_drain_read_reason(struct kith_request *r, char out[KITH_SERVICE_NOTE_MAX + 1]);
bool kith_drain_may_time(struct kith_request *r, uint64_t duration_ms);
bool kith_drain_may_undrain(struct kith_request *r, const char *id, const struct kith_definition *own);
/* A plain drain or undrain of an id, or of the host if it is NULL. Only the operator's replaces a timed
 * drain. */
int kith_drain_plainly(struct kith_request *r, const char *id, bool is_on, const char *reason);
/* Returns whether the service is external, and other hosts vote on it too. */
bool kith_is_checked_elsewhere(const struct kith_app *s, const struct kith_definition *own);
void kith_services_override(struct kith_request *r); /* services_override.c */
void kith_services_promote(struct kith_request *r); /* services_promote.c */
/* Answers with an error of kith_overrides_set() or kith_timed_drain_start(). */
void kith_services_refuse_override(struct kith_request *r, const char *id, int rc);
void kith_services_refuse_overrides_full(struct kith_request *r);
/* Copies the argument "id", and returns the copy. An invalid one becomes "", which no service has. */
const char *kith_services_read_id(const struct kith_request *r, char id[KITH_SERVICE_ID_MAX + 1]);
void kith_services_checks(struct kith_request *r); /* services_check.c */
void kith_services_check(struct kith_request *r);

/* Why the certificate does not allow a definition, and the command that cures it. */
struct kith_right_refusal {
	char message[KITH_MISPLACED_BYTES];
	char hint[4 * KITH_SERVICE_NAME_MAX + 256];
};
void kith_explain_right(const struct kith_app *s, const struct kith_definition *d,
			struct kith_right_refusal *out);

/* Brings the directory and the distances up to date; false: no memory. */
bool kith_services_are_known(struct kith_request *r);
/* SERVICE of codec/calls.h. */
void kith_write_service(struct kith_request *r, const struct kith_offer *offer);
/* Adds "warning" to an open map if the service is published at another address than its own, has
 * losses, or is overridden. */
struct kith_losses;
void kith_services_write_warning(struct kith_request *r, const char *id, const struct kith_losses *losses);

#endif
