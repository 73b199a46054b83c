/* SPDX-License-Identifier: ISC */
#include "containers/tracked.h"
#include "client/exchange.h"
#include "containers/process.h"
#include "program/say.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

enum { INSPECTIONS_MAX = 8, RETRY_FIRST_MS = 250, RETRY_LAST_MS = 8000, EXITS_PER_TURN = 64 };
enum { STATUS_OK = 200, STATUS_NOT_FOUND = 404 };

struct tracked {
	struct kith_link link;
	struct kith_tracker *tracker;
	char id[KITH_ENGINE_ID_SIZE];
	struct kith_owner_facts owner;
	struct kith_container fresh; /* of the inspection under way */
	struct kith_engine_request request;
	bool is_due, is_inspecting;
	int64_t retry_at_ms, retry_gap_ms;
	int pidfd;
	uint64_t listed_in;
	char listed_status[48];
	uint32_t said;
};

static struct tracked *next(const struct kith_tracker *t, const struct tracked *c)
{
	struct kith_link *link = c != NULL ? c->link.next : t->all.next;

	return link != &t->all ? KITH_CONTAINER(link, struct tracked, link) : NULL;
}

static bool is_known(const struct tracked *c)
{
	return c->owner.container.id[0] != '\0';
}

static struct tracked *find(struct kith_tracker *t, const char *id, bool may_add)
{
	struct tracked *c;

	for (c = next(t, NULL); c != NULL; c = next(t, c))
		if (strcmp(c->id, id) == 0)
			return c;
	if (!may_add)
		return NULL;
	c = kith_new_or_exit(sizeof(*c));
	*c = (struct tracked){.tracker = t, .request.ctx = c, .is_due = true, .pidfd = -1};
	snprintf(c->id, sizeof(c->id), "%s", id);
	kith_list_append(&t->all, &c->link);
	return c;
}

/* --- the process ----------------------------------------------------------------------------- */

static void unwatch(struct tracked *c)
{
	if (c->pidfd >= 0)
		close(c->pidfd);
	c->pidfd = -1;
}

static void watch(struct tracked *c)
{
	const struct kith_container *facts = &c->owner.container;
	struct epoll_event event = {EPOLLIN, {.ptr = c}};

	unwatch(c);
	c->owner.is_visible = false;
	if (!c->tracker->engine->shares_pids || facts->pid == 0)
		return;
	c->pidfd = kith_process_watch(facts->pid);
	c->owner.run.has_exited = c->pidfd < 0 && errno == ESRCH;
	c->owner.is_visible = kith_process_is_visible(facts->pid);
	if (c->pidfd >= 0 && epoll_ctl(c->tracker->exits, EPOLL_CTL_ADD, c->pidfd, &event) != 0)
		unwatch(c);
}

void kith_tracker_read_exits(struct kith_tracker *t)
{
	struct epoll_event events[EXITS_PER_TURN];
	const int count = epoll_wait(t->exits, events, EXITS_PER_TURN, 0);

	for (int i = 0; i < count; i++) {
		struct tracked *c = events[i].data.ptr;

		unwatch(c);
		c->owner.run.has_exited = c->is_due = true;
	}
}

/* --- one inspection -------------------------------------------------------------------------- */

static void end_inspection(struct tracked *c)
{
	c->tracker->inspecting -= c->is_inspecting;
	c->is_inspecting = false;
	kith_container_clear(&c->fresh);
}

static void retry(struct tracked *c, long status)
{
	end_inspection(c);
	c->is_due = true;
	c->retry_gap_ms = c->retry_gap_ms == 0
				  ? RETRY_FIRST_MS
				  : kith_earlier_ms(2 * c->retry_gap_ms, RETRY_LAST_MS);
	c->retry_at_ms = kith_now_ms() + c->retry_gap_ms;
	if (c->retry_gap_ms == RETRY_LAST_MS)
		kith_say_once(
			&c->said,
			"%.12s: the engine does not describe this container (HTTP status %ld); "
			"see the engine's log",
			c->id, status);
}

/* An event during the inspection may mean that it has started again. */
static void drop(struct tracked *c)
{
	end_inspection(c);
	unwatch(c);
	kith_instances_release(c->tracker->instances, &c->owner);
	kith_container_clear(&c->owner.container);
	json_decref(c->owner.image_labels);
	c->owner = (struct kith_owner_facts){};
	if (c->is_due)
		return;
	kith_list_remove(&c->link);
	free(c);
}

static void finish(struct tracked *c)
{
	const bool is_new_run = kith_run_take_facts(&c->owner.run, &c->owner.container, &c->fresh);

	end_inspection(c);
	c->retry_gap_ms = 0;
	if (is_new_run)
		watch(c);
	kith_instances_define(c->tracker->instances, &c->owner, is_new_run);
}

static void ask(struct tracked *c, const char *kind, const char *id,
		void (*on_done)(void *, long, struct kith_bytes))
{
	char target[2 * KITH_CONTAINER_NAME_SIZE];

	snprintf(target, sizeof(target), "/%s/%s/json", kind, id);
	c->request.on_done = on_done;
	kith_engine_get(c->tracker->engine, &c->request, target);
}

