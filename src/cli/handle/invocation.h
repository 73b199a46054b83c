/* SPDX-License-Identifier: ISC */
/* cli/handle/invocation.h: the environment and standard input that Serf gives a handler. */
#ifndef KITH_CLI_HANDLE_INVOCATION_H
#define KITH_CLI_HANDLE_INVOCATION_H

#include "client/reply.h"
#include <stdio.h>

struct kith_invocation {
	struct kith_reply *record; /* of kith.follow */
	struct kith_reply *stats;  /* Serf's, for this host's name and tags */
	const bool *skipped;	   /* for each of the record's members, or NULL */
};

void kith_invocation_write_input(const struct kith_invocation *in, FILE *f);
/* Sets the variables in this process. Returns false without memory. */
bool kith_invocation_export(const struct kith_invocation *in);

#endif
