/* SPDX-License-Identifier: ISC */
#include "cli/admission/first_host.h"

#include "base/text.h"
#include "cli/admission/keys.h"
#include "cli/admission/vouch.h"
#include "cli/host/ssh.h"

#include <string.h>

enum { ANSWER_MS = 5000 };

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

/* Asks the kithd of KITH_VIA, or else the local one, whether it trusts the authority. */
static bool has_running_member(const struct kith_cli *c, const struct kith_args *a,
			       const struct kith_authority_file *authority)
{
	struct kith_cli other = *c;
	struct kith_ssh ssh;
	char id[2 * sizeof(struct kith_mid) + 1];
	struct kith_reply r;
	struct kith_mid own;
	bool is_trusted;

	other.timeout_ms = ANSWER_MS;
	if (kith_admit_authority_id(&other, authority, &own) != KITH_EXIT_YES)
		return false;
	kith_hex_write(own.b, sizeof(own.b), id);
	kith_reply_init(&r);
	is_trusted = kith_ssh_open_default(&other, a, &ssh) == KITH_EXIT_YES &&
		     kith_vouch_ask(&other, NULL, &r) == KITH_EXIT_YES &&
		     kith_vouch_find(&r, id).tree != NULL;
	kith_ssh_close(&other);
	kith_reply_fini(&r);
	return is_trusted;
}

bool kith_first_host_decide(struct kith_cli *c, const struct kith_args *a,
			    const struct kith_authority_file *authority,
			    const struct kith_signed *log, const char *name,
			    const struct kith_mid *id)
{
	if (authority->vouching_count > 0 || has_logged_other(log, name) ||
	    has_running_member(c, a, authority))
		return false;
	if (may_have_unlogged(log, id)) {
		kith_cli_say(c,
			     "%s: waits for the hosts of a ticket or a delegate\n"
			     "  If there are none, admit a second host; both then become ready.",
			     name);
		return false;
	}
	kith_cli_say(c, "%s: first host, since the signing log lists no other", name);
	return true;
}
