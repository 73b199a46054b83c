/* SPDX-License-Identifier: ISC */
#include "cli/admission/ssh/first_host.h"

static bool has_logged_other(const struct kith_signed *log, const char *name)
{
	for (size_t i = 0; i < log->count; i++)
		if (log->all[i].kind == KITH_SIGNED_HOST &&
		    strcmp(log->all[i].cert.name, name) != 0)
			return true;
	return false;
}

/* The hosts of tickets and delegates are not in the log. They may exist once any host has run. */
static bool may_have_unlogged(const struct kith_signed *log, const struct kith_mid *id)
{
	bool has_predecessor = false, has_delegation = false;

	for (size_t i = 0; i < log->count; i++) {
		const struct kith_signed_entry *e = &log->all[i];

		has_predecessor |=
			e->kind == KITH_SIGNED_HOST && memcmp(&e->id, id, sizeof(*id)) != 0;
		has_delegation |= e->kind == KITH_SIGNED_DELEGATION;
	}
	return has_predecessor && has_delegation;
}

bool kith_first_host_decide(struct kith_cli *c, const struct kith_signer *s, const char *name,
			    const struct kith_mid *id)
{
	if (s->file->vouching_count > 0 || has_logged_other(&s->log, name) ||
	    kith_signer_reaches_cluster(s))
		return false;
	if (may_have_unlogged(&s->log, id)) {
		kith_cli_say(c,
			     "%s: waits for the hosts of a ticket or a delegate\n"
			     "  If there are none, admit a second host; both then become ready.",
			     name);
		return false;
	}
	kith_cli_say(c, "%s: first host, since the signing log lists no other", name);
	return true;
}
