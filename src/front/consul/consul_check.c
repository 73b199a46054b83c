/* SPDX-License-Identifier: ISC */
/* Translates Consul's checks into the maps that kith_check_read() validates. */
#include "front/consul/consul_body_in.h"
#include "registry/ignored.h"

#include <string.h>

/* The field that holds the target selects the kind. Consul takes the first that is set, too. */
static const struct kind {
	const char *field, *name;
	const char *tls_field; /* or NULL */
} kinds[] = {{"HTTP", "http", NULL},
	     {"TCP", "tcp", "TCPUseTLS"},
	     {"UDP", "udp", NULL},
	     {"GRPC", "grpc", "GRPCUseTLS"}};

bool kith_consul_take_ms(struct reading *g, struct kith_value map, const char *key, uint64_t *out)
{
	const struct kith_value v = kith_consul_get(map, key);
	struct kith_bytes text;
	uint64_t ns = 0;
	kith_us us = 0;

	*out = 0;
	if (kith_value_is(v, KITH_TREE_INT)) /* negative, which Consul takes for none */
		return true;
	if (kith_value_u64(v, &ns))
		us = (kith_us)(ns / 1000);
	else if (kith_consul_is_set(v) &&
		 !(kith_value_text(v, &text) && kith_consul_duration(text, &us)))
		return refuse(blame(g, map, key), STATUS_BAD,
			      "Request decode failed: time: invalid duration in ", key,
			      "; write it like \"10s\" or \"1m30s\"");
	*out = (uint64_t)us / 1000 + (us % 1000 != 0);
	return true;
}

/* --- HTTP ------------------------------------------------------------------------------------ */

/* Go escapes the blanks in a URL. A URL that is cut here is still too long for the reader. */
static void write_url(struct reading *g, struct kith_bytes url)
{
	char escaped[KITH_CHECK_TARGET_MAX + sizeof("%20")];
	struct kith_text t;

	kith_text_init(&t, escaped, sizeof(escaped));
	for (size_t i = 0; i < url.len; i++) {
		if (url.p[i] == ' ')
			kith_text_str(&t, "%20");
		else
			kith_text_mem(&t, (const char *)url.p + i, 1);
	}
	kith_write_textn(&g->w, escaped, t.len);
}

/* Writes {NAME: [VALUE]} as lines. */
static bool write_headers(struct reading *g, struct kith_value check)
{
	const struct kith_value headers = kith_consul_get(check, "Header");
	struct kith_value_walk names = kith_value_walk(headers);
	struct kith_bytes name, text;
	struct kith_value values, value;

	if (!check_type(g, check, "Header", KITH_TREE_MAP))
		return false;
	kith_write_key_array(&g->w, "headers");
	while (kith_value_is(headers, KITH_TREE_MAP) && kith_value_pair(&names, &name, &values)) {
		struct kith_value_walk walk = kith_value_walk(values);

		if (!kith_value_is(values, KITH_TREE_ARRAY) &&
		    !kith_value_is(values, KITH_TREE_NIL))
			return refuse(blame(g, check, "Header"), STATUS_BAD,
				      "a value in Header is not a list: use [...]", "", "");
		while (kith_value_next(&walk, &value)) {
			char line[KITH_CHECK_HEADERS_MAX + 1];
			struct kith_text t;

			if (!kith_value_text(value, &text))
				return refuse(blame(g, check, "Header"), STATUS_BAD,
					      "Request decode failed: Header",
					      " is not a map of lists of strings", "");
			kith_text_init(&t, line, sizeof(line));
			kith_text_mem(&t, (const char *)name.p, name.len);
			kith_text_str(&t, ": ");
			kith_text_mem(&t, (const char *)text.p, text.len);
			kith_write_textn(&g->w, line, t.len);
		}
	}
	kith_write_end(&g->w);
	return true;
}

/* --- one check ------------------------------------------------------------------------------- */

/* Returns NULL for a TTL check. */
static const struct kind *kind_of(struct kith_value check, char ignored[KITH_IGNORED_MAX + 1])
{
	const struct kind *kind = NULL;

	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		if (!is_set(check, kinds[i].field))
			continue;
		if (kind == NULL)
			kind = &kinds[i];
		else
			kith_ignored_add(ignored, kith_bytes_of(kinds[i].field));
	}
	return kind;
}

static bool is_kind(const struct kind *kind, const char *field)
{
	return kind != NULL && strcmp(kind->field, field) == 0;
}

static bool can_use_tls(struct kith_value check, const struct kind *kind)
{
	return is_kind(kind, "HTTP") ||
	       (kind != NULL && kind->tls_field != NULL && is_set(check, kind->tls_field));
}

