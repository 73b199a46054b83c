/* SPDX-License-Identifier: ISC */
/* kith containers: executes kith-containers (src/containers). */
#include "cli/verbs/verb.h"

#include "cli/host/libexec.h"

static const struct kith_flag flags[] = {
	{"engine", 0, "SOCKET", "the socket of Docker or podman (default: the system's)"},
	{"service", 0, "PATTERN", "register only these names, with * and ?; repeatable"},
	{NULL, 0, NULL, NULL},
};

static enum kith_exit kith_cmd_containers(struct kith_cli *c, const struct kith_args *a)
{
	static const char scheme[] = "unix://";
	const char *words[KITH_ARGS_FLAGS_MAX + 2] = {""}, *engine;
	unsigned at = 0, count = 1;

	while ((engine = kith_args_next(a, "engine", &at)) != NULL) {
		const bool has_scheme = strncmp(engine, scheme, strlen(scheme)) == 0;
		const char *path = engine + (has_scheme ? strlen(scheme) : 0);

		if (*path == '\0' || strstr(path, "://") != NULL)
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
					     "give a path such as /run/docker.sock",
					     "--engine: '%s' is not a unix socket", engine);
		if (*words[0] != '\0' && strcmp(words[0], path) != 0)
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
					     "run one process for each engine",
					     "--engine: '%s' is a second engine", engine);
		words[0] = path;
	}
	for (at = 0; (words[count] = kith_args_next(a, "service", &at)) != NULL; count++)
		if (*words[count] == '\0')
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
					     "give a pattern such as 'web-*'",
					     "--service is empty");
	return kith_libexec_run(c, "kith-containers", words);
}

const struct kith_verb kith_verb_containers = {
	.group = "change",
	.name = "containers",
	.args = "",
	.synopsis = "register the labelled containers of Docker or podman",
	.help = "Follows one engine, and registers each container that has the label\n"
		"kith.service=NAME. An instance is in the answers while its container runs, its\n"
		"HEALTHCHECK passes and its port listens. The registrations outlast this\n"
		"command by 90 seconds, so a restart leaves no gap. Run one for each engine,\n"
		"usually with: systemctl enable --now kith-containers\n"
		"The default socket is /run/docker.sock, or else /run/podman/podman.sock.\n"
		"kith-containers(7) lists the labels.",
	.flags = flags,
	.via = kith_via_refused,
	.asks_own_kithd = true,
	.run = kith_cmd_containers,
};
