/* SPDX-License-Identifier: ISC */
/*
 * front/consul/consul_body_in.h: shared by the files that translate Consul's definitions into
 * the arguments of kith.register.
 *
 *	consul_body.c     services
 *	consul_check.c    checks
 *	consul_external.c the nodes and checks of catalog/register
 *	consul_fields.c   lists every field, and finds the unsupported ones
 */
#ifndef KITH_QUERY_CONSUL_BODY_IN_H
#define KITH_QUERY_CONSUL_BODY_IN_H

#include "base/text.h"
#include "codec/json.h"
#include "front/consul/consul_address.h"
#include "front/consul/consul_body.h"
#include "front/consul/consul_word.h"

#include <stdio.h>

enum { STATUS_BAD = 400, STATUS_ERROR = 500 };

/* A translation in progress. */
struct reading {
	struct kith_writer w;
	char ignored[KITH_IGNORED_MAX + 1]; /* the service's unsupported fields */
	const struct kith_offers *offers;
	struct kith_consul_place place;
	bool is_config; /* see kith_consul_read_configured() */
	struct kith_consul_refusal *no;
};

enum kith_consul_object {
	KITH_CONSUL_SERVICE,
	KITH_CONSUL_WEIGHTS,
	KITH_CONSUL_PORT, /* an item of Ports */
	KITH_CONSUL_CHECK,
	KITH_CONSUL_CATALOG,	   /* the body of catalog/register */
	KITH_CONSUL_CATALOG_CHECK, /* a check in it, which kithd does not run */
};

/* Adds the unsupported and unknown fields of an object to `ignored`. Refuses a field that would
 * change the result of a check, and a value of the wrong type. */
bool kith_consul_review(struct reading *g, enum kith_consul_object object, struct kith_value map,
			char ignored[KITH_IGNORED_MAX + 1]);
/* Blames the field that became the argument which `why` quotes. kith's own readers write `why`. */
void kith_consul_blame_argument(struct reading *g, enum kith_consul_object object,
				struct kith_value map, const char *why);
/* The same for the first of a service's checks that is invalid in the list `translated`. */
void kith_consul_blame_checks(struct reading *g, struct kith_value service,
			      struct kith_value translated);
/* Writes a map. The check gets `default_id` if it has none. */
bool kith_consul_translate_check(struct reading *g, struct kith_value check,
				 const char *default_id);
/* Writes the key "checks" for a service's Check and Checks. */
bool kith_consul_translate_checks(struct reading *g, struct kith_value service,
				  struct kith_bytes id);

static inline bool refuse(struct reading *g, unsigned status, const char *a, const char *b,
			  const char *c)
{
	struct kith_text t;

	g->no->status = status;
	kith_text_init(&t, g->no->text, sizeof(g->no->text));
	kith_text_str(&t, a);
	kith_text_str(&t, b);
	kith_text_str(&t, c);
	return false;
}

/* Marks a field, if it is there, as the cause of the refusal that follows. Returns g. */
static inline struct reading *blame(struct reading *g, struct kith_value map, const char *key)
{
	const struct kith_value v = kith_consul_get(map, key);

	if (v.tree != NULL)
		g->no->value = v;
	return g;
}

static inline bool is_set(struct kith_value map, const char *key)
{
	return kith_consul_is_set(kith_consul_get(map, key));
}

/* Each refuses a value of another type. */
static inline bool take_text(struct reading *g, struct kith_value map, const char *key,
			     struct kith_bytes *out)
{
	const struct kith_value v = kith_consul_get(map, key);

	*out = (struct kith_bytes){(const uint8_t *)"", 0};
	return kith_value_is(v, KITH_TREE_NIL) || kith_value_text(v, out) ||
	       refuse(blame(g, map, key), STATUS_BAD, "Request decode failed: ", key,
		      " is not a string");
}

static inline bool take_number(struct reading *g, struct kith_value map, const char *key,
			       uint64_t *out)
{
	const struct kith_value v = kith_consul_get(map, key);
	char problem[128] = " is not a number from 0 to 65535";
	struct kith_bytes text;

	if (kith_value_is(v, KITH_TREE_NIL) || kith_value_u64(v, out))
		return true;
	if (kith_value_text(v, &text))
		(void)snprintf(problem, sizeof(problem),
			       " is not a number but the string \"%.*s\": write it without quotes",
			       text.len < 32 ? (int)text.len : 32, (const char *)text.p);
	return refuse(blame(g, map, key), STATUS_BAD, "Request decode failed: ", key, problem);
}

/* Reads "10s", or a number of nanoseconds; 0 if the field is absent. */
bool kith_consul_take_ms(struct reading *g, struct kith_value map, const char *key, uint64_t *out);

/* Refuses a value that is set but is not the expected object or list. Skipping it could lose a
 * check. */
static inline bool check_type(struct reading *g, struct kith_value map, const char *key,
			      enum kith_tree_type type)
{
	return !is_set(map, key) || kith_value_is(kith_consul_get(map, key), type) ||
	       refuse(blame(g, map, key), STATUS_BAD, "Request decode failed: ", key,
		      type == KITH_TREE_MAP ? " is not an object: write it as {...}, and only once"
					    : " is not a list: write it as [...]");
}

/* Copies a value that is set, for kith's own reader to validate. */
static inline void pass(struct reading *g, struct kith_value map, const char *from, const char *to)
{
	if (!is_set(map, from))
		return;
	kith_write_key(&g->w, to);
	kith_write_value(&g->w, kith_consul_get(map, from));
}

#endif
