/* SPDX-License-Identifier: ISC */
#include "client/answer.h"

#include "base/bytes.h"
#include "base/external.h"
#include "base/rendezvous.h"
#include "base/rng.h"
#include "base/text.h"

#include <stdlib.h>
#include <string.h>

enum { BLOCK_SIZE = 320 };

struct kith_answer_block {
	struct kith_answer_block *next;
	size_t used, size;
	alignas(void *) uint8_t bytes[] __attribute__((counted_by(size)));
};

void kith_row_unref(struct kith_row *t)
{
	while (t != NULL && atomic_fetch_sub(&t->refs, 1) == 1) {
		struct kith_row *original = t->original;

		while (t->blocks != NULL) {
			struct kith_answer_block *b = t->blocks;

			t->blocks = b->next;
			free(b);
		}
		free(t);
		t = original;
	}
}

static void digest(struct kith_row *t, uint64_t word)
{
	t->digest = kith_rng_mix(t->digest + 1) ^ word;
}

/* --- texts and lists ------------------------------------------------------------------------- */

/* Zeroed, and aligned for pointers. NULL: no memory. */
static void *take(struct kith_row *t, size_t len)
{
	struct kith_answer_block *b = t->blocks;
	void *p;

	digest(t, len);
	len = (len + alignof(void *) - 1) / alignof(void *) * alignof(void *);
	if (b == NULL || b->size - b->used < len) {
		const size_t size = len > BLOCK_SIZE ? len : BLOCK_SIZE;

		b = calloc(1, sizeof(*b) + size);
		if (b == NULL) {
			t->has_no_memory = true;
			return NULL;
		}
		b->size = size;
		b->next = t->blocks;
		t->blocks = b;
	}
	p = b->bytes + b->used;
	b->used += len;
	return p;
}

static const char *copy(struct kith_row *t, struct kith_bytes text)
{
	char *p = text.len > 0 ? take(t, text.len + 1) : NULL;

	digest(t, kith_rendezvous_key(text));
	if (p == NULL)
		return "";
	memcpy(p, text.p, text.len);
	return p;
}

/* "" for all that is no text. */
static const char *text_of(struct kith_row *t, struct kith_value map, const char *key)
{
	struct kith_bytes text = {NULL, 0};

	(void)kith_value_text(kith_value_get(map, key), &text);
	return copy(t, text);
}

static const char *const *texts_of(struct kith_row *t, struct kith_value map, const char *key)
{
	const struct kith_value list = kith_value_get(map, key);
	const char **out = take(t, (kith_value_count(list) + 1) * sizeof(*out));
	struct kith_value_walk walk = kith_value_walk(list);
	struct kith_value item;
	struct kith_bytes text;
	size_t count = 0;

	while (out != NULL && kith_value_next(&walk, &item))
		if (kith_value_text(item, &text))
			out[count++] = copy(t, text);
	return out;
}

static const struct kith_client_pair *pairs_of(struct kith_row *t, struct kith_value map,
					       const char *key)
{
	const struct kith_value pairs = kith_value_get(map, key);
	struct kith_client_pair *out = take(t, (kith_value_count(pairs) + 1) * sizeof(*out));
	struct kith_value_walk walk = kith_value_walk(pairs);
	struct kith_bytes name, text;
	struct kith_value value;
	size_t count = 0;

	while (out != NULL && kith_value_pair(&walk, &name, &value)) {
		if (!kith_value_text(value, &text))
			continue;
		out[count].key = copy(t, name);
		out[count++].value = copy(t, text);
	}
	return out;
}

static uint16_t port_of(struct kith_value value)
{
	uint64_t port = 0;

	return kith_value_u64(value, &port) && port <= UINT16_MAX ? (uint16_t)port : 0;
}

