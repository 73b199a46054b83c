/* SPDX-License-Identifier: ISC */
#include "cli/admission/image.h"

#include "cli/admission/admit_io.h"
#include "cli/admission/ticket.h"
#include "cli/admission/verify.h"
#include "files/machine.h"

#include <string.h>

static enum kith_exit set_aside(struct kith_cli *c, struct kith_install *in, const char *name,
				const uint8_t identity[KITH_KEY_LEN])
{
	char former[KITH_FORMER_PATH_MAX];
	struct kith_report report = {0};
	enum kith_file_result result;
	uint8_t key[KITH_KEY_LEN];
	struct kith_mid mid;
	enum kith_exit got = kith_admit_identity(c, identity, key, &mid);
	int error;

	if (got != KITH_EXIT_YES)
		return got;
	error = kith_place_become_owner(in->state_dir);
	if (error != 0)
		return kith_cli_fail_errno(c, error, NULL, "cannot write as the owner of %s",
					   in->state_dir);
	result = kith_machine_set_aside(&in->state, &mid, former, &report);
	kith_place_return();
	if (result == KITH_FILE_OK)
		kith_cli_say(c,
			     "this host has another name or machine id than %s, so it gets a new "
			     "identity; the former one is in %s",
			     name, former);
	else
		got = kith_admit_file_failure(c, result, &report, in->state_dir, NULL);
	kith_report_clear(&report);
	return got;
}

/* Makes sure that the ticket works, before the host gives up its identity. */
static enum kith_exit use_with_new_identity(struct kith_cli *c, const char *name,
					    struct kith_idfile *f)
{
	enum kith_exit got = kith_ticket_use(c, name, NULL, f);
	struct kith_certificate cert;
	uint8_t key[KITH_KEY_LEN];
	struct kith_mid mid;

	if (got == KITH_EXIT_YES)
		got = kith_admit_identity(c, f->identity, key, &mid);
	return got == KITH_EXIT_YES ? kith_admit_judge(c, f, key, &cert) : got;
}

enum kith_exit kith_image_use_ticket(struct kith_cli *c, struct kith_install *in, const char *name,
				     const uint8_t identity[KITH_KEY_LEN], struct kith_idfile *f)
{
	struct kith_idfile ticket = *f, installed = {0};
	enum kith_exit got = kith_ticket_use(c, name, identity, f);
	struct kith_report ignored = {0};

	if (got == KITH_EXIT_YES &&
	    kith_place_read_installed(in->state_dir, &installed, &ignored) == KITH_FILE_OK &&
	    (strcmp(installed.name, f->name) != 0 || kith_install_is_copied(in))) {
		*f = ticket;
		got = use_with_new_identity(c, name, f);
		if (got == KITH_EXIT_YES)
			got = set_aside(c, in, installed.name, identity);
	}
	kith_idfile_wipe(&ticket);
	kith_idfile_wipe(&installed);
	kith_report_clear(&ignored);
	return got;
}
