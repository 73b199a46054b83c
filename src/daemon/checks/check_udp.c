/* SPDX-License-Identifier: ISC */
/* Sends an empty datagram, as Consul does. An answer passes, and so does silence until the time-out,
 * because most servers ignore such a datagram. The check fails if every address refuses it. */
#include "daemon/checks/checker.h"
#include "fetch/words.h"
#include "host/sockets.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static void stop(struct kith_job *job)
{
	if (!ev_is_active(&job->io))
		return;
	ev_io_stop(job->checker->host->loop, &job->io);
	close(job->io.fd);
}

static void on_readable(struct ev_loop *, ev_io *io, int);

/* Returns 0 once the datagram is under way, or else an errno. */
static int send_to(struct kith_job *job, const struct kith_addr *a)
{
	const int fd = kith_udp_test(a);

	if (fd < 0)
		return errno;
	ev_io_init(&job->io, on_readable, fd, EV_READ);
	job->io.data = job;
	ev_io_start(job->checker->host->loop, &job->io);
	return 0;
}

static void send_next(struct kith_job *job)
{
	while (job->at < job->addr_count) {
		const struct kith_addr *a = &job->addrs[job->at++];
		const int error = send_to(job, a);

		if (error == 0)
			return;
		if (kith_is_shortage(error)) {
			kith_job_skip(job, strerror(error));
			return;
		}
		kith_job_say_of(job, a, strerror(error));
	}
	kith_job_done(job, KITH_SERVICE_CRITICAL);
}

static void on_readable(struct ev_loop *, ev_io *io, int)
{
	struct kith_job *job = io->data;
	char byte;
	const int error = recv(io->fd, &byte, sizeof(byte), 0) < 0 ? errno : 0;

	if (error == EAGAIN || error == EINTR)
		return;
	stop(job);
	kith_job_say_of(job, &job->addrs[job->at - 1], error == 0 ? "answered" : strerror(error));
	if (error == 0)
		kith_job_done(job, KITH_SERVICE_PASSING);
	else
		send_next(job);
}

static bool pass_on_silence(struct kith_job *job)
{
	if (!ev_is_active(&job->io))
		return false;
	kith_job_say_of(job, &job->addrs[job->at - 1], "no answer, and no refusal");
	kith_job_done(job, KITH_SERVICE_PASSING);
	return true;
}

const struct kith_check_way kith_check_way_udp = {.start = kith_job_resolve,
						  .try_addrs = send_next,
						  .stop = stop,
						  .excuse = pass_on_silence,
						  .late = "no address"};
