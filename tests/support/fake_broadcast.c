/* SPDX-License-Identifier: ISC */
/* The fake node has no events or queries, and refuses to send any, like one that has not started. */
#include <kith/broadcast.h>
#include <kith/rotation.h>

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

size_t kith_node_key_ids(const struct kith_node *n,
			 uint8_t ids[KITH_CLUSTER_KEYS_MAX][KITH_KEY_ID_LEN])
{
	(void)n;
	for (int i = 0; i < KITH_KEY_ID_LEN; i++)
		ids[0][i] = 0;
	return 1;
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

void kith_node_rotation(const struct kith_node *n, struct kith_key_rotation *r)
{
	(void)n;
	*r = (struct kith_key_rotation){.number = 0};
}

uint64_t kith_node_rotation_confirmed(const struct kith_node *n, const struct kith_mid *mid)
{
	(void)n, (void)mid;
	return 0;
}

int kith_node_rotation_announce(struct kith_node *n, kith_us now, struct kith_bytes announcement,
				const uint8_t key[KITH_KEY_LEN])
{
	(void)n, (void)now, (void)announcement, (void)key;
	return KITH_ESTATE;
}
