/* SPDX-License-Identifier: ISC */
#include "files/authority.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "support/tmpdir.h"
#include <string.h>
#include <unistd.h>

static struct tmpdir dir;
static struct kith_report report;

static int setup(void **state)
{
	(void)state;
	tmpdir_make(&dir);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	kith_report_clear(&report);
	tmpdir_remove(&dir);
	return 0;
}

static void write_then_read(void **state)
{
	struct kith_authority_file f = {
		.cluster = "prod", .cluster_key_count = 1, .seeds = {"a.example"}, .seed_count = 1};
	struct kith_authority_file back;

	(void)state;
	memset(f.seed, 9, sizeof f.seed);
	memset(f.cluster_keys[0], 8, KITH_KEY_LEN);
	/* Another vouches for it. */
	f.anchor_count = 1;
	memset(f.anchors[0], 7, KITH_KEY_LEN);
	f.vouching_count = 2;
	f.vouchings[0].len = 200;
	memset(f.vouchings[0].bytes, 6, 200);
	f.vouchings[1].len = 48;
	memset(f.vouchings[1].bytes, 5, 48);
	assert_int_equal(kith_authority_write(tmpdir_file(&dir, "prod.authority"), KITH_FILE_NEW, &f,
					      &report), KITH_FILE_OK);
	assert_int_equal(kith_authority_read(dir.file, &back, &report), KITH_FILE_OK);
	kith_former_keys_add(&f.former, f.cluster_keys[0]); /* as reading does */
	assert_memory_equal(&f, &back, sizeof f);
	assert_memory_equal(tmpdir_read(&dir, "prod.authority"),
			    "# SECRET: anyone who has this file can admit members to prod.", 61);
	/* An authority lost by a slip would be a new cluster. */
	assert_int_equal(kith_authority_write(tmpdir_file(&dir, "prod.authority"), KITH_FILE_NEW, &f,
					      &report), KITH_FILE_EXISTS);
	/* It stays where it is, say on another disk, if a link leads there. */
	assert_int_equal(symlink("prod.authority", tmpdir_file(&dir, "link")), 0);
	f.seed_count = 0;
	assert_int_equal(kith_authority_write(dir.file, 0, &f, &report), KITH_FILE_OK);
	assert_int_equal(kith_authority_read(tmpdir_file(&dir, "prod.authority"), &back, &report),
			 KITH_FILE_OK);
	assert_int_equal(back.seed_count, 0);
	kith_authority_wipe(&back);
	assert_int_equal(back.seed[0], 0);
}

static void other_files_are_no_authority(void **state)
{
	struct kith_authority_file f;

	(void)state;
	tmpdir_write(&dir, "f", "version = 1\nname = web-1\n");
	assert_int_equal(kith_authority_read(dir.file, &f, &report), KITH_FILE_BAD);
	assert_non_null(strstr(kith_report_text(&report), "/f:2: unknown key 'name'\n"));
	assert_non_null(strstr(kith_report_text(&report),
			       "/f: missing line 'authority-seed = ...'\n"));
	assert_int_equal(kith_authority_read(tmpdir_file(&dir, "none"), &f, &report),
			 KITH_FILE_ABSENT);
}

static void a_sealed_seed_is_not_written(void **state)
{
	struct kith_authority_file f = {.cluster = "prod", .is_sealed = true}, back;

	(void)state;
	memset(f.seed, 9, sizeof f.seed);
	memset(f.sealed, 7, sizeof f.sealed);
	memset(f.public_key, 6, sizeof f.public_key);
	assert_int_equal(kith_authority_write(tmpdir_file(&dir, "prod.authority"), KITH_FILE_NEW, &f,
					      &report), KITH_FILE_OK);
	assert_int_equal(kith_authority_read(dir.file, &back, &report), KITH_FILE_OK);
	memset(f.seed, 0, sizeof f.seed);
	assert_memory_equal(&f, &back, sizeof f);
	tmpdir_write(&dir, "f", "version = 1\ncluster = prod\nsealed-seed = AAAA\n");
	assert_int_equal(kith_authority_read(dir.file, &back, &report), KITH_FILE_BAD);
	assert_non_null(strstr(kith_report_text(&report), "sealed-seed: incomplete"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(write_then_read, setup, teardown),
		cmocka_unit_test_setup_teardown(a_sealed_seed_is_not_written, setup, teardown),
		cmocka_unit_test_setup_teardown(other_files_are_no_authority, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
