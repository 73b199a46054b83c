/* SPDX-License-Identifier: ISC */
#include "directory/moves.h"
#include "base/addr.h"
#include "directory/directory_in.h"

bool kith_moves_note(struct kith_directory *d, const struct kith_mid *mid)
{
	struct kith_listed_member *e = kith_listed_member_find(d, mid);
	struct kith_addr former;

	if (e == NULL)
		return false;
	former = e->noted_addr;
	e->noted_addr = e->member.addrs[0]; /* the demotion of a family is no move */
	return former.family != 0 && !kith_addr_eq(&former, &e->noted_addr);
}
