/* SPDX-License-Identifier: ISC */
#include "cli/verbs/verb.h"
#include "files/suggest.h"

#include <string.h>

enum kith_via kith_via_ignored(const struct kith_args *)
{
	return KITH_VIA_IGNORED;
}

enum kith_via kith_via_refused(const struct kith_args *)
{
	return KITH_VIA_REFUSED;
}

const struct kith_verb *kith_verb_find(const struct kith_verb *const *verbs, const char *name)
{
	for (size_t i = 0; verbs[i] != NULL; i++)
		if (strcmp(verbs[i]->name, name) == 0)
			return verbs[i];
	return NULL;
}

size_t kith_member_verb_len(const struct kith_verb *const *verbs, const char *text)
{
	char name[16] = "", word[16] = "", *operands[] = {word};
	const struct kith_verb *verb;

	(void)sscanf(text, "%15[a-z]%*1[ ]%15[a-z]", name, word);
	verb = kith_verb_find(verbs, name);
	if (verb == NULL)
		return 0;
	if (verb->via == NULL || verb->asks_own_kithd)
		return strlen(name);
	if (verb->via(&(struct kith_args){.operands = operands, .operand_count = 1}) != KITH_VIA_USED)
		return 0;
	for (const struct kith_subcommand *s = verb->subcommands; s != NULL && s->name != NULL; s++)
		if (strcmp(s->name, word) == 0)
			return strlen(name) + 1 + strlen(word);
	return strlen(name);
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

/* The verbs of Serf, Consul and other tools. `advice` is for those that no bare verb replaces. */
static const struct foreign_verb {
	const char *name, *verb, *advice;
} foreign_verbs[] = {
	{"agent", "start", "the daemon is the program kithd; to try it: kithd --dev"},
	{"catalog", "services", NULL},
	{"force-leave", "forget", NULL},
	{"info", "status", NULL},
	{"keygen", "key", NULL},
	{"keyring", "key", NULL},
	{"logs", "watch", "did you mean kith watch log?"},
	{"maint", "drain", NULL},
	{"monitor", "watch", NULL},
	{"nodes", "members", NULL},
	{"reachability", "ping", NULL},
	{"remove", "deregister", "for a service, see kith help deregister; for a host, see kith help revoke"},
	{"stop", "leave", NULL},
	{"unregister", "deregister", NULL},
	{"validate", "config", "did you mean kith config check?"},
	{NULL, NULL, NULL},
};

static const struct foreign_verb *find_foreign(const char *name)
{
	const struct foreign_verb *row = foreign_verbs;

	while (row->name != NULL && strcmp(row->name, name) != 0)
		row++;
	return row;
}

const char *kith_verb_advice(const char *name)
{
	return find_foreign(name)->advice;
}

const struct kith_verb *kith_verb_guess(const struct kith_verb *const *verbs, const char *name)
{
	const char *known = find_foreign(name)->verb;
	const char *best = NULL;
	size_t distance = 0;

	if (known != NULL)
		return kith_verb_find(verbs, known);
	for (size_t i = 0; verbs[i] != NULL; i++)
		best = kith_suggest(name, verbs[i]->name, best, &distance);
	return best != NULL ? kith_verb_find(verbs, best) : NULL;
}
