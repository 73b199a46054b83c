/* SPDX-License-Identifier: ISC */
#include "cli/admission/ssh/peer_acceptance.h"

#include "base/text.h"
#include "cli/rpc/ask.h"

#include <poll.h>
#include <string.h>

/* Peers of two states make up the eight pings that kithd allows at once. */
enum { PEERS_MAX = 4, RECENT_SYNC_MS = 60000 };
enum { ADDRESS_WAIT_MS = 4000, ADDRESS_POLL_MS = 200 };

struct poll {
	struct kith_cli *c;
	struct kith_text evidence;
	struct kith_reply live; /* the members, with this host */
	int64_t deadline_ms;
	unsigned asked;
	unsigned accepting, rejecting; /* estimated from those that were asked */
	bool doubts_key, has_synced, is_seed, has_rejecting_seed, has_met_seed;
};

static bool is(struct kith_reply *r, struct kith_value map, const char *path, const char *word)
{
	return strcmp(kith_reply_text(r, map, path, ""), word) == 0;
}

static void note(struct poll *p, const char *source, const char *result)
{
	kith_text_str(&p->evidence, "\n");
	kith_text_str(&p->evidence, source);
	kith_text_str(&p->evidence, ": ");
	kith_text_str(&p->evidence, result);
}

/* The TCP handshake tests the cluster key, but ends before the peer sees this host's certificate.
 * An answered datagram, or else a sync, shows that the certificate is accepted. */
static void ping(struct poll *p, const char *id, const char *name, unsigned weight)
{
	KITH_SCOPED_REPLY(r);

	(void)kith_ask_try(p->c, "kith.ping", "name", id, &r);
	p->asked++;
	if (is(&r, r.root, "ping.tcp.result", "closed")) {
		p->rejecting += weight;
		note(p, name, "it hung up, as with another cluster key");
	} else if (is(&r, r.root, "ping.direct.result", "answered") ||
		   is(&r, r.root, "ping.via.result", "answered") ||
		   (is(&r, r.root, "ping.tcp.result", "answered") && p->has_synced)) {
		p->accepting += weight;
	} else {
		note(p, name, kith_reply_text(&r, r.root, "ping.direct.message", "not tried"));
	}
}

static bool is_over(const struct poll *p)
{
	return !p->doubts_key &&
	       (p->accepting > 0 || (p->asked > 0 && kith_now_ms() >= p->deadline_ms));
}

static void list_members(const struct poll *p, const char *filter, struct kith_reply *r)
{
	struct kith_cli unreported = *p->c; /* a kithd that is not ready gives no empty list */
	struct kith_ask q;

	kith_reply_init(r);
	kith_ask_init(&q);
	kith_write_key_array(&q.w, "filter");
	kith_write_text(&q.w, filter);
	kith_write_end(&q.w);
	(void)kith_ask(&q, &unreported, "kith.members", r);
}

static struct kith_bytes first_address(struct kith_value member)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(member, "addrs"));
	struct kith_value addr;
	struct kith_bytes text;

	return kith_value_next(&walk, &addr) && kith_value_text(addr, &text) ? text
									     : kith_bytes_of("");
}

/* A ping of an absent member also ends in a hang-up if a live one has its address by now. */
static bool is_address_reused(const struct poll *p, struct kith_value absent)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(p->live.root, "members"));
	struct kith_value member;

	while (kith_value_next(&walk, &member))
		if (kith_bytes_equal(first_address(member), first_address(absent)))
			return true;
	return false;
}

/* The peers are spread over the list, because neighbours by name often share a fault. */
static void ask_peers(struct poll *p, struct kith_reply *r)
{
	const struct kith_value members = kith_reply_get(r->root, "members");
	const uint32_t stride = (kith_value_count(members) - 1) / PEERS_MAX + 1;
	struct kith_value_walk walk = kith_value_walk(members);
	struct kith_value member;
	uint32_t seen = 0;

	while (!is_over(p) && kith_value_next(&walk, &member))
		if (!kith_reply_bool(member, "self", false) && seen++ % stride == 0 &&
		    (r == &p->live || !is_address_reused(p, member)))
			ping(p, kith_reply_text(r, member, "id", ""),
			     kith_reply_text(r, member, "name", "?"), stride);
}

