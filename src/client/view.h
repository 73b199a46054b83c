/* SPDX-License-Identifier: ISC */
/* client/view.h: a copy, with what the client knew about its freshness when it made the view. */
#ifndef KITH_CLIENT_VIEW_H
#define KITH_CLIENT_VIEW_H

#include "client/roster.h"

struct kith_client_view {
	atomic_uint refs;
	struct kith_copy *copy;
	struct kith_client_answer answer;
	int64_t heard_ms;
	uint64_t generation;
	/* Both are NULL unless a follower has made the view. The follower may have ended. */
	const struct kith_client_follower *follower;
	struct kith_roster *roster;
};

#endif
