/* SPDX-License-Identifier: ISC */
#include "client/client.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static bool wait_for(struct kith_client *c, struct kith_topic *t, int64_t deadline_ms)
{
	t->is_awaited = true;
	do {
		kith_client_retry(c, deadline_ms);
		kith_client_watch_run(c, t->is_due ? 0
						   : kith_earlier_ms(deadline_ms, kith_client_due_ms(c)));
	} while (!t->is_due && kith_now_ms() < deadline_ms);
	kith_client_leave(c, t);
	return t->is_due;
}

static int wait_for_key(struct kith_client *c, struct kith_topic_key key, int timeout_ms)
{
	struct kith_topic *t;
	const int rc = c != NULL ? kith_client_topic(c, key, &t) : KITH_EINVAL;

	return rc != 0 ? rc : wait_for(c, t, kith_client_until(timeout_ms));
}

int kith_client_wait(struct kith_client *c, const char *name, int timeout_ms)
{
	return wait_for_key(c, kith_view_key(name, NULL), timeout_ms);
}

int kith_client_wait_view(struct kith_client *c, const char *name, const char *filter, int timeout_ms)
{
	return wait_for_key(c, kith_view_key(name, filter), timeout_ms);
}

int kith_client_failover_wait(struct kith_client *c, const char *name, int timeout_ms)
{
	return wait_for_key(c, (struct kith_topic_key){KITH_TOPIC_FAILOVER, name, NULL, false}, timeout_ms);
}

int kith_client_next_event(struct kith_client *c, int wait_ms, int timeout_ms,
			   const struct kith_client_event **event)
{
	const int64_t deadline_ms = kith_client_until(wait_ms);
	struct kith_topic *t;
	int rc;

	if (c == NULL || event == NULL)
		return kith_client_misuse(c, "the pointer for the event is NULL");
	rc = kith_client_topic(c, (struct kith_topic_key){.kind = KITH_TOPIC_EVENTS}, &t);
	if (rc != 0)
		return rc;
	*event = kith_member_diff_next(&c->diff);
	while (*event == NULL && wait_for(c, t, deadline_ms)) {
		rc = kith_client_refresh(c, t, timeout_ms);
		if (rc != 0)
			return rc;
		if (!kith_member_diff_advance(&c->diff, t->copy)) {
			t->is_due = true;
			return kith_client_fail(c, &c->watch.x, NULL, KITH_ENOMEM);
		}
		*event = kith_member_diff_next(&c->diff);
		if (kith_now_ms() >= deadline_ms)
			break;
	}
	return *event != NULL;
}

static int descriptor(struct kith_client *c, int64_t deadline_ms)
{
	if (!kith_wake_open(&c->wake)) {
		snprintf(c->why, sizeof(c->why), "cannot create a descriptor: %s", strerror(errno));
		return KITH_ENOMEM;
	}
	kith_client_retry(c, deadline_ms);
	kith_client_watch_run(c, 0);
	kith_client_leave(c, NULL);
	return c->wake.fd;
}

int kith_client_descriptor(struct kith_client *c)
{
	bool is_first;
	int fd;

	if (c == NULL)
		return KITH_EINVAL;
	kith_client_enter(c);
	is_first = c->wake.fd < 0;
	fd = descriptor(c, 0);
	if (is_first) /* so that the program's handler makes the first lookups too */
		kith_wake_at(&c->wake, 0);
	return fd;
}

int kith_client_fd(struct kith_client *c, int timeout_ms)
{
	const int64_t deadline_ms = kith_client_until(timeout_ms);

	if (c == NULL)
		return KITH_EINVAL;
	kith_client_enter(c);
	if (c->wake.fd < 0 && c->watch.state == KITH_WATCH_DOWN) {
		const int rc = kith_client_watch_sync(c, deadline_ms, timeout_ms);

		if (rc != 0 && c->watch.state == KITH_WATCH_DOWN)
			return rc;
		c->why[0] = '\0';
	}
	return descriptor(c, deadline_ms);
}
