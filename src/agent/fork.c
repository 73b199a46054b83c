/* SPDX-License-Identifier: ISC */
#include "agent/fork.h"
#include "base/mem.h"
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

static pthread_once_t once = PTHREAD_ONCE_INIT;
static bool is_installed;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int *fds;
static uint32_t count, room;

static void lock(void)
{
	pthread_mutex_lock(&mutex);
}

static void unlock(void)
{
	pthread_mutex_unlock(&mutex);
}

static void close_all(void)
{
	while (count > 0)
		close(fds[--count]);
	unlock();
}

static void install(void)
{
	is_installed = pthread_atfork(lock, unlock, close_all) == 0;
}

bool kith_fork_guard(int fd)
{
	bool has_room;

	pthread_once(&once, install);
	lock();
	has_room = is_installed &&
		   kith_mem_grow(&kith_alloc_libc, (void **)&fds, &room, count + 1, sizeof *fds);
	if (has_room)
		fds[count++] = fd;
	unlock();
	if (!has_room)
		errno = ENOMEM;
	return has_room;
}

void kith_fork_release(int fd)
{
	lock();
	for (uint32_t i = 0; i < count; i++)
		if (fds[i] == fd)
			fds[i] = fds[--count];
	if (count == 0) {
		free(fds);
		fds = NULL;
		room = 0;
	}
	unlock();
}
