/* SPDX-License-Identifier: ISC */
#include "api/state/diagnosis.h"

#include "api/state/absence.h"
#include "api/state/expiry.h"
#include "api/state/members.h"
#include "api/state/reach.h"
#include "directory/signers.h"

#include "codec/calls.h"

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

uint32_t kith_symptom_count(const struct kith_node *node, const struct kith_member *m,
			    enum kith_symptom_kind kind)
{
	struct kith_symptom s;

	for (uint32_t cursor = 0; kith_node_symptoms(node, &cursor, &s);)
		if (s.kind == kind && memcmp(&s.mid, &m->mid, sizeof(m->mid)) == 0)
			return s.count;
	return 0;
}

bool kith_has_rival(const struct kith_node *node)
{
	struct kith_member self;

	kith_node_self(node, &self);
	return kith_symptom_count(node, &self, KITH_SYMPTOM_DUPLICATE) > 0;
}

/* Releases 2.0.0 and 2.1.0 both state protocol 5, so the version must tell them apart. A program
 * that drives a node itself states its own version, so any other version proves nothing. */
bool kith_member_is_too_old(const struct kith_member *m)
{
	return m->proto_max < KITH_FLOOR_PROTOCOL ||
	       (m->proto_max == 5 && m->version[0] == 2 && m->version[1] == 0);
}

static bool has_closed_port(const struct kith_directory *d, const struct kith_member *m)
{
	const struct kith_member *listed =
		d != NULL ? kith_directory_find_member(d, &m->mid) : NULL;

	return listed != NULL && kith_closed_summarize(d, listed).count > 0;
}

static enum kith_call_verdict verdict_alive(const struct kith_app *s, const struct kith_member *m)
{
	const struct kith_node *node = s->host.node;
	const enum kith_reach reach = kith_node_reach(node, &m->mid);

	if (kith_member_is_too_old(m))
		return KITH_CALL_VERDICT_TOO_OLD;
	if (reach == KITH_REACH_RELAYED && kith_node_lacks_hub(node))
		return KITH_CALL_VERDICT_NO_HUB;
	if (m->disputed)
		return KITH_CALL_VERDICT_DISPUTED;
	if (m->indirect && reach == KITH_REACH_DIRECT)
		return KITH_CALL_VERDICT_INDIRECT;
	if (kith_symptom_count(node, m, KITH_SYMPTOM_NO_UDP) >= KITH_SYMPTOM_CONFIRMED)
		return KITH_CALL_VERDICT_NO_UDP;
	if (m->evidence > 0)
		return KITH_CALL_VERDICT_DOUBTED;
	if (m->quarantined)
		return KITH_CALL_VERDICT_FLAPPING;
	if (reach == KITH_REACH_PENDING)
		return KITH_CALL_VERDICT_PENDING;
	if (reach != KITH_REACH_DIRECT)
		return reach == KITH_REACH_INBOUND ? KITH_CALL_VERDICT_NAT
						   : KITH_CALL_VERDICT_RELAYED;
	if (m->heard == KITH_NEVER)
		return KITH_CALL_VERDICT_UNPROVEN;
	if (has_closed_port(s->host.directory, m))
		return KITH_CALL_VERDICT_CLOSED;
	if (kith_symptom_count(node, m, KITH_SYMPTOM_NO_TCP) >= KITH_SYMPTOM_CONFIRMED ||
	    kith_symptom_count(node, m, KITH_SYMPTOM_NO_TCP_THERE) > 0)
		return KITH_CALL_VERDICT_NO_TCP;
	return is_slow(node, m) ? KITH_CALL_VERDICT_SLOW : KITH_CALL_VERDICT_ANSWERS;
}

/* It does not answer. What tells most comes first. */
static enum kith_call_verdict verdict_silent(const struct kith_app *s, const struct kith_member *m)
{
	const bool is_suspect = m->status == KITH_STATUS_SUSPECT;
	const struct clues c = clues_of(s->host.node, m);
	struct kith_view view;

	if (c.is_refused)
		return is_suspect ? KITH_CALL_VERDICT_SUSPECT_REFUSED
				  : KITH_CALL_VERDICT_HOST_UP_DAEMON_DOWN;
	if (m->heard != KITH_NEVER && m->heard > m->since)
		return KITH_CALL_VERDICT_ONE_WAY;
	if (c.is_stopped)
		return KITH_CALL_VERDICT_STOPPED;
	kith_node_view(s->host.node, &view);
	if (view.isolated && !kith_node_lacks_hub(s->host.node))
		return KITH_CALL_VERDICT_CUT_OFF;
	if (c.is_kept)
		return KITH_CALL_VERDICT_UNKNOWN;
	return is_suspect ? KITH_CALL_VERDICT_SUSPECT_SILENT : KITH_CALL_VERDICT_SILENT;
}

static enum kith_call_verdict verdict(const struct kith_app *s, const struct kith_member *m)
{
	const struct kith_node *node = s->host.node;

	if (m->self)
		return KITH_CALL_VERDICT_SELF;
	if (m->status != KITH_STATUS_LEFT && kith_symptom_count(node, m, KITH_SYMPTOM_CLOCK) > 0)
		return KITH_CALL_VERDICT_CLOCK;
	if (m->status == KITH_STATUS_FAILED && kith_member_may_sleep(m))
		return KITH_CALL_VERDICT_ASLEEP;
	if (m->shutdown && m->status != KITH_STATUS_LEFT)
		return KITH_CALL_VERDICT_SHUT_DOWN;
	if (m->back_s > 0 && m->status == KITH_STATUS_FAILED)
		return KITH_CALL_VERDICT_NOT_RESTARTED;
	switch (m->status) {
	case KITH_STATUS_ALIVE:
		return verdict_alive(s, m);
	case KITH_STATUS_RESTARTING:
		return KITH_CALL_VERDICT_RESTARTING;
	case KITH_STATUS_LEFT:
		return KITH_CALL_VERDICT_LEFT;
	default:
		return verdict_silent(s, m);
	}
}

