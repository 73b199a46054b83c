/* SPDX-License-Identifier: ISC */
#include "front/http/http_refusal.h"

#include "base/text.h"
#include "front/http/http_native.h"

#include <string.h>

static const char *const methods[] = {
#define X(name) [KITH_HTTP_##name] = #name,
	KITH_HTTP_METHODS(X)
#undef X
};

enum kith_http_method kith_http_method_of(const char *text)
{
	int i = 0;

	if (strcmp(text, "HEAD") == 0)
		return KITH_HTTP_GET;
	while (i < KITH_HTTP_METHOD_COUNT && strcmp(text, methods[i]) != 0)
		i++;
	return (enum kith_http_method)i;
}

void kith_http_fail(struct kith_http_call *c, unsigned status, const char *code,
		    const char *message, const char *hint)
{
	if (c->request.segment_count > 0 && kith_bytes_are(c->request.segments[0], "kith"))
		kith_http_native_refuse(c, status, code, message, hint);
	else
		kith_http_say(c, status, message);
}

void kith_http_refuse_path(struct kith_http_call *c)
{
	const bool is_consuls_page =
		c->request.segment_count > 0 && kith_bytes_are(c->request.segments[0], "ui");

	kith_http_fail(c, 404, "unknown_call",
		       is_consuls_page ? "kith's status page is at /" : "unknown path",
		       "GET /kith/v1/openapi.json lists all routes");
}

void kith_http_refuse_method(struct kith_http_call *c, const char *method, unsigned allowed)
{
	char list[64], text[64];
	struct kith_text l, t;

	kith_text_init(&l, list, sizeof(list));
	kith_text_str(&l, "OPTIONS");
	for (int i = 0; i < KITH_HTTP_METHOD_COUNT; i++)
		if ((allowed & 1u << i) != 0) {
			kith_text_str(&l, ",");
			kith_text_str(&l, methods[i]);
		}
	kith_text_init(&t, text, sizeof(text));
	kith_text_str(&t, "method ");
	kith_text_mem(&t, method, strnlen(method, 16));
	kith_text_str(&t, " not allowed");
	if (strcmp(method, "OPTIONS") == 0)
		kith_http_answer(c, 200, NULL);
	else
		kith_http_fail(c, 405, "usage", text, list);
	kith_http_header(c, "Allow", list);
}
