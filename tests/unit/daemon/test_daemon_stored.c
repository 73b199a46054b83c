/* SPDX-License-Identifier: ISC */
#include "daemon/daemon.h"
#include "support/tmpdir.h"

#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { PATIENCE_MS = 60000 };

static uint8_t value;

static bool fill(struct kith_daemon *d, struct kith_kept_batch *batch)
{
	(void)d;
	return kith_kept_add(batch, (struct kith_bytes){&value, 1});
}

static bool restore(struct kith_daemon *d, struct kith_bytes entry)
{
	(void)d;
	value = entry.p[0];
	return true;
}

static void a_change_during_a_write_is_written_too(void **state)
{
	static const struct kith_stored_kind kind = {
		.name = "value", .first_line = "kith value 1\n", .fill = fill, .restore = restore};
	static const struct kith_mid mid;
	static struct kith_daemon d;
	static struct kith_stored file;
	struct kith_report report = {0};
	struct tmpdir dir;

	(void)state;
	tmpdir_make(&dir);
	assert_int_equal(kith_state_open(&d.state, dir.path, &report), KITH_FILE_OK);
	d.host.loop = ev_loop_new(0);
	d.runtime.saver = kith_saver_new(dir.path, &mid, NULL, NULL);
	assert_non_null(d.runtime.saver);
	/* The first write counts as unfinished until the loop collects its result. */
	value = 1;
	kith_stored_save(&d, &file, &kind);
	value = 2;
	kith_stored_save(&d, &file, &kind);
	while (file.is_writing) {
		struct pollfd done = {.fd = kith_saver_fd(d.runtime.saver), .events = POLLIN};

		assert_int_equal(poll(&done, 1, PATIENCE_MS), 1);
		kith_saver_collect(d.runtime.saver);
		ev_run(d.host.loop, 0);
	}
	value = 0;
	assert_int_equal(kith_stored_restore(&d, &kind, &report), KITH_FILE_OK);
	assert_int_equal(value, 2);
	kith_saver_free(&d.runtime.saver);
	ev_loop_destroy(d.host.loop);
	kith_state_close(&d.state);
	tmpdir_remove(&dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_change_during_a_write_is_written_too),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
