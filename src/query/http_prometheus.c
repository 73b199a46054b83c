/* SPDX-License-Identifier: ISC */
#include "query/http_prometheus.h"
#include "base/addr.h"
#include "base/text.h"
#include "query/http_accept.h"
#include "query/json.h"
#include "query/metrics.h"

#include <string.h>

enum { LABEL_MAX = KITH_SERVICE_WORDS_MAX + 64 }; /* all that a service says, and a prefix */

static void metrics(struct kith_http_call *c)
{
	const char *accept = c->request.accept;
	const bool is_open = kith_http_prefers(accept, "application/openmetrics-text", "text/plain");
	const enum kith_metrics_form form = is_open ? KITH_METRICS_OPEN : KITH_METRICS_TEXT;

	kith_http_answer(c, 200, kith_metrics_type(form));
	kith_metrics_write(c->host->rpc, c->t, form, &c->body);
}

/* --- targets --------------------------------------------------------------------------------- */

/* {"targets":["10.0.0.1:80"],"labels":{"__meta_kith_...":"..."}}: as far as the labels' map */
static void begin_target(struct kith_writer *w, struct kith_bytes host, uint16_t port)
{
	const bool is_ipv6 = memchr(host.p, ':', host.len) != NULL;
	char target[LABEL_MAX];
	struct kith_text t;

	kith_text_init(&t, target, sizeof(target));
	kith_text_str(&t, is_ipv6 ? "[" : "");
	kith_text_mem(&t, (const char *)host.p, host.len);
	kith_text_str(&t, is_ipv6 ? "]:" : ":");
	kith_text_u64(&t, port);
	kith_write_map(w);
	kith_write_key_array(w, "targets");
	kith_write_text(w, target);
	kith_write_end(w);
	kith_write_key_map(w, "labels");
}

static void end_target(struct kith_writer *w)
{
	kith_write_end(w);
	kith_write_end(w);
}

static void label(struct kith_writer *w, const char *key, struct kith_bytes value)
{
	kith_write_key(w, key);
	kith_write_textn(w, (const char *)value.p, value.len);
}

/* A label for each pair; what its name may not have becomes "_". */
static void label_pairs(struct kith_writer *w, const char *prefix, struct kith_bytes pairs)
{
	struct kith_bytes key, value;
	size_t at = 0;

	while (kith_tag_next(pairs, &at, &key, &value)) {
		char name[LABEL_MAX];
		struct kith_text t;

		kith_text_init(&t, name, sizeof(name));
		kith_text_str(&t, prefix);
		for (size_t i = 0; i < key.len; i++) {
			const uint8_t byte = key.p[i];
			const bool is_fit = (byte >= '0' && byte <= '9') || (byte >= 'a' && byte <= 'z') ||
					    (byte >= 'A' && byte <= 'Z');

			kith_text_mem(&t, is_fit ? (const char *)&byte : "_", 1);
		}
		label(w, name, value);
	}
}

/* ",a,b,": so that a pattern finds one wherever it stands. */
static void label_tags(struct kith_writer *w, struct kith_bytes tags)
{
	char text[LABEL_MAX];
	struct kith_bytes tag;
	struct kith_text t;
	size_t at = 0;

	kith_text_init(&t, text, sizeof(text));
	kith_text_str(&t, ",");
	while (kith_text_next(tags, &at, &tag)) {
		kith_text_mem(&t, (const char *)tag.p, tag.len);
		kith_text_str(&t, ",");
	}
	kith_write_key_text(w, "__meta_kith_tags", text);
}

/* --- services -------------------------------------------------------------------------------- */

static bool is_asked_for(const struct kith_http_call *c, const struct kith_service *s)
{
	bool is_any = true;

	for (uint32_t i = 0; i < c->request.arg_count; i++) {
		const struct kith_http_arg *arg = &c->request.args[i];

		if (!kith_bytes_are(arg->name, "service"))
			continue;
		if (kith_fold_compare(arg->value, s->name) == 0)
			return true;
		is_any = false;
	}
	return is_any;
}

/* The port of this name, or the service's own; 0: it has none. */
static uint16_t port_of(const struct kith_service *s, const struct kith_http_arg *wanted)
{
	struct kith_bytes name;
	uint16_t port;
	size_t at = 0;

	if (wanted == NULL)
		return s->port;
	while (kith_port_next(s->ports, &at, &name, &port))
		if (kith_fold_compare(name, wanted->value) == 0)
			return port;
	return 0;
}

