/* SPDX-License-Identifier: ISC */
/*
 * member STATE LISTEN [TICKET]: an embedded member. It logs to standard error, answers each byte of
 * its input with a line of JSON about itself, and closes the agent at the end of the input.
 */
#include <kith/agent.h>
#include <kith/trust.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

static void print_id(const char *key, const uint8_t id[16])
{
	printf("\"%s\": \"", key);
	for (int i = 0; i < 16; i++)
		printf("%02x", id[i]);
	printf("\", ");
}

static void describe(const struct kith_agent *agent)
{
	struct kith_member self;
	struct kith_revoked revoked;
	uint32_t cursor = 0, revoked_count = 0;

	kith_node_self(kith_agent_node(agent), &self);
	while (kith_node_revocations(kith_agent_node(agent), &cursor, &revoked) == 1)
		revoked_count++;
	printf("{\"revoked\": %u, ", revoked_count);
	print_id("id", self.mid.b);
	print_id("issuer", self.issuer);
	printf("\"name\": \"%s\", \"end_s\": %u, \"epoch\": %u}\n", self.name,
	       self.certificate_not_after, self.epoch);
	fflush(stdout);
}

static void run(struct kith_agent *agent)
{
	struct pollfd fds[] = {{STDIN_FILENO, POLLIN, 0}, {kith_agent_fd(agent), POLLIN, 0}};
	const struct kith_agent_event *event;
	char byte;

	while (poll(fds, 2, -1) > 0) {
		while (kith_agent_next(agent, 0, &event) == 1)
			if (event->kind == KITH_AGENT_WARNING)
				fprintf(stderr, "warning: %s\n", event->text);
		if (fds[0].revents == 0)
			continue;
		if (read(STDIN_FILENO, &byte, 1) != 1)
			return;
		describe(agent);
	}
}

int main(int argc, char **argv)
{
	struct kith_agent_config config = {.size = sizeof config};
	struct kith_agent *agent;
	char why[512];

	if (argc < 3)
		return 2;
	config.state_dir = argv[1];
	config.listen = argv[2];
	config.join_file = argv[3];
	config.name = argc > 3 ? "a" : NULL;
	if (kith_agent_open(&agent, &config, why, sizeof why) != 0) {
		fprintf(stderr, "%s\n", why);
		return 1;
	}
	fprintf(stderr, "node.started\n");
	run(agent);
	kith_agent_close(&agent);
	return 0;
}
