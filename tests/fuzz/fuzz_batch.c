/* SPDX-License-Identifier: ISC */
/* The batches of kith.watch, as libkith-client applies them. The input is a series of them. */
#include "base/check.h"
#include "client/topic.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(const struct kith_copy *copy)
{
	const struct kith_client_service *picked[2];

	if (copy == NULL)
		return;
	KITH_ASSERT(kith_copy_pick(copy, 0, 2, picked) <= copy->candidate_count);
	for (uint32_t i = 0; i < copy->rows.count; i++)
		for (uint32_t k = 0; k < i; k++)
			KITH_ASSERT(strcmp(copy->rows.all[i]->key, copy->rows.all[k]->key) != 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct kith_topics topics = {0};
	struct kith_reply batch = {0};
	size_t used;

	for (enum kith_topic_kind kind = 0; kind <= KITH_TOPIC_MEMBERS; kind++)
		kith_topic_get(&topics, (struct kith_topic_key){kind, "", "", false})->source =
			KITH_SOURCE_WATCH;
	while (size > 0 && kith_reply_feed(&batch, data, size, &used) == 1) {
		KITH_ASSERT(kith_topics_apply(&topics, batch.root) == 0);
		kith_reply_fini(&batch);
		check(topics.all[0]->copy);
		check(topics.all[1]->copy);
		data += used;
		size -= used;
	}
	kith_reply_fini(&batch);
	kith_topics_free(&topics);
	return 0;
}
