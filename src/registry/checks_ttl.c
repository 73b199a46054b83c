/* SPDX-License-Identifier: ISC */
#include "base/text.h"
#include "base/time.h"
#include "registry/checks_in.h"

#include <string.h>

enum { STEPS = 8 };		 /* of a TTL; a pause of the process costs at most one of them */
#define PAUSE_MIN (50 * KITH_MS) /* an ordinary timer may be this late */

/* A failure lasts until the next report, so only the other states need their deadline on disk. */
static void take_report(struct kith_checks *c, struct group *g, struct entry *e, kith_us now,
			enum kith_service_health health, struct kith_bytes output)
{
	c->counted[KITH_CHECK_TTL][health]++;
	e->due = kith_us_add(now, interval_of(e));
	if (!e->has_report || health != e->shown.health ||
	    (health != KITH_SERVICE_CRITICAL && e->due > e->shown.believed))
		kith_checks_touch(c, g);
	e->has_report = true;
	e->awake_at = now;
	e->was_paused = false;
	kith_checks_set_output(c, e, output);
	set_health(e, now, health);
}

int kith_checks_report(struct kith_checks *c, kith_us now, const char *id,
		       enum kith_service_health health, struct kith_bytes output)
{
	int rc = KITH_ENOTFOUND;

	for (uint32_t g = 0; g < c->count; g++) {
		for (uint32_t i = 0; i < c->all[g]->count; i++) {
			struct entry *e = &c->all[g]->entries[i];

			if (strcmp(e->shown.check.id, id) != 0)
				continue;
			if (e->shown.check.kind == KITH_CHECK_TTL) {
				take_report(c, c->all[g], e, now, health, output);
				kith_checks_judge(c, c->all[g], now);
				rc = 0;
			} else if (rc != 0) {
				rc = KITH_EINVAL;
			}
		}
	}
	kith_checks_set_deadline(c);
	return rc;
}

void kith_checks_excuse_pauses(struct kith_checks *c)
{
	c->excuses_pauses = true;
	kith_checks_set_deadline(c);
}

bool kith_checks_are_pauses_excused(const struct kith_checks *c)
{
	return c->excuses_pauses;
}

kith_us kith_ttl_deadline(const struct kith_checks *c, const struct entry *e)
{
	if (!c->excuses_pauses || e->due == KITH_NEVER)
		return e->due;
	return kith_us_min(e->due, kith_us_add(e->awake_at, interval_of(e) / STEPS));
}

/* The step before a pause counts, so that a TTL still expires if every tick is late. After the
 * first pause one step remains, because a heartbeat may wait unread. */
static void excuse_pause(struct kith_checks *c, struct group *g, struct entry *e, kith_us now)
{
	const kith_us late_us = kith_us_elapsed(kith_ttl_deadline(c, e), now);

	e->awake_at = now;
	if (late_us < PAUSE_MIN)
		return;
	e->due = kith_us_add(e->due, late_us);
	if (!e->was_paused)
		e->due = kith_us_max(e->due, kith_us_add(now, interval_of(e) / STEPS));
	e->was_paused = true;
	if (e->has_report && e->due > e->shown.believed)
		kith_checks_touch(c, g);
}

/* Consul's clients look for the first words. The last report gets a line of its own, because the
 * first line is gossiped and the output of a passing check is private. */
static void expire(struct kith_checks *c, struct group *g, struct entry *e, kith_us now)
{
	char output[KITH_CHECK_OUTPUT_MAX + 64];
	struct kith_text t;

	kith_text_init(&t, output, sizeof(output));
	kith_text_str(&t, KITH_CHECKS_EXPIRED);
	if (e->output != NULL && e->output[0] != '\0') {
		kith_text_str(&t, "\nlast report: ");
		kith_text_str(&t, e->output);
	}
	if (strncmp(e->shown.output, KITH_CHECKS_EXPIRED, strlen(KITH_CHECKS_EXPIRED)) != 0)
		kith_checks_set_output(c, e, kith_bytes_of(output));
	c->counted[KITH_CHECK_TTL][KITH_SERVICE_CRITICAL]++;
	set_health(e, now, KITH_SERVICE_CRITICAL);
	e->due = KITH_NEVER; /* until it is reported again */
	kith_checks_touch(c, g);
}

void kith_ttl_tick(struct kith_checks *c, struct group *g, struct entry *e, kith_us now)
{
	if (c->excuses_pauses)
		excuse_pause(c, g, e, now);
	if (now >= e->due)
		expire(c, g, e, now);
}
