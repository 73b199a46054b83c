/* SPDX-License-Identifier: ISC */
#include "front/consul/consul_word.h"
#include "base/ascii.h"
#include "base/duration.h"

#include <string.h>

/* --- keys ------------------------------------------------------------------------------------ */

bool kith_consul_is_key(struct kith_bytes text, const char *key)
{
	for (size_t i = 0; i < text.len; i++) {
		const char c = (char)text.p[i];

		if (c == '_')
			continue;
		if (*key == '\0' || kith_ascii_lower(c) != kith_ascii_lower(*key))
			return false;
		key++;
	}
	return *key == '\0';
}

struct kith_value kith_consul_get(struct kith_value map, const char *key)
{
	struct kith_value_walk walk = kith_value_walk(map);
	struct kith_value found = {0}, value;
	struct kith_bytes name;

	if (!kith_value_is(map, KITH_TREE_MAP))
		return found;
	while (kith_value_pair(&walk, &name, &value))
		if (kith_consul_is_key(name, key))
			found = value;
	return found;
}

bool kith_consul_is_set(struct kith_value v)
{
	struct kith_bytes text = {0};
	uint64_t number = 1;
	bool word = false;

	switch (kith_value_type(v)) {
	case KITH_TREE_NIL:
		return false;
	case KITH_TREE_TEXT:
		return kith_value_text(v, &text) && text.len > 0;
	case KITH_TREE_BOOL:
		return kith_value_bool(v, &word) && word;
	case KITH_TREE_ARRAY:
	case KITH_TREE_MAP:
		return kith_value_count(v) > 0;
	default:
		return !kith_value_u64(v, &number) || number != 0;
	}
}

/* An empty SidecarService asks for a sidecar with the default settings. */
bool kith_consul_has_content(struct kith_value v)
{
	struct kith_value_walk walk = kith_value_walk(v);
	struct kith_bytes key;
	struct kith_value item;

	if (kith_value_text(v, &key) && kith_bytes_are(key, "0s")) /* a duration that Go did not set */
		return false;
	if (!kith_value_is(v, KITH_TREE_MAP))
		return kith_consul_is_set(v);
	while (kith_value_pair(&walk, &key, &item))
		if (kith_consul_has_content(item) ||
		    (kith_consul_is_key(key, "SidecarService") && kith_value_is(item, KITH_TREE_MAP)))
			return true;
	return false;
}

/* --- booleans -------------------------------------------------------------------------------- */

bool kith_consul_bool(struct kith_bytes text, bool *out)
{
	static const char *const words[] = {"0", "f", "F", "false", "FALSE", "False",
					    "1", "t", "T", "true",  "TRUE",  "True"};
	const size_t count = sizeof(words) / sizeof(words[0]);

	for (size_t i = 0; i < count; i++) {
		if (kith_bytes_are(text, words[i])) {
			*out = i >= count / 2;
			return true;
		}
	}
	return false;
}

/* --- durations ------------------------------------------------------------------------------- */

#define MOST ((kith_us)365 * 86400 * KITH_SECOND)

bool kith_consul_duration(struct kith_bytes text, kith_us *out)
{
	kith_us us = MOST;

	/* Go has no unit for days. */
	if (kith_duration_scan(text, &us) == KITH_EINVAL || memchr(text.p, 'd', text.len) != NULL)
		return false;
	*out = us < MOST ? us : MOST;
	return true;
}
