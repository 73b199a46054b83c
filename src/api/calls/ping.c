/* SPDX-License-Identifier: ISC */
/* The row kith.ping. Each PING event of the node brings one way; the answer waits for all. */
#include "api/calls/native.h"
#include "api/state/reach.h"
#include "base/addr.h"

#include <string.h>

static const struct {
	const char *word, *text;
} results[] = {
#define X(upper, word, text) [KITH_PING_##upper] = {word, text},
	KITH_CALL_PINGS(X)
#undef X
};
static_assert(sizeof(results) / sizeof(results[0]) == KITH_PING_RESULT_COUNT,
	       "every result of the node has its word");

struct kith_ping_wait {
	uint64_t token;
	struct kith_mid mid;
	enum kith_status status; /* as it was asked */
	char name[KITH_NAME_MAX + 1];
	unsigned ended; /* ways, a bit each */
	struct kith_event ways[KITH_PING_WAY_COUNT];
};

static void refuse(struct kith_request *r, const char *name, bool is_self, int rc)
{
	char message[160];
	struct kith_text t;

	kith_text_init(&t, message, sizeof(message));
	if (is_self) {
		kith_text_str(&t, name);
		kith_text_str(&t, " is this host itself");
	} else if (rc == KITH_ESTATE) {
		kith_text_str(&t, "this host has not started yet, or has left");
	} else if (rc == KITH_EFULL) {
		kith_text_str(&t, "too many pings at once");
	} else {
		kith_text_str(&t, kith_strerror(rc));
	}
	kith_reply_refuse(r, KITH_CALL_REFUSED, message,
			  rc == KITH_EFULL ? "try again in a second" : "");
}

static void hear(struct kith_request *r, const struct kith_event *e)
{
	struct kith_ping_wait *wait = r->wait.data;

	r->s->has_work |= e->kind == KITH_EVENT_PING;
	if (e->kind != KITH_EVENT_PING || wait->token != e->token)
		return;
	wait->ways[e->way] = *e;
	wait->ended |= 1u << e->way;
}

static void write_way(struct kith_request *r, const char *key, enum kith_ping_way way)
{
	const struct kith_ping_wait *wait = r->wait.data;
	const struct kith_event *e = &wait->ways[way];
	char addr[KITH_ADDR_TEXT_MAX];
	struct kith_member by;

	kith_write_key_map(&r->w, key);
	kith_write_key_text(&r->w, "result", results[e->ping].word);
	kith_write_key_text(&r->w, "message", results[e->ping].text);
	if (way == KITH_PING_RELAYED || way == KITH_PING_BACK) {
		kith_write_key(&r->w, "by");
		if (kith_node_member(r->s->host.node, &e->by, &by) == 0)
			kith_write_name_and_id(&r->w, by.name, &e->by);
		else
			kith_write_null(&r->w);
	} else if (e->addr.family != 0) {
		kith_write_key_text(&r->w, "addr", kith_addr_print(&e->addr, addr, sizeof(addr)));
	} else {
		kith_write_key_null(&r->w, "addr");
	}
	if (e->rtt >= 0)
		kith_write_key_u64(&r->w, "rtt_us", (uint64_t)e->rtt);
	else
		kith_write_key_null(&r->w, "rtt_us");
	kith_write_end(&r->w);
}

static bool came(const struct kith_ping_wait *wait, enum kith_ping_way way)
{
	return wait->ways[way].ping == KITH_PING_ANSWERED;
}

/* What the ways tell together, where that is more than each of them does. */
static const char *conclusion(const struct kith_node *node, const struct kith_ping_wait *wait)
{
	const enum kith_ping_result tcp = wait->ways[KITH_PING_TCP].ping;
	const enum kith_reach reach = kith_node_reach(node, &wait->mid);
	const enum kith_fallback fallback = kith_node_fallback(node, &wait->mid);

	if (came(wait, KITH_PING_DIRECT) && fallback == KITH_FALLBACK_TCP)
		return "the datagrams go over TCP, because UDP gets no answer";
	if (came(wait, KITH_PING_RELAYED) && fallback == KITH_FALLBACK_PRESUMED)
		return "it is up; this host lacks UDP, and presumes that its public address works";
	if (came(wait, KITH_PING_DIRECT) && reach == KITH_REACH_INBOUND)
		return "it is behind NAT: it answers at the source of its datagrams, not at its own address";
	if (came(wait, KITH_PING_DIRECT))
		return came(wait, KITH_PING_TCP) || tcp == KITH_PING_UNTRIED ? "" : "UDP works, TCP does not";
	if (came(wait, KITH_PING_RELAYED) && reach == KITH_REACH_RELAYED)
		return "it is up, and only a relay reaches it, which a partial mesh allows";
	if (reach == KITH_REACH_RELAYED && kith_node_lacks_hub(node) && tcp == KITH_PING_UNTRIED)
		return "there is no direct path to it, and this host reaches no hub";
	if (came(wait, KITH_PING_BACK))
		return "its datagrams arrive here, but this host's do not arrive there";
	if (came(wait, KITH_PING_RELAYED))
		return came(wait, KITH_PING_TCP)
			       ? "its datagrams do not arrive here; TCP works"
			       : "it is up, but its datagrams do not arrive here";
	if (came(wait, KITH_PING_TCP))
		return "TCP works, UDP does not";
	return tcp == KITH_PING_REFUSED ? "its host is up, but kithd is not" : "";
}

static void step(struct kith_request *r)
{
	const struct kith_ping_wait *wait = r->wait.data;
	const struct kith_node *node = r->s->host.node;
	struct kith_member m;
	const char *reach;

	if (wait->ended != (1u << KITH_PING_WAY_COUNT) - 1 && !kith_wait_is_over(r))
		return;
	reach = kith_node_member(node, &wait->mid, &m) == 0 ? kith_reach_word(node, &m) : NULL;
	kith_reply_ok(r);
	kith_write_key_map(&r->w, "ping");
	kith_write_key_text(&r->w, "name", wait->name);
	kith_write_key_id(&r->w, "id", &wait->mid);
	kith_write_key_text(&r->w, "state", kith_status_name(wait->status));
	write_way(r, "direct", KITH_PING_DIRECT);
	write_way(r, "via", KITH_PING_RELAYED);
	write_way(r, "tcp", KITH_PING_TCP);
	write_way(r, "back", KITH_PING_BACK);
	if (reach != NULL)
		kith_write_key_text(&r->w, "reach", reach);
	kith_write_key_text(&r->w, "message", conclusion(node, wait));
	kith_write_end(&r->w);
	kith_reply_end(r);
}

void kith_ping_start(struct kith_request *r)
{
	static const struct kith_wait_kind kind = {.step = step, .hear = hear};
	struct kith_ping_wait *wait = kith_wait_data(r, sizeof(*wait));
	struct kith_member m;
	int rc;

	if (wait == NULL || !kith_native_find(r, "name", &m))
		return;
	*wait = (struct kith_ping_wait){.mid = m.mid, .status = m.status};
	memcpy(wait->name, m.name, strlen(m.name) + 1);
	for (int way = 0; way < KITH_PING_WAY_COUNT; way++)
		wait->ways[way] = (struct kith_event){.ping = KITH_PING_SILENT, .rtt = -1};
	rc = kith_node_ping(r->s->host.node, r->t.now, &m.mid, &wait->token);
	if (rc != 0)
		refuse(r, wait->name, m.self, rc);
	else
		kith_wait(r, &kind, KITH_RPC_PING_WAIT);
}
