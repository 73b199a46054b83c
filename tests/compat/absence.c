/* SPDX-License-Identifier: ISC */
/* The bytes of node.absence, as 1.7.0 writes them, of a host's drain and of network.metered. Never
 * edit them. */
#include "files/idfile.h"
#include "wire/record.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static const struct {
	enum kith_absence_mode mode;
	uint8_t profile; /* with the timing profile wan */
	const char *line;
} forms[] = {
	{KITH_ABSENCE_MODE_AUTO, 0x02, "\n# absence = auto\n"},
	{KITH_ABSENCE_MODE_FAILURE, 0x12, "\n# absence = failure\n"},
	{KITH_ABSENCE_MODE_SLEEP, 0x22, "\n# absence = sleep\n"},
};
enum { FORMS = sizeof(forms) / sizeof(*forms), PROFILE_AT = 41 };

static void the_member_record(void **state)
{
	uint8_t wanted[45] = {[34] = KITH_MEMBER_ALIVE}, bytes[KITH_RECORD_MAX];
	struct kith_member_body body = {.state = KITH_MEMBER_ALIVE, .profile = 2}, read;

	(void)state;
	for (size_t i = 0; i < FORMS; i++) {
		size_t len = sizeof(bytes);

		wanted[PROFILE_AT] = forms[i].profile;
		kith_member_body_set_absence(&body, forms[i].mode);
		assert_int_equal(kith_member_body_write(&body, bytes, &len), 0);
		assert_int_equal(len, sizeof(wanted));
		assert_memory_equal(bytes, wanted, len);
		wanted[PROFILE_AT] |= 0xc0; /* a later release may use these bits */
		assert_int_equal(kith_member_body_read((struct kith_bytes){wanted, len}, &read), 0);
		assert_int_equal(kith_member_body_absence(&read), forms[i].mode);
	}
	read.profile = 0x32; /* and the fourth value */
	assert_int_equal(kith_member_body_absence(&read), KITH_ABSENCE_MODE_AUTO);
}

static void the_drain(void **state)
{
	const uint8_t wanted[45] = {[34] = KITH_MEMBER_ALIVE, [PROFILE_AT] = 0x52};
	struct kith_member_body body = {.state = KITH_MEMBER_ALIVE,
					.profile = 2 | KITH_MEMBER_DRAINED};
	uint8_t bytes[KITH_RECORD_MAX];
	size_t len = sizeof(bytes);

	(void)state;
	kith_member_body_set_absence(&body, KITH_ABSENCE_MODE_FAILURE);
	assert_int_equal(kith_member_body_write(&body, bytes, &len), 0);
	assert_int_equal(len, sizeof(wanted));
	assert_memory_equal(bytes, wanted, len);
}

static size_t write_and_read(const struct kith_member_body *body, uint8_t bytes[KITH_RECORD_MAX],
			     struct kith_member_body *read)
{
	size_t len = KITH_RECORD_MAX;

	assert_int_equal(kith_member_body_write(body, bytes, &len), 0);
	assert_int_equal(kith_member_body_read((struct kith_bytes){bytes, len}, read), 0);
	return len;
}

/* They follow an empty list of hubs. */
static void the_end_and_the_reason_of_a_drain(void **)
{
	static const char tail[] = "\0\0\0\0\0\0\0\0\0\0\0\x04\x03\x02\x01\x04"
				   "disk";
	enum { TAIL_AT = 45 + 8 + 16 + 16, TAIL_LEN = sizeof(tail) - 1 };
	struct kith_member_body read, body = {.state = KITH_MEMBER_ALIVE,
					      .profile = KITH_MEMBER_DRAINED,
					      .claim = {.has_issuer = true, .has_digest = true},
					      .drained_until_s = 0x01020304,
					      .drain_reason = {(const uint8_t *)"disk", 4}};
	uint8_t bytes[KITH_RECORD_MAX];

	assert_int_equal(write_and_read(&body, bytes, &read), TAIL_AT + TAIL_LEN);
	assert_memory_equal(bytes + TAIL_AT, tail, TAIL_LEN);
	assert_int_equal(read.drained_until_s, 0x01020304);
	assert_int_equal(read.drain_reason.len, 4);
	body.drain_reason.p = (const uint8_t *)"di\nk";
	write_and_read(&body, bytes, &read);
	assert_int_equal(read.drained_until_s, 0x01020304);
	assert_int_equal(read.drain_reason.len, 0);
}

