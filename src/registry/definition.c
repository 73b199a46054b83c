/* SPDX-License-Identifier: ISC */
#include "registry/definition.h"
#include "base/addr.h"
#include "base/duration.h"
#include "base/mem.h"
#include "base/text.h"
#include "directory/weights.h"
#include "registry/external_rules.h"
#include "registry/meta_write.h"
#include "registry/role.h"
#include "registry/share.h"

#include <stdlib.h>
#include <string.h>

enum { PAIRS_MAX = KITH_META_KEYS_MAX, HOST_MAX = 253 }; /* twice Consul's limit; a name of DNS */

/* What is being read, and what is wrong with it. */
struct reading {
	struct kith_definition *d;
	size_t used; /* of d->values */
	bool is_configured, is_stored;
	char *why;
	size_t size;
};

static int object(struct reading *g, const char *key, const char *must_be)
{
	struct kith_text t;

	kith_text_init(&t, g->why, g->size);
	kith_text_str(&t, "'");
	kith_text_str(&t, key);
	kith_text_str(&t, "' ");
	kith_text_str(&t, must_be);
	return KITH_EINVAL;
}

static int too_big(struct reading *g)
{
	struct kith_text t;

	kith_text_init(&t, g->why, g->size);
	kith_text_str(&t, "tags and meta must fit 8 KiB, and the other fields about 800 bytes");
	return KITH_ETOOBIG;
}

static size_t size_of(const struct kith_definition *d)
{
	return offsetof(struct kith_definition, checks) + d->check_count * sizeof(struct kith_check);
}

void kith_definition_copy(struct kith_definition *to, const struct kith_definition *from)
{
	memcpy(to, from, size_of(from));
}

struct kith_definition *kith_definition_clone(const struct kith_alloc *alloc,
					      const struct kith_definition *d)
{
	struct kith_definition *clone = kith_mem_bytes(alloc, size_of(d));

	if (clone != NULL)
		kith_definition_copy(clone, d);
	return clone;
}

/* --- texts ----------------------------------------------------------------------------------- */

/* A text of least to most bytes into out; one that is not given leaves it as it is. */
static int read_text(struct reading *g, struct kith_value map, const char *key, size_t least,
		     size_t most, char *out)
{
	struct kith_bytes text;

	if (!kith_value_text(kith_value_get(map, key), &text))
		return 0;
	if (text.len < least || text.len > most || !kith_text_is_line(text.p, text.len)) {
		char must_be[96];
		struct kith_text t;

		kith_text_init(&t, must_be, sizeof(must_be));
		kith_text_str(&t, "must be a string of ");
		kith_text_u64(&t, least);
		kith_text_str(&t, " to ");
		kith_text_u64(&t, most);
		kith_text_str(&t, " bytes, without control characters");
		return object(g, key, must_be);
	}
	memcpy(out, text.p, text.len);
	out[text.len] = '\0';
	return 0;
}

static int read_number(struct reading *g, struct kith_value map, const char *key, uint16_t *out)
{
	uint64_t v = *out;

	(void)kith_value_u64(kith_value_get(map, key), &v);
	if (v > UINT16_MAX)
		return object(g, key, "must be 0 to 65535");
	*out = (uint16_t)v;
	return 0;
}

static int read_health(struct reading *g, struct kith_value map)
{
	const struct kith_value word = kith_value_get(map, "health");

	if (kith_value_is(word, KITH_TREE_NIL) || kith_value_health(word, &g->d->health))
		return 0;
	return object(g, "health", "must be passing, warning or critical");
}

/* --- lists and maps -------------------------------------------------------------------------- */

static bool is_host(struct kith_bytes text)
{
	char copy[HOST_MAX + 1];
	struct kith_addr addr;

	if (text.len > HOST_MAX || memchr(text.p, '\0', text.len) != NULL)
		return false;
	memcpy(copy, text.p, text.len);
	copy[text.len] = '\0';
	return kith_addr_is_host(copy) &&
	       !(kith_addr_scan(copy, 0, &addr) == 0 && kith_addr_is_unspecified(&addr));
}

static bool is_any(struct kith_bytes)
{
	return true;
}

/* Begins a value behind those that were read before. */
static void begin(const struct reading *g, struct kith_buf *buf, struct kith_writer *w)
{
	kith_buf_init(buf, &kith_alloc_libc, sizeof(g->d->values) - g->used);
	kith_write_init(w, &kith_form_msgpack, buf);
}

