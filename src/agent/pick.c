/* SPDX-License-Identifier: ISC */
#include "agent/pick.h"
#include "agent/agent.h"
#include "agent/candidates.h"
#include "base/bytes.h"
#include <pthread.h>
#include <stdlib.h>

struct entry {
	struct entry *next;
	struct kith_candidates candidates;
	char name[KITH_SERVICE_NAME_MAX + 1];
};

struct kith_pick_cache {
	pthread_mutex_t mutex; /* a pick takes a const agent, so programs may run several at once */
	struct entry *first;   /* owned; the most recently used */
};

struct kith_pick_cache *kith_pick_cache_new(void)
{
	struct kith_pick_cache *cache = calloc(1, sizeof *cache);

	if (cache != NULL && pthread_mutex_init(&cache->mutex, NULL) == 0)
		return cache;
	free(cache);
	return NULL;
}

static void drop(struct entry **at)
{
	struct entry *e = *at;

	*at = e->next;
	kith_candidates_clear(&e->candidates);
	free(e);
}

void kith_pick_cache_free(struct kith_pick_cache **cache)
{
	if (*cache == NULL)
		return;
	while ((*cache)->first != NULL)
		drop(&(*cache)->first);
	pthread_mutex_destroy(&(*cache)->mutex);
	free(*cache);
	*cache = NULL;
}

/* Finds or adds the entry of a name that fits, and moves it to the front. NULL: no memory. */
static struct entry *entry_of(struct kith_pick_cache *cache, const char *name)
{
	struct entry **at = &cache->first, *e;

	for (int rank = 1; *at != NULL && strcmp((*at)->name, name) != 0; rank++) {
		if (rank == KITH_PICK_CACHE_SERVICES)
			drop(at);
		else
			at = &(*at)->next;
	}
	e = *at != NULL ? *at : calloc(1, sizeof *e);
	if (e == NULL)
		return NULL;
	memcpy(e->name, name, strlen(name) + 1);
	*at = e->next;
	e->next = cache->first;
	cache->first = e;
	return e;
}

static int pick(const struct kith_candidates *c, const struct kith_node *node,
		struct kith_bytes key, struct kith_service *picked, uint32_t most)
{
	struct kith_rendezvous best[KITH_PICKED_MAX];
	const uint32_t ranked =
		kith_rendezvous_pick(kith_rendezvous_key(key), c->all, c->count, best, most);
	int count = 0;

	for (uint32_t i = 0; i < ranked; i++) {
		const struct kith_candidate_source *source = &c->sources[best[i].place];
		const struct kith_bytes id = {source->id, source->id_len};

		count += kith_node_service(node, &source->owner, id, &picked[count]) == 0;
	}
	return count;
}

int kith_pick_cache_pick(struct kith_pick_cache *cache, const struct kith_node *node,
			 const char *service, struct kith_bytes key, struct kith_service *picked,
			 uint32_t most)
{
	int result = KITH_ENOMEM;
	struct entry *e;

	if (strlen(service) > KITH_SERVICE_NAME_MAX)
		return 0;
	pthread_mutex_lock(&cache->mutex);
	e = entry_of(cache, service);
	if (e != NULL && kith_candidates_update(&e->candidates, node, kith_bytes_of(service)))
		result = pick(&e->candidates, node, key, picked, most);
	pthread_mutex_unlock(&cache->mutex);
	return result;
}

int kith_agent_pick(const struct kith_agent *a, const char *service, const void *key,
		    size_t key_len, struct kith_service *picked, size_t count)
{
	if (service == NULL || (key == NULL && key_len > 0) || picked == NULL || count < 1 ||
	    count > KITH_PICKED_MAX)
		return KITH_EINVAL;
	return kith_pick_cache_pick(a->picks, a->node, service, (struct kith_bytes){key, key_len},
				    picked, (uint32_t)count);
}
