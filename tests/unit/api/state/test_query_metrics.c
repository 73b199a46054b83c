/* SPDX-License-Identifier: ISC */
/* What is written is read by a small parser that is stricter than Prometheus: it knows both formats. */
#include "api/state/metrics.h"
#include "base/mem.h"
#include "support/rpc_world.h"
#include <ctype.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { FAMILIES_MAX = 256, SERIES_MAX = 512, NAME_SIZE = 128 };

static struct rpc_world w;
static struct kith_buf out;

static bool host_counter(void *ctx, size_t i, struct kith_rpc_counter *c)
{
	static const struct kith_rpc_counter all[] = {
		{"host", "datagrams_unsent", 7, "datagrams that the kernel refused to send", false},
		{"process", "cpu_us", 1500000, "CPU time", false},
		{"process", "start_time_ms", 1795410764120, "when it started", true},
		{"process", "open_fds", 12, "open file descriptors", true},
		{"dns", "age_s", 3, "an age", true}};

	(void)ctx;
	if (i >= sizeof(all) / sizeof(all[0]))
		return false;
	*c = all[i];
	return true;
}

static bool host_histogram(void *ctx, size_t i, struct kith_rpc_histogram *h)
{
	(void)ctx;
	*h = (struct kith_rpc_histogram){
		"loop_lag_seconds", "how late", {.counts = {[2] = 5, [11] = 2, [13] = 1}, .sum_us = 2750001}};
	return i == 0;
}

static int set_up(void **state)
{
	struct kith_rpc_host host;

	(void)state;
	rpc_world_init(&w, NULL, NULL);
	host = rpc_world_host(&w);
	host.counter = host_counter;
	host.histogram = host_histogram;
	assert_int_equal(rpc_world_restart(&w, &host), 0);
	kith_buf_init(&out, &kith_alloc_libc, 1 << 20);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	kith_buf_fini(&out);
	rpc_world_fini(&w);
	return 0;
}

/* --- the parser ------------------------------------------------------------------------------ */

struct family {
	char name[NAME_SIZE], type[16];
	unsigned samples;
};

struct parser {
	bool is_open;
	struct family families[FAMILIES_MAX]; /* the last one is open */
	size_t family_count;
	char series[SERIES_MAX][2 * NAME_SIZE];
	size_t series_count;
};

static void name_of(const char **p, char out_name[NAME_SIZE])
{
	size_t len = 0;

	while (isalnum((unsigned char)**p) || **p == '_') {
		assert_true(len < NAME_SIZE - 1);
		out_name[len++] = *(*p)++;
	}
	out_name[len] = '\0';
	assert_true(len > 0 && !isdigit((unsigned char)out_name[0]));
}

static bool has_end(const char *text, const char *end)
{
	size_t len = strlen(text), end_len = strlen(end);

	return len > end_len && strcmp(text + len - end_len, end) == 0;
}

/* "HELP name text", then "TYPE name type", then in OpenMetrics "UNIT name unit" */
static void parse_head(struct parser *r, const char *p)
{
	char what[NAME_SIZE], name[NAME_SIZE];
	struct family *f;

	name_of(&p, what);
	assert_int_equal(*p++, ' ');
	name_of(&p, name);
	assert_int_equal(*p++, ' ');
	assert_true(*p != '\0');
	if (strcmp(what, "HELP") == 0) {
		assert_true(strpbrk(p, "\\\"") == NULL);
		for (size_t i = 0; i < r->family_count; i++)
			assert_string_not_equal(r->families[i].name, name);
		assert_true(r->family_count < FAMILIES_MAX);
		f = &r->families[r->family_count++];
		memcpy(f->name, name, sizeof(name));
		return;
	}
	assert_true(r->family_count > 0);
	f = &r->families[r->family_count - 1];
	assert_string_equal(f->name, name);
	assert_int_equal(f->samples, 0);
	if (strcmp(what, "TYPE") == 0) {
		assert_true(!strcmp(p, "counter") || !strcmp(p, "gauge") || !strcmp(p, "histogram"));
		assert_string_equal(f->type, "");
		(void)snprintf(f->type, sizeof(f->type), "%s", p);
		assert_int_equal(has_end(name, "_total"), !r->is_open && !strcmp(p, "counter"));
	} else {
		assert_string_equal(what, "UNIT");
		assert_true(r->is_open && has_end(name, p));
	}
}

