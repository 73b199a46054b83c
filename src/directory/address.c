/* SPDX-License-Identifier: ISC */
#include "directory/address.h"
#include "base/addr.h"
#include "base/ascii.h"
#include "base/bytes.h"
#include "base/cur.h"
#include "base/text.h"
#include "directory/directory.h"

#include <string.h>

#define DIGITS "0123456789"
#define ALPHANUMERIC DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

struct kith_bytes kith_address_list(const struct kith_member *m, uint8_t omitted_family,
				    uint8_t out[KITH_ADDRESS_LIST_BYTES])
{
	enum { FIXARRAY = 0x90, FIXSTR = 0xa0, FIXSTR_MAX = 31, STR8 = 0xd9 }; /* of msgpack */
	struct kith_addr hosts[KITH_ADDRS_MAX];
	char text[KITH_ADDR_TEXT_MAX];
	struct kith_wr w;

	kith_wr_init(&w, out, KITH_ADDRESS_LIST_BYTES);
	kith_wr_u8(&w, FIXARRAY);
	for (uint8_t i = 0; i < m->addr_count; i++) {
		uint8_t len;

		hosts[i] = m->addrs[i];
		hosts[i].port = 0;
		if (hosts[i].family == omitted_family || kith_addr_is_among(&hosts[i], hosts, i))
			continue;
		len = (uint8_t)strlen(kith_addr_print(&hosts[i], text, sizeof(text)));
		if (len > FIXSTR_MAX)
			kith_wr_u8(&w, STR8);
		kith_wr_u8(&w, len > FIXSTR_MAX ? len : FIXSTR | len);
		kith_wr_bytes(&w, text, len);
		out[0]++;
	}
	return (struct kith_bytes){out, kith_wr_len(&w)};
}

void kith_address_demote(struct kith_member *m, uint8_t family)
{
	for (uint8_t i = 0, placed = 0; i < m->addr_count; i++) {
		const struct kith_addr a = m->addrs[i];

		if (a.family == family)
			continue;
		memmove(&m->addrs[placed + 1], &m->addrs[placed], (size_t)(i - placed) * sizeof(a));
		m->addrs[placed++] = a;
	}
}

bool kith_address_is_dual(const struct kith_member *m)
{
	bool is_dual = false;

	for (uint8_t i = 0; i < m->addr_count; i++) {
		if (kith_addr_is_loopback(&m->addrs[i]) || !kith_addr_is_usable(&m->addrs[i]))
			return false;
		is_dual |= m->addrs[i].family != m->addrs[0].family;
	}
	return is_dual;
}

uint8_t kith_address_first_family(struct kith_bytes addrs)
{
	struct kith_bytes host;
	struct kith_addr a;

	return kith_text_next(addrs, &(size_t){0}, &host) && kith_address_scan(host, &a) ? a.family
											 : 0;
}

bool kith_address_lacks(struct kith_bytes addrs, uint8_t family)
{
	struct kith_bytes host;
	struct kith_addr a;
	bool has_any = false;

	for (size_t at = 0; kith_text_next(addrs, &at, &host); has_any = true)
		if (kith_address_scan(host, &a) && a.family == family)
			return false;
	return has_any;
}

bool kith_address_is_advertised(const struct kith_member *m, struct kith_bytes host)
{
	struct kith_addr addr;

	if (!kith_address_scan(host, &addr))
		return false;
	for (uint8_t i = 0; i < m->addr_count; i++)
		if (kith_addr_same_host(&addr, &m->addrs[i]))
			return true;
	return false;
}

bool kith_address_is_loopback(struct kith_bytes host)
{
	struct kith_addr addr;

	return kith_fold_compare(host, kith_bytes_of("localhost")) == 0 ||
	       (kith_address_scan(host, &addr) && kith_addr_is_loopback(&addr));
}

bool kith_address_is_local(const struct kith_member *m, struct kith_bytes host)
{
	return (kith_address_is_loopback(host) || kith_bytes_are(host, m->name)) &&
	       !kith_address_is_advertised(m, host);
}

bool kith_address_is_allowed(const struct kith_member *m, struct kith_bytes host)
{
	return (m->rights & KITH_RIGHT_EXTERNAL) != 0 || kith_address_is_advertised(m, host);
}

/* Removes the leading bytes that are in `set`, and returns their number. */
static size_t take_span(struct kith_bytes *rest, const char *set)
{
	size_t len = 0;

	while (len < rest->len && rest->p[len] != '\0' && strchr(set, rest->p[len]) != NULL)
		len++;
	*rest = (struct kith_bytes){rest->p + len, rest->len - len};
	return len;
}

static bool take_prefix(struct kith_bytes *rest, const char *prefix)
{
	const size_t len = strlen(prefix);

	if (rest->len < len || memcmp(rest->p, prefix, len) != 0)
		return false;
	*rest = (struct kith_bytes){rest->p + len, rest->len - len};
	return true;
}

/* URL parsers disagree about user names and backslashes, so such a text has no host here. Neither
 * has one with another scheme: dns://A/B leads a gRPC client to B. */
struct kith_bytes kith_address_host(struct kith_bytes text)
{
	static const char *const schemes[] = {"http://", "https://", "grpc://", "grpcs://",
					      "h2c://",	 "ws://",    "wss://",	"tcp://"};
	struct kith_bytes rest = text, host;

	if (text.len == 0)
		return text;
	for (size_t i = 0; i < sizeof(schemes) / sizeof(*schemes) && rest.len == text.len; i++)
		(void)take_prefix(&rest, schemes[i]);
	host = rest;
	if (!take_prefix(&rest, "["))
		(void)take_span(&rest, ALPHANUMERIC "-._");
	else if (take_span(&rest, DIGITS "abcdefABCDEF:.") == 0 || !take_prefix(&rest, "]"))
		return text;
	host.len -= rest.len;
	if (take_prefix(&rest, ":") && take_span(&rest, DIGITS) == 0)
		return text;
	return host.len > 0 && (rest.len == 0 || take_span(&rest, "/?#") > 0) ? host : text;
}

bool kith_tagged_read(struct kith_bytes key, struct kith_bytes value, struct kith_tagged *out)
{
	uint64_t port = 0;
	size_t digit_count;

	if (!take_prefix(&key, kith_meta_fields[KITH_META_TAGGED].key) || value.len == 0)
		return false;
	digit_count = kith_decimal_scan(value.p, value.len, UINT16_MAX, &port);
	value = (struct kith_bytes){value.p + digit_count, value.len - digit_count};
	out->is_own = take_prefix(&value, " own ");
	if (digit_count == 0 || (!out->is_own && !take_prefix(&value, " external ")))
		return false;
	out->name = key;
	out->address = value;
	out->port = (uint16_t)port;
	return true;
}

bool kith_tagged_next(struct kith_bytes meta, size_t *at, struct kith_tagged *out)
{
	struct kith_bytes key, value;

	while (meta.len > 0 && kith_tag_next(meta, at, &key, &value))
		if (kith_tagged_read(key, value, out))
			return true;
	return false;
}
