/* SPDX-License-Identifier: ISC */
/*
 * api/broadcast/respond.h: passes incoming queries to streams, and sends this host's answer.
 *
 * The first answer wins. When all handlers have ended without one, the origin gets the first
 * failure, or an empty result. Serf's clients cannot decline, so with one of them listening the
 * empty result is not sent.
 */
#ifndef KITH_QUERY_RESPOND_H
#define KITH_QUERY_RESPOND_H

#include "api/broadcast/sending.h"

/* Returns the errors of kith_node_query_answer(). */
int kith_respond(struct kith_broadcaster *s, uint64_t index,
		 const struct kith_query_result *result);
void kith_native_respond(struct kith_request *r);
void kith_respond_tick(struct kith_broadcaster *s);
void kith_respond_fini(struct kith_broadcaster *s);

#endif