static void parse_labels(const char **p)
{
	char name[NAME_SIZE];

	do {
		(*p)++;
		name_of(p, name);
		assert_int_equal(*(*p)++, '=');
		assert_int_equal(*(*p)++, '"');
		for (; **p != '"'; (*p)++) {
			assert_true(**p != '\0');
			if (**p == '\\')
				assert_true(strchr("\\\"n", *++*p) != NULL);
		}
		(*p)++;
	} while (**p == ',');
	assert_int_equal(*(*p)++, '}');
}

static void parse_sample(struct parser *r, const char *line)
{
	struct family *f = &r->families[r->family_count - 1];
	const char *p = line, *end;
	char name[NAME_SIZE];
	size_t len = strlen(f->name);

	name_of(&p, name);
	assert_true(r->family_count > 0 && f->type[0] != '\0');
	assert_memory_equal(name, f->name, len);
	end = name + len;
	if (strcmp(f->type, "histogram") == 0)
		assert_true(!strcmp(end, "_bucket") || !strcmp(end, "_sum") || !strcmp(end, "_count"));
	else
		assert_string_equal(end, strcmp(f->type, "counter") == 0 && r->is_open ? "_total" : "");
	if (*p == '{')
		parse_labels(&p);
	for (size_t i = 0; i < r->series_count; i++)
		assert_true(strncmp(r->series[i], line, (size_t)(p - line)) != 0 ||
			    r->series[i][p - line] != '\0');
	assert_true(r->series_count < SERIES_MAX && (size_t)(p - line) < sizeof(r->series[0]));
	memcpy(r->series[r->series_count++], line, (size_t)(p - line));
	assert_int_equal(*p++, ' ');
	assert_true(isdigit((unsigned char)*p) && strspn(p, "0123456789.") == strlen(p));
	assert_int_not_equal(p[strlen(p) - 1], '.');
	f->samples++;
}

/* Reads all of it. The text stays in `out`, as a C string. */
static const char *parsed(enum kith_metrics_form form)
{
	static struct parser r;
	bool has_end_mark = false;
	char line[4096]; /* the HELP line of the drops explains every reason */

	r = (struct parser){.is_open = form == KITH_METRICS_OPEN};
	kith_buf_cut(&out, 0);
	kith_metrics_write(&w.app, w.t, form, &out);
	kith_buf_add(&out, "", 1);
	assert_false(out.bad);
	for (const char *p = (const char *)out.p; *p != '\0';) {
		size_t len = strcspn(p, "\n");

		assert_true(p[len] == '\n' && len < sizeof(line) && !has_end_mark);
		memcpy(line, p, len);
		line[len] = '\0';
		p += len + 1;
		if (strcmp(line, "# EOF") == 0)
			has_end_mark = true;
		else if (line[0] == '#')
			parse_head(&r, line + 2);
		else
			parse_sample(&r, line);
	}
	assert_int_equal(has_end_mark, r.is_open);
	assert_true(r.family_count > 50);
	return (const char *)out.p;
}

static void holds(const char *text, const char *lines)
{
	if (strstr(text, lines) == NULL)
		fail_msg("there is no\n%sin\n%s", lines, text);
}

/* --- cases ----------------------------------------------------------------------------------- */

