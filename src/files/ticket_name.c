/* SPDX-License-Identifier: ISC */
#include "files/ticket_name.h"
#include "base/glob.h"
#include "base/text.h"
#include <string.h>

bool kith_ticket_allows(const char *name, const struct kith_vouching *v)
{
	return kith_name_is_valid(name, KITH_NAME_MAX) &&
	       kith_globs_match(v->name, (struct kith_bytes){(const uint8_t *)name, strlen(name)});
}

void kith_ticket_name(const struct kith_vouching *v, const struct kith_mid *mid,
		      char name[KITH_NAME_MAX + 1])
{
	const size_t len = strcspn(v->name, " ");
	char digits[2 * 4 + 1];
	struct kith_text t;
	bool has_star = false;

	kith_hex_write(mid->b, 4, digits);
	kith_text_init(&t, name, KITH_NAME_MAX + 1);
	for (size_t i = 0; i < len; i++) {
		if (v->name[i] != '*')
			kith_text_mem(&t, v->name[i] == '?' ? "0" : &v->name[i], 1);
		else if (!has_star)
			kith_text_str(&t, digits);
		has_star |= v->name[i] == '*';
	}
}
