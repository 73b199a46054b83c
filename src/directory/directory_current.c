/* SPDX-License-Identifier: ISC */
/* Compares the directory with the node, and changes neither. */
#include "base/time.h"
#include "directory/directory_in.h"

bool kith_directory_has_just_joined(const struct kith_directory *d, const struct kith_view *v)
{
	return d->names.joined == KITH_NEVER && v->joined &&
	       v->alive + v->suspect + v->restarting > 1;
}

bool kith_directory_is_current(const struct kith_directory *d)
{
	struct kith_view v;

	kith_node_view(d->node, &v);
	return d->is_made && d->changes == v.changes && d->service_changes == v.service_changes &&
	       kith_list_is_empty(&d->routing.queue) && !kith_directory_has_just_joined(d, &v) &&
	       !kith_alone_is_due(d, &v) && d->is_hub == kith_node_is_hub(d->node, NULL);
}