static void counters_have_the_names_of_their_form(void **state)
{
	const char *text;

	(void)state;
	w.node->stats.bytes_sent = UINT64_MAX;
	w.node->stats.clock_apart_s = 90;
	w.node->stats.drops.replay = 3;
	text = parsed(KITH_METRICS_TEXT);
	holds(text, "\n# TYPE kith_bytes_sent_total counter\nkith_bytes_sent_total 18446744073709551615\n");
	holds(text, "\n# TYPE kith_clock_apart_seconds gauge\nkith_clock_apart_seconds 90\n");
	holds(text, "\nkith_drops_total{reason=\"replay\"} 3\n");
	holds(text, "\nkith_rpc_connections 0\n");
	holds(text, "\nkith_host_datagrams_unsent_total 7\n");
	holds(text, "\nprocess_cpu_seconds_total 1.5\n");
	holds(text, "\nprocess_start_time_seconds 1795410764.12\n");
	holds(text, "\nprocess_open_fds 12\n");
	holds(text, "\nkith_dns_age_seconds 3\n");
	text = parsed(KITH_METRICS_OPEN);
	holds(text, "\n# TYPE kith_bytes_sent counter\nkith_bytes_sent_total 18446744073709551615\n");
	holds(text, "\n# TYPE process_cpu_seconds counter\n# UNIT process_cpu_seconds seconds\n"
		    "process_cpu_seconds_total 1.5\n");
}

static void tallies_have_one_family_for_each_kind(void **state)
{
	static const struct kith_tally tallies[] = {
		{KITH_TALLY_ROUNDS, "final", 1},  {KITH_TALLY_ROUNDS, "period", 2},
		{KITH_TALLY_BYTES, "vital", 3},	  {KITH_TALLY_DEFERRED, "data", 4},
		{KITH_TALLY_BUDGET, "", 2096000}, {KITH_TALLY_BUDGET, "b", 2500},
		{KITH_TALLY_LIMITED, "hints", 5}};
	const char *text;

	(void)state;
	w.node->tallies = tallies;
	w.node->tally_count = sizeof(tallies) / sizeof(tallies[0]);
	text = parsed(KITH_METRICS_TEXT);
	holds(text, "\n# TYPE kith_rounds_by_cause_total counter\n"
		    "kith_rounds_by_cause_total{cause=\"final\"} 1\n"
		    "kith_rounds_by_cause_total{cause=\"period\"} 2\n");
	holds(text, "\nkith_budget_spent_bytes_total{account=\"vital\"} 3\n");
	holds(text, "\nkith_budget_deferred_total{account=\"data\"} 4\n");
	holds(text, "\nkith_protocol_limited_total{limit=\"hints\"} 5\n");
	holds(text, "\n# TYPE kith_budget_bytes_per_second gauge\n"
		    "kith_budget_bytes_per_second{zone=\"\"} 2096000\n"
		    "kith_budget_bytes_per_second{zone=\"b\"} 2500\n");
	parsed(KITH_METRICS_OPEN);
}

static void a_histogram_adds_up(void **state)
{
	const char *text = parsed(KITH_METRICS_TEXT);

	(void)state;
	holds(text, "# TYPE kith_loop_lag_seconds histogram\n"
		    "kith_loop_lag_seconds_bucket{le=\"0.00025\"} 0\n"
		    "kith_loop_lag_seconds_bucket{le=\"0.0005\"} 0\n"
		    "kith_loop_lag_seconds_bucket{le=\"0.001\"} 5\n"
		    "kith_loop_lag_seconds_bucket{le=\"0.0025\"} 5\n");
	holds(text, "kith_loop_lag_seconds_bucket{le=\"1.0\"} 7\n"
		    "kith_loop_lag_seconds_bucket{le=\"2.5\"} 7\n"
		    "kith_loop_lag_seconds_bucket{le=\"+Inf\"} 8\n"
		    "kith_loop_lag_seconds_sum 2.750001\n"
		    "kith_loop_lag_seconds_count 8\n");
	parsed(KITH_METRICS_OPEN);
}

static void what_is_not_known_is_left_out(void **state)
{
	const char *text;

	(void)state;
	w.node->view.answered = w.node->view.synced = KITH_NEVER;
	text = parsed(KITH_METRICS_TEXT);
	assert_null(strstr(text, "answered_timestamp"));
	assert_null(strstr(text, "synced_timestamp"));
	w.node->view.answered = w.t.now - 4 * KITH_SECOND;
	holds(parsed(KITH_METRICS_TEXT), "\nkith_answered_timestamp_seconds 1795410760\n");
}

