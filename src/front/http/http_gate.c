/* SPDX-License-Identifier: ISC */
#include "front/http/http_gate.h"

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

static bool is(const char *value, const char *wanted)
{
	return value != NULL && strcmp(value, wanted) == 0;
}

static bool has_token(const struct kith_http_asked *a, const struct kith_http_host *own)
{
	return a->token != NULL && (is_token(a->token, own->token) ||
				    (own->old_token != NULL && is_token(a->token, own->old_token)));
}

/* What the headers reveal about the sender. A page can neither forge nor remove Origin and Sec-Fetch-*. */
enum sender {
	PROGRAM,
	OWN_PAGE,     /* a page of the requested origin, or the address bar */
	UNKNOWN_PAGE, /* a link, or a browser that does not name the page */
	FOREIGN_PAGE
};

static enum sender sender_of(const struct kith_http_asked *a)
{
	if (a->origin != NULL)
		return a->host != NULL && is_own_origin(a->origin, a->host) ? OWN_PAGE : FOREIGN_PAGE;
	if (is(a->fetch_site, "same-origin") || is(a->fetch_site, "none"))
		return OWN_PAGE;
	if (a->fetch_site != NULL)
		return is(a->fetch_mode, "navigate") ? UNKNOWN_PAGE : FOREIGN_PAGE;
	/* A browser sends Origin with every other method. Node's fetch sends a mode without a site. */
	if ((!is(a->method, "GET") && !is(a->method, "HEAD")) || a->fetch_mode != NULL)
		return PROGRAM;
	/* Firefox lets a page replace User-Agent, but not remove Accept-Language. */
	if (a->accept_language != NULL ||
	    (a->user_agent != NULL && strncmp(a->user_agent, "Mozilla/", 8) == 0))
		return UNKNOWN_PAGE;
	return PROGRAM;
}

/* Programs invent a Host for a unix socket, and a few of them resemble browsers. A tunnel has a port. */
static bool may_invent_host(const struct kith_http_asked *a, enum sender sender)
{
	return a->from == KITH_HTTP_UNIX &&
	       (sender == PROGRAM || (sender == UNKNOWN_PAGE && strchr(a->host, ':') == NULL));
}

enum kith_http_right kith_http_right_of(const struct kith_http_asked *a, const struct kith_http_host *own)
{
	const enum sender sender = sender_of(a);

	if (a->from != KITH_HTTP_PAGE && has_token(a, own))
		return KITH_HTTP_CHANGE;
	if (a->from == KITH_HTTP_NETWORK)
		return KITH_HTTP_NOTHING;
	if (sender == FOREIGN_PAGE)
		return KITH_HTTP_FOREIGN;
	if (a->host != NULL && !may_invent_host(a, sender) && !is_own_host(own, a->host))
		return KITH_HTTP_FOREIGN;
	if (a->from == KITH_HTTP_UNIX && sender == PROGRAM)
		return KITH_HTTP_CHANGE;
	/* The Host cannot confirm a page's origin, because a proxy may have replaced it. */
	if (a->from == KITH_HTTP_LOOPBACK && sender != UNKNOWN_PAGE)
		return own->is_loopback_trusted ? KITH_HTTP_TRUSTED : KITH_HTTP_LOOK;
	return a->from == KITH_HTTP_LOCAL ? KITH_HTTP_READ : KITH_HTTP_BROWSE;
}

/* Older clients of Consul show the token in the address. */
enum kith_http_right kith_http_right_of_call(const struct kith_http_call *c,
					     const struct kith_http_asked *asked)
{
	const struct kith_http_arg *token = kith_http_arg(c, "token");
	struct kith_http_asked shown = *asked;
	char text[256];

	if (shown.token == NULL && token != NULL && token->value.len < sizeof(text)) {
		memcpy(text, token->value.p, token->value.len);
		text[token->value.len] = '\0';
		shown.token = text;
	}
	return kith_http_right_of(&shown, c->host);
}
