/* SPDX-License-Identifier: ISC */
#include "cli/admission/first_host.h"

#include "base/text.h"
#include "cli/admission/keys.h"
#include "cli/admission/vouch.h"
#include "cli/host/ssh.h"

#include <string.h>

enum { ANSWER_MS = 5000 };

bool kith_first_host_log_has_other(const struct kith_signed *log, const char *name)
{
	for (size_t i = 0; i < log->count; i++)
		if (log->all[i].kind == KITH_SIGNED_HOST &&
		    strcmp(log->all[i].cert.name, name) != 0)
			return true;
	return false;
}

bool kith_first_host_has_member(const struct kith_cli *c, const struct kith_args *a,
				const struct kith_authority_file *authority)
{
	struct kith_cli other = *c;
	struct kith_ssh ssh;
	char id[2 * sizeof(struct kith_mid) + 1];
	struct kith_reply r;
	struct kith_mid own;
	bool is_trusted;

	other.json = false;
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
