/* SPDX-License-Identifier: ISC */
#include "query/front/http/http_gate.h"

#include <ctype.h>
#include <string.h>

/* Takes as long whatever differs; of the length of the wanted one, which is no secret. */
static bool is_token(const char *shown, const char *wanted)
{
	const size_t len = strlen(wanted);
	volatile uint8_t differs = strlen(shown) != len;

	for (size_t i = 0, j = 0; i < len; i++) {
		differs |= (uint8_t)(shown[j] ^ wanted[i]);
		j += shown[j] != '\0';
	}
	return len > 0 && differs == 0;
}

static bool equals_folded(const char *text, size_t len, const char *wanted)
{
	return kith_fold_compare((struct kith_bytes){(const uint8_t *)text, len},
				 kith_bytes_of(wanted)) == 0;
}

static bool is_listed(const struct kith_http_host *own, const char *host, size_t len)
{
	char name[256] = "";

	len -= len > 0 && host[len - 1] == '.';
	if (own->is_listed_name == NULL || len >= sizeof(name))
		return false;
	memcpy(name, host, len);
	return own->is_listed_name(own->ctx, name);
}

/* An address, or a name that no stranger controls, with or without a port. */
static bool is_own_host(const struct kith_http_host *own, const char *host)
{
	const size_t len = host[0] == '[' ? strcspn(host, "]") + 1 : strcspn(host, ":");
	bool is_number = true;

	if (host[0] == '[')
		return true;
	for (size_t i = 0; i < len; i++)
		is_number = is_number && (isdigit((unsigned char)host[i]) || host[i] == '.');
	return is_number || equals_folded(host, len, "localhost") || is_listed(own, host, len);
}

static bool is_own_origin(const char *origin, const char *host)
{
	static const char scheme[] = "http://";
	const size_t len = strnlen(origin, strlen(scheme));

	return equals_folded(origin, len, scheme) &&
	       equals_folded(origin + len, strlen(origin + len), host);
}

enum kith_http_right kith_http_right_of(const struct kith_http_asked *a, const struct kith_http_host *own)
{
	if (a->from == KITH_HTTP_UNIX || (a->token != NULL && is_token(a->token, own->token)))
		return KITH_HTTP_CHANGE;
	if (a->token != NULL && own->old_token != NULL && is_token(a->token, own->old_token))
		return KITH_HTTP_CHANGE;
	if (a->from == KITH_HTTP_NETWORK)
		return KITH_HTTP_NOTHING;
	if (a->host != NULL && !is_own_host(own, a->host))
		return KITH_HTTP_FOREIGN;
	if (a->origin != NULL && (a->host == NULL || !is_own_origin(a->origin, a->host)))
		return KITH_HTTP_FOREIGN;
	return a->from == KITH_HTTP_LOCAL ? KITH_HTTP_READ : KITH_HTTP_LOOK;
}
