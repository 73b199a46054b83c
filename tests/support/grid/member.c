/* SPDX-License-Identifier: ISC */
/* member STATE_DIR [SERVICE PORT]...: an embedded member that registers these instances. It reads
 * lines of "pick SERVICE", and answers each with one line of addresses. */
#include <kith/agent.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

enum { KEYS = 32 };

static bool offer(struct kith_agent *agent, char **words)
{
	const char *const tags[] = {"tried", NULL};
	const struct kith_agent_service service = {
		.name = words[0], .port = (uint16_t)strtoul(words[1], NULL, 10), .tags = tags};

	return kith_agent_register(agent, &service) == 0;
}

/* Takes the address that the example of kith-agent(3) connects to. */
static void print(struct kith_agent *agent, const struct kith_service *s)
{
	struct kith_member member;
	struct kith_bytes host;
	char text[64];
	size_t at = 0;

	if (kith_text_next(s->addrs, &at, &host)) {
		printf("%.*s,%u ", (int)host.len, (const char *)host.p, (unsigned)s->port);
	} else if (kith_node_member(kith_agent_node(agent), &s->owner, &member) == 0) {
		member.addrs[0].port = 0;
		printf("%s,%u ", kith_addr_text(&member.addrs[0], text, sizeof text),
		       (unsigned)s->port);
	}
}

/* Returns false at the end of the input. */
static bool answer(struct kith_agent *agent)
{
	struct kith_service picked;
	char service[64];

	if (scanf(" pick %63s", service) != 1)
		return false;
	for (int key = 0; key < KEYS; key++)
		if (kith_agent_pick(agent, service, &key, sizeof key, &picked, 1) == 1)
			print(agent, &picked);
	puts("");
	return fflush(stdout) == 0;
}

static void serve(struct kith_agent *agent)
{
	struct pollfd waits[] = {{.fd = 0, .events = POLLIN},
				 {.fd = kith_agent_fd(agent), .events = POLLIN}};
	const struct kith_agent_event *event;

	do {
		while (kith_agent_next(agent, 0, &event) == 1)
			if (event->kind == KITH_AGENT_WARNING)
				fprintf(stderr, "%s\n", event->text);
	} while (poll(waits, 2, -1) >= 0 && (waits[0].revents == 0 || answer(agent)));
}

int main(int argc, char **argv)
{
	const struct kith_agent_config config = {.size = sizeof config, .state_dir = argv[1]};
	char why[512] = "cannot register";
	struct kith_agent *agent = NULL;
	bool is_up = kith_agent_open(&agent, &config, why, sizeof why) == 0;

	for (int at = 2; is_up && at + 1 < argc; at += 2)
		is_up = offer(agent, argv + at);
	if (is_up) {
		serve(agent);
		is_up = kith_agent_leave(agent, 60) == 0; /* it may be a restart */
	} else {
		fprintf(stderr, "%s\n", why);
	}
	kith_agent_close(&agent);
	return !is_up;
}
