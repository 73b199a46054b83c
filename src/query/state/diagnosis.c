/* SPDX-License-Identifier: ISC */
#include "query/state/diagnosis.h"

#include "query/state/expiry.h"

#include "query/codec/calls.h"

#include <string.h>

/* Later than this, and so many times later than the others on average, is slow. */
#define SLOW (100 * KITH_MS)
enum { SLOW_TIMES = 4 };

/* What the evidence since it last answered tells besides that it does not. What was held against a
 * former incarnation is over: a record later than that has come. */
struct clues {
	bool is_refused; /* its host lives, its daemon does not */
	bool is_stopped; /* its kernel took the last connection, and nobody answered in it */
	bool is_kept;	 /* nothing was tried since our own restart */
};

static struct clues clues_of(const struct kith_node *node, const struct kith_member *m)
{
	struct clues c = {.is_refused = false};
	struct kith_why why;
	uint32_t cursor = 0;

	while (kith_node_why(node, &m->mid, &cursor, &why)) {
		switch (why.kind) {
		case KITH_WHY_ANSWER:
			c = (struct clues){.is_refused = false};
			break;
		case KITH_WHY_VERDICT:
			break;
		case KITH_WHY_RESTORED:
			c.is_kept = true;
			break;
		case KITH_WHY_STATUS: /* alive: by a newer record, maybe of a later life */
			if (why.to == KITH_STATUS_ALIVE)
				c = (struct clues){.is_refused = false};
			break;
		default:
			if (why.epoch != m->epoch || why.seq != m->seq)
				break;
			c.is_refused |= why.refusal;
			c.is_stopped = (why.path & KITH_PATH_TCP_ACCEPTED) != 0;
			c.is_kept = false;
		}
	}
	return c;
}

static bool is_slow(const struct kith_node *node, const struct kith_member *m)
{
	struct kith_member other;
	uint64_t sum = 0, count = 0;
	uint32_t cursor = 0;

	if (m->rtt < SLOW)
		return false;
	while (kith_node_members(node, &cursor, &other)) {
		if (other.self || other.rtt < 0 || memcmp(&other.mid, &m->mid, sizeof(m->mid)) == 0)
			continue;
		sum += (uint64_t)other.rtt;
		count++;
	}
	return count > 0 && (uint64_t)m->rtt * count >= SLOW_TIMES * sum;
}

static enum kith_call_verdict verdict_alive(const struct kith_node *node,
					    const struct kith_member *m)
{
	if (m->disputed)
		return KITH_CALL_VERDICT_DISPUTED;
	if (m->indirect)
		return KITH_CALL_VERDICT_INDIRECT;
	if (m->evidence > 0)
		return KITH_CALL_VERDICT_DOUBTED;
	if (m->quarantined)
		return KITH_CALL_VERDICT_FLAPPING;
	if (m->heard == KITH_NEVER)
		return KITH_CALL_VERDICT_UNPROVEN;
	return is_slow(node, m) ? KITH_CALL_VERDICT_SLOW : KITH_CALL_VERDICT_ANSWERS;
}

/* It does not answer. What tells most comes first. */
static enum kith_call_verdict verdict_silent(const struct kith_node *node,
					     const struct kith_member *m)
{
	const bool is_suspect = m->status == KITH_STATUS_SUSPECT;
	const struct clues c = clues_of(node, m);
	struct kith_view v;

	kith_node_view(node, &v);
	if (c.is_refused)
		return is_suspect ? KITH_CALL_VERDICT_SUSPECT_REFUSED
				  : KITH_CALL_VERDICT_HOST_UP_DAEMON_DOWN;
	if (m->heard != KITH_NEVER && m->heard > m->since)
		return KITH_CALL_VERDICT_ONE_WAY;
	if (c.is_stopped)
		return KITH_CALL_VERDICT_STOPPED;
	if (v.isolated)
		return KITH_CALL_VERDICT_CUT_OFF;
	if (c.is_kept)
		return KITH_CALL_VERDICT_UNKNOWN;
	return is_suspect ? KITH_CALL_VERDICT_SUSPECT_SILENT : KITH_CALL_VERDICT_SILENT;
}

static enum kith_call_verdict verdict(const struct kith_node *node, const struct kith_member *m)
{
	if (m->self)
		return KITH_CALL_VERDICT_SELF;
	switch (m->status) {
	case KITH_STATUS_ALIVE:
		return verdict_alive(node, m);
	case KITH_STATUS_RESTARTING:
		return KITH_CALL_VERDICT_RESTARTING;
	case KITH_STATUS_LEFT:
		return KITH_CALL_VERDICT_LEFT;
	default:
		return verdict_silent(node, m);
	}
}

static const struct kith_diagnosis all[] = {
#define X(upper, word, text, hint) [KITH_CALL_VERDICT_##upper] = {word, text, hint},
	KITH_CALL_VERDICTS(X)
#undef X
};

const struct kith_diagnosis *kith_diagnose_expired(void)
{
	return &all[KITH_CALL_VERDICT_EXPIRED];
}

const struct kith_diagnosis *kith_diagnose(const struct kith_app *s, const struct kith_member *m)
{
	struct kith_member self;

	if (m->self || m->status == KITH_STATUS_LEFT)
		return &all[verdict(s->host.node, m)];
	kith_node_self(s->host.node, &self);
	if (kith_expiry_is_refused(s, m->certificate_not_after))
		return kith_diagnose_expired();
	if (kith_expiry_is_refused(s, self.certificate_not_after))
		return &all[KITH_CALL_VERDICT_SELF_EXPIRED];
	return &all[verdict(s->host.node, m)];
}
