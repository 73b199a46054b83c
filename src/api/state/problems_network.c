/* SPDX-License-Identifier: ISC */
/* The problems that lie between hosts: far clocks, blocked ports, congestion and loss. */
#include "api/state/diagnosis.h"
#include "api/state/problems.h"
#include "api/state/reach.h"
#include "base/addr.h"
#include "base/time.h"
#include "codec/apart.h"
#include "directory/early.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ZONES_PER_WALK = 64 };
enum {
	HEALTH_WARN = 4,	       /* of 8, as in the alert KithUnhealthy */
	RECENT_S = 15,		       /* probes of different members in this time add up */
	STEP_RECENT_S = 60,	       /* clock_differs has taken over by then */
	UDP_MISSES = 3,		       /* fewer may be chance */
	HEARD_S = 2,		       /* a path with an older last packet may be cut instead */
	CONGESTED_BYTES_PER_S = 20000, /* one late answer does not lower the budget this far */
	MESSAGE_MAX = 2 * KITH_NAME_MAX + 200
};

/* The members with one kind of symptom. */
struct affected {
	uint32_t members, count;
	struct kith_member first;
	const char *second_name;
	int64_t clock_ahead_s; /* of the first */
};

/* Returns whether x shows trouble with the member m, and nothing else explains it. */
static bool is_telling(const struct kith_condition *s, const struct kith_symptom *x,
		       const struct kith_member *m)
{
	if (x->kind == KITH_SYMPTOM_NO_TCP)
		return x->count >= KITH_SYMPTOM_CONFIRMED && m->evidence == 0 && !m->indirect &&
		       kith_reach_is_required(s->app->host.node, m);
	if (x->kind == KITH_SYMPTOM_NO_TCP_THERE)
		return kith_reach_is_required(s->app->host.node, &s->self);
	if (x->kind == KITH_SYMPTOM_DUPLICATE)
		return x->count >= KITH_SYMPTOM_CONFIRMED && !m->self;
	if (x->kind != KITH_SYMPTOM_NO_UDP)
		return true;
	/* A member also ignores datagrams if it refuses this host's record. */
	return kith_symptom_count(s->app->host.node, m, KITH_SYMPTOM_CLOCK) == 0 &&
	       (x->count >= UDP_MISSES ||
		kith_us_elapsed(x->last, s->app->t.now) <= RECENT_S * KITH_SECOND);
}

static struct affected find_affected(const struct kith_condition *s, enum kith_symptom_kind kind)
{
	const struct kith_node *node = s->app->host.node;
	struct affected a = {.members = 0};
	struct kith_symptom x;
	struct kith_member m;

	for (uint32_t cursor = 0; kith_node_symptoms(node, &cursor, &x);) {
		if (x.kind != kind || kith_node_member(node, &x.mid, &m) != 0 ||
		    m.status == KITH_STATUS_LEFT || !is_telling(s, &x, &m))
			continue;
		a.count += x.count;
		if (a.members == 1)
			a.second_name = m.name;
		if (a.members++ == 0) {
			a.first = m;
			a.clock_ahead_s = x.clock_ahead_s;
		}
	}
	return a;
}

/* "db-1 and db-2", or "db-1 and 2 more" */
static const char *names_of(const struct affected *a, char out[MESSAGE_MAX])
{
	if (a->members == 1)
		return a->first.name;
	if (a->members == 2)
		snprintf(out, MESSAGE_MAX, "%s and %s", a->first.name, a->second_name);
	else
		snprintf(out, MESSAGE_MAX, "%s and %u more", a->first.name, a->members - 1);
	return out;
}

/* "from db-1 to port 7946 of this host" */
static void add_path(struct kith_text *t, const char *from, const struct kith_member *to)
{
	kith_text_str(t, "from ");
	kith_text_str(t, from);
	kith_text_str(t, " to port ");
	kith_text_u64(t, to->addrs[0].port);
	kith_text_str(t, " of ");
	kith_text_str(t, to->self ? "this host" : to->name);
}

