/* SPDX-License-Identifier: ISC */
/* query/front/rpc/native.h: what kith's own rows do; their bodies are in query/codec/calls.h. */
#ifndef KITH_QUERY_NATIVE_H
#define KITH_QUERY_NATIVE_H

#include "query/front/rpc/table.h"

/* The member that an argument of the request names. False: it is answered that there is none. */
KITH_MUST_USE bool kith_native_find(struct kith_request *r, const char *argument,
				    struct kith_member *m);

/* Returns the sentence that kith.why concludes with. */
const char *kith_native_diagnosis(const struct kith_node *node, const struct kith_member *m);

/* Whether the member was admitted by a ticket; native_trust.c. */
bool kith_native_is_of_ticket(const struct kith_node *node, const struct kith_member *m);

/* Answers when what was changed is on disk: a crash right after the answer must not bring it back. */
void kith_native_kept(struct kith_request *r);

void kith_native_version(struct kith_request *r);
void kith_native_status(struct kith_request *r); /* native_status.c */
void kith_native_members(struct kith_request *r);
void kith_native_member(struct kith_request *r);
void kith_native_changes(struct kith_request *r); /* changes.c */
void kith_native_why(struct kith_request *r); /* native_why.c */
void kith_native_dns(struct kith_request *r);
void kith_native_rtt(struct kith_request *r);
void kith_native_release(struct kith_request *r);
void kith_native_renew(struct kith_request *r); /* native_renew.c */
void kith_native_revoke(struct kith_request *r); /* and what else authorities say: native_trust.c */
void kith_native_vouch(struct kith_request *r);
void kith_native_authorities(struct kith_request *r);
void kith_native_forget(struct kith_request *r); /* Serf's force-leave as well */
void kith_native_tags(struct kith_request *r);
void kith_native_stats(struct kith_request *r);
void kith_native_reload(struct kith_request *r);
void kith_native_stop(struct kith_request *r);

/* Serf's leave and kith.leave, which wait for the node. */
void kith_native_leave(struct kith_request *r);
void kith_native_leave_done(struct kith_rpc_conn *c, struct kith_rpc_time t);
void kith_native_leave_late(struct kith_rpc_conn *c, struct kith_rpc_time t);

#endif
