/* SPDX-License-Identifier: ISC */
/* cli/rpc/choice.h: the instances that drain, undrain and override act on, on one host. */
#ifndef KITH_CLI_CHOICE_H
#define KITH_CLI_CHOICE_H

#include "cli/common/args.h"
#include "cli/rpc/ask.h"

/* clang-format off */
#define KITH_CHOICE_FLAGS \
	{"where", 0, "FILTER", "only the instances of NAME that match; repeatable"}, \
	{"everywhere", 0, NULL, "on each host that has such an instance, over ssh"}, \
	{"dry-run", 0, NULL, "with --everywhere: log in and list, but change nothing"}
#define KITH_CHOICE_HELP \
	"A NAME selects each instance of that service, unless it is also an ID here.\n" \
	"--everywhere logs in to each host by its member name, as the user of --via. It\n" \
	"stops at the first error, exits with 1 if a host is down, and is safe to repeat."
/* clang-format on */

struct kith_choice {
	const struct kith_args *args; /* the operand, and --where */
	const char *const *ids;	      /* instead of --where; then the operand is a name */
	size_t id_count;
};

/* Refuses the flags above without their operand, or without each other. */
enum kith_exit kith_choice_validate(struct kith_cli *c, const struct kith_args *a);
/* Writes the values of --where as "filter", if there are any. */
void kith_choice_write_filter(struct kith_writer *w, const struct kith_args *a);
/* Calls `command` with the choice, and with the arguments that `write` adds. Initialises *r. */
enum kith_exit kith_choice_ask(struct kith_cli *c, const struct kith_choice *s, const char *command,
			       void (*write)(struct kith_writer *w, const struct kith_args *a),
			       struct kith_reply *r);
/* Returns whether kithd has taken the operand for a name. */
bool kith_choice_is_named(const struct kith_reply *r);
/* Warns if the operand was an id, and is also the name of other instances. */
void kith_choice_warn(struct kith_cli *c, const struct kith_args *a, const struct kith_reply *r);

#endif
