/* SPDX-License-Identifier: ISC */
#include "host/saver.h"
#include "base/check.h"
#include "files/epoch.h"
#include "files/state.h"
#include "host/thread.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

struct job {
	bool waits;
	uint64_t token;
	uint32_t epoch;
	bool is_done; /* and not yet told */
	uint64_t done_token;
	enum kith_file_result result;
	char text[512];
};

struct kith_saver {
	pthread_t thread;
	pthread_mutex_t lock; /* guards all between here and `wake` */
	pthread_cond_t wake;
	struct job jobs[KITH_SAVE_COUNT];
	struct kith_kept_batch kept; /* owned; of the waiting job, as services */
	bool is_whole;               /* it replaces what is there */
	struct kith_kept_batch services;
	bool has_services, replaces_services; /* a whole set was ever given; `services` is one */
	struct kith_link tasks, finished_tasks;
	bool ends;

	struct kith_kept_batch stored; /* owned by the thread: all entries of the services file */
	bool is_stored;                /* the file holds exactly these */
	bool is_partial;               /* memory ran out, and `stored` lacks entries */
	bool has_kept_gap;             /* a write of `kept` failed, and no whole one has followed */

	char dir[KITH_PATH_MAX];
	struct kith_mid mid;

	int done_fd; /* an eventfd */
	kith_saved_f on_saved;
	void *ctx;
};

static enum kith_file_result write_kept(struct kith_saver *s, struct kith_kept_batch *b, bool whole,
					struct kith_report *r)
{
	char path[KITH_PATH_MAX + 16];
	enum kith_file_result result = KITH_FILE_OS;

	snprintf(path, sizeof path, "%s/%s", s->dir, KITH_STATE_KEPT);
	if (whole)
		result = kith_kept_write(path, KITH_KEPT_NODE, b, r);
	else if (!s->has_kept_gap)
		result = kith_kept_append(path, b, r);
	else
		kith_report_add(r, path, 0, "an earlier write failed; the whole file will be written again");
	s->has_kept_gap = result != KITH_FILE_OK;
	if (result == KITH_FILE_ABSENT)
		kith_report_add(r, path, 0, "the file was removed; kithd writes it again");
	kith_kept_batch_free(b);
	return result;
}

/* Takes a batch away from a job, which then has none. */
static struct kith_kept_batch take(struct kith_kept_batch *from)
{
	struct kith_kept_batch b = *from;

	*from = (struct kith_kept_batch){.bytes = NULL};
	return b;
}

/* Appends where it can. After any failure, the file may be torn or gone and is written whole. */
static enum kith_file_result write_services(struct kith_saver *s, struct kith_kept_batch *b, bool whole,
					    struct kith_report *r)
{
	char path[KITH_PATH_MAX + 16];
	enum kith_file_result result = KITH_FILE_OS;

	snprintf(path, sizeof path, "%s/%s", s->dir, KITH_STATE_SERVICES);
	if (whole) {
		kith_kept_batch_free(&s->stored);
		s->stored = take(b);
		s->is_partial = false;
	} else {
		if (s->is_stored)
			result = kith_kept_append(path, b, r);
		kith_report_clear(r);
		s->is_partial |= !kith_kept_join(&s->stored, b);
		kith_kept_batch_free(b);
	}
	if (result != KITH_FILE_OK && s->is_partial)
		kith_report_add(r, path, 0, "out of memory");
	else if (result != KITH_FILE_OK)
		result = kith_kept_write(path, KITH_KEPT_SERVICES, &s->stored, r);
	s->is_stored = result == KITH_FILE_OK;
	return result;
}

static void tell(struct job *j, uint64_t token, enum kith_file_result result,
		 const struct kith_report *r)
{
	j->is_done = true;
	j->done_token = token;
	j->result = result;
	snprintf(j->text, sizeof j->text, "%.*s", (int)strcspn(kith_report_text(r), "\n"),
		 kith_report_text(r));
}

