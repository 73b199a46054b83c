/* SPDX-License-Identifier: ISC */
/*
 * Restores the state files `names` and `admitted`. The input is the whole file, and then entries
 * with a valid checksum, each after a length byte. Whatever it says, every member stays listed, and
 * a member called "db" holds that name.
 */
#include <config.h>

#include "base/check.h"
#include "base/mem.h"
#include "daemon/daemon.h"
#include "host/clock.h"
#include "support/rpc_world.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

enum { NAMESAKES = 3 };

/* Only the file's writer and the log read the clocks. The real ones would link the core
 * beside the fake node. */
kith_us kith_clock_now(void)
{
	abort();
}

int64_t kith_clock_unix_ms(void)
{
	return 0;
}

static void restore(const char *name, const char *head, const void *bytes, size_t len)
{
	static struct kith_daemon d;
	const char *tmp = getenv("TMPDIR");
	const int null = open("/dev/null", O_WRONLY);
	const struct kith_member *holder;
	char path[KITH_PATH_MAX];
	struct rpc_world w;
	FILE *file;

	snprintf(d.state.path, sizeof(d.state.path), "%s/kith-fuzz.XXXXXX",
		 tmp != NULL ? tmp : "/tmp");
	KITH_ASSERT(mkdtemp(d.state.path) != NULL);
	kith_state_path(&d.state, name, path);
	file = fdopen(open(path, O_WRONLY | O_CREAT, 0600), "w");
	KITH_ASSERT(file != NULL && fputs(head, file) >= 0);
	KITH_ASSERT((len == 0 || fwrite(bytes, len, 1, file) == 1) && fclose(file) == 0);

	rpc_world_init_small(&w, NULL, NULL, 1 + NAMESAKES);
	for (int i = 0; i < NAMESAKES; i++)
		fake_node_add(w.node, "db", KITH_STATUS_ALIVE, w.t.now);
	kith_directory_init(&d.directory, w.node, &kith_alloc_libc, w.t.unix_ms);
	d.host.log = kith_log_new(null, KITH_LOG_INFO, KITH_LOG_TEXT);
	KITH_ASSERT(d.host.log != NULL);

	KITH_ASSERT(kith_name_file_restore(&d, &(struct kith_report){0}) == KITH_FILE_OK);
	holder = kith_directory_member(&d.directory, kith_bytes_of("db"));
	KITH_ASSERT(d.directory.member_count == 1 + NAMESAKES && holder != NULL);
	for (uint32_t i = 0; i < d.directory.member_count; i++) {
		const struct kith_member *m = kith_directory_by_id(&d.directory, i);

		KITH_ASSERT(m->self || kith_directory_place(holder) <= kith_directory_place(m));
	}

	kith_log_free(&d.host.log);
	kith_directory_fini(&d.directory);
	rpc_world_fini(&w);
	KITH_ASSERT(close(null) == 0 && unlink(path) == 0 && rmdir(d.state.path) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	struct kith_kept_batch batch = {0};

	restore(KITH_STATE_NAMES, "", buf, len);
	for (size_t at = 0; at < len && buf[at] < len - at; at += 1U + buf[at]) {
		const struct kith_bytes entry = {buf + at + 1, buf[at]};

		KITH_ASSERT(entry.len == 0 || kith_kept_add(&batch, entry));
	}
	restore(KITH_STATE_ADMITTED, "kith-admitted 1\n", batch.bytes, batch.len);
	restore(KITH_STATE_NAMES, "kith-names 1\n", batch.bytes, batch.len);
	kith_kept_batch_free(&batch);
	return 0;
}
