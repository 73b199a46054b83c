/* SPDX-License-Identifier: ISC */
/* member JOIN_FILE STATE_DIR [LISTEN]: joins a cluster and prints its membership changes. */
#include <kith/agent.h>
#include <stdio.h>

int main(int argc, char **argv)
{
	struct kith_agent_config config = {.size = sizeof config};
	const struct kith_agent_event *event;
	struct kith_agent *agent;
	char why[512] = "usage: member JOIN_FILE STATE_DIR [LISTEN]";

	if (argc >= 3) {
		config.join_file = argv[1];
		config.state_dir = argv[2];
		config.listen = argv[3];
	}
	if (argc < 3 || kith_agent_open(&agent, &config, why, sizeof why) != 0) {
		fprintf(stderr, "%s\n", why);
		return 1;
	}
	setvbuf(stdout, NULL, _IOLBF, 0);
	while (kith_agent_next(agent, -1, &event) >= 0)
		if (event != NULL && event->kind == KITH_AGENT_MEMBER)
			printf("%s %s\n", event->name, event->text);
		else if (event != NULL && event->kind == KITH_AGENT_WARNING)
			fprintf(stderr, "%s\n", event->text);
	kith_agent_close(&agent);
	return 1;
}
