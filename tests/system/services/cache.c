/* SPDX-License-Identifier: ISC */
/*
 * cache TICKET STATE_DIR NAME: one member of a sharded cache, written as kith-agent(3) advises.
 * It prints each event, and a line of JSON whenever the owners of its keys may have changed.
 * At the end of standard input it announces a restart and exits.
 */
#include <kith/agent.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

enum { KEYS = 40, BACK_S = 300 };

static void print_id(const struct kith_mid *mid)
{
	for (size_t i = 0; i < sizeof mid->b; i++)
		printf("%02x", mid->b[i]);
}

static void print_address(const struct kith_agent *agent, const struct kith_service *s)
{
	struct kith_bytes host;
	struct kith_member m;
	char text[56];
	size_t at = 0;

	if (kith_text_next(s->addrs, &at, &host)) {
		printf("%.*s port %u", (int)host.len, host.p, s->port);
	} else if (kith_node_member(kith_agent_node(agent), &s->owner, &m) == 0) {
		m.addrs[0].port = s->port;
		printf("%s", kith_addr_text(&m.addrs[0], text, sizeof text));
	}
}

static void print_view(const struct kith_agent *agent, const struct kith_view *view)
{
	struct kith_member self;
	struct kith_service s;

	kith_node_self(kith_agent_node(agent), &self);
	printf("{\"id\": \"");
	print_id(&self.mid);
	printf("\", \"informed\": %d, \"quarantined\": %u, \"owners\": [", view->informed,
	       view->quarantined);
	for (unsigned key = 0; key < KEYS; key++) {
		printf("%s\"", key > 0 ? ", " : "");
		if (kith_agent_pick(agent, "cache", &key, sizeof key, &s, 1) == 1) {
			print_id(&s.owner);
			printf(" ");
			print_address(agent, &s);
		}
		printf("\"");
	}
	printf("]}\n");
}

static void serve(struct kith_agent *agent)
{
	struct pollfd fds[] = {{.fd = STDIN_FILENO, .events = POLLIN},
			       {.fd = kith_agent_fd(agent), .events = POLLIN}};
	const struct kith_agent_event *e;
	struct kith_view view, last = {0};

	do {
		while (kith_agent_next(agent, 0, &e) > 0)
			printf("%s %s\n", e->name, e->text);
		kith_node_view(kith_agent_node(agent), &view);
		if (view.changes != last.changes || view.service_changes != last.service_changes ||
		    view.informed != last.informed)
			print_view(agent, &view);
		last = view;
	} while (poll(fds, 2, -1) > 0 && fds[0].revents == 0);
}

int main(int argc, char **argv)
{
	const struct kith_agent_service cache = {.name = "cache", .port = 11211};
	struct kith_agent_config config = {.size = sizeof config, .profile = KITH_PROFILE_LOCAL};
	char why[512] = "usage: cache TICKET STATE_DIR NAME";
	struct kith_agent *agent;
	int rc;

	if (argc == 4) {
		config.join_file = argv[1];
		config.state_dir = argv[2];
		config.name = argv[3];
	}
	if (argc != 4 || kith_agent_open(&agent, &config, why, sizeof why) != 0) {
		fprintf(stderr, "%s\n", why);
		return 1;
	}
	setvbuf(stdout, NULL, _IOLBF, 0);
	rc = kith_agent_register(agent, &cache);
	if (rc == 0) {
		serve(agent);
		rc = kith_agent_leave(agent, BACK_S);
	}
	kith_agent_close(&agent);
	return rc != 0;
}
