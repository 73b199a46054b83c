/* SPDX-License-Identifier: ISC */
/* daemon/runtime/trim.h: returns free pages to the kernel. glibc keeps those below a live block. */
#ifndef KITH_DAEMON_TRIM_H
#define KITH_DAEMON_TRIM_H

#include <malloc.h>

static inline void kith_trim_memory(void)
{
#ifdef __GLIBC__
	(void)malloc_trim(0);
#endif
}

#endif
