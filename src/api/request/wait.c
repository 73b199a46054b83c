/* SPDX-License-Identifier: ISC */
#include "api/request/wait.h"

#include "api/request/reply.h"
#include "base/mem.h"
#include "base/time.h"
#include "directory/early.h"

void *kith_wait_data(struct kith_request *r, size_t size)
{
	r->wait.data = kith_mem_new(&r->s->host.alloc, 1, size);
	if (r->wait.data == NULL)
		kith_reply_no_memory(r);
	return r->wait.data;
}

void kith_wait(struct kith_request *r, const struct kith_wait_kind *kind, kith_us timeout_us)
{
	r->wait.kind = kind;
	r->wait.until = kith_us_add(r->t.now, timeout_us);
	kith_list_append(&r->s->waits, &r->wait.link);
}

void kith_wait_end(struct kith_request *r)
{
	r->s->has_work |= r->wait.kind != NULL;
	kith_list_remove(&r->wait.link);
	kith_mem_free(&r->s->host.alloc, r->wait.data);
	r->wait = (struct kith_wait){.kind = NULL};
}

struct kith_request *kith_wait_next(const struct kith_app *s, const struct kith_request *r,
				    const struct kith_wait_kind *kind)
{
	for (struct kith_link *l = r != NULL ? r->wait.link.next : s->waits.next; l != &s->waits;
	     l = l->next) {
		struct kith_request *next = KITH_CONTAINER(l, struct kith_request, wait.link);

		if (kind == NULL || next->wait.kind == kind)
			return next;
	}
	return NULL;
}

static void step_disk(struct kith_request *r);

static const struct kith_wait_kind disk_waits[] = {
	[KITH_RPC_KEEP_MEMBERS] = {.step = step_disk, .holds_exit = true},
	[KITH_RPC_KEEP_SERVICES] = {.step = step_disk, .holds_exit = true},
};

static void step_disk(struct kith_request *r)
{
	if (!kith_wait_is_over(r))
		return;
	r->is_unstored = r->wait.needs_disk;
	r->s->is_unstored[r->wait.kind - disk_waits] |= r->wait.needs_disk;
	r->wait.answer(r);
}

static void await_disk(struct kith_request *r, enum kith_rpc_keep what,
		       void (*answer)(struct kith_request *r), bool needs_disk)
{
	const struct kith_rpc_host *host = &r->s->host;

	r->wait.ticket = host->keep != NULL ? host->keep(host->ctx, what) : 0;
	r->wait.needs_disk = needs_disk;
	r->wait.is_on_disk = r->wait.ticket == 0;
	r->wait.answer = answer;
	if (r->wait.is_on_disk)
		answer(r);
	else
		kith_wait(r, &disk_waits[what], needs_disk ? KITH_RPC_KEPT_WAIT : KITH_SECOND);
}

void kith_wait_for_disk(struct kith_request *r, enum kith_rpc_keep what,
			void (*answer)(struct kith_request *r))
{
	await_disk(r, what, answer, true);
}

void kith_wait_for_disk_briefly(struct kith_request *r, enum kith_rpc_keep what,
				void (*answer)(struct kith_request *r))
{
	await_disk(r, what, answer, false);
}

void kith_wait_kept(struct kith_app *s, struct kith_rpc_time t, enum kith_rpc_keep what,
		    uint64_t ticket, bool is_on_disk)
{
	s->t = t;
	s->is_unstored[what] = !is_on_disk;
	for (struct kith_request *r = kith_wait_next(s, NULL, &disk_waits[what]), *next; r != NULL;
	     r = next) {
		next = kith_wait_next(s, r, &disk_waits[what]);
		if (r->wait.ticket > ticket)
			continue;
		r->t = t;
		r->wait.is_on_disk = is_on_disk;
		r->wait.needs_disk |= !is_on_disk;
		r->is_unstored = !is_on_disk;
		r->wait.answer(r);
	}
}

static bool knows(const struct kith_request *r, struct kith_bytes service)
{
	struct kith_directory *d = r->s->host.directory;

	return kith_is_ready(d) ||
	       (service.len > 0 &&
		kith_early_prepare(d, KITH_NAME_SERVICE, service, r->t.now) == KITH_EXPEDITED_ALL);
}

