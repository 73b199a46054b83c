/* SPDX-License-Identifier: ISC */
/* kith leave: leaves the cluster and stops kithd. */
#include "cli/verbs/verb.h"

#include "cli/rpc/change.h"

enum {
	LEAVE_TIMEOUT_MS = 15000 /* kithd itself gives up after 10 s */
};

static enum kith_exit kith_cmd_leave(struct kith_cli *c, const struct kith_args *a)
{
	struct kith_reply r;
	enum kith_exit got;

	(void)a;
	if (!c->timeout_given)
		c->timeout_ms = LEAVE_TIMEOUT_MS;
	got = kith_change_call(c, "kith.leave", NULL, &r);
	if (got == KITH_EXIT_YES) {
		kith_cli_say(c, "this host has left the cluster; kithd is stopping");
		kith_cli_say(c, "To rejoin: systemctl start kithd");
	}
	kith_reply_fini(&r);
	return got;
}

const struct kith_verb kith_verb_leave = {
	.group = "change",
	.name = "leave",
	.args = "",
	.synopsis = "leave the cluster gracefully and stop kithd",
	.help = "Leaves the cluster and stops kithd. Other members list this host as left, not\n"
		"failed. To rejoin, start kithd again.",
	.run = kith_cmd_leave,
};
