/* SPDX-License-Identifier: ISC */
/* program/say.h: the log of kith-containers and kith-proxy, and their memory and descriptors. */
#ifndef KITH_PROGRAM_SAY_H
#define KITH_PROGRAM_SAY_H

#include <stddef.h>
#include <stdint.h>

/* Prints one line to stderr, with unprintable bytes escaped. */
[[gnu::format(printf, 1, 2)]] void kith_say(const char *format, ...);
/* The same, unless it is the line that *last stands for. A *last of 0 stands for none. */
[[gnu::format(printf, 2, 3)]] void kith_say_once(uint32_t *last, const char *format, ...);
/* Exits, so that the service manager starts the program again. */
[[noreturn]] void kith_exit_without_memory(void);
/* Returns zeroed memory, or exits. */
[[gnu::returns_nonnull]] void *kith_new_or_exit(size_t size);
/* Raises the soft limit of descriptors to the hard one, and returns it. */
size_t kith_raise_descriptor_limit(void);

#endif
