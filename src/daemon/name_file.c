/* SPDX-License-Identifier: ISC */
#include "daemon/name_file.h"

#include "base/cur.h"
#include "daemon/daemon.h"

#include <string.h>

enum { ENTRY_LEN = sizeof(struct kith_mid) + sizeof(uint32_t) };

static bool add(struct kith_kept_batch *batch, const struct kith_member *m)
{
	uint8_t entry[ENTRY_LEN];

	memcpy(entry, &m->mid, sizeof(m->mid));
	kith_put_u32(entry + sizeof(m->mid), kith_directory_place(m));
	return kith_kept_add(batch, (struct kith_bytes){entry, sizeof(entry)});
}

static bool fill(struct kith_daemon *d, struct kith_kept_batch *batch)
{
	for (uint32_t i = 0; i < d->directory.member_count; i++) {
		const struct kith_member *m = kith_directory_by_id(&d->directory, i);

		if (kith_directory_place(m) > 0 && !add(batch, m))
			return false;
	}
	return true;
}

static bool restore(struct kith_daemon *d, struct kith_bytes entry)
{
	struct kith_mid mid;

	if (entry.len < ENTRY_LEN)
		return false;
	memcpy(&mid, entry.p, sizeof(mid));
	kith_directory_restore_place(&d->directory, &mid, kith_get_u32(entry.p + sizeof(mid)));
	return true;
}

static const struct kith_stored_kind kind = {
	.name = KITH_STATE_NAMES, .first_line = "kith-names 1\n", .fill = fill, .restore = restore};

static bool fill_admitted(struct kith_daemon *d, struct kith_kept_batch *batch)
{
	uint8_t entry[sizeof(struct kith_mid) + KITH_NAME_MAX + 1];
	const struct kith_admitted_name *e;

	for (uint32_t i = 0; (e = kith_admitted_at(&d->directory.admitted, i)) != NULL; i++) {
		const size_t size = strlen(e->name) + 1;

		memcpy(entry, &e->mid, sizeof(e->mid));
		memcpy(entry + sizeof(e->mid), e->name, size);
		if (!kith_kept_add(batch, (struct kith_bytes){entry, sizeof(e->mid) + size}))
			return false;
	}
	return true;
}

static bool restore_admitted(struct kith_daemon *d, struct kith_bytes entry)
{
	struct kith_bytes name;
	struct kith_mid mid;

	if (entry.len <= sizeof(mid))
		return false;
	memcpy(&mid, entry.p, sizeof(mid));
	name.p = entry.p + sizeof(mid);
	name.len = strnlen((const char *)name.p, entry.len - sizeof(mid));
	if (name.len > KITH_NAME_MAX)
		return false;
	kith_admitted_add(&d->directory.admitted, d->directory.alloc, name, &mid);
	return true;
}

static const struct kith_stored_kind admitted_kind = {.name = KITH_STATE_ADMITTED,
						      .first_line = "kith-admitted 1\n",
						      .fill = fill_admitted,
						      .restore = restore_admitted};

/* A pause of a millisecond for each name bounds the writing while a large cluster forms. */
static void save_admitted(struct kith_daemon *d)
{
	const struct kith_admitted *admitted = &d->directory.admitted;
	struct kith_name_file *f = &d->name_file;

	if (f->admitted_changes == admitted->changes || d->app.t.now < f->admitted_due)
		return;
	f->admitted_changes = admitted->changes;
	f->admitted_due = d->app.t.now + kith_ranked_count(admitted->names) * KITH_MS;
	kith_stored_save(d, &f->admitted_file, &admitted_kind);
}

void kith_name_file_turn(struct kith_daemon *d)
{
	const struct kith_directory *directory = &d->directory;
	struct kith_name_file *f = &d->name_file;

	save_admitted(d);
	/* Until the local node is listed, a write would lose its place. */
	if (f->changes == directory->names.changes || directory->self == NULL)
		return;
	f->changes = directory->names.changes;
	kith_stored_save(d, &f->file, &kind);
}

enum kith_file_result kith_name_file_restore(struct kith_daemon *d, struct kith_report *r)
{
	const enum kith_file_result result = kith_stored_restore(d, &admitted_kind, r);

	if (result != KITH_FILE_OK)
		return result;
	d->name_file.admitted_changes = d->directory.admitted.changes;
	kith_node_query_admitted(d->host.node);
	(void)kith_directory_restore(&d->directory); /* without memory, the serials decide */
	return kith_stored_restore(d, &kind, r);
}
