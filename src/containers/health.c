/* SPDX-License-Identifier: ISC */
#include "containers/health.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

enum {
	STOP_MARGIN_MS = 20'000,
	WAITING_SHARE_MS = 50,
	LISTENING_SHARE_MS = 500,
	SLOWEST_MS = 2000 /* for a few instances, however long they have waited */
};

void kith_run_take_kill(struct kith_run *run, const struct kith_container *c, int signal,
			int64_t now_ms)
{
	if (signal == SIGTERM || signal == SIGKILL || (signal != 0 && signal == c->stop_signal))
		run->stopping_until_ms = now_ms + c->stop_timeout_ms + STOP_MARGIN_MS;
}

bool kith_run_take_facts(struct kith_run *run, struct kith_container *known,
			 struct kith_container *fresh)
{
	const bool is_first = known->id[0] == '\0';
	const bool is_new = is_first || strcmp(known->started_at, fresh->started_at) != 0;

	/* The engine shows no ports in these states, so the registration stays as it is. */
	if (!is_first && (fresh->state == KITH_CONTAINER_RESTARTING ||
			  fresh->state == KITH_CONTAINER_STOPPING)) {
		known->state = fresh->state;
		kith_container_clear(fresh);
		return false;
	}
	if (is_new && !is_first)
		*run = (struct kith_run){};
	/* A restarted dockerd calls every container "starting". */
	if (!is_new && fresh->healthcheck == KITH_HEALTHCHECK_STARTING)
		fresh->healthcheck = known->healthcheck;
	kith_container_clear(known);
	*known = *fresh;
	*fresh = (struct kith_container){};
	return is_new;
}

const char *kith_health_obstacle(const struct kith_container *c, const struct kith_run *run,
				 const char *fault, int64_t now_ms)
{
	if (c->state == KITH_CONTAINER_RESTARTING)
		return "the container is restarting";
	if (run->has_exited || c->state == KITH_CONTAINER_GONE)
		return "the container has exited";
	if (now_ms < run->stopping_until_ms || c->state == KITH_CONTAINER_STOPPING)
		return "the container is stopping";
	if (c->state == KITH_CONTAINER_PAUSED)
		return "the container is paused";
	if (fault[0] != '\0')
		return fault;
	if (c->healthcheck == KITH_HEALTHCHECK_STARTING)
		return "its HEALTHCHECK has not passed yet";
	return c->healthcheck == KITH_HEALTHCHECK_FAILING ? "its HEALTHCHECK fails" : NULL;
}

void kith_health_of_listener(enum kith_listener found, struct kith_inner_port port,
			     char note[KITH_FAULT_SIZE])
{
	note[0] = '\0';
	if (found == KITH_LISTENER_NONE)
		kith_fault(note, "nothing in the container listens on port %d%s", port.number,
			   port.is_udp ? "/udp" : "");
	else if (found == KITH_LISTENER_LOOPBACK)
		kith_fault(note, "its port %d listens only on its own loopback; bind to 0.0.0.0",
			   port.number);
}

/* A server that has not listened for a long time is unlikely to do so in the next moment. */
int64_t kith_health_look_gap_ms(size_t peers, int64_t waited_ms)
{
	const int64_t listening_ms = LISTENING_SHARE_MS * (int64_t)peers;
	const int64_t waiting_ms = WAITING_SHARE_MS * (int64_t)peers + waited_ms / 20;
	const int64_t slow_ms = listening_ms > SLOWEST_MS ? listening_ms : SLOWEST_MS;

	return waited_ms < 0 || waiting_ms > slow_ms ? slow_ms : waiting_ms;
}
