/* SPDX-License-Identifier: ISC */
#include "host/spare.h"
#include "base/addr.h"
#include "base/search.h"
#include "base/time.h"
#include "host/sockaddr.h"
#include "host/sockets.h"
#include <kith/mesh.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <unistd.h>

enum {
	UNANSWERED_MIN = 3,  /* datagrams before a copy; an ack or gossip gets no answer */
	COPIES_PER_MOVE = 3, /* every third copy leaves without its original */
	TRIAL_AFTER = 4 /* datagrams, so that the gossip port sends a whole series of greetings */
};

static const kith_us copy_gap_us = 2 * KITH_SECOND;	/* to one address */
static const kith_us shared_gap_us = 250 * KITH_MS;	/* to all addresses but those of seeds */
static const kith_us shared_burst_us = 4 * KITH_SECOND; /* 16 copies */
/* Each try renews the dead flow, so the gap must grow beyond the timeout of any NAT. */
static const kith_us return_first_us = KITH_SECOND, return_max_us = 1024 * KITH_SECOND;
/* A try on a flow that loses only the answers draws the peer's datagrams into it. */
static const kith_us return_late_us = 512 * KITH_SECOND;
/* Most addresses that have never answered never will, so their trials become rare. */
static const kith_us trial_first_us = 4 * KITH_SECOND, trial_max_us = 1024 * KITH_SECOND;
/* The flow of a copy can be dead too, as when it arrives before a booting host has its NAT rules. */
static const kith_us fresh_us = 15 * KITH_SECOND;
/* A peer answers to a source for 60 s, and would take a closed port for a dead daemon. */
static const kith_us idle_us = 65 * KITH_SECOND;
static const kith_us tick_gap_us = KITH_SECOND;

struct port {
	int fd;		       /* owned; -1: the slot is vacant */
	struct kith_addr host; /* of the gossip socket that it stands in for */
	kith_us opened_at, sent_at;
};

/* One advertised address of one member. If members share an address, its first flow has the state. */
struct flow {
	struct kith_addr to;
	struct kith_mid mid;
	struct flow_state {
		bool has_path; /* this host has answered; others may be strangers, and get no copies */
		bool was_moved; /* the last datagram from a fresh port had no original */
		uint8_t unanswered, copies;
		struct port *port; /* NULL: the gossip port */
		kith_us answered_at, copy_at, return_at, return_gap_us;
		kith_us trial_at, trial_gap_us;
	} state;
};

/* What a fresh port does with a datagram. */
enum detour { DETOUR_NONE, DETOUR_COPY, DETOUR_MOVE };

struct kith_spare {
	const struct kith_node *node;
	kith_spare_watch_f watch;
	void *ctx;
	struct port ports[KITH_SPARES_MAX];
	struct flow *flows; /* owned; sorted by address */
	size_t flow_count;
	uint64_t changes; /* of the view that the flows come from */
	kith_us tick_at, shared_at;
};

/* --- ports ----------------------------------------------------------------------------------- */

/* ICMP errors stay off: a firewall that rejects only the spare port is no evidence against a peer. */
static int open_socket(struct kith_addr a)
{
	int fd;

	a.port = 0;
	fd = kith_socket_bind(&a, SOCK_DGRAM);
	if (fd < 0)
		return -1;
	if (kith_socket_gossip_options(fd, &a) &&
	    (a.family == 4 ? kith_socket_set(fd, IPPROTO_IP, IP_RECVERR, 0)
			   : kith_socket_set(fd, IPPROTO_IPV6, IPV6_RECVERR, 0)))
		return fd;
	close(fd);
	return -1;
}

static bool open_port(struct kith_spare *s, struct port *p, kith_us now,
		      const struct kith_addr *local)
{
	const int fd = open_socket(*local);

	if (fd < 0)
		return false;
	if (!s->watch(s->ctx, (size_t)(p - s->ports), fd, true)) {
		close(fd);
		return false;
	}
	*p = (struct port){.fd = fd, .host = *local, .opened_at = now, .sent_at = now};
	return true;
}

static void close_port(struct kith_spare *s, struct port *p)
{
	for (size_t i = 0; i < s->flow_count; i++)
		if (s->flows[i].state.port == p)
			s->flows[i].state.port = NULL;
	s->watch(s->ctx, (size_t)(p - s->ports), p->fd, false);
	close(p->fd);
	p->fd = -1;
}

/* Returns the port for copies: a recent one if possible, else the newest, or NULL. */
static struct port *fresh_port(struct kith_spare *s, kith_us now, const struct kith_addr *local)
{
	struct port *newest = NULL, *vacant = NULL;

	for (struct port *p = s->ports; p < s->ports + KITH_SPARES_MAX; p++) {
		if (p->fd < 0)
			vacant = p;
		else if (kith_addr_eq(&p->host, local) &&
			 (newest == NULL || p->opened_at > newest->opened_at))
			newest = p;
	}
	if (newest != NULL && now - newest->opened_at < fresh_us)
		return newest;
	return vacant != NULL && open_port(s, vacant, now, local) ? vacant : newest;
}