/* Called with the lock held, which it gives up while it writes. */
static void run_job(struct kith_saver *s, enum kith_save what)
{
	struct job *j = &s->jobs[what];
	struct kith_report r = {0};
	enum kith_file_result result;
	uint64_t token = j->token;
	uint32_t epoch = j->epoch;
	struct kith_kept_batch b = {.bytes = NULL};
	bool whole = what == KITH_SAVE_SERVICES ? s->replaces_services : s->is_whole;

	j->waits = false;
	if (what != KITH_SAVE_EPOCH)
		b = take(what == KITH_SAVE_KEPT ? &s->kept : &s->services);
	pthread_mutex_unlock(&s->lock);
	if (what == KITH_SAVE_KEPT)
		result = write_kept(s, &b, whole, &r);
	else if (what == KITH_SAVE_SERVICES)
		result = write_services(s, &b, whole, &r);
	else
		result = kith_epoch_write(s->dir, &s->mid, epoch, &r);
	pthread_mutex_lock(&s->lock);
	/* A failure that was not told yet is not hidden by the success after it. */
	if (!j->is_done || j->result == KITH_FILE_OK)
		tell(j, token, result, &r);
	kith_report_clear(&r);
	(void)eventfd_write(s->done_fd, 1);
}

/* Returns NULL if the list is empty. */
static struct kith_saver_task *take_task(struct kith_link *list)
{
	struct kith_link *first = list->next;

	if (first == list)
		return NULL;
	kith_list_remove(first);
	return KITH_CONTAINER(first, struct kith_saver_task, link);
}

static void run_task(struct kith_saver *s, struct kith_saver_task *task)
{
	pthread_mutex_unlock(&s->lock);
	task->work(task->ctx);
	pthread_mutex_lock(&s->lock);
	kith_list_append(&s->finished_tasks, &task->link);
	(void)eventfd_write(s->done_fd, 1);
}

static void finish_tasks(struct kith_saver *s)
{
	struct kith_saver_task *task;
	struct kith_link finished;

	kith_list_init(&finished);
	pthread_mutex_lock(&s->lock);
	while ((task = take_task(&s->finished_tasks)) != NULL)
		kith_list_append(&finished, &task->link);
	pthread_mutex_unlock(&s->lock);
	while ((task = take_task(&finished)) != NULL)
		if (task->done != NULL)
			task->done(task->ctx);
}

/* Runs each waiting job and then one task, so that steady changes starve neither. The task is taken
 * first, because it must follow all jobs queued before it. Returns false if there was no work. */
static bool run_round(struct kith_saver *s)
{
	struct kith_saver_task *task = take_task(&s->tasks);
	bool has_worked = task != NULL;

	for (int what = 0; what < KITH_SAVE_COUNT; what++) {
		if (!s->jobs[what].waits)
			continue;
		run_job(s, (enum kith_save)what);
		has_worked = true;
	}
	if (task != NULL)
		run_task(s, task);
	return has_worked;
}

static void *run(void *ctx)
{
	struct kith_saver *s = ctx;

	pthread_mutex_lock(&s->lock);
	for (;;) {
		if (run_round(s))
			continue;
		if (s->ends)
			break;
		pthread_cond_wait(&s->wake, &s->lock);
	}
	pthread_mutex_unlock(&s->lock);
	return NULL;
}

int kith_saver_fd(const struct kith_saver *s)
{
	return s->done_fd;
}

void kith_saver_collect(struct kith_saver *s)
{
	eventfd_t count;

	(void)eventfd_read(s->done_fd, &count);
	for (int i = 0; i < KITH_SAVE_COUNT; i++) {
		struct job j;

		pthread_mutex_lock(&s->lock);
		j = s->jobs[i];
		s->jobs[i].is_done = false;
		pthread_mutex_unlock(&s->lock);
		if (j.is_done)
			s->on_saved(s->ctx, (enum kith_save)i, j.done_token, j.result, j.text);
	}
	finish_tasks(s);
}

