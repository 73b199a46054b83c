/* SPDX-License-Identifier: ISC */
#include "cli/handle/departures.h"

#include "base/text.h"
#include <string.h>

enum kind { JOIN, FAILURE, LEAVE, KINDS };

/* Returns KINDS for any other event. */
static enum kind kind_of(struct kith_reply *event)
{
	static const char *const words[] = {"member-join", "member-failed", "member-leave"};
	const char *word = kith_reply_text(event, event->root, "Event", "");
	enum kind kind = JOIN;

	while (kind < KINDS && strcmp(word, words[kind]) != 0)
		kind++;
	return kind;
}

static struct kith_position read_version(struct kith_reply *event, struct kith_value version,
					 enum kind kind)
{
	struct kith_position at = {
		.epoch = (uint32_t)kith_reply_uint(version, "epoch", 0),
		.seq = (uint32_t)kith_reply_uint(version, "seq", 0) * KINDS + kind,
		.sent_unix_ms = (int64_t)kith_reply_uint(version, "since_unix_ms", 0),
	};

	(void)kith_hex_read(kith_reply_text(event, version, "id", ""), at.origin.b,
			    sizeof(at.origin.b));
	return at;
}

/* A member can fail and return many times with one record, so a live event of that kind is news
 * unless the handler has seen a later record. */
static bool is_news(uint32_t finished, const struct kith_position *at, bool is_recap)
{
	if (is_recap || at->seq % KINDS == LEAVE)
		return at->seq > finished;
	return at->seq / KINDS >= finished / KINDS;
}

bool kith_departures_sift(const struct kith_cursors *c, struct kith_reply *event, bool is_recap,
			  bool *skipped)
{
	struct kith_value_walk walk = kith_value_walk(kith_value_get(event->root, "versions"));
	const int64_t horizon_ms = is_recap ? kith_cursors_horizon_ms(c) : -1;
	const enum kind kind = kind_of(event);
	struct kith_value version;
	bool has_news = kind == KINDS;

	for (; kind != KINDS && kith_value_next(&walk, &version); skipped++) {
		const struct kith_position at = read_version(event, version, kind);

		*skipped = at.sent_unix_ms <= horizon_ms ||
			   !is_news(kith_cursors_get(c, &at), &at, is_recap);
		has_news |= !*skipped;
	}
	return has_news;
}

/* A departure from before the handler's start is stored too, because a restart of kithd may date it
 * anew. In a full file, though, it would displace a later one. */
int kith_departures_store(struct kith_cursors *c, struct kith_reply *event, bool is_recap)
{
	struct kith_value_walk walk = kith_value_walk(kith_value_get(event->root, "versions"));
	const int64_t horizon_ms = c->count == KITH_CURSORS_MAX ? kith_cursors_horizon_ms(c) : -1;
	const enum kind kind = kind_of(event);
	struct kith_value version;
	int error = 0;

	while (kind != KINDS && kith_value_next(&walk, &version)) {
		const struct kith_position at = read_version(event, version, kind);
		const uint32_t finished = kith_cursors_get(c, &at);

		if (at.sent_unix_ms > horizon_ms && (kind != JOIN || finished != 0) &&
		    is_news(finished, &at, is_recap)) {
			const int each = kith_cursors_set(c, &at);

			error = error != 0 ? error : each;
		}
	}
	return error;
}