static const struct kith_client_port *ports_of(struct kith_row *t, struct kith_value map,
					       const char *key)
{
	const struct kith_value ports = kith_value_get(map, key);
	struct kith_client_port *out = take(t, (kith_value_count(ports) + 1) * sizeof(*out));
	struct kith_value_walk walk = kith_value_walk(ports);
	struct kith_bytes name;
	struct kith_value value;
	size_t count = 0;

	while (out != NULL && kith_value_pair(&walk, &name, &value)) {
		out[count].name = copy(t, name);
		out[count++].port = port_of(value);
		digest(t, port_of(value));
	}
	return out;
}

/* --- services and members -------------------------------------------------------------------- */

/* Which of the words it is; `unknown` for one of a later kithd. */
static int word_of(struct kith_value map, const char *key, const char *const *words, int count, int unknown)
{
	struct kith_bytes text;

	if (kith_value_text(kith_value_get(map, key), &text))
		for (int i = 0; i < count; i++)
			if (kith_bytes_are(text, words[i]))
				return i;
	return unknown;
}

static const char *const healths[] = {
#define X(upper, lower, help) [KITH_SERVICE_##upper] = #lower,
	KITH_SERVICE_HEALTHS(X)
#undef X
};
static const char *const statuses[] = {
#define X(upper, lower, help) [KITH_STATUS_##upper] = #lower,
	KITH_STATUSES(X)
#undef X
};

const char *kith_client_health_name(enum kith_service_health health)
{
	return (unsigned)health < KITH_SERVICE_HEALTH_COUNT ? healths[health] : "?";
}

const char *kith_client_status_name(enum kith_status status)
{
	return (unsigned)status < KITH_STATUS_COUNT ? statuses[status] : "?";
}

static int32_t rtt_of(struct kith_value value)
{
	int64_t rtt_us;

	return kith_value_i64(value, &rtt_us) ? (int32_t)rtt_us : -1;
}

static void read_service(struct kith_row *t, struct kith_value from, struct kith_client_service *s)
{
	s->name = text_of(t, from, "name");
	s->id = text_of(t, from, "id");
	s->addrs = texts_of(t, from, "addrs");
	s->port = port_of(kith_value_get(from, "port"));
	s->weight = port_of(kith_value_get(from, "weight"));
	s->health = (enum kith_service_health)word_of(from, "health", healths, KITH_SERVICE_HEALTH_COUNT,
						      KITH_SERVICE_CRITICAL);
	s->note = text_of(t, from, "note");
	s->tags = texts_of(t, from, "tags");
	s->meta = pairs_of(t, from, "meta");
	s->ports = ports_of(t, from, "ports");
	s->node = text_of(t, from, "node");
	s->node_id = text_of(t, from, "node_id");
	s->zone = text_of(t, from, "zone");
	s->rtt_us = rtt_of(kith_value_get(from, "rtt_us"));
	digest(t, (uint64_t)s->health << 32 | (uint64_t)s->weight << 16 | s->port);
}

static void read_member(struct kith_row *t, struct kith_value from, struct kith_client_member *m)
{
	m->name = text_of(t, from, "name");
	m->id = text_of(t, from, "id");
	m->zone = text_of(t, from, "zone");
	m->status = (enum kith_status)word_of(from, "state", statuses, KITH_STATUS_COUNT,
					      KITH_STATUS_FAILED);
	m->addrs = texts_of(t, from, "addrs");
	m->tags = pairs_of(t, from, "tags");
	m->is_self = kith_reply_bool(from, "self", false);
	m->is_quarantined = kith_reply_uint(from, "quarantined_ms", UINT64_MAX) != UINT64_MAX;
	digest(t, (uint64_t)m->status << 2 | (uint64_t)m->is_self << 1 | m->is_quarantined);
}

bool kith_client_is_external(const struct kith_client_service *s)
{
	for (const struct kith_client_pair *p = s->meta; p != NULL && p->key != NULL; p++)
		if (strcmp(p->key, KITH_EXTERNAL_KEY) == 0)
			return p->value != NULL && strcmp(p->value, KITH_EXTERNAL_VALUE) == 0 &&
			       s->addrs != NULL && s->addrs[0] != NULL;
	return false;
}

