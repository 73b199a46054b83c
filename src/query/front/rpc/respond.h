/* SPDX-License-Identifier: ISC */
/*
 * query/front/rpc/respond.h: passes incoming queries to streams, and sends this host's answer.
 *
 * The first answer wins. When all handlers have ended without one, the origin gets the first
 * failure, or an empty result. Serf's clients cannot decline, so with one of them listening the
 * empty result is not sent.
 */
#ifndef KITH_QUERY_RESPOND_H
#define KITH_QUERY_RESPOND_H

#include "query/front/rpc/table.h"

void kith_serf_respond(struct kith_request *r);
void kith_native_respond(struct kith_request *r);
void kith_respond_tick(struct kith_rpc *s);
void kith_respond_fini(struct kith_rpc *s);

#endif
