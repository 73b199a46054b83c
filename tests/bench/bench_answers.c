/* SPDX-License-Identifier: ISC */
/*
 * The processor time of one DNS or HTTP answer about a small and a large service, while nothing
 * changes and with a change before each query. It omits sockets, which answers.py includes.
 *
 *	make tests/bench/bench_answers && tests/bench/bench_answers
 *
 * With the argument "count", each cell is one run of 20 answers. callgrind then writes the
 * instructions of each cell to a file of its own, in the order of the table:
 *
 *	valgrind --tool=callgrind --toggle-collect='metered*' --dump-after='measure*' \
 *		tests/bench/bench_answers count
 */
#include "api/state/changes.h"
#include "front/dns/dns.h"
#include "support/churn_world.h"
#include "support/dns_client.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { SMALL = 10, LARGE = 1900, FEW_HOSTS = 4, RUNS = 9, ANSWERS = 20, BATCH = 10, WARM_UP = 2 };

static const struct row {
	const char *label;
	const char *request; /* %s is the service */
	uint16_t type;	     /* 0: HTTP */
	bool has_many_clients;
} rows[] = {
	{"A", "%s.service.kith", DNS_A, false},
	{"AAAA, none", "%s.service.kith", DNS_AAAA, false},
	{"A, four hosts", "packed-%s.service.kith", DNS_A, false},
	{"A, failover list", "%s.query.kith", DNS_A, false},
	{"SRV", "%s.service.kith", DNS_SRV, false},
	{"SRV, clients in turn", "%s.service.kith", DNS_SRV, true},
	{"HTTP health", "/v1/health/service/%s?passing", 0, false},
};
/* The first entry matches no instance. */
static const struct kith_failover lists[] = {
	{"small", 2, {{.service = "small", .tags = "none "}, {.service = "small"}}},
	{"large", 2, {{.service = "large", .tags = "none "}, {.service = "large"}}},
};

static struct churn_world w;
static struct kith_dns *dns;
static int runs = RUNS;

static double cpu_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (double)t.tv_sec * 1e6 + (double)t.tv_nsec / 1e3;
}

/* Registers or changes one instance of the service, and one of its twin on a few hosts. */
static void offer(const char *service, uint32_t number, uint16_t port)
{
	for (int is_packed = 0; is_packed < 2; is_packed++) {
		char name[32], id[48];

		snprintf(name, sizeof(name), "%s%s", is_packed ? "packed-" : "", service);
		snprintf(id, sizeof(id), "%s-%u", name, number);
		churn_offer(&w, &w.people[is_packed ? LARGE + number % FEW_HOSTS : number],
			    (struct kith_service_body){.name = kith_bytes_of(name),
						       .id = kith_bytes_of(id),
						       .port = port});
		fix_forget(&w.fix);
	}
}

static void ask(const struct row *row, const char *request, const struct dns_query *q)
{
	static struct kith_addr source = {.family = 4, .ip = {192, 0, 2}};
	struct kith_http_call *c;
	struct kith_bytes answer;

	if (row->type == 0) {
		c = churn_ask(&w, request, NULL);
		assert_int_equal(c->status, 200);
		kith_http_close(&c);
		return;
	}
	source.ip[3] = (uint8_t)(source.ip[3] + row->has_many_clients);
	assert_int_equal(
		kith_dns_try_answer(dns, (struct kith_dns_client){KITH_DNS_UDP, .addr = &source},
				    w.t, (struct kith_bytes){q->p, q->len}, &answer),
		KITH_DNS_ANSWERED);
	assert_true((dns_count(answer, 1) > 0) == (row->type != DNS_AAAA));
}

static __attribute__((noinline)) void metered(const struct row *row, const char *request,
					      const struct dns_query *q)
{
	ask(row, request, q);
}

static int compare(const void *a, const void *b)
{
	return (*(const double *)a > *(const double *)b) -
	       (*(const double *)a < *(const double *)b);
}

/* The time after a change includes the directory's update. Otherwise the answers come in batches,
 * because reading the clock takes about as long as a small answer. */
static __attribute__((noinline)) void measure(const struct row *row, const char *service,
					      bool has_churn)
{
	const int batch = has_churn || runs == 1 || row->type == 0 ? 1 : BATCH;
	static uint16_t port = 1;
	double costs_us[RUNS] = {0};
	struct dns_query q;
	char request[64];

	snprintf(request, sizeof(request), "%.*s%s%s", (int)strcspn(row->request, "%"),
		 row->request, service, strchr(row->request, '%') + 2);
	q = dns_query_edns(row->type != 0 ? request : "none", row->type, 1232, 0);
	for (int i = 0; i < WARM_UP; i++)
		ask(row, request, &q);
	for (int i = 0; i < runs * ANSWERS; i++) {
		double before_us;

		if (has_churn)
			offer(service, 0, ++port);
		before_us = cpu_us();
		for (int k = 0; k < batch; k++)
			metered(row, request, &q);
		costs_us[i / ANSWERS] += (cpu_us() - before_us) / ANSWERS / batch;
	}
	qsort(costs_us, (size_t)runs, sizeof(*costs_us), compare);
	printf(" %7.1f (%7.1f)", costs_us[runs / 2], costs_us[runs - 1]);
}

int main(int argc, char **argv)
{
	static const char *const domains[] = {"kith."};
	const struct kith_dns_config config = {
		.domains = domains, .domain_count = 1, .udp_limit = 1232, .zone_min = 1};

	runs = argc > 1 && strcmp(argv[1], "count") == 0 ? 1 : RUNS;
	churn_open(&w, LARGE + FEW_HOSTS);
	kith_changes_failovers(&w.app, lists, 2);
	assert_int_equal(kith_dns_new(&dns, &config, &w.directory, (const uint8_t[16]){1}), 0);
	for (uint32_t i = 0; i < LARGE; i++)
		offer("large", i, 1);
	for (uint32_t i = 0; i < SMALL; i++)
		offer("small", i, 1);
	churn_turn(&w, KITH_SECOND);
	assert_int_equal(w.directory.offer_count, 2 * (SMALL + LARGE));
	printf("%-20s %17d %17d %17s %17s\n", "us, median (worst)", SMALL, LARGE, "10, changed",
	       "1900, changed");
	for (const struct row *row = rows; row < rows + sizeof(rows) / sizeof(*rows); row++) {
		printf("%-20s", row->label);
		for (int column = 0; column < 4; column++)
			measure(row, column % 2 == 0 ? "small" : "large", column >= 2);
		putchar('\n');
	}
	kith_dns_free(&dns);
	churn_close(&w);
	return 0;
}
