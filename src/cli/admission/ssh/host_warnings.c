/* SPDX-License-Identifier: ISC */
#include "cli/admission/ssh/host_warnings.h"

/* A move replaces the authorities of the identity file, but not those of the configuration. */
void kith_host_warn_of_roots(struct kith_cli *c, const char *name, struct kith_reply *known,
			     const struct kith_chain *chain)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(known->root, "authorities"));
	struct kith_value listed;
	struct kith_mid id;

	while (kith_value_next(&walk, &listed)) {
		const char *hex = kith_reply_text(known, listed, "id", "");

		if (strcmp(kith_reply_text(known, listed, "kind", ""), "configured") == 0 &&
		    !kith_reply_bool(listed, "retired", false) &&
		    kith_vouch_read_id(listed, "id", &id) && !kith_chain_is_above(chain, NULL, &id))
			fprintf(c->err,
				"kith: warning: %s still trusts authority %s\n"
				"      It must, until all hosts have moved; see step 7 in "
				"kith-recovery(7).\n",
				name, hex);
	}
}

void kith_host_warn_of_namesakes(struct kith_cli *c, const char *name, const char *host_id)
{
	struct kith_value_walk walk;
	struct kith_value other;
	char id[KITH_ID_TEXT + 8];
	KITH_SCOPED_REPLY(r);

	(void)kith_ask_try(c, "kith.member", "name", host_id, &r);
	walk = kith_value_walk(kith_reply_get(r.root, "namesakes"));
	while (kith_value_next(&walk, &other))
		if (strcmp(kith_reply_text(&r, other, "state", ""), "alive") == 0)
			fprintf(c->err,
				"kith: warning: the live member %s is also called %s\n"
				"      Remove one of the two; see NAMES in kith-admission(7).\n",
				kith_clean(kith_reply_text(&r, other, "id", "?"), id, sizeof(id)),
				name);
}
