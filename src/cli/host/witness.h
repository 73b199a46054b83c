/* SPDX-License-Identifier: ISC */
/*
 * cli/host/witness.h: lets the keeper recognise a signal to kith's process group.
 *
 * The kernel does not report the target of a signal. The keeper therefore has a child, the witness,
 * and only one of the two is in kith's group. A signal that reaches that one alone was for the
 * group. A signal that reaches both was sent by name or to a cgroup, and may have missed the
 * program.
 *
 *	                     in kith's group     in another group
 *	without a terminal   witness             keeper, program
 *	on a terminal        keeper, program     witness
 *
 * A separate group lets kith drain before the program gets a signal, but a terminal serves only one
 * group. The program never leads a group, because it could then not call setsid().
 */
#ifndef KITH_CLI_WITNESS_H
#define KITH_CLI_WITNESS_H

#include <signal.h>
#include <stdint.h>

enum { KITH_WITNESS_ANSWER_MS = 2000 }; /* a stopped witness cannot answer */

struct kith_witness {
	pid_t pid;	/* 0 if there is none */
	int link;	/* -1 if there is none */
	bool is_inside; /* of kith's group, and the program is not */
	unsigned unanswered;
	struct kith_witness_copies {
		unsigned inside;	  /* without a copy outside, and not yet taken */
		int64_t outside_until_ms; /* until then, a copy inside is the same signal */
	} copies[NSIG];
};

/* Starts the witness, and separates the groups. The witness closes `unwanted_fd`.
 * Block all signals first. Returns false with errno. */
bool kith_witness_start(struct kith_witness *w, int unwanted_fd);
/* The same without any change of groups. */
bool kith_witness_start_inside(struct kith_witness *w, int unwanted_fd);
/* Counts a signal that the keeper has received. */
void kith_witness_add_own(struct kith_witness *w, int number);
/* Counts the signals that the witness has reported, without waiting. */
void kith_witness_update(struct kith_witness *w);
/* Waits until the witness has reported its copy of the signal, if it has one, or has died. */
void kith_witness_sync(struct kith_witness *w, int number);
/* Returns true once for each time that the signal was sent to kith's group. */
bool kith_witness_take(struct kith_witness *w, int number);
void kith_witness_end(struct kith_witness *w);

#endif
