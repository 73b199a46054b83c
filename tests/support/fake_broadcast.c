/* SPDX-License-Identifier: ISC */
/* The fake node has no events or queries, and refuses to send any, like one that has not started.
 */
#include <kith/broadcast.h>

int kith_node_user_event(struct kith_node *n, kith_us now, const struct kith_content *content,
			 struct kith_broadcast *sent)
{
	(void)n, (void)now, (void)content, (void)sent;
	return KITH_ESTATE;
}

int kith_node_user_event_next(const struct kith_node *n, uint64_t after,
			      struct kith_broadcast *event)
{
	(void)n, (void)after, (void)event;
	return 0;
}

uint64_t kith_node_user_events_queued(const struct kith_node *n)
{
	(void)n;
	return 0;
}

int kith_node_sender_check(const struct kith_node *n, const struct kith_mid *origin)
{
	(void)n, (void)origin;
	return KITH_ENOTFOUND;
}

int kith_node_query(struct kith_node *n, kith_us now, const struct kith_query *query,
		    uint32_t *token)
{
	(void)n, (void)now, (void)query, (void)token;
	return KITH_ESTATE;
}

int kith_node_query_result_next(struct kith_node *n, uint32_t token,
				struct kith_query_result *result)
{
	(void)n, (void)token, (void)result;
	return 0;
}

int kith_node_query_next(const struct kith_node *n, uint64_t after, struct kith_broadcast *query)
{
	(void)n, (void)after, (void)query;
	return 0;
}

void kith_node_query_admitted(struct kith_node *n)
{
	(void)n;
}

int kith_node_query_answer(struct kith_node *n, kith_us now, uint64_t index,
			   const struct kith_query_result *answer)
{
	(void)n, (void)now, (void)index, (void)answer;
	return KITH_ENOTFOUND;
}
