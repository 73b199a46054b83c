/* SPDX-License-Identifier: ISC */
#include "files/hubs_file.h"

#include "base/check.h"
#include "files/fields.h"
#include "files/hub_line.h"
#include <string.h>

static const struct kith_field fields[] = {
	{"newest", 1, 1, false, kith_field_hubs, KITH_FIELD_ONE(struct kith_hubs_file, newest)},
	{"proven", 0, 1, false, kith_field_hubs, KITH_FIELD_ONE(struct kith_hubs_file, proven)},
};

enum kith_file_result kith_hubs_file_parse(const char *path, const char *text, size_t len,
					   struct kith_hubs_file *f, struct kith_report *r)
{
	enum kith_file_result result;

	memset(f, 0, sizeof *f);
	result = kith_fields_parse(path, text, len, fields, sizeof fields / sizeof *fields, f, r);
	if (result != KITH_FILE_OK)
		memset(f, 0, sizeof *f);
	return result;
}

enum kith_file_result kith_hubs_file_read(const struct kith_state *state, struct kith_hubs_file *f,
					  struct kith_report *r)
{
	char path[KITH_PATH_MAX], *text;
	size_t len;
	enum kith_file_result result =
		kith_file_read(kith_state_path(state, KITH_STATE_HUBS, path), 0, &text, &len, r);

	memset(f, 0, sizeof *f);
	if (result != KITH_FILE_OK)
		return result;
	result = kith_hubs_file_parse(path, text, len, f, r);
	kith_file_free(&text, len);
	return result;
}

enum kith_file_result kith_hubs_file_write(const struct kith_state *state,
					   const struct kith_hubs_file *f, struct kith_report *r)
{
	char path[KITH_PATH_MAX], text[4 * KITH_HUB_LIST_MAX];
	struct kith_text t;

	kith_text_init(&t, text, sizeof text);
	kith_text_str(&t, "version = 1\n");
	kith_hub_line_print(&t, "newest", &f->newest);
	kith_hub_line_print(&t, "proven", &f->proven);
	KITH_ASSERT(!t.cut);
	return kith_file_write(kith_state_path(state, KITH_STATE_HUBS, path), 0, text, t.len, r);
}
