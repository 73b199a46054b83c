/* SPDX-License-Identifier: ISC */
/*
 * cli/rpc/ask.h: the steps that verbs share which ask kithd: arguments in, one call, the reply as it is
 * with --json, and times and addresses of replies as people read them.
 */
#ifndef KITH_CLI_ASK_H
#define KITH_CLI_ASK_H

#include "base/date.h"
#include "cli/common/answer.h"
#include "cli/rpc/caller.h"
#include "cli/common/text.h"

/* The arguments of a call: kith_write_...() to w, which is inside a map. */
struct kith_ask {
	struct kith_buf buf;
	struct kith_writer w;
};

void kith_ask_init(struct kith_ask *q);
/* Ends the map; asks; frees the arguments. `reply` is initialised and to be finished. */
enum kith_exit kith_ask(struct kith_ask *q, struct kith_cli *c, const char *command,
			struct kith_reply *reply);
/* Initialises `reply`, and asks with one argument, or with none if `text` is NULL. */
enum kith_exit kith_ask_plain(struct kith_cli *c, const char *command, const char *key,
			      const char *text, struct kith_reply *reply);
/* The same, but records no failure. Returns whether kithd has answered without an error. */
bool kith_ask_try(const struct kith_cli *c, const char *command, const char *key, const char *text,
		  struct kith_reply *reply);

/* "filter": words of the command line, none of them if there are none. */
void kith_ask_write_filter(struct kith_writer *w, char *const *words, int count);

/* Writes a duration in ms, unless `text` is NULL. An error message starts with `label`. */
enum kith_exit kith_ask_write_duration(struct kith_ask *q, struct kith_cli *c, const char *key,
				       const char *label, const char *text);

/* Which changes are meant. */
struct kith_watched {
	const char *kind;    /* "member", "service", or NULL for both */
	char *const *filter; /* words of the command line */
	int filter_count;
};

/* kith.changes: what came after *index (NULL: from now on), or the wait of `wait_ms` for it. */
enum kith_exit kith_ask_changes(struct kith_caller *k, const struct kith_watched *what,
				const uint64_t *index, int64_t wait_ms, struct kith_reply *reply);

/* Milliseconds under `path` as an age; "-" for null. */
const char *kith_ask_age(struct kith_value map, const char *path, char out[KITH_AGE_TEXT_MAX]);
/* How long ago an RFC 3339 time was by this host's clock; "-" for anything else or the future. */
const char *kith_ask_since(const char *stamp, char out[KITH_AGE_TEXT_MAX]);
/* Each text that takes `r` is whole, and lives as long as that reply. */
[[gnu::format(printf, 2, 3)]] const char *kith_ask_printf(struct kith_reply *r, const char *format, ...);
/* Returns the text with its control characters escaped, as kith_clean() does. */
const char *kith_ask_clean(struct kith_reply *r, const char *text);
/* The texts of the array under `path`, joined by `between`; "" when there are none. */
const char *kith_ask_texts(struct kith_reply *r, struct kith_value map, const char *path,
			   const char *between);
/* The map under `path`, of texts or numbers: "role=web rack=b7"; "" when it is empty. */
const char *kith_ask_pairs(struct kith_reply *r, struct kith_value map, const char *path);
/* "17.2" from "epoch" and "seq". */
const char *kith_ask_incarnation(struct kith_value map, char out[KITH_AGE_TEXT_MAX]);
/* Returns "drained_until" to the second, or "" if the map lacks it. */
const char *kith_ask_drain_end(struct kith_reply *r, struct kith_value map, char out[KITH_DATE_SECOND]);
/* Tells on stderr when this host may be cut off, with the age of what it knows. */
void kith_ask_warn(struct kith_cli *c, const struct kith_reply *r);
/* Prints a line for each of the map's "omitted_addrs", which begins with `label`. Plain output holds
 * only rows, so the lines then go to stderr. */
void kith_print_omitted_addrs(struct kith_cli *c, struct kith_reply *r, struct kith_value map,
			      const char *label);
/* Where a SERVICE is (codec/calls.h): "10.0.0.5:8080", "[fd00::5]:8080", "web.example.org"; all of its
 * addresses, or the first. */
const char *kith_service_place(struct kith_reply *r, struct kith_value s, bool all);

#endif
