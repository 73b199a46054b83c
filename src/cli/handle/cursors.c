/* SPDX-License-Identifier: ISC */
#include "cli/handle/cursors.h"

#include "base/cur.h"
#include <errno.h>
#include <string.h>
#include <unistd.h>

enum { EPOCH_AT = 16, SEQ_AT = 20, TIME_AT = 24 };

static const char magic[TIME_AT] = "kith-handle cursors 1\n";

static int write_slot(const struct kith_cursors *c, uint32_t i)
{
	errno = ENOSPC; /* a short write sets none */
	if (c->fd >= 0 && pwrite(c->fd, c->slots[i], KITH_CURSOR_LEN, (off_t)i * KITH_CURSOR_LEN) !=
				  KITH_CURSOR_LEN)
		return errno;
	return 0;
}

int kith_cursors_load(struct kith_cursors *c, int fd, int64_t since_unix_ms)
{
	const ssize_t len = fd >= 0 ? pread(fd, c->slots, sizeof(c->slots), 0) : 0;

	if (len < 0)
		return errno;
	c->fd = fd;
	c->count = len > 0 ? (uint32_t)(len / KITH_CURSOR_LEN) : 1;
	if (len == 0) {
		memcpy(c->slots[0], magic, sizeof(magic));
		kith_put_u64(c->slots[0] + TIME_AT, (uint64_t)since_unix_ms);
	}
	if (c->count == 0 || memcmp(c->slots[0], magic, sizeof(magic)) != 0)
		return EILSEQ;
	c->since_unix_ms = (int64_t)kith_get_u64(c->slots[0] + TIME_AT);
	return len == 0 ? write_slot(c, 0) : 0;
}

/* Returns the slot, or c->count. */
static uint32_t find(const struct kith_cursors *c, const struct kith_position *at)
{
	uint32_t i = 1;

	while (i < c->count && (kith_get_u32(c->slots[i] + EPOCH_AT) != at->epoch ||
				memcmp(c->slots[i], &at->origin, sizeof(at->origin)) != 0))
		i++;
	return i;
}

static uint32_t find_oldest(const struct kith_cursors *c)
{
	uint32_t oldest = 1;

	for (uint32_t i = 2; i < c->count; i++)
		if (kith_get_u64(c->slots[i] + TIME_AT) < kith_get_u64(c->slots[oldest] + TIME_AT))
			oldest = i;
	return oldest;
}

int64_t kith_cursors_horizon_ms(const struct kith_cursors *c)
{
	const int64_t oldest_ms =
		c->count == KITH_CURSORS_MAX
			? (int64_t)kith_get_u64(c->slots[find_oldest(c)] + TIME_AT)
			: 0;

	return oldest_ms > c->since_unix_ms ? oldest_ms : c->since_unix_ms;
}

uint32_t kith_cursors_get(const struct kith_cursors *c, const struct kith_position *at)
{
	const uint32_t i = find(c, at);

	return i < c->count ? kith_get_u32(c->slots[i] + SEQ_AT) : 0;
}

int kith_cursors_set(struct kith_cursors *c, const struct kith_position *at)
{
	uint32_t i = find(c, at);

	if (i == KITH_CURSORS_MAX)
		i = find_oldest(c);
	c->count += i == c->count;
	memcpy(c->slots[i], &at->origin, sizeof(at->origin));
	kith_put_u32(c->slots[i] + EPOCH_AT, at->epoch);
	kith_put_u32(c->slots[i] + SEQ_AT, at->seq);
	kith_put_u64(c->slots[i] + TIME_AT, (uint64_t)at->sent_unix_ms);
	return write_slot(c, i);
}
