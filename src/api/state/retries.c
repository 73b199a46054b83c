/* SPDX-License-Identifier: ISC */
#include "api/state/retries.h"

#include "base/cur.h"
#include "base/mem.h"
#include "base/time.h"
#include "codec/digest.h"
#include "codec/limits.h"

#include <stdio.h>
#include <string.h>

/* Offsets in an entry; numbers are little-endian. Status 0 means that it has no result. */
enum { AT_KEY = 0, AT_REQUEST = 8, AT_UNIX_MS = 16, AT_STATUS = 24, AT_RESULT = 26 };
enum { STATUS_INVALID = 400, STATUS_MAX = 599, KEY_SHOWN_BYTES = 40 };

struct kith_retry_entry {
	struct kith_link link;
	bool is_active;	  /* a request of this process will supply the result */
	bool is_confined; /* an application's; not stored, so it ends with a restart */
	size_t len;
	uint8_t bytes[] __attribute__((counted_by(len)));
};

static struct kith_retry_entry *entry_of(struct kith_link *link)
{
	return KITH_CONTAINER(link, struct kith_retry_entry, link);
}

static void drop(struct kith_retries *all, struct kith_retry_entry *e)
{
	all->count--;
	all->bytes -= e->len;
	kith_list_remove(&e->link);
	kith_mem_free(all->alloc, e);
}

/* Drops the entries from before that time, then the oldest ones over the bounds. */
static void prune(struct kith_retries *all, int64_t oldest_unix_ms)
{
	for (struct kith_link *link = all->entries.next, *next; link != &all->entries;
	     link = next) {
		struct kith_retry_entry *e = entry_of(link);
		const bool is_old = (int64_t)kith_get_u64(e->bytes + AT_UNIX_MS) < oldest_unix_ms;

		next = link->next;
		if (!e->is_active &&
		    (is_old || all->count > KITH_RETRIES_MAX || all->bytes > KITH_RETRIES_BYTES)) {
			all->evicted += !is_old;
			drop(all, e);
		}
	}
}

/* Leaves room for one more confined entry, so that applications displace only their own. */
static void prune_confined(struct kith_retries *all)
{
	size_t count = 0;

	for (struct kith_link *link = all->entries.prev, *prev; link != &all->entries;
	     link = prev) {
		struct kith_retry_entry *e = entry_of(link);

		prev = link->prev;
		if (e->is_confined && ++count >= KITH_RETRIES_CONFINED_MAX && !e->is_active) {
			all->evicted++;
			drop(all, e);
		}
	}
}

static struct kith_retry_entry *append(struct kith_retries *all, const uint8_t head[AT_RESULT],
				       struct kith_bytes result)
{
	struct kith_retry_entry *e =
		kith_mem_new(all->alloc, 1, sizeof(*e) + AT_RESULT + result.len);

	if (e == NULL)
		return NULL;
	e->len = AT_RESULT + result.len;
	memcpy(e->bytes, head, AT_RESULT);
	if (result.len > 0)
		memcpy(e->bytes + AT_RESULT, result.p, result.len);
	kith_list_append(&all->entries, &e->link);
	all->count++;
	all->bytes += e->len;
	return e;
}

static const struct kith_retry_entry *find(const struct kith_retries *all, uint64_t key_digest)
{
	for (struct kith_link *link = all->entries.prev; link != &all->entries; link = link->prev)
		if (kith_get_u64(entry_of(link)->bytes + AT_KEY) == key_digest)
			return entry_of(link);
	return NULL;
}

void kith_retries_init(struct kith_retries *all, const struct kith_alloc *alloc)
{
	*all = (struct kith_retries){.alloc = alloc};
	kith_list_init(&all->entries);
}

void kith_retries_fini(struct kith_retries *all)
{
	while (all->count > 0)
		drop(all, entry_of(all->entries.next));
}