static int end(struct reading *g, struct kith_buf *buf, const struct kith_writer *w, uint16_t *len)
{
	const bool fits = kith_write_done(w);

	if (fits) {
		memcpy(g->d->values + g->used, buf->p, buf->len);
		*len = (uint16_t)buf->len;
		g->used += buf->len;
	}
	kith_buf_fini(buf);
	return fits ? 0 : too_big(g);
}

static int read_texts(struct reading *g, struct kith_value map, const char *key, uint32_t most,
		      bool (*is_good)(struct kith_bytes text), const char *must_be, uint16_t *len)
{
	struct kith_value list = kith_value_get(map, key), item;
	struct kith_value_walk walk = kith_value_walk(list);
	struct kith_bytes text = {0};
	struct kith_writer w;
	struct kith_buf buf;

	*len = 0;
	if (kith_value_count(list) == 0)
		return 0;
	if (kith_value_count(list) > most)
		return object(g, key, must_be);
	begin(g, &buf, &w);
	kith_write_array(&w);
	while (kith_value_next(&walk, &item)) {
		if (!kith_value_text(item, &text) || !kith_text_is_line(text.p, text.len) ||
		    !is_good(text)) {
			kith_buf_fini(&buf);
			return object(g, key, must_be);
		}
		kith_write_textn(&w, (const char *)text.p, text.len);
	}
	kith_write_end(&w);
	return end(g, &buf, &w, len);
}

struct pair {
	struct kith_bytes key;
	struct kith_value value;
	uint32_t place; /* in the map: of two with one key the later counts */
};

static int by_key(const void *a, const void *b)
{
	const struct pair *x = a, *y = b;
	const size_t len = x->key.len < y->key.len ? x->key.len : y->key.len;
	int order = len > 0 ? memcmp(x->key.p, y->key.p, len) : 0;

	if (order == 0)
		order = (x->key.len > y->key.len) - (x->key.len < y->key.len);
	return order != 0 ? order : (x->place > y->place) - (x->place < y->place);
}

static bool is_overruled(const struct pair *pair, const struct pair *next)
{
	return next->key.len == pair->key.len &&
	       (next->key.len == 0 || memcmp(next->key.p, pair->key.p, next->key.len) == 0);
}

/* The pairs of a map in the order of their keys; their number. */
static uint32_t sorted(struct kith_value map, struct pair pairs[PAIRS_MAX])
{
	struct kith_value_walk walk = kith_value_walk(map);
	uint32_t count = 0, kept = 0;

	while (kith_value_pair(&walk, &pairs[count].key, &pairs[count].value)) {
		pairs[count].place = count;
		if (++count == PAIRS_MAX)
			break;
	}
	if (count > 1)
		qsort(pairs, count, sizeof(pairs[0]), by_key);
	for (uint32_t i = 0; i < count; i++)
		if (i + 1 == count || !is_overruled(&pairs[i], &pairs[i + 1]))
			pairs[kept++] = pairs[i];
	return kept;
}

/* Writes a value of a map; false: it is none. */
typedef bool (*write_value_f)(struct kith_writer *w, struct kith_value value);

static bool write_port(struct kith_writer *w, struct kith_value value)
{
	uint64_t port = 0;

	if (!kith_value_u64(value, &port) || port < 1 || port > UINT16_MAX)
		return false;
	kith_write_u64(w, port);
	return true;
}

static bool write_meta(struct kith_writer *w, struct kith_value value)
{
	struct kith_bytes text = {0};

	if (!kith_value_text(value, &text) || (text.len > 0 && !kith_text_is_valid(text.p, text.len)))
		return false;
	kith_write_textn(w, (const char *)text.p, text.len);
	return true;
}

static int read_map(struct reading *g, struct kith_value map, const char *key, uint32_t most,
		    write_value_f write_value, const char *must_be, uint16_t *len)
{
	struct kith_value of = kith_value_get(map, key);
	struct pair pairs[PAIRS_MAX];
	uint32_t count;
	struct kith_writer w;
	struct kith_buf buf;

	*len = 0;
	if (kith_value_count(of) == 0)
		return 0;
	if (kith_value_count(of) > most)
		return object(g, key, must_be);
	count = sorted(of, pairs);
	begin(g, &buf, &w);
	kith_write_map(&w);
	for (uint32_t i = 0; i < count; i++) {
		const struct kith_bytes name = pairs[i].key;
		const bool is_good = name.len > 0 && kith_text_is_line(name.p, name.len);

		/* Only kithd states what it sees, so a definition cannot set these keys. */
		if (write_value == write_meta && kith_meta_key_is(name, KITH_META_STATED))
			continue;
		kith_write_keyn(&w, (const char *)name.p, name.len);
		if (!is_good || !write_value(&w, pairs[i].value)) {
			kith_buf_fini(&buf);
			return object(g, key, must_be);
		}
	}
	kith_write_end(&w);
	return end(g, &buf, &w, len);
}

