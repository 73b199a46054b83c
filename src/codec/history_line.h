/* SPDX-License-Identifier: ISC */
/*
 * One entry of the history as a line of tab-separated text:
 *
 *	CRC-32 of the rest (8 hex digits), Unix time in ms, the fields of KITH_HISTORY_FIELDS
 *
 * Damage costs only the lines that it touches. A later release may append fields.
 */
#ifndef KITH_QUERY_HISTORY_LINE_H
#define KITH_QUERY_HISTORY_LINE_H

#include <kith/types.h>

#define KITH_HISTORY_FIELDS(X)                                                                     \
	X(kind)	 /* "member", "service", "role", "failover", "change", "daemon" */                 \
	X(event) /* "failed", "removed", the name of a call */                                     \
	X(node)                                                                                    \
	X(service)                                                                                 \
	X(id) /* of the member or the instance, or the target of a change */                       \
	X(reason)                                                                                  \
	X(outcome) /* this field and the next ones describe a change */                            \
	X(interface)                                                                               \
	X(uid)                                                                                     \
	X(address)                                                                                 \
	X(sudo_user)

enum {
	KITH_HISTORY_FIELD_BYTES = 255, /* longer texts are cut */
	KITH_HISTORY_LINE_BYTES = 4096
};

/* The texts are borrowed; NULL means "". */
struct kith_history_entry {
	int64_t unix_ms;
#define X(name) const char *name;
	KITH_HISTORY_FIELDS(X)
#undef X
};

struct kith_history_query {
	uint64_t ticket;
	char name[KITH_HISTORY_FIELD_BYTES + 1]; /* a glob for node, service or id */
	int64_t from_unix_ms, to_unix_ms;
	uint32_t limit; /* of the newest matches */
};

/* How far the history reaches back. 0: it is empty. */
struct kith_history_reach {
	int64_t oldest_unix_ms;
	int64_t complete_unix_ms; /* the churn before this time has been dropped */
};

/* Returns the length with the newline. Control characters become blanks. */
size_t kith_history_format(const struct kith_history_entry *e, char line[KITH_HISTORY_LINE_BYTES]);
/* Removes the first line from `lines` and returns it with its newline, if it has one. */
struct kith_bytes kith_history_take_line(struct kith_bytes *lines);
/* Returns false if the line is damaged. Otherwise the texts of *e point into `texts`. */
bool kith_history_parse(struct kith_bytes line, char texts[KITH_HISTORY_LINE_BYTES],
			struct kith_history_entry *e);
/* Compares a name with the query's glob. Ignores the case of ASCII letters. */
bool kith_history_matches(const struct kith_history_query *q, const char *name);

#endif
