/* SPDX-License-Identifier: ISC */
#include "client/client.h"

#include "base/bytes.h"
#include "base/external.h"
#include "base/glob.h"
#include "base/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* --- what is kept ---------------------------------------------------------------------------- */

static void forget(struct kith_client_kept *k)
{
	free(k->name);
	kith_told_free(&k->told);
	*k = (struct kith_client_kept){.name = NULL};
}

void kith_client_kept_free(struct kith_client *c)
{
	while (c->kept_count > 0)
		forget(&c->kept[--c->kept_count]);
}

struct kith_client_kept *kith_client_find(struct kith_client *c, enum kith_answer_kind kind,
					  const char *name)
{
	for (uint32_t i = 0; i < c->kept_count; i++)
		if (c->kept[i].told.kind == kind && strcmp(c->kept[i].name, name) == 0)
			return &c->kept[i];
	return NULL;
}

void kith_client_age(struct kith_client *c, const char *name, uint64_t index)
{
	for (uint32_t i = 0; i < c->kept_count; i++) {
		struct kith_client_kept *k = &c->kept[i];
		const bool is_meant = name == NULL ||
				      (k->told.kind == KITH_ANSWER_SERVICES &&
				       kith_glob_matches(kith_bytes_of(k->name), kith_bytes_of(name)));

		k->is_old |= is_meant && index > k->index;
	}
}

/* A place for the answer; the one that was used longest ago makes room. */
static struct kith_client_kept *place_for(struct kith_client *c, enum kith_answer_kind kind,
					  const char *name)
{
	struct kith_client_kept *k = kith_client_find(c, kind, name);

	if (k == NULL && c->kept_count < KITH_KEPT_MAX) {
		k = &c->kept[c->kept_count++];
	} else if (k == NULL) {
		k = &c->kept[0];
		for (uint32_t i = 1; i < c->kept_count; i++)
			if (c->kept[i].used < k->used)
				k = &c->kept[i];
	}
	forget(k);
	return k;
}

/* --- asking ---------------------------------------------------------------------------------- */

/* One page; *after is where the next one begins, NULL behind the last. Borrowed from the reply. */
static int ask_page(struct kith_exchange *x, enum kith_answer_kind kind, const char *name,
		    const char **after, struct kith_reply *r, int64_t deadline_ms)
{
	static const char *const calls[] = {[KITH_ANSWER_SERVICES] = "kith.services",
					    [KITH_ANSWER_MEMBERS] = "kith.members",
					    [KITH_ANSWER_FAILOVER] = "kith.failover"};
	struct kith_writer w;
	struct kith_buf body;
	int rc;

	kith_request_begin(&w, &body);
	if (kind != KITH_ANSWER_MEMBERS)
		kith_write_key_text(&w, "name", name);
	else if (strcmp(name, KITH_CLIENT_ALL_MEMBERS) == 0)
		kith_write_key_bool(&w, "all", true);
	if (*after != NULL)
		kith_write_key_text(&w, "after", *after);
	kith_write_end(&w);
	rc = kith_exchange_call(x, calls[kind], &body, r, deadline_ms);
	kith_buf_fini(&body);
	*after = kith_reply_text(r, r->root, "next", NULL);
	return rc;
}

/* All answers are due again once kithd is ready, which is a change after this reply's index. */
static void await_readiness(struct kith_client *c, const struct kith_reply *r)
{
	c->is_unready = true;
	c->seen = kith_reply_uint(r->root, "index", 0);
	kith_client_age(c, NULL, UINT64_MAX);
}

/* kithd lists its few members for an operator even so, but a program would take the others for gone. */
static int refuse_partial(struct kith_client *c)
{
	snprintf(c->why, sizeof(c->why), "kithd is not ready: it may not know all members yet; see kith status");
	return KITH_EUNREACHABLE;
}

/* All pages. What the first one says of time holds for all: later ones are no older. */
static int ask_pages(struct kith_client *c, struct kith_exchange *x, const char *name,
		     struct kith_client_kept *k, int64_t deadline_ms)
{
	struct kith_reply replies[2] = {{.is_complete = false}, {.is_complete = false}};
	const char *after = NULL;
	int rc, page = 0;

	do {
		struct kith_reply *r = &replies[page % 2];

		kith_reply_fini(r);
		rc = ask_page(x, k->told.kind, name, &after, r, deadline_ms);
		if (rc == 0 && page++ == 0) {
			k->index = kith_reply_uint(r->root, "index", 0);
			k->age_ms = (int64_t)kith_reply_uint(r->root, "age_ms", 0);
			k->told.answer.is_isolated = kith_reply_bool(r->root, "isolated", false);
		}
		if (rc != 0)
			rc = kith_client_fail(c, x, r, rc);
		else if (!kith_reply_bool(r->root, "ready", true))
			rc = refuse_partial(c);
		else
			rc = kith_told_add(&k->told, r->root);
		if (rc == KITH_EUNREACHABLE && r->is_complete)
			await_readiness(c, r);
	} while (rc == 0 && after != NULL);
	kith_reply_fini(&replies[0]);
	kith_reply_fini(&replies[1]);
	return rc;
}

static int ask(struct kith_client *c, const char *name, struct kith_client_kept *k, int64_t deadline_ms)
{
	struct kith_exchange x;
	int rc = kith_exchange_open(&x, c->socket, deadline_ms);

	if (rc == 0)
		rc = ask_pages(c, &x, name, k, deadline_ms);
	else
		rc = kith_client_fail(c, &x, NULL, rc);
	kith_exchange_close(&x);
	k->told_ms = kith_now_ms();
	return rc;
}

