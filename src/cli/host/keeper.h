/* SPDX-License-Identifier: ISC */
/*
 * cli/host/keeper.h: the process between kith and a program; see child.h for kith's side.
 *
 * The keeper is a child subreaper, so everything that the program starts stays below it, in any
 * process group.
 *
 *	keeper to kith   an int: the program's pid, or a negative errno
 *	                 an int: the program's status, once it has exited
 *	                 an int: the answer to KITH_KEEPER_CLASSIFY
 *	                 end of file: no process is left to wait for
 *	kith to keeper   a struct kith_keeper_order
 *	                 end of file, as when kith is killed: end all processes
 */
#ifndef KITH_CLI_KEEPER_H
#define KITH_CLI_KEEPER_H

#include <stdint.h>
#include <sys/types.h>

struct kith_keeper_order {
	enum kith_keeper_action {
		KITH_KEEPER_SIGNAL, /* the program */
		KITH_KEEPER_SIGNAL_GROUP,
		KITH_KEEPER_SIGNAL_ALL,
		KITH_KEEPER_CLASSIFY, /* was kith's signal sent to its process group? */
		KITH_KEEPER_RELEASE   /* exit, and leave the processes running */
	} action;
	int number;
};

enum { KITH_KEEPER_FOR_KITH = -1, KITH_KEEPER_FOR_GROUP = -2 }; /* a status is never negative */
enum { KITH_CHILD_NOT_RUN = 126, KITH_CHILD_NOT_FOUND = 127 };	/* as in a shell */

struct kith_program {
	/* Set one of these two. A program gets its signals alone, so that it can stop its workers
	 * in order. A shell passes nothing on, so a script's processes are ended together, except
	 * for the daemons that it started. */
	char *const *argv; /* searched in PATH */
	const char *script;

	int input, output;     /* 0 keeps kith's; output replaces standard error too */
	int64_t kill_after_ms; /* from SIGTERM to SIGKILL */
	/* Signals to kith's group are not meant for it, and its leftovers deserve no warning. */
	bool is_companion;
	/* Runs in the new process, and returns false with errno. May be NULL. */
	bool (*prepare)(const void *ctx);
	const void *ctx;
};

/* Like fork(), but the child gets SIGTERM when its parent dies. */
pid_t kith_fork_bound(void);
/* Call it in a new process, with a socket of the type SOCK_SEQPACKET, and then exit. */
void kith_keeper_run(const struct kith_program *program, int link);

#endif
