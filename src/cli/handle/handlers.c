/* SPDX-License-Identifier: ISC */
#include "cli/handle/handlers.h"

#include "base/ascii.h"
#include "base/encoding.h"
#include "base/text.h"
#include "cli/common/args.h"
#include "files/ini.h"
#include "seal/hash.h"
#include <ctype.h>
#include <string.h>
#include <strings.h>

struct parser {
	struct kith_handlers *all;
	struct kith_handler *handler; /* of the current section; NULL if its header is invalid */
	struct kith_report *report;
	const char *file;
	unsigned line, section_line;
	bool has_run;
};

#define COMPLAIN(p, ...) kith_report_add((p)->report, (p)->file, (p)->line, __VA_ARGS__)

static void to_lower(char *text, size_t len)
{
	for (size_t i = 0; i < len; i++)
		text[i] = (char)kith_ascii_lower(text[i]);
}

static bool is_type(const char *item)
{
	static const char *const types[] = {
		"*",	       "user",	       "user:",		"query",	 "query:",
		"member-join", "member-leave", "member-failed", "member-update", "member-reap"};
	size_t len = strcspn(item, ",:");

	len += item[len] == ':';
	for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++)
		if (strlen(types[i]) == len && memcmp(item, types[i], len) == 0)
			return true;
	return false;
}

static void set_run(struct parser *p, const char *spec)
{
	const char *equals = strchr(spec, '='), *script = equals != NULL ? equals + 1 : spec;
	struct kith_handler *h = p->handler;

	if (p->has_run) {
		COMPLAIN(p, "[%s] has a second run: give each handler its own section", h->name);
		return;
	}
	p->has_run = true;
	memcpy(h->script, script, strlen(script) + 1);
	h->types[0] = '*';
	if (equals != NULL)
		memcpy(h->types, spec, (size_t)(equals - spec));
	if (*script == '\0')
		COMPLAIN(p, "'%s' has no script: use [TYPES=]SCRIPT", spec);
	for (char *item = h->types;; item++) {
		const size_t len = strcspn(item, ","), type_len = strcspn(item, ",:");

		to_lower(item, type_len);
		if (!is_type(item))
			COMPLAIN(
				p,
				"'%.*s' is not an event type: use user[:NAME], query[:NAME], "
				"member-join, -leave, -failed, -update, -reap, or *=SCRIPT for all",
				(int)len, item);
		else if (isblank((unsigned char)item[len - 1]) ||
			 (type_len < len && isblank((unsigned char)item[type_len + 1])))
			COMPLAIN(p, "'%.*s' has a blank around the name: remove it", (int)len,
				 item);
		item += len;
		if (*item == '\0')
			return;
	}
}

static bool is_sender(const char *word)
{
	const char *equals = strchr(word, '=');
	uint8_t id[16];

	if (equals == NULL)
		return word[strspn(word, "abcdefghijklmnopqrstuvwxyz0123456789.-*?")] == '\0';
	return (strncmp(word, "id=", 3) == 0 || strncmp(word, "issuer=", 7) == 0) &&
	       kith_hex_read(equals + 1, id, sizeof(id)) == 0;
}

static void add_senders(struct parser *p, const char *words)
{
	static const char separators[] = " \t,";
	char *from = p->handler->from;

	words += strspn(words, separators);
	if (*words == '\0')
		COMPLAIN(p, "from is empty: name the senders, or use * for all");
	while (*words != '\0') {
		const size_t len = strcspn(words, separators), used = strlen(from);

		if (used + len + 1 >= KITH_HANDLER_LINE_MAX) {
			COMPLAIN(p, "from exceeds %d bytes: use a pattern such as web-*",
				 KITH_HANDLER_LINE_MAX - 1);
			return;
		}
		memcpy(from + used, words, len);
		to_lower(from + used, len);
		if (!is_sender(from + used))
			COMPLAIN(p,
				 "'%s' is not a sender: use a name, a pattern, id=ID or issuer=ID "
				 "with all 32 digits",
				 from + used);
		from[used + len] = ' ';
		words += len + strspn(words + len, separators);
	}
}

static void end_section(struct parser *p)
{
	if (p->handler != NULL && !p->has_run)
		kith_report_add(p->report, p->file, p->section_line,
				"[%s] has no script: add run = [TYPES=]SCRIPT", p->handler->name);
	p->handler = NULL;
	p->has_run = false;
}

