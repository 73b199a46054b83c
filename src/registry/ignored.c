/* SPDX-License-Identifier: ISC */
#include "registry/ignored.h"
#include "base/text.h"

#include <string.h>

enum { NAME_MAX_LEN = 40 };

static const char separator[] = ", ", ellipsis[] = "...";

static bool next_name(const char **list, struct kith_bytes *name)
{
	*name = (struct kith_bytes){(const uint8_t *)*list, strcspn(*list, ",")};
	*list += name->len;
	*list += strspn(*list, separator);
	return name->len > 0;
}

static bool has_name(const char *list, const char *wanted)
{
	struct kith_bytes name;

	while (next_name(&list, &name))
		if (kith_bytes_are(name, wanted))
			return true;
	return false;
}

void kith_ignored_add(char list[KITH_IGNORED_MAX + 1], struct kith_bytes name)
{
	const size_t len = strlen(list), reserve = 2 * strlen(separator) + strlen(ellipsis);
	char clean[NAME_MAX_LEN + 1] = "?";
	struct kith_text t;

	/* The client chose the name of an unknown field. */
	for (size_t i = 0; i < name.len && i < NAME_MAX_LEN; i++)
		clean[i] =
			(char)(name.p[i] > ' ' && name.p[i] <= '~' && name.p[i] != ',' ? name.p[i]
										       : '?');
	if (has_name(list, clean) || has_name(list, ellipsis))
		return;
	kith_text_init(&t, list + len, KITH_IGNORED_MAX + 1 - len);
	kith_text_str(&t, len > 0 ? separator : "");
	kith_text_str(&t, len + strlen(clean) + reserve <= KITH_IGNORED_MAX ? clean : ellipsis);
}

bool kith_ignored_of(const struct kith_definition *d, char list[KITH_IGNORED_MAX + 1])
{
	struct kith_bytes name;

	memcpy(list, d->ignored, sizeof(d->ignored));
	for (uint32_t i = 0; i < d->check_count; i++)
		for (const char *rest = d->checks[i].ignored; next_name(&rest, &name);)
			kith_ignored_add(list, name);
	return list[0] != '\0';
}
