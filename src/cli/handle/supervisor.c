/* SPDX-License-Identifier: ISC */
#include "cli/handle/supervisor.h"

#include "cli/handle/waiting.h"
#include "cli/host/keeper.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

struct kith_supervised {
	struct kith_supervised *next;
	pid_t pid;
	bool is_retired;
	bool is_added; /* by a reload */
	struct kith_handler handler;
};

static void become_worker(const struct kith_supervisor *s, const struct kith_handler *h)
{
	enum kith_exit got;

	setsid(); /* signals of the terminal reach only the supervisor */
	s->c->json = false;
	got = kith_worker_run(s->c, h, &s->options);
	if (got != KITH_EXIT_YES)
		kith_cli_report(s->c);
	_exit((int)got);
}

static enum kith_exit start(struct kith_supervisor *s, const struct kith_handler *h)
{
	struct kith_supervised *w = malloc(sizeof(*w));
	const pid_t pid = w != NULL ? kith_fork_bound() : -1;
	const int error = errno;

	if (pid < 0) {
		free(w);
		return kith_cli_fail_errno(s->c, error, NULL, "cannot start handler %s", h->name);
	}
	*w = (struct kith_supervised){.next = s->workers, .pid = pid, .handler = *h};
	w->is_added = s->is_reloading;
	s->workers = w;
	if (pid == 0)
		become_worker(s, h);
	return KITH_EXIT_YES;
}

enum kith_exit kith_supervisor_set(struct kith_supervisor *s, const struct kith_handlers *all)
{
	bool is_running[KITH_HANDLERS_MAX] = {false};
	enum kith_exit got = KITH_EXIT_YES;

	for (struct kith_supervised *w = s->workers; w != NULL; w = w->next) {
		unsigned i = 0;

		while (i < all->count && memcmp(&w->handler, &all->at[i], sizeof(w->handler)) != 0)
			i++;
		w->is_retired = w->is_retired || i == all->count;
		if (w->is_retired)
			kill(w->pid, SIGHUP);
		else
			is_running[i] = true;
	}
	for (unsigned i = 0; i < all->count && got == KITH_EXIT_YES; i++)
		if (!is_running[i])
			got = start(s, &all->at[i]);
	return got;
}

/* Unknown children occur when this is the first process of a container. */
static enum kith_exit on_exit_of(struct kith_supervisor *s, pid_t pid, int status)
{
	struct kith_supervised **at = &s->workers, *w;
	enum kith_exit got = KITH_EXIT_YES;

	while (*at != NULL && (*at)->pid != pid)
		at = &(*at)->next;
	w = *at;
	if (w == NULL)
		return got;
	*at = w->next;
	if (!w->is_retired && status == 0) /* a signal was sent to the worker itself */
		got = start(s, &w->handler);
	else if (!w->is_retired && w->is_added && WIFEXITED(status))
		fprintf(s->c->err, "kith: handler %s did not start; correct that, then reload\n",
			w->handler.name);
	else if (!w->is_retired)
		got = kith_cli_fail(s->c,
				    WIFEXITED(status) ? (enum kith_exit)WEXITSTATUS(status)
						      : KITH_EXIT_BUG,
				    "handler", NULL,
				    "the process of handler %s has ended; stopping all handlers",
				    w->handler.name);
	free(w);
	return got;
}

enum kith_exit kith_supervisor_wait(struct kith_supervisor *s)
{
	enum kith_exit got = KITH_EXIT_YES;

	while (got == KITH_EXIT_YES && !kith_got_stop && !kith_got_hangup) {
		int status;
		const pid_t pid = waitpid(-1, &status, WNOHANG);

		if (pid > 0)
			got = on_exit_of(s, pid, status);
		else
			kith_wait_input(-1, INT64_MAX);
	}
	kith_got_hangup = 0;
	return got;
}

void kith_supervisor_stop(struct kith_supervisor *s)
{
	for (const struct kith_supervised *w = s->workers; w != NULL; w = w->next)
		kill(w->pid, SIGTERM);
	while (s->workers != NULL) {
		struct kith_supervised *w = s->workers;

		waitpid(w->pid, NULL, 0);
		s->workers = w->next;
		free(w);
	}
}