/* --- checks ---------------------------------------------------------------------------------- */

/* "service:web", the next "service:web:2": clients of Consul send the first without having asked.
 * "service:db:tag:primary" does not depend on the order, so no stored result grants another tag. */
static void name_check(const struct kith_definition *d, struct kith_check *check, uint32_t place)
{
	struct kith_text t;

	if (check->id[0] == '\0') {
		kith_text_init(&t, check->id, sizeof(check->id));
		kith_text_str(&t, "service:");
		kith_text_str(&t, d->id);
		if (kith_check_sets_tag(check) &&
		    t.len + strlen(KITH_CHECK_TAG_INFIX) + strlen(check->tag) <= KITH_CHECK_ID_MAX) {
			kith_text_str(&t, KITH_CHECK_TAG_INFIX);
			kith_text_str(&t, check->tag);
		} else if (place > 0) {
			kith_text_str(&t, ":");
			kith_text_u64(&t, place + 1);
		}
	}
	if (check->name[0] == '\0') {
		kith_text_init(&t, check->name, sizeof(check->name));
		kith_text_str(&t, "Service '");
		kith_text_str(&t, d->name);
		kith_text_str(&t, "' check");
	}
}

int kith_definition_add_check(struct kith_definition *d, const struct kith_check *check)
{
	struct kith_check named = *check;
	uint32_t place = 0;
	size_t bytes;

	name_check(d, &named, d->check_count);
	while (place < d->check_count && strcmp(d->checks[place].id, named.id) != 0)
		place++;
	bytes = kith_check_text_bytes(&named);
	for (uint32_t i = 0; i < d->check_count; i++)
		bytes += i != place ? kith_check_text_bytes(&d->checks[i]) : 0;
	if (place == KITH_CHECKS_MAX || bytes > KITH_CHECKS_BYTES_MAX)
		return KITH_EFULL;
	d->checks[place] = named;
	d->check_count += place == d->check_count;
	return 0;
}

static int read_checks(struct reading *g, struct kith_value map)
{
	struct kith_value list = kith_value_get(map, "checks"), item;
	struct kith_value_walk walk = kith_value_walk(list);
	struct kith_check check;

	if (kith_value_count(list) > KITH_CHECKS_MAX)
		return object(g, "checks", "must have at most 16 checks");
	while (kith_value_next(&walk, &item)) {
		const uint32_t before = g->d->check_count;

		if (kith_check_read(item, &check, g->why, g->size) != 0)
			return KITH_EINVAL;
		if (check.kind == KITH_CHECK_EXEC && !g->is_configured)
			return kith_check_sets_tag(&check)
				       ? object(g, "target", "must be a URL; only kith.conf may give a command")
				       : object(g, "checks", "cannot run a command: use check.exec in kith.conf");
		if (kith_definition_add_check(g->d, &check) != 0)
			return object(g, "checks", "must fit 40 KiB together; shorten their headers");
		if (g->d->check_count == before)
			return object(g, "checks",
				      check.id[0] == '\0' && kith_check_sets_tag(&check)
					      ? "must have only one check for each tag"
					      : "must have unique ids");
	}
	return 0;
}

static int read_deregister_after(struct reading *g, struct kith_value map)
{
	uint64_t ms = 0;

	(void)kith_value_u64(kith_value_get(map, "deregister_after_ms"), &ms);
	if (ms != 0 && (ms < KITH_DEREGISTER_MS_MIN || ms > UINT32_MAX))
		return object(g, "deregister_after_ms", "must be one minute to 49 days");
	g->d->deregister_after_ms = (uint32_t)ms;
	return 0;
}

/* The switches that travel in the meta. */
static int read_marks(struct reading *g, struct kith_value map)
{
	for (enum kith_meta_id id = 0; id < KITH_META_FIELD_COUNT; id++) {
		const char *arg = kith_meta_fields[id].arg;
		bool is_on = false;

		if (arg[0] == '\0' || !kith_value_bool(kith_value_get(map, arg), &is_on) || !is_on)
			continue;
		if (id == KITH_META_EXTERNAL && kith_external_problem(map) != NULL)
			return object(g, arg, kith_external_problem(map));
		if (!kith_meta_mark(g->d, id))
			return too_big(g);
	}
	return 0;
}

