/* SPDX-License-Identifier: ISC */
/*
 * cli/host/child.h: supervises a program for kith run, --on-change and kith handle.
 *
 *	start -> poll `link`, and update -> end, or release -> wait
 *
 * The program runs below a keeper process (keeper.h), which ends it and its descendants even if
 * kith is killed. A script shares kith's process group; a program does so only on a terminal.
 */
#ifndef KITH_CLI_CHILD_H
#define KITH_CLI_CHILD_H

#include "cli/host/keeper.h"
#include "cli/host/signals.h"

#include <stdio.h>

enum { KITH_SCRIPT_KILL_AFTER_MS = 5000 };

struct kith_child {
	pid_t pid, keeper;
	int link;   /* to the keeper; -1 once the keeper has finished */
	int status; /* the exit status, or 128 plus a signal */
	bool has_exited;
	unsigned unanswered; /* questions to the keeper */
	int answer;	     /* the latest */
};

/* Returns an empty file for a program's input, or NULL with errno.
 * Unlike a pipe, a file cannot block kith if the program does not read. */
FILE *kith_child_new_input(void);
/* Call it after writing the input. Returns false if a write failed. */
bool kith_child_rewind(FILE *input);
/* Returns 0 or an errno. A script whose shell cannot run exits with KITH_CHILD_NOT_RUN instead. */
int kith_child_start(struct kith_child *ch, const struct kith_program *program);
/* Reads the keeper's reports, without waiting. */
void kith_child_update(struct kith_child *ch);
/* Sets s->is_for_group. Call it once for each signal that kith receives. */
void kith_child_classify(struct kith_child *ch, struct kith_signal *s);
/* Returns true if the program has received this signal too, as a member of kith's group. */
bool kith_child_has_received(const struct kith_child *ch, const struct kith_signal *s);
/* Signals the program. A signal for kith's group goes to the program's group. */
void kith_child_signal(const struct kith_child *ch, const struct kith_signal *s);
/* Signals the program and its descendants. */
void kith_child_signal_all(const struct kith_child *ch, int number);
/* Passes on a signal that kith has received. kith is suspended together with its program. */
void kith_child_pass(const struct kith_child *ch, const struct kith_signal *s);
/* Starts to end the program and its descendants: SIGTERM, and later SIGKILL. */
void kith_child_end(const struct kith_child *ch);
/* Lets the descendants of an exited program live on. Has no effect after kith_child_end(). */
void kith_child_release(const struct kith_child *ch);
/* Waits until an end or a release is complete. */
void kith_child_wait(struct kith_child *ch);

#endif
