/* SPDX-License-Identifier: ISC */
#include "front/http/http_openapi.h"
#include "codec/calls.h"
#include "codec/json.h"
#include "front/http/http_meanings.h"
#include "front/http/http_schema.h"
#include "front/http/http_watch.h"

#include <string.h>

/* --- descriptions ---------------------------------------------------------------------------- */

/* The rules that belong to no single field; http_meanings.c describes the fields. */
/* clang-format off */
static const char overview[] =
	"The HTTP API of kithd. kith-api(7) introduces /kith/v1, and kith-consul(7) /v1.\n\n"
	"A request body is a JSON object, whatever its Content-Type. The headers may take 5 "
	"KB, or 1 KB beside 8 KB of cookies; larger ones get 431 or a closed connection. When "
	"unread responses exceed 64 MiB, kithd disconnects the user or host that has the most. "
	"A new token does not end the requests that have begun.\n\n"
	"Times are UTC, such as 2026-11-23T05:12:44.120Z. The headers X-Kith-Index, "
	"X-Kith-Age-Ms and X-Kith-Isolated repeat the fields index, age_ms and isolated. A "
	"response and its index show one moment, but successive pages do not.\n\n"
	"Once kithd has announced its stop, a change could not reach the other members. kithd "
	"then refuses it with the temporary cause stopping, and leaves its idempotency key "
	"unused. It still takes the results of TTL checks, and reports to circuit breakers.\n\n"
	"Below /v1, the cluster is the namespace and the partition named default, and has no "
	"peers. A request for another namespace, partition, peer, sameness group or segment "
	"gets 400, so that it never reaches local instances by mistake. kithd ignores "
	"parameters that a route does not list. Objects have the keys of Consul 1.12.";

static const char idempotency_key[] =
	"A unique text of up to 255 printable ASCII characters. kithd runs the change once. A "
	"repeat waits for the first request and gets its result, with the header "
	"Idempotent-Replayed. The same key with another request, or over another interface, "
	"gets key_reused. Only an invalid request, or an application's refused one, leaves its "
	"key unused. All clients with full control share their keys. kithd stores keys for 24 "
	"hours, and drops the oldest above 1,000 keys or 512 KiB of results.";

struct description {
	const char *subject, *text;
};

