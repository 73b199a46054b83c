/* SPDX-License-Identifier: ISC */
/* cli/rpc/change.h: calls that change the state of kithd. */
#ifndef KITH_CLI_CHANGE_H
#define KITH_CLI_CHANGE_H

#include "cli/rpc/ask.h"

/* Like kith_ask(); with --json it also prints the reply. */
enum kith_exit kith_change_ask(struct kith_cli *c, const char *command, struct kith_ask *q,
			       struct kith_reply *r);
/* The same with a member's name as the only argument, or with none (NULL). Initialises *r. */
enum kith_exit kith_change_call(struct kith_cli *c, const char *command, const char *name,
				struct kith_reply *r);
/* Returns whether kithd reports that all was as requested already. */
static inline bool kith_change_is_none(const struct kith_reply *r)
{
	return kith_reply_bool(r->root, "unchanged", false);
}
/* Warns if kithd applied the change but has not published it yet. */
void kith_change_warn(struct kith_cli *c, const struct kith_reply *r);
/* Prints the warning of one registration, if it has any. */
void kith_change_warn_of(struct kith_cli *c, struct kith_value registration);

#endif
