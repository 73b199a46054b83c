/* SPDX-License-Identifier: ISC */
#include "host/port_choice.h"
#include "base/addr.h"
#include "base/time.h"
#include <kith/mesh.h>
#include <stdlib.h>
#include <string.h>

enum {
	TESTS_MAX = 256, /* further members keep their relays and TCP until a place is free */
	RUNNING_MAX = 4, /* so an outage costs at most eight pings in a tick */
	TRIES = 4	 /* with 10 % loss each way, a working port fails one test in 770 */
};

/* Less than a second, so that a host with one turn in each probe period skips no turn. */
static const kith_us tick_gap_us = 750 * KITH_MS;
static const kith_us unknown_rtt_us = 2 * KITH_SECOND;
/* Each test renews the dead flow, so the gap must grow beyond the timeout of any NAT. */
static const kith_us gap_first_us = 8 * KITH_SECOND, gap_max_us = 1024 * KITH_SECOND;

struct test {
	struct kith_mid mid;
	uint32_t epoch;
	struct kith_addr to; /* of the last ping */
	uint8_t tries;	     /* 0: the test rests */
	bool has_gossip_ack, has_spare_ack;
	bool uses_spare;
	kith_us due_at, gap_us;
};

struct kith_port_choice {
	struct kith_node *node;
	kith_port_send_f send;
	void *ctx;
	kith_us tick_at;
	uint64_t detours; /* rounds that needed a relay or TCP, at the last search */
	size_t count;
	struct test tests[TESTS_MAX];
};

/* --- the members under test ------------------------------------------------------------------ */

static struct test *find(struct kith_port_choice *c, const struct kith_mid *mid)
{
	for (struct test *t = c->tests; t < c->tests + c->count; t++)
		if (memcmp(&t->mid, mid, sizeof *mid) == 0)
			return t;
	return NULL;
}

static void add(struct kith_port_choice *c, const struct kith_mid *mid)
{
	if (c->count < TESTS_MAX && find(c, mid) == NULL)
		c->tests[c->count++] = (struct test){.mid = *mid};
}

/* The counters spare a healthy cluster the walk over its members. */
static void add_members(struct kith_port_choice *c)
{
	struct kith_symptom symptom;
	struct kith_stats stats;
	struct kith_member m;

	kith_node_stats(c->node, &stats);
	if (stats.rounds_relayed + stats.rounds_stream == c->detours)
		return;
	c->detours = stats.rounds_relayed + stats.rounds_stream;
	for (uint32_t cursor = 0; kith_node_symptoms(c->node, &cursor, &symptom);)
		if (symptom.kind == KITH_SYMPTOM_NO_UDP)
			add(c, &symptom.mid);
	for (uint32_t cursor = 0; kith_node_members(c->node, &cursor, &m);)
		if (m.indirect && m.status == KITH_STATUS_ALIVE)
			add(c, &m.mid);
}

static bool needs_detour(const struct kith_port_choice *c, const struct kith_member *m)
{
	struct kith_symptom symptom;

	for (uint32_t cursor = 0; !m->indirect && kith_node_symptoms(c->node, &cursor, &symptom);)
		if (symptom.kind == KITH_SYMPTOM_NO_UDP &&
		    memcmp(&symptom.mid, &m->mid, sizeof m->mid) == 0)
			return true;
	return m->indirect;
}

/* Reads the member of a test. Returns false if the test can be dropped. */
static bool is_needed(const struct kith_port_choice *c, const struct test *t, struct kith_member *m)
{
	return kith_node_member(c->node, &t->mid, m) == 0 && m->status != KITH_STATUS_FAILED &&
	       m->status != KITH_STATUS_LEFT &&
	       (t->uses_spare || t->tries > 0 || needs_detour(c, m));
}

/* --- one test -------------------------------------------------------------------------------- */

static bool send_ping(struct kith_port_choice *c, kith_us now, struct test *t, enum kith_port port)
{
	struct kith_port_ping ping;

	if (kith_node_port_ping(c->node, now, &t->mid, port, &ping) != 0)
		return false;
	t->to = ping.to;
	c->send(c->ctx, port, &ping);
	return true;
}

