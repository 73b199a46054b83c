/* SPDX-License-Identifier: ISC */
#include "client/client.h"

#include <string.h>
#include <time.h>

enum {
	ASKED_MS = 600000, /* as long as kithd lets one wait */
	RETRY_MS = 100,    /* between looks for a kithd that is not there */
	REFUSED_MS = 1000  /* between lookups that kithd refuses */
};

/* --- changes --------------------------------------------------------------------------------- */

/* What happened to a member may have happened to its services. Without a copy of the name all are old. */
static void take_change(struct kith_client *c, struct kith_reply *r, struct kith_value change)
{
	kith_client_age(c, kith_reply_text(r, change, "service", NULL), kith_reply_uint(change, "index", 0));
}

static void take_news(struct kith_client *c)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(c->news.root, "changes"));
	struct kith_client_kept *all = kith_client_find(c, KITH_ANSWER_MEMBERS, KITH_CLIENT_ALL_MEMBERS);
	uint64_t last_listed = 0;
	struct kith_value change;

	while (kith_value_next(&walk, &change)) {
		take_change(c, &c->news, change);
		last_listed = kith_reply_uint(change, "index", 0);
	}
	if (kith_reply_bool(c->news.root, "lost", false))
		kith_client_age(c, NULL, UINT64_MAX);
	c->seen = kith_reply_uint(c->news.root, "index", 0);
	c->is_unready = !kith_reply_bool(c->news.root, "ready", true);
	if (kith_reply_bool(c->news.root, "unlisted", false))
		kith_client_age(c, NULL, c->seen);
	/* A list depends on several services, and on reloads, which only move the index. */
	for (struct kith_client_kept *k = c->kept; k < c->kept + c->kept_count; k++)
		k->is_old |= k->told.kind == KITH_ANSWER_FAILOVER && c->seen > k->index;
	/* A change of the local or a quarantined member moves the index, but is not listed. */
	if (all != NULL && c->seen > all->index && c->seen > last_listed)
		all->is_old = true;
}

/* Changes are told from the oldest answer that is kept on. */
static uint64_t since(const struct kith_client *c)
{
	uint64_t least = c->seen;

	for (uint32_t i = 0; i < c->kept_count && c->seen == 0; i++)
		if (least == 0 || c->kept[i].index < least)
			least = c->kept[i].index;
	return least;
}

static int ask_for_more(struct kith_client *c, int64_t deadline_ms)
{
	const uint64_t from = since(c);
	struct kith_writer w;
	struct kith_buf body;
	int rc;

	kith_request_begin(&w, &body);
	if (from != 0)
		kith_write_key_u64(&w, "from", from);
	kith_write_key_u64(&w, "wait_ms", ASKED_MS);
	kith_write_end(&w);
	rc = kith_exchange_send(&c->watch, "kith.changes", &body, deadline_ms);
	kith_buf_fini(&body);
	return rc;
}

/* --- the connection -------------------------------------------------------------------------- */

void kith_client_lose(struct kith_client *c, int error)
{
	if (error != KITH_EUNREACHABLE && error != KITH_ETIMEOUT)
		c->retry_ms = kith_client_until(REFUSED_MS);
	kith_exchange_close(&c->watch);
	kith_reply_fini(&c->news);
	c->is_lost = true;
}

static int hang_up(struct kith_client *c, int rc)
{
	rc = kith_client_fail(c, &c->watch, &c->news, rc);
	kith_exchange_close(&c->watch);
	kith_reply_fini(&c->news);
	return rc;
}

/* Connected, and a question about changes under way. */
static int listen_in(struct kith_client *c, int64_t deadline_ms)
{
	int rc;

	if (c->watch.fd >= 0)
		return 0;
	if (c->is_lost && kith_now_ms() < c->retry_ms)
		return KITH_EUNREACHABLE;
	rc = kith_exchange_open(&c->watch, c->socket, deadline_ms);
	if (rc == 0)
		rc = ask_for_more(c, deadline_ms);
	if (rc != 0)
		return hang_up(c, rc);
	c->is_lost = false;
	return 0;
}

