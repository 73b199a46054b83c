/* SPDX-License-Identifier: ISC */
#include "query/services/check.h"
#include "base/addr.h"
#include "base/text.h"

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

/* One that is not given leaves *out as it is, here and below. */
static bool read_text(struct kith_value map, const char *key, char *out, size_t most, char *why,
		      size_t size)
{
	struct kith_bytes text;

	if (!kith_value_text(kith_value_get(map, key), &text))
		return true;
	if (text.len > most || !kith_text_is_line(text.p, text.len))
		return object(why, size, key, "is too long, or has control characters");
	memcpy(out, text.p, text.len);
	out[text.len] = '\0';
	return true;
}

static bool read_ms(struct kith_value map, const char *key, uint32_t *out, char *why, size_t size)
{
	uint64_t v = *out;

	(void)kith_value_u64(kith_value_get(map, key), &v);
	if (v < INTERVAL_MS_MIN || v > KITH_CHECK_MS_MAX)
		return object(why, size, key, "must be 100 ms to one day");
	*out = (uint32_t)v;
	return true;
}

static bool read_row(struct kith_value map, const char *key, uint16_t *out, char *why, size_t size)
{
	uint64_t v = *out;

	(void)kith_value_u64(kith_value_get(map, key), &v);
	if (v < 1 || v > ROW_MAX)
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
	return object(why, size, "kind", "must be tcp, http, exec or ttl");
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
	return true;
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
			return object(why, size, "headers", "must fit 511 bytes, counting one extra per header");
		memcpy(check->headers + len, line.p, line.len);
		len += line.len;
		check->headers[len++] = '\n';
	}
	return true;
}

/* --- targets --------------------------------------------------------------------------------- */

/* A port from 1, and nothing behind it. */
static bool is_port(const char *text)
{
	const size_t len = strspn(text, "0123456789");
	uint32_t port = 0;

	if (len == 0 || len > 5 || text[len] != '\0')
		return false;
	for (size_t i = 0; i < len; i++)
		port = 10 * port + (uint32_t)(text[i] - '0');
	return port >= 1 && port <= UINT16_MAX;
}

/* A port alone is one of this host. */
static bool fit_tcp(char target[KITH_CHECK_TARGET_MAX + 1])
{
	char host[KITH_CHECK_TARGET_MAX + 1];
	const char *colon = strrchr(target, ':');
	struct kith_addr a;
	struct kith_text t;

	if (is_port(target)) {
		memcpy(host, target, strlen(target) + 1);
		kith_text_init(&t, target, KITH_CHECK_TARGET_MAX + 1);
		kith_text_str(&t, "127.0.0.1:");
		kith_text_str(&t, host);
		return true;
	}
	if (kith_addr_scan(target, 0, &a) == 0)
		return a.port != 0;
	if (colon == NULL || !is_port(colon + 1))
		return false;
	memcpy(host, target, (size_t)(colon - target));
	host[colon - target] = '\0';
	return strchr(host, ':') == NULL && kith_addr_is_host(host);
}

static bool is_url(const char *target)
{
	const char *rest = strncmp(target, "http://", 7) == 0	 ? target + 7
			   : strncmp(target, "https://", 8) == 0 ? target + 8
								 : "";

	return *rest != '\0' && *rest != '/' && strchr(target, ' ') == NULL;
}

static bool fit_target(struct kith_check *check, char *why, size_t size)
{
	switch (check->kind) {
	case KITH_CHECK_TCP:
		return fit_tcp(check->target) || object(why, size, "target", "must be HOST:PORT, or a port");
	case KITH_CHECK_HTTP:
		return is_url(check->target) ||
		       object(why, size, "target", "must be a URL that begins with http:// or https://");
	case KITH_CHECK_EXEC:
		return check->target[0] != '\0' || object(why, size, "target", "must be a command");
	case KITH_CHECK_TTL:
	case KITH_CHECK_KIND_COUNT:
		break;
	}
	return check->target[0] == '\0' || object(why, size, "target", "must be omitted for kind ttl");
}

static size_t target_max(enum kith_check_kind kind)
{
	if (kind == KITH_CHECK_EXEC)
		return KITH_CHECK_COMMAND_MAX;
	return KITH_CHECK_TARGET_MAX;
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
	    !read_method(map, &c, why, size) || !read_headers(map, &c, why, size) ||
	    !read_initial(map, &c.initial, why, size) ||
	    !read_ms(map, "interval_ms", &c.interval_ms, why, size) ||
	    !read_ms(map, "timeout_ms", &c.timeout_ms, why, size) ||
	    !read_row(map, "passes", &c.passes, why, size) ||
	    !read_row(map, "failures", &c.failures, why, size) || !fit_target(&c, why, size))
		return KITH_EINVAL;
	(void)kith_value_bool(kith_value_get(map, "insecure"), &c.is_insecure);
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

void kith_check_write_keys(struct kith_writer *w, const struct kith_check *check)
{
	kith_write_key_text(w, "id", check->id);
	kith_write_key_text(w, "name", check->name);
	kith_write_key_text(w, "kind", kith_check_kind_name(check->kind));
	kith_write_key_text(w, "target", check->target);
	kith_write_key_u64(w, "interval_ms", check->interval_ms);
	kith_write_key_u64(w, "timeout_ms", check->timeout_ms);
	kith_write_key_u64(w, "passes", check->passes);
	kith_write_key_u64(w, "failures", check->failures);
	kith_write_key_text(w, "initial", kith_service_health_name(check->initial));
	kith_write_key_bool(w, "insecure", check->is_insecure);
	if (check->method[0] != '\0')
		kith_write_key_text(w, "method", check->method);
	if (check->headers[0] != '\0')
		write_headers(w, check->headers);
}

void kith_check_write(struct kith_writer *w, const struct kith_check *check)
{
	kith_write_map(w);
	kith_check_write_keys(w, check);
	kith_write_end(w);
}

bool kith_check_is_same(const struct kith_check *a, const struct kith_check *b)
{
	return strcmp(a->id, b->id) == 0 && strcmp(a->name, b->name) == 0 &&
	       strcmp(a->target, b->target) == 0 && strcmp(a->method, b->method) == 0 &&
	       strcmp(a->headers, b->headers) == 0 && a->kind == b->kind && a->initial == b->initial &&
	       a->interval_ms == b->interval_ms && a->timeout_ms == b->timeout_ms &&
	       a->passes == b->passes && a->failures == b->failures && a->is_insecure == b->is_insecure;
}

void kith_check_note(char note[KITH_SERVICE_NOTE_MAX + 1], const char *output)
{
	size_t len = 0;

	while (len < KITH_SERVICE_NOTE_MAX && (unsigned char)output[len] >= ' ' && output[len] != 0x7f)
		len++;
	while (len > 0 && ((unsigned char)output[len] & 0xC0) == 0x80)
		len--;
	if (!kith_text_is_line(output, len))
		len = 0;
	memcpy(note, output, len);
	note[len] = '\0';
}
