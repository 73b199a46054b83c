/* SPDX-License-Identifier: ISC */
#include "base/option.h"

#include <string.h>

bool kith_option_is_long(const char *word, const char *name, bool may_abbreviate)
{
	size_t len = 0;

	if (word[0] != '-' || word[1] != '-')
		return false;
	word += 2;
	while (name[len] != '\0' && name[len] == word[len])
		len++;
	if (len == 0)
		return *word == '\0';
	return (word[len] == '\0' || word[len] == '=') && (name[len] == '\0' || may_abbreviate);
}

bool kith_option_is_short(const char *word, const char *letters)
{
	if (word[0] != '-' || word[1] == '\0' || strchr(word, ' ') != NULL)
		return false;
	for (word++; *word != '\0'; word++) {
		const char *letter = strchr(letters, *word);

		if (letter == NULL || *letter == ':')
			return false;
		if (letter[1] == ':')
			break;
	}
	return true;
}
