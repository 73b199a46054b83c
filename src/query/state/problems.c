/* SPDX-License-Identifier: ISC */
#include "query/state/problems.h"
#include "base/addr.h"
#include "base/lifetime.h"
#include "base/text.h"
#include "base/time.h"
#include "query/codec/apart.h"
#include "query/codec/limits.h"
#include "query/state/diagnosis.h"
#include "query/state/members.h"

#include <string.h>

enum {
	DAY_S = 86400,
	SHORT_LIFE_PART = 4,        /* an expiry is no problem before this part of the lifetime is left */
	HANGUPS = 2,     /* in a row: one may be a peer that was stopping */
	DEAF_S = 15      /* without a datagram */
};

static int64_t left_s(const struct kith_condition *s, const struct kith_member *m)
{
	return (int64_t)m->certificate_not_after - s->app->t.unix_ms / 1000;
}

int64_t kith_certificate_left_s(const struct kith_condition *s)
{
	return left_s(s, &s->self);
}

/* Of one that is made for a week, as by a ticket, the end is no problem while most of that is left. */
static bool ends_within(const struct kith_condition *s, const struct kith_member *m, int64_t days)
{
	const int64_t left = left_s(s, m);
	struct kith_certificate c;

	if (left < 0 || left >= days * DAY_S ||
	    kith_certificate_read(m->certificate.p, m->certificate.len, &c) != 0)
		return left < days * DAY_S;
	return left < kith_lifetime_s(c.serial, c.not_after, s->app->t.unix_ms / 1000) / SHORT_LIFE_PART;
}

static bool is_absence_expected(const struct kith_app *app, const struct kith_member *m)
{
	return m->status == KITH_STATUS_FAILED &&
	       (kith_member_is_offline(app, m) ||
		kith_directory_has_successor(app->host.directory, &m->mid));
}

void kith_condition_look(struct kith_condition *s, struct kith_app *app)
{
	const struct kith_node *node = app->host.node;
	struct kith_member m;
	struct kith_seed seed;
	uint32_t cursor = 0;

	*s = (struct kith_condition){.app = app};
	/* Without memory it is the former one. */
	(void)!kith_directory_follow(app->host.directory, app->t.now);
	kith_node_view(node, &s->view);
	kith_node_self(node, &s->self);
	kith_node_stats(node, &s->stats);
	kith_node_feedback(node, &s->feedback);
	kith_expiries_read(app, app->t, &s->expiries);
	s->others = s->view.alive + s->view.restarting + s->view.suspect + s->view.failed;
	if (s->others > 0 && s->self.status != KITH_STATUS_LEFT)
		s->others--;
	while (kith_node_seeds(node, &cursor, &seed)) {
		s->seeds++;
		s->is_seed_open |= !seed.tried;
	}
	s->heard = KITH_NEVER;
	for (cursor = 0; kith_node_members(node, &cursor, &m);) {
		if (!m.self && m.heard != KITH_NEVER &&
		    (s->heard == KITH_NEVER || m.heard > s->heard))
			s->heard = m.heard;
		s->offline += is_absence_expected(app, &m);
		s->ending += !m.self && m.status != KITH_STATUS_LEFT &&
			     ends_within(s, &m, CERTIFICATE_NOTE_DAYS);
	}
}

/* --- one by one ------------------------------------------------------------------------------ */

static void absent_members(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	const uint32_t most = s->view.failed - s->offline + s->view.quarantined;
	uint32_t cursor = 0, told = 0;
	struct kith_member m;

	while (told < most && kith_node_members(s->app->host.node, &cursor, &m)) {
		char hint[KITH_NAME_MAX + 16];
		struct kith_text t;

		if (!m.quarantined &&
		    (m.status != KITH_STATUS_FAILED || is_absence_expected(s->app, &m)))
			continue;
		if (++told > KITH_PROBLEMS_MEMBERS) {
			fn(s, &(struct kith_problem){.code = "members_failed", .message = "more members failed",
						.hint = "kith members state=failed",
						.since = KITH_NEVER}, ctx);
			return;
		}
		kith_text_init(&t, hint, sizeof(hint));
		kith_text_str(&t, "kith why ");
		kith_text_member(&t, s->app->host.node, &m);
		fn(s, &(struct kith_problem){.code = m.quarantined ? "member_quarantined" : "member_failed",
					.member = m.name,
					.message = m.quarantined ? "the member is quarantined for flapping"
								  : "the member failed",
					.hint = hint, .since = m.quarantined ? KITH_NEVER : m.since}, ctx);
	}
}