/* A text holds for every method of its path. */
static const struct description paths[] = {
	{"/kith/v1/ready",
	 "Until this host is ready, this request and most lookups wait up to 0.4 seconds, and "
	 "then fail with not_ready. Other requests, including joins, work at all times, and "
	 "their responses have ready set to false."},
	{"/kith/v1/fleet",
	 "kithd waits at most 3 seconds and a millisecond per member. So that monitoring cannot "
	 "flood the cluster, a client without full control gets the last result again for 10 "
	 "seconds, or for 10 ms per member if that is longer. The members' answers hold no "
	 "messages or secrets."},
	{"/kith/v1/members/:name",
	 "The name may also be the first four or more digits of the member's id."},
	{"/kith/v1/services",
	 "The list is sorted by name. The first request with a filter looks at every instance, "
	 "and later ones only at the matches and the changes. kithd remembers about 2,000 "
	 "filters of members and instances, each until 15 minutes after its last use. A further "
	 "filter repeats the whole search each time."},
	{"/kith/v1/failover/:name",
	 "The response has up to 1000 instances."},
	{"/kith/v1/changes",
	 "The oldest change comes first. A list plus the changes after its index misses "
	 "nothing, but the first change may be a repeat. A new or changed service of a failed "
	 "or quarantined member is reported when that member is back. kithd stores 512 changes "
	 "of each kind."},
	{"/kith/v1/watch/services",
	 "Unlike in /services, a filter never adds instances that answers omit; set all for "
	 "those. Only a copy for picks stores the rows in silent; see kith-view(3).\n\n"
	 "The stream is UTF-8. A line stays below 64 KiB, where common line readers stop, so a "
	 "large answer takes several events. Events pause while this host is dropped for its "
	 "expired certificate. The stream ends when kithd stops or runs out of room for the "
	 "query, or when the client blocks a batch for a minute. All watches and views together "
	 "may have 262,144 rows.\n\n"
	 "Until this host is ready, a watch fails with not_ready. An EventSource never connects "
	 "again after an error status, so a request with Accept: text/event-stream succeeds "
	 "instead. Until the snapshot it gets only comments, which begin with a colon and name "
	 "the cause. After a refusal for a limit, create a new EventSource.\n\n"
	 "A watch costs in proportion to its rows, all of which kithd checks for new round-trip "
	 "times every ten seconds. kithd applies a filter on rtt, version, epoch or a kind of "
	 "failure twice a second."},
	{"/kith/v1/watch/members",
	 "The stream follows the rules of /watch/services. kithd walks all members if the "
	 "query's name is shared or unknown, or if its filter reads rtt, version or epoch."},
	{"/v1/health/service/:name",
	 "serfHealth is critical if the member has failed. It is also critical if answers "
	 "include none of the member's instances, and their reason is unconfirmed or "
	 "quarantined. service:ID has one note, and is also critical once a newer member has "
	 "replaced the host. While the instance fails open, it is a warning that the parameter "
	 "passing accepts.\n\n"
	 "Many clients would give an instance of weight 0 a full share. This route and prepared "
	 "queries therefore omit it while they name a working instance with a weight.\n\n"
	 "An empty Address becomes one of the host's if the service works in only one family, "
	 "or while another service uses a further address of that host."},
	{"/v1/health/state/:state",
	 "Here and in health/checks and health/node, the checks of a whole host appear only on "
	 "that host. An instance that a circuit breaker ejected also has the critical check "
	 "_circuit_breaker:ID. If a hub cannot reach an instance, it lists its checks only while "
	 "the instance is drained or fails a check. The checks name no address."},
	{"/v1/catalog/nodes",
	 "A node's meta lacks consul-network-segment."},
	{"/v1/catalog/node/:name",
	 "Here and in node-services, the name may be the member's ID, and an unknown one gives "
	 "null."},
	{"/v1/query/:name/execute",
	 "Entry names the entry in use, and Failovers counts those before it. The query can "
	 "block."},
	{"/v1/coordinate/nodes",
	 "The distance between two coordinates is the round-trip time."},
	{"/v1/status/leader",
	 "Hosts with the same view name the same member. The route exists because scripts wait "
	 "for a leader."},
	{"/v1/kv/*",
	 "The status is always 404. A blocking query still blocks."},
	{"/v1/agent/self",
	 "Version is the Consul release that kithd follows, and Revision is kithd's version."},
	{"/v1/agent/members",
	 "The tag build is the Consul release, a colon, and the member's version of kith."},
	{"/v1/agent/service/:id",
	 "The agent's routes show an overridden service with the meta pair "
	 "kith-overridden=true. A script that edits such a service and registers it again must "
	 "keep that pair, so that the override stays out of the definition."},
	{"/v1/agent/checks",
	 "The list has each local check and drain. Over TCP, Notes and the whole Output need "
	 "the token."},
	{"/v1/agent/health/service/id/:id",
	 "Here and by name, the status is 200 for passing, 429 for warning, 503 for critical "
	 "and 404 for an unknown service. An instance without checks has the check service:ID."},
	{"/kith/v1/checks/:id",
	 "The id is that of the check or of its service."},
	{"/kith/v1/report/:name",
	 "kithd does not store the report on disk."},
	{"/kith/v1/override",
	 "Applications may not use this route."},
	{"/v1/agent/service/register",
	 "Keys may have any letter case, and underscores. A value of null, empty, 0 or false "
	 "counts as absent. Weights without Warning means 0 in a request, but 1 in a definition "
	 "file. A request numbers Check before Checks, and a file numbers it last. Each item of "
	 "Ports becomes a named port, and the Default item stands in for a missing Port. WarmUp "
	 "is a duration, and Kind may be typical. In a file, another Namespace or Partition "
	 "causes only a warning.\n\n"
	 "A tagged address may be a host, HOST:PORT or a URL; an empty one gets the service's "
	 "address. It is stored as the meta pair kith-tagged-NAME, which counts towards the "
	 "meta's size. On the service's host it becomes a named port, except for lan, wan, "
	 "lan_ipv4 and the like. On another host it needs the right external, or it appears "
	 "only below /v1/agent."},
	{"/v1/agent/check/register",
	 "A check without a ServiceID applies to all local services. If any check has several "
	 "of HTTP, TCP and GRPC, only the first in that order counts. Notes are cut to 255 "
	 "bytes, and OutputMaxSize is always 4096. A redirect with 301 or 302 keeps the method, "
	 "where Consul changes to GET."},
	{"/v1/agent/check/update/:id",
	 "The body has Status and Output. After a 404 from any report, register again."},
	{"/v1/agent/service/maintenance/:id",
	 "Maintenance survives replace-existing-checks. Enabling it again replaces the reason, "
	 "which is cut to 80 bytes."},
	{"/v1/agent/maintenance",
	 "Unlike kith undrain, restoring the host leaves a drained service drained."},
	{"/v1/catalog/register",
	 "The Service has the fields of agent/service/register, with its name in Service. It is "
	 "listed under this host with the id @Node:ID, at its Address or else the Node's, which "
	 "this host's certificate must allow. Its health is the worst Status of its checks and "
	 "of the node's, which are those without a ServiceID. A missing Status is critical, and "
	 "an unknown one is refused. A check stays until it is replaced or deregistered.\n\n"
	 "A request for one of this host's own services adds no instance, unless it has another "
	 "port or address. Its tags replace the service's own while none of its checks is "
	 "critical. That ends with catalog/deregister, or when the service is deregistered or "
	 "registered with other tags.\n\n"
	 "Several hosts may register the same name, address and port. Each then has its own "
	 "copy of the Node, so send every later request to each. Answers list the copies once "
	 "if their Meta has kith-external=true."},
	{"/v1/catalog/deregister",
	 "This removes the ServiceID of a Node, or else its CheckID, or else all its services. "
	 "The Node's address and checks go with its last service."},
	{"/v1/agent/join/:address",
	 "The default port is kith's."},
	{"/v1/agent/force-leave/:name",
	 "The member must have failed or left, and is always pruned. Without the right to send "
	 "events, only this host forgets it."},
	{NULL, NULL},
};

