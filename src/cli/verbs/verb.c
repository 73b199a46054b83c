/* SPDX-License-Identifier: ISC */
#include "cli/verbs/verb.h"
#include "files/suggest.h"

#include <string.h>

enum kith_via kith_via_ignored(const struct kith_args *a)
{
	(void)a;
	return KITH_VIA_IGNORED;
}

enum kith_via kith_via_refused(const struct kith_args *a)
{
	(void)a;
	return KITH_VIA_REFUSED;
}

const struct kith_verb *kith_verb_find(const struct kith_verb *const *verbs, const char *name)
{
	for (size_t i = 0; verbs[i] != NULL; i++)
		if (strcmp(verbs[i]->name, name) == 0)
			return verbs[i];
	return NULL;
}

enum kith_exit kith_subcommand_find(struct kith_cli *c, const struct kith_verb *verb, const char *name,
				    const struct kith_subcommand **found)
{
	for (*found = verb->subcommands; *found != NULL && (*found)->name != NULL; ++*found)
		if (strcmp((*found)->name, name) == 0)
			return KITH_EXIT_YES;
	*found = NULL;
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL, "unknown subcommand '%s'; usage: kith %s %s",
			     name, verb->name, verb->args);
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
	const struct kith_verb *known = from_elsewhere(verbs, name);
	const char *best = NULL;
	size_t distance = 0;

	if (known != NULL)
		return known;
	for (size_t i = 0; verbs[i] != NULL; i++)
		best = kith_suggest(name, verbs[i]->name, best, &distance);
	return best != NULL ? kith_verb_find(verbs, best) : NULL;
}
