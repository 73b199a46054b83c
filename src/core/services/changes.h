/* SPDX-License-Identifier: ISC */
/*
 * core/services/changes.h: the events of the service catalogue.
 *
 * A list that a program builds from these events equals the catalogue:
 * - Each removal is reported at once, whatever its cause and the owner's status.
 * - A new or changed service of a failed or quarantined member is reported when that member is back.
 */
#ifndef KITH_CORE_CHANGES_H
#define KITH_CORE_CHANGES_H

#include "core/services/catalogue.h"

/* Counts and reports a change of the entry. `was` and `is` are its listed records, or NULL. */
void kith_catalogue_report(struct kith_node *n, const struct kith_peer *owner,
			   struct kith_service_entry *o, const struct kith_service_record *was,
			   const struct kith_service_record *is);
/* Hides or shows the roles among the tags of the entry, and reports that as a change. */
void kith_catalogue_withhold_roles(struct kith_node *n, const struct kith_peer *owner,
				   struct kith_service_entry *o, bool withholds);
/* Reports the changes that have waited, unless the owner is still failed or quarantined. */
void kith_catalogue_report_waiting(struct kith_node *n, const struct kith_peer *owner);
/* Reports the removal of all services of an owner that is about to be forgotten. */
void kith_catalogue_report_forgotten(struct kith_node *n, const struct kith_peer *owner);

#endif
