/* SPDX-License-Identifier: ISC */
#include "front/http/http_request.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/text.h"
#include "codec/expr_scan.h"
#include "codec/limits.h"
#include "codec/tree.h"

#include <string.h>

/* --- decoding -------------------------------------------------------------------------------- */

/* A note is a program's output, which must not cost its report. */
enum part { PART_PATH, PART_ARG, PART_NOTE };

/* Decodes `len` characters to *at. False: a % without its two digits, or a zero byte outside a note. */
static bool decode(const char *p, size_t len, enum part part, uint8_t **at, struct kith_bytes *out)
{
	out->p = *at;
	for (size_t i = 0; i < len; i++) {
		uint8_t byte = (uint8_t)p[i];

		if (p[i] == '%') {
			const char digits[3] = {i + 1 < len ? p[i + 1] : '\0',
						i + 2 < len ? p[i + 2] : '\0'};

			if (kith_hex_read(digits, &byte, 1) != 0)
				return false;
			i += 2;
		} else if (p[i] == '+' && part != PART_PATH) {
			byte = ' ';
		}
		if (byte == 0 && part == PART_NOTE)
			byte = ' ';
		if (byte == 0)
			return false;
		*(*at)++ = byte;
	}
	out->len = (size_t)(*at - out->p);
	return true;
}

static uint32_t count(const char *p, size_t len, char what)
{
	uint32_t n = 0;

	for (size_t i = 0; i < len; i++)
		n += p[i] == what;
	return n;
}

static bool read_path(const char *p, size_t len, struct kith_bytes *segments, uint32_t n, uint8_t **at)
{
	for (uint32_t i = 0; i < n; i++) {
		const char *end;

		p++; /* the slash; `len` counts it */
		len--;
		end = memchr(p, '/', len);
		if (end == NULL)
			end = p + len;
		if (!decode(p, (size_t)(end - p), PART_PATH, at, &segments[i]))
			return false;
		if (i + 1 < n)
			*(*at)++ = '/'; /* for kith_http_path_join() */
		len -= (size_t)(end - p);
		p = end;
	}
	return true;
}

static bool read_args(const char *p, struct kith_http_arg *args, uint32_t *n, uint8_t **at)
{
	for (;; p++) {
		const size_t len = strcspn(p, "&"), name_len = strcspn(p, "=&");
		struct kith_http_arg *arg = &args[*n];

		if (len > 0) {
			if (!decode(p, name_len, PART_ARG, at, &arg->name) ||
			    !decode(p + name_len + (name_len < len), len - name_len - (name_len < len),
				    kith_bytes_are(arg->name, "note") ? PART_NOTE : PART_ARG, at,
				    &arg->value))
				return false;
			++*n;
		}
		p += len;
		if (*p == '\0')
			return true;
	}
}

/* Proxies write the whole address, and every server has to take it (RFC 9112, 3.2.2). */
static const char *origin_form(const char *target)
{
	return strncmp(target, "http://", 7) == 0 ? target + 7 + strcspn(target + 7, "/?") : target;
}

int kith_http_target_read(const char *asked, const struct kith_alloc *alloc, struct kith_http_request *r,
			  void **memory)
{
	const char *target = origin_form(asked);
	const size_t path_len = strcspn(target, "?"), len = strlen(target);
	const char *query = target + path_len + (path_len < len);
	const uint32_t segment_count = path_len > 1 ? count(target, path_len, '/') : 0;
	const uint32_t arg_room = count(query, strlen(query), '&') + 1;
	struct kith_bytes *segments;
	struct kith_http_arg *args;
	uint8_t *at;

	*memory = NULL;
	if (target[0] != '/' && target == asked) /* behind a host there may be no path */
		return KITH_EMALFORMED;
	if (segment_count > KITH_HTTP_SEGMENTS_MAX || arg_room > KITH_HTTP_ARGS_MAX)
		return KITH_ETOOBIG;
	args = kith_mem_bytes(alloc, arg_room * sizeof(*args) + segment_count * sizeof(*segments) + len);
	if (args == NULL)
		return KITH_ENOMEM;
	segments = (struct kith_bytes *)(void *)(args + arg_room);
	at = (uint8_t *)(segments + segment_count);
	r->segments = segments;
	r->segment_count = segment_count;
	r->args = args;
	r->arg_count = 0;
	if (!read_path(target, path_len, segments, segment_count, &at) ||
	    !read_args(query, args, &r->arg_count, &at)) {
		kith_mem_free(alloc, args);
		return KITH_EMALFORMED;
	}
	KITH_ASSERT(at <= (uint8_t *)(segments + segment_count) + len);
	*memory = args;
	return 0;
}

const struct kith_http_arg *kith_http_arg(const struct kith_http_call *c, const char *name)
{
	const char *known = c->route != NULL ? c->route->parameters : NULL;

	for (uint32_t i = 0; i < c->request.arg_count; i++)
		if (kith_bytes_are(c->request.args[i].name, name) &&
		    (known == NULL ||
		     kith_word_is_among((struct kith_word){.p = name, .len = strlen(name)}, known)))
			return &c->request.args[i];
	return NULL;
}

bool kith_http_is_same(const struct kith_http_request *a, const struct kith_http_request *b)
{
	if (a->segment_count != b->segment_count || a->arg_count != b->arg_count ||
	    !kith_bytes_equal(a->body, b->body))
		return false;
	for (uint32_t i = 0; i < a->segment_count; i++)
		if (!kith_bytes_equal(a->segments[i], b->segments[i]))
			return false;
	for (uint32_t i = 0; i < a->arg_count; i++)
		if (!kith_bytes_equal(a->args[i].name, b->args[i].name) ||
		    !kith_bytes_equal(a->args[i].value, b->args[i].value))
			return false;
	return true;
}

/* --- routes ---------------------------------------------------------------------------------- */

bool kith_http_path_fits(const struct kith_http_request *r, const char *pattern,
			 struct kith_bytes params[KITH_HTTP_PARAMS_MAX])
{
	uint32_t param_count = 0, i = 0;

	for (const char *p = pattern; *p != '\0' && p[1] != '\0'; i++) {
		const size_t len = strcspn(++p, "/");

		if (*p == '*')
			return true;
		if (i == r->segment_count)
			return false;
		if (*p == ':') {
			KITH_ASSERT(param_count < KITH_HTTP_PARAMS_MAX);
			params[param_count++] = r->segments[i];
		} else if (r->segments[i].len != len || memcmp(r->segments[i].p, p, len) != 0) {
			return false;
		}
		p += len;
	}
	return i == r->segment_count;
}

bool kith_http_path_join(struct kith_http_request *r)
{
	const uint32_t n = r->segment_count;

	if (n <= 2)
		return false;
	r->segments[n - 2].len += 1 + r->segments[n - 1].len;
	r->segment_count--;
	return true;
}
