/* SPDX-License-Identifier: ISC */
/* The row kith.tags. */
#include "api/calls/native.h"
#include "api/request/change.h"
#include "api/request/wait.h"
#include "api/state/tags.h"

static void answer_tags(struct kith_request *r)
{
	struct kith_member self;

	kith_node_self(r->s->host.node, &self);
	kith_reply_ok(r);
	/* kith_reply_end() reports the other results of a wait for the disk. */
	if (r->wait.is_on_disk && !r->wait.needs_disk)
		kith_write_key_bool(&r->w, "kept", true);
	kith_write_key(&r->w, "tags");
	kith_write_tags(&r->w, self.tags);
	kith_reply_end(r);
}

void kith_native_tags(struct kith_request *r)
{
	struct kith_value set = kith_value_get(r->args, "set");
	struct kith_value unset = kith_value_get(r->args, "unset");
	const bool persist = kith_arg_flag(r, "persist");
	struct kith_tags_result result = {0};
	int rc = 0;

	if (persist)
		rc = kith_tags_persist(r->s, set, unset, &result);
	else if (!kith_change_only_lists(r))
		rc = kith_tags_change(r->s, set, unset, &result);
	r->is_unchanged = result.is_same;
	if (rc == KITH_ETOOBIG || rc == KITH_EFULL)
		kith_reply_refuse(r, KITH_CALL_TOO_BIG, "the tags exceed 512 bytes in total",
				  persist ? "shorten or unset some; all of node.tag counts"
					  : "shorten or unset some");
	else if (rc == KITH_ERIGHT)
		kith_reply_refuse(r, KITH_CALL_REFUSED, result.refusal, result.hint);
	else if (rc == KITH_ENOMEM)
		kith_reply_no_memory(r);
	else if (rc != 0)
		kith_reply_refuse(r, KITH_CALL_REFUSED, kith_strerror(rc), "");
	else if (persist)
		kith_wait_for_disk(r, KITH_RPC_KEEP_SERVICES, answer_tags);
	else if (!kith_change_only_lists(r))
		kith_wait_for_disk_briefly(r, KITH_RPC_KEEP_SERVICES, answer_tags);
	else
		answer_tags(r);
}
