/* SPDX-License-Identifier: ISC */
#include "daemon/checks/checker.h"
#include "base/addr.h"
#include "base/text.h"
#include "daemon/net/resolve.h"
#include "fetch/words.h"
#include "host/clock.h"
#include <arpa/inet.h>
#include <ctype.h>
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

/* A time-out that fires later than this shows that kithd itself did not run. */
static const double overdue_s = .5;

static const struct kith_check_way *way_of(const struct kith_check *check)
{
	if (check->kind == KITH_CHECK_TCP && !check->uses_tls)
		return &kith_check_way_tcp;
	if (check->kind == KITH_CHECK_UDP)
		return &kith_check_way_udp;
	return check->kind == KITH_CHECK_EXEC ? &kith_check_way_exec : &kith_check_way_http;
}

/* --- jobs ------------------------------------------------------------------------------------ */

void kith_job_say(struct kith_job *job, const char *what, const char *why)
{
	struct kith_text t;

	kith_text_init(&t, job->output, sizeof job->output);
	kith_text_str(&t, what);
	if (*why != '\0')
		kith_text_str(&t, ": ");
	kith_text_str(&t, why);
	job->len = t.len;
}

void kith_job_say_of(struct kith_job *job, const struct kith_addr *a, const char *why)
{
	char text[KITH_ADDR_TEXT_MAX];

	kith_job_say(job, kith_addr_print(a, text, sizeof text), why);
}

static void end(struct kith_job *job)
{
	ev_timer_stop(job->checker->host->loop, &job->timeout);
	if (job->way->stop != NULL)
		job->way->stop(job);
	kith_list_remove(&job->in_jobs);
}

void kith_job_done(struct kith_job *job, enum kith_service_health health)
{
	struct kith_checks *checks = job->checker->checks;
	const struct kith_bytes output = {(const uint8_t *)job->output, job->len};

	end(job);
	if (job->is_early && health == KITH_SERVICE_CRITICAL)
		kith_checks_skip(checks, kith_clock_now(), job->token);
	else if (job->is_refused && health == KITH_SERVICE_CRITICAL)
		kith_checks_refusal(checks, kith_clock_now(), job->token, output);
	else if (job->is_denial)
		kith_checks_denial(checks, kith_clock_now(), job->token, health, output);
	else
		kith_checks_result(checks, kith_clock_now(), job->token, health, output);
	free(job);
}

static void report_skip(struct kith_checker *c, const char *why)
{
	c->skips++;
	kith_log(c->host->log, CHECK_SKIPPED, kith_f_text("why", why));
}

static void skip(struct kith_checker *c, uint64_t token, const char *why)
{
	report_skip(c, why);
	kith_checks_skip(c->checks, kith_clock_now(), token);
}

void kith_job_skip(struct kith_job *job, const char *why)
{
	end(job);
	skip(job->checker, job->token, why);
	free(job);
}

void kith_job_fail(struct kith_job *job, const char *what, int error)
{
	if (kith_is_shortage(error) || job->checker->is_stopping) {
		kith_job_skip(job, strerror(error));
		return;
	}
	kith_job_say(job, what, strerror(error));
	kith_job_done(job, KITH_SERVICE_CRITICAL);
}

static void on_timeout(struct ev_loop *loop, ev_timer *timer, int)
{
	struct kith_job *job = timer->data;
	char text[64];
	struct kith_text t;

	if (ev_timer_remaining(loop, timer) < -overdue_s) {
		kith_job_skip(job, "kithd fell behind");
		return;
	}
	if (job->way->excuse != NULL && job->way->excuse(job))
		return;
	kith_text_init(&t, text, sizeof text);
	kith_text_str(&t, job->way->late);
	kith_text_str(&t, " within ");
	kith_text_seconds(&t, (kith_us)job->check.timeout_ms * KITH_MS);
	kith_job_say(job, text, "");
	kith_job_done(job, KITH_SERVICE_CRITICAL);
}

void kith_job_start_timeout(struct kith_job *job)
{
	struct ev_loop *loop = job->checker->host->loop;

	ev_timer_stop(loop, &job->timeout);
	ev_now_update(loop);
	ev_timer_set(&job->timeout, job->check.timeout_ms / 1e3 + job->way->grace_s, 0.);
	ev_timer_start(loop, &job->timeout);
}

void kith_job_prolong(struct kith_job *job, const char *why)
{
	report_skip(job->checker, why);
	kith_job_start_timeout(job);
}

struct kith_job *kith_job_find(const struct kith_checker *checker, uint64_t token)
{
	for (struct kith_link *l = checker->jobs.next; l != &checker->jobs; l = l->next) {
		struct kith_job *job = KITH_CONTAINER(l, struct kith_job, in_jobs);

		if (job->token == token)
			return job;
	}
	return NULL;
}

static void on_resolved(void *ctx, uint64_t ticket, const struct kith_addr *addrs, size_t count,
			const char *why)
{
	struct kith_job *job = kith_job_find(ctx, ticket);

	if (job == NULL)
		return; /* it took too long */
	if (why == kith_resolver_shortage || (count == 0 && kith_lacks_descriptors())) {
		kith_job_skip(job, kith_resolver_shortage);
		return;
	}
	job->addr_count = (uint32_t)(count < KITH_JOB_ADDRS ? count : KITH_JOB_ADDRS);
	memcpy(job->addrs, addrs, job->addr_count * sizeof *addrs);
	kith_job_say(job, job->check.target, why);
	job->way->try_addrs(job);
}