bool kith_retries_need_write(const struct kith_retries *all)
{
	return all->started == all->ended && all->ended != all->revision;
}

bool kith_retries_write(struct kith_retries *all, bool (*add)(void *ctx, struct kith_bytes entry),
			void *ctx)
{
	all->started = all->revision;
	for (struct kith_link *link = all->entries.next; link != &all->entries; link = link->next)
		if (!add(ctx, (struct kith_bytes){entry_of(link)->bytes, entry_of(link)->len}))
			return false;
	return true;
}

void kith_retries_written(struct kith_retries *all, bool is_on_disk)
{
	all->ended = all->started;
	if (is_on_disk)
		all->stored = all->started;
}

bool kith_retries_restore(struct kith_retries *all, struct kith_bytes entry)
{
	return entry.len >= AT_RESULT && kith_get_u16(entry.p + AT_STATUS) <= STATUS_MAX &&
	       append(all, entry.p,
		      (struct kith_bytes){entry.p + AT_RESULT, entry.len - AT_RESULT}) != NULL;
}

bool kith_retry_set_key(struct kith_retry *r, struct kith_bytes key, char *why, size_t size)
{
	bool is_valid = key.len > 0 && key.len <= KITH_RETRY_KEY_BYTES;

	for (size_t i = 0; is_valid && i < key.len; i++)
		is_valid = key.p[i] >= ' ' && key.p[i] <= '~';
	if (is_valid)
		*r = (struct kith_retry){.stage = KITH_RETRY_HAS_KEY,
					 .key_digest = kith_digest_bytes(0, key)};
	else
		snprintf(why, size,
			 "'%.*s' is not an idempotency key: use 1 to %d printable ASCII characters",
			 key.len < KEY_SHOWN_BYTES ? (int)key.len : KEY_SHOWN_BYTES,
			 (const char *)key.p, KITH_RETRY_KEY_BYTES);
	return is_valid;
}

/* The digest resists no attacker, so the client must have no influence on its upper half. */
void kith_retry_confine(struct kith_retry *r, uint32_t uid)
{
	r->key_digest = (uint64_t)uid << 32 | (r->key_digest & UINT32_MAX);
	r->is_confined = true;
}

static struct kith_retry_step refusal(enum kith_call_error error, const char *message,
				      const char *hint)
{
	return (struct kith_retry_step){
		.action = KITH_RETRY_REFUSE, .error = error, .message = message, .hint = hint};
}

static void await_write(struct kith_retries *all, struct kith_retry *r, enum kith_retry_stage stage,
			kith_us now)
{
	r->stage = stage;
	r->revision = ++all->revision;
	r->until = kith_us_add(now, KITH_RPC_KEPT_WAIT);
}

static struct kith_retry_step claim(struct kith_retries *all, struct kith_retry *r,
				    uint64_t request_digest, struct kith_rpc_time t)
{
	uint8_t head[AT_RESULT] = {0};

	kith_put_u64(head + AT_KEY, r->key_digest);
	kith_put_u64(head + AT_REQUEST, request_digest);
	kith_put_u64(head + AT_UNIX_MS, (uint64_t)t.unix_ms);
	if (r->is_confined)
		prune_confined(all);
	r->entry = append(all, head, (struct kith_bytes){0});
	if (r->entry == NULL)
		return refusal(KITH_CALL_NO_MEMORY, "kithd is out of memory", "");
	r->entry->is_active = true;
	r->entry->is_confined = r->is_confined;
	await_write(all, r, KITH_RETRY_STORING_KEY, t.now);
	return (struct kith_retry_step){.action = KITH_RETRY_WAIT};
}

