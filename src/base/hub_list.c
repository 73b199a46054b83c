/* SPDX-License-Identifier: ISC */
#include "base/hub_list.h"

#include "base/cur.h"
#include <string.h>

enum { FRAME_LEN = KITH_HUB_LIST_HEAD + KITH_HUB_LIST_SIG };

/* The seeds go into logs and files as they are. */
static bool is_words(const uint8_t *text, size_t len)
{
	for (size_t i = 0; i < len; i++)
		if (text[i] < ' ' || text[i] > '~' ||
		    (text[i] == ' ' && (i == 0 || i == len - 1 || text[i - 1] == ' ')))
			return false;
	return true;
}

bool kith_hub_list_read(struct kith_hub_list *l, struct kith_bytes bytes)
{
	memset(l, 0, sizeof(*l));
	if (bytes.len <= FRAME_LEN || bytes.len > KITH_HUB_LIST_MAX ||
	    bytes.p[0] != KITH_HUB_LIST_VERSION ||
	    kith_get_u64(bytes.p + KITH_HUB_LIST_NUMBER_AT) == 0 ||
	    !is_words(bytes.p + KITH_HUB_LIST_HEAD, bytes.len - FRAME_LEN))
		return false;
	memcpy(l->bytes, bytes.p, bytes.len);
	l->len = (uint16_t)bytes.len;
	return true;
}

bool kith_hub_list_eq(const struct kith_hub_list *a, const struct kith_hub_list *b)
{
	return a->len == b->len && memcmp(a->bytes, b->bytes, a->len) == 0;
}

uint64_t kith_hub_list_number(const struct kith_hub_list *l)
{
	return l->len > 0 ? kith_get_u64(l->bytes + KITH_HUB_LIST_NUMBER_AT) : 0;
}

bool kith_hub_list_is_converted(const struct kith_hub_list *l)
{
	return kith_hub_list_number(l) >= KITH_HUB_LIST_CONVERTED;
}

bool kith_hub_list_precedes(const struct kith_hub_list *a, const struct kith_hub_list *b)
{
	return a->len > 0 && memcmp(a->bytes, b->bytes, KITH_HUB_LIST_NUMBER_AT) == 0 &&
	       kith_hub_list_number(a) < kith_hub_list_number(b);
}

const char *kith_hub_list_text(const struct kith_hub_list *l, char out[KITH_HUB_TEXT_MAX + 1])
{
	const size_t len = l->len > 0 ? l->len - FRAME_LEN : 0;

	memcpy(out, l->bytes + KITH_HUB_LIST_HEAD, len);
	out[len] = '\0';
	return out;
}

bool kith_hub_list_next(const struct kith_hub_list *l, size_t *at, char seed[KITH_HUB_TEXT_MAX + 1])
{
	const uint8_t *text = l->bytes + KITH_HUB_LIST_HEAD;
	const size_t end = l->len > 0 ? l->len - FRAME_LEN : 0;
	size_t len = 0;

	if (*at >= end)
		return false;
	while (*at < end && text[*at] != ' ')
		seed[len++] = (char)text[(*at)++];
	seed[len] = '\0';
	++*at;
	return true;
}