static void add_firewall_cure(struct kith_text *t, const struct kith_node *node,
			      enum kith_symptom_kind kind, const struct affected *a)
{
	struct kith_member self;

	kith_node_self(node, &self);
	kith_text_str(t, kind == KITH_SYMPTOM_NO_UDP ? "allow UDP " : "allow TCP ");
	if (kind != KITH_SYMPTOM_NO_TCP_THERE)
		add_path(t, "this host", &a->first);
	kith_text_str(t, kind == KITH_SYMPTOM_NO_UDP ? " and " : "");
	if (kind != KITH_SYMPTOM_NO_TCP)
		add_path(t, a->first.name, &self);
	kith_text_str(t, ", in every firewall on the way");
	kith_text_str(t, a->members > 1 ? "; likewise for the other members" : "");
	/* A spare port leaves such a flow, unless a firewall checks source ports. */
	if (kind == KITH_SYMPTOM_NO_UDP && kith_node_mesh(node) == KITH_MESH_FULL) {
		kith_text_str(t, "; if an address behind NAT has changed, run on the NAT's host: "
				 "conntrack -D -p udp --dport ");
		kith_text_u64(t, a->first.addrs[0].port);
	}
}

/* Returns whether a recent step of the local clock made most of a member's offset. */
static bool is_own_step(const struct kith_app *app, int64_t member_ahead_s)
{
	return llabs(member_ahead_s + app->clock_step_s) < llabs(member_ahead_s) / 2 &&
	       kith_us_elapsed(app->clock_stepped, app->t.now) <= STEP_RECENT_S * KITH_SECOND;
}

/* If the local clock is the one that differs, clock_differs reports that instead. */
static void far_clocks(struct kith_condition *s)
{
	const struct affected a = find_affected(s, KITH_SYMPTOM_CLOCK);
	const bool is_own = is_own_step(s->app, a.clock_ahead_s);
	char apart[KITH_APART_TEXT];
	struct kith_text t;

	if (a.members == 0 || s->view.clock_differs)
		return;
	kith_text_init(&t, apart, sizeof(apart));
	kith_text_apart(&t, is_own ? -a.clock_ahead_s : a.clock_ahead_s);
	if (is_own)
		kith_problem(s,
			     KITH_PROBLEM(MEMBER_CLOCK,
					  .hint = "if the jump was wrong, set the clock here: "
						  "chronyc makestep, or timedatectl"),
			     "this host's clock has just jumped, and is %sthe clock of %s, so one "
			     "refuses the other's records",
			     apart, a.first.name);
	else
		kith_problem(s, KITH_PROBLEM(MEMBER_CLOCK),
			     "the clock of %s is %sthis host's, so one refuses the other's records",
			     a.first.name, apart);
}

/* A different source address alone is no problem: a host may connect from one address and listen at
 * another. Returns true if the advertised address is the likely cause of all lost datagrams. */
static bool wrong_address(struct kith_condition *s)
{
	char seen[KITH_ADDR_TEXT_MAX], own[KITH_ADDR_TEXT_MAX], hint[MESSAGE_MAX];
	bool is_reached;

	if (s->feedback.seen_at.family == 0 ||
	    kith_node_mesh(s->app->host.node) == KITH_MESH_PARTIAL ||
	    find_affected(s, KITH_SYMPTOM_NO_UDP).count < UDP_MISSES)
		return false;
	is_reached = kith_hears_members(s);
	kith_addr_print(&s->feedback.seen_at, seen, sizeof(seen));
	kith_addr_print(&s->self.addrs[0], own, sizeof(own));
	if (is_reached || s->app->host.is_address_set)
		snprintf(hint, sizeof(hint),
			 "check that UDP to %s reaches this host from every member", own);
	else
		snprintf(hint, sizeof(hint),
			 "behind NAT, set network.advertise to the address and port that are "
			 "forwarded here (for a container, those of its host), and restart kithd; "
			 "without a forwarded port, " KITH_MESH_CURE);
	kith_problem(s, KITH_PROBLEM(ADDRESS_DIFFERS, .hint = hint, .is_note = is_reached),
		     "peers see this host at %s, but it advertises %s", seen, own);
	return !is_reached;
}