struct kith_mid kith_client_owner(const struct kith_client_service *s)
{
	struct kith_mid owner;

	if (kith_client_is_external(s))
		return kith_external_owner(kith_bytes_of(s->addrs[0]), s->port);
	return kith_hex_read(s->node_id, owner.b, sizeof(owner.b)) == 0 ? owner : (struct kith_mid){{0}};
}

/* The row of an external service shows a checker's vote, and nothing about a run. */
static void read_run(struct kith_row *t, struct kith_value from)
{
	const struct kith_client_service *s = &t->service;
	struct kith_bytes since = {NULL, 0};

	if (kith_client_is_external(s))
		return;
	(void)kith_value_text(kith_value_get(from, "health_since"), &since);
	t->run.health_since = (uint32_t)kith_rendezvous_key(since); /* it is only compared */
	t->run.health_digest = kith_rendezvous_key(kith_bytes_of(s->note)) + s->health;
	t->run.was_out = s->health == KITH_SERVICE_CRITICAL;
	t->run.place_digest = s->port;
	for (const char *const *a = s->addrs; a != NULL && *a != NULL; a++)
		t->run.place_digest += kith_rendezvous_key(kith_bytes_of(*a));
}

static void read_candidate(struct kith_row *t, struct kith_value from)
{
	struct kith_bytes reason = {NULL, 0};

	t->owner = kith_client_owner(&t->service);
	t->hash = kith_rendezvous_instance(&t->owner, kith_bytes_of(t->service.id));
	t->is_candidate = kith_reply_bool(from, "steady", true);
	t->is_stale = kith_reply_bool(from, "stale", false);
	t->weight_percent = (uint8_t)kith_reply_uint(from, "weight_percent", 0);
	(void)kith_value_text(kith_value_get(from, "reason"), &reason);
	if (reason.len > 0 && reason.len < sizeof(t->reason))
		memcpy(t->reason, reason.p, reason.len);
	t->reason_digest = (uint32_t)kith_rendezvous_key(reason);
	t->is_doubted = t->kind == KITH_ROW_SILENT && !kith_bytes_are(reason, "unreachable");
	digest(t, (uint64_t)t->weight_percent << 1 | t->is_candidate);
	digest(t, t->is_doubted);
}

struct kith_row *kith_row_new(enum kith_row_kind kind, struct kith_bytes key, struct kith_value from)
{
	struct kith_row *t = calloc(1, sizeof(*t));

	if (t == NULL)
		return NULL;
	atomic_init(&t->refs, 1);
	t->kind = kind;
	t->key = copy(t, key);
	t->digest = kind; /* without the key, which a download lacks */
	if (kind == KITH_ROW_MEMBER) {
		read_member(t, from, &t->member);
	} else if (kind == KITH_ROW_RTT) {
		t->service.rtt_us = rtt_of(from);
	} else if (kind != KITH_ROW_REMOVAL) {
		read_service(t, from, &t->service);
		read_candidate(t, from);
		read_run(t, from);
	}
	if (!t->has_no_memory)
		return t;
	kith_row_unref(t);
	return NULL;
}

struct kith_row *kith_row_with_rtt(struct kith_row *t, int32_t rtt_us)
{
	const size_t skip = offsetof(struct kith_row, kind); /* other threads may change `refs` */
	struct kith_row *twin = malloc(sizeof(*twin));

	if (twin == NULL)
		return NULL;
	memcpy((char *)twin + skip, (const char *)t + skip, sizeof(*t) - skip);
	atomic_init(&twin->refs, 1);
	twin->service.rtt_us = rtt_us;
	twin->blocks = NULL;
	twin->original = t->original != NULL ? t->original : t;
	atomic_fetch_add(&twin->original->refs, 1);
	return twin;
}