static void a_drain_never_makes_a_record_too_large(void **)
{
	static const uint8_t hubs[300];
	uint8_t bytes[KITH_RECORD_MAX], tags[KITH_TAGS_MAX] = {0x81, 0xA0, 0xDA};
	struct kith_member_body read, body = {.state = KITH_MEMBER_ALIVE,
					      .profile = KITH_MEMBER_DRAINED,
					      .addr_count = KITH_ADDRS_MAX,
					      .claim = {.has_issuer = true, .has_digest = true},
					      .hubs = {hubs, sizeof(hubs)},
					      .drained_until_s = 1,
					      .drain_reason = {(const uint8_t *)"disk", 4}};

	for (int i = 0; i < KITH_ADDRS_MAX; i++)
		body.addrs[i] = (struct kith_addr){.family = 6, .port = 1};
	memset(tags + 5, 'x', sizeof(tags) - 5);
	for (size_t len = 5; len <= KITH_TAGS_MAX; len++) {
		tags[3] = (uint8_t)((len - 5) >> 8);
		tags[4] = (uint8_t)(len - 5);
		body.tags = (struct kith_bytes){tags, len};
		assert_in_range(write_and_read(&body, bytes, &read), 1, KITH_MEMBER_BODY_MAX);
		assert_int_equal(read.drained_until_s, len <= KITH_TAGS_MAX - 7);
	}
}

static void the_metered_mark(void **state)
{
	static struct kith_idfile ticket = {.cluster = "vectors",
					    .authority_count = 1,
					    .cluster_key_count = 1,
					    .has_ticket = true};
	static struct kith_idfile read;
	static const char *const lines[] = {NULL, "\n# metered = no\n", "\n# metered = yes\n"};
	const uint8_t wanted[45] = {[34] = KITH_MEMBER_ALIVE, [PROFILE_AT] = 0x0a};
	const struct kith_member_body body = {.state = KITH_MEMBER_ALIVE,
					      .profile = 2 | KITH_MEMBER_METERED};
	uint8_t bytes[KITH_RECORD_MAX];
	char text[KITH_IDFILE_TEXT_MAX];
	struct kith_report r = {0};
	size_t len = sizeof(bytes);

	(void)state;
	assert_int_equal(kith_member_body_write(&body, bytes, &len), 0);
	assert_int_equal(len, sizeof(wanted));
	assert_memory_equal(bytes, wanted, len);
	for (enum kith_metered_choice c = KITH_METERED_UNSET; c <= KITH_METERED_YES; c++) {
		ticket.defaults.metered = c;
		len = kith_idfile_print(&ticket, text);
		assert_true(lines[c] != NULL ? strstr(text, lines[c]) != NULL
					     : strstr(text, "metered") == NULL);
		assert_int_equal(kith_idfile_parse("-", text, len, &read, &r), KITH_FILE_OK);
		assert_int_equal(read.defaults.metered, c);
	}
}

static void the_files(void **state)
{
	static struct kith_idfile ticket = {.cluster = "vectors",
					    .authority_count = 1,
					    .cluster_key_count = 1,
					    .has_ticket = true};
	static struct kith_idfile read;
	char text[KITH_IDFILE_TEXT_MAX];
	struct kith_report r = {0};
	size_t len = kith_idfile_print(&ticket, text);

	(void)state;
	assert_null(strstr(text, "absence"));
	assert_int_equal(kith_idfile_parse("-", text, len, &read, &r), KITH_FILE_OK);
	assert_false(read.defaults.absence.is_given);
	for (size_t i = 0; i < FORMS; i++) {
		ticket.defaults.absence = (struct kith_absence_choice){true, forms[i].mode};
		len = kith_idfile_print(&ticket, text);
		assert_non_null(strstr(text, forms[i].line));
		assert_int_equal(kith_idfile_parse("-", text, len, &read, &r), KITH_FILE_OK);
		assert_true(kith_absence_choice_eq(read.defaults.absence, ticket.defaults.absence));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_member_record),
		cmocka_unit_test(the_drain),
		cmocka_unit_test(the_end_and_the_reason_of_a_drain),
		cmocka_unit_test(a_drain_never_makes_a_record_too_large),
		cmocka_unit_test(the_metered_mark),
		cmocka_unit_test(the_files),
	};

	return cmocka_run_group_tests_name("compat/absence", tests, NULL, NULL);
}
