/* SPDX-License-Identifier: ISC */
#include "api/state/problems.h"
#include "base/addr.h"
#include "base/text.h"
#include "base/time.h"
#include "directory/signers.h"
#include "codec/apart.h"
#include "codec/limits.h"
#include "api/state/diagnosis.h"
#include "api/state/hubs.h"
#include "api/state/members.h"
#include "api/state/proof.h"

#include <kith/rotation.h>
#include <stdio.h>
#include <string.h>

enum {
	DAY_S = 86400,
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

static bool ends_within(const struct kith_condition *s, const struct kith_member *m, int64_t days)
{
	return kith_expiry_is_within(s->app->host.node, m, s->app->t.unix_ms / 1000, days);
}

static bool is_long_lived(const struct kith_condition *s, const struct kith_member *m)
{
	return kith_member_is_long_lived(m, s->app->t.unix_ms / 1000);
}

static int note_days(const struct kith_condition *s, const struct kith_member *m)
{
	return is_long_lived(s, m) ? KITH_LONG_WARN_DAYS : CERTIFICATE_NOTE_DAYS;
}

static bool may_end_soon(const struct kith_condition *s, const struct kith_member *m)
{
	return left_s(s, m) >= 0 && left_s(s, m) < KITH_LONG_WARN_DAYS * DAY_S &&
	       m->status != KITH_STATUS_LEFT &&
	       (!m->shutdown || kith_absence_of(s->app, m) != KITH_ABSENCE_DEPARTED);
}

static void count_member(void *condition, const struct kith_member *m)
{
	struct kith_condition *s = condition;
	const struct kith_node *node = s->app->host.node;

	kith_condition_count_absence(s, m);
	s->has_old_member |= kith_member_is_too_old(m);
	s->has_expired |= left_s(s, m) < 0;
	if (!m->self && may_end_soon(s, m) && ends_within(s, m, note_days(s, m))) {
		s->ending++;
		s->has_long_ending |= is_long_lived(s, m);
	}
	/* One lost probe makes a member indirect. Only several in a row make it silent too. */
	if (m->status == KITH_STATUS_ALIVE && m->indirect && m->silent && s->relayed++ == 0)
		s->first_relayed = m->mid;
	if (m->status != KITH_STATUS_LEFT && kith_node_is_behind_nat(node, &m->mid) && s->behind_nat++ == 0)
		s->first_behind_nat = m->mid;
	s->hubs_groups |= 1U << kith_hubs_group_of(node, m);
	s->unproven += kith_proof_is_missing(node, m);
}

static void look(struct kith_condition *s, struct kith_app *app, bool spans_sites)
{
	const struct kith_node *node = app->host.node;
	struct kith_seed seed;
	uint32_t cursor = 0;

	*s = (struct kith_condition){.app = app, .spans_sites = spans_sites};
	/* Without memory it is the former one. */
	(void)kith_directory_follow(app->host.directory, app->t.now);
	kith_node_view(node, &s->view);
	kith_node_self(node, &s->self);
	kith_node_stats(node, &s->stats);
	kith_node_feedback(node, &s->feedback);
	s->others = s->view.alive + s->view.restarting + s->view.suspect + s->view.failed;
	if (s->others > 0 && s->self.status != KITH_STATUS_LEFT)
		s->others--;
	while (kith_node_seeds(node, &cursor, &seed)) {
		s->seeds++;
		s->is_seed_open |= !seed.tried;
	}
	kith_expiries_read(app, &s->expiries, count_member, s);
	s->is_isolated = kith_condition_is_isolated(s);
}

void kith_condition_look(struct kith_condition *s, struct kith_app *app)
{
	look(s, app, false);
}

void kith_condition_look_at_all_sites(struct kith_condition *s, struct kith_app *app)
{
	look(s, app, true);
}

/* --- one by one ------------------------------------------------------------------------------ */

/* Returns the member's name, or its id if the name is ambiguous. */
static const char *operand(const struct kith_condition *s, const struct kith_member *m,
			   char out[KITH_NAME_MAX + 1])
{
	struct kith_text t;

	kith_text_init(&t, out, KITH_NAME_MAX + 1);
	kith_text_member(&t, s->app, m);
	return out;
}

static bool is_alive_at(const struct kith_condition *s, const struct kith_addr *addr)
{
	struct kith_member m;

	for (uint32_t cursor = 0; kith_node_members(s->app->host.node, &cursor, &m);)
		if (m.status == KITH_STATUS_ALIVE && kith_addr_is_among(addr, m.addrs, m.addr_count))
			return true;
	return false;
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
	case KITH_SEED_EXPIRED: /* a node that has joined through another seed does not try it again */
		return !is_alive_at(s, &seed->addr);
	case KITH_SEED_FULL: /* it is up, and one of the two does not list the other */
		return true;
	default: /* we are in: that one of several seeds is down is no problem of ours */
		return s->others == 0;
	}
}

