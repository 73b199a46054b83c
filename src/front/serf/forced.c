/* SPDX-License-Identifier: ISC */
/*
 * Serf's force-leave.
 *
 * Only a member can sign its own leave. The node therefore forgets the member, and the server keeps
 * a copy that Serf's clients see as left. An internal event makes the other hosts do the same.
 */
#include "api/calls/forget_event.h"
#include "api/calls/native.h"
#include "api/request/wait.h"
#include "front/serf/forced_list.h"
#include "front/serf/stream.h"

enum { FORCED_MAX = 1024 }; /* 1 KB each; the oldest makes room */

static void prune(struct kith_serf *s, uint32_t i)
{
	kith_stream_send_member(s, KITH_TELL_REAP, kith_forced_at(s, i));
	kith_forced_remove(s, i);
}

/* Without memory the member is only forgotten. */
static void list_as_left(struct kith_serf *s, const struct kith_member *m)
{
	if (s->forced_count == FORCED_MAX) {
		s->app->counters.forced_pruned++;
		prune(s, 0);
	}
	kith_forced_add(s, m);
	if (m->status == KITH_STATUS_FAILED)
		kith_stream_send_member(s, KITH_TELL_LEAVE, m);
}

static void announce(struct kith_request *r, const struct kith_member *m, bool is_prune)
{
	if (r->may_broadcast && kith_forget_event_send(r, m, is_prune) == 0)
		return;
	kith_app_log(r->s, KITH_RPC_WARN,
		     "rpc: force-leave applies to this host only; see kith-serf(7)");
}

static void answer_forgotten(struct kith_request *r)
{
	if (r->wait.is_on_disk)
		kith_serf_done(r);
	else
		kith_serf_refuse(r, "the member is removed, but kithd could not store that; free "
				    "some space, and repeat the command");
}

/* Serf reports success for an unknown name, so scripts repeat the command. */
void kith_serf_force_leave(struct kith_request *r)
{
	const struct kith_bytes name = kith_arg_text(r, "Node");
	const bool is_prune = kith_arg_flag(r, "Prune");
	struct kith_serf *s = r->c->conns->serf;
	bool has_pruned = false;
	struct kith_member m;
	int rc;

	for (uint32_t i = s->forced_count; is_prune && i-- > 0;) {
		if (!kith_member_name_matches(kith_forced_at(s, i)->name, name))
			continue;
		announce(r, kith_forced_at(s, i), true);
		prune(s, i);
		has_pruned = true;
	}
	rc = kith_member_find_absent(r->s->host.node, name, &m);
	if (rc == KITH_ENOTFOUND || has_pruned) {
		if (r->s->is_unstored[KITH_RPC_KEEP_MEMBERS])
			kith_wait_for_disk(r, KITH_RPC_KEEP_MEMBERS, answer_forgotten);
		else
			kith_serf_done(r);
		return;
	}
	if (rc == 0 && kith_can_forget(&m)) {
		if (!is_prune)
			list_as_left(s, &m);
		announce(r, &m, is_prune);
	}
	kith_forget(r, name, answer_forgotten);
}

void kith_forced_event_in(struct kith_serf *s, const struct kith_broadcast *e,
			  const struct kith_member *gone)
{
	struct kith_forget_event f;
	struct kith_member m;
	uint32_t i;

	if (!kith_forget_event_read(e, &f))
		return;
	if (f.is_prune && kith_forced_find(s, &f.mid, &i) &&
	    kith_forced_at(s, i)->epoch <= f.epoch &&
	    kith_forget_event_allowed(s->app->host.node, e->certificate->issuer,
				      kith_forced_at(s, i)))
		prune(s, i);
	if (kith_forget_event_member(s->app->host.node, &f, &m) &&
	    !kith_forget_event_allowed(s->app->host.node, e->certificate->issuer, &m))
		kith_sending_log(s->app, KITH_RPC_WARN,
				 "a ticket's host cannot remove an admitted member: ignoring", e);
	if (gone == NULL)
		return;
	if (!f.is_prune)
		list_as_left(s, gone);
	kith_sending_log(s->app, KITH_RPC_INFO, "applying", e);
}

bool kith_forced_hides(struct kith_serf *s, const struct kith_event *e)
{
	struct kith_member m;
	uint32_t i;

	if (!kith_forced_find(s, &e->mid, &i))
		return false;
	if (kith_node_member(s->app->host.node, &e->mid, &m) != 0)
		return true;
	kith_forced_remove(s, i); /* it is back */
	return false;
}