static void on_image(void *ctx, long status, struct kith_bytes body)
{
	struct tracked *c = ctx;

	c->owner.image_labels = status == STATUS_OK ? kith_image_labels_read(body) : NULL;
	if (c->owner.image_labels == NULL && status != STATUS_NOT_FOUND) {
		retry(c, status);
		return;
	}
	if (c->owner.image_labels != NULL)
		json_object_set(c->tracker->images, c->fresh.image, c->owner.image_labels);
	finish(c);
}

static void find_image(struct tracked *c)
{
	const char *image = c->fresh.image;

	if (c->owner.image_labels == NULL)
		c->owner.image_labels =
			*image == '\0' ? json_object()
				       : json_incref(json_object_get(c->tracker->images, image));
	if (c->owner.image_labels == NULL)
		ask(c, "images", image, on_image);
	else
		finish(c);
}

static void on_lender(void *ctx, long status, struct kith_bytes body)
{
	struct tracked *c = ctx;
	struct kith_container lender;

	if (status == STATUS_OK && kith_container_read(body, &lender)) {
		kith_container_borrow_network(&c->fresh, &lender);
		kith_container_clear(&lender);
	} else if (status != STATUS_NOT_FOUND) {
		retry(c, status);
		return;
	}
	find_image(c);
}

static void on_container(void *ctx, long status, struct kith_bytes body)
{
	struct tracked *c = ctx;

	if (status != STATUS_NOT_FOUND &&
	    (status != STATUS_OK || !kith_container_read(body, &c->fresh)))
		retry(c, status);
	else if (c->fresh.state == KITH_CONTAINER_GONE)
		drop(c);
	else if (c->fresh.network_of[0] != '\0')
		ask(c, "containers", c->fresh.network_of, on_lender);
	else
		find_image(c);
}

int64_t kith_tracker_inspect(struct kith_tracker *t, int64_t now_ms)
{
	int64_t due_ms = INT64_MAX;

	for (struct tracked *c = next(t, NULL); c != NULL && t->inspecting < INSPECTIONS_MAX;
	     c = next(t, c)) {
		if (!c->is_due || c->is_inspecting)
			continue;
		if (now_ms < c->retry_at_ms) {
			due_ms = kith_earlier_ms(due_ms, c->retry_at_ms);
			continue;
		}
		c->is_due = false;
		c->is_inspecting = true;
		t->inspecting++;
		ask(c, "containers", c->id, on_container);
	}
	return due_ms;
}

/* --- all containers -------------------------------------------------------------------------- */

void kith_tracker_take_event(struct kith_tracker *t, const struct kith_engine_event *e,
			     int64_t now_ms)
{
	struct tracked *c;

	if (e->action == KITH_ACTION_IGNORED)
		return;
	c = find(t, e->id, e->action == KITH_ACTION_START && e->has_labels);
	if (e->action == KITH_ACTION_KILL) {
		if (c != NULL)
			kith_run_take_kill(&c->owner.run, &c->owner.container, e->signal, now_ms);
		return;
	}
	/* The kill of the former run may have come after the inspection of this one. */
	if (c != NULL && e->action == KITH_ACTION_START && !c->owner.run.has_exited)
		c->owner.run.stopping_until_ms = 0;
	for (struct tracked *other = next(t, NULL); other != NULL; other = next(t, other))
		other->is_due |=
			other == c || strcmp(other->owner.container.network_of, e->id) == 0;
}

static void on_listed(void *ctx, const char *id, const char *status)
{
	struct kith_tracker *t = ctx;
	struct tracked *c = find(t, id, true);

	/* A container that is not known yet is due already, or being inspected. */
	c->is_due |=
		is_known(c) && (strcmp(c->listed_status, status) != 0 || c->owner.run.has_exited ||
				c->owner.image_labels == NULL || c->pidfd < 0);
	c->listed_in = t->lists;
	snprintf(c->listed_status, sizeof(c->listed_status), "%s", status);
}

bool kith_tracker_take_list(struct kith_tracker *t, struct kith_bytes reply)
{
	t->lists++;
	json_object_clear(t->images);
	if (!kith_container_list_read(reply, on_listed, t))
		return false;
	for (struct tracked *c = next(t, NULL); c != NULL; c = next(t, c))
		c->is_due |= c->listed_in != t->lists;
	return true;
}

void kith_tracker_interrupt(struct kith_tracker *t)
{
	for (struct tracked *c = next(t, NULL); c != NULL; c = next(t, c)) {
		kith_engine_cancel(&c->request);
		end_inspection(c);
		c->is_due = true;
		c->retry_at_ms = c->retry_gap_ms = 0;
	}
}

bool kith_tracker_knows_all(const struct kith_tracker *t)
{
	for (const struct tracked *c = next(t, NULL); c != NULL; c = next(t, c))
		if (!is_known(c) && c->retry_gap_ms < RETRY_LAST_MS)
			return false;
	return true;
}

void kith_tracker_redefine(struct kith_tracker *t)
{
	for (struct tracked *c = next(t, NULL); c != NULL; c = next(t, c))
		if (is_known(c))
			kith_instances_define(t->instances, &c->owner, false);
}