static struct port *port_of(struct kith_spare *s, int fd)
{
	for (struct port *p = s->ports; p < s->ports + KITH_SPARES_MAX; p++)
		if (p->fd == fd)
			return p;
	return NULL;
}

/* --- the table of flows ---------------------------------------------------------------------- */

/* Returns the index of the first flow whose address is not below `a`. */
static size_t lower_bound(const struct kith_spare *s, const struct kith_addr *a)
{
	return KITH_LOWER_BOUND(i, s->flow_count, kith_addr_cmp(&s->flows[i].to, a) < 0);
}

static struct flow_state *state_of(const struct kith_spare *s, const struct kith_addr *to)
{
	const size_t i = lower_bound(s, to);

	return i < s->flow_count && kith_addr_eq(&s->flows[i].to, to) ? &s->flows[i].state : NULL;
}

static int compare_flows(const void *a, const void *b)
{
	return kith_addr_cmp(&((const struct flow *)a)->to, &((const struct flow *)b)->to);
}

static struct flow make_flow(const struct kith_spare *s, const struct kith_member *m,
			     const struct kith_addr *to)
{
	const struct flow_state *known = state_of(s, to);
	struct flow f = {.to = *to, .mid = m->mid};

	if (known != NULL)
		f.state = *known;
	f.state.has_path |= kith_node_reach(s->node, &m->mid) == KITH_REACH_DIRECT;
	return f;
}

/* Without memory, the old table serves until the next tick. */
static void follow_members(struct kith_spare *s)
{
	struct kith_member m;
	struct kith_view view;
	struct flow *flows;
	size_t room = 0, count = 0;

	kith_node_view(s->node, &view);
	if (view.changes == s->changes)
		return;
	for (uint32_t cursor = 0; kith_node_members(s->node, &cursor, &m);)
		room += m.addr_count;
	flows = calloc(room + 1, sizeof *flows);
	if (flows == NULL)
		return;
	for (uint32_t cursor = 0; kith_node_members(s->node, &cursor, &m);)
		for (uint8_t i = 0; i < m.addr_count && !m.self; i++)
			flows[count++] = make_flow(s, &m, &m.addrs[i]);
	qsort(flows, count, sizeof *flows, compare_flows);
	for (size_t i = count; i-- > 1;)
		if (kith_addr_eq(&flows[i - 1].to, &flows[i].to))
			flows[i - 1].state.has_path |= flows[i].state.has_path;
	free(s->flows);
	s->flows = flows;
	s->flow_count = count;
	s->changes = view.changes;
}

/* --- sending --------------------------------------------------------------------------------- */

static bool is_seed(const struct kith_spare *s, const struct kith_addr *a)
{
	struct kith_seed seed;

	for (uint32_t cursor = 0; kith_node_seeds(s->node, &cursor, &seed);)
		if (kith_addr_eq(&seed.addr, a))
			return true;
	return false;
}

static bool take_shared_copy(struct kith_spare *s, kith_us now)
{
	const kith_us at = kith_us_max(s->shared_at, now - shared_burst_us) + shared_gap_us;

	if (at > now)
		return false;
	s->shared_at = at;
	return true;
}

/* A trial moves a datagram and adds none, because the address may be a stranger's. */
static enum detour take_trial(struct flow_state *f, kith_us now)
{
	if (f->unanswered < TRIAL_AFTER) {
		f->unanswered++;
		return DETOUR_NONE;
	}
	if (now < f->trial_at)
		return DETOUR_NONE;
	f->unanswered = 0;
	f->trial_gap_us =
		kith_us_min(kith_us_max(2 * f->trial_gap_us, trial_first_us), trial_max_us);
	f->trial_at = now + f->trial_gap_us;
	return DETOUR_MOVE;
}

/* Counts a datagram as unanswered, and decides whether a fresh port sends it. */
static enum detour take_detour(struct kith_spare *s, kith_us now, const struct kith_addr *to,
			       struct flow_state *f)
{
	if (!f->has_path && !is_seed(s, to))
		return take_trial(f, now);
	if (f->unanswered == 0)
		f->copy_at = now + copy_gap_us;
	if (f->unanswered < UNANSWERED_MIN)
		f->unanswered++;
	if (f->unanswered < UNANSWERED_MIN || now < f->copy_at ||
	    !(is_seed(s, to) || take_shared_copy(s, now)))
		return DETOUR_NONE;
	f->copy_at = now + copy_gap_us;
	f->copies = (uint8_t)((f->copies + 1) % COPIES_PER_MOVE);
	return f->copies == 0 ? DETOUR_MOVE : DETOUR_COPY;
}

/* Returns whether the gossip port gets another try. */
static bool take_return(struct flow_state *f, kith_us now)
{
	if (now < f->return_at)
		return false;
	f->return_gap_us = kith_us_min(2 * f->return_gap_us, return_max_us);
	f->return_at = now + f->return_gap_us;
	return true;
}

static void add_port(struct kith_spare_plan *plan, kith_us now, struct port *p)
{
	if (p == NULL || (plan->count > 0 && plan->fds[0] == p->fd))
		return;
	p->sent_at = now;
	plan->fds[plan->count++] = p->fd;
}