/* A note, because somebody stopped or replaced the member on purpose. */
static void offline_members(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	struct kith_problem p = {.is_note = true};
	char message[160], hint[KITH_HINT_TEXT];
	struct kith_member m;
	struct kith_text t;

	for (uint32_t cursor = 0, shown = 0; shown < s->offline && shown < KITH_PROBLEMS_MEMBERS &&
					     kith_node_members(s->app->host.node, &cursor, &m);) {
		const struct kith_diagnosis *d;
		const bool is_offline = kith_member_is_offline(s->app, &m);

		if (!is_absence_expected(s->app, &m))
			continue;
		shown++;
		d = kith_diagnose(s->app, &m);
		p.code = is_offline ? "member_offline" : "member_replaced";
		p.member = m.name;
		kith_text_init(&t, message, sizeof(message));
		kith_text_str(&t, is_offline ? d->text : "a newer member has taken its name");
		kith_text_str(&t, "; it was declared failed"); /* the age follows */
		p.message = message;
		p.hint = kith_diagnosis_hint(s->app->host.node, &m, d, hint);
		p.since = m.since;
		fn(s, &p, ctx);
	}
	if (s->offline > KITH_PROBLEMS_MEMBERS)
		fn(s, &(struct kith_problem){.code = "member_offline",
					     .message = "more members announced a stop, or were replaced",
					     .hint = "kith members state=failed", .since = KITH_NEVER,
					     .is_note = true}, ctx);
}

static bool is_seed_failed(const struct kith_condition *s, const struct kith_seed *seed)
{
	if (!seed->tried)
		return false;
	switch (seed->result) {
	case KITH_SEED_JOINED:
	case KITH_SEED_BUSY:
	case KITH_SEED_SELF:
		return false;
	case KITH_SEED_EXPIRED:
	case KITH_SEED_FULL: /* it is up, and one of the two does not list the other */
		return true;
	default: /* we are in: that one of several seeds is down is no problem of ours */
		return s->others == 0;
	}
}

static void failed_seeds(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	static const struct {
		const char *text, *hint;
	} results[] = {
#define X(upper, word, text, hint) [KITH_CALL_SEED_##upper] = {text, hint},
		KITH_CALL_SEEDS(X)
#undef X
	};
	char addr[KITH_ADDR_TEXT_MAX], message[200];
	struct kith_seed seed;
	uint32_t cursor = 0;
	struct kith_text t;

	while (kith_node_seeds(s->app->host.node, &cursor, &seed)) {
		if (!is_seed_failed(s, &seed))
			continue;
		kith_text_init(&t, message, sizeof(message));
		kith_text_str(&t, "seed ");
		kith_text_str(&t, kith_addr_print(&seed.addr, addr, sizeof(addr)));
		kith_text_str(&t, ": ");
		kith_text_str(&t, results[seed.result].text);
		fn(s, &(struct kith_problem){.code = "seed_failed", .message = message,
					.hint = results[seed.result].hint,
					.since = KITH_NEVER}, ctx);
	}
}

static bool hears_members(const struct kith_condition *s)
{
	return s->heard != KITH_NEVER && kith_us_elapsed(s->heard, s->app->t.now) <= DEAF_S * KITH_SECOND;
}

