/* SPDX-License-Identifier: ISC */
#include "api/state/metrics.h"
#include "base/bytes.h"
#include "base/checked_tags.h"
#include "base/histogram.h"
#include "base/text.h"
#include "directory/grade.h"
#include "directory/meta.h"
#include "directory/signers.h"
#include "codec/when.h"
#include "api/state/crashes.h"
#include "api/state/members.h"
#include "api/state/metrics_format.h"
#include "api/state/problems.h"
#include "api/state/proxies.h"

#include <string.h>

/* One value each. Columns: name without "kith_", meaning, where it comes from. */
#define METRICS(X) \
	X(members_quarantined, "members in quarantine", m->state.view.quarantined) \
	X(members_offline, "failed members that announced a stop, a shutdown or sleep", \
	  m->state.announced) \
	X(members_asleep, "offline members that declared sleep", m->state.absent[KITH_ABSENCE_ASLEEP]) \
	X(members_replaced, "crashed members whose name a newer member has taken", \
	  m->state.view.failed - m->state.absent[KITH_ABSENCE_FAILED] - m->state.announced) \
	X(members_not_restarted, "offline members that announced a restart, not a shutdown", \
	  m->state.announced_restarts) \
	X(members_name_conflicts, "live members whose name another member holds", \
	  kith_directory_displaced(m->s->host.directory, NULL)) \
	X(members_max, "capacity of the member table", m->state.view.max_members) \
	X(isolated, "1 while more than a third of the members failed recently: this host may be cut off", \
	  m->state.is_isolated) \
	X(joined, "1 once this host has synchronised with the cluster", m->state.view.joined) \
	X(ready, "1 once this host knows enough to answer for the cluster", \
	  kith_is_ready(m->s->host.directory)) \
	X(view_digest, "digest of all members and services; equal on hosts with the same view", \
	  view_digest(m)) \
	X(answered_timestamp_seconds, "when another member last answered", unix_s(m, m->state.view.answered)) \
	X(synced_timestamp_seconds, "when a synchronisation last completed", unix_s(m, m->state.view.synced)) \
	X(certificate_expiry_timestamp_seconds, "when the certificate of this host expires", \
	  m->state.self.certificate_not_after) \
	X(joined_by_ticket, "1 if a ticket or a pool signed the certificate of this host", \
	  kith_signer_is_known_ticket(m->s->host.node, m->state.self.issuer)) \
	X(may_sleep, "1 if node.absence of this host is sleep", kith_member_may_sleep(&m->state.self)) \
	X(renewals_overdue, "live members that have not stored a renewal, or that have only a " \
	  "quarter of their lifetime left in a cluster that has or had a renewer", \
	  m->state.expiries.overdue) \
	X(members_expired, "running members dropped in the last hour for an expired certificate", \
	  m->state.expiries.dropped) \
	X(service_records_queued, "changes of local services that wait for the rate limit", \
	  kith_node_services_queued(m->s->host.node, NULL)) \
	X(drained, "1 while this host is drained: answers omit its services", is_drained(m))

/* Of a service the first that holds is told: its host does not take part, it is in maintenance or
 * critical, answers omit it as doubtful, or its health. */
#define SERVICE_STATES(X) \
	X(ABSENT, "absent") \
	X(DRAINED, "drained") \
	X(CRITICAL, "critical") \
	X(DOUBTFUL, "doubtful") \
	X(WARNING, "warning") \
	X(PASSING, "passing")

#define UNKNOWN UINT64_MAX /* a value that is left out */

enum { NAME_ROOM = 128 };

/* --- counters -------------------------------------------------------------------------------- */

/* Prometheus wants seconds, whatever the counter has: how many digits are behind the point. */
static unsigned name_metric(struct kith_text *t, const struct kith_rpc_counter *c)
{
	static const struct {
		const char *end;
		unsigned digits;
	} units[] = {{"_us", 6}, {"_ms", 3}, {"_s", 0}};

	if (strcmp(c->group, "process") != 0)
		kith_text_str(t, "kith_");
	if (strcmp(c->group, "node") != 0) {
		kith_text_str(t, c->group);
		kith_text_str(t, "_");
	}
	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
		if (!ends_in(c->name, units[i].end))
			continue;
		kith_text_mem(t, c->name, strlen(c->name) - strlen(units[i].end));
		kith_text_str(t, "_seconds");
		return units[i].digits;
	}
	kith_text_str(t, c->name);
	return 0;
}

