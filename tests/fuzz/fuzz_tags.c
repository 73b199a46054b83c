/* SPDX-License-Identifier: ISC */
/* Lines as KEY=VALUE pairs: the encoder writes only tags that a peer accepts. */
#include "base/check.h"
#include "wire/record.h"
#include <kith/tags.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	char text[1024] = "", value[KITH_TAGS_MAX], *last = text, *end;
	const char *pairs[sizeof text + 1] = {text};
	uint8_t bytes[KITH_TAGS_MAX];
	struct kith_bytes tags = {bytes, sizeof bytes};

	if (len == 0 || len >= sizeof text)
		return 0;
	memcpy(text, buf, len);
	for (size_t i = 1; (end = strchr(last, '\n')) != NULL; i++) {
		*end = '\0';
		pairs[i] = last = end + 1;
	}
	if (kith_tags_encode(pairs, bytes, &tags.len) != 0)
		return 0;
	KITH_ASSERT(kith_tags_are_valid(tags));
	end = strchr(last, '=');
	*end = '\0';
	KITH_ASSERT(kith_tag_get(tags, last, value, sizeof value) == 0);
	KITH_ASSERT(strcmp(value, end + 1) == 0);
	return 0;
}
