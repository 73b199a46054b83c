/* SPDX-License-Identifier: ISC */
#include "cli/admission/signer/calls.h"

#include "base/text.h"

#include <string.h>

enum kith_exit kith_vouch_tell(struct kith_cli *c, const struct kith_vouching_line *line)
{
	char hex[2 * KITH_VOUCHING_MAX + 1];
	KITH_SCOPED_REPLY(r);

	kith_hex_write(line->bytes, line->len, hex);
	return kith_ask_plain(c, "kith.vouch", "vouching", hex, &r);
}

enum kith_exit kith_vouch_try_to_tell(struct kith_cli *c, const struct kith_vouching_line *line,
				      bool *is_told)
{
	struct kith_cli asking = *c;
	const struct kith_failure *f = &asking.failure;
	enum kith_exit got;

	asking.is_change = true; /* a failure then has an outcome */
	got = kith_vouch_tell(&asking, line);
	*is_told = got == KITH_EXIT_YES;
	if (f->outcome != NULL &&
	    (strcmp(f->outcome, "done") == 0 || strcmp(f->outcome, "unknown") == 0)) {
		c->failure = *f;
		return got;
	}
	if (got != KITH_EXIT_YES && got != KITH_EXIT_UNREACHABLE)
		kith_cli_say(c, "The local kithd did not accept the delegation: %s\n  %s",
			     f->message, f->hint);
	return KITH_EXIT_YES;
}

bool kith_vouch_read_id(struct kith_value map, const char *key, struct kith_mid *id)
{
	char hex[2 * sizeof(id->b) + 1] = "";
	struct kith_bytes text;

	if (kith_value_text(kith_reply_get(map, key), &text) && text.len == sizeof(hex) - 1)
		memcpy(hex, text.p, text.len);
	if (kith_hex_read(hex, id->b, sizeof(id->b)) == 0)
		return true;
	memset(id, 0, sizeof(*id));
	return false;
}

struct kith_value kith_vouch_find(const struct kith_reply *r, const struct kith_mid *id)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->root, "authorities"));
	struct kith_value item, found = {.tree = NULL};
	struct kith_mid listed;

	while (kith_reply_bool(found, "retired", true) && kith_value_next(&walk, &item))
		if (kith_vouch_read_id(item, "id", &listed) &&
		    memcmp(&listed, id, sizeof(*id)) == 0)
			found = item;
	return found;
}

bool kith_vouch_is_accepted(const struct kith_reply *r, const struct kith_mid *id)
{
	return !kith_reply_bool(kith_vouch_find(r, id), "retired", true);
}

bool kith_vouch_has_several_roots(const struct kith_reply *r)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->root, "authorities"));
	struct kith_value listed;
	struct kith_mid parent;
	unsigned count = 0;

	while (kith_value_next(&walk, &listed))
		count += !kith_vouch_read_id(listed, "by", &parent);
	return count > 1;
}
