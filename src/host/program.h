/* SPDX-License-Identifier: ISC */
/* host/program.h: finds one of the programs in libexec/kith. */
#ifndef KITH_HOST_PROGRAM_H
#define KITH_HOST_PROGRAM_H

#include <limits.h>

/* Writes the path of the program `name`, and returns it. An installation may have been moved, and
 * another version may be at the configured path, so the place of the running program comes first. */
const char *kith_program_find(const char *name, char path[PATH_MAX]);

#endif
