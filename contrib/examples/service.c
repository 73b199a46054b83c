/* SPDX-License-Identifier: ISC */
/*
 * service STATE_DIR [LISTEN]: a member with a tag and a service, in the program's own poll loop.
 * SIGINT leaves the cluster, SIGTERM announces a restart, and SIGHUP rereads the cluster keys.
 */
#include <kith/agent.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/signalfd.h>
#include <unistd.h>

enum { RESTART_S = 30 };

static void print(const struct kith_agent_event *e)
{
	char role[KITH_TAGS_MAX];

	if (e->kind == KITH_AGENT_MEMBER) {
		const bool has_role = e->member != NULL &&
				      kith_tag_get(e->member->tags, "role", role, sizeof role) == 0;

		printf("%s %s, role %s\n", e->name, e->text, has_role ? role : "none");
	} else if (e->kind == KITH_AGENT_SERVICE) {
		printf("service %s on %s %s\n", e->detail->service, e->name, e->text);
	} else if (e->kind == KITH_AGENT_WARNING || e->kind == KITH_AGENT_LOST) {
		fprintf(stderr, "%s\n", e->text);
	}
	fflush(stdout);
}

static int open_signals(void)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGHUP);
	sigprocmask(SIG_BLOCK, &set, NULL);
	return signalfd(-1, &set, SFD_NONBLOCK);
}

static int run(struct kith_agent *agent, int signal_fd)
{
	struct pollfd fds[] = {{kith_agent_fd(agent), POLLIN, 0}, {signal_fd, POLLIN, 0}};

	while (signal_fd >= 0 && poll(fds, 2, -1) >= 0) {
		const struct kith_agent_event *event;
		struct signalfd_siginfo info;
		int rc;

		while ((rc = kith_agent_next(agent, 0, &event)) == 1)
			print(event);
		if (rc < 0)
			return rc;
		if (read(signal_fd, &info, sizeof info) <= 0)
			continue;
		if (info.ssi_signo != SIGHUP)
			return kith_agent_leave(agent, info.ssi_signo == SIGTERM ? RESTART_S : 0);
		fprintf(stderr, "reload: %s\n", kith_strerror(kith_agent_reload_keys(agent)));
	}
	return KITH_ESYSTEM;
}

int main(int argc, char **argv)
{
	const struct kith_agent_service api = {
		.name = "api",
		.port = 8080,
		.tags = (const char *[]){"v2", NULL},
		.meta = (const char *[]){"path=/v2", NULL},
		.ports = (struct kith_named_port[]){{"metrics", 9100}, {NULL, 0}},
	};
	struct kith_agent_config config = {
		.size = sizeof config,
		.tags = (const char *[]){"role=api", NULL},
	};
	struct kith_agent *agent;
	char why[512];
	int rc;

	if (argc < 2) {
		fprintf(stderr, "usage: service STATE_DIR [LISTEN]\n");
		return 2;
	}
	config.state_dir = argv[1];
	config.listen = argv[2];
	if (kith_agent_open(&agent, &config, why, sizeof why) != 0) {
		fprintf(stderr, "%s\n", why);
		return 1;
	}
	rc = kith_agent_register(agent, &api);
	if (rc == 0)
		rc = run(agent, open_signals());
	if (rc != 0)
		fprintf(stderr, "%s\n", kith_strerror(rc));
	kith_agent_close(&agent);
	return rc != 0;
}