static int read_warning_weight(struct reading *g, struct kith_value map)
{
	struct kith_weights weights = {g->d->weight, g->d->weight};
	const int rc = read_number(g, map, "warning_weight", &weights.warning);
	char text[KITH_WEIGHTS_TEXT_SIZE];

	/* Consul's clients send 1 and 1 by default, and read that back without a pair. */
	if (rc != 0 || kith_value_is(kith_value_get(map, "warning_weight"), KITH_TREE_NIL) ||
	    (weights.passing == 1 && weights.warning == 1))
		return rc;
	kith_weights_print(weights, text);
	return kith_meta_put(g->d, kith_meta_fields[KITH_META_WEIGHTS].key, text) ? 0 : too_big(g);
}

/* Clients without the argument give the meta pair themselves. */
static int read_warm_up(struct reading *g, struct kith_value map)
{
	const char *key = kith_meta_fields[KITH_META_WARM_UP].key;
	struct kith_service_def def;
	char text[sizeof("86400000ms")];
	struct kith_bytes given;
	struct kith_text t;
	uint64_t ms = 0;
	kith_us us = 0;

	(void)kith_value_u64(kith_value_get(map, "warm_up_ms"), &ms);
	if (ms > KITH_WARM_UP_MAX_US / KITH_MS)
		return object(g, "warm_up_ms", "must be at most one day");
	kith_text_init(&t, text, sizeof(text));
	kith_text_u64(&t, ms % 1000 == 0 ? ms / 1000 : ms);
	kith_text_str(&t, ms % 1000 == 0 ? "s" : "ms");
	if (ms > 0 && !kith_meta_put(g->d, key, text))
		return too_big(g);
	kith_definition_def(g->d, &def);
	given = kith_meta_get(def.meta, KITH_META_WARM_UP);
	if (given.len > 0 && (kith_duration_scan(given, &us) != 0 || us > KITH_WARM_UP_MAX_US))
		return object(g, "meta", "must give kith-warm-up a time of at most one day, such as 30s");
	/* The undrain of one checker would lower the server's weight for the whole cluster. */
	if (us > 0 && kith_meta_has_mark(def.meta, KITH_META_EXTERNAL))
		return object(g, ms > 0 ? "warm_up_ms" : "meta",
			      "cannot warm up an external service; remove the warm-up");
	return 0;
}

/* The meta pair alone needs no check, because a client of Consul registers a service again without its
 * checks. */
static int read_sole_tag(struct reading *g, struct kith_value map)
{
	char tag[KITH_CHECK_TAG_MAX + 1] = "";
	const int rc = read_text(g, map, "sole_tag", 1, KITH_CHECK_TAG_MAX, tag);

	if (rc != 0 || tag[0] == '\0')
		return rc;
	if (!kith_meta_put(g->d, kith_meta_fields[KITH_META_SOLE_TAG].key, tag))
		return too_big(g);
	if (kith_claim_check(g->d) == NULL)
		return object(g, "sole_tag",
			      "must name the tag of a role check, and cannot apply to an external service");
	return 0;
}

static int read_share(struct reading *g, struct kith_value map)
{
	const char *problem = kith_share_define(g->d, kith_value_get(map, "share"));
	const bool is_argument = !kith_value_is(kith_value_get(map, "share"), KITH_TREE_NIL);

	/* 2.1.0 stored any text under that key. */
	return problem == NULL || g->is_stored ? 0 : object(g, is_argument ? "share" : "kith-share", problem);
}

/* --- the whole ------------------------------------------------------------------------------- */

static int read_values(struct reading *g, struct kith_value map)
{
	struct kith_definition *d = g->d;
	int rc;

	d->is_at_host = kith_value_count(kith_value_get(map, "own_addrs")) > 0;
	rc = read_texts(g, map, d->is_at_host ? "own_addrs" : "addrs", KITH_SERVICE_ADDRS_MAX, is_host,
			"must have at most 4 addresses or host names, without a port, and not 0.0.0.0",
			&d->addrs_len);
	if (rc == 0)
		rc = read_map(g, map, "ports", KITH_SERVICE_PORTS_MAX, write_port,
			      "must have at most 16 names, each with a port from 1 to 65535", &d->ports_len);
	if (rc == 0)
		rc = read_texts(g, map, "tags", PAIRS_MAX, is_any,
				"must have at most 128 strings without control characters", &d->tags_len);
	if (rc == 0)
		rc = read_map(g, map, "meta", PAIRS_MAX, write_meta,
			      "must have at most 128 keys without control characters, each with a string",
			      &d->meta_len);
	return rc;
}

