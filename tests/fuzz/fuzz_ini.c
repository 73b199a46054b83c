/* SPDX-License-Identifier: ISC */
/*
 * Bytes as a configuration file: every item has a line inside the text, texts end and hold no line
 * break, and mistakes are counted as they are reported.
 */
#include "files/ini.h"

#include "base/check.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

struct seen {
	unsigned lines, last;
};

static void on_item(void *ctx, const struct kith_ini_item *item)
{
	struct seen *s = ctx;

	KITH_ASSERT(item->line >= 1 && item->line <= s->lines && item->line >= s->last);
	s->last = item->line;
	KITH_ASSERT(strchr(item->section, '\n') == NULL);
	KITH_ASSERT(strchr(item->key, '\n') == NULL && strchr(item->value, '\n') == NULL);
}

static bool stands_alone(const struct kith_ini_indented *line)
{
	KITH_ASSERT(*line->previous_key != '\0' && *line->text != '\0');
	return !line->is_deeper;
}

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	struct seen s = {1, 0};
	struct kith_report r = {0};
	const char *text = (const char *)buf;
	struct kith_ini ini = {
		.file = "x.conf", .at = text, .end = text + len, .report = &r,
		.stands_alone = stands_alone};
	struct kith_ini_item item;
	size_t i;

	for (i = 0; i < len; i++)
		s.lines += buf[i] == '\n' || buf[i] == '\r';
	while (kith_ini_next(&ini, &item))
		on_item(&s, &item);
	kith_report_clear(&r);
	return 0;
}
