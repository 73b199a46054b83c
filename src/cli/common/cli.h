/* SPDX-License-Identifier: ISC */
/*
 * cli/common/cli.h: what one run of `kith` carries: the global flags, where output goes, and how it
 * failed.
 *
 * A run: dispatch.c finds the verb in the table, cli/common/args.h reads the flags into
 * struct kith_args, the verb's handler asks kithd (cli/rpc/caller.h), prints its answer and returns
 * an exit code. A handler that fails calls kith_cli_fail() and returns what it returned; the words
 * are printed once, by dispatch.c: to stderr, or with --json as the one JSON document on stdout.
 */
#ifndef KITH_CLI_CLI_H
#define KITH_CLI_CLI_H

#include "client/exchange.h"
#include "codec/calls.h"

#include <kith/types.h>
#include <stdio.h>

/* What the exit codes of calls.h mean. Columns: name, number, meaning; kith(1) says the same. */
#define KITH_EXITS(X) \
	X(YES, 0, "success") \
	X(NO, 1, "negative result: degraded, no match, not found, no answer to a ping") \
	X(USAGE, 2, "invalid command line") \
	X(UNREACHABLE, 3, "kithd is not reachable, or not ready") \
	X(FORBIDDEN, 4, "permission denied") \
	X(TIMEOUT, 5, "no answer within --timeout") \
	X(REFUSED, 6, "refused by kithd or a peer, or a file already exists") \
	X(BUG, 70, "internal or system error") \
	X(CONFIG, 78, "invalid configuration or other file")

struct kith_failure {
	enum kith_exit exit; /* KITH_EXIT_YES: nothing failed */
	bool is_told;        /* a document with the error is on stdout already */
	unsigned document;   /* the number of kithd's answer; see kith_cli_keep_document() */
	bool is_stop;        /* kithd refused only because it was stopping */
	char code[32];       /* word for programs: "daemon_down" */
	const char *outcome; /* of a change: "done", "refused", "not_sent" or "unknown"; else NULL */
	char message[512];
	char hint[512];      /* what to do about it, may have several lines; or "" */
};

struct kith_cli {
	FILE *out, *err;       /* borrowed */
	const char *program;   /* argv[0], to find kithd beside it; borrowed */
	const char *socket;    /* path of kithd's socket; borrowed, or socket_buf */
	char socket_buf[256];
	struct kith_default_socket default_socket; /* empty with --socket */
	struct kith_ssh *via;  /* the session through which calls reach kithd; borrowed; or NULL */
	const char *via_flag, *socket_flag; /* the values of --via and --socket; borrowed; or NULL */
	const char *passphrase; /* file with that of the authority, "-": standard input; or NULL */
	const char *idempotency_key; /* borrowed; or NULL */
	bool names_member;     /* the next successful call through --via sets `member` */
	char member[KITH_NAME_MAX + 3]; /* "web-1: ", which begins the next report of kith_cli_say() */
	bool is_change;        /* the verb changes something, so a failed request has an outcome */
	bool accepts_unstored; /* a change that kithd cannot store is only a warning */
	bool names_authority;  /* by --authority */
	bool json, plain, color, quiet, verbose;
	int64_t timeout_ms;    /* for each answer of kithd */
	bool timeout_given;    /* by --timeout; else a verb that takes long may raise it */
	const struct kith_verb *const *verbs; /* all verbs, then NULL; borrowed */
	size_t (*member_verb_len)(const struct kith_verb *const *verbs, const char *text); /* see verb.h */
	struct kith_failure failure;
};

/* Records why the run fails; the first call wins. hint may be NULL. Returns `code`'s exit. */
enum kith_exit kith_cli_fail(struct kith_cli *c, enum kith_exit exit, const char *code,
			     const char *hint, const char *format, ...)
	__attribute__((format(printf, 5, 6)));
/* The same for a failed system call: errno decides the exit code (EACCES, EPERM: denied; EEXIST:
 * refused; else bug), "what: reason" is the message. */
enum kith_exit kith_cli_fail_errno(struct kith_cli *c, int error, const char *hint,
				   const char *format, ...) __attribute__((format(printf, 4, 5)));
/* Keeps kithd's answer for the failure that is recorded next, so that --json prints all its keys. */
void kith_cli_keep_document(struct kith_cli *c, const struct kith_reply *reply);
/* Appends to the message of the recorded failure, and returns its exit code. */
enum kith_exit kith_cli_append(struct kith_cli *c, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Prints a line, and adds --via and --socket to each command in it that is meant for this member. */
void kith_cli_print_hint(const struct kith_cli *c, FILE *f, const char *line);
/* Prints the failure where it belongs. */
void kith_cli_report(struct kith_cli *c);
/* Prints lines to stderr, even with --quiet. */
void kith_cli_warn(struct kith_cli *c, const char *text);
/* Words for a person, to stderr; nothing with --quiet or --json. */
void kith_cli_say(struct kith_cli *c, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Returns the time limit of a wait that has no --for. */
int64_t kith_cli_wait_ms(const struct kith_cli *c);

#endif
