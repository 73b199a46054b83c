/* SPDX-License-Identifier: ISC */
/*
 * Requests over HTTP, as libmicrohttpd hands them over: a byte that says where from, then lines: method
 * and target, Host, Origin, the token; the rest is the body. Whatever they are, each is answered by the
 * end of its wait at the latest, and what says that it is JSON is.
 */
#include "base/check.h"
#include "base/mem.h"
#include "codec/json_read.h"
#include "codec/limits.h"
#include "support/http_world.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

enum { LINES = 4, LINE_MAX = 512 };

/* The next line, cut at a zero byte as the library does; what follows it stays in *buf. */
static void take_line(const uint8_t **buf, size_t *len, char out[LINE_MAX])
{
	const uint8_t *end = *len > 0 ? memchr(*buf, '\n', *len) : NULL;
	const size_t line = end != NULL ? (size_t)(end - *buf) : *len,
		     kept = line < LINE_MAX ? line : LINE_MAX - 1;

	if (kept > 0)
		memcpy(out, *buf, kept);
	out[kept] = '\0';
	*buf += line + (end != NULL);
	*len -= line + (end != NULL);
}

static void expect_json(const struct http_world *w)
{
	struct kith_writer writer;
	struct kith_buf out;
	char why[160];
	int rc;

	kith_buf_init(&out, &kith_alloc_libc, KITH_RPC_BODY_MAX);
	kith_write_init(&writer, &kith_form_msgpack, &out);
	rc = kith_json_read((struct kith_bytes){(const uint8_t *)w->text, strlen(w->text)}, &writer, why,
			    sizeof(why));
	KITH_ASSERT(rc == 0);
	kith_buf_fini(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	static struct http_world w;
	char lines[LINES][LINE_MAX], body[4096];

	if (len == 0)
		return 0;
	http_world_init(&w);
	w.from = (enum kith_http_from)(buf[0] % 3);
	buf++;
	len--;
	for (int i = 0; i < LINES; i++)
		take_line(&buf, &len, lines[i]);
	w.host = lines[1][0] != '\0' ? lines[1] : NULL;
	w.origin = lines[2][0] != '\0' ? lines[2] : NULL;
	w.token = lines[3][0] != '\0' ? lines[3] : NULL;
	if (len > 0 && len < sizeof(body)) {
		memcpy(body, buf, len);
		body[len] = '\0';
		w.body = body;
	}
	if (strchr(lines[0], ' ') == NULL)
		lines[0][0] = '\0';
	else if (http_ask(&w, lines[0]) != NULL)
		for (int i = 0; i < 3 && w.status == 0; i++)
			http_run(&w, 11 * 60 * KITH_SECOND);
	KITH_ASSERT(lines[0][0] == '\0' || w.status >= 200);
	if (strcmp(w.type, KITH_HTTP_JSON) == 0)
		expect_json(&w);
	http_world_fini(&w);
	return 0;
}