/* It is only a note while datagrams arrive: a host may connect from one address and listen at another. */
static void wrong_address(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	char seen[KITH_ADDR_TEXT_MAX], own[KITH_ADDR_TEXT_MAX], message[200], hint[240];
	struct kith_text t;

	if (s->feedback.seen_at.family == 0)
		return;
	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, "peers see this host at ");
	kith_text_str(&t, kith_addr_print(&s->feedback.seen_at, seen, sizeof(seen)));
	kith_text_str(&t, ", but it advertises ");
	kith_text_str(&t, kith_addr_print(&s->self.addrs[0], own, sizeof(own)));
	kith_text_init(&t, hint, sizeof(hint));
	kith_text_str(&t, "behind NAT, set network.advertise = ");
	kith_text_str(&t, seen);
	kith_text_str(&t, " (with the mapped port, if it differs) and restart kithd");
	fn(s, &(struct kith_problem){.code = "address_differs", .message = message, .hint = hint,
				.since = KITH_NEVER, .is_note = hears_members(s)}, ctx);
}

/* A host that knows no member has the same cause in its seed_failed problem. */
static void refused_key(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	if (s->feedback.hangups >= HANGUPS && s->others > 0 && !hears_members(s))
		fn(s, &(struct kith_problem){.code = "key_refused",
					.message = "peers hang up at once: this host's cluster key is probably outdated",
					.hint = "install the current key: kith key add FILE, then kith key add --first FILE",
					.since = KITH_NEVER}, ctx);
}

static void own_quarantine(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	char message[KITH_NAME_MAX + 120], hint[120];
	struct kith_member by;
	struct kith_text t;

	if (!s->feedback.quarantined ||
	    kith_node_member(s->app->host.node, &s->feedback.quarantined_by, &by) != 0)
		return;
	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, "this host is quarantined at ");
	kith_text_str(&t, by.name);
	kith_text_str(&t, " after repeated failures; answers there omit its services");
	kith_text_init(&t, hint, sizeof(hint));
	kith_text_str(&t, "wait up to 30 minutes, or run on each other host: kith release ");
	kith_text_hex(&t, s->self.mid.b, sizeof(s->self.mid.b));
	fn(s, &(struct kith_problem){.code = "self_quarantined", .message = message, .hint = hint,
				.since = KITH_NEVER}, ctx);
}

/* Told before what may come of it: an expired certificate, hosts that are not found. */
static void wrong_clock(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	const bool is_one_of_two = s->view.clock_others == 1;
	char apart[KITH_APART_TEXT], message[200];
	struct kith_text t;

	if (!s->view.clock_differs)
		return;
	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, "this host's clock is ");
	kith_text_str(&t, kith_apart_text(s->view.clock_ahead_s, s->view.clock_others, apart));
	kith_text_str(&t, is_one_of_two ? ": one of the two is wrong" : "");
	fn(s, &(struct kith_problem){.code = "clock_differs", .message = message,
				.hint = is_one_of_two ? "compare the clocks of both hosts: timedatectl"
						      : "set the clock: chronyc makestep, or timedatectl",
				.since = KITH_NEVER}, ctx);
}

static void full_table(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	const struct kith_view *v = &s->view;
	const uint32_t count = v->alive + v->restarting + v->suspect + v->failed + v->left;
	char message[160];
	struct kith_text t;

	if (count < v->max_members)
		return;
	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, "the member table is full: ");
	kith_text_u64(&t, count);
	kith_text_str(&t, " members, limits.max-members = ");
	kith_text_u64(&t, v->max_members);
	kith_text_str(&t, "; new members are refused");
	fn(s, &(struct kith_problem){.code = "table_full", .message = message,
				.hint = "raise limits.max-members on all hosts",
				.since = KITH_NEVER}, ctx);
}

