/* SPDX-License-Identifier: ISC */
/*
 * cli/rpc/reach.h: whether a change that kithd has stored can spread to the other members.
 *
 * The member list alone does not tell. A kithd that has just started or just been cut off lists
 * silent members as alive, and one failed member does not make it isolated. So a member must
 * answer. Gossip travels by UDP, so after an answer by TCP alone, a sync must also have run.
 */
#ifndef KITH_CLI_REACH_H
#define KITH_CLI_REACH_H

#include "cli/rpc/ask.h"

enum kith_reach {
	KITH_REACH_OK,		/* a member has answered, or no other one should be running */
	KITH_REACH_MOST_FAILED, /* one has answered, but many hosts of tickets have vanished */
	KITH_REACH_UNKNOWN,	/* no other member runs, as far as kithd knows, but one should */
	KITH_REACH_CUT_OFF /* kithd is unanswered, in a minority, expired, or alone and not ready */
};

/* A change that will expel kithd itself, so that no sync can carry it. */
struct kith_expulsion {
	bool (*hits)(const void *context, const char *id); /* whether it expels that member too */
	const void *context;
};

/* Reports no failure. Takes about 6 s if the members are silent, and up to 20 s without UDP.
 * `coming` is NULL if kithd has the change already. */
enum kith_reach kith_reach_test(const struct kith_cli *c, const struct kith_expulsion *coming);

#endif
