/* SPDX-License-Identifier: ISC */
/* Runs the tests of closed ports against a network that is a table of results. Host 0 asks.
 * At first, every owner sees a TCP socket, and host 1 opens only its gossip port. */
#ifndef KITH_TEST_CLOSED_FIXTURE_H
#define KITH_TEST_CLOSED_FIXTURE_H

#include "base/rng.h"
#include "base/time.h"
#include "unit/directory/grade_fixture.h"

enum {
	GOSSIP,
	SERVICE,
	GOSSIP_PORT = 5484,
	SLOTS = 32,
	H1 = 1 << 1,
	H2 = 1 << 2,
	REMOTE = ALL & ~1
};
#define RTT_US KITH_MS
#define STEP_US (10 * KITH_MS)

static struct kith_directory *const d = &w.rpc.directory;
static enum kith_dial_result results[HOSTS][2];
static unsigned tests[HOSTS][2];
static unsigned unanswered_syns[HOSTS];
static uint16_t open_port; /* it accepts on every host */
static kith_us rtt_us;
static unsigned loss_percent;
static bool has_descriptors;
static unsigned without_route, rejecting; /* hosts */
static struct kith_rng rng;
static struct {
	struct kith_path_test test;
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
static inline kith_us dial(struct kith_path_test *t)
{
	const int kind = t->port != GOSSIP_PORT;
	int host = 0;

	while (memcmp(&member(host)->mid, &t->mid, sizeof(t->mid)) != 0)
		host++;
	tests[host][kind]++;
	t->has_no_route = (without_route >> host & 1) != 0;
	t->is_rejected = (rejecting >> host & 1) != 0;
	if (t->has_no_route)
		return 1;
	for (kith_us at = 0; at < t->timeout_us; at = 2 * at + KITH_SECOND) {
		const enum kith_dial_result result =
			t->port == open_port ? KITH_DIAL_ACCEPTED : results[host][kind];
		const bool is_syn_lost = is_lost();

		unanswered_syns[host] += result != KITH_DIAL_ACCEPTED;
		if (result == KITH_DIAL_SILENT || at + rtt_us > t->timeout_us || is_syn_lost ||
		    is_lost())
			continue;
		t->results[t->to[1].family != 0] = result;
		return at + rtt_us;
	}
	return t->timeout_us;
}

static inline void run_ms(int64_t length_ms)
{
	const kith_us end = w.rpc.t.now + length_ms * KITH_MS;

	http_run(&w, 0); /* a lookup needs a review before its tests are due */
	while (w.rpc.t.now < end) {
		const kith_us now = w.rpc.t.now;
		kith_us next = end;

		for (int i = 0; i < SLOTS; i++) {
			if (running[i].ends_at != 0 && running[i].ends_at <= now) {
				running[i].test.is_void = !has_descriptors;
				kith_closed_conclude(d, now, &running[i].test);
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

/* Sets what the owners publish about their sockets; NULL for nothing. */
static inline void state_socket(unsigned hosts, const char *word)
{
	static char metas[HOSTS][32];

	for (int i = 0; i < HOSTS; i++) {
		if ((hosts >> i & 1) == 0)
			continue;
		if (word != NULL)
			(void)snprintf(metas[i], sizeof(metas[i]), "\x81\xabkith-socket%c%s",
				       0xa0 + (int)strlen(word), word);
		web[i].meta = bytes(word != NULL ? metas[i] : "");
	}
	settle();
}

/* A program's connection to the instance of this host hangs. */
static inline void hang(int host)
{
	struct kith_addr to = member(host)->addrs[0];

	to.port = web[host].port;
	kith_closed_doubt(d, w.rpc.t.now, &to, 1);
}

/* A program has a connection to this port of the host. */
static inline void use(int host, uint16_t port)
{
	struct kith_addr to = member(host)->addrs[0];

	to.port = port;
	kith_closed_spare(d, w.rpc.t.now, &to, 1);
}

static inline bool status_has(const char *text)
{
	http_is(&w, "GET /kith/v1/status", 200);
	return strstr(w.text, text) != NULL;
}

static inline bool is_closed(int host)
{
	return kith_directory_offer(d, (uint32_t)host)->is_closed;
}

static inline unsigned steady_total(void)
{
	const char *total;

	http_is(&w, "GET /kith/v1/services?name=web", 200);
	total = strstr(w.text, "\"steady_total\":");
	total = total != NULL ? total : strstr(w.text, "\"total\":");
	return (unsigned)strtoul(strchr(total, ':') + 1, NULL, 10);
}

/* Makes the asking host a mere client of the service. */
static inline void withdraw_own(void)
{
	web[0].name = bytes("zzz");
	web[0].port = 0;
	settle();
}

/* Adds instances on further ports of the last host, from 9000 on. */
static inline void add_ports(uint32_t count)
{
	static char ids[FAKE_SERVICES][12];

	for (uint32_t i = 0; i < count; i++) {
		struct kith_service *s;

		(void)snprintf(ids[i], sizeof(ids[i]), "w%u", i);
		s = fake_node_offer(w.rpc.node, member(HOSTS - 1), ids[i], (uint16_t)(9000 + i));
		s->name = bytes("web");
		s->meta = web[HOSTS - 1].meta;
	}
	settle();
}

static inline int set_up_closed(void **state)
{
	set_up(state);
	kith_rng_init(&rng, (const uint8_t[16]){5});
	memset(tests, 0, sizeof(tests));
	memset(unanswered_syns, 0, sizeof(unanswered_syns));
	memset(running, 0, sizeof(running));
	loss_percent = without_route = rejecting = open_port = 0;
	has_descriptors = true;
	set_rtt(RTT_US, RTT_US);
	set_results(ALL, KITH_DIAL_ACCEPTED, KITH_DIAL_ACCEPTED);
	set_results(H1, KITH_DIAL_ACCEPTED, KITH_DIAL_SILENT);
	state_socket(ALL, "tcp");
	kith_closed_configure(d, true);
	return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up_closed, tear_down)

#endif
