/* SPDX-License-Identifier: ISC */
/* A thread with a client of its own, which publishes the latest view of one query. */
#include "base/bytes.h"
#include "client/client.h"
#include "client/view.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

enum { REFRESH_MS = 1000, TIMEOUT_MS = 1000 };

struct kith_client_follower {
	struct kith_client *client;
	struct kith_topic_key key; /* its texts are the next two */
	char *name, *filter;	   /* owned, or NULL */
	int client_fd, stop_fd;
	pid_t pid;
	pthread_t thread;
	atomic_bool is_outdated; /* the ranking: a breaker has opened, or the roster is new */

	pthread_mutex_t lock; /* guards the fields below */
	pthread_cond_t published;
	struct kith_client_view *view;
	struct kith_ranking *ranking; /* NULL until a pick needs it */
	bool has_published;
	int news_fd; /* -1 until the program asks for it */
	int error;
	char why[KITH_WHY_SIZE];
};

/* Only this thread changes f->view, so it reads that without the lock. */
static int next_view(struct kith_client_follower *f, struct kith_client_view **view)
{
	const int rc = kith_client_view_of(f->client, f->key, TIMEOUT_MS, view);

	if (rc != 0)
		return rc;
	(*view)->follower = f;
	(*view)->roster = kith_roster_next(f->view != NULL ? f->view->roster : NULL, (*view)->copy);
	if ((*view)->roster != NULL)
		return 0;
	kith_client_view_unref(view);
	return kith_client_fail(f->client, NULL, NULL, KITH_ENOMEM);
}

static void publish(struct kith_client_follower *f)
{
	struct kith_client_view *view = NULL, *old = NULL;
	const int rc = next_view(f, &view);

	pthread_mutex_lock(&f->lock);
	if (f->news_fd >= 0 &&
	    (strcmp(f->why, kith_client_why(f->client)) != 0 ||
	     (rc == 0 && view->generation != kith_client_view_generation(f->view))))
		(void)eventfd_write(f->news_fd, 1);
	if (rc == 0) {
		old = f->view;
		f->view = view;
		if (old != NULL && old->roster != view->roster)
			atomic_store(&f->is_outdated, true);
	}
	f->error = rc;
	f->has_published = true;
	snprintf(f->why, sizeof(f->why), "%s", kith_client_why(f->client));
	pthread_cond_broadcast(&f->published);
	pthread_mutex_unlock(&f->lock);
	kith_client_view_unref(&old);
}

static void *run(void *follower)
{
	struct kith_client_follower *f = follower;
	struct pollfd fds[] = {{.fd = f->stop_fd, .events = POLLIN},
			       {.fd = f->client_fd, .events = POLLIN}};

	while (fds[0].revents == 0) {
		publish(f);
		(void)poll(fds, 2, REFRESH_MS);
	}
	return NULL;
}

static void release(struct kith_client_follower *f)
{
	kith_client_view_unref(&f->view);
	kith_ranking_unref(f->ranking);
	kith_client_free(&f->client);
	if (f->stop_fd >= 0)
		close(f->stop_fd);
	if (f->news_fd >= 0)
		close(f->news_fd);
	pthread_cond_destroy(&f->published);
	pthread_mutex_destroy(&f->lock);
	free(f->name);
	free(f->filter);
	free(f);
}

/* The thread must take none of the program's signals. */
static bool start(struct kith_client_follower *f)
{
	sigset_t all, before;
	int error;

	f->key.name = f->name;
	f->key.filter = f->filter;
	f->client_fd = kith_client_descriptor(f->client);
	if (f->client_fd < 0)
		return false;
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	error = pthread_create(&f->thread, NULL, run, f);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return error == 0;
}

static bool copy_text(char **to, const char *text)
{
	*to = text != NULL ? strdup(text) : NULL;
	return text == NULL || *to != NULL;
}

static int follow(struct kith_client_follower **follower, const char *socket,
		  struct kith_topic_key key)
{
	struct kith_client_follower *f;
	pthread_condattr_t monotonic;

	if (follower == NULL)
		return KITH_EINVAL;
	f = malloc(sizeof(*f));
	if (f == NULL)
		return KITH_ENOMEM;
	*f = (struct kith_client_follower){.stop_fd = eventfd(0, EFD_CLOEXEC),
					   .key = key,
					   .news_fd = -1,
					   .pid = getpid(),
					   .error = KITH_ETIMEOUT,
					   .why = "kithd has not answered yet"};
	pthread_mutex_init(&f->lock, NULL);
	pthread_condattr_init(&monotonic);
	pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
	pthread_cond_init(&f->published, &monotonic);
	pthread_condattr_destroy(&monotonic);
	if (f->stop_fd < 0 || !copy_text(&f->name, key.name) ||
	    !copy_text(&f->filter, key.filter) || kith_client_new(&f->client, socket) != 0 ||
	    !start(f)) {
		release(f);
		return KITH_ENOMEM;
	}
	*follower = f;
	return 0;
}

int kith_client_follower_start(struct kith_client_follower **follower, const char *socket,
			       const char *name, const char *filter)
{
	return follow(follower, socket, kith_view_key(name, filter));
}

