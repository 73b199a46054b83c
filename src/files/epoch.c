/* SPDX-License-Identifier: ISC */
#include "files/epoch.h"
#include "base/ascii.h"
#include "base/crc.h"
#include "base/cur.h"
#include "files/fields.h"
#include "files/state.h"
#include <stdio.h>
#include <string.h>

enum { TEXT_ROOM = 256 };

struct copy {
	struct kith_mid mid;
	uint32_t epoch, crc;
};

static uint32_t crc_of(const struct copy *c)
{
	uint8_t bytes[sizeof c->mid.b + 4];

	memcpy(bytes, c->mid.b, sizeof c->mid.b);
	kith_put_u32(bytes + sizeof c->mid.b, c->epoch);
	return kith_crc32(bytes, sizeof bytes);
}

static const char *take_mid(void *place, const char *value, bool)
{
	struct kith_mid *mid = place;

	return kith_hex_read(value, mid->b, sizeof mid->b) == 0 ? NULL : "not 32 hex digits";
}

static const char *take_epoch(void *place, const char *value, bool)
{
	uint32_t *epoch = place;
	uint64_t v;

	if (strlen(value) > 10 || !kith_decimal_parse(kith_bytes_of(value), UINT32_MAX, &v))
		return "not a number below 2^32";
	*epoch = (uint32_t)v;
	return NULL;
}

static const char *take_crc(void *place, const char *value, bool)
{
	uint32_t *crc = place;
	uint8_t bytes[4];

	if (kith_hex_read(value, bytes, sizeof bytes) != 0)
		return "not 8 hex digits";
	*crc = kith_get_u32(bytes);
	return NULL;
}

static const struct kith_field fields[] = {
	{"mid", 1, 1, false, take_mid, KITH_FIELD_ONE(struct copy, mid)},
	{"epoch", 1, 1, false, take_epoch, KITH_FIELD_ONE(struct copy, epoch)},
	{"crc", 1, 1, false, take_crc, KITH_FIELD_ONE(struct copy, crc)},
};

static enum kith_file_result read_copy(const char *path, const struct kith_mid *mid,
				       uint32_t *epoch, struct kith_report *r)
{
	struct copy c = {0};
	enum kith_file_result result;
	char *text;
	size_t len;

	result = kith_file_read(path, 0, &text, &len, r);
	if (result != KITH_FILE_OK)
		return result;
	result = kith_fields_parse(path, text, len, fields, sizeof fields / sizeof *fields, &c, r);
	kith_file_free(&text, len);
	if (result != KITH_FILE_OK)
		return result;
	if (c.crc != crc_of(&c)) {
		kith_report_add(r, path, 0, "wrong checksum: the file is damaged or was edited");
		return KITH_FILE_BAD;
	}
	if (memcmp(&c.mid, mid, sizeof c.mid) != 0) {
		kith_report_add(r, path, 0, "it belongs to another identity");
		return KITH_FILE_BAD;
	}
	*epoch = c.epoch;
	return KITH_FILE_OK;
}

static const char *path_of(const char *dir, const char *name, char *out)
{
	snprintf(out, KITH_PATH_MAX, "%s/%s", dir, name);
	return out;
}

enum kith_file_result kith_epoch_read(const char *dir, const struct kith_mid *mid, uint32_t *epoch,
				      struct kith_report *r)
{
	char path[KITH_PATH_MAX];
	uint32_t first = 0, second = 0;
	enum kith_file_result a, b;

	a = read_copy(path_of(dir, KITH_STATE_EPOCH, path), mid, &first, r);
	b = read_copy(path_of(dir, KITH_STATE_EPOCH_OLD, path), mid, &second, r);
	if (a == KITH_FILE_OK || b == KITH_FILE_OK) {
		*epoch = first > second ? first : second;
		return KITH_FILE_OK;
	}
	if (a == KITH_FILE_ABSENT && b == KITH_FILE_ABSENT)
		return KITH_FILE_ABSENT;
	if (kith_file_is_unread(a) || kith_file_is_unread(b))
		return kith_file_is_unread(a) ? a : b;
	kith_report_add(r, dir, 0,
			"neither copy of the epoch is usable, and reusing an old epoch would make stale "
			"records look current; create a new identity (kith admit NAME with its former options, "
			"then kith join "
			"FILE into an empty state directory)");
	return a == KITH_FILE_ABSENT ? b : a;
}

/* Returns the epoch in a copy, or -1 if the copy is unusable. */
static int64_t epoch_in(const char *path, const struct kith_mid *mid)
{
	struct kith_report ignored = {0};
	uint32_t epoch = 0;
	const enum kith_file_result result = read_copy(path, mid, &epoch, &ignored);

	kith_report_clear(&ignored);
	return result == KITH_FILE_OK ? (int64_t)epoch : -1;
}

/* On a full disk the copy is overwritten in place, but only while the other copy is whole. */
static enum kith_file_result write_copy(const char *path, bool is_other_whole, const char *text,
					size_t len, struct kith_report *r)
{
	struct kith_report why = {0};
	enum kith_file_result result = kith_file_write(path, KITH_FILE_IN_PLACE, text, len, &why);

	if (result == KITH_FILE_FULL && is_other_whole &&
	    kith_file_overwrite(path, text, len, &why) == KITH_FILE_OK)
		result = KITH_FILE_OK;
	if (result != KITH_FILE_OK)
		kith_report_add(r, NULL, 0, "%.*s", (int)strcspn(kith_report_text(&why), "\n"),
				kith_report_text(&why));
	kith_report_clear(&why);
	return result;
}

/* The better copy is written last, so that it covers the write of the other. */
static enum kith_file_result write_both(const char *dir, const struct kith_mid *mid, const char *text,
					size_t len, struct kith_report *r)
{
	char paths[2][KITH_PATH_MAX];
	const int64_t found[] = {epoch_in(path_of(dir, KITH_STATE_EPOCH, paths[0]), mid),
				 epoch_in(path_of(dir, KITH_STATE_EPOCH_OLD, paths[1]), mid)};
	const int better = found[0] > found[1] ? 0 : 1;
	const enum kith_file_result result =
		write_copy(paths[1 - better], found[better] >= 0, text, len, r);

	return result == KITH_FILE_OK ? write_copy(paths[better], true, text, len, r) : result;
}

enum kith_file_result kith_epoch_write(const char *dir, const struct kith_mid *mid, uint32_t epoch,
				       struct kith_report *r)
{
	struct copy c = {.mid = *mid, .epoch = epoch};
	char text[TEXT_ROOM];
	uint8_t crc[4];
	struct kith_text t;

	kith_put_u32(crc, crc_of(&c));
	kith_text_init(&t, text, sizeof text);
	kith_text_str(&t,
		      "# Do not edit this file, and restore it only with the whole directory.\n"
		      "version = 1\n"
		      "mid = ");
	kith_text_hex(&t, mid->b, sizeof mid->b);
	kith_text_str(&t, "\nepoch = ");
	kith_text_u64(&t, epoch);
	kith_text_str(&t, "\ncrc = ");
	kith_text_hex(&t, crc, sizeof crc);
	kith_text_str(&t, "\n");
	return write_both(dir, mid, text, t.len, r);
}
