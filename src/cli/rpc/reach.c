/* SPDX-License-Identifier: ISC */
#include "cli/rpc/reach.h"

#include "cli/rpc/pages.h"
#include "client/exchange.h"

#include <string.h>
#include <time.h>

enum {
	TARGETS_MAX = 3,
	PAUSE_MS = 200,
	PATIENCE_MS = 6000,
	SYNC_PATIENCE_MS = 20000 /* kithd starts a sync at least every 10 s, after a probe by TCP */
};

enum answer { ANSWER_NONE, ANSWER_TCP, ANSWER_UDP };

struct own {
	bool is_in_minority, is_ready, is_expired;
	uint64_t answer_age_ms, sync_age_ms;
};

struct others {
	char running[TARGETS_MAX][2 * sizeof(struct kith_mid) + 1];
	size_t running_count;
	bool has_missing; /* one that should be running, and may be so behind a cut */
};

static void add_member(struct others *o, struct kith_reply *r, struct kith_value member)
{
	const char *state = kith_reply_text(r, member, "state", "");
	const char *absence = kith_reply_text(r, member, "absence", state);

	if (kith_reply_bool(member, "self", false))
		return;
	if (strcmp(state, "alive") != 0 && strcmp(state, "suspect") != 0)
		o->has_missing |= strcmp(absence, "failed") == 0 ||
				  strcmp(absence, "overdue") == 0 ||
				  strcmp(absence, "restarting") == 0;
	else if (o->running_count < TARGETS_MAX)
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

static bool is_answered(struct kith_reply *r, const char *path)
{
	return strcmp(kith_reply_text(r, r->root, path, ""), "answered") == 0;
}

/* kithd refuses this to an application, and limits its rate. */
static enum answer ping(struct kith_cli *c, const char *id)
{
	enum answer answer = ANSWER_NONE;
	struct kith_reply r;
	struct kith_ask q;

	kith_reply_init(&r);
	kith_ask_init(&q);
	kith_write_key_text(&q.w, "name", id);
	(void)kith_ask(&q, c, "kith.ping", &r);
	if (is_answered(&r, "ping.direct.result") || is_answered(&r, "ping.via.result") ||
	    is_answered(&r, "ping.back.result"))
		answer = ANSWER_UDP;
	else if (is_answered(&r, "ping.tcp.result"))
		answer = ANSWER_TCP;
	kith_reply_fini(&r);
	return answer;
}

/* Isolation begins when a third has failed, but a majority is the best side of a cut. */
static struct own read_status(struct kith_cli *c)
{
	struct kith_reply r;
	struct kith_ask q;
	struct own own;

	kith_reply_init(&r);
	kith_ask_init(&q);
	(void)kith_ask(&q, c, "kith.status", &r);
	own = (struct own){
		.is_in_minority = kith_reply_bool(r.root, "isolated", true) &&
				  kith_reply_uint(r.root, "members.alive", 0) <=
					  kith_reply_uint(r.root, "members.failed", 0),
		.is_ready = kith_reply_bool(r.root, "sync.ready", true),
		.is_expired = kith_reply_real(r.root, "self.certificate_left_s", 0) < 0,
		.answer_age_ms = kith_reply_uint(r.root, "age_ms", UINT64_MAX),
		.sync_age_ms = kith_reply_uint(r.root, "sync.synced_age_ms", UINT64_MAX),
	};
	kith_reply_fini(&r);
	return own;
}

enum kith_reach kith_reach_test(const struct kith_cli *c, bool may_sync)
{
	const struct timespec pause = {.tv_nsec = PAUSE_MS * 1000000L};
	const int64_t start_ms = kith_now_ms();
	struct kith_cli unreported = *c;
	enum answer answer;
	bool lacks_udp = false;
	struct others o;

	unreported.json = false;
	/* Each round looks again, because the change may have expelled a silent member. */
	for (size_t round = 0;; round++) {
		const uint64_t elapsed_ms = (uint64_t)(kith_now_ms() - start_ms);
		const struct own own = read_status(&unreported);

		if (own.is_in_minority || !list_others(&unreported, &o))
			return KITH_REACH_CUT_OFF;
		if (o.running_count == 0 && own.is_ready)
			return o.has_missing ? KITH_REACH_UNKNOWN : KITH_REACH_OK;
		/* Members still answer an expired host, but take nothing from it. */
		if (o.running_count == 0 || own.is_expired)
			return KITH_REACH_CUT_OFF;
		/* kithd's own probes count too, unless they may have been answered by TCP. */
		if (lacks_udp ? may_sync && own.sync_age_ms < elapsed_ms
			      : own.answer_age_ms < elapsed_ms)
			return KITH_REACH_OK;
		if (elapsed_ms >= (lacks_udp && may_sync ? SYNC_PATIENCE_MS : PATIENCE_MS))
			return KITH_REACH_CUT_OFF;
		answer = ping(&unreported, o.running[round % o.running_count]);
		if (answer == ANSWER_UDP)
			return KITH_REACH_OK;
		lacks_udp |= answer == ANSWER_TCP;
		nanosleep(&pause, NULL);
	}
}