static void unsent_to_seeds(struct kith_condition *s)
{
	const char *error = NULL;
	struct kith_seed seed;

	for (uint32_t cursor = 0; kith_node_seeds(s->app->host.node, &cursor, &seed);) {
		error = kith_seed_send_error(s->app, &seed);
		if (error == NULL)
			return;
	}
	if (error != NULL)
		kith_problem(s, KITH_PROBLEM(SEND_FAILED),
			     "this host cannot send datagrams to any seed: %s", error);
}

/* One member of many is a note, because the route to a dead host may have been withdrawn. */
static void unsent_datagrams(struct kith_condition *s)
{
	char names[MESSAGE_MAX];
	struct affected a = {.members = 0};
	struct kith_member m;
	const bool has_trouble = s->view.suspect + s->view.failed > 0 ||
				 find_affected(s, KITH_SYMPTOM_NO_UDP).members > 0;

	for (uint32_t cursor = 0;
	     has_trouble && kith_node_members(s->app->host.node, &cursor, &m);) {
		if (kith_member_send_error(s->app, &m) == NULL)
			continue;
		if (a.members++ == 0)
			a.first = m;
		a.second_name = m.name;
	}
	if (a.members > 0)
		kith_problem(
			s,
			KITH_PROBLEM(SEND_FAILED, .is_note = a.members == 1 && s->view.alive > 1),
			"this host cannot send datagrams to %s: %s", names_of(&a, names),
			kith_member_send_error(s->app, &a.first));
	else if (!s->view.joined && s->view.alive <= 1)
		unsent_to_seeds(s);
}

/* A cloud host often knows only its private address, and datagrams go to advertised addresses. */
static bool unadvertised_seed(struct kith_condition *s)
{
	char addr[KITH_ADDR_TEXT_MAX], hint[MESSAGE_MAX];
	struct kith_seed seed;

	for (uint32_t cursor = 0; kith_node_seeds(s->app->host.node, &cursor, &seed);) {
		if (!seed.tried || seed.result != KITH_SEED_JOINED ||
		    kith_is_advertised(s->app->host.node, &seed.addr))
			continue;
		kith_addr_print(&seed.addr, addr, sizeof(addr));
		snprintf(hint, sizeof(hint),
			 "on that seed, add %s to cluster.seed and restart kithd; "
			 "if this stays, set network.advertise there",
			 addr);
		kith_problem(
			s, KITH_PROBLEM(SEED_UNADVERTISED, .hint = hint),
			"the seed at %s does not advertise that address, so it cannot be a hub",
			addr);
		return true;
	}
	return false;
}

/* Returns whether it has reported why a host of a partial mesh cannot use its seeds.
 * A member that has never answered by UDP gets no TCP probe, and so no symptom. */
static bool unusable_seeds(struct kith_condition *s)
{
	const struct kith_directory *d = s->app->host.directory;
	const char *hint = "allow UDP to the port of each seed, and the replies; on a seed with "
			   "several addresses, set network.listen";

	if (kith_node_mesh(s->app->host.node) == KITH_MESH_FULL)
		return false;
	if (kith_problem_of_own_seed(s))
		return true;
	if (!kith_early_is_greeting(d) || kith_early_holds(d, s->app->t.now) ||
	    s->view.clock_differs || kith_hears_members(s))
		return kith_node_lacks_hub(d->node) && unadvertised_seed(s);
	if (!unadvertised_seed(s))
		kith_problem(s, KITH_PROBLEM(UDP_BLOCKED, .hint = hint),
			     "syncs over TCP work, but no member answers over UDP: a firewall "
			     "blocks UDP, or the seeds reply from other addresses");
	return true;
}

