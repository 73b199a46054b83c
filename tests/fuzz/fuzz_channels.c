/* SPDX-License-Identifier: ISC */
/* Gives untrusted frames to each end of an ssh session. Both must end, and close every channel. */
#include <config.h>

#include "base/check.h"
#include "cli/host/channels.h"

#include <poll.h>
#include <stdio.h>
#include <unistd.h>

enum { OPENED_MAX = 32 };

struct opened {
	int far_ends[OPENED_MAX];
	size_t count;
};

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

/* The read end of a pipe stays silent, and refuses data without blocking. */
static int echo(void *ctx, struct kith_bytes request, struct kith_buf *reply)
{
	struct opened *o = ctx;
	int pair[2];

	kith_buf_add(reply, request.p, request.len);
	if (request.len == 0 || o->count == OPENED_MAX || pipe(pair) != 0)
		return -1;
	o->far_ends[o->count++] = pair[1];
	return pair[0];
}

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	struct opened o = {.count = 0};
	struct kith_channels ends = {.out = -1, .control = -1, .ctx = &o};
	FILE *input = tmpfile();

	KITH_ASSERT(input != NULL);
	ends.in = fileno(input);
	KITH_ASSERT(pwrite(ends.in, buf, len, 0) == (ssize_t)len);
	kith_channels_run(&ends);
	KITH_ASSERT(lseek(ends.in, 0, SEEK_SET) == 0);
	ends.answer = echo;
	kith_channels_run(&ends);
	for (size_t i = 0; i < o.count; i++) {
		KITH_ASSERT(poll(&(struct pollfd){o.far_ends[i], 0, 0}, 1, 0) == 1);
		close(o.far_ends[i]);
	}
	fclose(input);
	return 0;
}
