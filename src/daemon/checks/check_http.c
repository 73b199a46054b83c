/* SPDX-License-Identifier: ISC */
/*
 * Asks kith-check (fetch/words.h), which is started with the first question. What it has not answered when
 * it dies is asked again of the next one, after a pause that doubles; so a service is not taken for
 * critical because of our own trouble. If kith-check is too slow, the check keeps its state. If it keeps
 * exiting, the check fails at its time-out, because that needs the operator.
 */
#include "daemon/checks/checker.h"
#include "base/text.h"
#include "daemon/checks/spawn.h"
#include "fetch/words.h"
#include "host/program.h"
#include "host/clock.h"
#include "registry/check_codes.h"
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static const double first_pause_s = 0.1, longest_pause_s = 30.;
static const kith_us longest_silence = 2 * KITH_SECOND; /* of a kith-check that is late */
static const kith_us good_life = 60 * KITH_SECOND; /* after which the pause is the first one again */

struct kith_http_checker {
	pid_t pid;         /* 0: it does not run */
	ev_io io;
	ev_timer again;    /* active: it is not started before */
	kith_us started, answered;
	bool is_killed;    /* by kithd, because it stood still */
	bool has_crashed;  /* it exited by itself, and has not answered since */
	double pause_s;
	uint64_t starts;
};

/* --- questions and answers ------------------------------------------------------------------- */

static struct kith_job *job_at(struct kith_link *link)
{
	return KITH_CONTAINER(link, struct kith_job, in_jobs);
}

static void write_url(struct kith_text *t, const struct kith_check *check)
{
	if (check->kind != KITH_CHECK_HTTP)
		kith_text_str(t, check->uses_tls ? "https://" : "http://");
	kith_text_mem(t, check->target, strcspn(check->target, check->kind == KITH_CHECK_GRPC ? "/" : ""));
}

/* The body of a gRPC check is the name of the service. */
static const char *body_of(const struct kith_check *check)
{
	const char *slash = strchr(check->target, '/');

	return check->kind == KITH_CHECK_GRPC && slash != NULL ? slash + 1 : check->body;
}

static void write_request(struct kith_text *t, uint64_t token, const struct kith_check *check)
{
	kith_text_u64(t, token);
	kith_text_str(t, " ");
	kith_text_u64(t, check->timeout_ms);
	kith_text_str(t, check->is_insecure ? " 1 " : " 0 ");
	kith_text_str(t, check->method[0] != '\0' ? check->method : "GET");
	kith_text_str(t, " ");
	write_url(t, check);
	if (check->kind != KITH_CHECK_HTTP)
		kith_text_str(t, check->kind == KITH_CHECK_GRPC ? " grpc" : " handshake");
	if (check->ignores_redirects || kith_codes_overlap(check->codes, 300, 399))
		kith_text_str(t, " no-redirects");
	/* A standby may redirect to the primary, whose answer would then give it the role. */
	if (kith_check_sets_tag(check))
		kith_text_str(t, " same-machine");
	if (check->contains[0] != '\0')
		kith_text_str(t, " contains=");
	kith_text_hex(t, (const uint8_t *)check->contains, strlen(check->contains));
	if (check->tls_name[0] != '\0')
		kith_text_str(t, " name=");
	kith_text_str(t, check->tls_name);
	kith_text_str(t, "\n");
	kith_text_str(t, check->headers);
	if (*body_of(check) != '\0')
		kith_text_str(t, "\n");
	kith_text_str(t, body_of(check));
}

/* false: the socket is full, or broken. */
static bool send_job(const struct kith_http_checker *h, struct kith_job *job)
{
	char packet[KITH_FETCH_REQUEST_MAX];
	struct kith_text t;

	static_assert(sizeof job->check < sizeof packet, "a request holds a whole check");
	kith_text_init(&t, packet, sizeof packet);
	write_request(&t, job->token, &job->check);
	job->is_sent = send(h->io.fd, packet, t.len, MSG_NOSIGNAL) == (ssize_t)t.len;
	if (job->is_sent && !h->has_crashed)
		kith_job_start_timeout(job); /* kith-check counts from now, too */
	return job->is_sent;
}

