/* SPDX-License-Identifier: ISC */
/* proxy/load.h: reads the settings and lets kithd judge them, for a start, a check and a reload alike. */
#ifndef KITH_PROXY_LOAD_H
#define KITH_PROXY_LOAD_H

#include "proxy/report.h"

struct kith_proxy_load {
	/* The caller sets these, and zeroes the rest. */
	const char *socket, *path; /* borrowed; each may be NULL */
	char *const *lines;	   /* borrowed: those of the command line, then NULL */

	struct kith_proxy_settings settings;
	struct kith_proxy_report report;
	enum kith_exit exit;
	char why[KITH_PROXY_WHY_SIZE]; /* unless the exit is KITH_EXIT_YES */
};

/* It blocks. A kithd that is down or not ready objects to nothing, because the proxy may start first. */
void kith_proxy_load(void *load);
void kith_proxy_load_end(struct kith_proxy_load *l);

#endif
