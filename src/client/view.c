/* SPDX-License-Identifier: ISC */
#include "client/view.h"

#include "base/bytes.h"
#include "client/client.h"

#include <stdlib.h>

int kith_client_view_of(struct kith_client *c, struct kith_topic_key key, int timeout_ms,
			struct kith_client_view **view)
{
	struct kith_client_view *v;
	struct kith_topic *t;
	int rc;

	if (c == NULL || view == NULL)
		return kith_client_misuse(c, "the pointer for the view is NULL");
	v = calloc(1, sizeof(*v));
	if (v == NULL)
		return kith_client_fail(c, &c->watch.x, NULL, KITH_ENOMEM);
	rc = kith_client_look(c, key, timeout_ms, &t);
	if (rc != 0) {
		free(v);
		return rc;
	}
	atomic_init(&v->refs, 1);
	v->copy = kith_copy_ref(t->given);
	v->answer = t->answer;
	v->heard_ms = t->stamp.heard_ms;
	v->generation = t->generation;
	*view = v;
	return 0;
}

int kith_client_get_view(struct kith_client *c, const char *name, const char *filter,
			 int timeout_ms, struct kith_client_view **view)
{
	return kith_client_view_of(c, kith_view_key(name, filter), timeout_ms, view);
}

bool kith_query_key(const struct kith_client_query *query, struct kith_topic_key *key)
{
	static const enum kith_topic_kind kinds[] = {[KITH_CLIENT_USABLE] = KITH_TOPIC_SERVICES,
						     [KITH_CLIENT_ALL] = KITH_TOPIC_ALL_SERVICES,
						     [KITH_CLIENT_FAILOVER] =
							     KITH_TOPIC_ALL_ENTRIES};

	if (query == NULL || query->name == NULL || (unsigned)query->scope > KITH_CLIENT_FAILOVER ||
	    (query->scope == KITH_CLIENT_FAILOVER && query->filter != NULL))
		return false;
	*key = (struct kith_topic_key){kinds[query->scope], query->name, query->filter,
				       query->ignores_case};
	return true;
}

int kith_client_query_view(struct kith_client *c, const struct kith_client_query *query,
			   int timeout_ms, struct kith_client_view **view)
{
	struct kith_topic_key key;

	if (!kith_query_key(query, &key))
		return kith_client_misuse(
			c, "a query needs a scope and a name, and a list takes no filter");
	return kith_client_view_of(c, key, timeout_ms, view);
}

int kith_client_view_detail(const struct kith_client_view *view, size_t index,
			    struct kith_client_detail *detail)
{
	const struct kith_row *row;

	if (view == NULL || detail == NULL || index >= view->answer.count ||
	    view->answer.services == NULL)
		return KITH_EINVAL;
	row = view->copy->listed[index];
	*detail = (struct kith_client_detail){
		.weight_hundredths = row->service.weight *
				     (row->weight_percent != 0 ? row->weight_percent : 100U),
		.reason = row->reason,
		.rank = row->rank};
	return 0;
}

struct kith_client_view *kith_client_view_ref(struct kith_client_view *view)
{
	if (view != NULL)
		atomic_fetch_add(&view->refs, 1);
	return view;
}

void kith_client_view_unref(struct kith_client_view **view)
{
	if (view == NULL || *view == NULL)
		return;
	if (atomic_fetch_sub(&(*view)->refs, 1) == 1) {
		kith_copy_unref((*view)->copy);
		kith_roster_unref((*view)->roster);
		free(*view);
	}
	*view = NULL;
}

int kith_client_view_read(const struct kith_client_view *view, struct kith_client_answer *answer)
{
	if (view == NULL || answer == NULL)
		return KITH_EINVAL;
	*answer = view->answer;
	answer->age_ms = kith_now_ms() - view->heard_ms;
	return 0;
}

uint64_t kith_client_view_generation(const struct kith_client_view *view)
{
	return view != NULL ? view->generation : 0;
}

int kith_client_view_pick(const struct kith_client_view *view, const char *key, unsigned count,
			  const struct kith_client_service **picked)
{
	if (view == NULL || key == NULL || picked == NULL || count < 1 || count > KITH_PICKED_MAX)
		return KITH_EINVAL;
	return (int)kith_copy_pick(view->copy, kith_rendezvous_key(kith_bytes_of(key)), count,
				   picked);
}
