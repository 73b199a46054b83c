/* SPDX-License-Identifier: ISC */
/* offering_member STATE_DIR ADDRESS: an embedded member with services at port 80, for case_sockets.py. */
#include <kith/agent.h>
#include <stdio.h>

static bool register_all(struct kith_agent *agent, const char *address)
{
	const char *const addrs[] = {address, NULL}, *const tags[] = {"v2", NULL};
	const char *const copied[] = {"kith-socket=tcp", "kith-fail-open=true", NULL};
	const struct kith_agent_service all[] = {
		{.name = "gone", .port = 80},
		{.name = "dropped", .port = 80},
		{.name = "web", .port = 80},
		{.name = "forwarded", .port = 80},
		{.name = "forwarded", .port = 80, .addrs = addrs, .meta = copied},
		{.name = "updated", .port = 80},
		{.name = "updated",
		 .port = 80,
		 .health = KITH_SERVICE_WARNING,
		 .note = "slow",
		 .tags = tags},
	};

	for (size_t i = 0; i < sizeof all / sizeof *all; i++)
		if (kith_agent_register(agent, &all[i]) != 0)
			return false;
	return kith_agent_deregister(agent, "gone") == 0 &&
	       kith_node_service_drop(kith_agent_node(agent), kith_agent_now(), "dropped") == 0;
}

int main(int argc, char **argv)
{
	const struct kith_agent_config config = {.size = sizeof config,
						 .state_dir = argv[argc - 2]};
	const struct kith_agent_event *event;
	char why[512] = "cannot register";
	struct kith_agent *agent;

	if (kith_agent_open(&agent, &config, why, sizeof why) != 0 ||
	    !register_all(agent, argv[argc - 1])) {
		fprintf(stderr, "%s\n", why);
		return 1;
	}
	while (kith_agent_next(agent, -1, &event) >= 0)
		continue;
	kith_agent_close(&agent);
	return 1;
}
