/* SPDX-License-Identifier: ISC */
#include "base/text.h"
#include "base/time.h"
#include "registry/checks_in.h"

#include <string.h>

static const struct entry *worst_of(const struct group *g)
{
	static const struct entry none = {
		.shown = {.health = KITH_SERVICE_PASSING, .is_known = true}};
	const struct entry *worst = NULL;

	for (const struct entry *e = g->entries; e < g->entries + g->count; e++)
		if (!kith_check_sets_tag(&e->shown.check) &&
		    (worst == NULL || e->shown.health > worst->shown.health ||
		     (e->shown.health == worst->shown.health && !worst->shown.is_known)))
			worst = e;
	return worst != NULL ? worst : &none;
}

/* A tag is never held down: a failover must not wait because of the one before it. */
static void follow_tags(struct kith_checks *c, struct group *g)
{
	uint32_t tagged = 0;

	for (uint32_t i = 0; i < g->count; i++)
		if (kith_check_sets_tag(&g->entries[i].shown.check) &&
		    g->entries[i].shown.health == KITH_SERVICE_PASSING)
			tagged |= UINT32_C(1) << i;
	if (tagged != g->tagged)
		g->revision = ++c->revision;
	g->tagged = tagged;
}

static bool has_reason(const struct entry *e)
{
	return e->shown.is_known && e->output != NULL;
}

static bool is_rising(const struct entry *e)
{
	return !e->shown.is_known && kith_checked_passes(&e->shown) > 0;
}

void kith_checks_set_verdict(struct kith_checks *c, struct group *g, kith_us now)
{
	const struct entry *worst = worst_of(g);
	const char *guess = is_rising(worst) ? KITH_CHECKS_RISING : KITH_CHECKS_UNCHECKED;
	const char *why = worst->shown.is_known ? worst->shown.output : guess;

	follow_tags(c, g);
	g->held_until = KITH_NEVER;
	if (g->verdict.health != worst->shown.health || g->verdict.since == 0)
		g->verdict.since = now;
	g->verdict.health = worst->shown.health;
	g->verdict.is_guess = !worst->shown.is_known;
	g->lacks_reason = !has_reason(worst);
	g->is_damped = false;
	g->is_rechecked &= worst->shown.health == KITH_SERVICE_CRITICAL;
	kith_check_note(g->verdict.note, worst->shown.health != KITH_SERVICE_PASSING ? why : "");
	g->revision = ++c->revision;
}

/* The note changes once for the whole wait, so that damping still saves records. */
static void hold_down(struct kith_checks *c, struct group *g, kith_us until)
{
	char note[2 * KITH_SERVICE_NOTE_MAX];
	struct kith_text t;

	g->held_until = until;
	if (g->is_damped)
		return;
	g->is_damped = true;
	kith_text_init(&t, note, sizeof(note));
	kith_text_str(&t, "held down for flapping");
	kith_text_str(&t, g->verdict.note[0] != '\0' ? ": " : "");
	kith_text_str(&t, g->verdict.note);
	kith_check_note(g->verdict.note, note);
	g->revision = ++c->revision;
}

/* An output may differ in every run, so the note follows it at a limited rate. The output of a
 * result that has not changed the health yet does not explain that health. */
static void follow_note(struct kith_checks *c, struct group *g, kith_us now,
			const struct entry *worst)
{
	char note[KITH_SERVICE_NOTE_MAX + 1];

	if (g->verdict.health == KITH_SERVICE_PASSING || !has_reason(worst) || worst->row > 0)
		return;
	kith_check_note(note, worst->output);
	if (strcmp(note, g->verdict.note) == 0)
		return;
	if (now < g->note_free_at) {
		g->held_until = g->note_free_at;
		return;
	}
	g->note_free_at = kith_us_add(now, KITH_CHECKS_NOTE_GAP);
	kith_checks_set_verdict(c, g, now);
	kith_checks_touch(c, g);
}

void kith_checks_judge(struct kith_checks *c, struct group *g, kith_us now)
{
	const struct entry *worst = worst_of(g);
	kith_us *free_at = &g->free_at[g->next_free];

	follow_tags(c, g);
	g->held_until = KITH_NEVER;
	if (worst->shown.health == g->verdict.health) {
		if (g->is_damped && now < *free_at)
			g->held_until = *free_at;
		else if (g->is_damped || (g->lacks_reason && has_reason(worst)) ||
			 (is_rising(worst) && strcmp(g->verdict.note, KITH_CHECKS_UNCHECKED) == 0))
			kith_checks_set_verdict(c, g, now); /* the reason, at least */
		else
			follow_note(c, g, now, worst);
		return;
	}
	if (worst->shown.health < g->verdict.health && !g->is_rechecked) {
		if (now < *free_at) {
			hold_down(c, g, *free_at);
			return;
		}
		*free_at = kith_us_add(now, KITH_CHECKS_BETTER_IN);
		g->next_free = (g->next_free + 1) % KITH_CHECKS_BETTER;
	}
	kith_checks_set_verdict(c, g, now);
}