static void begin_section(struct parser *p, char *name)
{
	end_section(p);
	p->section_line = p->line;
	to_lower(name, strlen(name));
	for (unsigned i = 0; i < p->all->count; i++)
		if (strcmp(name, p->all->at[i].name) == 0)
			COMPLAIN(p, "handler %s occurs twice: rename or remove one", name);
	if (!kith_name_is_valid(name, KITH_HANDLER_NAME_MAX)) {
		COMPLAIN(p, "'%s' is not a handler name: use up to %d of a-z, 0-9, '.' and '-'",
			 name, KITH_HANDLER_NAME_MAX);
	} else if (p->all->count == KITH_HANDLERS_MAX) {
		COMPLAIN(p, "more than %d handlers: let one script dispatch on SERF_EVENT",
			 KITH_HANDLERS_MAX);
	} else {
		p->handler = &p->all->at[p->all->count++];
		p->handler->timeout_ms = KITH_HANDLER_TIMEOUT_MS;
		memcpy(p->handler->name, name, strlen(name) + 1);
	}
}

static void set_timeout(struct parser *p, char *value)
{
	to_lower(value, strlen(value));
	if (!kith_duration_parse(value, &p->handler->timeout_ms) || p->handler->timeout_ms == 0)
		COMPLAIN(p, "'%s' is not a duration above 0: use 5s, 1m or 2h", value);
}

/* Unlike in kith.conf, a value has no quoting and no comment: a script is taken as it stands. */
static void parse_line(struct parser *p, char *line)
{
	char *value = strchr(line, '=');

	if (*line == '\0' || *line == '#' || *line == ';')
		return;
	if (*line == '[' && line[strlen(line) - 1] == ']') {
		line[strlen(line) - 1] = '\0';
		begin_section(p, kith_ini_trim(line + 1));
		return;
	}
	if (value == NULL || p->section_line == 0) {
		COMPLAIN(p, "unexpected '%s': write [NAME], then run = [TYPES=]SCRIPT", line);
		return;
	}
	if (p->handler == NULL)
		return;
	*value = '\0';
	value = kith_ini_trim(value + 1);
	line = kith_ini_trim(line);
	if (strcasecmp(line, "run") == 0)
		set_run(p, value);
	else if (strcasecmp(line, "from") == 0)
		add_senders(p, value);
	else if (strcasecmp(line, "timeout") == 0)
		set_timeout(p, value);
	else
		COMPLAIN(p, "unknown setting '%s': use run, from or timeout", line);
}

void kith_handlers_parse(struct kith_handlers *all, const char *file, struct kith_bytes text,
			 struct kith_report *report)
{
	struct parser p = {.all = all, .report = report, .file = file};
	size_t at = kith_bom_length(text.p, text.len);
	char line[KITH_HANDLER_LINE_MAX];

	while (at < text.len) {
		const uint8_t *start = text.p + at, *end = memchr(start, '\n', text.len - at);
		size_t len = end != NULL ? (size_t)(end - start) : text.len - at;

		at += len + 1;
		p.line++;
		while (len > 0 && isspace(start[len - 1]))
			len--;
		if (memchr(start, '\0', len) != NULL) {
			COMPLAIN(&p, "the file has a NUL byte: save it as UTF-8");
			return;
		}
		if (len >= sizeof(line)) {
			COMPLAIN(&p, "the line exceeds %zu bytes: move the script to a file",
				 sizeof(line) - 1);
			continue;
		}
		memcpy(line, start, len);
		line[len] = '\0';
		parse_line(&p, kith_ini_trim(line));
	}
	end_section(&p);
}

void kith_handlers_add(struct kith_handlers *all, const char *spec, const char *from,
		       struct kith_report *report)
{
	const struct kith_bytes text = {(const uint8_t *)spec, strlen(spec)};
	struct parser p = {.all = all, .report = report};
	uint8_t hash[4];
	char name[2 * sizeof(hash) + 1];

	if (text.len >= KITH_HANDLER_LINE_MAX) {
		COMPLAIN(&p, "the handler exceeds %d bytes: move the script to a file",
			 KITH_HANDLER_LINE_MAX - 1);
		return;
	}
	kith_hash(hash, sizeof(hash), "kth.handler", NULL, 0, &text, 1);
	kith_hex_write(hash, sizeof(hash), name);
	begin_section(&p, name);
	if (p.handler != NULL)
		set_run(&p, spec);
	if (p.handler != NULL && from != NULL)
		add_senders(&p, from);
}
