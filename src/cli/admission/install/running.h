/* SPDX-License-Identifier: ISC */
/* cli/admission/install/running.h: makes the member that runs in a state directory use its stored
 * file. */
#ifndef KITH_CLI_RUNNING_H
#define KITH_CLI_RUNNING_H

#include "cli/common/cli.h"
#include "files/credentials.h"

/* UNREACHABLE: the member is no embedded one, and is not the kithd at the socket either. */
enum kith_exit kith_running_find(struct kith_cli *c, const char *dir, const struct kith_idfile *f);
/* Each returns once the member, which must have been found, confirms that part of the file. */
enum kith_exit kith_running_take_certificate(struct kith_cli *c, const char *dir,
					     const struct kith_idfile *f);
enum kith_exit kith_running_take_keys(struct kith_cli *c, const char *dir,
				      const struct kith_idfile *f);
/* Adds to the recorded failure that the change is stored all the same. */
enum kith_exit kith_running_lags(struct kith_cli *c, const char *path);
/* Undoes the change after the recorded failure, whose exit code it returns. */
enum kith_exit kith_running_undo(struct kith_cli *c, const struct kith_credentials *stored);

#endif
