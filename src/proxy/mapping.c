/* SPDX-License-Identifier: ISC */
#include "proxy/mapping.h"
#include "base/addr.h"
#include "base/ascii.h"
#include "base/duration.h"
#include "base/text.h"
#include "program/say.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#define BLANKS " \t\r"
#define BOM "\xef\xbb\xbf"
#define HOLD_MAX_US (600 * KITH_SECOND)

bool kith_proxy_refuse(char why[KITH_PROXY_WHY_SIZE], const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(why, KITH_PROXY_WHY_SIZE, format, args);
	va_end(args);
	return false;
}

static char *trim(char *text)
{
	size_t len;

	text += strspn(text, BLANKS);
	for (len = strlen(text); len > 0 && strchr(BLANKS, text[len - 1]) != NULL;)
		text[--len] = '\0';
	return text;
}

/* Returns the rest after a keyword and its blanks, or NULL. */
static char *after_word(char *text, const char *word)
{
	const size_t len = strlen(word);

	if (strncasecmp(text, word, len) != 0 ||
	    (text[len] != '\0' && strchr(BLANKS "=", text[len]) == NULL))
		return NULL;
	return text + len + strspn(text + len, BLANKS "=");
}

static bool cut_suffix(char *text, const char *suffix)
{
	const size_t len = strlen(text), suffix_len = strlen(suffix);
	const bool has_it = len > suffix_len && strcmp(text + len - suffix_len, suffix) == 0;

	if (has_it)
		text[len - suffix_len] = '\0';
	return has_it;
}

/* --- a mapping; each function returns NULL, or the problem and its cure ----------------------- */

static const char *read_listen(struct kith_mapping *m, const char *text)
{
	uint64_t port;

	if (kith_decimal_parse(kith_bytes_of(text), UINT16_MAX, &port) && port != 0) {
		m->listen[0] = kith_addr_make(4, (const uint8_t[4]){127, 0, 0, 1}, (uint16_t)port);
		m->listen[1] = kith_addr_make(6, (const uint8_t[16]){[15] = 1}, (uint16_t)port);
		m->listen_count = 2;
		return NULL;
	}
	if (kith_addr_scan(text, 0, &m->listen[0]) != 0 || m->listen[0].port == 0)
		return "it does not start with a port from 1 to 65535; write 8080=web or "
		       "172.17.0.1:80=web";
	m->listen_count = 1;
	if (m->listen[0].family == 6 && kith_addr_is_unspecified(&m->listen[0])) {
		m->listen[m->listen_count++] = m->listen[0];
		m->listen[0] = kith_addr_make(4, (const uint8_t[4]){}, m->listen[1].port);
	}
	return NULL;
}

static bool copy_word(char out[KITH_MAPPING_WORD_SIZE], const char *word)
{
	const size_t len = strspn(word, "abcdefghijklmnopqrstuvwxyz0123456789-_");

	if (len == 0 || len >= KITH_MAPPING_WORD_SIZE || word[len] != '\0')
		return false;
	memcpy(out, word, len + 1);
	return true;
}

/* As in DNS, letter case does not count, and the name may have its usual ending. */
static const char *read_target(struct kith_mapping *m, char *text)
{
	static const char bad_name[] =
		"a name needs 1 to 63 letters, digits, - or _; write 6379=primary.redis";
	char *port_name = strchr(text, ':'), *dot;

	for (char *p = text; *p != '\0'; p++)
		*p = (char)kith_ascii_lower(*p);
	if (port_name != NULL) {
		*port_name++ = '\0';
		if (!copy_word(m->port_name, port_name) ||
		    port_name[strspn(port_name, "0123456789")] == '\0')
			return "only the name of a port may follow the colon, because kithd knows "
			       "each "
			       "instance's number; write 8080=web or 9090=web:admin";
	}
	(void)cut_suffix(text, ".kith.internal");
	m->is_list = cut_suffix(text, ".query");
	if (!m->is_list)
		(void)cut_suffix(text, ".service");
	for (; (dot = strchr(text, '.')) != NULL; text = dot + 1) {
		*dot = '\0';
		if (m->is_list || m->tag_count == KITH_MAPPING_TAGS_MAX)
			return "it has too many tags; give a service up to eight, and a failover "
			       "list none";
		if (!copy_word(m->tags[m->tag_count++], text))
			return bad_name;
	}
	return copy_word(m->name, text) ? NULL : bad_name;
}

