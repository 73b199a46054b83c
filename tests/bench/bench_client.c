/* SPDX-License-Identifier: ISC */
/* bench_client SERVICE PID: prints the processor time of lookups, and of kithd for a change, in us. */
#include "base/check.h"

#include <kith/client.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum { MS = 20000, KEYS = 1024, PICKS = 100000, CLIENTS = 50, CHANGES = 20 };

static double now_us(clockid_t clock)
{
	struct timespec t;

	clock_gettime(clock, &t);
	return (double)t.tv_sec * 1e6 + (double)t.tv_nsec / 1e3;
}

static void lap(const char *row, clockid_t clock, double *since_us, int count)
{
	printf("%s\t%f\n", row, (now_us(clock) - *since_us) / count);
	*since_us = now_us(clock);
}

static void measure_picks(struct kith_client *c, const char *name)
{
	const clockid_t clock = CLOCK_PROCESS_CPUTIME_ID;
	const struct kith_client_service *picked;
	const struct kith_client_answer *a;
	struct kith_client_follower *f;
	struct kith_client_view *view;
	static char keys[KEYS][16];
	double since_us;

	for (int i = 0; i < KEYS; i++)
		snprintf(keys[i], sizeof(keys[i]), "user-%d", i);
	KITH_ASSERT(kith_client_follower_start(&f, NULL, name, NULL) == 0 &&
		    kith_client_follower_view(f, MS, &view) == 0 &&
		    kith_client_services(c, name, MS, &a) == 0);
	since_us = now_us(clock);
	for (int i = 0; i < PICKS; i++)
		KITH_ASSERT(kith_client_view_pick(view, keys[i % KEYS], 1, &picked) == 1);
	lap("pick from a view", clock, &since_us, PICKS);
	for (int i = 0; i < PICKS; i++) {
		kith_client_view_unref(&view);
		KITH_ASSERT(kith_client_follower_view(f, MS, &view) == 0 &&
			    kith_client_view_pick(view, keys[i % KEYS], 1, &picked) == 1);
	}
	lap("pick with a follower", clock, &since_us, PICKS);
	for (int i = 0; i < PICKS; i++) {
		kith_client_view_unref(&view);
		KITH_ASSERT(kith_client_follower_pick(f, keys[i % KEYS], 1, MS, &view, &picked) ==
			    1);
	}
	lap("pick with breakers", clock, &since_us, PICKS);
	for (size_t i = 0; i < PICKS; i++)
		KITH_ASSERT(kith_client_follower_report(f, view, &a->services[i % a->count],
							true) == 0);
	lap("report to a follower", clock, &since_us, PICKS);
	for (int i = 0; i < PICKS; i++)
		KITH_ASSERT(kith_client_pick(c, name, keys[i % KEYS], 1, MS, &a) == 0 &&
			    !a->is_kept);
	lap("kith_client_pick", clock, &since_us, PICKS);
	kith_client_view_unref(&view);
	kith_client_follower_stop(&f);
}

/* The first round subscribes. Each later one includes a fiftieth of the registration. */
static void measure_changes(struct kith_client **clients, const char *name, clockid_t kithd)
{
	char id[32]; /* always new, because kithd delays frequent changes of one instance */
	struct kith_client_service s = {.name = name, .id = id};
	const struct kith_client_answer *a;
	double own_us = 0, kithd_us = 0;

	for (int port = 1; port <= CHANGES + 1; port++) {
		s.port = (uint16_t)port;
		snprintf(id, sizeof(id), "%d-%d", (int)getpid(), s.port);
		KITH_ASSERT(kith_client_register(clients[0], &s, MS) == 0);
		for (int i = 0; i < CLIENTS; i++)
			KITH_ASSERT(kith_client_wait(clients[i], name, MS) == 1 &&
				    kith_client_services(clients[i], name, MS, &a) == 0);
		if (s.port == 1) {
			own_us = now_us(CLOCK_PROCESS_CPUTIME_ID);
			kithd_us = now_us(kithd);
		}
	}
	lap("change, in a client", CLOCK_PROCESS_CPUTIME_ID, &own_us, CHANGES * CLIENTS);
	lap("change, in kithd per client", kithd, &kithd_us, CHANGES * CLIENTS);
}

int main(int argc, char **argv)
{
	struct kith_client *clients[CLIENTS];
	clockid_t kithd;

	KITH_ASSERT(argc == 3 &&
		    clock_getcpuclockid((pid_t)strtol(argv[2], NULL, 10), &kithd) == 0);
	for (int i = 0; i < CLIENTS; i++)
		KITH_ASSERT(kith_client_new(&clients[i], NULL) == 0);
	measure_picks(clients[0], argv[1]);
	measure_changes(clients, argv[1], kithd);
	for (int i = 0; i < CLIENTS; i++)
		kith_client_free(&clients[i]);
	return 0;
}
