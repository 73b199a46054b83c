/* SPDX-License-Identifier: ISC */
/* cli/handle/handlers.h: reads handler definitions. kith-events(7) has the syntax. */
#ifndef KITH_CLI_HANDLE_HANDLERS_H
#define KITH_CLI_HANDLE_HANDLERS_H

#include "files/report.h"

enum {
	KITH_HANDLERS_MAX = 64, /* each uses two of kithd's 256 connections */
	KITH_HANDLER_NAME_MAX = 63,
	KITH_HANDLER_LINE_MAX = 4096,
	KITH_HANDLER_TIMEOUT_MS = 600000
};

/* Unused bytes are zero, so that memcmp() compares two definitions. */
struct kith_handler {
	int64_t timeout_ms;
	char name[KITH_HANDLER_NAME_MAX + 1];
	char types[KITH_HANDLER_LINE_MAX], script[KITH_HANDLER_LINE_MAX];
	char from[KITH_HANDLER_LINE_MAX]; /* blank-separated; "" for every member */
};

/* Allocate it with calloc(): it is large, and most pages stay untouched. */
struct kith_handlers {
	unsigned count;
	struct kith_handler at[KITH_HANDLERS_MAX];
};

/* Adds the handlers of a file's text. Each error adds a line to the report. */
void kith_handlers_parse(struct kith_handlers *all, const char *file, struct kith_bytes text,
			 struct kith_report *report);
/* Adds a handler in Serf's form, [TYPES=]SCRIPT, named after its hash. `from` may be NULL. */
void kith_handlers_add(struct kith_handlers *all, const char *spec, const char *from,
		       struct kith_report *report);

#endif
