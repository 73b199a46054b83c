/* SPDX-License-Identifier: ISC */
/* Collects the history's entries in memory. The saver's thread writes them and runs the searches. */
#ifndef KITH_DAEMON_JOURNAL_H
#define KITH_DAEMON_JOURNAL_H

#include "daemon/runtime/journal_file.h"
#include "host/saver.h"

#include <ev.h>

struct kith_daemon;

/* Instances change while kithd is down, and a crash loses the newest entries. Once it has joined,
 * kithd therefore compares each instance's last entry with its present state. */
enum kith_comparison {
	KITH_COMPARISON_WAITS,
	KITH_COMPARISON_DUE,
	KITH_COMPARISON_READ,
	KITH_COMPARISON_ENDED
};

struct kith_journal {
	struct kith_buf lines; /* wait for the next task */
	uint64_t lost;	       /* entries that did not fit there */
	uint64_t lost_in_all;
	ev_timer timer;	    /* starts the next task */
	kith_us busy_since; /* KITH_NEVER: no task is in progress */
	bool is_failing, is_urgent;
	enum kith_comparison comparison;

	/* The saver's thread owns the rest during a task. */
	struct kith_saver_task task;
	struct kith_buf writing; /* keeps the lines of a failed write */
	size_t max_bytes;
	bool has_search, has_comparison;
	struct kith_buf latest; /* the entries still to compare */
	struct kith_journal_search search;
	int write_error, search_error;
};

void kith_journal_start(struct kith_daemon *d);
void kith_journal_turn(struct kith_daemon *d);
/* Returns true once, when the comparison has freed its copy of the history. */
bool kith_journal_end_comparison(struct kith_journal *j);
/* Writes the remaining entries. Call it after the saver has ended. */
void kith_journal_stop(struct kith_daemon *d);
/* Records an event of kithd itself. */
void kith_journal_note(struct kith_daemon *d, const char *event, const char *reason);
/* Returns true while writes fail or hang. */
bool kith_journal_is_behind(const struct kith_journal *j);

/* The callbacks `record` and `search` of struct kith_rpc_host. */
void kith_journal_record(void *daemon, const struct kith_history_entry *e);
bool kith_journal_request_search(void *daemon);

#endif
