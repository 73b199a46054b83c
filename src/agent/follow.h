/* SPDX-License-Identifier: ISC */
/*
 * agent/follow.h: applies changes of the member's files while it runs. It polls, because a mounted
 * secret changes by a swap of links, which a watch on the file would miss.
 *
 *	ticket --> identity file --> the node's keys and certificate --> receipt
 */
#ifndef KITH_AGENT_FOLLOW_H
#define KITH_AGENT_FOLLOW_H

#include "files/receipt.h"
#include "host/enrol.h"
#include "host/saver.h"
#include <kith/agent.h>
#include <sys/stat.h>

struct kith_followed_file {
	struct stat seen;
	kith_us retry_due; /* KITH_NEVER once the file is applied */
	bool has_warned;
};

/* Starts as zeros. */
struct kith_follow {
	kith_us due;
	char ticket_path[KITH_PATH_MAX]; /* "": join_file is no ticket */
	struct kith_followed_file identity, ticket;
	uint32_t sums[KITH_RECEIPT_LINES], written[KITH_RECEIPT_LINES];

	/* The saver's thread owns these while is_storing. */
	struct kith_saver_task task;
	struct kith_enrolment enrolment;
	enum kith_file_result result;
	struct kith_report report;
	bool is_storing;
};

/* Reads the files that have changed, if that is due, and updates the receipt. */
void kith_agent_follow_tick(struct kith_agent *a, kith_us now);
/* Updates the receipt from the node's certificate and the other sums. */
void kith_follow_confirm(struct kith_agent *a);
/* Call it after the saver has ended. */
void kith_follow_fini(struct kith_follow *f);
/* Returns the public error for a file's result. */
int kith_agent_file_error(enum kith_file_result result);

#endif
