/* SPDX-License-Identifier: ISC */
#include "registry/check_target.h"
#include "base/addr.h"
#include "base/ascii.h"
#include "base/text.h"
#include "codec/limits.h"

#include <stdlib.h>
#include <string.h>

enum { PORT_DIGITS_MAX = 5, PORT_NAME_MAX = 15 /* RFC 6335, section 5.1 */ };

static const char local_host[] = "127.0.0.1";

static bool is_port_number(const char *p, size_t len)
{
	const unsigned long port = strtoul(p, NULL, 10);

	return len <= PORT_DIGITS_MAX && strspn(p, "0123456789") == len && port >= 1 &&
	       port <= UINT16_MAX;
}

static bool is_port_name(const char *p, size_t len)
{
	return len <= PORT_NAME_MAX && *p >= 'a' && *p <= 'z' &&
	       strspn(p, "abcdefghijklmnopqrstuvwxyz0123456789-") == len;
}

/* Brackets stay only around an IPv6 address. */
static void write_host(struct kith_text *t, const char *p, size_t len)
{
	if (len >= 2 && p[0] == '[' && p[len - 1] == ']' && strcspn(p + 1, "[]:") == len - 2) {
		p++;
		len -= 2;
	}
	if (len == 0)
		kith_text_str(t, local_host);
	kith_text_mem(t, p, len);
}

static bool is_host(const char *host)
{
	struct kith_addr addr;

	if (host[0] == '[')
		return kith_addr_scan(host, 0, &addr) == 0 && addr.port == 0;
	return strchr(host, ':') == NULL && kith_addr_is_host(host);
}

static bool finish(char *target, const struct kith_text *t)
{
	if (!t->cut)
		memcpy(target, t->buf, t->len + 1);
	return !t->cut;
}

/* Rewrites the first `len` bytes as HOST:PORT, and keeps the rest. */
static bool fit_endpoint(char *target, size_t len)
{
	char fitted[KITH_CHECK_TARGET_MAX + 1];
	struct kith_text t;
	size_t port = len;

	while (port > 0 && target[port - 1] != ':')
		port--;
	if (!is_port_number(target + port, len - port) &&
	    !(port > 0 && is_port_name(target + port, len - port)))
		return false;
	kith_text_init(&t, fitted, sizeof(fitted));
	write_host(&t, target, port > 0 ? port - 1 : 0);
	if (!is_host(fitted))
		return false;
	kith_text_str(&t, ":");
	/* kith_addr_scan() refuses leading zeros. */
	kith_text_str(&t, target + port + strspn(target + port, "0"));
	return finish(target, &t);
}

bool kith_target_fit_tcp(char *target)
{
	return fit_endpoint(target, strlen(target));
}

bool kith_target_fit_grpc(char *target)
{
	return fit_endpoint(target, strcspn(target, "/")) && strchr(target, ' ') == NULL;
}

static bool has_scheme(const char *url, const char *scheme)
{
	for (; *scheme != '\0'; url++, scheme++)
		if (kith_ascii_lower(*url) != (uint8_t)*scheme)
			return false;
	return true;
}

/* [USER@]HOST[:PORT] */
static void write_authority(struct kith_text *t, const char *p, size_t len)
{
	size_t host = len, end = len;

	while (host > 0 && p[host - 1] != '@')
		host--;
	for (size_t i = host; i < len; i++)
		if (p[i] == ':' || p[i] == ']')
			end = p[i] == ':' ? i : len;
	/* As in Go and in browsers, the last @ ends the password. libcurl would take the first. */
	for (size_t i = 0; i < host; i++)
		if (p[i] == '@' && i + 1 < host)
			kith_text_str(t, "%40");
		else
			kith_text_mem(t, p + i, 1);
	write_host(t, p + host, end - host);
	kith_text_mem(t, p + end, len - end);
}

bool kith_target_fit_url(char *target)
{
	const char *scheme = has_scheme(target, "https://") ? "https://" : "http://";
	char fitted[KITH_CHECK_TARGET_MAX + 1];
	struct kith_text t;
	const char *p;
	size_t len;

	if (!has_scheme(target, scheme) || strchr(target, ' ') != NULL)
		return false;
	p = target + strlen(scheme);
	len = strcspn(p, "/?#");
	if (len == 0)
		return false;
	kith_text_init(&t, fitted, sizeof(fitted));
	kith_text_str(&t, scheme);
	write_authority(&t, p, len);
	kith_text_str(&t, p + len);
	return finish(target, &t);
}
