/* SPDX-License-Identifier: ISC */
#include "query/front/http/http_openapi.h"
#include "query/codec/calls.h"
#include "query/codec/json.h"
#include "query/front/http/http_meanings.h"
#include "query/front/http/http_schema.h"
#include "query/front/http/http_watch.h"

#include <string.h>

/* --- arguments ------------------------------------------------------------------------------- */

static void write_schema(struct kith_writer *w, enum kith_arg_type type, const char *description)
{
	static const char *const types[] = {
		[KITH_ARG_TEXT] = "text",       [KITH_ARG_BYTES] = "text",     [KITH_ARG_TEXTS] = "[]text",
		[KITH_ARG_TEXT_MAP] = "{}text", [KITH_ARG_UINT_MAP] = "{}int", [KITH_ARG_MAPS] = "[]Check",
		[KITH_ARG_UINT] = "int",        [KITH_ARG_INT] = "int",        [KITH_ARG_BOOL] = "bool",
	};

	kith_schema_write(w, types[type], description);
}

enum place { PATH, QUERY, QUERY_REQUIRED };

static void write_parameter(struct kith_writer *w, const char *name, size_t len, enum place place,
			    enum kith_arg_type type, const char *description)
{
	kith_write_map(w);
	kith_write_key(w, "name");
	kith_write_textn(w, name, len);
	kith_write_key_text(w, "in", place == PATH ? "path" : "query");
	kith_write_key_bool(w, "required", place != QUERY);
	kith_schema_describe(w, description);
	kith_write_key(w, "schema");
	write_schema(w, type, NULL);
	kith_write_end(w);
}

static void write_argument(struct kith_writer *w, const struct kith_call *call, const char *name,
			   enum place place, enum kith_arg_type type)
{
	write_parameter(w, name, strlen(name), place, type, kith_argument_meaning(call->name, name));
}

/* Whether the path has the argument in it. */
static bool is_in_path(const char *path, const char *name)
{
	const size_t len = strlen(name);

	while ((path = strchr(path, ':')) != NULL)
		if (strncmp(++path, name, len) == 0 && (path[len] == '/' || path[len] == '\0'))
			return true;
	return false;
}

/* kithd takes a call's arguments in either place, but OpenAPI 3.0 gives GET and DELETE no body. */
static bool may_have_body(const struct kith_http_route *route)
{
	return route->method == KITH_HTTP_PUT || route->method == KITH_HTTP_POST;
}

static void write_parameters(struct kith_writer *w, const struct kith_http_route *route,
			     const struct kith_call *call)
{
	const char *p = route->path;

	kith_write_key_array(w, "parameters");
	while ((p = strchr(p, ':')) != NULL) {
		const size_t len = strcspn(++p, "/");

		write_parameter(w, p, len, PATH, KITH_ARG_TEXT, NULL);
	}
	if (strchr(route->path, '*') != NULL)
		write_parameter(w, "key", strlen("key"), PATH, KITH_ARG_TEXT, NULL);
	if (route->is_change) {
		kith_write_map(w);
		kith_write_key_text(w, "name", "Idempotency-Key");
		kith_write_key_text(w, "in", "header");
		kith_write_key(w, "schema");
		write_schema(w, KITH_ARG_TEXT, NULL);
		kith_write_end(w);
	}
	for (p = route->parameters; p != NULL && *p != '\0'; p += strspn(p, " ")) {
		write_parameter(w, p, strcspn(p, " "), QUERY, KITH_ARG_TEXT, NULL);
		p += strcspn(p, " ");
	}
	if (call != NULL && !may_have_body(route))
		for (const struct kith_arg *arg = call->args; arg != NULL && arg->name != NULL; arg++)
			if (!is_in_path(route->path, arg->name))
				write_argument(w, call, arg->name,
					       arg->is_required ? QUERY_REQUIRED : QUERY, arg->type);
	if (call != NULL && call->watch != KITH_WATCH_NONE && call->watch != KITH_WATCH_CHANGES) {
		write_argument(w, call, "index", QUERY, KITH_ARG_UINT);
		write_argument(w, call, "wait_ms", QUERY, KITH_ARG_UINT);
	}
	kith_write_end(w);
}

static void write_properties(struct kith_writer *w, const struct kith_http_route *route,
			     const struct kith_call *call, bool only_names)
{
	for (const struct kith_arg *arg = call->args; arg != NULL && arg->name != NULL; arg++) {
		if (is_in_path(route->path, arg->name))
			continue;
		if (!only_names) {
			kith_write_key(w, arg->name);
			write_schema(w, arg->type, kith_argument_meaning(call->name, arg->name));
		} else if (arg->is_required) {
			kith_write_text(w, arg->name);
		}
	}
}

/* An empty "required" is not allowed there. */
static bool requires_any(const struct kith_http_route *route, const struct kith_call *call)
{
	for (const struct kith_arg *arg = call->args; arg != NULL && arg->name != NULL; arg++)
		if (arg->is_required && !is_in_path(route->path, arg->name))
			return true;
	return false;
}

static void write_arguments(struct kith_writer *w, const struct kith_http_route *route,
			    const struct kith_call *call)
{
	kith_write_key_map(w, "properties");
	write_properties(w, route, call, false);
	kith_write_end(w);
	if (requires_any(route, call)) {
		kith_write_key_array(w, "required");
		write_properties(w, route, call, true);
		kith_write_end(w);
	}
}

/* Without a call, the body is any object, because Consul defines its fields. */
static void write_body(struct kith_writer *w, const struct kith_http_route *route,
		       const struct kith_call *call)
{
	kith_write_key_map(w, "requestBody");
	kith_write_key_bool(w, "required", call == NULL || requires_any(route, call));
	kith_write_key_map(w, "content");
	kith_write_key_map(w, KITH_HTTP_JSON);
	kith_write_key_map(w, "schema");
	kith_write_key_text(w, "type", "object");
	if (call != NULL)
		write_arguments(w, route, call);
	else
		kith_write_key_bool(w, "additionalProperties", true);
	for (int i = 0; i < 4; i++)
		kith_write_end(w);
}

