/* SPDX-License-Identifier: ISC */
#include "files/keyring.h"

#include "base/crc.h"
#include "base/cur.h"

#include <stdio.h>
#include <string.h>

enum { FORMER_MAX = 64, PATH_SIZE = 4096 };

struct former {
	char path[PATH_SIZE];
	uint8_t crcs[FORMER_MAX][4];
	size_t count;
};

static void read_former(const char *state_dir, struct former *former)
{
	struct kith_report ignored = {0};
	char *bytes;
	size_t len;

	memset(former, 0, sizeof(*former));
	snprintf(former->path, sizeof(former->path), "%s/old-keys", state_dir);
	if (kith_file_read(former->path, 0, &bytes, &len, &ignored) == KITH_FILE_OK) {
		former->count =
			len < sizeof(former->crcs) ? len / sizeof(*former->crcs) : FORMER_MAX;
		memcpy(former->crcs, bytes, former->count * sizeof(*former->crcs));
		kith_file_free(&bytes, len);
	}
	kith_report_clear(&ignored);
}

static bool is_former(const struct former *former, const uint8_t key[KITH_KEY_LEN])
{
	for (size_t i = 0; i < former->count; i++)
		if (kith_get_u32(former->crcs[i]) == kith_crc32(key, KITH_KEY_LEN))
			return true;
	return false;
}

/* Returns the key's place in the file, or -1. */
static int place_of(const struct kith_idfile *f, const uint8_t key[KITH_KEY_LEN])
{
	for (int i = 0; i < f->cluster_key_count; i++)
		if (memcmp(f->cluster_keys[i], key, KITH_KEY_LEN) == 0)
			return i;
	return -1;
}

void kith_keyring_note(const char *state_dir, const struct kith_idfile *before,
		       const struct kith_idfile *now)
{
	struct kith_report ignored = {0};
	bool has_changed = false;
	struct former former;

	read_former(state_dir, &former);
	for (int i = 0; i < before->cluster_key_count; i++) {
		const uint8_t *key = before->cluster_keys[i];
		const int place = place_of(now, key);

		if (place == 0 || (place > 0 && i > 0) || is_former(&former, key))
			continue;
		memmove(former.crcs + 1, former.crcs, sizeof(former.crcs) - sizeof(*former.crcs));
		kith_put_u32(former.crcs[0], kith_crc32(key, KITH_KEY_LEN));
		former.count += former.count < FORMER_MAX;
		has_changed = true;
	}
	if (has_changed)
		(void)!kith_file_write(former.path, 0, former.crcs,
				       former.count * sizeof(*former.crcs), &ignored);
	kith_report_clear(&ignored);
}

bool kith_keyring_merge(const char *state_dir, const struct kith_idfile *installed, bool is_later,
			struct kith_idfile *f)
{
	const bool has_same_first = place_of(installed, f->cluster_keys[0]) == 0;
	struct kith_idfile next = *installed;
	struct former former;
	bool advances;

	read_former(state_dir, &former);
	advances = is_later && !has_same_first && !is_former(&former, f->cluster_keys[0]);
	if (advances)
		next.cluster_key_count = 0;
	for (int i = 0; is_later && i < f->cluster_key_count; i++) {
		const uint8_t *key = f->cluster_keys[i];

		if (place_of(&next, key) < 0 && next.cluster_key_count < KITH_CLUSTER_KEYS_MAX &&
		    (place_of(installed, key) >= 0 || !is_former(&former, key)))
			memcpy(next.cluster_keys[next.cluster_key_count++], key, KITH_KEY_LEN);
	}
	memcpy(f->cluster_keys, next.cluster_keys, sizeof(f->cluster_keys));
	f->cluster_key_count = next.cluster_key_count;
	kith_idfile_wipe(&next);
	return advances || has_same_first;
}
