/* SPDX-License-Identifier: ISC */
/*
 * daemon/checks/checker.h: makes the checks that are due (registry/checks.h), each kind in its
 * own way:
 *
 *	check_tcp.c    a connection, in the loop
 *	check_udp.c    a datagram, in the loop
 *	check_exec.c   a process of its own, with its group
 *	check_http.c   HTTP, gRPC and TLS: asked of kith-check, since kithd is to link no libcurl
 *
 *	kith_checks_next() -> a job, with its time-out -> way->start()
 *	                   -> kith_job_done() -> way->stop() -> kith_checks_result()
 */
#ifndef KITH_DAEMON_CHECKER_H
#define KITH_DAEMON_CHECKER_H

#include "base/list.h"
#include "daemon/runtime/host.h"
#include "registry/checks.h"
#include <ev.h>
#include <sys/types.h>

struct kith_checker;
struct kith_resolver;
struct kith_http_checker;

/* The resolver is borrowed. NULL: no memory. */
struct kith_checker *kith_checker_new(struct kith_host *host, struct kith_checks *checks,
				      struct kith_resolver *resolver);
/* Ends what is under way, with all processes. */
void kith_checker_free(struct kith_checker **checker);
/* Begins what is due; the results come later, or at once. */
void kith_checker_turn(struct kith_checker *checker);
/* kithd has tried to store its epoch. A run that began earlier and fails has no result, because its
 * target may be a name that kithd could not answer yet. */
void kith_checker_started(struct kith_checker *checker);
/* kithd is stopping, and a service manager may kill its children too. From now on, a check that is
 * killed or cannot start has no result. */
void kith_checker_stopping(struct kith_checker *checker);
/* Returns the number of runs that had no result in time, so that their checks kept their state. */
uint64_t kith_checker_skips(const struct kith_checker *checker);
/* How often kith-check was started. */
uint64_t kith_checker_starts(const struct kith_checker *checker);

/* --- what the ways share --- */

enum { KITH_JOB_ADDRS = 8 }; /* tried of one name */

struct kith_job {
	struct kith_link in_jobs;
	struct kith_checker *checker;
	const struct kith_check_way *way;
	uint64_t token;
	bool is_refused; /* see kith_checks_refusal() */
	bool is_denial; /* see kith_checks_denial() */
	bool is_early; /* it began before kith_checker_started() */
	struct kith_check check;
	ev_timer timeout;
	ev_io io;                              /* EXEC: the output; UDP: the socket; fd -1: none */
	struct kith_addr addrs[KITH_JOB_ADDRS]; /* TCP, UDP: left to be tried, from `at` on */
	uint32_t addr_count, at;
	ev_io dials[KITH_JOB_ADDRS];           /* TCP: active while connecting to that address */
	ev_timer stagger;                      /* TCP: starts the next address */
	pid_t pid;                             /* EXEC; 0: none */
	bool is_supervised;                    /* EXEC: pid is a supervisor, not the shell */
	bool is_sent;                          /* HTTP: kith-check knows of it */
	size_t len;
	char output[KITH_CHECK_OUTPUT_MAX + 1]; /* so far */
};

struct kith_check_way {
	/* May end it at once. */
	void (*start)(struct kith_job *job);
	/* Tries job->addrs, which kith_job_resolve() has filled. */
	void (*try_addrs)(struct kith_job *job);
	/* Gives back what start() took. NULL: nothing. */
	void (*stop)(struct kith_job *job);
	/* Called at the time-out; optional. Returns true if it has ended or prolonged the job. */
	bool (*excuse)(struct kith_job *job);
	const char *late; /* what is said when it takes too long: "... within 10.000 s" */
	double grace_s;   /* beyond the time-out of the check */
};
extern const struct kith_check_way kith_check_way_tcp, kith_check_way_udp, kith_check_way_exec,
	kith_check_way_http;

struct kith_checker {
	struct kith_host *host;
	struct kith_checks *checks;
	struct kith_resolver *resolver;
	struct kith_link jobs;
	ev_signal child;
	struct kith_http_checker *http; /* NULL: not needed yet */
	uint64_t skips;
	bool is_started, is_stopping;
};

/* Finds the addresses of the target HOST:PORT, and calls way->try_addrs() now or later. */
void kith_job_resolve(struct kith_job *job);
/* Starts the job's time-out from now. */
void kith_job_start_timeout(struct kith_job *job);
/* Gives a job more time, and counts the delay as a skipped run. */
void kith_job_prolong(struct kith_job *job, const char *why);
/* Ends the job with what is in its output. */
void kith_job_done(struct kith_job *job, enum kith_service_health health);
/* Ends a job that kithd could not run. The check keeps its state. */
void kith_job_skip(struct kith_job *job, const char *why);
/* Ends a job after a failed system call: skipped on a shortage or in a stop, and critical otherwise. */
void kith_job_fail(struct kith_job *job, const char *what, int error);
/* In place of the output; what does not fit is cut. */
void kith_job_say(struct kith_job *job, const char *what, const char *why);
void kith_job_say_of(struct kith_job *job, const struct kith_addr *a, const char *why);
struct kith_job *kith_job_find(const struct kith_checker *checker, uint64_t token);

/* check_exec.c: a process ended; before it is reaped, so that its group is still its own. */
void kith_check_exec_ended(struct kith_checker *checker, pid_t pid, int code, int status);
/* check_http.c, or check_http_none.c */
void kith_check_http_ended(struct kith_checker *checker, pid_t pid);
void kith_check_http_free(struct kith_checker *checker);
uint64_t kith_check_http_starts(const struct kith_checker *checker);

#endif