static void counter(struct scrape *m, const struct kith_rpc_counter *c)
{
	char name[NAME_ROOM];
	struct kith_text t;
	unsigned digits;

	kith_text_init(&t, name, sizeof(name));
	digits = name_metric(&t, c);
	head(m, name, c->is_now ? "gauge" : "counter", c->help);
	put(m, name);
	put(m, c->is_now ? " " : "_total ");
	put_number(m, c->value, digits);
	put(m, "\n");
}

static void drop(struct scrape *m, const char *reason, uint64_t value)
{
	sample(m, "kith_drops_total", &(struct label){"reason", kith_bytes_of(reason)}, 1, value);
}

static void tallies(struct scrape *m)
{
	static const struct {
		const char *name, *sample, *type, *label, *help;
	} kinds[] = {
		[KITH_TALLY_ROUNDS] = {"kith_rounds_by_cause", "kith_rounds_by_cause_total", "counter",
				       "cause", "probe rounds started, by cause; "
				       "src/core/detector/README.md lists the causes"},
		[KITH_TALLY_BYTES] = {"kith_budget_spent_bytes", "kith_budget_spent_bytes_total", "counter",
				      "account",
				      "bytes sent, with IP headers, by account of the budget: "
				      "probe, relay, data, or vital for those that never wait"},
		[KITH_TALLY_DEFERRED] = {"kith_budget_deferred", "kith_budget_deferred_total", "counter",
					 "account", "times that the budget held something back, by account"},
		[KITH_TALLY_BUDGET] = {"kith_budget_bytes_per_second", "kith_budget_bytes_per_second",
				       "gauge", "zone",
				       "the rate that may be sent to each zone now, from "
				       "3,500 to 2,096,000; a low rate means late or lost answers"},
		[KITH_TALLY_LIMITED] = {"kith_protocol_limited", "kith_protocol_limited_total", "counter",
					"limit",
					"times that a limit of the protocol refused something, "
					"which only explains a delay; the limits concern one "
					"member's traffic (member_rate), stall reports "
					"(stall_rate, stall_relays), hints to probe (hints), "
					"synchronisations (syncs, read_ahead), gossip (tree, "
					"lazy_gossip), news for other zones (crossing), lost "
					"addresses (lost), and events and queries (event_rate, "
					"sender)"},
	};
	struct kith_tally t;
	int kind = -1;

	for (uint32_t cursor = 0; kith_node_tallies(m->s->host.node, &cursor, &t); kind = (int)t.kind) {
		if ((int)t.kind != kind)
			head(m, kinds[t.kind].name, kinds[t.kind].type, kinds[t.kind].help);
		sample(m, kinds[t.kind].sample,
		       &(struct label){kinds[t.kind].label, kith_bytes_of(t.label)}, 1, t.value);
	}
}