static void members_and_views_are_told(void **state)
{
	static const uint8_t root[8] = {0, 0, 0, 0, 1, 2, 0xFF, 0xFF};
	const char *text;

	(void)state;
	fake_node_add(w.node, "db-1", KITH_STATUS_ALIVE, w.t.now);
	fake_node_add(w.node, "db-2", KITH_STATUS_FAILED, w.t.now);
	memcpy(w.node->view.root, root, sizeof(root));
	text = parsed(KITH_METRICS_OPEN);
	holds(text, "\nkith_members{state=\"alive\"} 2\nkith_members{state=\"restarting\"} 0\n");
	holds(text, "\nkith_members{state=\"failed\"} 1\n");
	holds(text, "\nkith_node_info{node=\"web-1\",zone=\"a\",cluster=\"prod\"} 1\n");
	holds(text, "\nkith_view_digest 258\n");
}

/* Offers it as this host does, and lists it as the node would. */
static struct kith_service *offer(const char *name, const char *id)
{
	struct kith_definition d = {.weight = 1};
	struct kith_service *s = fake_node_offer(w.node, &w.node->members[0], name, 80);

	(void)snprintf(d.name, sizeof(d.name), "%s", name);
	(void)snprintf(d.id, sizeof(d.id), "%s", id);
	assert_int_equal(kith_offers_put(w.offers, w.t.now, &d, KITH_OFFER_REGISTERED, NULL), 0);
	s->id = (struct kith_bytes){(const uint8_t *)id, strlen(id)};
	return s;
}

static void services_are_told_by_state(void **state)
{
	const struct kith_member *db;
	const char *text;

	(void)state;
	offer("web", "w\"1\\");
	offer("cache", "cache")->health = KITH_SERVICE_CRITICAL;
	offer("old", "old")->maintenance = true;
	db = fake_node_add(w.node, "db-1", KITH_STATUS_FAILED, w.t.now);
	fake_node_offer(w.node, db, "db", 5432);
	text = parsed(KITH_METRICS_TEXT);
	holds(text, "\nkith_services{state=\"absent\"} 1\nkith_services{state=\"drained\"} 1\n"
		    "kith_services{state=\"critical\"} 1\nkith_services{state=\"doubtful\"} 0\n"
		    "kith_services{state=\"warning\"} 0\nkith_services{state=\"passing\"} 1\n");
	holds(text, "\nkith_service_up{service=\"web\",id=\"w\\\"1\\\\\"} 1\n");
	holds(text, "\nkith_service_records_queued 0\n");
	holds(text, "\nkith_service_up{service=\"cache\",id=\"cache\"} 0\n");
	holds(text, "\nkith_service_up{service=\"old\",id=\"old\"} 0\n");
	assert_null(strstr(text, "service=\"db\""));
}

static void what_does_not_fit_is_bad(void **state)
{
	(void)state;
	kith_buf_fini(&out);
	kith_buf_init(&out, &kith_alloc_libc, 1000);
	kith_metrics_write(&w.app, w.t, KITH_METRICS_TEXT, &out);
	assert_true(out.bad);
}

static void problems_are_counted_by_code(void **state)
{
	(void)state;
	assert_null(strstr(parsed(KITH_METRICS_TEXT), "severity=\"fault\""));
	w.node->view.health = 4;
	holds(parsed(KITH_METRICS_OPEN), "kith_problems{code=\"self_unhealthy\",severity=\"fault\"} 1\n");
	holds(parsed(KITH_METRICS_TEXT), "kith_members_replaced 0\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(counters_have_the_names_of_their_form, set_up, tear_down),
		cmocka_unit_test_setup_teardown(tallies_have_one_family_for_each_kind, set_up, tear_down),
		cmocka_unit_test_setup_teardown(problems_are_counted_by_code, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_histogram_adds_up, set_up, tear_down),
		cmocka_unit_test_setup_teardown(what_is_not_known_is_left_out, set_up, tear_down),
		cmocka_unit_test_setup_teardown(members_and_views_are_told, set_up, tear_down),
		cmocka_unit_test_setup_teardown(services_are_told_by_state, set_up, tear_down),
		cmocka_unit_test_setup_teardown(what_does_not_fit_is_bad, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
