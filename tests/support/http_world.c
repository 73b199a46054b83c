/* SPDX-License-Identifier: ISC */
#include "support/http_world.h"
#include "base/check.h"
#include "base/mem.h"
#include "front/consul/consul.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void http_world_init(struct http_world *w)
{
	struct kith_http_host host;
	int rc;

	memset(w, 0, sizeof(*w));
	rpc_world_init_small(&w->rpc, NULL, NULL, 1024);
	host = (struct kith_http_host){
		.node = w->rpc.node,
		.directory = &w->rpc.directory,
		.offers = w->rpc.offers,
		.app = &w->rpc.app,
		.cluster = "prod",
		.version = "0.1.0",
		.token = "secret",
	};
	rc = kith_http_new(&w->http, &host, kith_consul_tables);
	KITH_ASSERT(rc == 0);
}

void http_world_fini(struct http_world *w)
{
	kith_http_free(&w->http);
	rpc_world_fini(&w->rpc);
}

/* Keeps the next answer. */
static void take(struct http_world *w)
{
	struct kith_http_call *c = kith_http_ready(w->http);

	w->status = 0;
	if (c == NULL)
		return;
	KITH_ASSERT(c->body.len < sizeof(w->text) && c->headers.len < sizeof(w->headers));
	w->status = c->status;
	(void)snprintf(w->type, sizeof(w->type), "%s", c->type != NULL ? c->type : "");
	memset(w->headers, 0, sizeof(w->headers));
	if (c->headers.len > 0)
		memcpy(w->headers, c->headers.p, c->headers.len);
	if (c->body.len > 0)
		memcpy(w->text, c->body.p, c->body.len);
	w->text[c->body.len] = '\0';
	kith_http_close(&c);
}

struct kith_http_call *http_ask(struct http_world *w, const char *request)
{
	const size_t method_len = strcspn(request, " ");
	char method[16];
	struct kith_http_call *c;
	const struct kith_http_asked asked = {
		.from = w->from,
		.method = method,
		.target = request + method_len + 1,
		.host = w->host,
		.origin = w->origin,
		.token = w->token,
		.accept = w->accept,
		.consul_namespace = w->consul_namespace,
		.consul_partition = w->consul_partition,
		.body = {(const uint8_t *)w->body, w->body != NULL ? strlen(w->body) : 0},
	};

	(void)snprintf(method, sizeof(method), "%.*s", (int)method_len, request);
	w->rpc.node->view.changes++; /* a node of arrays does not see by itself that it was changed */
	c = kith_http_ask(w->http, w->rpc.t, &asked, NULL);
	KITH_ASSERT(c != NULL);
	take(w);
	return w->status == 0 ? c : NULL;
}

void http_run(struct http_world *w, kith_us by)
{
	w->rpc.node->view.changes++;
	rpc_world_run(&w->rpc, by);
	kith_http_tick(w->http, w->rpc.t);
	take(w);
}

void http_is(struct http_world *w, const char *request, unsigned status)
{
	(void)http_ask(w, request);
	if (w->status == status)
		return;
	fprintf(stderr, "%s: %u instead of %u: %s\n", request, w->status, status, w->text);
	abort();
}

void http_holds(const struct http_world *w, const char *part)
{
	if (strstr(w->text, part) != NULL)
		return;
	fprintf(stderr, "no %s in %s\n", part, w->text);
	abort();
}

const char *http_header(const struct http_world *w, const char *name)
{
	const char *p = w->headers;

	while (*p != '\0' && strcmp(p, name) != 0) {
		p += strlen(p) + 1;
		p += strlen(p) + 1;
	}
	return *p != '\0' ? p + strlen(p) + 1 : "";
}