static void failed_seeds(struct kith_condition *s)
{
	static const struct {
		const char *text, *hint;
	} results[] = {
#define X(upper, word, text, hint) [KITH_CALL_SEED_##upper] = {text, hint},
		KITH_CALL_SEEDS(X)
#undef X
	};
	char addr[KITH_ADDR_TEXT_MAX];
	struct kith_seed seed;
	uint32_t cursor = 0;

	while (kith_node_seeds(s->app->host.node, &cursor, &seed)) {
		const char *error = kith_seed_send_error(s->app, &seed);

		if (!is_seed_failed(s, &seed))
			continue;
		kith_addr_print(&seed.addr, addr, sizeof(addr));
		if (error != NULL)
			kith_problem(s, KITH_PROBLEM(SEED_FAILED, .hint = "check this host's network"),
				     "seed %s: this host cannot send to it: %s", addr, error);
		else
			kith_problem(s, KITH_PROBLEM(SEED_FAILED, .hint = results[seed.result].hint),
				     "seed %s: %s", addr, results[seed.result].text);
	}
}

bool kith_hears_members(const struct kith_condition *s)
{
	struct kith_member m;

	for (uint32_t cursor = 0; kith_node_members(s->app->host.node, &cursor, &m);)
		if (!m.self && m.heard != KITH_NEVER &&
		    kith_us_elapsed(m.heard, s->app->t.now) <= DEAF_S * KITH_SECOND)
			return true;
	return false;
}

/* A host that knows no member has the same cause in its seed_failed problem. */
static void refused_key(struct kith_condition *s)
{
	if (s->feedback.hangups >= HANGUPS && s->others > 0 && !kith_hears_members(s))
		kith_problem(s, KITH_PROBLEM(KEY_REFUSED),
			     "peers hang up at once: this host's cluster key is probably outdated");
}

static void own_quarantine(struct kith_condition *s)
{
	char id[2 * sizeof(struct kith_mid) + 1], hint[160];
	struct kith_member by;

	if (!s->feedback.quarantined ||
	    kith_node_member(s->app->host.node, &s->feedback.quarantined_by, &by) != 0)
		return;
	kith_hex_write(s->self.mid.b, sizeof(s->self.mid.b), id);
	snprintf(hint, sizeof(hint), "wait up to 30 minutes, or run on each other host: kith release %s", id);
	kith_problem(s, KITH_PROBLEM(SELF_QUARANTINED, .hint = hint),
		     "this host is quarantined at %s after repeated failures; answers there omit its services",
		     by.name);
}

/* Told before what may come of it: an expired certificate, hosts that are not found. */
static void wrong_clock(struct kith_condition *s)
{
	const bool is_one_of_two = s->view.clock_others == 1;
	const char *hint = is_one_of_two ? "compare the clocks of both hosts: timedatectl" : NULL;
	char apart[KITH_APART_TEXT];

	if (!s->view.clock_differs)
		return;
	kith_problem(s, KITH_PROBLEM(CLOCK_DIFFERS, .hint = hint),
		     "this host's clock is %s%s",
		     kith_apart_text(s->view.clock_ahead_s, s->view.clock_others, apart),
		     is_one_of_two ? ": one of the two is wrong" : "");
}

static void full_table(struct kith_condition *s)
{
	const struct kith_view *v = &s->view;
	const uint32_t count = v->alive + v->restarting + v->suspect + v->failed + v->left;

	if (count < v->max_members)
		return;
	kith_problem(s, KITH_PROBLEM(TABLE_FULL),
		     "the member table is full: %u members, limits.max-members = %u; new members are refused",
		     count, v->max_members);
}