int kith_client_follower_start_query(struct kith_client_follower **follower, const char *socket,
				     const struct kith_client_query *query)
{
	struct kith_topic_key key;

	return kith_query_key(query, &key) ? follow(follower, socket, key) : KITH_EINVAL;
}

/* A child has no thread, and the fork may have caught that thread in the middle of any change. */
static bool is_usable(const struct kith_client_follower *f)
{
	return f != NULL && f->pid == getpid();
}

int kith_client_follower_descriptor(struct kith_client_follower *f)
{
	int fd;

	if (!is_usable(f))
		return KITH_EINVAL;
	pthread_mutex_lock(&f->lock);
	if (f->news_fd < 0) /* it starts readable if the first lookup has ended already */
		f->news_fd = eventfd(f->has_published, EFD_CLOEXEC | EFD_NONBLOCK);
	fd = f->news_fd;
	pthread_mutex_unlock(&f->lock);
	return fd >= 0 ? fd : KITH_ENOMEM;
}

void kith_client_follower_stop(struct kith_client_follower **follower)
{
	if (follower == NULL)
		return;
	if (is_usable(*follower)) {
		(void)eventfd_write((*follower)->stop_fd, 1);
		pthread_join((*follower)->thread, NULL);
		release(*follower);
	}
	*follower = NULL;
}

/* Needs the lock. Returns 0 if there is a view. */
static int wait_for_first(struct kith_client_follower *f, int timeout_ms)
{
	enum { NS_PER_S = 1000000000 };
	struct timespec until;
	int64_t ns;

	if (f->view != NULL || timeout_ms <= 0)
		return f->view != NULL ? 0 : f->error;
	clock_gettime(CLOCK_MONOTONIC, &until);
	ns = until.tv_nsec + (int64_t)timeout_ms * 1000000;
	until.tv_sec += (time_t)(ns / NS_PER_S);
	until.tv_nsec = (long)(ns % NS_PER_S);
	while (f->view == NULL && (f->error == KITH_ETIMEOUT || f->error == KITH_EUNREACHABLE))
		if (pthread_cond_timedwait(&f->published, &f->lock, &until) != 0)
			break;
	return f->view != NULL ? 0 : f->error;
}

int kith_client_follower_view(struct kith_client_follower *f, int timeout_ms,
			      struct kith_client_view **view)
{
	int rc;

	if (!is_usable(f) || view == NULL)
		return KITH_EINVAL;
	pthread_mutex_lock(&f->lock);
	rc = wait_for_first(f, timeout_ms);
	if (rc == 0)
		*view = kith_client_view_ref(f->view);
	pthread_mutex_unlock(&f->lock);
	return rc;
}

/* Needs the lock and a view. Returns a reference, or NULL without memory. */
static struct kith_ranking *current_ranking(struct kith_client_follower *f)
{
	const kith_us now = kith_now_ms() * KITH_MS;

	if (atomic_exchange(&f->is_outdated, false) || f->ranking == NULL ||
	    now >= f->ranking->until) {
		kith_ranking_unref(f->ranking);
		f->ranking = kith_ranking_new(f->view->roster, now);
	}
	if (f->ranking != NULL)
		atomic_fetch_add(&f->ranking->refs, 1);
	return f->ranking;
}

int kith_client_follower_pick(struct kith_client_follower *f, const char *key, unsigned count,
			      int timeout_ms, struct kith_client_view **view,
			      const struct kith_client_service **picked)
{
	struct kith_ranking *ranking;
	int rc;

	if (view != NULL)
		*view = NULL;
	if (!is_usable(f) || key == NULL || view == NULL || picked == NULL || count < 1 ||
	    count > KITH_PICKED_MAX)
		return KITH_EINVAL;
	pthread_mutex_lock(&f->lock);
	rc = wait_for_first(f, timeout_ms);
	ranking = f->view != NULL ? current_ranking(f) : NULL;
	if (ranking != NULL)
		*view = kith_client_view_ref(f->view);
	pthread_mutex_unlock(&f->lock);
	if (ranking == NULL)
		return rc != 0 ? rc : KITH_ENOMEM;
	rc = (int)kith_ranking_pick(ranking, (*view)->copy, kith_rendezvous_key(kith_bytes_of(key)),
				    count, picked);
	kith_ranking_unref(ranking);
	return rc;
}

/* This cannot block even in a forked child, so it saves the system call of is_usable(). */
int kith_client_follower_report(struct kith_client_follower *f, const struct kith_client_view *view,
				const struct kith_client_service *instance, bool succeeded)
{
	int rc;

	if (f == NULL || view == NULL || view->follower != f || instance == NULL ||
	    instance->name == NULL || instance->id == NULL || instance->node_id == NULL)
		return KITH_EINVAL;
	rc = kith_roster_report(view->roster, kith_now_ms() * KITH_MS, instance, succeeded);
	if (rc == 1)
		atomic_store(&f->is_outdated, true);
	return rc < 0 ? rc : 0;
}

const char *kith_client_follower_why(struct kith_client_follower *f, char *text, size_t size)
{
	if (text == NULL || size == 0)
		return "";
	if (!is_usable(f)) {
		snprintf(text, size,
			 "this process has not started the follower; start one after fork()");
		return text;
	}
	pthread_mutex_lock(&f->lock);
	snprintf(text, size, "%s", f->why);
	pthread_mutex_unlock(&f->lock);
	return text;
}
