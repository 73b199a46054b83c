/* SPDX-License-Identifier: ISC */
#include "base/rng.h"
#include "base/url.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

enum { TEXT_SIZE = 1024 };

static const char *cleaned(const char *text)
{
	static char out[TEXT_SIZE];
	struct kith_text t;

	kith_text_init(&t, out, sizeof(out));
	kith_url_add_without_secrets(&t, text);
	return out;
}

static void urls_lose_their_secrets(void **state)
{
	static const char *const rows[][2] = {
		{"http://u:p@h:80/a?token=s:", "http://h:80/a:"},
		{"https://token@h?s", "https://h"},
		{"http://u:p@[::1]:80/?s#s and more", "http://[::1]:80/ and more"},
		{"Get \"http://u:p@h/?k=s\": refused", "Get \"http://h/\": refused"},
		{"(url='http://h/?k=it's')", "(url='http://h/')"},
		{"{\"url\":\"http://h/?k=s\",\"ok\":false}",
		 "{\"url\":\"http://h/\",\"ok\":false}"},
		{"\"http:\\/\\/u:p@h\\/a?k=s\"", "\"http:\\/\\/h\\/a\""},
		{"redis://:p@a,redis://:p@b", "redis://b"},
		{"http://a/,http://u:p@b/", "http://a/,http://b/"},
		{"http://h/?mail=a@b", "http://h/"},
		{"http://u:p@h/?mail=a@b", "http://h/"},
		{"postgres://u:p/q?r#s@h/db?password=s", "postgres://h/db"},
		{"postgres://me@corp:p@s/s@h/db", "postgres://h/db"},
		/* Python's requests and wget print only a part of the URL. */
		{"exceeded with url: /up?key=s (Caused", "exceeded with url: /up (Caused"},
		{"up?key=s: Read-only file system", "up: Read-only file system"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++)
		assert_string_equal(cleaned(rows[i][0]), rows[i][1]);
}

static void other_text_stays(void **state)
{
	static const char *const rows[] = {
		"",
		"is the server running? ask root@db-1: it knows",
		"user 'app'@'localhost' failed: WHERE id=? AND a=?b",
		"http://h/a is down, ask ops@h: why?",
		"https://h:443/@scope/pkg#top http://[::1]/@a",
		"tcp://h:http ://",
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++)
		assert_string_equal(cleaned(rows[i]), rows[i]);
}

static void add_random(struct kith_text *t, struct kith_rng *rng, const char *alphabet)
{
	for (uint32_t left = kith_rng_below(rng, 8); left > 0; left--)
		kith_text_mem(t, alphabet + kith_rng_below(rng, (uint32_t)strlen(alphabet)), 1);
}

/* Only the secrets have an S. They use every character that RFC 3986 allows them. */
static void no_secret_survives_in_any_text(void **state)
{
	static const char prose[] = "ab1 \t\"'(),.:;=?@[]{}/\\",
			  user[] = "S1%-._~!$&'()*+,;=:", query[] = "S1%-._~!$&'()*+,;=:@/?";
	char text[TEXT_SIZE];
	struct kith_rng rng;
	struct kith_text t;

	(void)state;
	kith_rng_init(&rng, (const uint8_t[16]){1});
	for (int i = 0; i < 100000; i++) {
		kith_text_init(&t, text, sizeof(text));
		for (int url = 0; url < 2; url++) {
			add_random(&t, &rng, prose);
			kith_text_str(&t, " http://");
			add_random(&t, &rng, user);
			kith_text_str(&t, "@host/");
			add_random(&t, &rng, "ab/.");
			kith_text_str(&t, "?");
			add_random(&t, &rng, query);
			add_random(&t, &rng, prose);
		}
		if (strchr(cleaned(text), 'S') != NULL ||
		    strstr(cleaned(text), "http://host/") == NULL)
			fail_msg("%s became %s", text, cleaned(text));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(urls_lose_their_secrets),
		cmocka_unit_test(other_text_stays),
		cmocka_unit_test(no_secret_survives_in_any_text),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
