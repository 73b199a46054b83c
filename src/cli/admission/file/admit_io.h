/* SPDX-License-Identifier: ISC */
/* cli/admission/file/admit_io.h: flags and output shared by the verbs that issue identity files. */
#ifndef KITH_CLI_ADMIT_IO_H
#define KITH_CLI_ADMIT_IO_H

#include "cli/admission/file/admit.h"
#include "cli/admission/file/limits.h"

/* What --zone, --service and --days said, for a member called `name`; `services` is room for the
 * patterns. Shared with init. */
enum kith_exit kith_admit_words(struct kith_cli *c, const struct kith_args *a, const char *name,
				char services[KITH_ROLES_MAX + 2], struct kith_admit *m);
/* The file on standard output, which nobody else may read if that is a new file of one's own; then until
 * when and for whom it is good. Shared with renew. */
enum kith_exit kith_admit_print(struct kith_cli *c, const struct kith_admit *m, const struct kith_idfile *f,
				kith_limit_set widened);
/* Reads all of standard input; CONFIG if it has `room` bytes or more. */
enum kith_exit kith_admit_read_input(struct kith_cli *c, char *text, size_t room, size_t *len);
enum { KITH_DATE_TEXT = 16 };
/* Returns `date`, which holds the day in UTC. */
const char *kith_admit_date(uint32_t unix_s, char date[KITH_DATE_TEXT]);
/* Makes standard output private before a secret is printed, if it is a regular file. */
void kith_admit_protect_output(struct kith_cli *c);
/* Adds what --seed said; each must be an address literal or a host name. Shared with init. */
enum kith_exit kith_admit_seeds(struct kith_cli *c, const struct kith_args *a,
				struct kith_authority_file *f);
/* Reads --absence and --metered. Shared with ticket. */
enum kith_exit kith_admit_defaults(struct kith_cli *c, const struct kith_args *a,
				   struct kith_defaults *defaults);
/* Checks one seed and appends it. An error message starts with `source`. */
enum kith_exit kith_admit_add_seed(struct kith_cli *c, const char *source, const char *seed,
				   struct kith_authority_file *f);

#endif
