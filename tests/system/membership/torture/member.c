/* SPDX-License-Identifier: ISC */
/*
 * member STATE_DIR: the embedded member of the torture test. Each byte of standard input is a
 * command: a digit registers the service "app" with that weight and sets the tag w to it, and 'f'
 * forks a worker that lives until standard input closes. Each command is confirmed with a dot.
 * APP_ADDRESS in the environment gives the service an address.
 */
#include <kith/agent.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static bool obey(struct kith_agent *agent, char command)
{
	const char *const addrs[] = {getenv("APP_ADDRESS"), NULL};
	const struct kith_agent_service app = {
		.name = "app", .port = 80, .addrs = addrs, .weight = (uint16_t)(command - '0')};
	const char tag[] = {'w', '=', command, '\0'}, *const tags[] = {tag, NULL};

	if (command != 'f')
		return kith_agent_register(agent, &app) == 0 &&
		       kith_agent_set_tags(agent, tags) == 0;
	if (fork() == 0)
		_exit(poll(&(struct pollfd){.fd = STDIN_FILENO}, 1, -1) < 0);
	return true;
}

/* Ends each quarantine, as the test does on the daemons. */
static int run_protocol(struct kith_agent *agent)
{
	const struct kith_agent_event *e;
	int rc;

	while ((rc = kith_agent_next(agent, 0, &e)) > 0) {
		fprintf(stderr, "%s %s\n", e->name, e->text);
		if (e->member != NULL && e->member->quarantined) {
			const struct kith_mid mid = e->member->mid;

			(void)!kith_node_release(kith_agent_node(agent), kith_agent_now(), &mid);
		}
	}
	return rc;
}

int main(int argc, char **argv)
{
	const struct kith_agent_config config = {
		.size = sizeof(config), .state_dir = argv[1], .profile = KITH_PROFILE_LOCAL};
	char why[512] = "usage: member STATE_DIR", command;
	struct kith_agent *agent;

	if (argc != 2 || kith_agent_open(&agent, &config, why, sizeof(why)) != 0) {
		fprintf(stderr, "%s\n", why);
		return 1;
	}
	while (run_protocol(agent) == 0) {
		struct pollfd fds[] = {{.fd = STDIN_FILENO, .events = POLLIN},
				       {.fd = kith_agent_fd(agent), .events = POLLIN}};

		if (poll(fds, 2, -1) > 0 && fds[0].revents != 0 &&
		    (read(STDIN_FILENO, &command, 1) != 1 || !obey(agent, command) ||
		     write(STDOUT_FILENO, ".", 1) != 1))
			break;
	}
	kith_agent_close(&agent);
	return 1;
}