static struct kith_retry_step look_up(struct kith_retries *all, struct kith_retry *r,
				      uint64_t request_digest, struct kith_rpc_time t)
{
	const struct kith_retry_entry *e;

	prune(all, t.unix_ms - KITH_RETRIES_AGE_MS);
	e = find(all, r->key_digest);
	if (e == NULL)
		return claim(all, r, request_digest, t);
	if (kith_get_u64(e->bytes + AT_REQUEST) != request_digest)
		return refusal(KITH_CALL_KEY_REUSED,
			       "this idempotency key belongs to another request; nothing changed",
			       "use a new key for each change");
	if (e->is_active) {
		r->stage = KITH_RETRY_QUEUED;
		r->revision = all->revision + 1;
		r->until = kith_us_add(t.now, KITH_SECOND);
		return (struct kith_retry_step){.action = KITH_RETRY_WAIT};
	}
	if (kith_get_u16(e->bytes + AT_STATUS) == 0)
		return refusal(KITH_CALL_OUTCOME_UNKNOWN,
			       "the first request with this idempotency key was interrupted, "
			       "or could not be stored",
			       "check the current state; to make the change again, use a new key");
	return (struct kith_retry_step){.action = KITH_RETRY_REPLAY,
					.status = kith_get_u16(e->bytes + AT_STATUS),
					.result = {e->bytes + AT_RESULT, e->len - AT_RESULT}};
}

struct kith_retry_step kith_retry_begin(struct kith_retries *all, struct kith_retry *r,
					uint64_t request_digest, struct kith_rpc_time t)
{
	struct kith_retry_step step = {.action = KITH_RETRY_RUN};

	if (r->stage != KITH_RETRY_STORING_KEY)
		step = look_up(all, r, request_digest, t);
	else if (all->stored >= r->revision)
		r->stage = KITH_RETRY_RUNNING;
	else
		step = refusal(
			KITH_CALL_DISK,
			"cannot store the idempotency key: the disk is full, failing or slow; "
			"nothing changed",
			"repair the state directory and retry, or send the change without a key");
	if (step.action == KITH_RETRY_REPLAY || step.action == KITH_RETRY_REFUSE)
		kith_retry_end(all, r);
	return step;
}

void kith_retry_finish(struct kith_retries *all, struct kith_retry *r, uint16_t status,
		       struct kith_bytes result, kith_us now)
{
	struct kith_retry_entry *done = NULL;
	uint8_t head[AT_RESULT];

	memcpy(head, r->entry->bytes, sizeof(head));
	kith_put_u16(head + AT_STATUS, status);
	r->entry->is_active = false;
	/* An invalid request changes nothing, so its corrected form may use the same key. */
	if (status != STATUS_INVALID && result.len <= KITH_RETRY_RESULT_BYTES)
		done = append(all, head, result);
	if (done != NULL)
		done->is_confined = r->is_confined;
	if (status == STATUS_INVALID || done != NULL)
		drop(all, r->entry);
	r->entry = NULL;
	await_write(all, r, KITH_RETRY_STORING_RESULT, now);
}

void kith_retry_end(struct kith_retries *all, struct kith_retry *r)
{
	if (r->stage == KITH_RETRY_STORING_KEY) {
		drop(all, r->entry);
		all->revision++;
	} else if (r->stage == KITH_RETRY_RUNNING) {
		r->entry->is_active = false;
	}
	*r = (struct kith_retry){.stage = KITH_RETRY_NO_KEY};
}

void kith_retry_forget(struct kith_retries *all, struct kith_retry *r)
{
	drop(all, r->entry);
	all->revision++;
	*r = (struct kith_retry){.stage = KITH_RETRY_NO_KEY};
}

bool kith_retry_is_waiting(const struct kith_retry *r)
{
	return r->stage == KITH_RETRY_QUEUED || r->stage == KITH_RETRY_STORING_KEY ||
	       r->stage == KITH_RETRY_STORING_RESULT;
}

kith_us kith_retry_deadline(const struct kith_retries *all, const struct kith_retry *r, kith_us now)
{
	if (!kith_retry_is_waiting(r))
		return KITH_NEVER;
	return all->ended >= r->revision ? now : r->until;
}