struct kith_saver *kith_saver_new(const char *dir, const struct kith_mid *mid, kith_saved_f on_saved,
				  void *ctx)
{
	struct kith_saver *s = calloc(1, sizeof *s);

	if (s == NULL)
		return NULL;
	KITH_ASSERT(strlen(dir) < sizeof s->dir);
	memcpy(s->dir, dir, strlen(dir) + 1);
	s->mid = *mid;
	s->on_saved = on_saved;
	s->ctx = ctx;
	kith_list_init(&s->tasks);
	kith_list_init(&s->finished_tasks);
	pthread_mutex_init(&s->lock, NULL);
	pthread_cond_init(&s->wake, NULL);
	s->done_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (s->done_fd < 0 || kith_thread_start(&s->thread, run, s) != 0) {
		if (s->done_fd >= 0)
			close(s->done_fd);
		pthread_cond_destroy(&s->wake);
		pthread_mutex_destroy(&s->lock);
		free(s);
		return NULL;
	}
	return s;
}

void kith_saver_free(struct kith_saver **saver)
{
	struct kith_saver *s = *saver;

	if (s == NULL)
		return;
	pthread_mutex_lock(&s->lock);
	s->ends = true;
	pthread_cond_signal(&s->wake);
	pthread_mutex_unlock(&s->lock);
	pthread_join(s->thread, NULL);
	close(s->done_fd);
	pthread_cond_destroy(&s->wake);
	pthread_mutex_destroy(&s->lock);
	kith_kept_batch_free(&s->kept);
	kith_kept_batch_free(&s->services);
	kith_kept_batch_free(&s->stored);
	free(s);
	*saver = NULL;
}

void kith_saver_run(struct kith_saver *s, struct kith_saver_task *task)
{
	pthread_mutex_lock(&s->lock);
	kith_list_append(&s->tasks, &task->link);
	pthread_cond_signal(&s->wake);
	pthread_mutex_unlock(&s->lock);
}

void kith_saver_epoch(struct kith_saver *s, uint32_t epoch, uint64_t token)
{
	struct job *j = &s->jobs[KITH_SAVE_EPOCH];

	pthread_mutex_lock(&s->lock);
	j->waits = true;
	j->epoch = epoch;
	j->token = token;
	pthread_cond_signal(&s->wake);
	pthread_mutex_unlock(&s->lock);
}

void kith_saver_services(struct kith_saver *s, struct kith_kept_batch *b, uint64_t token)
{
	struct job *j = &s->jobs[KITH_SAVE_SERVICES];

	pthread_mutex_lock(&s->lock);
	kith_kept_batch_free(&s->services);
	s->services = take(b);
	s->has_services = s->replaces_services = true;
	j->waits = true;
	j->token = token;
	pthread_cond_signal(&s->wake);
	pthread_mutex_unlock(&s->lock);
}

bool kith_saver_add_services(struct kith_saver *s, struct kith_kept_batch *b, uint64_t token)
{
	struct job *j = &s->jobs[KITH_SAVE_SERVICES];
	bool is_added;

	pthread_mutex_lock(&s->lock);
	is_added = s->has_services && kith_kept_join(&s->services, b);
	if (is_added) {
		s->replaces_services &= j->waits;
		j->waits = true;
		j->token = token;
		pthread_cond_signal(&s->wake);
	}
	pthread_mutex_unlock(&s->lock);
	return is_added;
}

void kith_saver_kept(struct kith_saver *s, struct kith_kept_batch *b, bool whole, uint64_t token)
{
	struct job *j = &s->jobs[KITH_SAVE_KEPT];

	pthread_mutex_lock(&s->lock);
	if (whole || !j->waits) {
		kith_kept_batch_free(&s->kept);
		s->is_whole = whole;
	}
	j->token = token;
	if (kith_kept_join(&s->kept, b)) {
		j->waits = true;
		pthread_cond_signal(&s->wake);
	} else {
		kith_kept_batch_free(b);
		j->is_done = true;
		j->done_token = token;
		j->result = KITH_FILE_OS;
		snprintf(j->text, sizeof j->text, "out of memory");
		(void)eventfd_write(s->done_fd, 1);
	}
	pthread_mutex_unlock(&s->lock);
}
