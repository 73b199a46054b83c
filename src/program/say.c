/* SPDX-License-Identifier: ISC */
#include "program/say.h"
#include "base/crc.h"
#include "base/escape.h"
#include "codec/calls.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

enum { LINE_BYTES = 1024 };

[[gnu::format(printf, 2, 0)]] static void say(uint32_t *last, const char *format, va_list args)
{
	char line[LINE_BYTES], clean[LINE_BYTES];
	struct kith_text t;
	uint32_t digest;

	vsnprintf(line, sizeof(line), format, args);
	digest = kith_crc32(line, strlen(line)) | 1;
	if (digest == *last)
		return;
	*last = digest;
	kith_text_init(&t, clean, sizeof(clean));
	kith_text_escaped(&t, line, strlen(line));
	fprintf(stderr, "kith: %s\n", clean);
}

void kith_say(const char *format, ...)
{
	va_list args;

	va_start(args, format);
	say(&(uint32_t){}, format, args);
	va_end(args);
}

void kith_say_once(uint32_t *last, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	say(last, format, args);
	va_end(args);
}

void kith_exit_without_memory(void)
{
	kith_say("out of memory or descriptors");
	exit(KITH_EXIT_BUG);
}

size_t kith_raise_descriptor_limit(void)
{
	struct rlimit files = {};

	(void)getrlimit(RLIMIT_NOFILE, &files);
	files.rlim_cur = files.rlim_max;
	(void)setrlimit(RLIMIT_NOFILE, &files);
	return (size_t)files.rlim_cur;
}

void *kith_new_or_exit(size_t size)
{
	void *p = calloc(1, size);

	if (p == NULL)
		kith_exit_without_memory();
	return p;
}
