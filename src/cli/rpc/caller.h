/* SPDX-License-Identifier: ISC */
/*
 * cli/rpc/caller.h: asking kithd as a verb does (client/exchange.h has the connection). One request is
 * under way at a time, and each call has --timeout as its deadline, so kith never hangs.
 *
 * A failure is recorded in the run (cli/common/cli.h) with its cure: no socket or nobody behind it is
 * UNREACHABLE, no permission DENIED, silence TIMEOUT, an error of kithd what its answer says.
 */
#ifndef KITH_CLI_CALLER_H
#define KITH_CLI_CALLER_H

#include "cli/common/cli.h"
#include "client/outcome.h"

struct kith_caller {
	struct kith_cli *cli; /* borrowed */
	struct kith_exchange x;
	bool is_watching; /* it may wait for days: it ends when nobody reads the output any more */
	enum kith_temporary temporary; /* of the last open or call */
};

/* Connects and shakes hands. */
enum kith_exit kith_caller_open(struct kith_caller *k, struct kith_cli *c);
void kith_caller_close(struct kith_caller *k);
/* Calls `command`. `body` holds exactly one msgpack value (the arguments), or is NULL when the
 * command takes none. On KITH_EXIT_YES the answer's body is in *reply, which the caller has
 * initialised and finishes in any case. An answer "no" to the question is OK here. */
enum kith_exit kith_caller_call(struct kith_caller *k, const char *command,
				const struct kith_buf *body, struct kith_reply *reply);
/* The next record of a stream that the last call opened, however long it takes to come. */
enum kith_exit kith_caller_next(struct kith_caller *k, struct kith_reply *record);
/* Open, one call, close. The calls of a deployment script wait for a kithd that restarts. */
enum kith_exit kith_caller_ask(struct kith_cli *c, const char *command,
			       const struct kith_buf *body, struct kith_reply *reply);

#endif
