/* SPDX-License-Identifier: ISC */
#include "core/trust/self.h"

#include "core/runtime/state.h"

bool kith_own_is_started(const struct kith_node *n)
{
	return n->own->peer != NULL;
}
