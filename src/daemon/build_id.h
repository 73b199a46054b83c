/* SPDX-License-Identifier: ISC */
/* daemon/build_id.h: tells two builds of one version apart. */
#ifndef KITH_DAEMON_BUILD_ID_H
#define KITH_DAEMON_BUILD_ID_H

enum { KITH_BUILD_ID_TEXT = 9 };

/* Writes the first hex digits of the build id that the linker gave kithd, or "" if it gave none. */
void kith_build_id(char out[KITH_BUILD_ID_TEXT]);

#endif
