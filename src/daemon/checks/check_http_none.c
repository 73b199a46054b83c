/* SPDX-License-Identifier: ISC */
/* In place of check_http.c, when kithd is built without libcurl. */
#include "daemon/checks/checker.h"

static void start(struct kith_job *job)
{
	kith_job_say(job, "this kithd was built without HTTP checks, which gRPC and TLS need too", "");
	kith_job_done(job, KITH_SERVICE_CRITICAL);
}

void kith_check_http_ended(struct kith_checker *, pid_t)
{
}

void kith_check_http_free(struct kith_checker *)
{
}

uint64_t kith_check_http_starts(const struct kith_checker *)
{
	return 0;
}

const struct kith_check_way kith_check_way_http = {.start = start, .late = ""};
