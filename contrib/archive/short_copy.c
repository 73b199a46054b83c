/* SPDX-License-Identifier: ISC */
/*
 * Takes the short calls of memcpy() in the static kithd, through the linker's --wrap. On x86-64,
 * musl copies with string instructions, which are slow to start, and an answer has many short
 * pieces.
 */
#include <string.h>

void *short_copy(void *to, const void *from, size_t len) __asm__("__wrap_memcpy");
void *musl_copy(void *to, const void *from, size_t len) __asm__("__real_memcpy");

/* Copies `size` to twice `size` bytes. The compiler turns a copy of constant size into moves. */
static inline __attribute__((always_inline)) void *copy_ends(char *to, const char *from, size_t len,
							     size_t size)
{
	memcpy(to, from, size);
	memcpy(to + len - size, from + len - size, size);
	return to;
}

void *short_copy(void *to, const void *from, size_t len)
{
	if (len > 64)
		return musl_copy(to, from, len);
	if (len >= 16)
		return len >= 32 ? copy_ends(to, from, len, 32) : copy_ends(to, from, len, 16);
	if (len >= 4)
		return len >= 8 ? copy_ends(to, from, len, 8) : copy_ends(to, from, len, 4);
	if (len >= 2)
		return copy_ends(to, from, len, 2);
	return len == 1 ? copy_ends(to, from, len, 1) : to;
}
