/* SPDX-License-Identifier: ISC */
/* picker agent STATE_DIR, or picker client SOCKET: keeps printing the hosts of the instances of web
 * that the library picks, and whether they are stale. For case_lost_together.py. */
#include <kith/agent.h>
#include <kith/client.h>
#include <stdio.h>
#include <string.h>

enum { PICKS_MAX = 16, GAP_MS = 200, PATIENCE_MS = 10000 };

static int embed(const char *state_dir)
{
	const struct kith_agent_config config = {.size = sizeof config, .state_dir = state_dir};
	const struct kith_agent_event *event;
	struct kith_agent *agent;
	char why[512];

	if (kith_agent_open(&agent, &config, why, sizeof why) != 0) {
		puts(why);
		return 1;
	}
	while (kith_agent_next(agent, GAP_MS, &event) >= 0) {
		struct kith_service picked[PICKS_MAX];
		const int count = kith_agent_pick(agent, "web", "k", 1, picked, PICKS_MAX);

		if (event != NULL && event->kind != KITH_AGENT_SERVICE)
			printf("event %s %s\n", event->name, event->text);
		printf("picks%s", count > 0 && !kith_service_is_usable(picked) ? " stale" : "");
		for (int i = 0; i < count; i++)
			printf(" %s", picked[i].node);
		printf("\n");
	}
	kith_agent_close(&agent);
	return 1;
}

static int follow(const char *socket)
{
	const struct kith_client_answer *answer;
	struct kith_client *client;

	if (kith_client_new(&client, socket) != 0)
		return 1;
	while (kith_client_wait(client, "web", GAP_MS) >= 0 &&
	       kith_client_pick(client, "web", "k", PICKS_MAX, PATIENCE_MS, &answer) == 0) {
		printf("picks%s", answer->is_stale ? " stale" : "");
		for (size_t i = 0; i < answer->count; i++)
			printf(" %s", answer->services[i].node);
		printf("\n");
	}
	puts(kith_client_why(client));
	kith_client_free(&client);
	return 1;
}

int main(int argc, char **argv)
{
	if (argc != 3)
		return 2;
	setvbuf(stdout, NULL, _IOLBF, 0);
	return strcmp(argv[1], "agent") == 0 ? embed(argv[2]) : follow(argv[2]);
}
