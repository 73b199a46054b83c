/* SPDX-License-Identifier: ISC */
#include "sim/world/stability.h"

#include <inttypes.h>
#include <stdio.h>

enum { KEPT = 3 * STABILITY_WINDOW + 1 };

struct window {
	uint64_t detection_bytes_per_s, payload_bytes_per_s;
	bool is_light, is_lossy, is_slow, is_recovered;
};

/* Returns the window that ended `back` windows ago; all zero if the process is too young. */
static struct window window_of(const struct stability *s, uint64_t back)
{
	const uint64_t age = (back + 1) * STABILITY_WINDOW;
	const struct stability_sample *from, *to;
	uint64_t us, datagrams, dropped;

	if (s->count <= age)
		return (struct window){0};
	from = &s->samples[(s->count - 1 - age) % KEPT];
	to = &s->samples[(s->count - 1 - age + STABILITY_WINDOW) % KEPT];
	us = (uint64_t)(to->now - from->now);
	datagrams = to->datagrams - from->datagrams;
	dropped = to->dropped - from->dropped;
	return (struct window){
		.detection_bytes_per_s =
			(to->detection_bytes - from->detection_bytes) * KITH_SECOND / us,
		.payload_bytes_per_s = (to->payload_bytes - from->payload_bytes) * KITH_SECOND / us,
		.is_light = 4 * dropped <= datagrams,
		.is_lossy = datagrams >= STABILITY_LEAST_DATAGRAMS && 3 * dropped > datagrams,
		.is_slow = 3 * (dropped + to->delayed - from->delayed) > datagrams,
		.is_recovered = from->is_recovered && to->is_recovered,
	};
}

void stability_add(struct stability *s, uint32_t host, const struct stability_sample *sample,
		   checker_fail_fn *fail, void *ctx)
{
	struct window last;
	uint64_t ceiling = STABILITY_CEILING_BYTES_PER_S;
	char text[160];

	s->samples[s->count++ % KEPT] = *sample;
	last = window_of(s, 0);
	if (last.is_light)
		s->light_at = s->count;
	/* The retries in the first second of a loss can outnumber a whole window at rest. */
	if (s->count - s->light_at >= KEPT - 1 && last.is_lossy && window_of(s, 1).is_lossy &&
	    window_of(s, 2).is_lossy)
		ceiling = STABILITY_LOSSY_BYTES_PER_S;
	ceiling += (uint64_t)sample->served * STABILITY_SERVED_BYTES_PER_S;
	if (last.is_slow && last.detection_bytes_per_s > ceiling) {
		snprintf(text, sizeof(text),
			 "it sends %" PRIu64 " B/s for failure detection, and much is late or lost",
			 last.detection_bytes_per_s);
		fail(ctx, host, CHECKER_CEILING, text);
	}
	if (last.is_recovered &&
	    last.payload_bytes_per_s >
		    STABILITY_REST_BYTES_PER_S +
			    (uint64_t)sample->served * STABILITY_SERVED_BYTES_PER_S) {
		snprintf(text, sizeof(text), "it still sends %" PRIu64 " B/s",
			 last.payload_bytes_per_s);
		fail(ctx, host, CHECKER_RECOVERY, text);
	}
	if (sample->is_recovered && sample->missing != UINT32_MAX) {
		snprintf(text, sizeof(text), "its answers still lack an instance of member %u",
			 sample->missing);
		fail(ctx, host, CHECKER_RECOVERY, text);
	}
	if (sample->changes > STABILITY_CHANGES) {
		snprintf(text, sizeof(text),
			 "an instance of member %u has entered or left its answers %u times",
			 sample->changing, sample->changes);
		fail(ctx, host, CHECKER_CALM, text);
	}
}
