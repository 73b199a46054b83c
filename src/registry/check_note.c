/* SPDX-License-Identifier: ISC */
/* Makes a service's note from a check's output. Every member sees the note, and each change of it
 * is gossiped, so it should name the failure, stay the same while the failure does, and hold no
 * secret. */
#include "registry/check.h"

#include "base/url.h"
#include <string.h>

static bool starts_with(const char *p, const char *prefix)
{
	return strncmp(p, prefix, strlen(prefix)) == 0;
}

/* Skips colours and other escape sequences: ECMA-48, section 5.4, and the "ESC ( B" of tput(1). */
static const char *skip_escapes(const char *p)
{
	while (*p == '\033') {
		const bool has_parameters = p[1] == '[';

		p += has_parameters ? 2 : 1;
		while (*p >= ' ' && *p <= (has_parameters ? '?' : '/'))
			p++;
		p += *p >= '0' && *p <= '~';
	}
	return p;
}

static const char *skip_blanks(const char *p)
{
	for (p = skip_escapes(p); *p != '\0' && strchr(" \t\r\n", *p) != NULL;)
		p = skip_escapes(p + 1);
	return p;
}

/* curl's progress meter has two lines of headings, and rows that start with a carriage return. */
static const char *skip_progress(const char *p)
{
	if (!starts_with(p, "% Total "))
		return p;
	for (const char *error = p; *error != '\0'; error++)
		if (starts_with(error, "curl: ("))
			return error;
	for (int line = 0; line < 2 || *p == '\r'; line++) {
		p += strcspn(p, "\n");
		p += *p == '\n';
	}
	return skip_blanks(p);
}

/* Skips the time in libcurl's "port 80 after 3 ms: refused" and "timed out after 2001
 * milliseconds". */
static const char *skip_elapsed(const char *p)
{
	const char *unit;

	if (!starts_with(p, " after "))
		return p;
	unit = p + strlen(" after ");
	unit += strspn(unit, "0123456789");
	if (starts_with(unit, " ms:"))
		return unit + strlen(" ms");
	return starts_with(unit, " milliseconds") ? unit + strlen(" milliseconds") : p;
}

static void copy_first_line(char *line, size_t size, const char *output)
{
	const char *p = skip_progress(skip_blanks(output));
	bool joins_lines = false;
	size_t len = 0;

	while (len + 1 < size) {
		const bool is_line_end = *p == '\n' || *p == '\r';

		/* The first line of indented JSON is only a bracket. */
		joins_lines |= is_line_end && len == 1 && (line[0] == '{' || line[0] == '[');
		if (is_line_end && joins_lines) {
			p = skip_blanks(p);
			continue;
		}
		if (((unsigned char)*p < ' ' && *p != '\t') || *p == 0x7f)
			break;
		line[len++] = (char)(*p == '\t' ? ' ' : *p);
		p = skip_elapsed(skip_escapes(p + 1));
	}
	line[len] = '\0';
}

/* The line is cut last, because only the '@' after a password reveals it as one. */
void kith_check_note(char note[KITH_SERVICE_NOTE_MAX + 1], const char *output)
{
	char line[KITH_CHECK_OUTPUT_MAX + 1], clean[KITH_SERVICE_NOTE_MAX + 2];
	struct kith_text t;
	size_t len;

	copy_first_line(line, sizeof(line), output);
	kith_text_init(&t, clean, sizeof(clean));
	kith_url_add_without_secrets(&t, line);
	len = t.len < KITH_SERVICE_NOTE_MAX ? t.len : KITH_SERVICE_NOTE_MAX;
	while (len > 0 && ((unsigned char)clean[len] & 0xC0) == 0x80)
		len--;
	memcpy(note, clean, len);
	note[kith_text_is_line(note, len) ? len : 0] = '\0';
}