static void send_waiting(struct kith_checker *c)
{
	struct kith_http_checker *h = c->http;
	bool is_open = true;

	for (struct kith_link *l = c->jobs.next; l != &c->jobs && is_open; l = l->next)
		if (job_at(l)->way == &kith_check_way_http && !job_at(l)->is_sent)
			is_open = send_job(h, job_at(l));
	ev_io_stop(c->host->loop, &h->io);
	ev_io_set(&h->io, h->io.fd, is_open ? EV_READ : EV_READ | EV_WRITE);
	ev_io_start(c->host->loop, &h->io);
}

static enum kith_service_health health_of(const struct kith_check *check, unsigned status)
{
	if (kith_codes_overlap(check->codes, status, status))
		return KITH_SERVICE_PASSING;
	return status == 429 ? KITH_SERVICE_WARNING /* too many requests */ : KITH_SERVICE_CRITICAL;
}

static void add_output(struct kith_job *job, const char *text, size_t len)
{
	const size_t room = KITH_CHECK_OUTPUT_MAX - job->len;

	memcpy(job->output + job->len, text, len < room ? len : room);
	job->len += len < room ? len : room;
}

/* What is not as it should be is passed over: then the time-out ends the job. */
static void take_answer(struct kith_checker *c, const char *packet, size_t len)
{
	static const char lack[] = "the response lacks the expected text\n";
	enum kith_service_health health;
	char *end;
	const uint64_t token = strtoull(packet, &end, 10);
	const unsigned long status = strtoul(end, &end, 10);
	struct kith_job *job = kith_job_find(c, token);

	if (job == NULL || !job->is_sent || *end != ' ')
		return;
	end++;
	health = health_of(&job->check, status % KITH_FETCH_LACKS_TEXT);
	job->len = 0;
	if (health == KITH_SERVICE_PASSING && status >= KITH_FETCH_LACKS_TEXT) {
		health = KITH_SERVICE_CRITICAL;
		add_output(job, lack, strlen(lack));
	}
	add_output(job, end, len - (size_t)(end - packet));
	job->is_sent = false;
	job->is_refused = status == KITH_FETCH_REFUSED;
	job->is_denial = status == 404 || status == 503;
	if (status == KITH_FETCH_SKIPPED)
		kith_job_skip(job, end);
	else
		kith_job_done(job, health);
}

static void on_socket(struct ev_loop *loop, ev_io *io, int events)
{
	char packet[KITH_FETCH_PACKET_MAX + 1];
	struct kith_checker *c = io->data;
	ssize_t n;

	while ((n = recv(io->fd, packet, sizeof packet - 1, 0)) > 0) {
		packet[n] = '\0';
		c->http->answered = kith_clock_now();
		c->http->has_crashed = false;
		take_answer(c, packet, (size_t)n);
	}
	if (n == 0 || (errno != EAGAIN && errno != EINTR))
		ev_io_stop(loop, io); /* its end is told by SIGCHLD */
	else if ((events & EV_WRITE) != 0)
		send_waiting(c);
}

/* --- the process ----------------------------------------------------------------------------- */

static const char *program(void)
{
	static char path[PATH_MAX];
	const char *named = getenv("KITH_CHECK");

	return named != NULL && *named != '\0' ? named : kith_program_find("kith-check", path);
}

/* 0, or an error of errno. */
static int launch(struct kith_checker *c)
{
	const char *const argv[] = {program(), NULL};
	struct kith_http_checker *h = c->http;
	int fds[2], error;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) != 0)
		return errno;
	error = kith_spawn(&h->pid, argv[0], argv, environ, fds[1], -1, STDERR_FILENO);
	close(fds[1]);
	if (error != 0) {
		h->pid = 0;
		close(fds[0]);
		return error;
	}
	(void)fcntl(fds[0], F_SETFL, O_NONBLOCK);
	ev_io_set(&h->io, fds[0], EV_READ);
	h->started = kith_clock_now();
	h->starts++;
	return 0;
}

