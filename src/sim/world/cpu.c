/* SPDX-License-Identifier: ISC */
#include "sim/world/cpu.h"

#include "sim/world/process.h"

#include <assert.h>
#include <stdlib.h>

/* Costs of kithd, with the kernel's share. Those of cryptography come from timing libsodium, and
 * the others are estimated from real daemons. */
enum {
	START_NS = 4000000,
	TURN_NS = 50000,
	VERIFY_NS = 70000,
	SIGN_NS = 21000,
	KEY_AGREEMENT_NS = 40000,
	CONNECTION_NS = 50000,
	HANDSHAKE_NS = 250000,
	DATAGRAM_NS = 10000,
	BYTE_NS = 6,
};
enum { SLICE_NS = 1500000, INPUTS_A_TURN = 16 };

struct cpu_task {
	struct cpu_task *next;
	struct cpu_budget *budget;
	struct cluster_node *host;
	uint32_t starts; /* the process that billed_ns counts */
	uint64_t billed_ns, debt_ns;
	uint64_t share_ns; /* the task is over its fair share until the budget reaches this value */
	kith_us woken_at;  /* for the next turn, or KITH_NEVER */
	kith_us turn_at;   /* for the current turn, or KITH_NEVER */
	bool is_queued;
};

static uint64_t work_ns(const struct kith_node *node)
{
	struct kith_stats s;
	uint64_t handshakes;

	kith_node_stats(node, &s);
	/* A node dials half of its syncs. Its other dials are mostly refused or unanswered. */
	handshakes = s.streams_accepted + s.syncs / 2 + s.rounds_stream;
	return START_NS + VERIFY_NS * s.signatures_checked + SIGN_NS * s.signatures_made +
	       KEY_AGREEMENT_NS * s.key_agreements +
	       CONNECTION_NS * (s.streams_opened + s.streams_accepted) + HANDSHAKE_NS * handshakes +
	       DATAGRAM_NS * (s.datagrams_sent + s.datagrams_received) +
	       BYTE_NS * (s.bytes_sent + s.bytes_received + s.stream_bytes_sent +
			  s.stream_bytes_received);
}

static void bill(struct cpu_task *t)
{
	const uint64_t total_ns = work_ns(t->host->node);

	t->debt_ns += total_ns - (t->starts == t->host->starts ? t->billed_ns : 0);
	t->billed_ns = total_ns;
	t->starts = t->host->starts;
}

static void begin_turn(struct cpu_task *t)
{
	struct cluster *c = t->host->cluster;

	t->turn_at = t->woken_at;
	t->woken_at =
		net_read(&c->net, t->host->index, INPUTS_A_TURN) ? KITH_NEVER : cluster_now(c);
	t->debt_ns += TURN_NS;
	bill(t);
}

static void end_turn(struct cpu_task *t)
{
	const kith_us took_us = cluster_now(t->host->cluster) - t->turn_at;

	if (took_us > t->budget->longest_turn_us)
		t->budget->longest_turn_us = took_us;
	t->turn_at = KITH_NEVER;
	process_idle(t->host->cluster, t->host->index);
	bill(t);
}

/* Returns the processor time that the slice used. */
static uint64_t run_slice(struct cpu_task *t)
{
	uint64_t used_ns;

	if (t->host->node == NULL || t->host->cluster->net.hosts[t->host->index].stopped) {
		t->woken_at = t->turn_at = KITH_NEVER;
		t->debt_ns = 0;
		return 0;
	}
	if (t->debt_ns < SLICE_NS && t->turn_at == KITH_NEVER && t->woken_at != KITH_NEVER)
		begin_turn(t);
	if (t->debt_ns < SLICE_NS && t->turn_at != KITH_NEVER)
		end_turn(t);
	used_ns = t->debt_ns < SLICE_NS ? t->debt_ns : SLICE_NS;
	t->debt_ns -= used_ns;
	return used_ns;
}

static void on_slice(void *ctx, void *what);

static void enqueue(struct cpu_task *t)
{
	struct cpu_budget *b = t->budget;

	if (t->is_queued)
		return;
	t->is_queued = true;
	if (b->first == NULL || t->share_ns <= b->share_ns) {
		t->next = b->first;
		b->first = t;
	} else {
		t->next = NULL;
		b->last->next = t;
	}
	if (t->next == NULL)
		b->last = t;
	b->waiting++;
	if (!b->is_busy)
		world_at(&b->cluster->world, cluster_now(b->cluster), on_slice, b, NULL);
	b->is_busy = true;
}

static void on_slice(void *ctx, void *)
{
	struct cpu_budget *b = ctx;
	struct cpu_task *t = b->first;
	uint64_t used_ns;

	b->is_busy = t != NULL;
	if (t == NULL)
		return;
	b->first = t->next;
	t->is_queued = false;
	used_ns = run_slice(t);
	b->used_ns += used_ns;
	t->share_ns = (t->share_ns > b->share_ns ? t->share_ns : b->share_ns) + used_ns;
	b->share_ns += used_ns / b->waiting--;
	if (t->debt_ns > 0 || t->turn_at != KITH_NEVER || t->woken_at != KITH_NEVER)
		enqueue(t);
	/* Nanoseconds divided by thousandths of a core are microseconds. */
	world_at(&b->cluster->world, cluster_now(b->cluster) + (kith_us)(used_ns / b->millicores),
		 on_slice, b, NULL);
}

bool cpu_wake(struct cluster *c, uint32_t host)
{
	struct cpu_task *t = c->nodes[host].task;

	if (t == NULL)
		return false;
	if (t->woken_at == KITH_NEVER)
		t->woken_at = cluster_now(c);
	enqueue(t);
	return true;
}

struct cpu_budget *cpu_budget_new(struct cluster *c, uint32_t millicores)
{
	struct cpu_budget *b = malloc(sizeof(*b));

	assert(b != NULL && millicores > 0);
	*b = (struct cpu_budget){.next = c->budgets, .cluster = c, .millicores = millicores};
	c->budgets = b;
	return b;
}

void cpu_assign(struct cpu_budget *b, uint32_t host)
{
	struct cluster_node *n = &b->cluster->nodes[host];

	if (n->task == NULL) {
		n->task = malloc(sizeof(*n->task));
		assert(n->task != NULL);
		*n->task = (struct cpu_task){
			.host = n,
			.starts = n->starts,
			.billed_ns = n->node != NULL ? work_ns(n->node) : 0,
			.woken_at = KITH_NEVER,
			.turn_at = KITH_NEVER,
		};
	}
	if (n->task->budget != NULL)
		n->task->budget->hosts--;
	b->hosts++;
	n->task->budget = b;
	n->task->share_ns = 0;
}

uint32_t cpu_millicores(const struct cluster_node *n)
{
	return n->task != NULL ? n->task->budget->millicores / n->task->budget->hosts : UINT32_MAX;
}

void cpu_fini(struct cluster *c)
{
	for (uint32_t i = 0; i < c->count; i++)
		free(c->nodes[i].task);
	while (c->budgets != NULL) {
		struct cpu_budget *b = c->budgets;

		c->budgets = b->next;
		free(b);
	}
}