static const struct description consul_parameters[] = {
	{"dc", "The cluster's name, or a zone to select its members."},
	{"datacenter", "The cluster's name, or a zone to select its members."},
	{"index", "Blocks until the requested data changes. Each host has its own indexes."},
	{"wait", "How long to block: five minutes by default, and ten at most."},
	{"hash", "Blocks until the service's ContentHash differs from this one."},
	{"node-meta", "Selects the members with this KEY:VALUE in their meta."},
	{"near", "Sorts by the distance from this member, or from _agent; _ip is refused."},
	{"tag", "Selects the instances with every given tag."},
	{"passing", "Selects the instances whose checks all pass."},
	{"filter",
	 "An expression of kith-filter(7) with Consul's selectors, such as Checks.ServiceTags."},
	{"limit", "Cuts the list after sorting."},
	{"connect", "Leaves the list empty."},
	{"format",
	 "With text, or if Accept prefers text/plain to JSON, the body is the state as plain "
	 "text."},
	{"replace-existing-checks", "Without it, the service's existing checks stay."},
	{"stale", "Has no effect."},
	{"max_stale", "Has no effect."},
	{"leader", "Has no effect."},
	{"cached", "Has no effect."},
	{"consistent", "Has no effect."},
	{"pretty", "Indents the JSON."},
	{NULL, NULL},
};
/* clang-format on */

static const char *describe(const struct description *d, const char *subject, size_t len)
{
	for (; d->subject != NULL; d++)
		if (strlen(d->subject) == len && memcmp(d->subject, subject, len) == 0)
			return d->text;
	return NULL;
}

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
		kith_schema_describe(w, idempotency_key);
		kith_write_key(w, "schema");
		write_schema(w, KITH_ARG_TEXT, NULL);
		kith_write_end(w);
	}
	for (p = route->parameters; p != NULL && *p != '\0'; p += strspn(p, " ")) {
		const size_t len = strcspn(p, " ");

		write_parameter(w, p, len, QUERY, KITH_ARG_TEXT,
				describe(consul_parameters, p, len));
		p += len;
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
	kith_schema_describe(w, describe(paths, route->path, strlen(route->path)));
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
	kith_schema_describe(&w, overview);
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