static void ending_certificate(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	const int64_t own_s = kith_certificate_left_s(s);
	char message[80], hint[KITH_NAME_MAX + 96];
	struct kith_text m, h;

	if (own_s >= CERTIFICATE_NOTE_DAYS * DAY_S)
		return;
	kith_text_init(&m, message, sizeof(message));
	kith_text_str(&m, own_s < 0 ? "this host's certificate has expired"
				     : "this host's certificate expires within ");
	if (own_s >= 0) {
		const uint64_t days = own_s > 0 ? ((uint64_t)own_s + DAY_S - 1) / DAY_S : 1;

		kith_text_u64(&m, days);
		kith_text_str(&m, days == 1 ? " day" : " days");
	}
	kith_text_init(&h, hint, sizeof(hint));
	if (own_s >= 0 && kith_member_is_of_pool(s->app->host.node, &s->self)) {
		kith_text_str(&h, "on a host that renews its pool: kith renew --auto");
	} else if (kith_member_is_of_ticket(s->app->host.node, &s->self)) {
		kith_text_str(&h, "with a new ticket: kith join --ticket FILE");
	} else {
		kith_text_str(&h, "on the host with the authority file: kith renew ");
		kith_text_member(&h, s->app->host.node, &s->self);
		kith_text_str(&h, own_s < 0 ? " --file" : "");
	}
	fn(s, &(struct kith_problem){.code = own_s < 0 ? "certificate_expired" : "certificate_expires",
				.message = message, .hint = hint, .since = KITH_NEVER,
				.is_note = !ends_within(s, &s->self, CERTIFICATE_WARN_DAYS)}, ctx);
}

/* Who looks after the cluster sees it at any host, before each of them tells it of itself. */
static void ending_certificates(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	char message[80];
	struct kith_text t;

	if (s->ending == 0)
		return;
	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, s->ending == 1 ? "the certificate of " : "the certificates of ");
	kith_text_u64(&t, s->ending);
	kith_text_str(&t, s->ending == 1 ? " other host expires within 30 days" : " other hosts expire within 30 days");
	fn(s, &(struct kith_problem){.code = "certificates_end", .message = message,
				.hint = "on the host with the authority file: kith renew --all --within "
					"30; hosts that joined by ticket need a new ticket",
				.since = KITH_NEVER, .is_note = true}, ctx);
}

static void expired_members(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	char message[KITH_NAME_MAX + 64], hint[KITH_NAME_MAX + 128];
	struct kith_text t;

	for (uint32_t i = s->app->expired_count, shown = 0; i-- > 0 && shown < KITH_PROBLEMS_MEMBERS;) {
		const struct kith_expired_member *x = &s->app->expired[i];

		if (!x->was_running || kith_expired_by_id(s->app, &x->mid) == NULL)
			continue;
		shown++;
		kith_text_init(&t, message, sizeof(message));
		kith_text_str(&t, x->name);
		kith_text_str(&t, " was dropped: its certificate has expired");
		kith_text_init(&t, hint, sizeof(hint));
		kith_text_str(&t, "kith why ");
		kith_text_str(&t, x->name);
		fn(s,
		   &(struct kith_problem){.code = "member_expired",
					  .member = x->name,
					  .message = message,
					  .hint = hint,
					  .since = x->dropped,
					  .is_note =
						  s->app->t.now - x->dropped >= 3600 * KITH_SECOND},
		   ctx);
	}
}

static void own_problems(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	struct kith_problem p = {.since = KITH_NEVER};

	if (s->view.isolated) {
		p.code = "isolated";
		p.message = "more than a third of the members failed: this host may be cut off";
		p.hint = "kith members state=failed";
		fn(s, &p, ctx);
	}
	if (s->stats.duplicate_identity > 0) {
		p.code = "duplicate_identity";
		p.is_note = !kith_has_rival(s->app->host.node);
		p.message = p.is_note ? "this host's state was restored, or a copy of it has run elsewhere"
				      : "another process runs under this host's identity";
		p.hint = p.is_note ? "if you know of neither, revoke this host: kith revoke NAME"
				   : "stop it, or give this host a new identity: kith admit NAME";
		fn(s, &p, ctx);
	}
}