static bool write_texts(struct kith_mapping *m, bool is_bare_port, const char *filter)
{
	struct kith_text text, expression;

	kith_text_init(&text, m->text, sizeof(m->text));
	kith_text_init(&expression, m->filter, sizeof(m->filter));
	if (is_bare_port)
		kith_text_u64(&text, m->listen[0].port);
	else
		kith_text_addr(&text, &m->listen[m->listen_count - 1]);
	kith_text_str(&text, "=");
	for (size_t i = 0; i < m->tag_count; i++) {
		kith_text_str(&text, m->tags[i]);
		kith_text_str(&text, ".");
		kith_text_str(&expression,
			      i > 0 ? " and tag matches \"(?i)^" : "tag matches \"(?i)^");
		kith_text_str(&expression, m->tags[i]);
		kith_text_str(&expression, "$\"");
	}
	kith_text_str(&text, m->name);
	kith_text_str(&text, m->is_list ? ".query" : "");
	kith_text_str(&text, m->port_name[0] != '\0' ? ":" : "");
	kith_text_str(&text, m->port_name);
	if (filter != NULL) {
		kith_text_str(&text, " where ");
		kith_text_str(&text, filter);
		kith_text_str(&expression, m->tag_count > 0 ? " and (" : "");
		kith_text_str(&expression, filter);
		kith_text_str(&expression, m->tag_count > 0 ? ")" : "");
	}
	return !text.cut && !expression.cut;
}

static const char *read_mapping(struct kith_mapping *m, char *text)
{
	char *target = strchr(text, '='), *rest, *filter = NULL;
	const char *problem;

	if (target == NULL)
		return "it is not PORT=SERVICE, 'allow NETWORK' or 'hold TIME'; write 8080=web";
	*target++ = '\0';
	target = trim(target);
	rest = target + strcspn(target, BLANKS);
	if (*rest != '\0') {
		*rest++ = '\0';
		filter = after_word(trim(rest), "where");
		if (filter == NULL || *filter == '\0')
			return "only a filter may follow the service; write 80=web where zone=a";
	}
	text = trim(text);
	if ((problem = read_listen(m, text)) != NULL || (problem = read_target(m, target)) != NULL)
		return problem;
	if (m->is_list && filter != NULL)
		return "a failover list takes no filter; put the zone or the tag into the list";
	return write_texts(m, strchr(text, ':') == NULL, filter)
		       ? NULL
		       : "it is too long; shorten the filter";
}

/* --- the settings ---------------------------------------------------------------------------- */

static bool collide(const struct kith_mapping *a, const struct kith_mapping *b)
{
	for (const struct kith_addr *x = a->listen; x < a->listen + a->listen_count; x++)
		for (const struct kith_addr *y = b->listen; y < b->listen + b->listen_count; y++)
			if (x->port == y->port && x->family == y->family &&
			    (kith_addr_eq(x, y) || kith_addr_is_unspecified(x) ||
			     kith_addr_is_unspecified(y)))
				return true;
	return false;
}

static bool add_mapping(struct kith_proxy_settings *s, const struct kith_mapping *m, char *why)
{
	for (size_t i = 0; i < s->mapping_count; i++)
		if (collide(&s->mappings[i], m))
			return kith_proxy_refuse(
				why, "'%.200s': '%.200s' has that port already; choose another",
				m->text, s->mappings[i].text);
	if (s->mapping_count == KITH_MAPPINGS_MAX)
		return kith_proxy_refuse(why,
					 "'%s': a proxy has at most %d mappings; run a second one",
					 m->text, KITH_MAPPINGS_MAX);
	s->mappings = reallocarray(s->mappings, s->mapping_count + 1, sizeof(*m));
	if (s->mappings == NULL)
		kith_exit_without_memory();
	s->mappings[s->mapping_count++] = *m;
	return true;
}

static bool add_network(struct kith_proxy_settings *s, const char *text, char *why)
{
	struct kith_subnet n;

	if (kith_addr_scan(text, 0, &n.addr) == 0 && n.addr.port == 0)
		n.bits = n.addr.family == 4 ? 32 : 128;
	else if (!kith_subnet_read(&n, text))
		return kith_proxy_refuse(
			why, "allow: '%s' is not a network; write 10.0.0.0/8 or one address", text);
	if (s->allowed_count == KITH_ALLOWED_MAX)
		return kith_proxy_refuse(why,
					 "allow: '%s' is one more than %d; use larger networks",
					 text, KITH_ALLOWED_MAX);
	s->allowed[s->allowed_count++] = n;
	return true;
}