/* The next news, until the deadline. KITH_ETIMEOUT: none; the question is still under way. */
static int hear(struct kith_client *c, int64_t deadline_ms)
{
	int rc = listen_in(c, deadline_ms);

	if (rc != 0)
		return rc;
	rc = kith_exchange_receive(&c->watch, &c->news, deadline_ms);
	if (rc == KITH_ETIMEOUT)
		return rc;
	if (rc == 0) {
		take_news(c);
		kith_reply_fini(&c->news);
		rc = ask_for_more(c, kith_client_until(RETRY_MS));
	}
	return rc == 0 ? 0 : hang_up(c, rc);
}

static void pause_until(int64_t deadline_ms)
{
	const int64_t left_ms = deadline_ms - kith_now_ms();
	const long ms = left_ms < RETRY_MS ? (long)left_ms : RETRY_MS;
	const struct timespec pause = {.tv_nsec = ms * 1000000};

	if (ms > 0)
		nanosleep(&pause, NULL);
}

/* --- calls ----------------------------------------------------------------------------------- */

static int wait_for(struct kith_client *c, enum kith_answer_kind kind, const char *name,
		    int64_t deadline_ms)
{
	for (;;) {
		const struct kith_client_kept *k = kith_client_find(c, kind, name);
		const bool is_due = (k == NULL || k->is_old) && !c->is_unready;
		const bool is_paused = (k == NULL || k->has_failed) && kith_now_ms() < c->retry_ms;
		int rc;

		kith_client_offer_all(c, deadline_ms);
		if (!is_due)
			rc = hear(c, deadline_ms);
		else if (is_paused)
			rc = KITH_EUNREACHABLE;
		else if (c->is_lost)
			rc = listen_in(c, deadline_ms);
		else
			return 1;
		if (rc == KITH_ENOMEM)
			return rc;
		if (rc != 0)
			pause_until(deadline_ms);
		if (rc != 0 && kith_now_ms() >= deadline_ms)
			return 0;
	}
}

int kith_client_wait(struct kith_client *c, const char *name, int timeout_ms)
{
	const enum kith_answer_kind kind = name != NULL ? KITH_ANSWER_SERVICES : KITH_ANSWER_MEMBERS;

	kith_client_enter(c);
	return wait_for(c, kind, name != NULL ? name : "", kith_client_until(timeout_ms));
}

int kith_client_next_event(struct kith_client *c, int wait_ms, int timeout_ms,
			   const struct kith_client_event **event)
{
	const int64_t deadline_ms = kith_client_until(wait_ms);

	kith_client_enter(c);
	*event = kith_member_diff_next(&c->diff);
	while (*event == NULL) {
		int rc = wait_for(c, KITH_ANSWER_MEMBERS, KITH_CLIENT_ALL_MEMBERS, deadline_ms);

		if (rc <= 0)
			return rc;
		rc = kith_client_read_diff(c, timeout_ms);
		if (rc != 0)
			return rc;
		*event = kith_member_diff_next(&c->diff);
		if (kith_now_ms() >= deadline_ms)
			break;
	}
	return *event != NULL;
}

int kith_client_failover_wait(struct kith_client *c, const char *name, int timeout_ms)
{
	kith_client_enter(c);
	return wait_for(c, KITH_ANSWER_FAILOVER, name != NULL ? name : "", kith_client_until(timeout_ms));
}

int kith_client_fd(struct kith_client *c, int timeout_ms)
{
	const int64_t deadline_ms = kith_client_until(timeout_ms);
	int rc;

	kith_client_enter(c);
	kith_client_offer_all(c, deadline_ms);
	rc = listen_in(c, deadline_ms);
	return rc == 0 ? c->watch.fd : rc;
}
