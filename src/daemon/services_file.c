/* SPDX-License-Identifier: ISC */
#include "daemon/services_file.h"

#include "base/cur.h"
#include "base/mem.h"
#include "daemon/daemon.h"

#include <string.h>

/* In msgpack: a map of one pair, whose value is a big-endian u16. */
static const uint8_t count_prefix[] = {0x81, 0xa7, 'e', 'n', 't', 'r', 'i', 'e', 's', 0xcd};

enum { COUNT_AT = sizeof(count_prefix), COUNT_ENTRY_LEN = COUNT_AT + sizeof(uint16_t) };

static bool add_count(struct kith_kept_batch *batch, uint16_t count)
{
	uint8_t entry[COUNT_ENTRY_LEN] = {[COUNT_AT] = (uint8_t)(count >> 8), (uint8_t)count};

	memcpy(entry, count_prefix, COUNT_AT);
	return kith_kept_add(batch, (struct kith_bytes){entry, sizeof(entry)});
}

/* Removes the count's entry from the log. Returns false if it has none. */
static bool take_count(struct kith_kept_log *log, size_t *count)
{
	struct kith_bytes *first = log->entries;

	if (log->count == 0 || first->len != COUNT_ENTRY_LEN ||
	    memcmp(first->p, count_prefix, COUNT_AT) != 0)
		return false;
	*count = (size_t)first->p[COUNT_AT] << 8 | first->p[COUNT_AT + 1];
	memmove(first, first + 1, --log->count * sizeof(*first));
	return true;
}

bool kith_services_file_collect(const struct kith_daemon *d, struct kith_kept_batch *batch)
{
	struct kith_kept_batch entries = {.bytes = NULL};
	struct kith_buf buf;
	uint32_t at = 0;
	uint16_t count = 0;
	bool is_whole;
	int got;

	kith_buf_init(&buf, &kith_alloc_libc, KITH_OFFERS_ENTRY_MAX);
	while ((got = kith_offers_entry(d->offering.offers, &at, &buf)) == 1 &&
	       kith_kept_add(&entries, (struct kith_bytes){buf.p, buf.len}))
		count++;
	is_whole = got == 0 && add_count(batch, count) && kith_kept_join(batch, &entries);
	kith_kept_batch_free(&entries);
	kith_buf_fini(&buf);
	return is_whole;
}

static bool fill_mark(struct kith_daemon *d, struct kith_kept_batch *batch)
{
	uint8_t entry[sizeof(uint32_t)];

	kith_put_u32(entry, d->offering.file.marked_epoch);
	return kith_kept_add(batch, (struct kith_bytes){entry, sizeof(entry)});
}

static bool restore_mark(struct kith_daemon *d, struct kith_bytes entry)
{
	if (entry.len < sizeof(uint32_t))
		return false;
	d->offering.file.marked_epoch = kith_get_u32(entry.p);
	d->offering.file.is_marked = true;
	return true;
}

static const struct kith_stored_kind mark_kind = {.name = KITH_STATE_HAS_SERVICES,
						  .first_line = "kith-has-services 1\n",
						  .fill = fill_mark,
						  .restore = restore_mark};

void kith_services_file_mark(struct kith_daemon *d)
{
	struct kith_services_file *f = &d->offering.file;
	const uint32_t epoch = f->has_count ? f->epoch : 0;

	if (!f->exists || (f->is_marked && f->marked_epoch == epoch))
		return;
	f->is_marked = true;
	f->marked_epoch = epoch;
	kith_stored_save(d, &f->mark, &mark_kind);
}

enum kith_file_result kith_services_file_read(struct kith_daemon *d, struct kith_kept_log *log,
					      struct kith_report *r)
{
	struct kith_services_file *f = &d->offering.file;
	enum kith_file_result result = kith_stored_restore(d, &mark_kind, r);
	char path[KITH_PATH_MAX];
	size_t count = 0;

	*log = (struct kith_kept_log){.data = NULL};
	kith_state_path(&d->state, KITH_STATE_SERVICES, path);
	if (result == KITH_FILE_OK)
		result = kith_kept_read(path, KITH_KEPT_SERVICES, log, r);
	f->exists = result != KITH_FILE_ABSENT;
	f->has_count = take_count(log, &count);
	if (!f->has_count && f->marked_epoch != 0 && f->marked_epoch == f->epoch)
		count = 1; /* the file was cut before its count, unless it has other entries */
	if (log->count >= count)
		return f->has_count && log->is_unfinished ? KITH_FILE_OK : result;
	if (result != KITH_FILE_OK)
		return result;
	kith_report_add(r, path, 0, "cut off after %zu entries; only those are used", log->count);
	return KITH_FILE_BAD;
}
