/* SPDX-License-Identifier: ISC */
/* kith proxy: executes kith-proxy (src/proxy), which reads each flag as a line of its file. */
#include "cli/verbs/verb.h"

#include "cli/host/libexec.h"

#include <errno.h>
#include <stdlib.h>

enum { LINE_SIZE = 128 };

static const struct kith_flag flags[] = {
	{"hold", 0, "DUR", "how long a client waits for an instance (default 10s)"},
	{"allow", 0, "NETWORK", "also accept callers from this network; repeatable"},
	{"file", 0, "PATH", "a file of mappings, which SIGHUP reads again"},
	{"check", 0, NULL, "only validate the mappings"},
	{NULL, 0, NULL, NULL},
};

static enum kith_exit kith_cmd_proxy(struct kith_cli *c, const struct kith_args *a)
{
	static char lines[KITH_ARGS_FLAGS_MAX][LINE_SIZE];
	const char *file = kith_args_get(a, "file"), *other, **words;
	enum kith_exit got;
	size_t count = 2;

	for (unsigned at = 0; (other = kith_args_next(a, "file", &at)) != NULL;)
		if (*other == '\0' || strcmp(other, file) != 0)
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
					     "put all mappings into one file",
					     "--file: '%s' is empty or a second file", other);
	words = (const char **)calloc(a->given_count + (size_t)a->operand_count + 3,
				      sizeof(*words));
	if (words == NULL)
		return kith_cli_fail_errno(c, ENOMEM, NULL, "cannot run the proxy");
	words[0] = kith_args_has(a, "check") ? "check" : "run";
	words[1] = file != NULL ? file : "";
	for (unsigned i = 0; i < a->given_count; i++) {
		if (!kith_flag_is_among(a->given[i].flag, "hold allow"))
			continue;
		snprintf(lines[i], LINE_SIZE, "%s %s", a->given[i].flag->name, a->given[i].value);
		words[count++] = lines[i];
	}
	for (int i = 0; i < a->operand_count; i++)
		words[count++] = a->operands[i];
	got = kith_libexec_run(c, "kith-proxy", words);
	free((void *)words);
	return got;
}

const struct kith_verb kith_verb_proxy = {
	.group = "manage",
	.name = "proxy",
	.args = "[MAPPING...]",
	.synopsis = "give a service a local TCP port",
	.help = "Carries each connection to an instance that accepts it, by weight. A mapping is\n"
		"[ADDRESS:]PORT=[TAG.]SERVICE[:PORTNAME][ where FILTER], or PORT=LIST.query.\n"
		"A port without an address listens on 127.0.0.1 and ::1. Only this host and its\n"
		"containers may connect, unless --allow names further networks.\n"
		"kith-proxy(8) has the rules, and the unit that reads /etc/kith/proxy.conf.",
	.example = "--check 18080=web 16379=primary.redis",
	.flags = flags,
	.operands_max = -1,
	.via = kith_via_refused,
	.asks_own_kithd = true,
	.run = kith_cmd_proxy,
};