/* As in Consul, a field of another kind has no effect. Clients send the method GET with any kind. */
static void ignore_foreign(struct kith_value check, const struct kind *kind,
			   char ignored[KITH_IGNORED_MAX + 1])
{
	static const struct {
		const char *field, *kind;
	} owners[] = {{"Header", "HTTP"},
		      {"Body", "HTTP"},
		      {"DisableRedirects", "HTTP"},
		      {"TCPUseTLS", "TCP"},
		      {"GRPCUseTLS", "GRPC"}};
	struct kith_bytes method;

	if (!is_kind(kind, "HTTP") && kith_value_text(kith_consul_get(check, "Method"), &method) &&
	    method.len > 0 && !kith_bytes_are(method, "GET"))
		kith_ignored_add(ignored, kith_bytes_of("Method"));
	for (size_t i = 0; i < sizeof(owners) / sizeof(owners[0]); i++)
		if (!is_kind(kind, owners[i].kind) && is_set(check, owners[i].field))
			kith_ignored_add(ignored, kith_bytes_of(owners[i].field));
	if (!can_use_tls(check, kind) && is_set(check, "TLSServerName"))
		kith_ignored_add(ignored, kith_bytes_of("TLSServerName"));
}

static bool write_target(struct reading *g, struct kith_value check, const struct kind *kind)
{
	struct kith_bytes target;

	if (!take_text(g, check, kind->field, &target))
		return false;
	if (can_use_tls(check, kind))
		pass(g, check, "TLSServerName", "tls_name");
	if (kind->tls_field != NULL)
		pass(g, check, kind->tls_field, "tls");
	if (!is_kind(kind, "HTTP")) {
		pass(g, check, kind->field, "target");
		return true;
	}
	kith_write_key(&g->w, "target");
	write_url(g, target);
	pass(g, check, "Body", "body");
	pass(g, check, "DisableRedirects", "no_redirects");
	return true;
}

static bool write_kind(struct reading *g, struct kith_value check, const struct kind *kind)
{
	uint64_t ttl_ms, interval_ms;

	if (!kith_consul_take_ms(g, check, "TTL", &ttl_ms) ||
	    !kith_consul_take_ms(g, check, "Interval", &interval_ms))
		return false;
	if (kind != NULL && ttl_ms > 0)
		return refuse(blame(g, check, "TTL"), STATUS_BAD,
			      "Invalid check: ", "Interval and TTL cannot both be specified", "");
	if (kind != NULL && interval_ms == 0)
		return refuse(blame(g, check, "Interval"), STATUS_BAD, "Invalid check: ",
			      "Interval must be > 0 for Script, HTTP, H2PING, or TCP checks", "");
	if (kind == NULL && ttl_ms == 0)
		return refuse(blame(g, check, "TTL"), STATUS_BAD,
			      "Invalid check: TTL must be > 0 for TTL checks", "", "");
	kith_write_key_text(&g->w, "kind", kind != NULL ? kind->name : "ttl");
	kith_write_key_u64(&g->w, "interval_ms", kind != NULL ? interval_ms : ttl_ms);
	return kind == NULL || write_target(g, check, kind);
}

static bool take_status(struct reading *g, struct kith_value check, enum kith_service_health *out)
{
	return !is_set(check, "Status") ||
	       kith_value_health(kith_consul_get(check, "Status"), out) ||
	       refuse(blame(g, check, "Status"), STATUS_BAD,
		      "Status for checks must 'passing', 'warning', 'critical'", "", "");
}

/* Consul waits at least a minute before it deregisters, too. */
static bool write_times(struct reading *g, struct kith_value check)
{
	uint64_t timeout_ms, after_ms;

	if (!kith_consul_take_ms(g, check, "Timeout", &timeout_ms) ||
	    !kith_consul_take_ms(g, check, "DeregisterCriticalServiceAfter", &after_ms))
		return false;
	if (timeout_ms > 0)
		kith_write_key_u64(&g->w, "timeout_ms", timeout_ms);
	if (after_ms > 0 && after_ms < KITH_DEREGISTER_MS_MIN)
		after_ms = KITH_DEREGISTER_MS_MIN;
	kith_write_key_u64(&g->w, "deregister_after_ms",
			   after_ms < UINT32_MAX ? after_ms : UINT32_MAX);
	return true;
}

/* Keeps the whole characters that fit, on one line. */
static void write_notes(struct reading *g, struct kith_value check)
{
	char notes[KITH_CHECK_NOTES_MAX];
	struct kith_bytes text = {0};
	size_t len = 0;
	uint32_t character;

	(void)kith_value_text(kith_consul_get(check, "Notes"), &text);
	for (size_t at = 0, n; at < text.len; at += n > 0 ? n : 1) {
		n = kith_text_character(text.p + at, text.len - at, &character);
		if (len == sizeof(notes) || n > sizeof(notes) - len)
			break;
		if (n > 0 && kith_text_is_line(text.p + at, n)) {
			memcpy(notes + len, text.p + at, n);
			len += n;
		} else {
			notes[len++] = ' ';
		}
	}
	kith_write_key(&g->w, "notes");
	kith_write_textn(&g->w, notes, len);
}