static void ending_certificate(struct kith_condition *s)
{
	const int64_t own_s = kith_certificate_left_s(s);
	const int days = own_s > 0 ? (int)((own_s + DAY_S - 1) / DAY_S) : 1;
	const bool is_note = !is_long_lived(s, &s->self) &&
			     !ends_within(s, &s->self, CERTIFICATE_WARN_DAYS);
	char name[KITH_NAME_MAX + 1], renew[KITH_NAME_MAX + 96];
	const char *hint = renew;

	if (own_s >= note_days(s, &s->self) * DAY_S)
		return;
	if (own_s >= 0 && kith_member_is_of_pool(s->app->host.node, &s->self)) {
		if (!ends_within(s, &s->self, CERTIFICATE_NOTE_DAYS))
			return; /* the pool's renewal is not late yet */
		hint = "on a host that renews its pool: kith renew --auto";
	} else if (kith_signer_is_known_ticket(s->app->host.node, s->self.issuer)) {
		hint = "with a new ticket: kith join --ticket FILE";
	} else {
		snprintf(renew, sizeof(renew), "on the host with the authority file: kith renew %s%s",
			 operand(s, &s->self, name),
			 own_s < 0 ? " --file" : "");
	}
	if (own_s < 0)
		kith_problem(s, KITH_PROBLEM(CERTIFICATE_EXPIRED, .hint = hint),
			     "this host's certificate has expired");
	else
		kith_problem(s, KITH_PROBLEM(CERTIFICATE_EXPIRES, .hint = hint, .is_note = is_note),
			     "this host's certificate expires within %d day%s", days, days == 1 ? "" : "s");
}

/* Who looks after the cluster sees it at any host, before each of them tells it of itself. */
static void ending_certificates(struct kith_condition *s)
{
	const char *hint = s->has_long_ending ? "on the host with the authority file: kith renew --all --within 90" : NULL;
	const int days = s->has_long_ending ? KITH_LONG_WARN_DAYS : CERTIFICATE_NOTE_DAYS;
	const uint32_t count = s->ending;

	if (count == 0)
		return;
	kith_problem(s, KITH_PROBLEM(CERTIFICATES_END, .hint = hint),
		     count == 1 ? "the certificate of %u other host expires within %d days"
				: "the certificates of %u other hosts expire within %d days",
		     count, days);
}

/* The members in the hour between their expiry and their removal. */
static void expired_certificates(struct kith_condition *s)
{
	const struct kith_node *node = s->app->host.node;
	char name[KITH_NAME_MAX + 1], hint[KITH_NAME_MAX + 128];
	struct kith_member m;

	for (uint32_t cursor = 0, shown = 0; s->has_expired && kith_node_members(node, &cursor, &m);) {
		if (m.self || m.status == KITH_STATUS_LEFT || m.status == KITH_STATUS_FAILED ||
		    left_s(s, &m) >= 0)
			continue;
		if (++shown > KITH_PROBLEMS_MEMBERS) {
			kith_problem(s, KITH_PROBLEM(MEMBER_CERTIFICATE_EXPIRED), "more certificates have expired");
			return;
		}
		if (kith_signer_is_known_ticket(node, m.issuer))
			snprintf(hint, sizeof(hint), "on %s, with a new ticket: kith join --ticket FILE",
				 operand(s, &m, name));
		else
			snprintf(hint, sizeof(hint),
				 "on the host with the authority file: kith renew %s --file",
				 operand(s, &m, name));
		kith_problem(s, KITH_PROBLEM(MEMBER_CERTIFICATE_EXPIRED, .member = m.name, .hint = hint),
			     "the certificate of %s has expired; the host is dropped within the hour",
			     m.name);
	}
}