/* Trouble with one member of many is a note, because the cause is probably at that member. So are
 * the reports of other members, whose own firewalls may be the cause. */
static void blocked_ports(struct kith_condition *s)
{
	static const struct {
		enum kith_symptom_kind kind;
		uint32_t least_count;
		enum kith_problem_id id;
		const char *before, *after;
	} rows[] = {
		{KITH_SYMPTOM_NO_UDP, UDP_MISSES, KITH_PROBLEM_UDP_BLOCKED, "probes of ",
		 " are answered over TCP but not UDP: a firewall blocks UDP"},
		{KITH_SYMPTOM_NO_TCP, 1, KITH_PROBLEM_TCP_BLOCKED, "TCP connections to ",
		 " fail, although UDP works: a firewall blocks TCP"},
		{KITH_SYMPTOM_NO_TCP_THERE, 1, KITH_PROBLEM_TCP_BLOCKED, "TCP connections from ",
		 " fail, although UDP works: a firewall blocks TCP"},
	};
	const bool is_misaddressed = wrong_address(s);
	char names[MESSAGE_MAX], hint[2 * MESSAGE_MAX];
	struct kith_text t;

	/* With a wrong advertised address, address_differs names the cause. */
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct affected a = find_affected(s, rows[i].kind);
		struct kith_problem p = {.id = rows[i].id, .hint = hint};

		if (a.count < rows[i].least_count ||
		    (is_misaddressed && rows[i].kind != KITH_SYMPTOM_NO_TCP))
			continue;
		kith_text_init(&t, hint, sizeof(hint));
		add_firewall_cure(&t, s->app->host.node, rows[i].kind, &a);
		p.is_note = rows[i].kind == KITH_SYMPTOM_NO_TCP_THERE ||
			    (a.members == 1 && s->view.alive > 2 && s->view.joined);
		/* Without datagrams to its only hub, this host is lost to all other sites. */
		if (rows[i].kind == KITH_SYMPTOM_NO_UDP &&
		    kith_reach_is_only_hub(s->app->host.node, &a.first))
			p.is_note = false;
		kith_problem(s, p, "%s%s%s, or many packets are lost", rows[i].before,
			     names_of(&a, names), rows[i].after);
	}
}

/* A member on TCP works. So does its hub, unless other members depend on the hub's UDP. */
static void fallback(struct kith_condition *s)
{
	const struct kith_node *node = s->app->host.node;
	const bool is_hub = kith_node_is_hub(node, NULL);
	uint32_t over_tcp = 0, over_udp = 0, others = 0;
	struct kith_member m;

	for (uint32_t cursor = 0;
	     kith_node_mesh(node) == KITH_MESH_PARTIAL && kith_node_members(node, &cursor, &m);) {
		const enum kith_reach reach = kith_node_reach(node, &m.mid);

		if (m.self || m.status != KITH_STATUS_ALIVE)
			continue;
		if (kith_node_fallback(node, &m.mid) == KITH_FALLBACK_TCP)
			over_tcp++;
		else if (reach == KITH_REACH_DIRECT || reach == KITH_REACH_INBOUND)
			over_udp++;
		else
			others++;
	}
	if (over_tcp > 0 && !(is_hub && over_udp > 0))
		kith_problem(
			s,
			KITH_PROBLEM(UDP_BLOCKED, .is_note = !is_hub || others == 0,
				     .hint = "allow UDP to the port of each hub, and the replies"),
			"no %s answers over UDP, so this host's datagrams go over TCP",
			is_hub ? "member" : "hub");
}

