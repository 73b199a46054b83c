/* SPDX-License-Identifier: ISC */
#include "daemon/config/services.h"
#include "base/mem.h"
#include <stdlib.h>
#include <string.h>

enum { BAD = 78, NO_MEMORY = 71, MAP_TOKENS = 1024 };
/* Fits tags, meta and headers at their limits, and the other settings. */
enum { MAP_MAX = 4 * KITH_OPTION_VALUES_MAX * KITH_OPTION_TEXT_MAX };

/* --- a section as a map ---------------------------------------------------------------------- */

static size_t values_of(const struct kith_conf_service *s, enum kith_service_option_id id)
{
	return kith_conf_service_values(s, id);
}

static void write_number(struct kith_writer *w, const char *key, const struct kith_conf_service *s,
			 enum kith_service_option_id id)
{
	if (values_of(s, id) > 0)
		kith_write_key_u64(w, key, (uint64_t)kith_conf_service_number(s, id, 0));
}

static void write_list(struct kith_writer *w, const char *key, const struct kith_conf_service *s,
		       enum kith_service_option_id id)
{
	kith_write_key_array(w, key);
	for (size_t i = 0; i < values_of(s, id); i++)
		kith_write_text(w, kith_conf_service_text(s, id, i));
	kith_write_end(w);
}

/* From values "KEY=VALUE". */
static void write_pairs(struct kith_writer *w, const char *key, const struct kith_conf_service *s,
			enum kith_service_option_id id, bool are_numbers)
{
	kith_write_key_map(w, key);
	for (size_t i = 0; i < values_of(s, id); i++) {
		const char *text = kith_conf_service_text(s, id, i), *equals = strchr(text, '=');

		kith_write_keyn(w, text, (size_t)(equals - text));
		if (are_numbers)
			kith_write_u64(w, (uint64_t)kith_conf_service_number(s, id, i));
		else
			kith_write_text(w, equals + 1);
	}
	kith_write_end(w);
}

static void write_check(struct kith_writer *w, const struct kith_conf_service *s, enum kith_check_kind kind,
			enum kith_service_option_id id)
{
	const bool is_ttl = kind == KITH_CHECK_TTL;
	const int64_t interval =
		kith_conf_service_number(s, is_ttl ? id : KITH_SERVICE_OPTION_CHECK_INTERVAL, 0);

	kith_write_map(w);
	kith_write_key_text(w, "kind", kith_check_kind_name(kind));
	kith_write_key_text(w, "target", is_ttl ? "" : kith_conf_service_text(s, id, 0));
	kith_write_key_u64(w, "interval_ms", (uint64_t)(interval / KITH_MS));
	kith_write_key_u64(w, "timeout_ms",
			   (uint64_t)(kith_conf_service_number(s, KITH_SERVICE_OPTION_CHECK_TIMEOUT, 0) /
				      KITH_MS));
	write_number(w, "passes", s, KITH_SERVICE_OPTION_CHECK_PASSES);
	write_number(w, "failures", s, KITH_SERVICE_OPTION_CHECK_FAILURES);
	kith_write_key_text(w, "initial", kith_conf_service_text(s, KITH_SERVICE_OPTION_CHECK_INITIAL, 0));
	if (values_of(s, KITH_SERVICE_OPTION_CHECK_METHOD) > 0)
		kith_write_key_text(w, "method",
				    kith_conf_service_text(s, KITH_SERVICE_OPTION_CHECK_METHOD, 0));
	if (kind == KITH_CHECK_HTTP)
		write_list(w, "headers", s, KITH_SERVICE_OPTION_CHECK_HEADER);
	kith_write_key_bool(w, "insecure",
			    kith_conf_service_number(s, KITH_SERVICE_OPTION_CHECK_INSECURE, 0) == 1);
	kith_write_end(w);
}

static void write_checks(struct kith_writer *w, const struct kith_conf_service *s)
{
	static const enum kith_service_option_id ids[KITH_CHECK_KIND_COUNT] = {
#define X(upper, lower, help) [KITH_CHECK_##upper] = KITH_SERVICE_OPTION_CHECK_##upper,
		KITH_CHECK_KINDS(X)
#undef X
	};

	kith_write_key_array(w, "checks");
	for (int kind = 0; kind < KITH_CHECK_KIND_COUNT; kind++)
		if (values_of(s, ids[kind]) > 0)
			write_check(w, s, (enum kith_check_kind)kind, ids[kind]);
	kith_write_end(w);
}

static bool write_map(struct kith_buf *buf, const struct kith_conf_service *s)
{
	struct kith_writer w;

	kith_write_init(&w, &kith_form_msgpack, buf);
	kith_write_map(&w);
	kith_write_key_text(&w, "name", kith_conf_service_name(s));
	if (values_of(s, KITH_SERVICE_OPTION_ID) > 0)
		kith_write_key_text(&w, "id", kith_conf_service_text(s, KITH_SERVICE_OPTION_ID, 0));
	write_number(&w, "port", s, KITH_SERVICE_OPTION_PORT);
	write_number(&w, "weight", s, KITH_SERVICE_OPTION_WEIGHT);
	write_list(&w, "addrs", s, KITH_SERVICE_OPTION_ADDRESS);
	write_list(&w, "tags", s, KITH_SERVICE_OPTION_TAG);
	write_pairs(&w, "ports", s, KITH_SERVICE_OPTION_PORT_OF, true);
	write_pairs(&w, "meta", s, KITH_SERVICE_OPTION_META, false);
	write_checks(&w, s);
	if (values_of(s, KITH_SERVICE_OPTION_EXTERNAL) > 0)
		kith_write_key_bool(&w, "external",
				    kith_conf_service_number(s, KITH_SERVICE_OPTION_EXTERNAL, 0) == 1);
	if (values_of(s, KITH_SERVICE_OPTION_FAIL_OPEN) > 0)
		kith_write_key_bool(&w, "fail_open",
				    kith_conf_service_number(s, KITH_SERVICE_OPTION_FAIL_OPEN, 0) == 1);
	kith_write_end(&w);
	return kith_write_done(&w);
}