/* Scripts and libkith-client take an answer over RPC as a sign of readiness. */
bool kith_wait_knows_service(struct kith_request *r, struct kith_bytes name)
{
	if (r->c != NULL || r->was_empty || name.len >= sizeof(r->wait.service))
		name.len = 0;
	if (knows(r, name)) {
		r->was_held = false;
		return true;
	}
	if (name.len > 0)
		memcpy(r->wait.service, name.p, name.len);
	return false;
}

bool kith_wait_withholds_empty(struct kith_request *r)
{
	return r->was_empty = kith_wait_for_ready(r);
}

static void step_ready(struct kith_request *r)
{
	if (kith_wait_is_over(r) || knows(r, kith_bytes_of(r->wait.service)))
		kith_wait_end(r);
}

bool kith_wait_for_ready(struct kith_request *r)
{
	static const struct kith_wait_kind kind = {.step = step_ready};
	const kith_us until = r->c != NULL ? r->s->host.directory->early_until : 0;

	if (kith_early_holds(r->s->host.directory, r->t.now)) {
		kith_wait(r, &kind, KITH_EARLY_RETRY_US);
		return r->was_held = true;
	}
	r->was_held = !r->was_held && !kith_is_ready(r->s->host.directory);
	if (r->was_held)
		kith_wait(r, &kind, kith_us_max(KITH_RPC_READY_WAIT, until - r->t.now));
	return r->was_held;
}

static void step_tests(struct kith_request *r)
{
	if (kith_wait_is_over(r))
		kith_wait_end(r);
}

static const struct kith_wait_kind tests_wait = {.step = step_tests, .holds_exit = true};

bool kith_wait_for_tests(struct kith_request *r, bool is_pending)
{
	r->was_held = is_pending;
	if (is_pending)
		kith_wait(r, &tests_wait, KITH_FAMILIES_HOLD_US);
	return is_pending;
}

bool kith_wait_for_service(struct kith_request *r, struct kith_bytes name)
{
	return kith_wait_for_tests(r, kith_directory_look_up(r->s->host.directory, name, r->t.now));
}

bool kith_wait_for_failover(struct kith_request *r, const struct kith_failover *list,
			    const struct kith_failover_entry *chosen)
{
	struct kith_directory *d = r->s->host.directory;
	const bool awaits_earlier = kith_failover_look_up(d, list, chosen, r->t.now);

	return kith_wait_for_tests(
		r, (chosen != NULL &&
		    kith_directory_look_up(d, kith_bytes_of(chosen->service), r->t.now)) ||
			   awaits_earlier);
}

void kith_wait_resume_lookups(struct kith_app *s)
{
	for (struct kith_request *r = kith_wait_next(s, NULL, &tests_wait), *next; r != NULL;
	     r = next) {
		next = kith_wait_next(s, r, &tests_wait);
		kith_wait_end(r);
	}
}

static const struct kith_wait_kind turn_wait = {.step = kith_wait_end, .holds_exit = true};

bool kith_wait_for_turn(struct kith_request *r, bool has_more)
{
	r->was_held = has_more;
	if (has_more)
		kith_wait(r, &turn_wait, 0);
	return has_more;
}

bool kith_wait_is_for_turn(const struct kith_request *r)
{
	return r->wait.kind == &turn_wait;
}

void kith_waits_run(struct kith_app *s, const struct kith_event *e)
{
	for (struct kith_request *r = kith_wait_next(s, NULL, NULL), *next; r != NULL; r = next) {
		next = kith_wait_next(s, r, NULL);
		r->t = s->t;
		if (e == NULL && r->wait.kind->step != NULL)
			r->wait.kind->step(r);
		else if (e != NULL && r->wait.kind->hear != NULL)
			r->wait.kind->hear(r, e);
	}
}

kith_us kith_waits_deadline(const struct kith_app *s)
{
	kith_us deadline = KITH_NEVER;

	for (const struct kith_request *r = NULL; (r = kith_wait_next(s, r, NULL)) != NULL;) {
		deadline = kith_us_min(deadline, r->wait.until);
		deadline = kith_us_min(deadline,
				       kith_retry_deadline(&s->retries, &r->retry, s->t.now));
	}
	return deadline;
}