static int read_all(struct kith_value map, struct kith_definition *out, struct reading g)
{
	struct kith_definition d;
	int rc;

	g.d = &d;
	memset(&d, 0, offsetof(struct kith_definition, checks));
	d.weight = 1;
	rc = read_text(&g, map, "name", 1, KITH_SERVICE_NAME_MAX, d.name);
	if (rc == 0 && d.name[0] == '\0')
		rc = object(&g, "name", "is missing");
	if (rc == 0)
		memcpy(d.id, d.name, sizeof(d.name));
	/* The id keeps the client's spelling, because the client deregisters with it. */
	if (rc == 0 && !g.is_configured)
		kith_text_trim_name(d.name);
	if (rc == 0)
		rc = read_text(&g, map, "id", 1, KITH_SERVICE_ID_MAX, d.id);
	if (rc == 0)
		rc = read_text(&g, map, "note", 0, KITH_SERVICE_NOTE_MAX, d.note);
	if (rc == 0)
		rc = read_number(&g, map, "port", &d.port);
	if (rc == 0)
		rc = read_number(&g, map, "weight", &d.weight);
	if (rc == 0)
		rc = read_health(&g, map);
	if (rc == 0)
		rc = read_values(&g, map);
	if (rc == 0)
		rc = read_checks(&g, map);
	if (rc == 0)
		rc = read_deregister_after(&g, map);
	if (rc == 0)
		rc = read_marks(&g, map);
	if (rc == 0)
		rc = read_warning_weight(&g, map);
	if (rc == 0)
		rc = read_warm_up(&g, map);
	if (rc == 0)
		rc = read_sole_tag(&g, map);
	if (rc == 0)
		rc = read_share(&g, map);
	if (rc == 0)
		rc = read_text(&g, map, "ignored", 0, KITH_IGNORED_MAX, d.ignored);
	if (rc == 0 && !kith_roles_have_room(&d, g.is_stored))
		rc = too_big(&g);
	if (rc == 0)
		kith_definition_copy(out, &d);
	return rc;
}

int kith_definition_read(struct kith_value map, struct kith_definition *d, char *why, size_t size)
{
	return read_all(map, d, (struct reading){.why = why, .size = size});
}

int kith_definition_read_stored(struct kith_value map, struct kith_definition *d, char *why, size_t size)
{
	return read_all(map, d, (struct reading){.is_stored = true, .why = why, .size = size});
}

int kith_definition_read_configured(struct kith_value map, struct kith_definition *d, char *why,
				    size_t size)
{
	return read_all(map, d, (struct reading){.is_configured = true, .why = why, .size = size});
}

void kith_definition_def(const struct kith_definition *d, struct kith_service_def *def)
{
	const uint8_t *at = d->values;

	*def = (struct kith_service_def){
		.name = d->name, .id = d->id, .note = d->note[0] != '\0' ? d->note : NULL,
		.port = d->port, .weight = d->weight, .health = d->health,
	};
	def->addrs = (struct kith_bytes){at, d->addrs_len};
	at += d->addrs_len;
	def->ports = (struct kith_bytes){at, d->ports_len};
	at += d->ports_len;
	def->tags = (struct kith_bytes){at, d->tags_len};
	at += d->tags_len;
	def->meta = (struct kith_bytes){at, d->meta_len};
}

static bool are_checks_same(const struct kith_definition *a, const struct kith_definition *b)
{
	bool are_same = a->check_count == b->check_count;

	for (uint32_t i = 0; are_same && i < a->check_count; i++)
		are_same = kith_check_is_same(&a->checks[i], &b->checks[i]);
	return are_same && a->deregister_after_ms == b->deregister_after_ms;
}

bool kith_definition_is_same(const struct kith_definition *a, const struct kith_definition *b)
{
	const size_t used = (size_t)a->addrs_len + a->ports_len + a->tags_len + a->meta_len;

	return strcmp(a->name, b->name) == 0 && strcmp(a->id, b->id) == 0 &&
	       strcmp(a->note, b->note) == 0 && a->port == b->port && a->weight == b->weight &&
	       a->health == b->health && strcmp(a->ignored, b->ignored) == 0 &&
	       a->addrs_len == b->addrs_len && a->ports_len == b->ports_len && a->tags_len == b->tags_len &&
	       a->meta_len == b->meta_len && memcmp(a->values, b->values, used) == 0 &&
	       are_checks_same(a, b);
}

const char *kith_definition_change(const struct kith_definition *old, const struct kith_definition *d)
{
	if (old == NULL)
		return "added";
	return kith_definition_is_same(old, d) ? "none" : "changed";
}
