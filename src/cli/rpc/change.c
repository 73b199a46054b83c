/* SPDX-License-Identifier: ISC */
#include "cli/rpc/change.h"

#include <inttypes.h>

enum kith_exit kith_change_ask(struct kith_cli *c, const char *command, struct kith_ask *q,
			       struct kith_reply *r)
{
	const enum kith_exit got = kith_ask(q, c, command, r);

	return got == KITH_EXIT_YES && c->json ? kith_answer_value(c, r->root) : got;
}

enum kith_exit kith_change_call(struct kith_cli *c, const char *command, const char *name,
				struct kith_reply *r)
{
	struct kith_ask q;

	kith_reply_init(r);
	kith_ask_init(&q);
	if (name != NULL)
		kith_write_key_text(&q.w, "name", name);
	return kith_change_ask(c, command, &q, r);
}

void kith_change_warn_of(struct kith_cli *c, struct kith_value registration)
{
	struct kith_bytes text;

	if (kith_value_text(kith_reply_get(registration, "warning"), &text))
		fprintf(c->err, "kith: %.*s\n", (int)text.len, (const char *)text.p);
}

void kith_change_warn(struct kith_cli *c, const struct kith_reply *r)
{
	struct kith_value_walk imported = kith_value_walk(kith_reply_get(r->root, "imported"));
	struct kith_value registration = kith_reply_get(r->root, "registered");
	uint64_t backlog;

	do
		kith_change_warn_of(c, registration);
	while (kith_value_next(&imported, &registration));
	if (kith_value_u64(kith_reply_get(r->root, "backlog"), &backlog))
		kith_cli_say(c,
			     "kith: not published yet: the change waits for this host's rate "
			     "limit, in a "
			     "backlog of %" PRIu64 "\n"
			     "      kith status shows the backlog until it is cleared",
			     backlog);
}
