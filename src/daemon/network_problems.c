/* SPDX-License-Identifier: ISC */
#include "daemon/network_problems.h"

#include "api/state/diagnosis.h"
#include "api/state/problems.h"
#include "base/time.h"
#include <string.h>

/* A problem that returns sooner has not ended, so a flickering one does not fill the log. */
#define QUIET_US (15 * KITH_SECOND)

#define VERSIONS_GAP_US (10 * KITH_SECOND) /* less than QUIET_US */

#define FIRST_RECHECK_US (5 * KITH_SECOND) /* the node counts closer failures once */
#define RECHECK_GAP_US (60 * KITH_SECOND)

struct poll {
	struct kith_network_problems *state;
	struct kith_log *log;
};

static void on_problem(struct kith_condition *s, const struct kith_problem *p, void *ctx)
{
	const struct poll *poll = ctx;
	struct kith_network_problems *l = poll->state;
	int spare = -1;

	for (int i = 0; i < KITH_NETWORK_PROBLEMS_CODES; i++) {
		if (l->open[i].code == NULL) {
			spare = i;
		} else if (strcmp(l->open[i].code, p->code) == 0) {
			l->open[i].seen_at = s->app->t.now;
			return;
		}
	}
	if (spare < 0)
		return;
	l->open[spare].code = p->code;
	l->open[spare].seen_at = s->app->t.now;
	kith_log(poll->log, NETWORK_PROBLEM, kith_f_text("code", p->code),
		 kith_f_text("why", p->message), kith_f_text("cure", p->hint));
}

static bool is_congested(const struct kith_node *node, const char *zone)
{
	struct kith_tally t;

	for (uint32_t cursor = 0; kith_node_tallies(node, &cursor, &t);)
		if (kith_tally_is_congested(&t) && strcmp(t.label, zone) == 0)
			return true;
	return false;
}

/* A node at rest opens no connection, so a ping has to confirm or clear a failed one. The members
 * take turns at one ping a minute. A ping that succeeds lets the next follow at once. */
static void recheck_tcp(struct kith_network_problems *l, struct kith_node *node, kith_us now)
{
	struct kith_symptom s;
	struct kith_member m;
	uint64_t token;

	if (now < l->ping_at && kith_node_member(node, &l->pinged, &m) == 0 &&
	    kith_symptom_count(node, &m, KITH_SYMPTOM_NO_TCP) > 0)
		return;
	while (kith_node_symptoms(node, &l->cursor, &s)) {
		if (s.kind == KITH_SYMPTOM_NO_TCP && now - s.last >= FIRST_RECHECK_US &&
		    kith_node_member(node, &s.mid, &m) == 0 && !m.indirect && m.evidence == 0 &&
		    !is_congested(node, m.zone) && kith_node_ping(node, now, &s.mid, &token) == 0) {
			l->pinged = s.mid;
			l->ping_at = now + RECHECK_GAP_US;
			return;
		}
	}
	l->cursor = 0;
}

/* This walks all members, so it waits while their number stays the same. An open problem is always
 * looked at again before it counts as ended. */
static void poll_versions(struct kith_network_problems *l, struct kith_condition *s)
{
	if (s->app->t.now < l->versions_at && s->view.alive == l->alive)
		return;
	l->versions_at = s->app->t.now + VERSIONS_GAP_US;
	l->alive = s->view.alive;
	kith_problem_of_old_members(s);
}

void kith_network_problems_turn(struct kith_network_problems *l, struct kith_log *log,
				struct kith_app *app)
{
	const kith_us now = app->t.now;
	struct kith_condition s;

	if (now < l->poll_at)
		return;
	l->poll_at = now + KITH_SECOND;
	recheck_tcp(l, app->host.node, now);
	s = (struct kith_condition){
		.app = app, .on_problem = on_problem, .ctx = &(struct poll){l, log}};
	kith_node_view(app->host.node, &s.view);
	kith_node_self(app->host.node, &s.self);
	kith_node_feedback(app->host.node, &s.feedback);
	kith_problems_of_network(&s);
	poll_versions(l, &s);
	for (int i = 0; i < KITH_NETWORK_PROBLEMS_CODES; i++) {
		if (l->open[i].code == NULL || now - l->open[i].seen_at < QUIET_US)
			continue;
		kith_log(log, NETWORK_CLEARED, kith_f_text("code", l->open[i].code));
		l->open[i].code = NULL;
	}
}
