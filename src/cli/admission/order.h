/* SPDX-License-Identifier: ISC */
/* cli/admission/order.h: compares a file with the installed one, so that no file moves a host back.
 */
#ifndef KITH_CLI_ORDER_H
#define KITH_CLI_ORDER_H

#include "cli/admission/install.h"

enum kith_order {
	KITH_ORDER_FOREIGN,   /* it is for another cluster or authority */
	KITH_ORDER_UNRELATED, /* it is for another identity, or a ticket for a host admitted by name
			       */
	KITH_ORDER_SAME,      /* it is in use */
	KITH_ORDER_POOLED,    /* it is a ticket of the pool that already renews the host */
	KITH_ORDER_EARLIER,   /* it was issued before the installed file */
	KITH_ORDER_SHORTER,   /* it was issued later, but ends the membership sooner */
	KITH_ORDER_LATER,
};

enum kith_order kith_order_of(const char *state_dir, const struct kith_idfile *f,
			      const struct kith_idfile *installed);
/* Prepares `f` for installation, by giving it the host's newer cluster keys. Sets *is_needless, and
 * reports that, if the host is ahead of `f`. REFUSED: `f` is KITH_ORDER_SHORTER. `name` is that of
 * --name, or NULL. */
enum kith_exit kith_order_check(struct kith_cli *c, const struct kith_install *in, const char *name,
				struct kith_idfile *f, bool *is_needless);
/* With --json, prints the answer of kith join for a host that needs no further step. */
enum kith_exit kith_order_answer(struct kith_cli *c, const struct kith_install *in,
				 const struct kith_idfile *f);

#endif
