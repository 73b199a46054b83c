/* SPDX-License-Identifier: ISC */
/* sim/scenario/reference.h: the text of `kith-sim help statements`. */
#ifndef KITH_SIM_REFERENCE_H
#define KITH_SIM_REFERENCE_H

#include <stdio.h>

/* Prints the arguments of each statement, and the details that kith-scenario(5) leaves out. */
void scenario_print_reference(FILE *out);

#endif
