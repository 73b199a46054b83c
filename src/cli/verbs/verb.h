/* SPDX-License-Identifier: ISC */
/*
 * cli/verbs/verb.h: describes a verb of `kith`. Dispatch, help, the completion and the check of the
 * manual page all read these descriptions. src/cli/README.md explains how to add one.
 */
#ifndef KITH_CLI_VERB_H
#define KITH_CLI_VERB_H

#include "cli/common/args.h"

/* What the shell's completion offers for operands. */
enum kith_operands {
	KITH_OPERANDS_NONE,
	KITH_OPERANDS_MEMBERS, /* names that kithd knows */
	KITH_OPERANDS_FILTERS, /* names and filter words */
	KITH_OPERANDS_SERVICES, /* names that kithd knows */
	KITH_OPERANDS_NAMES, /* those of members and of services */
	KITH_OPERANDS_LOCAL_IDS, /* the ids of this host's services, and the `words` of the row */
	KITH_OPERANDS_FILES,
	KITH_OPERANDS_COMMAND, /* a program, with flags of its own */
	KITH_OPERANDS_VERBS,
	KITH_OPERANDS_WORDS /* the `words` of the row */
};

/* What --via and KITH_VIA mean for a command. */
enum kith_via {
	KITH_VIA_USED,
	KITH_VIA_NEEDLESS, /* both are accepted, but this form of the verb asks no kithd */
	KITH_VIA_IGNORED,  /* the variable is ignored, and the flag refused */
	KITH_VIA_REFUSED   /* the command acts on this host's files or programs */
};

/* The lists name flags of the verb, separated by blanks. A flag that is in neither list only causes a
 * warning, so that the scripts that pass it keep working. */
struct kith_subcommand {
	const char *name; /* NULL ends a table */
	const char *args;
	int operands_min, operands_max; /* after its name; max -1: any number */
	const char *flags;
	const char *refused; /* to ignore one of these could do harm; "*" stands for all others */
	const char *help;
};

struct kith_verb {
	const char *group;    /* "look", "test", "change", "manage" */
	const char *name;
	const char *args;     /* "NODE", "[FILTER...]"; "" for none */
	const char *synopsis; /* one line */
	const char *help;     /* paragraphs, wrapped at 78 columns */
	const char *example;  /* the words after the verb, which tests/cli/examples.sh runs; or NULL */
	const struct kith_flag *flags; /* its own; NULL: none */
	int operands_min, operands_max; /* max -1: any number */
	enum kith_operands operands;
	const char *words; /* blank-separated; or NULL */
	const struct kith_subcommand *subcommands; /* the first operand names one; or NULL */
	enum kith_via (*via)(const struct kith_args *a); /* NULL: KITH_VIA_USED */
	bool asks_own_kithd; /* although it refuses --via */
	enum kith_exit (*run)(struct kith_cli *c, const struct kith_args *a);
};

/* Every verb, by group, in the order of `kith help --json`. cmd_NAME.c defines kith_verb_NAME. */
#define KITH_VERBS(X) \
	X(status) \
	X(members) \
	X(services) \
	X(dns) \
	X(pick) \
	X(failover) \
	X(why) \
	X(history) \
	X(watch) \
	X(wait) \
	X(stats) \
	X(ping) \
	X(rtt) \
	X(init) \
	X(admit) \
	X(ticket) \
	X(join) \
	X(start) \
	X(leave) \
	X(forget) \
	X(renew) \
	X(revoke) \
	X(release) \
	X(chaos) \
	X(tag) \
	X(register) \
	X(deregister) \
	X(override) \
	X(drain) \
	X(undrain) \
	X(check) \
	X(promote) \
	X(report) \
	X(run) \
	X(containers) \
	X(event) \
	X(query) \
	X(handle) \
	X(proxy) \
	X(authority) \
	X(config) \
	X(reload) \
	X(key) \
	X(issued) \
	X(demo) \
	X(remote) \
	X(completion) \
	X(help) \
	X(version)

#define X(name) extern const struct kith_verb kith_verb_##name;
KITH_VERBS(X)
#undef X

enum kith_via kith_via_ignored(const struct kith_args *a);
enum kith_via kith_via_refused(const struct kith_args *a);
/* NULL: no such verb. */
const struct kith_verb *kith_verb_find(const struct kith_verb *const *verbs, const char *name);
/* If `text` begins with a command that addresses one member, returns the length of the words that
 * decide so, after which --via and --socket belong. Otherwise returns 0. */
size_t kith_member_verb_len(const struct kith_verb *const *verbs, const char *text);
/* USAGE: the verb has no such subcommand. */
enum kith_exit kith_subcommand_find(struct kith_cli *c, const struct kith_verb *verb, const char *name,
				    const struct kith_subcommand **found);
/* The verb that was probably meant, or NULL. */
const struct kith_verb *kith_verb_guess(const struct kith_verb *const *verbs, const char *name);
/* Returns a hint for an unknown verb if the guess alone would mislead, and otherwise NULL. */
const char *kith_verb_advice(const char *name);

#endif
