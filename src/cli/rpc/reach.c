/* SPDX-License-Identifier: ISC */
#include "cli/rpc/reach.h"

#include "cli/rpc/pages.h"
#include "client/exchange.h"

#include <string.h>

enum { PINGS_MAX = 3 };

struct others {
	char running[PINGS_MAX][2 * sizeof(struct kith_mid) + 1];
	size_t running_count;
	bool has_failed; /* without notice, so the member may be running behind a cut */
};

static void add_member(struct others *o, struct kith_reply *r, struct kith_value member)
{
	const char *state = kith_reply_text(r, member, "state", "");

	if (kith_reply_bool(member, "self", false))
		return;
	if (strcmp(state, "alive") != 0 && strcmp(state, "suspect") != 0)
		o->has_failed |=
			strcmp(kith_reply_text(r, member, "absence", state), "failed") == 0;
	else if (o->running_count < PINGS_MAX)
		snprintf(o->running[o->running_count++], sizeof(*o->running), "%s",
			 kith_reply_text(r, member, "id", ""));
}

static bool list_others(struct kith_cli *c, struct others *o)
{
	static const struct kith_listing members = {"kith.members", "members", NULL};
	struct kith_pages p = {.all = NULL};
	const bool is_listed = kith_pages_fetch(c, NULL, &members, &p) == KITH_EXIT_YES;
	struct kith_value member;

	*o = (struct others){.running_count = 0};
	for (size_t i = 0; is_listed && i < p.count; i++) {
		struct kith_value_walk walk = kith_pages_walk(&p, i, &members);

		while (kith_value_next(&walk, &member))
			add_member(o, &p.all[i], member);
	}
	kith_pages_fini(&p);
	return is_listed;
}

/* An answer to one of kithd's own probes counts too, because this member may have just died. */
static bool ping(struct kith_cli *c, const char *id)
{
	static const char *const results[] = {"ping.direct.result", "ping.via.result",
					      "ping.tcp.result", "ping.back.result"};
	struct kith_reply r;
	struct kith_ask q;
	const int64_t start_ms = kith_now_ms();
	bool is_answered;

	kith_reply_init(&r);
	kith_ask_init(&q);
	kith_write_key_text(&q.w, "name", id);
	(void)kith_ask(&q, c, "kith.ping", &r);
	is_answered = kith_reply_uint(r.root, "age_ms", UINT64_MAX) <
		      (uint64_t)(kith_now_ms() - start_ms);
	for (size_t i = 0; i < sizeof(results) / sizeof(*results); i++)
		is_answered |= strcmp(kith_reply_text(&r, r.root, results[i], ""), "answered") == 0;
	kith_reply_fini(&r);
	return is_answered;
}

/* Isolation begins when a third has failed, but a majority is the best side of a cut. */
static bool is_in_minority(struct kith_cli *c, bool *is_ready)
{
	struct kith_reply r;
	struct kith_ask q;
	bool is_minority;

	kith_reply_init(&r);
	kith_ask_init(&q);
	(void)kith_ask(&q, c, "kith.status", &r);
	*is_ready = kith_reply_bool(r.root, "sync.ready", true);
	is_minority = kith_reply_bool(r.root, "isolated", true) &&
		      kith_reply_uint(r.root, "members.alive", 0) <=
			      kith_reply_uint(r.root, "members.failed", 0);
	kith_reply_fini(&r);
	return is_minority;
}

enum kith_reach kith_reach_test(const struct kith_cli *c)
{
	struct kith_cli unreported = *c;
	struct others o;
	bool is_ready;

	unreported.json = false;
	/* Each round looks again, because a silent member may be one that the change has expelled.
	 */
	for (size_t round = 0;; round++) {
		if (is_in_minority(&unreported, &is_ready) || !list_others(&unreported, &o))
			return KITH_REACH_CUT_OFF;
		if (o.running_count == 0)
			return o.has_failed || !is_ready ? KITH_REACH_UNKNOWN : KITH_REACH_OK;
		if (round == PINGS_MAX)
			return KITH_REACH_CUT_OFF;
		if (ping(&unreported, o.running[round % o.running_count]))
			return KITH_REACH_OK;
	}
}
