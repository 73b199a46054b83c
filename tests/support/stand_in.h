/* SPDX-License-Identifier: ISC */
/* support/stand_in.h: replaces a function that the test's LDFLAGS name with --wrap. */
#ifndef KITH_SUPPORT_STAND_IN_H
#define KITH_SUPPORT_STAND_IN_H

/* The function's body follows the macro. Most stand-ins ignore some of their parameters. */
#define STAND_IN(type, name, ...)                                                                  \
	type __wrap_##name(__VA_ARGS__);                                                           \
	type __wrap_##name(__VA_ARGS__)
#pragma GCC diagnostic ignored "-Wunused-parameter"

#endif
