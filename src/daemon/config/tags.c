/* SPDX-License-Identifier: ISC */
#include "daemon/config/tags.h"
#include "base/check.h"
#include <kith/tags.h>

int kith_tags_pack(struct kith_tags *out, const struct kith_conf *c, struct kith_report *r)
{
	const size_t count = kith_conf_count(c, KITH_OPTION_NODE_TAG);
	const char *pairs[KITH_OPTION_VALUES_MAX + 1] = {NULL};
	size_t len = sizeof out->bytes;
	int error;

	KITH_ASSERT(count <= KITH_OPTION_VALUES_MAX);
	for (size_t i = 0; i < count; i++)
		pairs[i] = kith_conf_item(c, KITH_OPTION_NODE_TAG, i);
	error = kith_tags_encode(pairs, out->bytes, &len);
	if (error == KITH_ETOOBIG)
		kith_conf_blame(c, KITH_OPTION_NODE_TAG, count - 1, r,
				"all tags together take more than %d bytes; shorten them", KITH_TAGS_MAX);
	else if (error != 0)
		kith_conf_blame(c, KITH_OPTION_NODE_TAG, count - 1, r,
				"this tag or an earlier one is not UTF-8; convert it");
	else
		out->len = len;
	return error != 0 ? 78 : 0;
}
