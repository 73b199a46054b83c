/* SPDX-License-Identifier: ISC */
/* The functions of kith/broadcast.h: they check their arguments and call core/broadcast. */
#include "core/broadcast/handoff.h"
#include "core/broadcast/inbox.h"
#include "core/broadcast/outbox.h"
#include "core/broadcast/spread.h"
#include "core/node/node.h"

static int prepare(struct kith_node *n, kith_us now, const struct kith_content *content,
		   uint8_t right)
{
	const int rc = kith_content_check(content);

	if (rc != 0)
		return rc;
	kith_core_enter(n, now);
	if (!kith_own_is_started(n) || n->own->is_over || n->leave->is_leaving)
		return KITH_ESTATE;
	if ((n->own->certificate->c.rights & right) != right)
		return KITH_ERIGHT;
	return kith_broadcast_init(n) ? 0 : KITH_ENOMEM;
}

int kith_node_user_event(struct kith_node *n, kith_us now, const struct kith_content *content,
			 struct kith_broadcast *sent)
{
	const int rc = prepare(n, now, content, KITH_RIGHT_EVENT);

	return rc != 0 ? rc : kith_spread_send(n, content, sent);
}

int kith_node_user_event_next(const struct kith_node *n, uint64_t after,
			      struct kith_broadcast *event)
{
	const struct kith_stored_event *e;

	if (n->broadcasts == NULL)
		return 0;
	for (; (e = kith_journal_after(n, after)) != NULL; after = e->index) {
		kith_journal_describe(n, e, event);
		if (kith_peer_is_present(kith_peer_find(n, &event->origin)) ||
		    kith_trust_stands(n, event->certificate, NULL) == 0)
			return 1;
	}
	return 0;
}

uint64_t kith_node_user_events_queued(const struct kith_node *n)
{
	return n->broadcasts != NULL ? n->broadcasts->last_index - n->broadcasts->pushed_index : 0;
}

uint32_t kith_node_user_events_unconfirmed(const struct kith_node *n)
{
	return kith_handoff_unconfirmed(n);
}

int kith_node_sender_check(const struct kith_node *n, const struct kith_mid *origin)
{
	const struct kith_cert_fact *certificate = kith_journal_certificate(n, origin);
	struct kith_cause cause;

	if (certificate == NULL)
		return KITH_ENOTFOUND;
	if (kith_peer_is_present(kith_peer_find(n, origin)))
		return kith_expel_is_out(n, &certificate->c, &cause) ? KITH_EREVOKED : 0;
	return kith_trust_stands(n, &certificate->c, NULL) != 0 ? KITH_EREVOKED : 0;
}

int kith_node_query(struct kith_node *n, kith_us now, const struct kith_query *query,
		    uint32_t *token)
{
	int rc;

	if (query->timeout_ms == 0 || query->timeout_ms > KITH_QUERY_TIMEOUT_MS_MAX ||
	    query->relays > KITH_QUERY_RELAYS_MAX || query->target_count > n->max_members)
		return KITH_EINVAL;
	rc = prepare(n, now, &query->content, kith_inbox_right_for(query->content.name));
	return rc != 0 ? rc : kith_outbox_start(n, query, token);
}

int kith_node_query_result_next(struct kith_node *n, uint32_t token,
				struct kith_query_result *result)
{
	return n->broadcasts != NULL && kith_outbox_next(n, token, result);
}

int kith_node_query_next(const struct kith_node *n, uint64_t after, struct kith_broadcast *query)
{
	n->own->reads_queries = true;
	return n->broadcasts != NULL && kith_inbox_next(n, after, query);
}

void kith_node_query_admitted(struct kith_node *n)
{
	n->own->reads_inquiries = true;
}

int kith_node_query_answer(struct kith_node *n, kith_us now, uint64_t index,
			   const struct kith_query_result *answer)
{
	if (answer->outcome == KITH_OUTCOME_ACK || (unsigned)answer->outcome >= KITH_OUTCOME_END)
		return KITH_EINVAL;
	if (answer->payload.len > KITH_BROADCAST_BYTES_MAX)
		return KITH_ETOOBIG;
	kith_core_enter(n, now);
	return n->broadcasts != NULL ? kith_inbox_answer(n, index, answer) : KITH_ENOTFOUND;
}

uint64_t kith_node_messages(const struct kith_node *n)
{
	const struct kith_broadcasts *b = n->broadcasts;

	return b != NULL ? b->last_index + b->inbox_index + kith_outbox_results(n) : 0;
}
