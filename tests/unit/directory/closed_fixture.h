/* SPDX-License-Identifier: ISC */
/* Runs the tests of closed ports against a network that is a table of results. Host 0 asks. */
#ifndef KITH_TEST_CLOSED_FIXTURE_H
#define KITH_TEST_CLOSED_FIXTURE_H

#include "base/rng.h"
#include "base/time.h"
#include "unit/directory/grade_fixture.h"

enum { GOSSIP, SERVICE, SLOTS = 32, H1 = 1 << 1, H2 = 1 << 2, REMOTE = ALL & ~1 };
#define RTT_US KITH_MS
#define STEP_US (10 * KITH_MS)

static struct kith_directory *const d = &w.rpc.directory;
static enum kith_dial_result results[HOSTS][2];
static unsigned tests[HOSTS][2];
static uint16_t open_port; /* it accepts on every host */
static kith_us rtt_us;
static unsigned loss_percent;
static bool has_descriptors;
static struct kith_rng rng;
static struct {
	struct kith_closed_test test;
	kith_us ends_at; /* 0: the slot is free */
} running[SLOTS];

static inline struct kith_member *member(int host)
{
	return &w.rpc.node->members[host];
}

static inline void set_results(unsigned hosts, enum kith_dial_result gossip,
			       enum kith_dial_result service)
{
	for (int i = 0; i < HOSTS; i++) {
		if ((hosts >> i & 1) == 0)
			continue;
		results[i][GOSSIP] = gossip;
		results[i][SERVICE] = service;
	}
}

static inline void drop_all(unsigned hosts)
{
	set_results(hosts, KITH_DIAL_SILENT, KITH_DIAL_SILENT);
}

static inline bool is_lost(void)
{
	return kith_rng_below(&rng, 100) < loss_percent;
}

/* Sends SYNs as Linux did before 6.5, after 0, 1, 3 and 7 s. Returns the test's duration. */
static inline kith_us dial(struct kith_closed_test *t)
{
	const int kind = t->path.port != 0;
	enum kith_dial_result result = KITH_DIAL_SILENT;

	for (int i = 0; i < HOSTS; i++) {
		if (memcmp(&member(i)->mid, &t->path.mid, sizeof(t->path.mid)) != 0)
			continue;
		tests[i][kind]++;
		result = kind && t->path.port == open_port ? KITH_DIAL_ACCEPTED : results[i][kind];
	}
	for (kith_us at = 0; result != KITH_DIAL_SILENT && at + rtt_us <= t->timeout_us;
	     at = 2 * at + KITH_SECOND) {
		const bool is_syn_lost = is_lost();

		if (is_syn_lost || is_lost())
			continue;
		t->path.results[t->path.to[1].family != 0] = result;
		return at + rtt_us;
	}
	return t->timeout_us;
}

static inline void run_ms(int64_t length_ms)
{
	const kith_us end = w.rpc.t.now + length_ms * KITH_MS;

	while (w.rpc.t.now < end) {
		const kith_us now = w.rpc.t.now;
		kith_us next = end;

		for (int i = 0; i < SLOTS; i++) {
			if (running[i].ends_at != 0 && running[i].ends_at <= now) {
				kith_closed_conclude(d, &running[i].test, has_descriptors);
				running[i].ends_at = 0;
				next = now;
			}
			if (running[i].ends_at == 0 && kith_closed_next(d, now, &running[i].test))
				running[i].ends_at = now + dial(&running[i].test);
			next = kith_us_min(next, running[i].ends_at != 0
							 ? running[i].ends_at
							 : kith_closed_deadline(&d->closed));
		}
		http_run(&w, kith_us_max(next - now, STEP_US));
	}
	http_run(&w, STEP_US);
}

static inline void run_s(int length_s)
{
	run_ms(1000 * (int64_t)length_s);
}

static inline unsigned answer(void)
{
	const unsigned set = by_dns("web.service.kith");

	http_run(&w, STEP_US);
	return set;
}

static inline unsigned answer_after_s(int length_s)
{
	(void)answer();
	run_s(length_s);
	return answer();
}

static inline void set_rtt(kith_us real_us, kith_us measured_us)
{
	rtt_us = real_us;
	for (int i = 0; i < HOSTS; i++)
		member(i)->rtt = measured_us;
}

static inline void silence(unsigned hosts)
{
	for (int i = 0; i < HOSTS; i++)
		member(i)->silent = (hosts >> i & 1) != 0;
	settle();
}

static inline bool status_has(const char *text)
{
	http_is(&w, "GET /kith/v1/status", 200);
	return strstr(w.text, text) != NULL;
}

static inline int set_up_closed(void **state)
{
	set_up(state);
	kith_rng_init(&rng, (const uint8_t[16]){5});
	memset(tests, 0, sizeof(tests));
	memset(running, 0, sizeof(running));
	loss_percent = open_port = 0;
	has_descriptors = true;
	set_rtt(RTT_US, RTT_US);
	set_results(ALL, KITH_DIAL_ACCEPTED, KITH_DIAL_ACCEPTED);
	drop_all(H1);
	kith_closed_configure(d, true);
	return 0;
}

#endif
