/* SPDX-License-Identifier: ISC */
#include "directory/pause.h"

void kith_pause_now(struct kith_directory *d)
{
	kith_pause_assert_none(d);
	if (d->pause.serve == NULL || !kith_is_ready(d) || !kith_directory_is_current(d))
		return;
	d->pause.is_on = true;
	d->pause.serve(d->pause.ctx);
	d->pause.is_on = false;
	KITH_ASSERT(kith_is_ready(d) && kith_directory_is_current(d)); /* the node is unchanged */
}
