/* SPDX-License-Identifier: ISC */
/* Whether somebody takes a connection: at any address of the target. The next address starts when one
 * fails or stays silent for a moment, and the earlier attempts go on (RFC 8305, section 5). */
#include "base/addr.h"
#include "daemon/checks/checker.h"
#include "fetch/words.h"
#include "host/sockets.h"
#include <errno.h>
#include <string.h>
#include <unistd.h>

static const double stagger_max_s = .25;

static void hang_up(struct kith_job *job, ev_io *io)
{
	if (!ev_is_active(io))
		return;
	ev_io_stop(job->checker->host->loop, io);
	close(io->fd);
}

static void stop(struct kith_job *job)
{
	ev_timer_stop(job->checker->host->loop, &job->stagger);
	for (uint32_t i = 0; i < job->at; i++)
		hang_up(job, &job->dials[i]);
}

static bool is_dialing(struct kith_job *job)
{
	for (uint32_t i = 0; i < job->at; i++)
		if (ev_is_active(&job->dials[i]))
			return true;
	return false;
}

static void on_connected(struct ev_loop *loop, ev_io *io, int events);

/* 0: it is under way; else why not. */
static int dial(struct kith_job *job, const struct kith_addr *a)
{
	ev_io *io = &job->dials[a - job->addrs];
	const int fd = kith_tcp_test(a);

	if (fd < 0)
		return errno;
	ev_io_init(io, on_connected, fd, EV_WRITE); /* also when it is connected already */
	io->data = job;
	ev_io_start(job->checker->host->loop, io);
	return 0;
}

static void fail_at(struct kith_job *job, const struct kith_addr *a, int error)
{
	job->is_refused |= error == ECONNREFUSED;
	kith_job_say_of(job, a, strerror(error));
}

/* Shortens the delay so that every address starts within the time-out. */
static void stagger(struct kith_job *job)
{
	struct ev_loop *loop = job->checker->host->loop;
	const double share_s = ev_timer_remaining(loop, &job->timeout) / (job->addr_count - job->at + 1);

	ev_timer_stop(loop, &job->stagger);
	ev_timer_set(&job->stagger, share_s < stagger_max_s ? share_s : stagger_max_s, 0.);
	if (job->at < job->addr_count)
		ev_timer_start(loop, &job->stagger);
}

/* The next address that takes the question; what the last one said is the result. */
static void dial_next(struct kith_job *job)
{
	while (job->at < job->addr_count) {
		const struct kith_addr *a = &job->addrs[job->at++];
		const int error = dial(job, a);

		if (error == 0) {
			stagger(job);
			return;
		}
		if (kith_is_shortage(error)) {
			kith_job_skip(job, strerror(error));
			return;
		}
		fail_at(job, a, error);
	}
	if (!is_dialing(job))
		kith_job_done(job, KITH_SERVICE_CRITICAL);
}

static void on_silence(struct ev_loop *, ev_timer *timer, int)
{
	dial_next(timer->data);
}

static void on_connected(struct ev_loop *, ev_io *io, int)
{
	struct kith_job *job = io->data;
	const struct kith_addr *a = &job->addrs[io - job->dials];
	const int error = kith_tcp_result(io->fd);

	hang_up(job, io);
	if (error == 0) {
		kith_job_say_of(job, a, "connected");
		kith_job_done(job, KITH_SERVICE_PASSING);
	} else {
		fail_at(job, a, error);
		dial_next(job);
	}
}

static void start(struct kith_job *job)
{
	ev_init(&job->stagger, on_silence);
	job->stagger.data = job;
	kith_job_resolve(job);
}

const struct kith_check_way kith_check_way_tcp = {
	.start = start, .try_addrs = dial_next, .stop = stop, .late = "no connection"};
