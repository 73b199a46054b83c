/* SPDX-License-Identifier: ISC */
/*
 * files/fields.h: a small file of ours from a table of its keys. All files of the state directory
 * are INI without sections and begin with `version = 1`; this finds unknown, missing and repeated
 * keys, and puts the values where the table says.
 */
#ifndef KITH_FILES_FIELDS_H
#define KITH_FILES_FIELDS_H

#include "base/text.h"
#include "files/disk.h"
#include "files/seed.h"
#include <stddef.h>

struct kith_field {
	const char *key;
	uint16_t min, max; /* lines with this key */
	bool continues;    /* may go on in lines that begin with a blank */
	/* Takes a value into its place, which is zero before, or says what is wrong with it as the end
	 * of "KEY: ...". It must not repeat the value, which may be a secret. */
	const char *(*take)(void *place, const char *value, bool continued);
	/* KITH_FIELD_ONE or KITH_FIELD_EACH: where in the struct that is filled; of several lines each has
	 * so many bytes, and a uint8_t tells how many there are (0: none does). */
	size_t at, size, count_at;
};

#define KITH_FIELD_ONE(type, member) offsetof(type, member), 0, 0
#define KITH_FIELD_EACH(type, members, count) \
	offsetof(type, members), sizeof(((type *)0)->members[0]), offsetof(type, count)

/* `version` is known without being in the table. *out is zero before; KITH_FILE_BAD after any error. */
[[nodiscard]] enum kith_file_result kith_fields_parse(const char *file, const char *text,
						      size_t len, const struct kith_field *fields,
						      size_t count, void *out,
						      struct kith_report *r);

/* Takers of one line: key text into KITH_KEY_LEN bytes; the name of a member or a cluster; a seed, as it
 * is written. */
const char *kith_field_key(void *place, const char *value, bool continued);
const char *kith_field_name(void *place, const char *value, bool continued);
const char *kith_field_seed(void *place, const char *value, bool continued);

/* Finds the comment "KEY = WORD" after the first line, where KEY begins with "# ". Older releases
 * skip such a line. It may have the line ends and blanks of any other line. WORD is cut to fit. */
bool kith_field_find_comment(const char *text, size_t len, const char *key, char *word, size_t cap);

/* "KEY = VALUE" as a line. */
void kith_field_print(struct kith_text *t, const char *key, const char *value);
void kith_field_print_key(struct kith_text *t, const char *key, const uint8_t value[KITH_KEY_LEN]);

#endif
