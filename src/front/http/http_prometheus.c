/* SPDX-License-Identifier: ISC */
#include "front/http/http_prometheus.h"
#include "base/addr.h"
#include "base/ascii.h"
#include "base/text.h"
#include "directory/grade.h"
#include "directory/meta.h"
#include "directory/pause.h"
#include "front/http/http_slices.h"
#include "codec/json.h"
#include "front/http/http_accept.h"
#include "api/request/wait.h"
#include "api/state/absence.h"
#include "api/state/metrics.h"
#include "api/state/reach.h"

#include <string.h>

enum { LABEL_MAX = KITH_SERVICE_WORDS_MAX + 64 }; /* all that a service says, and a prefix */

static void metrics(struct kith_http_call *c)
{
	const char *accept = c->request.accept;
	const bool is_open = kith_http_prefers(accept, "application/openmetrics-text", "text/plain");
	const enum kith_metrics_form form = is_open ? KITH_METRICS_OPEN : KITH_METRICS_TEXT;

	kith_http_answer(c, 200, kith_metrics_type(form));
	kith_metrics_write(c->host->app, c->t, form, &c->body);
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

/* Only the holder gets the bare name, so that no other member can write into its series. */
static void label_node(struct kith_writer *w, const struct kith_directory *d, const struct kith_member *m)
{
	char name[KITH_NAME_MAX + sizeof("/01234567")];
	struct kith_text t;

	kith_text_init(&t, name, sizeof(name));
	kith_text_str(&t, m->name);
	if (kith_directory_index(d, m).is_hidden) {
		kith_text_str(&t, "/");
		kith_text_hex(&t, m->mid.b, 4);
	}
	kith_write_key_text(w, "__meta_kith_node", name);
}

static void end_target(struct kith_writer *w, const struct kith_app *app, enum kith_absence absence)
{
	if (absence != KITH_ABSENCE_NONE)
		kith_write_key_text(w, "__meta_kith_absence", kith_absence_word(absence));
	kith_write_key_text(w, "__meta_kith_cluster", app->host.cluster);
	kith_write_end(w);
	kith_write_end(w);
}

/* Returns whether the member is not expected back soon, so that a failed scrape would mean nothing. */
static bool is_gone(const struct kith_member *m, enum kith_absence absence)
{
	return m->status == KITH_STATUS_LEFT || absence == KITH_ABSENCE_DEPARTED ||
	       absence == KITH_ABSENCE_REPLACED || absence == KITH_ABSENCE_ASLEEP;
}

static void label(struct kith_writer *w, const char *key, struct kith_bytes value)
{
	kith_write_key(w, key);
	kith_write_textn(w, (const char *)value.p, value.len);
}

static char label_char(uint8_t c)
{
	return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ? (char)c : '_';
}

static bool is_label_name(struct kith_bytes key)
{
	for (size_t i = 0; i < key.len; i++)
		if (label_char(key.p[i]) != (char)key.p[i])
			return false;
	return true;
}

static bool is_same_label(struct kith_bytes a, struct kith_bytes b)
{
	if (a.len != b.len)
		return false;
	for (size_t i = 0; i < a.len; i++)
		if (label_char(a.p[i]) != label_char(b.p[i]))
			return false;
	return true;
}

/* If several keys map to one label name, the key with that very spelling keeps it, or else the last. */
static bool keeps_label(const struct kith_bytes *keys, size_t count, size_t i)
{
	if (is_label_name(keys[i]))
		return true;
	for (size_t j = 0; j < count; j++)
		if (j != i && is_same_label(keys[i], keys[j]) && (j > i || is_label_name(keys[j])))
			return false;
	return true;
}

/* Writes __meta_kith_KIND_app_version, or __meta_kith_escaped_KIND_app_2dversion, which is unique. */
static void label_pair(struct kith_writer *w, const char *kind, struct kith_bytes key,
		       struct kith_bytes value, bool is_escaped)
{
	char name[3 * LABEL_MAX];
	struct kith_text t;

	kith_text_init(&t, name, sizeof(name));
	kith_text_str(&t, is_escaped ? "__meta_kith_escaped_" : "__meta_kith_");
	kith_text_str(&t, kind);
	for (size_t i = 0; i < key.len; i++) {
		const char c = label_char(key.p[i]);

		kith_text_mem(&t, &c, 1);
		if (is_escaped && c == '_')
			kith_text_hex(&t, &key.p[i], 1);
	}
	label(w, name, value);
}

static void label_pairs(struct kith_writer *w, const char *kind, struct kith_bytes pairs)
{
	/* kithd registers no more. Further keys are always escaped, which bounds the comparisons. */
	enum { KEYS_MAX = 128 };
	struct kith_bytes keys[KEYS_MAX], key, value;
	size_t at = 0, count = 0;

	while (count < KEYS_MAX && kith_meta_next_shown(pairs, &at, &keys[count], &value))
		count++;
	at = 0;
	for (size_t i = 0; kith_meta_next_shown(pairs, &at, &key, &value); i++)
		label_pair(w, kind, key, value, i >= count || !keeps_label(keys, count, i));
}

/* Writes a comma as %2C, so that one tag does not read as two. A "%" before a "2" becomes %25. */
static void add_tag(struct kith_text *t, struct kith_bytes tag)
{
	for (size_t i = 0; i < tag.len; i++) {
		if (tag.p[i] == ',')
			kith_text_str(t, "%2C");
		else if (tag.p[i] == '%' && i + 1 < tag.len && tag.p[i + 1] == '2')
			kith_text_str(t, "%25");
		else
			kith_text_mem(t, (const char *)&tag.p[i], 1);
	}
}

/* ",a,b,": so that a pattern finds one wherever it stands. */
static void label_tags(struct kith_writer *w, struct kith_bytes tags)
{
	char text[3 * LABEL_MAX];
	struct kith_bytes tag;
	struct kith_text t;
	size_t at = 0;

	kith_text_init(&t, text, sizeof(text));
	kith_text_str(&t, ",");
	while (kith_text_next(tags, &at, &tag)) {
		add_tag(&t, tag);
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
	struct kith_addr a = *kith_directory_addr(m);
	struct kith_bytes host;
	size_t at = 0;

	if (s != NULL && kith_text_next(s->addrs, &at, &host))
		return host;
	a.port = 0;
	kith_addr_print(&a, room, KITH_ADDR_TEXT_MAX);
	return kith_bytes_of(room);
}

static void services(struct kith_http_call *c)
{
	const struct kith_http_arg *port_name = kith_http_arg(c, "port");
	const struct kith_directory *d = c->host->directory;
	struct kith_writer w;

	if (!kith_http_require_ready(c, 503, ""))
		return;
	kith_http_answer(c, 200, KITH_HTTP_JSON);
	kith_write_init(&w, &kith_form_json, &c->body);
	kith_write_array(&w);
	for (uint32_t i = kith_http_slice_begin(c).offer; i < d->offer_count; i++) {
		const struct kith_offer *o = kith_directory_offer(d, i);
		const struct kith_service *s = &o->service;
		const struct kith_member *m = o->member;
		const enum kith_absence absence = kith_absence_of(c->host->app, m);
		const uint16_t port = port_of(s, port_name);
		char room[KITH_ADDR_TEXT_MAX];

		if (kith_http_slice_ends_at_offer(c, o))
			break;
		kith_pause_step(c->host->directory);
		if (!is_asked_for(c, s)) {
			const struct kith_offer_range range = kith_directory_offers(d, s->name);

			i = range.rank + range.count - 1;
			continue;
		}
		if (port == 0 || is_gone(m, absence) || o->route.is_duplicate ||
		    kith_offer_is_unreachable(o))
			continue;
		/* A monitor lists far more ports than it may reach, so closed.h must not test them. */
		c->slices.awaits_tests |= kith_families_look_up(c->host->directory, s->name, c->t.now);
		begin_target(&w, host_of(s, m, room), port);
		label(&w, "__meta_kith_service", s->name);
		label(&w, "__meta_kith_service_id", s->id);
		label_node(&w, d, m);
		kith_write_key_text(&w, "__meta_kith_zone", s->zone);
		kith_write_key_text(&w, "__meta_kith_state", kith_metrics_service_state(o));
		label_tags(&w, s->tags);
		label_pairs(&w, "meta_", s->meta);
		end_target(&w, c->host->app, absence);
	}
	kith_write_end(&w);
	(void)kith_write_done(&w);
	kith_http_slice_end(c);
	/* The list waits once for the tests of all its slices, and then starts again. */
	if (c->status == 200 && kith_wait_for_tests(&c->r, c->slices.awaits_tests)) {
		c->slices.awaits_tests = false;
		kith_http_slices_free(c);
		kith_http_answer(c, 0, NULL);
	}
}

/* --- members --------------------------------------------------------------------------------- */

static uint16_t read_port(const struct kith_http_arg *arg)
{
	uint64_t port;

	if (arg == NULL || arg->value.len > 5 || !kith_decimal_parse(arg->value, UINT16_MAX, &port))
		return 0;
	return (uint16_t)port;
}

static void members(struct kith_http_call *c)
{
	const uint16_t port = read_port(kith_http_arg(c, "port"));
	const struct kith_directory *d = c->host->directory;
	struct kith_writer w;

	if (port == 0) {
		kith_http_say(c, 400, "'port' is missing or invalid: give the port to scrape, as in ?port=9100");
		return;
	}
	if (!kith_http_require_ready(c, 503, ""))
		return;
	kith_http_answer(c, 200, KITH_HTTP_JSON);
	kith_write_init(&w, &kith_form_json, &c->body);
	kith_write_array(&w);
	for (uint32_t i = kith_http_slice_begin(c).member;
	     i < d->member_count && !kith_http_slice_ends_at_member(c, i); i++) {
		const struct kith_member *m = kith_directory_by_name(d, i);
		const char *reach = kith_reach_target_word(d->node, m);
		const enum kith_absence absence = kith_absence_of(c->host->app, m);
		char room[KITH_ADDR_TEXT_MAX];

		kith_pause_step(c->host->directory);
		if (is_gone(m, absence) || m->addr_count == 0)
			continue;
		begin_target(&w, host_of(NULL, m, room), port);
		label_node(&w, d, m);
		kith_write_key_text(&w, "__meta_kith_zone", m->zone);
		kith_write_key_text(&w, "__meta_kith_state", kith_status_name(m->status));
		if (reach != NULL)
			kith_write_key_text(&w, "__meta_kith_reach", reach);
		label_pairs(&w, "tag_", m->tags);
		end_target(&w, c->host->app, absence);
	}
	kith_write_end(&w);
	(void)kith_write_done(&w);
	kith_http_slice_end(c);
}

const struct kith_http_route kith_http_prometheus_routes[] = {
	{KITH_HTTP_GET, "/metrics", false, metrics, "the metrics of this host", .call = NULL},
	{KITH_HTTP_GET, "/kith/v1/prometheus/services", false, services,
	 "services as Prometheus targets: ?service=NAME; ?port=NAME selects a named port", .call = NULL},
	{KITH_HTTP_GET, "/kith/v1/prometheus/members", false, members,
	 "members as Prometheus targets: ?port=NUMBER", .call = NULL},
	{.path = NULL},
};
