/* SPDX-License-Identifier: ISC */
#include "registry/check.h"
#include "base/addr.h"
#include "base/text.h"
#include "registry/check_codes.h"
#include "registry/check_target.h"

#include <string.h>

enum { PRESET_MS = 10000, INTERVAL_MS_MIN = 100, ROW_MAX = 1000 };

const char *kith_check_kind_name(enum kith_check_kind kind)
{
	static const char *const names[] = {
#define X(upper, lower, help) [KITH_CHECK_##upper] = #lower,
		KITH_CHECK_KINDS(X)
#undef X
	};

	return names[kind];
}

bool kith_value_health(struct kith_value v, enum kith_service_health *out)
{
	struct kith_bytes word;

	if (!kith_value_text(v, &word))
		return false;
	for (int i = 0; i < KITH_SERVICE_HEALTH_COUNT; i++)
		if (kith_bytes_are(word, kith_service_health_name((enum kith_service_health)i))) {
			*out = (enum kith_service_health)i;
			return true;
		}
	return false;
}

/* --- reading --------------------------------------------------------------------------------- */

static bool object(char *why, size_t size, const char *key, const char *must_be)
{
	struct kith_text t;

	kith_text_init(&t, why, size);
	kith_text_str(&t, "'");
	kith_text_str(&t, key);
	kith_text_str(&t, "' of a check ");
	kith_text_str(&t, must_be);
	return false;
}

static bool too_long(char *why, size_t size, const char *key, size_t most)
{
	char must_be[64];
	struct kith_text t;

	kith_text_init(&t, must_be, sizeof(must_be));
	kith_text_str(&t, "is too long; use at most ");
	kith_text_u64(&t, most);
	kith_text_str(&t, " bytes");
	return object(why, size, key, must_be);
}

/* One that is not given leaves *out as it is, here and below. */
static bool read_text(struct kith_value map, const char *key, char *out, size_t most, char *why,
		      size_t size)
{
	struct kith_bytes text;

	if (!kith_value_text(kith_value_get(map, key), &text))
		return true;
	if (text.len > most)
		return too_long(why, size, key, most);
	if (!kith_text_is_line(text.p, text.len))
		return object(why, size, key, "must be UTF-8 without control characters");
	memcpy(out, text.p, text.len);
	out[text.len] = '\0';
	return true;
}

static bool read_ms(struct kith_value map, const char *key, uint64_t least_ms, uint64_t most_ms,
		    uint32_t *out)
{
	uint64_t v = *out;

	(void)kith_value_u64(kith_value_get(map, key), &v);
	if (v != *out && (v < least_ms || v > most_ms))
		return false;
	*out = (uint32_t)v;
	return true;
}

static bool read_times(struct kith_value map, struct kith_check *c, char *why, size_t size)
{
	if (!read_ms(map, "interval_ms", INTERVAL_MS_MIN, KITH_CHECK_INTERVAL_S_MAX * UINT64_C(1000),
		     &c->interval_ms))
		return object(why, size, "interval_ms", "must be 100 ms to 30 days");
	if (!read_ms(map, "timeout_ms", INTERVAL_MS_MIN, KITH_CHECK_TIMEOUT_S_MAX * UINT64_C(1000),
		     &c->timeout_ms))
		return object(why, size, "timeout_ms", "must be 100 ms to one day");
	return read_ms(map, "deregister_after_ms", KITH_DEREGISTER_MS_MIN, UINT32_MAX,
		       &c->deregister_after_ms) ||
	       object(why, size, "deregister_after_ms", "must be one minute to 49 days");
}

static bool read_row(struct kith_value map, const char *key, uint16_t *out, char *why, size_t size)
{
	uint64_t v = *out;

	(void)kith_value_u64(kith_value_get(map, key), &v);
	if (v != *out && (v < 1 || v > ROW_MAX))
		return object(why, size, key, "must be 1 to 1000");
	*out = (uint16_t)v;
	return true;
}

static bool read_kind(struct kith_value map, enum kith_check_kind *out, char *why, size_t size)
{
	struct kith_bytes word;

	if (kith_value_text(kith_value_get(map, "kind"), &word))
		for (int i = 0; i < KITH_CHECK_KIND_COUNT; i++)
			if (kith_bytes_are(word, kith_check_kind_name((enum kith_check_kind)i))) {
				*out = (enum kith_check_kind)i;
				return true;
			}
	return object(why, size, "kind", "must be tcp, udp, http, grpc, exec or ttl");
}

