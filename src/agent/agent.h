/* SPDX-License-Identifier: ISC */
/* agent/agent.h: the state of an agent, and the calls between its files. */
#ifndef KITH_AGENT_AGENT_H
#define KITH_AGENT_AGENT_H

#include "agent/events.h"
#include "agent/follow.h"
#include "agent/pick.h"
#include "agent/poller.h"
#include "agent/services.h"
#include "host/path_tests.h"
#include "host/runtime.h"
#include "host/tcp.h"
#include "host/udp.h"
#include <unistd.h>

enum { KITH_AGENT_SOCKETS_MAX = 2 }; /* one listen address, in both families */

struct kith_agent {
	struct kith_node *node;
	struct kith_poller poller;
	struct kith_agent_events events;
	struct kith_pick_cache *picks;
	struct kith_path_tests tests; /* of the ports that picks give out */
	struct kith_poll_source replies;
	struct kith_agent_services services;
	pid_t pid; /* that opened it */
	int end;   /* 0 while it is a member; then KITH_ESTATE or KITH_EREVOKED */

	struct kith_listens listens;
	struct kith_udp *udp;
	struct kith_tcp *tcp;
	struct kith_poll_source datagrams[KITH_AGENT_SOCKETS_MAX],
		listeners[KITH_AGENT_SOCKETS_MAX], spares[KITH_SPARES_MAX];
	kith_us accept_due; /* the end of a pause for lack of descriptors */

	struct kith_seeder *seeder;
	struct kith_netwatch *netwatch;
	int lookup_fds[2]; /* answers are read from the first */
	struct kith_poll_source netlink, lookups;

	struct kith_state state;
	char join_path[KITH_PATH_MAX];
	struct kith_follow follow;
	struct kith_runtime runtime;
	struct kith_poll_source saver_done, clock_set;
	kith_us expiry_warning_due;
	struct kith_defaults choices; /* the program's, which win over the identity file */
};

/* In a forked child, the member belongs to the parent, and the numbers of its descriptors may name
 * the program's own files. */
static inline bool kith_agent_is_inherited(const struct kith_agent *a)
{
	return a->pid != getpid();
}

/* loop.c. Starts all sources of a new node. Returns false with errno. */
[[nodiscard]] bool kith_agent_loop_start(struct kith_agent *a, const struct kith_idfile *id,
					 const struct kith_advertise_inputs *inputs);
/* Carries out one output of the node. */
void kith_agent_output(struct kith_agent *a, const struct kith_out *out);

/* transport.c. Returns false with errno. */
[[nodiscard]] bool kith_agent_transport_start(struct kith_agent *a);
/* Sends the waiting datagrams, runs the timers of the streams, and returns the next deadline. */
kith_us kith_agent_transport_tick(struct kith_agent *a);

#endif
