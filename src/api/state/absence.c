/* SPDX-License-Identifier: ISC */
#include "api/state/absence.h"

#include "api/state/diagnosis.h"
#include "api/state/reach.h"
#include "base/time.h"
#include "directory/grade.h"
#include "directory/meta.h"
#include "directory/signers.h"

#include <string.h>

enum { DRAIN_PROTOCOL = 5 }; /* from which a member record states the drain of its host */
static const kith_us reboot_us = 900 * KITH_SECOND; /* after which a shutdown is overdue */

/* A running host ends its timed drains itself, but an absent one cannot. */
static bool has_ended(const struct kith_app *s, uint32_t until_s)
{
	return until_s != 0 && until_s <= s->t.unix_ms / 1000;
}

bool kith_member_is_drained(const struct kith_app *s, const struct kith_member *m)
{
	struct kith_drain drain;

	return m->drained && kith_node_drain(s->host.node, &m->mid, &drain) &&
	       (m->status != KITH_STATUS_FAILED || !has_ended(s, drain.until_s));
}

static bool are_services_drained(const struct kith_app *s, const struct kith_mid *mid)
{
	const struct kith_member *listed = kith_directory_find_member(s->host.directory, mid);
	const struct kith_offer *o;
	uint32_t count = 0;

	for (; listed != NULL && (o = kith_directory_offer_of(listed, count)) != NULL; count++)
		if (!o->service.maintenance || has_ended(s, kith_meta_drained_until_s(&o->service)))
			return false;
	return count > 0;
}

/* A shutdown drains all services, so they show an operator's intent only after a plain stop. That
 * is how an embedded member drains itself. The snapshot can hold the record of a host that shut down
 * before 2.0.0, and such a record may hide a drain. */
static bool is_excused(const struct kith_app *s, const struct kith_member *m)
{
	if (kith_member_is_drained(s, m))
		return true;
	if (!m->shutdown)
		return !m->drained && are_services_drained(s, &m->mid);
	return m->proto_max < DRAIN_PROTOCOL || kith_us_elapsed(m->since, s->t.now) < reboot_us;
}

/* A present member that only a hub reaches may never have sent a packet to this host. */
bool kith_member_is_restored(const struct kith_app *s, const struct kith_member *m)
{
	return m->heard == KITH_NEVER && kith_directory_is_restored(s->host.directory, &m->mid) &&
	       (kith_reach_word(s->host.node, m) == NULL ||
		kith_node_reach(s->host.node, &m->mid) != KITH_REACH_RELAYED);
}

bool kith_absence_is_announced(const struct kith_app *s, const struct kith_member *m)
{
	return m->status == KITH_STATUS_FAILED && m->back_s > 0 &&
	       kith_diagnosis_is_stop(kith_diagnose(s, m));
}

bool kith_member_is_transient(const struct kith_node *node, const struct kith_member *m)
{
	return m->absence_mode == KITH_ABSENCE_MODE_AUTO && kith_signer_is_ticket(node, m->issuer);
}

static bool has_departed(const struct kith_app *s, const struct kith_member *m)
{
	return m->status == KITH_STATUS_FAILED && m->shutdown &&
	       kith_member_is_transient(s->host.node, m);
}

enum kith_absence kith_absence_of(const struct kith_app *s, const struct kith_member *m)
{
	if (m->status != KITH_STATUS_FAILED)
		return KITH_ABSENCE_NONE;
	if (has_departed(s, m))
		return KITH_ABSENCE_DEPARTED;
	if (kith_directory_has_successor(s->host.directory, &m->mid))
		return KITH_ABSENCE_REPLACED;
	if (kith_member_may_sleep(m))
		return KITH_ABSENCE_ASLEEP;
	if (!kith_absence_is_announced(s, m))
		return KITH_ABSENCE_FAILED;
	return is_excused(s, m) ? KITH_ABSENCE_OFFLINE : KITH_ABSENCE_OVERDUE;
}

bool kith_absence_is_old_news(const struct kith_app *s, const struct kith_event *e)
{
	struct kith_member m;

	if (e->kind != KITH_EVENT_JOINED && e->kind != KITH_EVENT_SUSPECT &&
	    e->kind != KITH_EVENT_FAILED)
		return false;
	if (kith_node_member(s->host.node, &e->mid, &m) != 0)
		return false;
	if (m.status != KITH_STATUS_FAILED)
		return m.unconfirmed;
	/* A host that has restarted may have recorded the member as alive. */
	return m.since < s->born && !s->host.directory->names.is_restored;
}

bool kith_absence_ends(const struct kith_app *s, const struct kith_offer *o)
{
	return kith_offer_reason(o) == KITH_REASON_LEFT || has_departed(s, o->member) ||
	       (o->member->status == KITH_STATUS_FAILED && kith_member_may_sleep(o->member));
}

bool kith_absence_is_elsewhere(const struct kith_app *s, const struct kith_offer *o)
{
	return kith_offer_cause(o) == KITH_REASON_UNREACHABLE ||
	       (kith_offer_is_unreachable(o) && kith_reach_is_other_site(s->host.node, o->member));
}

const char *kith_absence_word(enum kith_absence absence)
{
	static const char *const words[KITH_ABSENCE_COUNT] = {
		"", "failed", "overdue", "offline", "replaced", "departed", "offline"};

	return words[absence];
}

const char *kith_shown_state(const struct kith_app *s, const struct kith_member *m)
{
	const enum kith_absence absence = kith_absence_of(s, m);
	const char *reach = kith_reach_word(s->host.node, m);

	if (m->quarantined)
		return "quarantined";
	if (absence != KITH_ABSENCE_NONE)
		return absence == KITH_ABSENCE_ASLEEP ? "asleep" : kith_absence_word(absence);
	if (reach != NULL && strcmp(reach, "none") == 0)
		return "unknown";
	return m->drained && m->status == KITH_STATUS_ALIVE ? "drained"
							    : kith_status_name(m->status);
}

const char *kith_shown_failure(const struct kith_app *s, const struct kith_member *m)
{
	const char *word = m->status == KITH_STATUS_FAILED ? kith_shown_state(s, m) : NULL;

	return word != NULL && strcmp(word, kith_status_name(m->status)) != 0 ? word : NULL;
}