/* --- and as a definition --------------------------------------------------------------------- */

/* These settings are validated only here, and none of them may contain a blank. */
static const char *comment_hint(const struct kith_conf_service *s)
{
	static const enum kith_service_option_id ids[] = {KITH_SERVICE_OPTION_CHECK_TCP,
							  KITH_SERVICE_OPTION_CHECK_HTTP,
							  KITH_SERVICE_OPTION_CHECK_METHOD};
	const char *hint = "";

	for (size_t i = 0; i < sizeof ids / sizeof *ids && *hint == '\0'; i++)
		if (values_of(s, ids[i]) > 0)
			hint = kith_conf_comment_hint(kith_conf_service_text(s, ids[i], 0));
	return hint;
}

static int read_section(struct kith_definition *d, const struct kith_conf_service *s, struct kith_report *r)
{
	const struct kith_tree_limits limits = {.len = MAP_MAX, .tokens = MAP_TOKENS, .depth = 4};
	struct kith_tree *tree = kith_tree_new(&kith_alloc_libc);
	struct kith_buf buf;
	char why[160];
	int code = NO_MEMORY;

	kith_buf_init(&buf, &kith_alloc_libc, MAP_MAX);
	if (tree != NULL && write_map(&buf, s)) {
		kith_tree_start(tree, &limits);
		if (kith_tree_feed(tree, buf.p, buf.len) == 1) {
			code = 0;
			if (kith_definition_read_configured(kith_tree_root(tree), d, why,
							    sizeof why) != 0) {
				kith_conf_service_blame(s, r, "%s%s", why, comment_hint(s));
				code = BAD;
			}
		}
	}
	kith_tree_free(&tree);
	kith_buf_fini(&buf);
	return code;
}

/* Commands are run only where that is said once for all. */
static int check_exec(const struct kith_conf *c, struct kith_report *r)
{
	const bool may_run = kith_conf_number(c, KITH_OPTION_CHECKS_EXEC) == 1;
	const size_t count = may_run ? 0 : kith_conf_service_count(c);
	int code = 0;

	for (size_t i = 0; i < count; i++) {
		const struct kith_conf_service *s = kith_conf_service_at(c, i);

		if (values_of(s, KITH_SERVICE_OPTION_CHECK_EXEC) == 0)
			continue;
		kith_conf_service_blame(s, r, "check.exec runs a command as kithd's user; allow that with "
				       "exec = yes in [checks]");
		code = BAD;
	}
	return code;
}

static int check_ids(const struct kith_services *s, const struct kith_conf *c, struct kith_report *r)
{
	int code = 0;

	for (uint32_t i = 0; i < s->count; i++) {
		for (uint32_t k = 0; k < i; k++) {
			if (strcmp(s->all[i].id, s->all[k].id) != 0)
				continue;
			kith_conf_service_blame(kith_conf_service_at(c, i), r,
						"id '%s' is already used by [service.%s]; set another id",
						s->all[i].id, s->all[k].name);
			code = BAD;
			break;
		}
	}
	return code;
}

int kith_services_read(struct kith_services *out, const struct kith_conf *c, struct kith_report *r)
{
	const size_t count = kith_conf_service_count(c);
	int code = 0;

	*out = (struct kith_services){.all = calloc(count + 1, sizeof *out->all)};
	if (out->all == NULL)
		code = NO_MEMORY;
	for (size_t i = 0; i < count && code != NO_MEMORY; i++) {
		const int one = read_section(&out->all[i], kith_conf_service_at(c, i), r);

		code = one != 0 ? one : code;
		out->count++;
	}
	if (code == 0)
		code = check_ids(out, c, r);
	if (code == 0)
		code = check_exec(c, r);
	if (code == NO_MEMORY)
		kith_report_add(r, NULL, 0, "out of memory");
	if (code != 0)
		kith_services_free(out);
	return code;
}

void kith_services_free(struct kith_services *s)
{
	free(s->all);
	*s = (struct kith_services){.all = NULL};
}

int kith_services_blame(const struct kith_conf *c, size_t i, int error, const char *node,
			struct kith_report *r)
{
	const struct kith_conf_service *s = kith_conf_service_at(c, i);
	const bool has_addrs = values_of(s, KITH_SERVICE_OPTION_ADDRESS) > 0;

	switch (error) {
	case KITH_ERIGHT:
		kith_conf_service_blame(s, r,
					"the certificate of this host does not allow the name%s; on the "
					"host with the authority file: kith renew %s --file --service "
					"'%s'%s; then here, with kithd stopped: kith join FILE",
					has_addrs ? " or an external address" : "", node,
					kith_conf_service_name(s), has_addrs ? " --external" : "");
		return BAD;
	case KITH_ETOOBIG:
		kith_conf_service_blame(s, r, "its tags and meta exceed 8 KiB, or its other settings about "
					"800 bytes; shorten them");
		return BAD;
	case KITH_EFULL:
		kith_conf_service_blame(s, r, "this host has reached its limit of services; remove one");
		return BAD;
	case KITH_ENOMEM:
		kith_report_add(r, NULL, 0, "out of memory");
		return NO_MEMORY;
	default:
		kith_conf_service_blame(s, r, "%s", kith_strerror(error));
		return BAD;
	}
}
