/* SPDX-License-Identifier: ISC */
#include "registry/check.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#define METER "  % Total    % Received\n    Dload  Upload\n\r  0     0 --:--:--     0"

static void a_note_names_the_failure(void **state)
{
	static const char *const rows[][2] = {
		{"port 80 after 13 ms: refused", "port 80: refused"},
		{"timed out after 2001 milliseconds with 0 bytes", "timed out with 0 bytes"},
		{"gave up after 3 tries", "gave up after 3 tries"},
		{METER "curl: (6) no such host\n", "curl: (6) no such host"},
		{METER "\n\r100\nno database\n", "no database"},
		{METER, ""},
		{"{\n  \"db\": \"down\",\r\n  \"ok\": false\n}\n",
		 "{\"db\": \"down\",\"ok\": false}"},
		{"\n\033[1;31mFAIL\033(B\033[m\tdisk\nmore", "FAIL disk"},
		{"cut\033[", "cut"},
		/* A response's body must stay private. */
		{"HTTP/1.1 500 {\nsecret", "HTTP/1.1 500 {"},
		{"HTTP/1.1 500\033[\nsecret", "HTTP/1.1 500"},
	};
	char note[KITH_SERVICE_NOTE_MAX + 1];

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		kith_check_note(note, rows[i][0]);
		assert_string_equal(note, rows[i][1]);
	}
}

#define TEN "0123456789"
#define LONG TEN TEN TEN TEN TEN TEN TEN TEN TEN

static void a_note_loses_the_secrets_of_urls(void **state)
{
	static const char *const rows[][2] = {
		{"--12:00:00--  http://u:*password*@h/up?token=s\nmore",
		 "--12:00:00--  http://h/up"},
		{"http://u:p" LONG "@h/?" LONG " is down", "http://h/ is down"},
		{"http:\033[1m//u:p\033[m@h/?\033[1ms", "http://h/"},
		{"{\n \"url\": \"http://u:p@h/?s\"\n}", "{\"url\": \"http://h/\"}"},
	};
	char note[KITH_SERVICE_NOTE_MAX + 1];

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		kith_check_note(note, rows[i][0]);
		assert_string_equal(note, rows[i][1]);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(a_note_names_the_failure),
					   cmocka_unit_test(a_note_loses_the_secrets_of_urls)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