static void expired_members(struct kith_condition *s)
{
	char hint[KITH_NAME_MAX + 16];

	for (uint32_t i = s->app->expired_count, shown = 0; i-- > 0 && shown < KITH_PROBLEMS_MEMBERS;) {
		const struct kith_expired_member *x = &s->app->expired[i];

		if (!x->was_running || kith_expired_by_id(s->app, &x->mid) == NULL)
			continue;
		shown++;
		snprintf(hint, sizeof(hint), "kith why %s", x->name);
		kith_problem(s, KITH_PROBLEM(MEMBER_EXPIRED, .member = x->name, .hint = hint,
					     .since = &x->dropped,
					     .is_note = s->app->t.now - x->dropped >= 3600 * KITH_SECOND),
			     "%s was dropped: its certificate has expired", x->name);
	}
}

static void own_problems(struct kith_condition *s)
{
	struct kith_key_rotation rotation;

	kith_node_rotation(s->app->host.node, &rotation);
	if (rotation.is_unfinished)
		kith_problem(s, KITH_PROBLEM(ROTATION_UNFINISHED),
			     "a rotation of the cluster key is unfinished");
	if (s->is_isolated && !kith_node_lacks_hub(s->app->host.node))
		kith_problem(s, KITH_PROBLEM(ISOLATED),
			     "more than a third of the members failed: this host may be cut off");
	if (s->stats.duplicate_identity == 0)
		return;
	if (kith_has_rival(s->app->host.node))
		kith_problem(s, KITH_PROBLEM(DUPLICATE_IDENTITY),
			     "another process runs under this host's identity");
	else
		kith_problem(s, KITH_PROBLEM(DUPLICATE_IDENTITY, .is_note = true,
					     .hint = "if you know of neither, revoke this host: kith revoke NAME"),
			     "this host's state was restored, or a copy of it has run elsewhere");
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
static void dropped_packets(struct kith_condition *s)
{
	static const struct {
		enum kith_problem_id id;
		const char *text;
	} words[] = {
#define X(upper, problem, text) [KITH_DROPPED_##upper] = {KITH_PROBLEM_##problem, text},
		KITH_CALL_DROPPED(X)
#undef X
	};
	char addr[KITH_ADDR_TEXT_MAX];

	for (int i = 0; i < KITH_DROPPED_COUNT; i++) {
		const struct kith_dropped_last *d = &s->app->dropped[i];
		struct kith_problem p = {.id = words[i].id, .since = &d->first, .is_note = true};
		struct kith_member m;

		/* member_expired names the cause of these, and their own hints would mislead. */
		if (s->expiries.dropped > 0 && (i == KITH_DROPPED_MEMBER || i == KITH_DROPPED_EXPIRED))
			continue;
		if (d->addr.family == 0 ||
		    kith_us_elapsed(d->last, s->app->t.now) > KITH_DROPPED_SHOWN_S * KITH_SECOND ||
		    has_sender_returned(s->app->host.node, d))
			continue;
		kith_addr_print(&d->addr, addr, sizeof(addr));
		p.member = kith_node_member(s->app->host.node, &d->mid, &m) == 0 ? m.name : NULL;
		if (p.member != NULL)
			kith_problem(s, p, "packets from %s, %s, %s", p.member, addr, words[i].text);
		else
			kith_problem(s, p, "packets from %s %s", addr, words[i].text);
	}
}

static void shared_names(struct kith_condition *s)
{
	const struct kith_member *m = NULL, *holder;
	const uint32_t count = kith_directory_displaced(s->app->host.directory, &m);
	char id[2 * sizeof(struct kith_mid) + 1], hint[160];

	if (count == 0)
		return;
	holder = kith_directory_member(s->app->host.directory, kith_bytes_of(m->name));
	/* After a reinstallation, the former member holds the name until it is declared failed. */
	if (holder != NULL && holder->status != KITH_STATUS_ALIVE) {
		kith_hex_write(holder->mid.b, sizeof(holder->mid.b), id);
		snprintf(hint, sizeof(hint),
			 "if the host was reinstalled, this ends once its former member is failed: "
			 "kith why %s", id);
	} else {
		kith_hex_write(m->mid.b, sizeof(m->mid.b), id);
		snprintf(hint, sizeof(hint),
			 "rename or revoke the member that does not hold the name: kith why %s", id);
	}
	if (count > 1)
		kith_problem(s, KITH_PROBLEM(NAMES_SHARED, .hint = hint),
			     "%u members have duplicate names, first: %s", count, m->name);
	else
		kith_problem(s, KITH_PROBLEM(NAMES_SHARED, .hint = hint),
			     "two members are called %s", m->name);
}

/* Somebody did that on purpose, and may have forgotten. */
static void drained_host(struct kith_condition *s)
{
	const struct kith_offers *offers = s->app->host.offers;

	if (offers != NULL && kith_offers_is_drained(offers))
		kith_problem(s, KITH_PROBLEM(HOST_DRAINED),
			     "this host is drained: answers omit its services");
}

/* A note, because the backlog clears by itself. */
static void service_backlog(struct kith_condition *s)
{
	const uint32_t count = kith_node_services_queued(s->app->host.node, NULL);

	if (count == 0)
		return;
	kith_problem(s, KITH_PROBLEM(SERVICES_QUEUED),
		     "%u %s not published yet", count,
		     count == 1 ? "change of a local service is" : "changes of local services are");
}

/* A note, because the service works, only without these fields. */
static void ignored_fields(struct kith_condition *s)
{
	const struct kith_offers *offers = s->app->host.offers;
	char message[512];

	if (offers != NULL && kith_offers_describe_ignored(offers, message, sizeof(message)))
		kith_problem(s, KITH_PROBLEM(FIELDS_IGNORED), "%s", message);
}

/* A note, because a service that listens on all interfaces works. */
static void unadvertised_service(struct kith_condition *s)
{
	const struct kith_offers *offers = s->app->host.offers;
	char message[KITH_MISPLACED_BYTES];
	const struct kith_definition *d;

	for (uint32_t i = 0; offers != NULL && (d = kith_offers_at(offers, i)) != NULL; i++) {
		if (!d->is_at_host || d->obstacle != 0 ||
		    !kith_offers_describe_misplaced(offers, d, KITH_PLACED_ELSEWHERE, message,
						    sizeof(message)))
			continue;
		kith_problem(s, KITH_PROBLEM(ADDRESS_NOT_ADVERTISED), "%s", message);
		return;
	}
}

/* A note, because the fault lies with the instance and not with this host or the cluster. */
static void open_breakers(struct kith_condition *s)
{
	const struct kith_breakers *all = &s->app->host.directory->routing.breakers;
	const struct kith_breaker *first = NULL;
	char more[32] = "";
	uint32_t count = 0;

	for (uint32_t i = 0; i < all->count; i++)
		if (all->all[i]->state == KITH_BREAKER_OPEN && count++ == 0)
			first = all->all[i];
	if (first == NULL)
		return;
	if (count > 1)
		snprintf(more, sizeof(more), " and %u more", count - 1);
	kith_problem(s, KITH_PROBLEM(BREAKER_OPEN, .since = &first->since),
		     "the circuit breaker is open for %s%s%s%s", first->name,
		     first->node[0] != '\0' ? " on " : "", first->node, more);
}

/* A note, because every start passes through it, and a failed seed is a problem of its own. */
static void not_ready(struct kith_condition *s)
{
	const struct kith_directory *d = s->app->host.directory;

	if (!kith_is_ready(d))
		kith_problem(s, KITH_PROBLEM(NOT_READY), "%s", d->unready);
}

void kith_problems(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	const struct kith_rpc_host *host = &s->app->host;

	s->on_problem = fn;
	s->ctx = ctx;
	wrong_clock(s);
	if (kith_certificate_left_s(s) < 0) /* the cause of most that follows */
		ending_certificate(s);
	refused_key(s);
	own_quarantine(s);
	own_problems(s);
	kith_problems_of_network(s);
	if (kith_certificate_left_s(s) >= 0)
		ending_certificate(s);
	expired_certificates(s);
	expired_members(s);
	ending_certificates(s);
	kith_problems_of_renewal(s);
	kith_problems_of_grace(s);
	full_table(s);
	if (host->problems != NULL)
		host->problems(host->ctx, s);
	failed_seeds(s);
	kith_problems_of_hubs(s);
	kith_problems_of_nat(s);
	not_ready(s);
	kith_problems_of_members(s);
	kith_problems_of_services(s);
	kith_problems_of_proxies(s);
	open_breakers(s);
	shared_names(s);
	drained_host(s);
	service_backlog(s);
	ignored_fields(s);
	unadvertised_service(s);
	dropped_packets(s);
}
