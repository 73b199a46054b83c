/* SPDX-License-Identifier: ISC */
/* api/calls/native.h: what kith's own rows do; their bodies are in codec/calls.h. */
#ifndef KITH_QUERY_NATIVE_H
#define KITH_QUERY_NATIVE_H

#include "api/request/reply.h"
#include "api/state/members.h"

extern const struct kith_call kith_calls[]; /* table.c */

/* The member that an argument of the request names. False: it is answered that there is none. */
[[nodiscard]] bool kith_native_find(struct kith_request *r, const char *argument,
				    struct kith_member *m);

/* MEMBER of codec/calls.h, with the keys of kith.member if `is_whole`. */
void kith_write_member(struct kith_request *r, const struct kith_member *m, bool is_whole);
/* Lists the ids of the members that have this name, or whose id begins with it. */
void kith_native_refuse_ambiguous(struct kith_request *r, struct kith_bytes name);
/* "namesakes": [{"id","state","holds_name"}]; writes nothing if the name is unique. */
void kith_write_key_namesakes(struct kith_request *r, const struct kith_member *m);

void kith_native_version(struct kith_request *r);
void kith_native_ready(struct kith_request *r);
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
void kith_native_hubs(struct kith_request *r);
void kith_native_authorities(struct kith_request *r);
void kith_native_rotation(struct kith_request *r);
void kith_native_rotate(struct kith_request *r);
void kith_native_forget(struct kith_request *r);
void kith_native_tags(struct kith_request *r);
void kith_native_stats(struct kith_request *r);
void kith_native_reload(struct kith_request *r);
void kith_native_stop(struct kith_request *r);
void kith_native_leave(struct kith_request *r);
void kith_native_report(struct kith_request *r);
void kith_native_proxy(struct kith_request *r);
void kith_native_proxy_report(struct kith_request *r); /* breakers.c */
void kith_chaos_call(struct kith_request *r);
void kith_history_start(struct kith_request *r);
void kith_ping_start(struct kith_request *r);

/* These refuse, or call `answer` when the work is done. */
void kith_leave(struct kith_request *r, void (*answer)(struct kith_request *r));
void kith_forget(struct kith_request *r, struct kith_bytes name, void (*answer)(struct kith_request *r));

#endif
