/* SPDX-License-Identifier: ISC */
/*
 * Notices a state directory that came with the image of another machine, and makes room in it for
 * a new identity. The caller holds the directory's lock for the functions that write.
 */
#ifndef KITH_FILES_MACHINE_H
#define KITH_FILES_MACHINE_H

#include "files/state.h"

enum { KITH_FORMER_PATH_MAX = KITH_PATH_MAX + 48 };

/* Records this machine if `is_wanted`. Otherwise, and after a failure, the machine is unknown. */
void kith_machine_record(const struct kith_state *s, bool is_wanted);
/* Returns true if the directory records another machine; false if either machine is unknown. */
bool kith_machine_differs(const struct kith_state *s);
/* Moves the installed identity, whose id is `mid`, to the subdirectory former-ID, and writes that
 * path to `former`. The subdirectory is a complete state directory. After a failure or a crash the
 * identity is still installed, or safe in the subdirectory. */
KITH_MUST_USE enum kith_file_result kith_machine_set_aside(const struct kith_state *s,
							   const struct kith_mid *mid,
							   char former[KITH_FORMER_PATH_MAX],
							   struct kith_report *r);

#endif
