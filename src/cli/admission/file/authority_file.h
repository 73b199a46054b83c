/* SPDX-License-Identifier: ISC */
/* cli/admission/file/authority_file.h: finds, reads and locks an authority file. */
#ifndef KITH_CLI_AUTHORITY_FILE_H
#define KITH_CLI_AUTHORITY_FILE_H

#include "cli/admission/file/file_failure.h"
#include "cli/common/args.h"
#include "files/authority.h"

/* The authority's file, opened: what --authority says, or the only *.authority in this directory. */
enum kith_exit kith_admit_find_authority(struct kith_cli *c, const struct kith_args *a,
					 struct kith_authority_file *f);
/* The same for those who sign nothing: under a passphrase it has no seed. */
enum kith_exit kith_admit_find_sealed(struct kith_cli *c, const struct kith_args *a,
				      struct kith_authority_file *f);
enum kith_exit kith_admit_read_authority(struct kith_cli *c, const char *path, const char *hint,
					 struct kith_authority_file *f);
/* `flags` are those of kith_file_write(). `hint` follows a failure, and may be NULL. */
enum kith_exit kith_admit_write_authority(struct kith_cli *c, const struct kith_authority_file *f,
					  unsigned flags, const char *hint);
/* Returns true if a command in this directory finds that file without --authority. */
bool kith_admit_is_default(const char *path);
/* Calls `visit` with each readable *.authority and *.pool in the directory of `beside`, or in the
 * current one if that is NULL. It asks for no passphrase. */
void kith_admit_each_file(const char *beside,
			  void (*visit)(void *ctx, const struct kith_authority_file *f), void *ctx);
/* Locks an authority file for a change, waiting for any other command that changes it. */
enum kith_exit kith_admit_lock_file(struct kith_cli *c, const char *path,
				    struct kith_authority_lock *lock);

#endif
