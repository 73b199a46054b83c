/* SPDX-License-Identifier: ISC */
#include "nss/message.h"

#include <string.h>
#include <strings.h>

/* RFC 1035 and 3596. */
enum { HEAD = 12, TYPE_A = 1, TYPE_AAAA = 28, CLASS_IN = 1, LABEL_MAX = 63, NAME_MAX_LEN = 253 };
enum { FLAG_CHOICE = 0x40 }; /* the reserved bit Z, which kithd sets only on its Unix socket */

static size_t without_dot(const char *name)
{
	const size_t len = strlen(name);

	return len > 0 && name[len - 1] == '.' ? len - 1 : len;
}

/* Returns the length of the labels before the domain, or 0 if the name is not below it. */
static size_t len_below(const char *name, const char *domain, size_t domain_len)
{
	const size_t len = without_dot(name);

	if (len <= domain_len + 1 || len > NAME_MAX_LEN || name[len - domain_len - 1] != '.' ||
	    strncasecmp(name + len - domain_len, domain, domain_len) != 0)
		return 0;
	return len - domain_len - 1;
}

bool kith_nss_is_ours(const char *name)
{
	return len_below(name, "kith.internal", strlen("kith.internal")) > 0;
}

size_t kith_nss_keyword_end(const char *name)
{
	static const char *const keywords[] = {".service.", ".node.", ".addr.", ".query."};

	for (const char *dot = strchr(name, '.'); dot != NULL; dot = strchr(dot + 1, '.'))
		for (size_t i = 0; i < sizeof(keywords) / sizeof(*keywords); i++)
			if (strncasecmp(dot, keywords[i], strlen(keywords[i])) == 0)
				return (size_t)(dot - name) + strlen(keywords[i]) - 1;
	return 0;
}

bool kith_nss_is_listed(const char *name, const char *domains)
{
	const size_t keyword_end = kith_nss_keyword_end(name);

	for (const char *end; keyword_end > 0 && (end = strchr(domains, '\n')) != NULL; domains = end + 1) {
		const size_t len = (size_t)(end - domains) - (end > domains && end[-1] == '.');

		if (len > 0 && len_below(name, domains, len) >= keyword_end)
			return true;
	}
	return false;
}

static uint8_t *put_u16(uint8_t *p, unsigned v)
{
	*p++ = (uint8_t)(v >> 8);
	*p++ = (uint8_t)v;
	return p;
}

size_t kith_nss_ask(const char *name, size_t addr_len, uint8_t out[KITH_NSS_QUERY_MAX])
{
	/* One question, recursion desired as all resolvers do. */
	static const uint8_t head[HEAD] = {0, 0, 1, 0, 0, 1};
	const size_t len = without_dot(name);
	uint8_t *p = out + HEAD;

	if (len == 0 || len > NAME_MAX_LEN)
		return 0;
	memcpy(out, head, HEAD);
	for (size_t at = 0; at <= len;) {
		const char *dot = memchr(name + at, '.', len - at);
		const size_t label = dot != NULL ? (size_t)(dot - name) - at : len - at;

		if (label == 0 || label > LABEL_MAX)
			return 0;
		*p++ = (uint8_t)label;
		memcpy(p, name + at, label);
		p += label;
		at += label + 1;
	}
	*p++ = 0;
	p = put_u16(p, addr_len == 4 ? TYPE_A : TYPE_AAAA);
	p = put_u16(p, CLASS_IN);
	return (size_t)(p - out);
}

/* --- answers --------------------------------------------------------------------------------- */

static unsigned u16_at(const uint8_t *p)
{
	return (unsigned)p[0] << 8 | p[1];
}

/* Behind the name at `at`; over `len` when it does not end within. */
static size_t skip_name(const uint8_t *p, size_t len, size_t at)
{
	while (at < len && p[at] != 0) {
		if (p[at] >= 0xC0) /* the rest stands elsewhere */
			return at + 2;
		at += p[at] + 1u;
	}
	return at + 1;
}

bool kith_nss_is_denial(const uint8_t *p, size_t len)
{
	enum { NXDOMAIN = 3, REFUSED = 5 };

	return len >= HEAD && (p[2] & 0x80) != 0 && ((p[3] & 0x0F) == NXDOMAIN || (p[3] & 0x0F) == REFUSED);
}

bool kith_nss_read(const uint8_t *p, size_t len, size_t addr_len, struct kith_nss_addrs *addrs)
{
	const unsigned type = addr_len == 4 ? TYPE_A : TYPE_AAAA;
	unsigned left;
	size_t at;

	addrs->count = 0;
	addrs->is_choice = len >= HEAD && (p[3] & FLAG_CHOICE) != 0;
	if (len < HEAD || (p[2] & 0x80) == 0 || (p[3] & 0x0F) != 0 || u16_at(p + 4) != 1)
		return false;
	left = u16_at(p + 6);
	at = skip_name(p, len, HEAD) + 4;
	for (; left > 0 && addrs->count < KITH_NSS_ADDRS_MAX; left--) {
		size_t data_len;

		at = skip_name(p, len, at);
		if (at + 10 > len)
			break;
		data_len = u16_at(p + at + 8);
		if (at + 10 + data_len > len)
			break;
		if (u16_at(p + at) == type && u16_at(p + at + 2) == CLASS_IN && data_len == addr_len)
			memcpy(addrs->all[addrs->count++], p + at + 10, addr_len);
		at += 10 + data_len;
	}
	return true;
}