/* A note, because the answers avoid such an instance if they can. */
static void closed_ports(struct kith_condition *s)
{
	const struct kith_directory *d = s->app->host.directory;
	const struct kith_closed_summary c =
		d != NULL ? kith_closed_summarize(d, NULL) : (struct kith_closed_summary){0};
	char hint[MESSAGE_MAX], rest[48] = "", addr[KITH_ADDR_TEXT_MAX];

	if (c.count == 0)
		return;
	if (c.count > 1)
		snprintf(rest, sizeof(rest), "; likewise for %u more port%s", c.count - 1,
			 c.count > 2 ? "s" : "");
	snprintf(hint, sizeof(hint),
		 "check that its server listens at %s, and that every firewall admits this host",
		 kith_addr_print(&c.addr, addr, sizeof(addr)));
	kith_problem(s, KITH_PROBLEM(PORT_CLOSED, .member = c.member->name, .hint = hint),
		     "TCP connections to port %u of %s %s%s", c.addr.port, c.member->name,
		     c.is_refused ? "are refused" : "get no reply", rest);
}

/* A note, because the two hosts report the problem, and replayed packets look the same. */
static void copied_members(struct kith_condition *s)
{
	const struct affected a = find_affected(s, KITH_SYMPTOM_DUPLICATE);
	char names[MESSAGE_MAX];

	if (a.members == 0)
		return;
	kith_problem(s, KITH_PROBLEM(MEMBER_DUPLICATE),
		     "several hosts run under the identity of %s", names_of(&a, names));
}

bool kith_tally_is_congested(const struct kith_tally *t)
{
	return t->kind == KITH_TALLY_BUDGET && t->value < CONGESTED_BYTES_PER_S;
}

/* A note, because kithd adapts its rate and goes on working. A silent zone has another problem. */
static void report_congestion(struct kith_condition *s, const struct kith_tally *budgets,
			      uint32_t count)
{
	bool is_heard[ZONES_PER_WALK] = {false};
	struct kith_member m;

	for (uint32_t cursor = 0; count > 0 && kith_node_members(s->app->host.node, &cursor, &m);) {
		if (m.self || kith_us_elapsed(m.heard, s->app->t.now) > HEARD_S * KITH_SECOND)
			continue;
		for (uint32_t i = 0; i < count; i++)
			is_heard[i] = is_heard[i] || strcmp(m.zone, budgets[i].label) == 0;
	}
	for (uint32_t i = 0; i < count; i++)
		if (is_heard[i])
			kith_problem(s, KITH_PROBLEM(CONGESTION),
				     "answers%s%s are late or lost, so kithd sends only %u kB/s: "
				     "congestion, packet loss or overloaded hosts",
				     *budgets[i].label != '\0' ? " from zone " : "",
				     budgets[i].label, (unsigned)(budgets[i].value / 1000));
}

static void congestion(struct kith_condition *s)
{
	struct kith_tally budgets[ZONES_PER_WALK];
	uint32_t count = 0;

	for (uint32_t cursor = 0; kith_node_tallies(s->app->host.node, &cursor, &budgets[count]);) {
		if (kith_tally_is_congested(&budgets[count]) && ++count == ZONES_PER_WALK) {
			report_congestion(s, budgets, count);
			count = 0;
		}
	}
	report_congestion(s, budgets, count);
}

void kith_problems_of_network(struct kith_condition *s)
{
	if (kith_node_lacks_hub(s->app->host.node))
		kith_problem(
			s, KITH_PROBLEM(NO_HUB),
			"this host reaches no hub, so its view of other sites may be out of date");
	unsent_datagrams(s);
	far_clocks(s);
	copied_members(s);
	/* Peers ignore the datagrams of an outbid process, and of an expired host. */
	if (!kith_has_rival(s->app->host.node) &&
	    !kith_expiry_is_refused(s->app, s->self.certificate_not_after) && !unusable_seeds(s))
		blocked_ports(s);
	fallback(s);
	closed_ports(s);
	if (s->view.health >= HEALTH_WARN)
		kith_problem(s, KITH_PROBLEM(SELF_UNHEALTHY),
			     "this host misses deadlines: it is overloaded, or its network drops "
			     "packets");
	congestion(s);
}