struct kith_spare_plan kith_spare_move(struct kith_spare *s, kith_us now,
				       const struct kith_addr *local)
{
	struct kith_spare_plan plan = {0};

	add_port(&plan, now, fresh_port(s, now, local));
	plan.uses_gossip_port = plan.count == 0;
	return plan;
}

struct kith_spare_plan kith_spare_plan(struct kith_spare *s, kith_us now,
				       const struct kith_addr *local, const struct kith_addr *to)
{
	struct kith_spare_plan plan = {.uses_gossip_port = true};
	struct flow_state *f = state_of(s, to);
	enum detour detour;

	if (f == NULL)
		return plan;
	if (f->port != NULL &&
	    (now - f->answered_at >= idle_us || !kith_addr_eq(&f->port->host, local)))
		f->port = NULL;
	detour = take_detour(s, now, to, f);
	if (detour != DETOUR_NONE)
		f->was_moved = detour == DETOUR_MOVE;
	if (detour == DETOUR_MOVE)
		return kith_spare_move(s, now, local);
	plan.uses_gossip_port = f->port == NULL || take_return(f, now) ||
				(detour == DETOUR_COPY && f->return_gap_us < return_late_us);
	add_port(&plan, now, f->port);
	if (detour == DETOUR_COPY)
		add_port(&plan, now, fresh_port(s, now, local));
	return plan;
}

struct kith_spare_plan kith_spare_plan_one_way(struct kith_spare *s, kith_us now,
					       const struct kith_addr *local,
					       const struct kith_addr *to)
{
	const struct flow_state *f = state_of(s, to);
	struct kith_spare_plan plan = {0};

	if (f != NULL && f->port != NULL && kith_addr_eq(&f->port->host, local))
		add_port(&plan, now, f->port);
	plan.uses_gossip_port = plan.count == 0;
	return plan;
}

/* --- receiving ------------------------------------------------------------------------------- */

static bool has_just_sent(const struct kith_spare *s, kith_us now, const struct kith_mid *mid)
{
	struct kith_member m;

	return kith_node_member(s->node, mid, &m) == 0 && m.heard == now;
}

static void note_answer(struct flow_state *f, kith_us now, struct port *port)
{
	if (f->port == NULL) {
		f->return_gap_us = f->was_moved ? return_late_us : return_first_us;
		f->return_at = now + f->return_gap_us;
	}
	f->port = port;
	f->unanswered = f->copies = 0;
	f->answered_at = now;
}

/* The fault of a router kills all flows that begin during it, and earlier trials failed with them. */
static void repeat_trials(struct kith_spare *s)
{
	for (size_t i = 0; i < s->flow_count; i++) {
		struct flow_state *f = &s->flows[i].state;

		if (!f->has_path && f->trial_gap_us > 0) {
			f->unanswered = TRIAL_AFTER;
			f->trial_at = f->trial_gap_us = 0;
		}
	}
}

/* A dead flow makes the member's own NAT give its datagrams another port, so any port shows a path. */
void kith_spare_on_datagram(struct kith_spare *s, kith_us now, int fd, const struct kith_addr *from)
{
	const struct kith_addr host = kith_addr_make(from->family, from->ip, 0);
	struct port *port = port_of(s, fd);

	for (size_t i = lower_bound(s, &host);
	     i < s->flow_count && kith_addr_same_host(&s->flows[i].to, from); i++) {
		const struct flow *flow = &s->flows[i];
		struct flow_state *f = state_of(s, &flow->to);
		const bool is_answer = flow->to.port == from->port;

		if ((f->has_path && !is_answer) || !has_just_sent(s, now, &flow->mid))
			continue;
		f->has_path = true;
		if (!is_answer)
			continue;
		if (port != NULL && port != f->port && is_seed(s, from))
			repeat_trials(s);
		note_answer(f, now, port);
	}
}

/* --- life ------------------------------------------------------------------------------------ */

void kith_spare_tick(struct kith_spare *s, kith_us now)
{
	if (now < s->tick_at)
		return;
	s->tick_at = now + tick_gap_us;
	if (kith_node_mesh(s->node) == KITH_MESH_PARTIAL)
		follow_members(s);
	for (struct port *p = s->ports; p < s->ports + KITH_SPARES_MAX; p++)
		if (p->fd >= 0 && now - p->sent_at >= idle_us)
			close_port(s, p);
}

struct kith_spare *kith_spare_new(const struct kith_node *node, kith_spare_watch_f watch, void *ctx)
{
	struct kith_spare *s = calloc(1, sizeof *s);

	if (s == NULL)
		return NULL;
	*s = (struct kith_spare){.node = node, .watch = watch, .ctx = ctx};
	for (size_t i = 0; i < KITH_SPARES_MAX; i++)
		s->ports[i].fd = -1;
	return s;
}

void kith_spare_free(struct kith_spare **s)
{
	if (*s == NULL)
		return;
	for (size_t i = 0; i < KITH_SPARES_MAX; i++)
		if ((*s)->ports[i].fd >= 0)
			close_port(*s, &(*s)->ports[i]);
	free((*s)->flows);
	free(*s);
	*s = NULL;
}
