/* SPDX-License-Identifier: ISC */
#include "proxy/work.h"
#include "host/thread.h"
#include "program/say.h"

#include <ev.h>
#include <stdlib.h>

struct work {
	ev_async done;
	pthread_t thread;
	void (*run)(void *ctx);
	void (*on_done)(void *ctx);
	void *ctx;
};

static void *run_thread(void *arg)
{
	struct work *w = arg;

	w->run(w->ctx);
	ev_async_send(EV_DEFAULT_UC, &w->done);
	return NULL;
}

static void on_signal(struct ev_loop *loop, ev_async *done, int)
{
	struct work *w = done->data;

	pthread_join(w->thread, NULL);
	ev_async_stop(loop, done);
	if (w->on_done != NULL)
		w->on_done(w->ctx);
	free(w);
}

void kith_work(void (*run)(void *ctx), void (*on_done)(void *ctx), void *ctx)
{
	struct work *w = kith_new_or_exit(sizeof(*w));

	*w = (struct work){.run = run, .on_done = on_done, .ctx = ctx};
	ev_async_init(&w->done, on_signal);
	w->done.data = w;
	ev_async_start(EV_DEFAULT_UC, &w->done);
	if (kith_thread_start(&w->thread, run_thread, w) != 0)
		kith_exit_without_memory();
}