static bool read_initial(struct kith_value map, enum kith_service_health *out, char *why, size_t size)
{
	const struct kith_value word = kith_value_get(map, "initial");

	return kith_value_is(word, KITH_TREE_NIL) || kith_value_health(word, out) ||
	       object(why, size, "initial", "must be passing, warning or critical");
}

/* --- what HTTP has ---------------------------------------------------------------------------- */

static bool read_method(struct kith_value map, struct kith_check *check, char *why, size_t size)
{
	char *m = check->method;

	if (!read_text(map, "method", m, KITH_CHECK_METHOD_MAX, why, size))
		return false;
	if (strspn(m, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != strlen(m))
		return object(why, size, "method", "must be in capital letters, such as GET");
	if (strcmp(m, "GET") == 0)
		m[0] = '\0';
	return m[0] == '\0' || check->kind != KITH_CHECK_GRPC ||
	       object(why, size, "method", "needs the kind http");
}

/* RFC 9110, section 5: a token, a colon, and a line of text. */
static bool is_header(struct kith_bytes line)
{
	static const char token[] = "!#$%&'*+-.^_`|~0123456789"
				    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
	size_t at = 0;

	while (at < line.len && line.p[at] != '\0' && strchr(token, line.p[at]) != NULL)
		at++;
	return at > 0 && at < line.len && line.p[at] == ':' && kith_text_is_line(line.p, line.len);
}

static bool read_headers(struct kith_value map, struct kith_check *check, char *why, size_t size)
{
	struct kith_value_walk walk = kith_value_walk(kith_value_get(map, "headers"));
	struct kith_bytes line;
	struct kith_value item;
	size_t len = 0;

	while (kith_value_next(&walk, &item)) {
		if (!kith_value_text(item, &line) || !is_header(line))
			return object(why, size, "headers", "must be strings like 'NAME: VALUE'");
		if (line.len + 1 > KITH_CHECK_HEADERS_MAX - len)
			return too_long(why, size, "headers", KITH_CHECK_HEADERS_MAX);
		memcpy(check->headers + len, line.p, line.len);
		len += line.len;
		check->headers[len++] = '\n';
	}
	return len == 0 || check->kind != KITH_CHECK_GRPC ||
	       object(why, size, "headers", "needs the kind http");
}

static bool read_body(struct kith_value map, struct kith_check *check, char *why, size_t size)
{
	struct kith_bytes text;

	if (!kith_value_text(kith_value_get(map, "body"), &text) || text.len == 0)
		return true;
	if (text.len > KITH_CHECK_BODY_MAX)
		return too_long(why, size, "body", KITH_CHECK_BODY_MAX);
	if (!kith_text_is_valid(text.p, text.len))
		return object(why, size, "body", "must be UTF-8 without NUL");
	if (check->kind != KITH_CHECK_HTTP || strcmp(check->method, "HEAD") == 0)
		return object(why, size, "body", "needs the kind http, and another method than HEAD");
	memcpy(check->body, text.p, text.len);
	return true;
}

static bool read_expected(struct kith_value map, struct kith_check *c, char *why, size_t size)
{
	if (!read_text(map, "codes", c->codes, KITH_CHECK_CODES_MAX, why, size) ||
	    !read_text(map, "contains", c->contains, KITH_CHECK_CONTAINS_MAX, why, size))
		return false;
	if (c->codes[0] != '\0' && c->kind != KITH_CHECK_HTTP)
		return object(why, size, "codes", "needs the kind http");
	if (!kith_codes_are_valid(c->codes))
		return object(why, size, "codes", "must list codes from 200 to 599, as in 200-299,401");
	return c->contains[0] == '\0' || (c->kind == KITH_CHECK_HTTP && strcmp(c->method, "HEAD") != 0) ||
	       object(why, size, "contains", "needs the kind http, and another method than HEAD");
}

/* --- targets --------------------------------------------------------------------------------- */

static bool read_tls(struct kith_value map, struct kith_check *check, char *why, size_t size)
{
	(void)kith_value_bool(kith_value_get(map, "insecure"), &check->is_insecure);
	(void)kith_value_bool(kith_value_get(map, "tls"), &check->uses_tls);
	if (check->uses_tls && check->kind != KITH_CHECK_TCP && check->kind != KITH_CHECK_GRPC)
		return object(why, size, "tls", "needs the kind tcp or grpc; for http, use an https URL");
	if (!read_text(map, "tls_name", check->tls_name, KITH_CHECK_HOST_MAX, why, size))
		return false;
	if (check->tls_name[0] != '\0' && check->kind != KITH_CHECK_HTTP && !check->uses_tls)
		return object(why, size, "tls_name", "needs the kind http, or tcp or grpc with tls");
	return check->tls_name[0] == '\0' || kith_addr_is_host(check->tls_name) ||
	       object(why, size, "tls_name", "must be a host name or an address, without a port");
}

static bool fit_target(struct kith_check *check, char *why, size_t size)
{
	const char *must_be = "must be omitted for kind ttl";
	bool fits = check->target[0] == '\0';

	if (check->kind == KITH_CHECK_TCP || check->kind == KITH_CHECK_UDP) {
		fits = kith_target_fit_tcp(check->target);
		must_be = "must be HOST:PORT, or a port";
	} else if (check->kind == KITH_CHECK_GRPC) {
		fits = kith_target_fit_grpc(check->target);
		must_be = "must be HOST:PORT or a port, optionally followed by /SERVICE";
	} else if (check->kind == KITH_CHECK_HTTP) {
		fits = kith_target_fit_url(check->target);
		must_be = "must be a URL that begins with http:// or https://";
	} else if (check->kind == KITH_CHECK_EXEC) {
		fits = !fits;
		must_be = "must be a command";
	}
	return fits || object(why, size, "target", must_be);
}

static size_t target_max(enum kith_check_kind kind)
{
	if (kind == KITH_CHECK_EXEC)
		return KITH_CHECK_COMMAND_MAX;
	return KITH_CHECK_TARGET_MAX;
}

/* A role must follow what kithd sees now, so nothing may assume its tag or delay its loss. */
static bool read_tag(struct kith_value map, struct kith_check *c, char *why, size_t size)
{
	static const char allowed[] = "-_.0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

	if (!kith_value_is(kith_value_get(map, "tag"), KITH_TREE_TEXT))
		return true;
	if (!read_text(map, "tag", c->tag, KITH_CHECK_TAG_MAX, why, size))
		return false;
	if (c->tag[0] == '\0' || c->tag[strspn(c->tag, allowed)] != '\0')
		return object(why, size, "tag", "must name a tag of letters, digits, '-', '_' and '.'");
	if (c->kind == KITH_CHECK_TTL)
		return object(why, size, "tag", "needs another kind than ttl");
	if (c->kind == KITH_CHECK_UDP)
		return object(why, size, "tag", "needs another kind than udp, which passes on silence");
	if (c->failures != 1 || c->warn_after != 0 || c->initial != KITH_SERVICE_CRITICAL ||
	    c->deregister_after_ms != 0)
		return object(why, size, "tag",
			      "follows each result; omit failures, warn_after, initial and deregister_after_ms");
	return true;
}

int kith_check_read(struct kith_value map, struct kith_check *out, char *why, size_t size)
{
	struct kith_check c = {
		.initial = KITH_SERVICE_CRITICAL, .interval_ms = PRESET_MS, .timeout_ms = PRESET_MS,
		.passes = 1, .failures = 1,
	};

	if (!read_kind(map, &c.kind, why, size) ||
	    !read_text(map, "id", c.id, KITH_CHECK_ID_MAX, why, size) ||
	    !read_text(map, "name", c.name, KITH_CHECK_NAME_MAX, why, size) ||
	    !read_text(map, "target", c.target, target_max(c.kind), why, size) ||
	    !read_text(map, "notes", c.notes, KITH_CHECK_NOTES_MAX, why, size) ||
	    !read_text(map, "ignored", c.ignored, KITH_IGNORED_MAX, why, size) ||
	    !read_method(map, &c, why, size) || !read_headers(map, &c, why, size) ||
	    !read_body(map, &c, why, size) || !read_tls(map, &c, why, size) ||
	    !read_expected(map, &c, why, size) || !read_initial(map, &c.initial, why, size) ||
	    !read_times(map, &c, why, size) ||
	    !read_row(map, "passes", &c.passes, why, size) ||
	    !read_row(map, "warn_after", &c.warn_after, why, size) ||
	    !read_row(map, "failures", &c.failures, why, size) || !fit_target(&c, why, size) ||
	    !read_tag(map, &c, why, size))
		return KITH_EINVAL;
	(void)kith_value_bool(kith_value_get(map, "no_redirects"), &c.ignores_redirects);
	*out = c;
	return 0;
}

/* --- writing --------------------------------------------------------------------------------- */

static void write_headers(struct kith_writer *w, const char *headers)
{
	kith_write_key_array(w, "headers");
	while (*headers != '\0') {
		const size_t len = strcspn(headers, "\n");

		kith_write_textn(w, headers, len);
		headers += len + 1;
	}
	kith_write_end(w);
}

bool kith_check_target_is_secret(const struct kith_check *check)
{
	return check->kind == KITH_CHECK_HTTP || check->kind == KITH_CHECK_EXEC;
}

void kith_check_write_keys(struct kith_writer *w, const struct kith_check *check, bool shows_secrets)
{
	kith_write_key_text(w, "id", check->id);
	kith_write_key_text(w, "name", check->name);
	kith_write_key_text(w, "kind", kith_check_kind_name(check->kind));
	if (shows_secrets || !kith_check_target_is_secret(check))
		kith_write_key_text(w, "target", check->target);
	kith_write_key_u64(w, "interval_ms", check->interval_ms);
	kith_write_key_u64(w, "timeout_ms", check->timeout_ms);
	kith_write_key_u64(w, "passes", check->passes);
	kith_write_key_u64(w, "failures", check->failures);
	kith_write_key_text(w, "initial", kith_service_health_name(check->initial));
	kith_write_key_bool(w, "insecure", check->is_insecure);
	if (kith_check_sets_tag(check))
		kith_write_key_text(w, "tag", check->tag);
	if (check->warn_after > 0)
		kith_write_key_u64(w, "warn_after", check->warn_after);
	if (check->method[0] != '\0')
		kith_write_key_text(w, "method", check->method);
	if (shows_secrets && check->headers[0] != '\0')
		write_headers(w, check->headers);
	if (shows_secrets && check->body[0] != '\0')
		kith_write_key_text(w, "body", check->body);
	if (check->codes[0] != '\0')
		kith_write_key_text(w, "codes", check->codes);
	if (shows_secrets && check->contains[0] != '\0')
		kith_write_key_text(w, "contains", check->contains);
	if (check->ignores_redirects)
		kith_write_key_bool(w, "no_redirects", true);
	if (check->uses_tls)
		kith_write_key_bool(w, "tls", true);
	if (check->tls_name[0] != '\0')
		kith_write_key_text(w, "tls_name", check->tls_name);
	if (check->deregister_after_ms > 0)
		kith_write_key_u64(w, "deregister_after_ms", check->deregister_after_ms);
	if (shows_secrets && check->notes[0] != '\0')
		kith_write_key_text(w, "notes", check->notes);
	if (check->ignored[0] != '\0')
		kith_write_key_text(w, "ignored", check->ignored);
}

void kith_check_write(struct kith_writer *w, const struct kith_check *check)
{
	kith_write_map(w);
	kith_check_write_keys(w, check, true);
	kith_write_end(w);
}

bool kith_check_is_same(const struct kith_check *a, const struct kith_check *b)
{
	return strcmp(a->id, b->id) == 0 && strcmp(a->name, b->name) == 0 &&
	       strcmp(a->target, b->target) == 0 && strcmp(a->method, b->method) == 0 &&
	       strcmp(a->headers, b->headers) == 0 && a->kind == b->kind && a->initial == b->initial &&
	       a->interval_ms == b->interval_ms && a->timeout_ms == b->timeout_ms &&
	       a->passes == b->passes && a->failures == b->failures && a->is_insecure == b->is_insecure &&
	       strcmp(a->body, b->body) == 0 && strcmp(a->tls_name, b->tls_name) == 0 &&
	       strcmp(a->notes, b->notes) == 0 && a->uses_tls == b->uses_tls &&
	       strcmp(a->ignored, b->ignored) == 0 && a->ignores_redirects == b->ignores_redirects &&
	       a->deregister_after_ms == b->deregister_after_ms && a->warn_after == b->warn_after &&
	       strcmp(a->tag, b->tag) == 0 && strcmp(a->codes, b->codes) == 0 &&
	       strcmp(a->contains, b->contains) == 0;
}

size_t kith_check_text_bytes(const struct kith_check *check)
{
	return strlen(check->id) + strlen(check->name) + strlen(check->notes) + strlen(check->target) +
	       strlen(check->headers) + strlen(check->body) + strlen(check->tls_name) +
	       strlen(check->ignored) + strlen(check->tag) + strlen(check->codes) + strlen(check->contains);
}
