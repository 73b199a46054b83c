/* SPDX-License-Identifier: ISC */
#include "daemon/runtime/counters.h"

#include <dirent.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

static uint64_t cpu_us(void)
{
	struct rusage use;

	if (getrusage(RUSAGE_SELF, &use) != 0)
		return KITH_COUNTER_UNKNOWN;
	return (uint64_t)((use.ru_utime.tv_sec + use.ru_stime.tv_sec) * KITH_SECOND +
			  use.ru_utime.tv_usec + use.ru_stime.tv_usec);
}

static uint64_t max_fds(void)
{
	struct rlimit limit;

	return getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY
		       ? (uint64_t)limit.rlim_cur : KITH_COUNTER_UNKNOWN;
}

static uint64_t open_fds(void)
{
	DIR *dir = opendir("/proc/self/fd");
	uint64_t count = 0;

	if (dir == NULL)
		return KITH_COUNTER_UNKNOWN;
	while (readdir(dir) != NULL)
		count++;
	closedir(dir);
	return count - 3; /* ".", "..", and the directory's own */
}

/* The first two numbers of statm are pages. */
static void read_memory(struct kith_host_counters *c)
{
	const uint64_t page_bytes = (uint64_t)sysconf(_SC_PAGESIZE);
	FILE *file = fopen("/proc/self/statm", "re");
	unsigned long long all, resident;

	c->virtual_memory_bytes = c->resident_memory_bytes = KITH_COUNTER_UNKNOWN;
	if (file == NULL)
		return;
	if (fscanf(file, "%llu %llu", &all, &resident) == 2) {
		c->virtual_memory_bytes = all * page_bytes;
		c->resident_memory_bytes = resident * page_bytes;
	}
	fclose(file);
}

void kith_counters_look(struct kith_host_counters *c)
{
	c->cpu_us = cpu_us();
	c->max_fds = max_fds();
	c->open_fds = open_fds();
	read_memory(c);
}

bool kith_counters_row(const struct kith_host_counters *all, size_t *i, struct kith_rpc_counter *c)
{
	const struct kith_rpc_counter rows[] = {
#define X(name, help) {"host", #name, all->name, help, false},
#define NOW(name, help) {"host", #name, all->name, help, true},
		KITH_HOST_COUNTERS(X, NOW)
#undef X
#undef NOW
#define X(name, help) {"process", #name, all->name, help, false},
#define NOW(name, help) {"process", #name, all->name, help, true},
		KITH_PROCESS_COUNTERS(X, NOW)
#undef X
#undef NOW
	};

	for (size_t at = 0; at < sizeof rows / sizeof rows[0]; at++) {
		if (rows[at].value == KITH_COUNTER_UNKNOWN || (*i)-- > 0)
			continue;
		*c = rows[at];
		return true;
	}
	return false;
}