/* Asks, and caches a good answer. */
static int refresh(struct kith_client *c, enum kith_answer_kind kind, const char *name, int64_t deadline_ms,
		   struct kith_client_kept **k)
{
	struct kith_client_kept new = {.told = {.kind = kind}};
	int rc = ask(c, name, &new, deadline_ms);

	if (rc == 0 && (new.name = strdup(name)) == NULL)
		rc = KITH_ENOMEM;
	if (rc != 0) {
		struct kith_client_kept *old = kith_client_find(c, kind, name);

		if (old != NULL)
			old->has_failed = true;
		kith_client_lose(c, rc);
		forget(&new);
		return rc;
	}
	*k = place_for(c, kind, name);
	**k = new;
	c->is_lost = c->is_unready = false;
	return 0;
}

int kith_client_read_diff(struct kith_client *c, int timeout_ms)
{
	const int64_t deadline_ms = kith_client_until(timeout_ms);
	struct kith_client_kept *k;
	const int rc = refresh(c, KITH_ANSWER_MEMBERS, KITH_CLIENT_ALL_MEMBERS, deadline_ms, &k);

	if (rc != 0)
		return rc;
	k->used = ++c->uses;
	kith_member_diff_advance(&c->diff, &k->told);
	return 0;
}

/* Asks, and else gives what is kept. */
static int look(struct kith_client *c, enum kith_answer_kind kind, const char *name, int timeout_ms,
		const struct kith_client_answer **answer)
{
	const int64_t deadline_ms = kith_client_until(timeout_ms);
	struct kith_client_kept *k;
	int rc;

	kith_client_enter(c);
	kith_client_offer_all(c, deadline_ms);
	rc = refresh(c, kind, name, deadline_ms, &k);
	if (rc != 0 && ((k = kith_client_find(c, kind, name)) == NULL || rc == KITH_ENOTFOUND))
		return rc;
	k->used = ++c->uses;
	k->told.answer.is_kept = rc != 0;
	k->told.answer.age_ms = k->age_ms + kith_now_ms() - k->told_ms;
	*answer = &k->told.answer;
	return 0;
}

int kith_client_services(struct kith_client *c, const char *name, int timeout_ms,
			 const struct kith_client_answer **answer)
{
	return look(c, KITH_ANSWER_SERVICES, name != NULL ? name : "*", timeout_ms, answer);
}

int kith_client_members(struct kith_client *c, int timeout_ms, const struct kith_client_answer **answer)
{
	return look(c, KITH_ANSWER_MEMBERS, "", timeout_ms, answer);
}

int kith_client_failover(struct kith_client *c, const char *name, int timeout_ms,
			 const struct kith_client_answer **answer, const char **entry)
{
	const int rc = look(c, KITH_ANSWER_FAILOVER, name, timeout_ms, answer);

	for (uint32_t i = 0; rc == 0 && entry != NULL && i < c->kept_count; i++)
		if (*answer == &c->kept[i].told.answer)
			*entry = c->kept[i].told.entry;
	return rc;
}

static uint32_t choose(const struct kith_client_answer *all, const char *key, unsigned count,
		       struct kith_rendezvous best[KITH_PICKED_MAX])
{
	uint32_t found = 0;

	for (size_t i = 0; i < all->count; i++) {
		const struct kith_client_service *s = &all->services[i];
		struct kith_mid owner;
		uint64_t cost;

		if (kith_hex_read(s->node_id, owner.b, sizeof(owner.b)) != 0)
			continue;
		if (kith_client_is_external(s))
			owner = kith_external_owner(kith_bytes_of(s->addrs[0]), s->port);
		cost = kith_rendezvous_cost(kith_bytes_of(key), &owner, kith_bytes_of(s->id), s->weight);
		kith_rendezvous_add(best, &found, count, cost, (uint32_t)i);
	}
	return found;
}

/* Returns a cached answer as it would be if no member were silent, so that a pick moves no key. */
static struct kith_client_answer steady_of(const struct kith_client *c,
					   const struct kith_client_answer *answer)
{
	struct kith_client_answer steady = *answer;

	for (const struct kith_client_kept *k = c->kept; k < c->kept + c->kept_count; k++) {
		if (answer == &k->told.answer && k->told.steady_count > 0) {
			steady.services = k->told.steady;
			steady.count = k->told.steady_count;
		}
	}
	return steady;
}

/* Chosen here and not by kithd: so it goes on while kithd restarts, too. */
int kith_client_pick(struct kith_client *c, const char *name, const char *key, unsigned count,
		     int timeout_ms, const struct kith_client_answer **answer)
{
	struct kith_rendezvous best[KITH_PICKED_MAX];
	const struct kith_client_answer *all;
	uint32_t found = 0;
	char *copy;
	int rc;

	if (count < 1 || count > KITH_PICKED_MAX)
		return KITH_EINVAL;
	copy = strdup(key); /* it may be of the answer that this one replaces */
	if (copy == NULL)
		return KITH_ENOMEM;
	rc = kith_client_services(c, name, timeout_ms, &all);
	if (rc == 0) {
		c->picked_answer = steady_of(c, all);
		all = &c->picked_answer;
		found = choose(all, copy, count, best);
	}
	free(copy);
	if (rc != 0)
		return rc;
	for (uint32_t i = 0; i < found; i++)
		c->picked[i] = all->services[best[i].place];
	c->picked_answer.services = c->picked;
	c->picked_answer.count = found;
	*answer = &c->picked_answer;
	return 0;
}