static void counters(struct scrape *m)
{
	const struct kith_rpc_host *host = &m->s->host;
	struct kith_rpc_counter c;
	struct kith_stats stats;

	kith_node_stats(host->node, &stats);
#define TOTAL(name, help) counter(m, &(struct kith_rpc_counter){"node", #name, stats.name, help, false});
#define NOW(name, help) counter(m, &(struct kith_rpc_counter){"node", #name, stats.name, help, true});
	KITH_STATS_BY_KIND(TOTAL, NOW)
#undef TOTAL
#undef NOW
#define X(name, help) " " #name ": " help "."
	head(m, "kith_drops", "counter", "packets and records dropped, by reason." KITH_DROPS(X));
#undef X
#define X(name, help) drop(m, #name, stats.drops.name);
	KITH_DROPS(X)
#undef X
	tallies(m);
#define TOTAL(name, help) \
	counter(m, &(struct kith_rpc_counter){"rpc", #name, m->s->counters.name, help, false});
#define NOW(name, help) \
	counter(m, &(struct kith_rpc_counter){"rpc", #name, m->s->counters.name, help, true});
	KITH_RPC_COUNTERS_BY_KIND(TOTAL, NOW)
#undef TOTAL
#undef NOW
	for (size_t i = 0; host->counter != NULL && host->counter(host->ctx, i, &c); i++)
		counter(m, &c);
}

/* Each bucket counts what is in those below it, too. */
static void histogram(struct scrape *m, const struct kith_rpc_histogram *h)
{
	char name[NAME_ROOM];
	struct kith_text t;
	uint64_t count = 0;

	kith_text_init(&t, name, sizeof(name));
	kith_text_str(&t, "kith_");
	kith_text_str(&t, h->name);
	head(m, name, "histogram", h->help);
	for (size_t i = 0; i <= KITH_HISTOGRAM_BOUNDS; i++) {
		count += h->times.counts[i];
		put(m, name);
		put(m, "_bucket{le=\"");
		if (i < KITH_HISTOGRAM_BOUNDS)
			put_number(m, (uint64_t)kith_histogram_bounds[i], 6);
		else
			put(m, "+Inf");
		put(m, "\"} ");
		put_number(m, count, 0);
		put(m, "\n");
	}
	put(m, name);
	put(m, "_sum ");
	put_number(m, h->times.sum_us, 6);
	put(m, "\n");
	kith_text_str(&t, "_count");
	sample(m, name, NULL, 0, count);
}

static void histograms(struct scrape *m)
{
	const struct kith_rpc_host *host = &m->s->host;
	struct kith_rpc_histogram h;

	for (size_t i = 0; host->histogram != NULL && host->histogram(host->ctx, i, &h); i++)
		histogram(m, &h);
}

/* --- what is no counter ---------------------------------------------------------------------- */

static uint64_t unix_s(const struct scrape *m, kith_us then)
{
	int64_t unix_ms = kith_when_of(then, m->t.now, m->t.unix_ms);

	return then == KITH_NEVER || unix_ms < 0 ? UNKNOWN : (uint64_t)unix_ms / 1000;
}

/* Six bytes: a double, which Prometheus has, holds no more digits. */
static uint64_t view_digest(const struct scrape *m)
{
	uint64_t v = 0;

	for (size_t i = 0; i < 6; i++)
		v = v << 8 | m->state.view.root[i];
	return v;
}

static bool is_drained(const struct scrape *m)
{
	return m->s->host.offers != NULL && kith_offers_is_drained(m->s->host.offers);
}

static void single(struct scrape *m, const char *name, const char *help, uint64_t value)
{
	if (value == UNKNOWN)
		return;
	head(m, name, "gauge", help);
	sample(m, name, NULL, 0, value);
}

static void build_info(struct scrape *m, const char *name)
{
	const struct label labels[] = {{"version", kith_bytes_of(m->s->host.version)},
				       {"libkith", kith_bytes_of(kith_version())}};

	sample(m, name, labels, 2, 1);
}

static void node_info(struct scrape *m, const char *name)
{
	const struct label labels[] = {{"node", kith_bytes_of(m->state.self.name)},
				       {"zone", kith_bytes_of(m->state.self.zone)},
				       {"cluster", kith_bytes_of(m->s->host.cluster)}};

	sample(m, name, labels, 3, 1);
}

static void of_problem(struct scrape *m, const char *name, enum kith_problem_id id, const char *severity,
		       uint32_t count)
{
	const struct label labels[] = {{"code", kith_bytes_of(kith_problem_code(id))},
				       {"severity", kith_bytes_of(severity)}};

	if (count > 0)
		sample(m, name, labels, 2, count);
}

static void problems(struct scrape *m, const char *name)
{
	struct kith_problem_counts counts = {0};

	kith_problems(&m->state, kith_problem_count, &counts);
	for (enum kith_problem_id id = 0; id < KITH_PROBLEM_COUNT; id++) {
		of_problem(m, name, id, "fault", counts.faults[id]);
		of_problem(m, name, id, "note", counts.notes[id]);
	}
}

static void of_state(struct scrape *m, const char *name, const char *state, uint64_t value)
{
	sample(m, name, &(struct label){"state", kith_bytes_of(state)}, 1, value);
}

static void members(struct scrape *m, const char *name)
{
#define X(upper, lower, help) of_state(m, name, #lower, m->state.view.lower);
	KITH_STATUSES(X)
#undef X
}

static void members_absent(struct scrape *m, const char *name)
{
	for (enum kith_absence a = KITH_ABSENCE_FAILED; a < KITH_ABSENCE_ASLEEP; a++)
		sample(m, name, &(struct label){"reason", kith_bytes_of(kith_absence_word(a))}, 1,
		       m->state.absent[a] +
			       (a == KITH_ABSENCE_OFFLINE ? m->state.absent[KITH_ABSENCE_ASLEEP] : 0));
}

const char *kith_metrics_service_state(const struct kith_offer *o)
{
	static const char *const words[] = {
#define X(upper, word) [KITH_OFFER_##upper] = word,
		SERVICE_STATES(X)
#undef X
	};

	return words[kith_offer_state(o)];
}

static void services(struct scrape *m, const char *name)
{
	struct kith_directory *d = m->s->host.directory;

	if (kith_directory_update(d) != 0)
		return;
#define X(upper, word) of_state(m, name, word, d->states[KITH_OFFER_##upper]);
	SERVICE_STATES(X)
#undef X
}

static void branch_instances_of(struct scrape *m, const char *name, const struct kith_offer_range *range)
{
	enum { DRAINED = KITH_SERVICE_HEALTH_COUNT, STATES };
	uint32_t counts[STATES] = {0};

	for (uint32_t i = 0; i < range->count; i++) {
		const struct kith_offer *o = kith_range_offer(range, i);

		if (kith_offer_has_remote_fault(o) && !kith_member_may_sleep(o->member))
			counts[o->service.maintenance ? DRAINED : (int)o->service.health]++;
	}
	for (int state = 0; state < STATES; state++) {
		const char *word = state == DRAINED
					   ? "drained"
					   : kith_service_health_name((enum kith_service_health)state);
		const struct label labels[] = {{"service", kith_range_offer(range, 0)->service.name},
					       {"state", kith_bytes_of(word)}};

		if (counts[state] > 0)
			sample(m, name, labels, 2, counts[state]);
	}
}

static void branch_instances(struct scrape *m, const char *name)
{
	if (!m->s->host.directory->is_hub)
		return;
	for (struct kith_offer_range range = {0}; kith_directory_next_name(m->s->host.directory, &range);)
		branch_instances_of(m, name, &range);
}

static void branch_crash(void *m, const char *service, uint32_t hosts)
{
	sample(m, "kith_branch_crashes", &(struct label){"service", kith_bytes_of(service)}, 1, hosts);
}

static void branch_crashes(struct scrape *m, const char *)
{
	if (m->s->host.directory->is_hub)
		kith_crashes_count(m->s, branch_crash, m);
}

static void proxy_gauge(struct scrape *m, const char *name, bool is_open)
{
	const struct kith_proxy_row *row;

	for (uint32_t at = 0; (row = kith_proxies_next(m->s, &at)) != NULL;)
		sample(m, name, &(struct label){"mapping", kith_bytes_of(row->mapping)}, 1,
		       is_open ? row->open : row->avoided);
}

static void proxy_open_connections(struct scrape *m, const char *name)
{
	proxy_gauge(m, name, true);
}

static void proxy_avoided_addresses(struct scrape *m, const char *name)
{
	proxy_gauge(m, name, false);
}

static void proxy_connections(struct scrape *m)
{
	const struct kith_proxy_row *row;

	head(m, "kith_proxy_connections", "counter", "clients and tries of each mapping of the proxy");
	for (uint32_t at = 0; (row = kith_proxies_next(m->s, &at)) != NULL;) {
#define X(upper, word, help) \
	sample(m, "kith_proxy_connections_total", \
	       (struct label[]){{"mapping", kith_bytes_of(row->mapping)}, {"result", kith_bytes_of(word)}}, \
	       2, row->counted[KITH_PROXY_##upper]);
		KITH_PROXY_RESULTS(X)
#undef X
	}
}

static bool has_tag(const struct kith_service *s, struct kith_bytes wanted)
{
	struct kith_bytes tag;

	for (size_t at = 0; kith_text_next(s->tags, &at, &tag);)
		if (kith_bytes_equal(tag, wanted))
			return true;
	return false;
}

/* Walks the published records of the local services: *at = 0 to start. */
static bool next_local(const struct scrape *m, uint32_t *at, struct kith_service *s)
{
	const struct kith_rpc_host *host = &m->s->host;
	const struct kith_definition *d;

	while (host->offers != NULL && (d = kith_offers_at(host->offers, (*at)++)) != NULL)
		if (kith_node_service(host->node, &m->state.self.mid, kith_bytes_of(d->id), s) == 0)
			return true;
	return false;
}

static void service_tagged(struct scrape *m, const char *name)
{
	struct kith_service s;

	for (uint32_t i = 0; next_local(m, &i, &s);) {
		const struct kith_bytes checked = kith_meta_get(s.meta, KITH_META_CHECKED_TAGS);
		struct label labels[] = {{"service", s.name}, {"id", s.id}, {"tag", {NULL, 0}}};

		for (size_t at = 0; kith_checked_tag_next(checked, &at, &labels[2].value);)
			sample(m, name, labels, 3, has_tag(&s, labels[2].value));
	}
}

static void service_up(struct scrape *m, const char *name)
{
	struct kith_service s;

	for (uint32_t i = 0; next_local(m, &i, &s);) {
		const struct kith_offer own = {.service = s};
		const struct kith_offer *listed = kith_routing_listed(m->s->host.directory, &s);

		sample(m, name, (const struct label[]){{"service", s.name}, {"id", s.id}}, 2,
		       kith_offer_state(listed != NULL ? listed : &own) <= KITH_OFFER_WARNING);
	}
}

static void next_expiry_timestamp_seconds(struct scrape *m, const char *name)
{
	for (enum kith_expiry_kind kind = 0; kind < KITH_EXPIRY_KINDS; kind++) {
		const char *word = kith_expiry_kind_name(kind);

		if (m->state.expiries.next[kind].unix_s != 0)
			sample(m, name, &(struct label){"kind", {(const uint8_t *)word, strlen(word)}}, 1,
			       m->state.expiries.next[kind].unix_s);
	}
}

static void expiry_near(struct scrape *m, const char *name)
{
	for (enum kith_expiry_kind kind = 0; kind < KITH_EXPIRY_KINDS; kind++)
		sample(m, name, &(struct label){"kind", kith_bytes_of(kith_expiry_kind_name(kind))}, 1,
		       m->state.expiries.near[kind].unix_s != 0);
}

static void breakers_open(struct scrape *m, const char *name)
{
	const struct kith_breakers *t = &m->s->host.directory->routing.breakers;

	for (uint32_t i = 0; i < t->count;) {
		const struct label service = {"service", kith_bytes_of(t->all[i]->name)};
		uint64_t open = 0;

		for (; i < t->count &&
		       kith_fold_compare(kith_bytes_of(t->all[i]->name), service.value) == 0; i++)
			open += t->all[i]->state == KITH_BREAKER_OPEN;
		sample(m, name, &service, 1, open);
	}
}

const char *kith_metrics_type(enum kith_metrics_form form)
{
	return form == KITH_METRICS_OPEN ? "application/openmetrics-text; version=1.0.0; charset=utf-8"
					 : "text/plain; version=0.0.4; charset=utf-8";
}

void kith_metrics_write(struct kith_app *s, struct kith_rpc_time t, enum kith_metrics_form form,
			struct kith_buf *out)
{
	struct scrape scrape = {.s = s, .t = t, .form = form, .out = out}, *m = &scrape;

	s->t = t;
	kith_condition_look(&m->state, s);
#define X(name, help) \
	head(m, "kith_" #name, "gauge", help); \
	name(m, "kith_" #name);
	KITH_METRICS_LABELLED(X)
#undef X
#define X(name, help, value) single(m, "kith_" #name, help, value);
	METRICS(X)
#undef X
	counters(m);
	proxy_connections(m);
	histograms(m);
	if (form == KITH_METRICS_OPEN)
		put(m, "# EOF\n");
}