static bool set_hold(struct kith_proxy_settings *s, char *text, char *why)
{
	int64_t ms;

	for (char *p = text; *p != '\0'; p++)
		*p = (char)kith_ascii_lower(*p);
	if (!kith_duration_parse(text, &ms) || ms * KITH_MS > HOLD_MAX_US)
		return kith_proxy_refuse(
			why, "hold: '%s' is not a duration of up to 10m; write 0s, 500ms or 10s",
			text);
	if (s->has_hold && s->hold_us != ms * KITH_MS)
		return kith_proxy_refuse(why, "hold: '%s' is a second value; keep one", text);
	s->hold_us = ms * KITH_MS;
	s->has_hold = true;
	return true;
}

bool kith_proxy_settings_add(struct kith_proxy_settings *s, const char *line,
			     char why[KITH_PROXY_WHY_SIZE])
{
	char copy[KITH_MAPPING_TEXT_SIZE], *text, *value;
	struct kith_mapping m = {};
	const char *problem;

	if (strlen(line) >= sizeof(copy))
		return kith_proxy_refuse(why, "'%.40s...' is longer than 511 bytes; shorten it",
					 line);
	memcpy(copy, line, strlen(line) + 1);
	for (char *tab = copy; (tab = strchr(tab, '\t')) != NULL;)
		*tab = ' ';
	text = trim(copy);
	if (!kith_text_is_line(text, strlen(text)))
		return kith_proxy_refuse(
			why, "'%s' has a control character or is not UTF-8; type it again", line);
	if ((value = after_word(text, "allow")) != NULL)
		return add_network(s, value, why);
	if ((value = after_word(text, "hold")) != NULL)
		return set_hold(s, value, why);
	problem = read_mapping(&m, text);
	return problem == NULL ? add_mapping(s, &m, why)
			       : kith_proxy_refuse(why, "'%s': %s", line, problem);
}

/* Removes a comment, and the quotes that a shell would have needed around the line. */
static char *essence(char *line)
{
	char quote = '\0';
	size_t len;

	for (char *p = line; *p != '\0'; p++) {
		if (quote == '\0' && *p == '#' && (p == line || strchr(BLANKS, p[-1]) != NULL)) {
			*p = '\0';
			break;
		}
		if (strchr("\"'`", *p) != NULL && (quote == '\0' || quote == *p))
			quote = (char)(quote == '\0' ? *p : '\0');
	}
	line = trim(line);
	len = strlen(line);
	if (len < 2 || strchr("\"'", line[0]) == NULL || line[len - 1] != line[0])
		return line;
	line[len - 1] = '\0';
	return line + 1;
}

bool kith_proxy_settings_add_file(struct kith_proxy_settings *s, const char *path,
				  struct kith_bytes content, char why[KITH_PROXY_WHY_SIZE])
{
	char *text, *rest, *line, problem[KITH_PROXY_WHY_SIZE];
	bool is_valid = true;

	if (content.len > 0 && memchr(content.p, '\0', content.len) != NULL)
		return kith_proxy_refuse(
			why, "%s: it has a NUL byte, as UTF-16 does; save it as UTF-8", path);
	rest = text = kith_new_or_exit(content.len + 1);
	if (content.len > 0)
		memcpy(text, content.p, content.len);
	/* A carriage return alone ends a line too. */
	for (char *p = text; (p = strchr(p, '\r')) != NULL; p++)
		*p = (char)(p[1] == '\n' ? ' ' : '\n');
	for (size_t number = 1; is_valid && (line = strsep(&rest, "\n")) != NULL; number++) {
		line = essence(line + (strncmp(line, BOM, strlen(BOM)) == 0 ? strlen(BOM) : 0));
		is_valid = *line == '\0' || kith_proxy_settings_add(s, line, problem) ||
			   kith_proxy_refuse(why, "%s:%zu: %.800s", path, number, problem);
	}
	free(text);
	return is_valid;
}

void kith_proxy_settings_clear(struct kith_proxy_settings *s)
{
	free(s->mappings);
	*s = (struct kith_proxy_settings){};
}
