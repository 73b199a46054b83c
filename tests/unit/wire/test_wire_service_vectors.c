/* SPDX-License-Identifier: ISC */
/* The golden bytes of services are read, and written again. */
#include "wire/service.h"

#include "base/text.h"
#include "support/vectors.h"
#include "wire/record.h"
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static void say(struct kith_text *t, const char *word, struct kith_bytes value)
{
	kith_text_str(t, word);
	kith_text_mem(t, (const char *)value.p, value.len);
}

static void say_number(struct kith_text *t, const char *word, uint64_t v)
{
	kith_text_str(t, word);
	kith_text_u64(t, v);
}

static void say_hex(struct kith_text *t, const char *word, const uint8_t *p, size_t len)
{
	kith_text_str(t, word);
	kith_text_hex(t, p, len);
}

static void say_texts(struct kith_text *t, const char *word, struct kith_bytes texts)
{
	struct kith_bytes text;
	size_t at = 0;

	while (kith_texts_next(texts, &at, &text) == 1) {
		say(t, word, text);
		kith_text_str(t, "\n");
	}
}

static void say_maps(struct kith_text *t, const struct kith_service_body *s)
{
	struct kith_bytes key, value;
	size_t at = 0;
	uint16_t port;

	while (kith_ports_next(s->ports, &at, &key, &port) == 1) {
		say(t, "port ", key);
		say_number(t, "=", port);
		kith_text_str(t, "\n");
	}
	say_texts(t, "tag ", s->tags);
	at = 0;
	while (kith_tags_next(s->meta, &at, &key, &value) == 1) {
		say(t, "meta ", key);
		say(t, "=", value);
		kith_text_str(t, "\n");
	}
}

static void say_service(struct kith_text *t, const struct kith_service_body *s)
{
	say_hex(t, "service key=", s->key, sizeof(s->key));
	say_number(t, " flags=", s->flags);
	kith_text_str(t, "\n");
	if (s->flags & KITH_SERVICE_PART) {
		say_number(t, "part index=", s->index);
		say_hex(t, " piece=", s->piece.p, s->piece.len);
		kith_text_str(t, "\n");
	}
	if (s->flags & (KITH_SERVICE_PART | KITH_SERVICE_DELETED))
		return;
	say_number(t, "is health=", s->health);
	say_number(t, " since=", s->since);
	say_number(t, " port=", s->port);
	say_number(t, " weight=", s->weight);
	say(t, " name=", s->name);
	say(t, " id=", s->id);
	say(t, " note=", s->note);
	kith_text_str(t, "\n");
	say_texts(t, "addr ", s->addrs);
	say_maps(t, s);
	if (s->flags & KITH_SERVICE_CUT) {
		say_number(t, "parts=", s->parts);
		say_hex(t, " digest=", s->digest, sizeof(s->digest));
		kith_text_str(t, "\n");
	}
}

static void check_vector(const struct vector *v)
{
	uint8_t bytes[VECTOR_BYTES_MAX], again[VECTOR_BYTES_MAX];
	size_t n, len = vector_hex(v, bytes), again_len = sizeof(again);
	struct kith_service_body s;
	struct kith_text t;
	const char *value;
	char text[2048];

	assert_int_equal(kith_service_body_read((struct kith_bytes){bytes, len}, &s), 0);
	kith_text_init(&t, text, sizeof(text));
	say_service(&t, &s);
	vector_means(v, text);
	assert_int_equal(kith_service_body_write(&s, again, &again_len), 0);
	assert_int_equal(again_len, len);
	assert_memory_equal(again, bytes, len);
	for (n = 0; (value = vector_value(v, "also", n)) != NULL; n++) {
		len = vector_bytes(v, value, bytes);
		assert_int_equal(kith_service_body_read((struct kith_bytes){bytes, len}, &s), 0);
		kith_text_init(&t, text, sizeof(text));
		say_service(&t, &s);
		vector_means(v, text);
	}
	for (n = 0; (value = vector_value(v, "refused", n)) != NULL; n++) {
		len = vector_bytes(v, value, bytes);
		assert_int_equal(kith_service_body_read((struct kith_bytes){bytes, len}, &s),
				 KITH_EMALFORMED);
	}
}

static void golden_bytes_stay(void **state)
{
	(void)state;
	assert_int_equal(vectors_each("services.txt", check_vector), 5);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(golden_bytes_stay),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
