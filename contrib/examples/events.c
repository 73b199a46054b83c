/* SPDX-License-Identifier: ISC */
/* events STATE_DIR [LISTEN]: prints the user events that are meant for this member. */
#include <kith/agent.h>
#include <kith/broadcast.h>
#include <stdio.h>
#include <string.h>

/* Accepts an event whose filter is empty or exactly this member's name. It skips all other filters,
 * even a pattern or a tag that would select this member. The cursor `after` starts at 0. */
static void read_events(const struct kith_node *node, uint64_t *after)
{
	struct kith_broadcast e;
	struct kith_member self;

	kith_node_self(node, &self);
	while (kith_node_user_event_next(node, *after, &e) == 1) {
		const struct kith_bytes filter = e.content.filter;
		const struct kith_bytes name = e.content.name;
		const bool names_self =
			filter.len == strlen(self.name) && !memcmp(filter.p, self.name, filter.len);

		*after = e.index;
		if (!e.expired && (filter.len == 0 || names_self))
			printf("%.*s\n", (int)name.len, name.p);
	}
}

int main(int argc, char **argv)
{
	struct kith_agent_config config = {.size = sizeof config};
	const struct kith_agent_event *event;
	struct kith_agent *agent;
	char why[512] = "usage: events STATE_DIR [LISTEN]";
	uint64_t after = 0;

	if (argc >= 2) {
		config.state_dir = argv[1];
		config.listen = argv[2];
	}
	if (argc < 2 || kith_agent_open(&agent, &config, why, sizeof why) != 0) {
		fprintf(stderr, "%s\n", why);
		return 1;
	}
	setvbuf(stdout, NULL, _IOLBF, 0);
	while (kith_agent_next(agent, -1, &event) >= 0)
		if (event != NULL && event->kind == KITH_AGENT_MESSAGE)
			read_events(kith_agent_node(agent), &after);
	kith_agent_close(&agent);
	return 1;
}
