/* SPDX-License-Identifier: ISC */
/*
 * files/ini.h: reads INI text as items (section, key, value, line) and reports every syntax error.
 * kith.conf(5) describes the syntax.
 */
#ifndef KITH_FILES_INI_H
#define KITH_FILES_INI_H

#include "files/report.h"

enum { KITH_INI_LINE_MAX = 4096, KITH_INI_SECTION_MAX = 48 };

/* The texts are borrowed until the next item is read. */
struct kith_ini_item {
	const char *file;
	unsigned line;
	unsigned section_line; /* of the [section] header */
	const char *section;   /* "" before the first one */
	const char *key, *value;
	const char *comment; /* the text after " ;", or NULL */
	bool continued;	     /* an indented line with a further value of the previous key */
};

/* An indented line below a setting: either a further value, or a setting or header of its own. */
struct kith_ini_indented {
	const char *section, *previous_key;
	const char *text; /* without indentation and comment */
	bool is_deeper;	  /* indented more than the previous key */
};

/* The caller sets the first group of fields and zeroes the rest. A copy reads ahead. */
struct kith_ini {
	const char *file;
	const char *at, *end;
	struct kith_report *report; /* NULL discards errors */
	/* Returns true if the line is not a further value. NULL: it always is one. */
	bool (*stands_alone)(const struct kith_ini_indented *line);

	unsigned line, section_line;
	size_t key_indent;
	char newline;
	bool skips; /* the settings below a broken header */
	char section[KITH_INI_SECTION_MAX + 1];
	char key[KITH_INI_LINE_MAX + 1], text[KITH_INI_LINE_MAX + 1];
};

/* Reads the next item. At the end it wipes its copy of the text and returns false. */
bool kith_ini_next(struct kith_ini *ini, struct kith_ini_item *item);
/* Removes surrounding blanks in place and returns the new start. */
char *kith_ini_trim(char *text);
/* Returns true if exactly one pair of single or double quotes encloses the whole text. */
bool kith_ini_is_quoted(const char *text);
/* Removes such a pair in place and returns the new start. */
char *kith_ini_unquote(char *text);

#endif