static const char *send_error(const struct kith_app *s, const struct kith_addr *to)
{
	return s->host.send_error != NULL ? s->host.send_error(s->host.ctx, to) : NULL;
}

const char *kith_seed_send_error(const struct kith_app *s, const struct kith_seed *seed)
{
	return seed->tried && seed->result == KITH_SEED_TIMEOUT ? send_error(s, &seed->addr) : NULL;
}

/* Every address must fail, because a healthy host may lack a route for a member's second family. */
const char *kith_member_send_error(const struct kith_app *s, const struct kith_member *m)
{
	const bool is_silent = m->status == KITH_STATUS_SUSPECT || m->status == KITH_STATUS_FAILED;

	if (m->self || m->back_s > 0 || (is_silent && kith_member_may_sleep(m)) ||
	    !kith_reach_is_required(s->host.node, m))
		return NULL;
	for (uint8_t i = 0; i < m->addr_count; i++)
		if (send_error(s, &m->addrs[i]) == NULL)
			return NULL;
	if (!is_silent &&
	    kith_symptom_count(s->host.node, m, KITH_SYMPTOM_NO_UDP) < KITH_SYMPTOM_CONFIRMED)
		return NULL;
	return send_error(s, &m->addrs[0]);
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
		return &all[verdict(s, m)];
	kith_node_self(s->host.node, &self);
	if (kith_expiry_is_refused(s, m->certificate_not_after))
		return kith_diagnose_expired();
	if (kith_expiry_is_refused(s, self.certificate_not_after))
		return &all[KITH_CALL_VERDICT_SELF_EXPIRED];
	if (kith_member_send_error(s, m) != NULL)
		return &all[KITH_CALL_VERDICT_SEND_FAILED];
	if (m->certificate_not_after != 0 && m->certificate_not_after < s->t.unix_ms / 1000 &&
	    verdict(s, m) == KITH_CALL_VERDICT_ANSWERS)
		return kith_diagnose_expired();
	return &all[verdict(s, m)];
}

static bool is_replaced(const struct kith_app *s, const struct kith_member *m)
{
	return m->status == KITH_STATUS_FAILED &&
	       (kith_namesake_statuses(s, m) & 1U << KITH_STATUS_ALIVE) != 0;
}

/* Only an overdue host may be gone for good. A departure needs no cure. */
static const char *stop_hint(const struct kith_app *s, const struct kith_member *m,
			     const struct kith_diagnosis *d)
{
	if (m->shutdown && kith_member_is_transient(s->host.node, m))
		return "";
	if (m->status == KITH_STATUS_FAILED && kith_absence_of(s, m) != KITH_ABSENCE_OFFLINE)
		return d->hint;
	if (kith_member_is_drained(s, m))
		return "it is drained; after its maintenance, start it and run there: kith undrain";
	return m->shutdown ? "start that host, unless it is rebooting"
			   : "on that host: systemctl start kithd";
}

const char *kith_diagnosis_hint(const struct kith_app *s, const struct kith_member *m,
				const struct kith_diagnosis *d, char out[KITH_HINT_TEXT])
{
	const char *hint = d->hint, *place;
	struct kith_text t;

	if (kith_diagnosis_is_stop(d))
		hint = stop_hint(s, m, d);
	if (is_replaced(s, m) && !(kith_diagnosis_is_stop(d) && hint[0] == '\0'))
		hint = "a live member has the same name; if the host was reinstalled: "
		       "kith forget NODE --everywhere";
	kith_text_init(&t, out, KITH_HINT_TEXT);
	place = strstr(hint, "PORT"); /* it comes before any NODE */
	if (place != NULL) {
		kith_text_mem(&t, hint, (size_t)(place - hint));
		kith_text_u64(&t, m->addrs[0].port);
		hint = place + strlen("PORT");
	}
	/* A forgotten host keeps its certificate. The id stays right after a replacement takes the
	 * name. */
	place = strstr(hint, "kith forget NODE --everywhere");
	if (place != NULL && !kith_signer_is_ticket(s->host.node, m->issuer)) {
		kith_text_mem(&t, hint, (size_t)(place - hint));
		kith_text_str(&t, "kith revoke ");
		kith_text_hex(&t, m->mid.b, sizeof(m->mid.b));
		kith_text_str(&t, "; or, to keep its certificate valid: ");
		hint = place;
	}
	place = strstr(hint, "NODE");
	if (place != NULL) {
		kith_text_mem(&t, hint, (size_t)(place - hint));
		kith_text_member(&t, s, m);
		hint = place + strlen("NODE");
	}
	kith_text_str(&t, hint);
	if (kith_node_mesh(s->host.node) == KITH_MESH_FULL && !is_replaced(s, m) &&
	    (d == &all[KITH_CALL_VERDICT_INDIRECT] || d == &all[KITH_CALL_VERDICT_ONE_WAY]))
		kith_text_str(&t, "; for NAT or a star, " KITH_MESH_CURE);
	return out;
}

bool kith_diagnosis_is_stop(const struct kith_diagnosis *d)
{
	return d == &all[KITH_CALL_VERDICT_SHUT_DOWN] || d == &all[KITH_CALL_VERDICT_NOT_RESTARTED];
}