/* Returns whether the sender has joined or come back since its last dropped packet. */
static bool has_sender_returned(const struct kith_node *node, const struct kith_dropped_last *d)
{
	struct kith_member m;

	for (uint32_t cursor = 0; kith_node_members(node, &cursor, &m);)
		for (uint8_t i = 0; m.status == KITH_STATUS_ALIVE && i < m.addr_count; i++)
			if (m.since > d->last && kith_addr_same_host(&m.addrs[i], &d->addr))
				return true;
	return false;
}

/* Anybody can send such packets, so they are no reason to call this host degraded. */
static void dropped_packets(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	static const struct {
		const char *code, *text, *hint;
	} words[] = {
#define X(upper, code, text, hint) [KITH_DROPPED_##upper] = {code, text, hint},
		KITH_CALL_DROPPED(X)
#undef X
	};
	char addr[KITH_ADDR_TEXT_MAX], message[280];

	for (int i = 0; i < KITH_DROPPED_COUNT; i++) {
		const struct kith_dropped_last *d = &s->app->dropped[i];
		struct kith_member m = {.name = NULL};
		struct kith_text t;

		if (d->addr.family == 0 ||
		    kith_us_elapsed(d->last, s->app->t.now) > KITH_DROPPED_SHOWN_S * KITH_SECOND ||
		    has_sender_returned(s->app->host.node, d))
			continue;
		kith_text_init(&t, message, sizeof(message));
		kith_text_str(&t, "packets from ");
		if (kith_node_member(s->app->host.node, &d->mid, &m) == 0) {
			kith_text_str(&t, m.name);
			kith_text_str(&t, ", ");
		}
		kith_text_str(&t, kith_addr_print(&d->addr, addr, sizeof(addr)));
		kith_text_str(&t, m.name != NULL ? ", " : " ");
		kith_text_str(&t, words[i].text);
		fn(s, &(struct kith_problem){.code = words[i].code, .member = m.name, .message = message,
					.hint = words[i].hint, .since = d->first, .is_note = true},
		   ctx);
	}
}

static void shared_names(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	const struct kith_member *m = NULL;
	const uint32_t count = kith_directory_displaced(s->app->host.directory, &m);
	char message[KITH_NAME_MAX + 80], hint[160];
	struct kith_text t;

	if (count == 0)
		return;
	kith_text_init(&t, message, sizeof(message));
	if (count > 1)
		kith_text_u64(&t, count);
	kith_text_str(&t, count > 1 ? " members have duplicate names, first: " : "two members are called ");
	kith_text_str(&t, m->name);
	kith_text_init(&t, hint, sizeof(hint));
	kith_text_str(&t, "rename or revoke the member that does not hold the name: kith why ");
	kith_text_hex(&t, m->mid.b, sizeof(m->mid.b));
	fn(s, &(struct kith_problem){.code = "names_shared", .message = message, .hint = hint,
				.since = KITH_NEVER}, ctx);
}

/* Somebody did that on purpose, and may have forgotten. */
static void drained_host(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	const struct kith_offers *offers = s->app->host.offers;

	if (offers != NULL && kith_offers_is_drained(offers))
		fn(s, &(struct kith_problem){.code = "host_drained",
					.message = "this host is drained: answers omit its services",
					.hint = "kith undrain", .since = KITH_NEVER, .is_note = true}, ctx);
}

/* A note, because the backlog clears by itself. */
static void service_backlog(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	const uint32_t count = kith_node_services_queued(s->app->host.node, NULL);
	char message[120];
	struct kith_text t;

	if (count == 0)
		return;
	kith_text_init(&t, message, sizeof(message));
	kith_text_u64(&t, count);
	kith_text_str(&t, count == 1 ? " change of a local service is" : " changes of local services are");
	kith_text_str(&t, " not published yet");
	fn(s, &(struct kith_problem){.code = "services_queued", .message = message,
				     .hint = "wait: kithd publishes up to 10 a second, failures and drains first",
				     .since = KITH_NEVER, .is_note = true}, ctx);
}