/* A ping of a dead host takes seconds, so the absent are asked only if they can turn the vote. */
static void ask_cluster(struct poll *p, enum kith_key_doubt doubt)
{
	struct kith_reply absent;
	uint32_t absent_count;

	list_members(p, "state=alive", &p->live);
	list_members(p, "state!=alive and state!=left", &absent);
	ask_peers(p, &p->live);
	absent_count = kith_value_count(kith_reply_get(absent.root, "members"));
	if (p->accepting == 0 ||
	    (doubt == KITH_KEY_UNWANTED && p->accepting < p->rejecting + absent_count))
		ask_peers(p, &absent);
	kith_reply_fini(&absent);
	kith_reply_fini(&p->live);
}

static void read_seeds(struct poll *p, struct kith_reply *r)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->root, "seeds"));
	struct kith_value seed;

	while (kith_value_next(&walk, &seed)) {
		p->has_rejecting_seed |=
			is(r, seed, "result", "closed") || is(r, seed, "result", "untrusted");
		if (is(r, seed, "result", "self"))
			p->is_seed = true;
		else if (is(r, seed, "result", "joined"))
			p->has_met_seed = true;
		else
			note(p, kith_reply_text(r, seed, "addr", "?"),
			     kith_reply_text(r, seed, "message", "no answer yet"));
	}
}

/* Returns whether there is one. */
static bool read_address_fault(struct kith_reply *r, struct kith_standing *s)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->root, "problems"));
	struct kith_value problem;

	s->address_fault[0] = '\0';
	while (kith_value_next(&walk, &problem))
		if (is(r, problem, "code", "seed_unadvertised") ||
		    is(r, problem, "code", "behind_nat"))
			snprintf(s->address_fault, sizeof(s->address_fault), "%s: %s",
				 kith_reply_text(r, problem, "message", ""),
				 kith_reply_text(r, problem, "hint", ""));
	return s->address_fault[0] != '\0';
}

/* A cloud host finds its public address a moment after it has joined. */
static void await_address(struct kith_cli *c, int64_t deadline_ms, struct kith_standing *s)
{
	const int64_t end_ms = kith_now_ms() + ADDRESS_WAIT_MS;
	bool has_fault = true;

	while (has_fault && kith_now_ms() < end_ms && kith_now_ms() < deadline_ms) {
		struct kith_reply r;

		(void)poll(NULL, 0, ADDRESS_POLL_MS);
		has_fault = kith_ask_plain(c, "kith.status", NULL, NULL, &r) == KITH_EXIT_YES &&
			    read_address_fault(&r, s);
		kith_reply_fini(&r);
	}
}

enum kith_exit kith_standing_read(struct kith_cli *c, enum kith_key_doubt doubt,
				  int64_t deadline_ms, struct kith_standing *s)
{
	const bool doubts_key = doubt != KITH_KEY_UNDOUBTED;
	struct poll p = {.c = c, .deadline_ms = deadline_ms, .doubts_key = doubts_key};
	struct kith_reply r;
	enum kith_exit got;
	bool has_live, has_absent;

	kith_text_init(&p.evidence, s->evidence, sizeof(s->evidence));
	got = kith_ask_plain(c, "kith.status", NULL, NULL, &r);
	s->is_ready = kith_reply_bool(r.root, "sync.ready", false);
	p.has_synced = kith_reply_uint(r.root, "sync.synced_age_ms", UINT64_MAX) < RECENT_SYNC_MS;
	has_live = kith_reply_uint(r.root, "members.alive", 0) > 1;
	has_absent = kith_reply_uint(r.root, "members.restarting", 0) > 0 ||
		     kith_reply_uint(r.root, "members.suspect", 0) > 0 ||
		     kith_reply_uint(r.root, "members.failed", 0) > 0;
	ask_cluster(&p, doubt);
	read_seeds(&p, &r);
	if (read_address_fault(&r, s) && p.accepting > 0)
		await_address(c, deadline_ms, s);
	if (!s->is_ready)
		note(&p, "this host", kith_reply_text(&r, r.root, "sync.ready_message", ""));
	kith_reply_fini(&r);
	s->is_accepted = p.accepting > 0 && (!doubts_key || p.accepting >= p.rejecting);
	s->is_rejected = !s->is_accepted && (p.rejecting > 0 || p.has_rejecting_seed);
	/* The other seeds reject the first seed that has moved to a new authority. */
	s->is_alone = s->is_ready && !has_live && !has_absent &&
		      (p.is_seed || (!s->is_rejected && !p.has_met_seed));
	return got;
}
