/* SPDX-License-Identifier: ISC */
#include "cli/verbs/verb.h"

#include <string.h>

const struct kith_verb *kith_verb_find(const struct kith_verb *const *verbs, const char *name)
{
	for (size_t i = 0; verbs[i] != NULL; i++)
		if (strcmp(verbs[i]->name, name) == 0)
			return verbs[i];
	return NULL;
}

/* What those who come from Serf or Consul type. */
static const struct kith_verb *from_elsewhere(const struct kith_verb *const *verbs, const char *name)
{
	static const char *const table[][2] = {
		{"catalog", "services"}, {"force-leave", "forget"}, {"info", "status"},
		{"keygen", "key"},       {"keyring", "key"},        {"maint", "drain"},
		{"monitor", "watch"},    {"reachability", "ping"},
	};

	for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++)
		if (strcmp(table[i][0], name) == 0)
			return kith_verb_find(verbs, table[i][1]);
	return NULL;
}

const struct kith_verb *kith_verb_guess(const struct kith_verb *const *verbs, const char *name)
{
	const struct kith_verb *best = from_elsewhere(verbs, name);
	unsigned best_distance = best != NULL ? 0 : 3;

	for (size_t i = 0; verbs[i] != NULL; i++) {
		const struct kith_verb *v = verbs[i];
		unsigned distance = kith_word_distance(name, v->name);

		/* Two letters wrong in a word of three is another word. */
		if (distance < best_distance && distance < strlen(v->name) / 2) {
			best = v;
			best_distance = distance;
		}
	}
	return best;
}