/* --- answers --------------------------------------------------------------------------------- */

/* Only calls have schemas: Consul and Prometheus define the other formats. */
static void write_response(struct kith_writer *w, const struct kith_http_route *route, bool is_ok)
{
	const struct kith_call *call = route->call;

	kith_write_key_map(w, is_ok ? "200" : "default");
	kith_write_key_text(w, "description", is_ok ? "the result" : "an error");
	if (call != NULL) {
		kith_write_key_map(w, "content");
		kith_write_key_map(w, is_ok && route->run == kith_http_watch ? KITH_HTTP_EVENTS
									    : KITH_HTTP_JSON);
		kith_write_key(w, "schema");
		if (is_ok)
			kith_schema_write_result(w, call->name);
		else
			kith_schema_write(w, "Refusal", NULL);
		kith_write_end(w);
		if (is_ok && kith_call_arg(call, kith_bytes_of("session")) != NULL) {
			kith_write_key_map(w, KITH_HTTP_EVENTS);
			kith_write_key(w, "schema");
			kith_schema_write_result(w, "kith.session");
			kith_write_end(w);
		}
		kith_write_end(w);
	}
	kith_write_end(w);
}

/* --- the document ---------------------------------------------------------------------------- */

static void write_operation(struct kith_writer *w, const struct kith_http_route *route)
{
	static const char *const methods[] = {"get", "put", "post", "delete"};
	const struct kith_call *call = route->call;

	kith_write_key_map(w, methods[route->method]);
	if (call != NULL)
		kith_write_key_text(w, "operationId", call->name);
	kith_write_key_text(w, "summary", route->help);
	write_parameters(w, route, call);
	if (call != NULL ? may_have_body(route) && call->args != NULL : route->needs_body)
		write_body(w, route, call);
	kith_write_key_map(w, "responses");
	write_response(w, route, true);
	write_response(w, route, false);
	kith_write_end(w);
	kith_write_end(w);
}

/* "/members/:name" is "/members/{name}" there. OpenAPI has no wildcard, so a final * is "{key}". */
static void write_path(struct kith_writer *w, const char *path)
{
	char text[128];
	size_t len = 0;

	while (*path != '\0' && len + 2 < sizeof(text)) {
		const size_t n = *path == ':' ? strcspn(path, "/") : 1;

		text[len++] = *path == ':' ? '{' : *path;
		for (size_t i = 1; i < n && len + 2 < sizeof(text); i++)
			text[len++] = path[i];
		if (*path == ':')
			text[len++] = '}';
		path = path[n] == '*' ? ":key" : path + n;
	}
	kith_write_keyn(w, text, len);
}

static bool is_first_of_path(const struct kith_http *s, size_t i)
{
	for (size_t j = 0; j < i; j++)
		if (strcmp(kith_http_route_at(s, j)->path, kith_http_route_at(s, i)->path) == 0)
			return false;
	return true;
}

static void write_paths(struct kith_writer *w, const struct kith_http *s)
{
	const struct kith_http_route *route, *other;

	kith_write_key_map(w, "paths");
	for (size_t i = 0; (route = kith_http_route_at(s, i)) != NULL; i++) {
		if (!is_first_of_path(s, i))
			continue;
		write_path(w, route->path);
		kith_write_map(w);
		for (size_t j = i; (other = kith_http_route_at(s, j)) != NULL; j++)
			if (strcmp(other->path, route->path) == 0)
				write_operation(w, other);
		kith_write_end(w);
	}
	kith_write_end(w);
}

/* The empty alternative makes the token optional, because the listener decides whether it is needed. */
static void write_security(struct kith_writer *w)
{
	kith_write_key_array(w, "security");
	kith_write_map(w);
	kith_write_key_array(w, "token");
	kith_write_end(w);
	kith_write_end(w);
	kith_write_map(w);
	kith_write_end(w);
	kith_write_end(w);
}

static void write_security_schemes(struct kith_writer *w)
{
	kith_write_key_map(w, "securitySchemes");
	kith_write_key_map(w, "token");
	kith_write_key_text(w, "type", "http");
	kith_write_key_text(w, "scheme", "bearer");
	kith_write_key_text(w, "description", "the token in http.token-file; see Access in kith-api(7)");
	kith_write_end(w);
	kith_write_end(w);
}

void kith_http_openapi(struct kith_http_call *c)
{
	struct kith_writer w;

	kith_http_answer(c, 200, KITH_HTTP_JSON);
	kith_write_init(&w, &kith_form_json, &c->body);
	kith_write_map(&w);
	kith_write_key_text(&w, "openapi", "3.0.3");
	kith_write_key_map(&w, "info");
	kith_write_key_text(&w, "title", "kithd");
	kith_write_key_text(&w, "version", c->host->version);
	kith_write_end(&w);
	kith_write_key_array(&w, "servers");
	kith_write_map(&w);
	kith_write_key_text(&w, "url", "http://127.0.0.1:5485");
	kith_write_key_text(&w, "description", "with http.listen = 127.0.0.1; a unix socket takes any host");
	kith_write_end(&w);
	kith_write_end(&w);
	write_paths(&w, c->server);
	write_security(&w);
	kith_write_key_map(&w, "components");
	write_security_schemes(&w);
	kith_write_key(&w, "schemas");
	kith_schema_write_objects(&w);
	kith_write_end(&w);
	kith_write_end(&w);
	(void)kith_write_done(&w);
}
