/* SPDX-License-Identifier: ISC */
/*
 * api/state/proxies.h: the mappings of this host's proxies, as they reported them last.
 *
 * The proxy has no port of its own to scrape, so the status and the metrics of kithd show its counters.
 * Any reader may report, so the table is bounded, and a row can cause only notes.
 */
#ifndef KITH_QUERY_PROXIES_H
#define KITH_QUERY_PROXIES_H

#include "api/state/problems.h"

struct kith_proxy_row {
	char mapping[KITH_PROXY_MAPPING_SIZE], version[32];
	char last_avoided[KITH_PROXY_TEXT_SIZE], last_denied[KITH_PROXY_TEXT_SIZE],
		problem[KITH_PROXY_TEXT_SIZE];
	uint64_t counted[KITH_PROXY_RESULT_COUNT], open, avoided;
	uint16_t port;
	uint32_t uid, pid;
	uint64_t report;				/* the number of the last one */
	kith_us until;					/* it is gone unless it is reported again */
	kith_us failed_until, denied_until, full_until; /* of the notes */
};

/* Takes the arguments of kith.proxy_report from one process, in place of its earlier ones. */
void kith_proxies_take(struct kith_app *s, struct kith_value args, uint32_t uid, uint32_t pid);
/* Walks the current rows: *at = 0 to start. Returns NULL at the end. */
const struct kith_proxy_row *kith_proxies_next(const struct kith_app *s, uint32_t *at);

#endif
