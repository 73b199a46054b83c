/* SPDX-License-Identifier: ISC */
#include "unit/core/core_disk.h"

struct core_disk disk;

int empty_disk(void **state)
{
	(void)state;
	disk.count = 0;
	return 0;
}

size_t keep(struct fix *f)
{
	struct kith_bytes e;
	size_t before = disk.count;

	while (kith_node_keep(f->n, &e)) {
		assert_in_range(disk.count, 0, DISK_ENTRIES - 1);
		assert_in_range(e.len, 1, KITH_KEPT_ENTRY_MAX);
		memcpy(disk.entries[disk.count].bytes, e.p, e.len);
		disk.entries[disk.count++].len = e.len;
	}
	return disk.count - before;
}

int64_t unix_ms(const struct fix *f)
{
	return FIX_UNIX_S * INT64_C(1000) + (f->now - FIX_START) / KITH_MS;
}

void dies_and_starts(struct fix *f, kith_us later)
{
	fix_forget(f);
	kith_node_free(&f->n);
	f->now += later;
	f->keeps_epochs = false;
	f->config.epoch++;
	assert_int_equal(kith_node_new(&f->n, &f->config, f->now, unix_ms(f)), 0);
}

void goes_on(struct fix *f)
{
	fix_collect(f);
	assert_int_equal(f->outs[0].out.kind, KITH_OUT_PERSIST);
	kith_node_persisted(f->n, f->now, f->outs[0].out.token);
	fix_forget(f);
}

int give(struct fix *f, size_t i)
{
	return kith_node_restore(f->n, f->now,
				 (struct kith_bytes){disk.entries[i].bytes, disk.entries[i].len});
}

size_t give_all(struct fix *f)
{
	size_t taken = 0, i;

	for (i = disk.count; i-- > 0;)
		taken += give(f, i) == 0 ? 1 : 0;
	return taken;
}