/* The gossip port sends first, so that neither a delay nor a full queue favours the spare port. A try
 * without budget does not count. */
static void run_try(struct kith_port_choice *c, kith_us now, struct test *t, kith_us rtt_us)
{
	if (!send_ping(c, now, t, KITH_PORT_GOSSIP) ||
	    (t->tries > 0 && !send_ping(c, now, t, KITH_PORT_SPARE)))
		return;
	if (t->tries++ == 0)
		t->has_gossip_ack = t->has_spare_ack = false;
	if (t->tries == 1 || t->tries == TRIES)
		t->due_at = now + 2 * (rtt_us >= 0 ? rtt_us : unknown_rtt_us);
}

/* Loss may have ended the use of a spare port, so the gaps then begin anew. */
static void end_test(struct test *t, kith_us now)
{
	const bool uses_spare = t->has_spare_ack && !t->has_gossip_ack;

	if (uses_spare != t->uses_spare)
		t->gap_us = 0;
	t->uses_spare = uses_spare;
	t->tries = 0;
	t->gap_us = kith_us_min(kith_us_max(2 * t->gap_us, gap_first_us), gap_max_us);
	t->due_at = now + t->gap_us;
}

/* A member that has restarted may be behind another flow, so it need not wait for a long gap. */
static void follow_epoch(struct test *t, uint32_t epoch)
{
	if (t->epoch != epoch && t->tries == 0 && !t->uses_spare)
		t->due_at = t->gap_us = 0;
	t->epoch = epoch;
}

static size_t count_running(const struct kith_port_choice *c)
{
	size_t count = 0;

	for (const struct test *t = c->tests; t < c->tests + c->count; t++)
		count += t->tries > 0;
	return count;
}

static void advance(struct kith_port_choice *c, kith_us now, struct test *t,
		    const struct kith_member *m)
{
	follow_epoch(t, m->epoch);
	if (t->tries > 0 && (t->has_gossip_ack || (t->tries == TRIES && now >= t->due_at)))
		end_test(t, now);
	else if (now >= t->due_at && (t->tries > 0 || count_running(c) < RUNNING_MAX))
		run_try(c, now, t, m->rtt);
}

/* --- the interface --------------------------------------------------------------------------- */

void kith_port_choice_tick(struct kith_port_choice *c, kith_us now)
{
	struct kith_member m;

	if (now < c->tick_at)
		return;
	c->tick_at = now + tick_gap_us;
	if (kith_node_mesh(c->node) != KITH_MESH_FULL) {
		c->count = 0;
		return;
	}
	add_members(c);
	for (size_t i = c->count; i-- > 0;)
		if (is_needed(c, &c->tests[i], &m))
			advance(c, now, &c->tests[i], &m);
		else
			c->tests[i] = c->tests[--c->count];
}

void kith_port_choice_on_receipt(struct kith_port_choice *c, const struct kith_receipt *receipt)
{
	struct test *t = receipt->acked != KITH_PORT_NONE ? find(c, &receipt->sender) : NULL;

	if (t == NULL)
		return;
	t->has_gossip_ack |= receipt->acked == KITH_PORT_GOSSIP;
	t->has_spare_ack |= receipt->acked == KITH_PORT_SPARE;
}

enum kith_port kith_port_choice_of(const struct kith_port_choice *c, const struct kith_addr *to)
{
	for (const struct test *t = c->tests; t < c->tests + c->count; t++)
		if (t->uses_spare && kith_addr_eq(&t->to, to))
			return KITH_PORT_SPARE;
	return KITH_PORT_GOSSIP;
}

struct kith_port_choice *kith_port_choice_new(struct kith_node *node, kith_port_send_f send,
					      void *ctx)
{
	struct kith_port_choice *c = calloc(1, sizeof *c);

	if (c == NULL)
		return NULL;
	c->node = node;
	c->send = send;
	c->ctx = ctx;
	return c;
}

void kith_port_choice_free(struct kith_port_choice **c)
{
	free(*c);
	*c = NULL;
}
