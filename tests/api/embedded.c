/* SPDX-License-Identifier: ISC */
/* embedded JOIN_FILE STATE_DIR [NAME]: a member that answers each query with its pick of "web".
 * It also trusts the keys in the variables AUTHORITY and AUTHORITY_2, and listens on LISTEN.
 * SIGUSR1 makes it close the agent. */
#include <kith/agent.h>
#include <kith/broadcast.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

static volatile sig_atomic_t is_closing;

static void on_signal(int number)
{
	signal(number, on_signal);
	is_closing = 1;
}

static void read_messages(struct kith_agent *a)
{
	static struct kith_broadcast query, event;
	struct kith_node *node = kith_agent_node(a);

	while (kith_node_user_event_next(node, event.index, &event))
		fprintf(stderr, "event %.*s\n", (int)event.content.name.len, event.content.name.p);
	while (kith_node_query_next(node, query.index, &query)) {
		struct kith_query_result answer = {.outcome = KITH_OUTCOME_ANSWERED};
		const struct kith_bytes key = query.content.name;
		struct kith_service picked;

		if (kith_agent_pick(a, "web", key.p, key.len, &picked, 1) == 1)
			answer.payload = picked.id;
		(void)!kith_node_query_answer(node, kith_agent_now(), query.index, &answer);
	}
}

int main(int argc, char **argv)
{
	struct kith_agent_config config = {.size = sizeof config, .listen = "127.0.0.1:0"};
	const char *const authorities[] = {getenv("AUTHORITY"), getenv("AUTHORITY_2"), NULL};
	const struct kith_agent_event *e;
	struct kith_member self;
	struct kith_agent *a;
	char why[512];

	if (argc < 3)
		return 2;
	signal(SIGUSR1, on_signal);
	config.join_file = argv[1];
	config.state_dir = argv[2];
	config.name = argv[3];
	config.authorities = authorities;
	if (getenv("LISTEN") != NULL)
		config.listen = getenv("LISTEN");
	if (kith_agent_open(&a, &config, why, sizeof why) != 0) {
		fprintf(stderr, "%s\n", why);
		return 1;
	}
	kith_node_self(kith_agent_node(a), &self);
	fprintf(stderr, "opened as %s\n", self.name);
	while (!is_closing && kith_agent_next(a, -1, &e) >= 0)
		if (e != NULL && e->kind == KITH_AGENT_MESSAGE)
			read_messages(a);
		else if (e != NULL)
			fprintf(stderr, "%s %s\n", e->name, e->text);
	kith_agent_close(&a);
	return 0;
}
