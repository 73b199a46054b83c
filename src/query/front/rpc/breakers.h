/* SPDX-License-Identifier: ISC */
/* query/front/rpc/breakers.h: the call kith.report, and the breakers' part in other answers. */
#ifndef KITH_QUERY_RPC_BREAKERS_H
#define KITH_QUERY_RPC_BREAKERS_H

#include "query/front/rpc/problems.h"

void kith_native_report(struct kith_request *r);
/* Starts and ends the trials that are due. */
void kith_breakers_tick(struct kith_rpc *s);
/* Writes the key "breaker" of an instance, unless its breaker is closed. */
void kith_write_breaker(struct kith_request *r, const struct kith_offer *o);
/* Reports open breakers to kith.status. */
void kith_breakers_problem(struct kith_condition *s, kith_problem_f fn, void *ctx);

#endif
