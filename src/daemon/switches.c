/* SPDX-License-Identifier: ISC */
#include "daemon/switches.h"

#include "api/state/history.h"
#include "daemon/daemon.h"
#include "host/clock.h"

#include <stdlib.h>
#include <string.h>

struct kith_switch {
	char name[KITH_FAILOVER_WORD_MAX + 1];
	char entry[KITH_FAILOVER_TEXT_SIZE]; /* in use; "": none */
	uint64_t index;			     /* of the list, at the last look */
};

void kith_switches_fini(struct kith_switches *s)
{
	free(s->lists);
	*s = (struct kith_switches){.lists = NULL};
}

void kith_switches_configure(struct kith_daemon *d)
{
	struct kith_switches old = d->switches, *s = &d->switches;
	const struct kith_failover *lists = kith_conf_failovers(d->conf, &s->count);

	s->index = UINT64_MAX;
	s->lists = s->count > 0 ? calloc(s->count, sizeof(*s->lists)) : NULL;
	if (s->lists == NULL)
		s->count = 0;
	for (uint32_t i = 0; i < s->count; i++) {
		for (uint32_t k = 0; k < old.count; k++)
			if (strcmp(old.lists[k].name, lists[i].name) == 0)
				s->lists[i] = old.lists[k];
		snprintf(s->lists[i].name, sizeof(s->lists[i].name), "%s", lists[i].name);
		s->lists[i].index = UINT64_MAX;
	}
	kith_switches_fini(&old);
}

static void look_at(struct kith_daemon *d, const struct kith_failover *list, struct kith_switch *s)
{
	const struct kith_failover_entry *used =
		kith_failover_choose(&d->directory, list, false, KITH_FOR_ANSWER);
	char entry[KITH_FAILOVER_TEXT_SIZE] = "", reason[2 * KITH_FAILOVER_TEXT_SIZE + 32];

	if (used != NULL)
		kith_failover_text(used, entry);
	if (strcmp(entry, s->entry) == 0)
		return;
	snprintf(reason, sizeof(reason), "to %s, from %s", used != NULL ? entry : "no entry",
		 s->entry[0] != '\0' ? s->entry : "no entry");
	kith_history_add(&d->app, (struct kith_history_entry){.kind = "failover",
							      .event = "switched",
							      .service = list->name,
							      .reason = reason});
	memcpy(s->entry, entry, sizeof(entry));
}

void kith_switches_turn(struct kith_daemon *d)
{
	if (d->switches.count == 0 || !kith_is_ready(&d->directory) ||
	    kith_directory_follow(&d->directory, kith_clock_now()) != 0 ||
	    d->switches.index == d->directory.index)
		return;
	d->switches.index = d->directory.index;
	for (uint32_t i = 0; i < d->switches.count; i++) {
		const struct kith_failover *list = &d->directory.routing.lists[i];
		const uint64_t index = kith_failover_index(
			&d->directory,
			(struct kith_bytes){(const uint8_t *)list->name, strlen(list->name)});

		if (index != d->switches.lists[i].index)
			look_at(d, list, &d->switches.lists[i]);
		d->switches.lists[i].index = index;
	}
}
