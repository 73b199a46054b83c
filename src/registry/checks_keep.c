/* SPDX-License-Identifier: ISC */
#include "registry/checks_in.h"

#include "base/time.h"

#include <string.h>

void kith_checks_touch(struct kith_checks *c, struct group *g)
{
	for (uint32_t i = 0; i < g->count; i++)
		if (g->entries[i].shown.check.kind == KITH_CHECK_TTL)
			g->is_unsaved = c->has_unsaved = true;
}

const char *kith_checks_take_unsaved(struct kith_checks *c, uint32_t *at)
{
	while (c->has_unsaved && *at < c->count) {
		struct group *g = c->all[(*at)++];

		if (g->is_unsaved) {
			g->is_unsaved = false;
			return g->service;
		}
	}
	c->has_unsaved = false;
	return NULL;
}

void kith_checks_lease(struct kith_checks *c, kith_us slack)
{
	for (uint32_t g = 0; g < c->count; g++) {
		for (uint32_t i = 0; i < c->all[g]->count; i++) {
			struct entry *e = &c->all[g]->entries[i];

			e->shown.is_suspended = slack == 0 && is_ttl(e) && e->shown.is_known;
			if (e->has_report || e->shown.is_suspended)
				e->shown.believed =
					e->due != KITH_NEVER ? kith_us_add(e->due, slack) : 0;
		}
	}
}

static void restore(struct kith_checks *c, struct entry *e, kith_us now,
		    const struct kith_check_stored *s)
{
	/* What is believed for longer than it ever is was said before the machine booted. */
	const bool is_believed =
		!s->needs_pass && s->believed > now &&
		s->believed - now <= kith_us_add(interval_of(e), KITH_CHECKS_BELIEVED);

	/* The initial health bridges the start of a server, which may not have started in this
	 * boot. No registration would give a configured check that health back. */
	e->has_lapsed = !is_believed && is_ttl(e) && s->is_of_server &&
			!e->shown.check.is_configured &&
			(s->needs_pass ||
			 (!s->is_of_this_boot && e->shown.health != KITH_SERVICE_CRITICAL));
	if (e->has_lapsed) {
		e->shown.health = KITH_SERVICE_CRITICAL;
		e->shown.needs_pass = true;
	}
	if (e->has_lapsed || (is_ttl(e) && !s->is_of_this_boot))
		e->shown.awaited_until = kith_us_add(now, interval_of(e));
	if (!is_believed && !(is_ttl(e) && s->note != NULL && s->health >= e->shown.health))
		return;
	set_health(e, now, s->health);
	if (s->note != NULL)
		kith_checks_set_output(c, e, kith_bytes_of(s->note));
	if (e->output == NULL)
		e->shown.output = "not checked since kithd restarted";
	if (is_believed)
		e->shown.believed = s->believed;
	if (is_believed && is_ttl(e))
		e->due = kith_us_min(e->due, s->believed);
}

void kith_checks_resume(struct kith_checks *c, kith_us now, const char *service,
			const struct kith_check_stored *s)
{
	struct group *g = kith_checks_group(c, service);

	for (uint32_t i = 0; g != NULL && i < g->count; i++) {
		if (strcmp(g->entries[i].shown.check.id, s->id) != 0)
			continue;
		if (s->needs_pass)
			kith_checks_forget(c, g, &g->entries[i], now);
		restore(c, &g->entries[i], now, s);
		kith_checks_set_verdict(c, g, now);
		kith_checks_set_deadline(c);
	}
}
