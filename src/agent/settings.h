/* SPDX-License-Identifier: ISC */
/* agent/settings.h: checks a struct kith_agent_config and parses its strings, without I/O. */
#ifndef KITH_AGENT_SETTINGS_H
#define KITH_AGENT_SETTINGS_H

#include "base/defaults.h"
#include "host/advertise.h"
#include "host/seeds.h"
#include <kith/agent.h>

struct kith_agent_settings {
	struct kith_selector listen;
	struct kith_advertise_setting advertise;
	struct kith_seeds_list seeds;
	uint8_t tags[KITH_TAGS_MAX];
	size_t tags_len;
	const char *name; /* borrowed; may be NULL */
	uint8_t authorities[KITH_AUTHORITIES_MAX][KITH_KEY_LEN], authority_count;
	enum kith_mesh mesh;
	struct kith_defaults choices;
};

/* *s starts as zeros. Returns 0, or KITH_EINVAL or KITH_ETOOBIG with a message in r. */
[[nodiscard]] int kith_agent_settings_read(struct kith_agent_settings *s,
					   const struct kith_agent_config *c,
					   struct kith_report *r);

#endif