/* The text is in `room` unless the service says it itself. */
static struct kith_bytes host_of(const struct kith_service *s, const struct kith_member *m,
				 char room[KITH_ADDR_TEXT_MAX])
{
	struct kith_addr a = {.family = 0};
	struct kith_bytes host;
	size_t at = 0;

	if (s != NULL && kith_text_next(s->addrs, &at, &host))
		return host;
	if (m->addr_count > 0)
		a = m->addrs[0];
	a.port = 0;
	kith_addr_print(&a, room, KITH_ADDR_TEXT_MAX);
	return (struct kith_bytes){(const uint8_t *)room, strlen(room)};
}

static void services(struct kith_http_call *c)
{
	const struct kith_http_arg *port_name = kith_http_arg(c, "port");
	const struct kith_directory *d = c->host->directory;
	struct kith_writer w;

	kith_http_answer(c, 200, KITH_HTTP_JSON);
	kith_write_init(&w, &kith_form_json, &c->body);
	kith_write_array(&w);
	for (uint32_t i = 0; i < d->offer_count; i++) {
		const struct kith_service *s = &d->offers[i].service;
		const uint16_t port = port_of(s, port_name);
		char room[KITH_ADDR_TEXT_MAX];

		if (port == 0 || s->status == KITH_STATUS_LEFT || !is_asked_for(c, s))
			continue;
		begin_target(&w, host_of(s, d->offers[i].member, room), port);
		label(&w, "__meta_kith_service", s->name);
		label(&w, "__meta_kith_service_id", s->id);
		kith_write_key_text(&w, "__meta_kith_node", s->node);
		kith_write_key_text(&w, "__meta_kith_zone", s->zone);
		kith_write_key_text(&w, "__meta_kith_state", kith_metrics_service_state(s));
		label_tags(&w, s->tags);
		label_pairs(&w, "__meta_kith_meta_", s->meta);
		end_target(&w);
	}
	kith_write_end(&w);
	(void)kith_write_done(&w);
}

/* --- members --------------------------------------------------------------------------------- */

static uint16_t read_port(const struct kith_http_arg *arg)
{
	uint32_t port = 0;

	if (arg == NULL || arg->value.len > 5)
		return 0;
	for (size_t i = 0; i < arg->value.len; i++) {
		if (arg->value.p[i] < '0' || arg->value.p[i] > '9')
			return 0;
		port = port * 10 + (uint32_t)(arg->value.p[i] - '0');
	}
	return port <= UINT16_MAX ? (uint16_t)port : 0;
}

static void members(struct kith_http_call *c)
{
	const uint16_t port = read_port(kith_http_arg(c, "port"));
	const struct kith_directory *d = c->host->directory;
	struct kith_writer w;

	if (port == 0) {
		kith_http_say(c, 400, "which port of each member is to be scraped? ?port=9100");
		return;
	}
	kith_http_answer(c, 200, KITH_HTTP_JSON);
	kith_write_init(&w, &kith_form_json, &c->body);
	kith_write_array(&w);
	for (uint32_t i = 0; i < d->member_count; i++) {
		const struct kith_member *m = d->by_name[i];
		char room[KITH_ADDR_TEXT_MAX];

		if (m->status == KITH_STATUS_LEFT || m->addr_count == 0)
			continue;
		begin_target(&w, host_of(NULL, m, room), port);
		kith_write_key_text(&w, "__meta_kith_node", m->name);
		kith_write_key_text(&w, "__meta_kith_zone", m->zone);
		kith_write_key_text(&w, "__meta_kith_state", kith_status_name(m->status));
		label_pairs(&w, "__meta_kith_tag_", m->tags);
		end_target(&w);
	}
	kith_write_end(&w);
	(void)kith_write_done(&w);
}

const struct kith_http_route kith_http_prometheus_routes[] = {
	{KITH_HTTP_GET, "/metrics", false, metrics, "the metrics of this host"},
	{KITH_HTTP_GET, "/kith/v1/prometheus/services", false, services,
	 "services as targets of Prometheus: ?service=NAME, ?port=NAME of a named port"},
	{KITH_HTTP_GET, "/kith/v1/prometheus/members", false, members,
	 "members as targets of Prometheus: ?port=NUMBER"},
	{.path = NULL},
};