/* A note, because the service works, only without these fields. */
static void ignored_fields(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	const struct kith_offers *offers = s->app->host.offers;
	char message[512];

	if (offers != NULL && kith_offers_describe_ignored(offers, message, sizeof(message)))
		fn(s, &(struct kith_problem){.code = "fields_ignored", .message = message,
					     .hint = "remove them from the definition; see kith-consul(7)",
					     .since = KITH_NEVER, .is_note = true}, ctx);
}

/* A note, because a service that listens on all interfaces works. */
static void unadvertised_service(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	const struct kith_offers *offers = s->app->host.offers;
	char message[512];

	if (offers != NULL && kith_offers_describe_unadvertised(offers, message, sizeof(message)))
		fn(s, &(struct kith_problem){.code = "address_not_advertised", .message = message,
					     .hint = "if it listens only there, add that to network.advertise",
					     .since = KITH_NEVER, .is_note = true}, ctx);
}

/* A note, because the fault lies with the instance and not with this host or the cluster. */
static void open_breakers(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	const struct kith_breakers *all = &s->app->host.directory->routing.breakers;
	const struct kith_breaker *first = NULL;
	char message[512];
	uint32_t count = 0;
	struct kith_text t;

	for (uint32_t i = 0; i < all->count; i++)
		if (all->all[i]->state == KITH_BREAKER_OPEN && count++ == 0)
			first = all->all[i];
	if (first == NULL)
		return;
	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, "the circuit breaker is open for ");
	kith_text_str(&t, first->name);
	kith_text_str(&t, first->node[0] != '\0' ? " on " : "");
	kith_text_str(&t, first->node);
	if (count > 1) {
		kith_text_str(&t, " and ");
		kith_text_u64(&t, count - 1);
		kith_text_str(&t, " more");
	}
	fn(s,
	   &(struct kith_problem){.code = "breaker_open",
				  .message = message,
				  .hint = "kith services --all",
				  .since = first->since,
				  .is_note = true},
	   ctx);
}

/* A note, because every start passes through it, and a failed seed is a problem of its own. */
static void not_ready(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	const struct kith_readiness *r = &s->app->host.directory->readiness;

	if (!kith_is_ready(r))
		fn(s, &(struct kith_problem){.code = "not_ready", .message = r->cause,
					     .hint = "lookups fail until then: kith wait ready",
					     .since = KITH_NEVER, .is_note = true}, ctx);
}

void kith_problems(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	const struct kith_rpc_host *host = &s->app->host;
	struct kith_rpc_problem p;

	wrong_clock(s, fn, ctx);
	if (kith_certificate_left_s(s) < 0) /* the cause of most that follows */
		ending_certificate(s, fn, ctx);
	wrong_address(s, fn, ctx);
	refused_key(s, fn, ctx);
	own_quarantine(s, fn, ctx);
	own_problems(s, fn, ctx);
	kith_problems_of_network(s, fn, ctx);
	if (kith_certificate_left_s(s) >= 0)
		ending_certificate(s, fn, ctx);
	expired_members(s, fn, ctx);
	ending_certificates(s, fn, ctx);
	kith_problems_of_renewal(s, fn, ctx);
	full_table(s, fn, ctx);
	for (size_t i = 0; host->problem != NULL && host->problem(host->ctx, i, &p); i++)
		fn(s, &(struct kith_problem){.code = p.code, .message = p.text, .hint = p.hint,
					.since = KITH_NEVER, .is_note = p.is_note}, ctx);
	failed_seeds(s, fn, ctx);
	not_ready(s, fn, ctx);
	absent_members(s, fn, ctx);
	offline_members(s, fn, ctx);
	kith_problems_of_services(s, fn, ctx);
	open_breakers(s, fn, ctx);
	shared_names(s, fn, ctx);
	drained_host(s, fn, ctx);
	service_backlog(s, fn, ctx);
	ignored_fields(s, fn, ctx);
	unadvertised_service(s, fn, ctx);
	dropped_packets(s, fn, ctx);
}