bool kith_consul_translate_check(struct reading *g, struct kith_value check, const char *default_id)
{
	enum kith_service_health initial = KITH_SERVICE_CRITICAL;
	char ignored[KITH_IGNORED_MAX + 1] = "";
	const struct kind *kind = kind_of(check, ignored);

	g->no->value = check;
	kith_write_map(&g->w);
	if (!kith_consul_review(g, KITH_CONSUL_CHECK, check, ignored) ||
	    !write_kind(g, check, kind) || !take_status(g, check, &initial) ||
	    !write_times(g, check) || (!is_kind(kind, "GRPC") && !write_headers(g, check)))
		return false;
	ignore_foreign(check, kind, ignored);
	if (is_set(check, "CheckID") || is_set(check, "ID"))
		pass(g, check, is_set(check, "CheckID") ? "CheckID" : "ID", "id");
	else
		kith_write_key_text(&g->w, "id", default_id);
	pass(g, check, "Name", "name");
	write_notes(g, check);
	pass(g, check, "SuccessBeforePassing", "passes");
	pass(g, check, "FailuresBeforeWarning", "warn_after");
	pass(g, check, "FailuresBeforeCritical", "failures");
	pass(g, check, "TLSSkipVerify", "insecure");
	pass(g, check, "Codes", "codes");
	pass(g, check, "Contains", "contains");
	if (!is_kind(kind, "GRPC"))
		pass(g, check, "Method", "method");
	kith_write_key_text(&g->w, "initial", kith_service_health_name(initial));
	kith_write_key_text(&g->w, "ignored", ignored);
	kith_write_end(&g->w);
	return true;
}

/* --- the checks of a service ----------------------------------------------------------------- */

/* Walks Check, unless it is empty, and Checks. */
struct walk {
	struct kith_value single;
	bool has_single, is_single_last;
	struct kith_value_walk rest;
	uint32_t count;
};

static bool begin_walk(struct reading *g, struct kith_value map, struct walk *walk)
{
	const struct kith_value list = kith_consul_get(map, "Checks");

	walk->single = kith_consul_get(map, "Check");
	walk->has_single = kith_consul_has_content(walk->single);
	walk->is_single_last = g->is_config;
	walk->rest = kith_value_walk(list);
	walk->count = kith_value_count(list) + walk->has_single;
	return check_type(g, map, "Check", KITH_TREE_MAP) &&
	       check_type(g, map, "Checks", KITH_TREE_ARRAY);
}

static bool next_check(struct walk *walk, struct kith_value *check)
{
	if ((!walk->has_single || walk->is_single_last) && kith_value_next(&walk->rest, check))
		return true;
	if (!walk->has_single)
		return false;
	walk->has_single = false;
	*check = walk->single;
	return true;
}

bool kith_consul_translate_checks(struct reading *g, struct kith_value service,
				  struct kith_bytes id)
{
	struct kith_value check;
	struct walk walk;

	if (!begin_walk(g, service, &walk))
		return false;
	kith_write_key_array(&g->w, "checks");
	for (uint32_t place = 1; next_check(&walk, &check); place++) {
		char default_id[KITH_CHECK_ID_MAX + 1];
		struct kith_text t;

		/* Clients report to "service:ID", or "service:ID:2", without having asked for it. */
		kith_text_init(&t, default_id, sizeof(default_id));
		kith_text_str(&t, "service:");
		kith_text_mem(&t, (const char *)id.p, id.len);
		if (walk.count > 1) {
			kith_text_str(&t, ":");
			kith_text_u64(&t, place);
		}
		if (!kith_consul_translate_check(g, check, default_id))
			return false;
	}
	kith_write_end(&g->w);
	return true;
}

void kith_consul_blame_checks(struct reading *g, struct kith_value service,
			      struct kith_value translated)
{
	struct kith_value_walk results = kith_value_walk(translated);
	struct kith_value check, result;
	struct kith_check read;
	struct walk walk;
	char why[160];

	if (!begin_walk(g, service, &walk))
		return;
	while (next_check(&walk, &check) && kith_value_next(&results, &result)) {
		if (kith_check_read(result, &read, why, sizeof(why)) != 0) {
			kith_consul_blame_argument(g, KITH_CONSUL_CHECK, check, why);
			return;
		}
	}
}
