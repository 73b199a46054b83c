/* SPDX-License-Identifier: ISC */
/* nat_member STATE_DIR: an embedded member of a partial mesh, for nat.py. It offers the service
 * web, and keeps printing the owners of the instances that it would pick. At each event
 * of a service, it also prints the owners of the usable instances. */
#include <kith/agent.h>
#include <stdio.h>

enum { PICKS_MAX = 16, GAP_MS = 500 };

static void print_usable(const struct kith_node *node)
{
	struct kith_service s;

	printf("usable");
	for (uint64_t cursor = 0; kith_node_services(node, &cursor, &s);)
		if (kith_service_is_usable(&s))
			printf(" %s", s.node);
	printf("\n");
}

int main(int argc, char **argv)
{
	const struct kith_agent_config config = {
		.size = sizeof config, .state_dir = argv[argc - 1], .mesh = KITH_MESH_PARTIAL};
	const struct kith_agent_service web = {.name = "web", .port = 80};
	const struct kith_agent_event *event;
	struct kith_agent *agent;
	char why[512] = "cannot register web";

	if (kith_agent_open(&agent, &config, why, sizeof why) != 0 ||
	    kith_agent_register(agent, &web) < 0) {
		fprintf(stderr, "%s\n", why);
		return 1;
	}
	setvbuf(stdout, NULL, _IOLBF, 0);
	while (kith_agent_next(agent, GAP_MS, &event) >= 0) {
		struct kith_service picked[PICKS_MAX];
		const int count = kith_agent_pick(agent, "web", "k", 1, picked, PICKS_MAX);

		if (event != NULL && event->kind == KITH_AGENT_MEMBER)
			printf("agent member.%s node=%s as an event\n", event->text, event->name);
		if (event != NULL && event->kind == KITH_AGENT_SERVICE)
			print_usable(kith_agent_node(agent));
		printf("picks");
		for (int i = 0; i < count; i++)
			printf(" %s", picked[i].node);
		printf("\n");
	}
	kith_agent_close(&agent);
	return 1;
}
