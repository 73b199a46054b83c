/* SPDX-License-Identifier: ISC */
#include "cli/rpc/crash.h"

#include <signal.h>

static bool is_clean(int status)
{
	return status == 0 || status == 128 + SIGHUP || status == 128 + SIGINT ||
	       status == 128 + SIGTERM;
}

void kith_crash_report(struct kith_caller *k, const char *id, int status)
{
	struct kith_ask q;

	if (is_clean(status))
		return;
	kith_ask_init(&q);
	kith_write_key_text(&q.w, "id", id);
	kith_write_key_u64(&q.w, "exit_status", (uint64_t)status);
	kith_write_end(&q.w);
	(void)kith_exchange_send(&k->x, "kith.deregister", &q.buf,
				 kith_now_ms() + k->cli->timeout_ms);
	kith_buf_fini(&q.buf);
}
