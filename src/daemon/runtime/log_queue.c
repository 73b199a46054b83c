/* SPDX-License-Identifier: ISC */
#include "daemon/runtime/log_queue.h"

#include "host/thread.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { FLUSH_S = 1 };

struct kith_log_queue {
	int fd;
	pthread_t thread;
	pthread_mutex_t lock; /* guards the rest; never held during a write */
	pthread_cond_t changed;
	bool is_writing, ends;
	uint64_t failures;
	size_t len;	  /* of the half that fills */
	unsigned filling; /* the thread owns the other half */
	char halves[2][KITH_LOG_QUEUE_BYTES];
};

static bool write_line(int fd, const char *p, size_t len)
{
	while (len > 0) {
		const ssize_t n = write(fd, p, len);

		if (n > 0) {
			p += n;
			len -= (size_t)n;
		} else if (n < 0 && errno == EAGAIN) {
			(void)poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, -1);
		} else if (n == 0 || errno != EINTR) {
			return false;
		}
	}
	return true;
}

/* One write for each line keeps it whole on a shared pipe. Returns the number of failures. */
static uint64_t write_lines(int fd, const char *p, size_t len)
{
	uint64_t failures = 0;

	for (size_t at = 0, end = 0; end < len; end++) {
		if (p[end] != '\n')
			continue;
		failures += !write_line(fd, p + at, end + 1 - at);
		at = end + 1;
	}
	return failures;
}

/* Releases the lock while it writes. */
static void write_half(struct kith_log_queue *q)
{
	const char *lines = q->halves[q->filling];
	const size_t len = q->len;
	uint64_t failures;

	q->filling = 1 - q->filling;
	q->len = 0;
	q->is_writing = true;
	pthread_mutex_unlock(&q->lock);
	failures = write_lines(q->fd, lines, len);
	pthread_mutex_lock(&q->lock);
	q->failures += failures;
	q->is_writing = false;
	pthread_cond_broadcast(&q->changed);
}

static void *run(void *queue)
{
	struct kith_log_queue *q = queue;

	pthread_mutex_lock(&q->lock);
	while (!q->ends)
		if (q->len > 0)
			write_half(q);
		else
			pthread_cond_wait(&q->changed, &q->lock);
	pthread_mutex_unlock(&q->lock);
	return NULL;
}

static void destroy(struct kith_log_queue *q)
{
	pthread_cond_destroy(&q->changed);
	pthread_mutex_destroy(&q->lock);
	free(q);
}

struct kith_log_queue *kith_log_queue_new(int fd)
{
	struct kith_log_queue *q = calloc(1, sizeof(*q));
	pthread_condattr_t monotonic;

	if (q == NULL)
		return NULL;
	q->fd = fd;
	pthread_mutex_init(&q->lock, NULL);
	pthread_condattr_init(&monotonic);
	pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
	pthread_cond_init(&q->changed, &monotonic);
	pthread_condattr_destroy(&monotonic);
	if (kith_thread_start(&q->thread, run, q) == 0)
		return q;
	destroy(q);
	return NULL;
}

void kith_log_queue_free(struct kith_log_queue *q)
{
	if (!kith_log_queue_flush(q)) {
		pthread_detach(q->thread);
		return;
	}
	pthread_mutex_lock(&q->lock);
	q->ends = true;
	pthread_cond_broadcast(&q->changed);
	pthread_mutex_unlock(&q->lock);
	pthread_join(q->thread, NULL);
	destroy(q);
}

bool kith_log_queue_add(struct kith_log_queue *q, const char *lines, size_t len)
{
	bool fits;

	pthread_mutex_lock(&q->lock);
	fits = len <= KITH_LOG_QUEUE_BYTES - q->len;
	if (fits) {
		memcpy(q->halves[q->filling] + q->len, lines, len);
		q->len += len;
	}
	pthread_mutex_unlock(&q->lock);
	pthread_cond_broadcast(&q->changed);
	return fits;
}

bool kith_log_queue_flush(struct kith_log_queue *q)
{
	struct timespec until;
	int error = 0;

	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_sec += FLUSH_S;
	pthread_mutex_lock(&q->lock);
	while (error == 0 && (q->len > 0 || q->is_writing))
		error = pthread_cond_timedwait(&q->changed, &q->lock, &until);
	pthread_mutex_unlock(&q->lock);
	return error == 0;
}

uint64_t kith_log_queue_failures(struct kith_log_queue *q)
{
	uint64_t failures;

	pthread_mutex_lock(&q->lock);
	failures = q->failures;
	pthread_mutex_unlock(&q->lock);
	return failures;
}
