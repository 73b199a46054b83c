/* SPDX-License-Identifier: ISC */
#include "core/self.h"

#include "core/node.h"

bool kith_own_is_started(const struct kith_node *n)
{
	return n->own.peer != NULL;
}
