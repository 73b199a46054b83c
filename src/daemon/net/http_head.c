/* SPDX-License-Identifier: ISC */
#include "daemon/net/http_head.h"
#include "codec/limits.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { HEADERS_MAX = 8 << 10 }; /* names and values, without cookies */

/* Queues an error and closes the connection after it. The texts must need no JSON escapes. */
static enum MHD_Result refuse(struct MHD_Connection *mhd, unsigned status, const char *code,
			      const char *message)
{
	enum MHD_Result result = MHD_NO;
	struct MHD_Response *r;
	char text[256];

	(void)snprintf(text, sizeof(text),
		       "{\"v\":1,\"ok\":false,\"error\":{\"code\":\"%s\",\"message\":\"%s\","
		       "\"hint\":\"\"}}",
		       code, message);
	r = MHD_create_response_from_buffer(strlen(text), text, MHD_RESPMEM_MUST_COPY);
	if (r == NULL)
		return MHD_NO;
	if (MHD_add_response_header(r, "Content-Type", KITH_HTTP_JSON) == MHD_YES &&
	    MHD_add_response_header(r, "Connection", "close") == MHD_YES)
		result = MHD_queue_response(mhd, status, r);
	MHD_destroy_response(r);
	return result;
}

enum MHD_Result kith_httpd_refuse_body(struct MHD_Connection *mhd)
{
	return refuse(mhd, 413, "too_big", "the body exceeds 64 KB: send less");
}

static const char *header(struct MHD_Connection *mhd, const char *name)
{
	return MHD_lookup_connection_value(mhd, MHD_HEADER_KIND, name);
}

/* A summary of the request headers. */
struct head {
	unsigned hosts, lengths, codings;
	bool has_blank_in_name;
	size_t size;
};

static enum MHD_Result count_header(void *cls, enum MHD_ValueKind, const char *name,
				    const char *value)
{
	struct head *head = cls;

	head->hosts += strcasecmp(name, "Host") == 0;
	head->lengths += strcasecmp(name, "Content-Length") == 0;
	head->codings += strcasecmp(name, "Transfer-Encoding") == 0;
	head->has_blank_in_name |= strpbrk(name, " \t") != NULL;
	if (strcasecmp(name, "Cookie") != 0)
		head->size += strlen(name) + strlen(value);
	return MHD_YES;
}

enum MHD_Result kith_httpd_check_head(struct MHD_Connection *mhd, const char *version)
{
	const char *length = header(mhd, "Content-Length");
	const char *coding = header(mhd, "Transfer-Encoding");
	struct head head = {0};

	(void)MHD_get_connection_values(mhd, MHD_HEADER_KIND, count_header, &head);
	if (head.size > HEADERS_MAX)
		return refuse(mhd, 431, "usage", "the headers exceed 8 KB: send fewer");
	if (head.has_blank_in_name)
		return refuse(mhd, 400, "usage", "a header name contains a blank: remove it");
	if (head.hosts > 1 || (head.hosts == 0 && strcmp(version, MHD_HTTP_VERSION_1_0) != 0))
		return refuse(mhd, 400, "usage", "Host is missing or repeated: send it once");
	if (head.lengths + head.codings > 1)
		return refuse(mhd, 400, "usage",
			      "the body length is ambiguous: send one Content-Length or "
			      "one Transfer-Encoding");
	if (coding != NULL && strcasecmp(coding, "chunked") != 0)
		return refuse(mhd, 400, "usage",
			      "this Transfer-Encoding is not supported: use chunked");
	if (length != NULL && strtoull(length, NULL, 10) > KITH_HTTP_BODY_MAX &&
	    header(mhd, "Expect") != NULL)
		return kith_httpd_refuse_body(mhd);
	return MHD_YES;
}

void kith_httpd_hide_arguments(const char *target)
{
	char *mark = MHD_VERSION < 0x00097400 ? strchr((char *)(uintptr_t)target, '?') : NULL;

	if (mark != NULL)
		mark[1] = '\0';
}

void kith_httpd_read_headers(struct MHD_Connection *mhd, struct kith_http_asked *asked)
{
	static const char bearer[] = "Bearer ";
	const char *authorization = header(mhd, "Authorization");

	if (authorization != NULL && strncasecmp(authorization, bearer, strlen(bearer)) == 0)
		asked->token = authorization + strlen(bearer);
	else
		asked->token = header(mhd, "X-Consul-Token");
	asked->host = header(mhd, "Host");
	asked->origin = header(mhd, "Origin");
	asked->fetch_site = header(mhd, "Sec-Fetch-Site");
	asked->fetch_mode = header(mhd, "Sec-Fetch-Mode");
	asked->user_agent = header(mhd, "User-Agent");
	asked->accept_language = header(mhd, "Accept-Language");
	asked->idempotency_key = header(mhd, "Idempotency-Key");
	asked->accept = header(mhd, "Accept");
	asked->consul_namespace = header(mhd, "X-Consul-Namespace");
	asked->consul_partition = header(mhd, "X-Consul-Partition");
}

void kith_httpd_write_headers(struct MHD_Response *r, const struct kith_http_call *c)
{
	/* libmicrohttpd 0.9.75 sends the last chunk even after a HEAD. This flag turns chunks off. */
	if (c->request.is_head && kith_http_is_stream(c))
		(void)MHD_set_response_options(r, MHD_RF_HTTP_VERSION_1_0_ONLY, MHD_RO_END);
	if (c->type != NULL)
		(void)MHD_add_response_header(r, "Content-Type", c->type);
	for (size_t at = 0; at < c->headers.len;) {
		const char *name = (const char *)c->headers.p + at,
			   *value = name + strlen(name) + 1;

		(void)MHD_add_response_header(r, name, value);
		at += strlen(name) + strlen(value) + 2;
	}
}
