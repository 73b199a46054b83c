/* SPDX-License-Identifier: ISC */
#include "api/request/call.h"

#include "base/text.h"
#include "codec/fields.h"

#define MAY(n, t) KITH_ARG(n, t, .is_required = false)

const struct kith_call *kith_call_find(const struct kith_call *rows, struct kith_bytes name)
{
	for (; rows->name != NULL; rows++)
		if (kith_bytes_are(name, rows->name))
			return rows;
	return NULL;
}

/* What each map in the list "checks" has. */
static const struct kith_call check_row = {
	.name = "a check",
	.kind = KITH_CALL_NATIVE,
	.args = KITH_ARGS(MAY("id", TEXT), MAY("name", TEXT), MAY("kind", TEXT),
			  KITH_CHECK_FIELDS(KITH_FIELD_ARG) MAY("target", TEXT),
			  MAY("deregister_after_ms", UINT), MAY("notes", TEXT),
			  MAY("ignored", TEXT), MAY("tag", TEXT))};

static const char *const type_names[] = {
	[KITH_ARG_TEXT] = "a string",
	[KITH_ARG_BYTES] = "bytes",
	[KITH_ARG_TEXTS] = "a list of strings",
	[KITH_ARG_TEXT_MAP] = "a map of strings",
	[KITH_ARG_UINT_MAP] = "a map of numbers",
	[KITH_ARG_MAPS] = "a list of maps",
	[KITH_ARG_UINT] = "a number from 0 upwards, without quotes",
	[KITH_ARG_INT] = "a number",
	[KITH_ARG_BOOL] = "true or false",
};

static bool all_are(struct kith_value v, enum kith_tree_type type)
{
	struct kith_value_walk walk = kith_value_walk(v);
	struct kith_value item;

	while (kith_value_next(&walk, &item))
		if (!kith_value_is(item, type))
			return false;
	return true;
}

static bool all_numbers(struct kith_value map)
{
	struct kith_value_walk walk = kith_value_walk(map);
	struct kith_bytes key;
	struct kith_value value;
	uint64_t number;

	while (kith_value_pair(&walk, &key, &value))
		if (!kith_value_u64(value, &number))
			return false;
	return true;
}

static bool fits(struct kith_value v, enum kith_arg_type type)
{
	struct kith_bytes b;
	uint64_t u;
	int64_t i;
	bool is;

	if (kith_value_is(v, KITH_TREE_NIL))
		return true;
	switch (type) {
	case KITH_ARG_TEXT:
		return kith_value_text(v, &b);
	case KITH_ARG_BYTES:
		return kith_value_bytes(v, &b);
	case KITH_ARG_TEXTS:
		return kith_value_is(v, KITH_TREE_ARRAY) && all_are(v, KITH_TREE_TEXT);
	case KITH_ARG_TEXT_MAP:
		return kith_value_is(v, KITH_TREE_MAP) && all_are(v, KITH_TREE_TEXT);
	case KITH_ARG_UINT_MAP:
		return kith_value_is(v, KITH_TREE_MAP) && all_numbers(v);
	case KITH_ARG_MAPS:
		return kith_value_is(v, KITH_TREE_ARRAY) && all_are(v, KITH_TREE_MAP);
	case KITH_ARG_UINT:
		return kith_value_u64(v, &u);
	case KITH_ARG_INT:
		return kith_value_i64(v, &i);
	case KITH_ARG_BOOL:
		return kith_value_bool(v, &is);
	}
	return false;
}

static int objection(const struct kith_call *call, const char *before, struct kith_bytes name,
		     const char *after, const char *more, char *why, size_t size)
{
	struct kith_text t;

	kith_text_init(&t, why, size);
	kith_text_str(&t, call->name);
	kith_text_str(&t, before);
	kith_text_mem(&t, (const char *)name.p, name.len < 32 ? name.len : 32);
	kith_text_str(&t, after);
	kith_text_str(&t, more);
	return KITH_EINVAL;
}

const struct kith_arg *kith_call_arg(const struct kith_call *call, struct kith_bytes name)
{
	for (const struct kith_arg *arg = call->args; arg != NULL && arg->name != NULL; arg++)
		if (kith_bytes_are(name, arg->name))
			return arg;
	return NULL;
}

static int judge_items(const struct kith_arg *arg, struct kith_value list, char *why, size_t size)
{
	struct kith_value_walk walk = kith_value_walk(list);
	struct kith_value item;
	int rc = 0;

	while (rc == 0 && kith_value_next(&walk, &item))
		rc = kith_call_check(arg->items != NULL ? arg->items : &check_row, item, why, size);
	return rc;
}

int kith_call_check(const struct kith_call *call, struct kith_value args, char *why, size_t size)
{
	struct kith_value_walk walk = kith_value_walk(args);
	struct kith_value value;
	struct kith_bytes name = {0};

	if (!kith_value_is(args, KITH_TREE_MAP) && !kith_value_is(args, KITH_TREE_NIL))
		return objection(call, ": the arguments must be a map", name, "", "", why, size);
	while (kith_value_pair(&walk, &name, &value)) {
		const struct kith_arg *arg = kith_call_arg(call, name);

		if (arg == NULL && call->kind == KITH_CALL_SERF)
			continue;
		if (arg == NULL)
			return objection(call, ": unknown argument '", name, "'", "", why, size);
		if (!fits(value, arg->type))
			return objection(call, ": '", name, "' must be ", type_names[arg->type],
					 why, size);
		if (arg->type == KITH_ARG_MAPS && judge_items(arg, value, why, size) != 0)
			return KITH_EINVAL;
	}
	for (const struct kith_arg *arg = call->args; arg != NULL && arg->name != NULL; arg++)
		if (arg->is_required &&
		    kith_value_is(kith_value_get(args, arg->name), KITH_TREE_NIL))
			return objection(call, ": missing argument '", kith_bytes_of(arg->name),
					 "'", "", why, size);
	return 0;
}
