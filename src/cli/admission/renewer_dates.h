/* SPDX-License-Identifier: ISC */
/* cli/admission/renewer_dates.h: when an automatic renewal is due, and the dates that it sets. */
#ifndef KITH_CLI_RENEWER_DATES_H
#define KITH_CLI_RENEWER_DATES_H

#include "cli/admission/file/admit.h"

/* Returns whether at most a third of the certificate's lifetime is left. */
bool kith_renewer_is_due(const struct kith_certificate *cert, int64_t now_s);
/* Sets the serial and expiry of the certificate that follows `old`, and ends by `until`. */
void kith_renewer_set_dates(const struct kith_certificate *old, const struct kith_mid *renewer,
			    uint32_t until, struct kith_admit *m);
/* Sets the dates with which a pool replaces a ticket's certificate. Returns whether that is due. */
bool kith_renewer_first_dates(const struct kith_certificate *old, const struct kith_vouching *pool,
			      struct kith_admit *m);

#endif
