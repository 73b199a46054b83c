/* SPDX-License-Identifier: ISC */
#include "core/runtime/clock.h"

#include "core/runtime/state.h"

int64_t kith_wall_unix_ms(const struct kith_node *n)
{
	return n->clock_unix_ms + (n->now - n->clock_at) / KITH_MS;
}

int64_t kith_now_unix_ms(const struct kith_node *n)
{
	const int64_t wall_ms = kith_wall_unix_ms(n);
	const int64_t floor_ms = n->is_clock_trusted ? 0 : kith_floor_unix_ms(n);

	return wall_ms > floor_ms ? wall_ms : floor_ms;
}

static uint32_t seconds(int64_t unix_ms)
{
	const int64_t s = unix_ms / 1000;

	return s < 0 ? 0 : s > UINT32_MAX ? UINT32_MAX : (uint32_t)s;
}

uint32_t kith_wall_unix_s(const struct kith_node *n)
{
	return seconds(kith_wall_unix_ms(n));
}

uint32_t kith_now_unix_s(const struct kith_node *n)
{
	return seconds(kith_now_unix_ms(n));
}
