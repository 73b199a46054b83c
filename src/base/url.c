/* SPDX-License-Identifier: ISC */
/* People write URLs that RFC 3986 forbids, and programs repeat them, so doubtful text is removed. */
#include "base/url.h"

#include <string.h>

static bool is_among(char c, const char *set)
{
	return c != '\0' && strchr(set, c) != NULL;
}

/* Returns the first character of the set, or `end`. */
static const char *find(const char *p, const char *end, const char *set)
{
	while (p < end && !is_among(*p, set))
		p++;
	return p;
}

/* A word ends at a blank, or with a string of JSON. */
static const char *word_end(const char *p)
{
	while ((unsigned char)*p > ' ' && !(*p == '"' && is_among(p[1], ",:]}")))
		p++;
	return p;
}

/* Returns the length of the "://" at p, or 0. Some writers of JSON escape each slash. */
static size_t separator_len(const char *p)
{
	static const char plain[] = "://", escaped[] = ":\\/\\/";

	if (strncmp(p, plain, strlen(plain)) == 0)
		return strlen(plain);
	return strncmp(p, escaped, strlen(escaped)) == 0 ? strlen(escaped) : 0;
}

/* "host:80/@scope" has no user, but "user:pass/word@host" has one. */
static bool may_have_user(const char *authority, const char *end)
{
	const char *stop = find(authority, end, "/\\?#");
	const char *colon =
		find(*authority == '[' ? find(authority, stop, "]") : authority, stop, ":");

	if (find(authority, stop, "@") < stop)
		return true;
	return colon < stop &&
	       (colon + 1 == stop || colon + 1 + strspn(colon + 1, "0123456789") < stop);
}

/* A password may itself contain '@', so the host follows the last one before the query. */
static const char *skip_user(const char *authority, const char *end)
{
	const char *host = authority, *at = find(authority, end, "@");

	if (!may_have_user(authority, end))
		return authority;
	for (; at < end && *at == '@'; at = find(host, end, "@?"))
		host = at + 1;
	return host;
}

static bool starts_with_key(const char *p)
{
	const size_t len =
		strspn(p, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789%-._");

	return len > 0 && p[len] == '=';
}

/* The punctuation at the end of the word belongs to the sentence, and stays. */
static const char *skip_query(const char *query, const char *end)
{
	while (end > query && is_among(end[-1], "\"'\\)]}>,.:;"))
		end--;
	return end;
}

static void add_word(struct kith_text *out, const char *p, const char *end)
{
	bool is_url = false;

	while (p < end) {
		const size_t len = separator_len(p);

		if (len > 0) {
			kith_text_mem(out, p, len);
			p = skip_user(p + len, end);
			is_url = true;
		} else if (*p == '?' && (is_url || starts_with_key(p + 1))) {
			p = skip_query(p, end);
		} else {
			kith_text_mem(out, p++, 1);
		}
	}
}

void kith_url_add_without_secrets(struct kith_text *out, const char *text)
{
	while (*text != '\0' && !out->cut) {
		const char *end = word_end(text);

		add_word(out, text, end);
		text = end;
		if (*text != '\0')
			kith_text_mem(out, text++, 1);
	}
}
