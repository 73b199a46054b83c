/* SPDX-License-Identifier: ISC */
#include "sim/world/user_events.h"

#include "sim/world/process.h"
#include "sim/world/report.h"
#include "sim/world/watch.h"

#include <assert.h>
#include <string.h>

int user_events_send(struct cluster *c, uint32_t origin, const char *name, size_t payload_bytes)
{
	uint8_t payload[KITH_BROADCAST_BYTES_MAX];
	const struct kith_content content = {.name = {(const uint8_t *)name, strlen(name)},
					     .payload = {payload, payload_bytes}};
	struct kith_broadcast sent;
	int rc;

	assert(payload_bytes <= sizeof(payload));
	c->user_event_bytes += payload_bytes;
	c->user_event_count++;
	for (size_t i = 0; i < payload_bytes; i++)
		payload[i] = (uint8_t)kith_rng_mix(c->user_event_count * sizeof(payload) + i);
	rc = kith_node_user_event(cluster_node(c, origin), cluster_clock(c, origin), &content,
				  &sent);
	if (rc == 0) {
		sent.content = content; /* the checker must not rely on the node's copy */
		watch_user_event(&c->nodes[origin], &sent);
	}
	process_tick(&c->nodes[origin]);
	return rc;
}

struct user_events user_events_read(struct cluster *c, uint32_t host, uint32_t origin,
				    const char *name)
{
	struct kith_broadcast e = {0};
	struct user_events seen = {0};
	uint32_t epoch = 0;

	while (kith_node_user_event_next(cluster_node(c, host), e.index, &e)) {
		if (cluster_index(c, &e.origin) != origin || e.content.name.len != strlen(name) ||
		    memcmp(e.content.name.p, name, strlen(name)) != 0)
			continue;
		CLUSTER_CHECK(c, strcmp(e.certificate->name, c->nodes[origin].name) == 0,
			      "an event of %s has the certificate of %s", c->nodes[origin].name,
			      e.certificate->name);
		seen.count++;
		seen.expired += e.expired;
		seen.lost += e.lost;
		seen.last_seq = e.seq;
		seen.has_epochs_reversed |= e.epoch < epoch;
		epoch = e.epoch;
	}
	return seen;
}
