/* SPDX-License-Identifier: ISC */
/* kith version: prints the version of the command. */
#include "cli/verbs/verb.h"

#include "cli/common/answer.h"

#include <config.h>

static enum kith_exit kith_cmd_version(struct kith_cli *c, const struct kith_args *)
{
	struct kith_answer an;

	if (!c->json) {
		fprintf(c->out, "kith %s\n", PACKAGE_VERSION);
		return KITH_EXIT_YES;
	}
	kith_answer_init(&an, true);
	kith_answer_text(&an, "version", PACKAGE_VERSION);
	return kith_answer_print(&an, c);
}

const struct kith_verb kith_verb_version = {
	.group = "manage",
	.name = "version",
	.args = "",
	.synopsis = "print the version",
	.help = "Prints the version, like --version. For the daemon's, use kithd --version.",
	.via = kith_via_ignored,
	.run = kith_cmd_version,
};
