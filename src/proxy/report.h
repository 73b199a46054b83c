/* SPDX-License-Identifier: ISC */
/*
 * proxy/report.h: sends the counters to kithd, and asks it about mappings. The functions that talk to
 * kithd block for up to two seconds at a time, so the loop calls them through proxy/work.h.
 */
#ifndef KITH_PROXY_REPORT_H
#define KITH_PROXY_REPORT_H

#include "client/exchange.h"
#include "proxy/route.h"

/* One call of kith.proxy_report. Starts as all zeros. */
struct kith_proxy_report {
	const char *socket; /* borrowed; NULL: the default */
	struct kith_buf body;
	struct kith_reply reply;
	bool is_answered;
};

/* Prepares the call, with the routes that have a mapping. `routes` may be NULL. */
void kith_proxy_report_begin(struct kith_proxy_report *r, const char *socket,
			     struct kith_link *routes, bool was_full);
void kith_proxy_report_send(void *report);
void kith_proxy_report_end(struct kith_proxy_report *r);
/* Returns false, with the reason, if the mapping's port is that of a local service. An application's
 * service counts only against a new mapping, so that no application can stop a running one. */
[[nodiscard]] bool kith_proxy_report_admits(struct kith_proxy_report *r,
					    const struct kith_mapping *m, bool is_new,
					    char why[KITH_PROXY_WHY_SIZE]);
/* Looks the mapping's instances up once. Returns 0, or the library's error with its reason. */
[[nodiscard]] int kith_proxy_try_query(const char *socket, const struct kith_mapping *m,
				       char why[KITH_PROXY_WHY_SIZE]);

#endif