void kith_job_resolve(struct kith_job *job)
{
	char host[KITH_CHECK_TARGET_MAX + 1];
	const char *target = job->check.target, *colon = strrchr(target, ':');

	if (kith_addr_scan(target, 0, &job->addrs[0]) == 0) {
		job->addr_count = 1;
		job->way->try_addrs(job);
	} else {
		/* The resolver's error explains more than the check's time-out would. */
		const struct kith_resolver_question question = {
			.host = host, .port = (uint16_t)strtoul(colon + 1, NULL, 10),
			.patience_s = .95 * job->check.timeout_ms / 1e3,
			.on_resolved = on_resolved, .ctx = job->checker, .ticket = job->token};

		memcpy(host, target, (size_t)(colon - target));
		host[colon - target] = '\0';
		kith_resolver_submit(job->checker->resolver, &question);
	}
}

/* Replaces a port's name by its number. Returns false, and ends the job, if it has none. */
static bool resolve_port(struct kith_job *job)
{
	char *target = job->check.target, rest[KITH_CHECK_TARGET_MAX + 1];
	const size_t len = strcspn(target, "/");
	const struct servent *known;
	char *port;

	if (job->check.kind == KITH_CHECK_HTTP || job->check.kind == KITH_CHECK_EXEC)
		return true;
	port = (char *)memrchr(target, ':', len) + 1;
	if (isdigit((unsigned char)*port))
		return true;
	snprintf(rest, sizeof rest, "%s", target + len);
	target[len] = '\0';
	known = getservbyname(port, job->check.kind == KITH_CHECK_UDP ? "udp" : "tcp");
	if (known != NULL) {
		snprintf(port, sizeof job->check.target - (size_t)(port - target), "%u%s",
			 ntohs((uint16_t)known->s_port), rest);
	} else if (kith_lacks_descriptors()) {
		kith_job_skip(job, strerror(EMFILE));
	} else {
		kith_job_say(job, target, "the port is not in /etc/services; use its number");
		kith_job_done(job, KITH_SERVICE_CRITICAL);
	}
	return known != NULL;
}

static void start(struct kith_checker *c, const struct kith_check_run *run)
{
	struct kith_job *job = calloc(1, sizeof *job);

	if (job == NULL) {
		skip(c, run->token, "out of memory");
		return;
	}
	job->checker = c;
	job->token = run->token;
	job->is_early = !c->is_started;
	job->check = *run->check;
	job->way = way_of(&job->check);
	job->io.fd = -1;
	kith_list_append(&c->jobs, &job->in_jobs);
	ev_init(&job->timeout, on_timeout);
	ev_set_priority(&job->timeout, -1); /* a result that is ready goes first */
	job->timeout.data = job;
	kith_job_start_timeout(job);
	if (resolve_port(job))
		job->way->start(job);
}

void kith_checker_turn(struct kith_checker *c)
{
	struct kith_check_run run;

	while (kith_checks_next(c->checks, kith_clock_now(), &run))
		start(c, &run);
}

/* --- processes ------------------------------------------------------------------------------- */

static void on_child(struct ev_loop *, ev_signal *signal, int)
{
	struct kith_checker *c = signal->data;
	siginfo_t info = {0};

	while (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0 && info.si_pid != 0) {
		const pid_t pid = info.si_pid;

		kith_check_exec_ended(c, pid, info.si_code, info.si_status);
		kith_check_http_ended(c, pid);
		(void)waitpid(pid, NULL, 0);
		info.si_pid = 0;
	}
}

/* --- life ------------------------------------------------------------------------------------ */

struct kith_checker *kith_checker_new(struct kith_host *host, struct kith_checks *checks,
				      struct kith_resolver *resolver)
{
	struct kith_checker *c = calloc(1, sizeof *c);

	if (c == NULL)
		return NULL;
	c->host = host;
	c->checks = checks;
	kith_checks_excuse_pauses(checks);
	c->resolver = resolver;
	kith_list_init(&c->jobs);
	ev_signal_init(&c->child, on_child, SIGCHLD);
	c->child.data = c;
	ev_signal_start(host->loop, &c->child);
	return c;
}

void kith_checker_free(struct kith_checker **checker)
{
	struct kith_checker *c = *checker;

	if (c == NULL)
		return;
	while (!kith_list_is_empty(&c->jobs)) {
		struct kith_job *job = KITH_CONTAINER(c->jobs.next, struct kith_job, in_jobs);

		end(job);
		free(job);
	}
	kith_check_http_free(c);
	ev_signal_stop(c->host->loop, &c->child);
	free(c);
	*checker = NULL;
}

void kith_checker_started(struct kith_checker *checker)
{
	checker->is_started = true;
}

void kith_checker_stopping(struct kith_checker *checker)
{
	checker->is_stopping = true;
}

uint64_t kith_checker_skips(const struct kith_checker *checker)
{
	return checker->skips;
}

uint64_t kith_checker_starts(const struct kith_checker *checker)
{
	return kith_check_http_starts(checker);
}