/* Whoever waits is told when it cannot be started: that is for the operator to cure. */
static void ask(struct kith_checker *c)
{
	const int error = c->http->pid == 0 ? launch(c) : 0;
	struct kith_link *next;

	if (error == 0) {
		send_waiting(c);
		return;
	}
	kith_log(c->host->log, CHECKER_FAILED, kith_f_text("program", program()),
		 kith_f_text("why", strerror(error)));
	for (struct kith_link *l = c->jobs.next; l != &c->jobs; l = next) {
		next = l->next;
		if (job_at(l)->way != &kith_check_way_http)
			continue;
		kith_job_fail(job_at(l), "kithd cannot run kith-check", error);
	}
}

static void on_again(struct ev_loop *, ev_timer *timer, int)
{
	ask(timer->data);
}

void kith_check_http_ended(struct kith_checker *c, pid_t pid)
{
	struct kith_http_checker *h = c->http;

	if (h == NULL || h->pid != pid)
		return;
	ev_io_stop(c->host->loop, &h->io);
	close(h->io.fd);
	h->pid = 0;
	h->has_crashed = !h->is_killed;
	h->is_killed = false;
	for (struct kith_link *l = c->jobs.next; l != &c->jobs; l = l->next)
		job_at(l)->is_sent = false;
	h->pause_s = kith_clock_now() - h->started > good_life ? first_pause_s : 2 * h->pause_s;
	if (h->pause_s > longest_pause_s)
		h->pause_s = longest_pause_s;
	kith_log(c->host->log, CHECKER_FAILED, kith_f_text("program", program()),
		 kith_f_text("why", "it exited and will be restarted"));
	ev_timer_set(&h->again, h->pause_s, 0.);
	ev_timer_start(c->host->loop, &h->again);
}

/* --- the way --------------------------------------------------------------------------------- */

static void start(struct kith_job *job)
{
	struct kith_checker *c = job->checker;

	if (c->http == NULL) {
		c->http = calloc(1, sizeof *c->http);
		if (c->http == NULL) {
			kith_job_skip(job, "out of memory");
			return;
		}
		c->http->pause_s = first_pause_s / 2;
		ev_init(&c->http->io, on_socket);
		ev_init(&c->http->again, on_again);
		c->http->io.data = c->http->again.data = c;
	}
	if (!ev_is_active(&c->http->again))
		ask(c);
}

/* kith-check reports a service's time-out itself, so this time-out is always its own. While it answers
 * other checks, the job keeps its place: otherwise an overloaded kith-check would only produce results
 * that kithd no longer waits for. If it answers nothing, it is replaced. */
static bool excuse(struct kith_job *job)
{
	static const char why[] = "kith-check fell behind";
	struct kith_http_checker *h = job->checker->http;

	if (job->is_sent && kith_clock_now() - h->answered > longest_silence) {
		(void)kill(h->pid, SIGKILL);
		h->is_killed = true;
	}
	if (h->has_crashed)
		return false;
	if (h->is_killed)
		kith_job_skip(job, why);
	else
		kith_job_prolong(job, why);
	return true;
}

void kith_check_http_free(struct kith_checker *c)
{
	if (c->http == NULL)
		return;
	ev_timer_stop(c->host->loop, &c->http->again);
	if (c->http->pid > 0) {
		ev_io_stop(c->host->loop, &c->http->io);
		close(c->http->io.fd); /* it ends by that */
	}
	free(c->http);
	c->http = NULL;
}

uint64_t kith_check_http_starts(const struct kith_checker *c)
{
	return c->http != NULL ? c->http->starts : 0;
}

const struct kith_check_way kith_check_way_http = {
	.start = start, .excuse = excuse, .late = "kith-check did not answer", .grace_s = 2.};
