/* SPDX-License-Identifier: ISC */
/* Serf's join. */
#include "api/calls/join.h"
#include "base/addr.h"
#include "front/serf/serf.h"

#define REPLAY_TIME (60 * KITH_SECOND)

/* Serf's client prints this text as it is: one line a seed. */
static void serf_error(struct kith_text *t, const struct kith_join *join)
{
	char addr[KITH_ADDR_TEXT_MAX];

	kith_text_u64(t, join->count);
	kith_text_str(t, join->count == 1 ? " error occurred:" : " errors occurred:");
	for (uint32_t i = 0; i < join->count; i++) {
		const struct kith_seeding *target = &join->targets[i];

		kith_text_str(t, "\n\t* Failed to join ");
		kith_text_str(t, target->text);
		kith_text_str(t, ": ");
		if (target->addr_count > 0) {
			kith_text_str(t, "dial tcp ");
			kith_text_str(t, kith_addr_print(&target->addrs[target->told].addr, addr,
							 sizeof(addr)));
			kith_text_str(t, ": ");
		}
		if (target->seed == KITH_CALL_SEED_REFUSED && target->why[0] == '\0')
			kith_text_str(t, "connect: connection refused");
		else
			kith_text_str(t, kith_join_sentence(target));
	}
	kith_text_str(t, "\n\n");
}

static bool lists_self(const struct kith_seeding *target)
{
	for (uint32_t i = 0; i < target->addr_count; i++)
		if (target->addrs[i].is_answered && target->addrs[i].result == KITH_SEED_SELF)
			return true;
	return false;
}

static void answer(struct kith_request *r)
{
	const struct kith_join *join = r->wait.data;
	uint32_t contacted = 0;
	char error[2048];
	struct kith_text t;

	kith_text_init(&t, error, sizeof(error));
	for (uint32_t i = 0; i < join->count; i++) /* Serf counts itself as contacted */
		contacted +=
			kith_join_is_answered(&join->targets[i]) || lists_self(&join->targets[i]);
	if (contacted == 0)
		serf_error(&t, join);
	kith_reply_head(r, error);
	kith_write_map(&r->w);
	kith_write_key_u64(&r->w, "Num", contacted);
	kith_write_end(&r->w);
	kith_reply_end(r);
}

/* With Replay, streams and handlers also get the stored events that the join brings. */
void kith_serf_join(struct kith_request *r)
{
	const struct kith_value texts = kith_value_get(r->args, "Existing");
	struct kith_broadcaster *b = r->c->conns->broadcasts;

	if (kith_arg_flag(r, "Replay")) {
		b->replay_after = b->event_index;
		b->replay_until = r->t.now + REPLAY_TIME;
	}
	if (kith_value_count(texts) == 0) /* no address, none contacted, no error */
		kith_serf_done(r);
	else
		kith_join(r, texts, answer);
}
