/* SPDX-License-Identifier: ISC */
#include "daemon/config/services.h"
#include "base/mem.h"
#include "base/text.h"
#include <stdlib.h>
#include <string.h>

enum { BAD = 78, NO_MEMORY = 71, MAP_TOKENS = 16384 };
/* In a section, before it is validated: those of each kind, and those of tags. */
enum { CHECKS_MAX = (KITH_CHECK_KIND_COUNT + 1) * KITH_CHECKS_MAX };
/* Fits tags, meta and the headers of each check at their limits, and the other settings. */
enum { MAP_MAX = (3 + 2 * CHECKS_MAX) * KITH_OPTION_VALUES_MAX * KITH_OPTION_TEXT_MAX };

/* --- a section as a map ---------------------------------------------------------------------- */

static size_t values_of(const struct kith_conf_service *s, enum kith_field_id id)
{
	return kith_conf_service_values(s, id);
}

static bool get_value(const void *ctx, enum kith_field_id id, size_t i, struct kith_field_value *out)
{
	if (i >= values_of(ctx, id))
		return false;
	*out = (struct kith_field_value){kith_conf_service_text(ctx, id, i),
					 kith_conf_service_number(ctx, id, i)};
	return true;
}

static struct kith_field_source source_of(const struct kith_conf_service *s)
{
	return (struct kith_field_source){get_value, s};
}

static bool write_map(struct kith_buf *buf, const struct kith_conf_service *s)
{
	struct kith_writer w;

	kith_write_init(&w, &kith_form_msgpack, buf);
	kith_write_map(&w);
	kith_write_key_text(&w, "name", kith_conf_service_name(s));
	kith_fields_write(&w, source_of(s));
	kith_write_end(&w);
	return kith_write_done(&w);
}

/* --- and as a definition --------------------------------------------------------------------- */

/* These settings are validated only here, and none of them may contain a blank. */
static const char *comment_hint(const struct kith_conf_service *s)
{
	static const enum kith_field_id ids[] = {KITH_FIELD_CHECK_TCP, KITH_FIELD_CHECK_HTTP,
						 KITH_FIELD_CHECK_GRPC, KITH_FIELD_CHECK_METHOD,
						 KITH_FIELD_CHECK_TLS_NAME, KITH_FIELD_CHECK_UDP};
	const char *hint = "";

	for (size_t i = 0; i < sizeof ids / sizeof *ids; i++)
		for (size_t k = 0; k < values_of(s, ids[i]) && *hint == '\0'; k++)
			hint = kith_conf_comment_hint(kith_conf_service_text(s, ids[i], k));
	return hint;
}

/* Reports `why` with the setting in place of its argument. The value stays out of the log, because a
 * URL or a header can hold a secret. */
static void blame_setting(const struct kith_conf_service *s, struct kith_report *r, const char *why)
{
	const char *problem = why;
	char names[96];
	struct kith_text t;

	kith_text_init(&t, names, sizeof names);
	for (enum kith_field_id id = 0; id < KITH_FIELD_COUNT; id++) {
		const struct kith_field *f = &kith_fields[id];
		const char *found = kith_argument_problem(why, kith_field_argument(f));

		if (found == NULL && id == KITH_FIELD_CHECK_TAG)
			found = kith_argument_problem(why, f->arg);
		if (found == NULL || values_of(s, id) == 0)
			continue;
		kith_text_str(&t, problem != why ? "or " : "");
		kith_text_str(&t, f->setting);
		kith_text_str(&t, f->setting[strlen(f->setting) - 1] == '.' ? "* " : " ");
		problem = found;
	}
	kith_conf_service_blame(s, r, "%s%s%s", names, problem, comment_hint(s));
}

/* Stores a clone, which is far smaller than a definition with room for all checks. */
static int read_section(struct kith_definition **out, const struct kith_conf_service *s,
			struct kith_report *r)
{
	const struct kith_tree_limits limits = {.len = MAP_MAX, .tokens = MAP_TOKENS, .depth = 4};
	const struct kith_field *unused = kith_fields_unused(source_of(s));
	struct kith_definition d;
	struct kith_tree *tree;
	struct kith_buf buf;
	char why[160];
	int code = NO_MEMORY;

	if (unused != NULL) {
		kith_conf_service_blame(s, r, "%s needs a check of the kind %s; add one, or remove it",
					unused->setting, unused->kinds);
		return BAD;
	}
	tree = kith_tree_new(&kith_alloc_libc);
	kith_buf_init(&buf, &kith_alloc_libc, MAP_MAX);
	if (tree != NULL && write_map(&buf, s)) {
		kith_tree_start(tree, &limits);
		if (kith_tree_feed(tree, buf.p, buf.len) == 1) {
			if (kith_definition_read_configured(kith_tree_root(tree), &d, why,
							    sizeof why) != 0) {
				blame_setting(s, r, why);
				code = BAD;
			} else {
				*out = kith_definition_clone(&kith_alloc_libc, &d);
				code = *out != NULL ? 0 : NO_MEMORY;
			}
		}
	}
	kith_tree_free(&tree);
	kith_buf_fini(&buf);
	return code;
}

/* Returns a setting of the section that has a command, or NULL. */
static const char *command_setting(const struct kith_conf_service *s)
{
	const enum kith_field_id tag = KITH_FIELD_CHECK_TAG;

	if (values_of(s, KITH_FIELD_CHECK_EXEC) > 0)
		return "check.exec";
	for (size_t i = 0; i < values_of(s, tag); i++)
		if (kith_field_kind_of(tag, kith_conf_service_text(s, tag, i)) == KITH_FIELD_CHECK_EXEC)
			return "check.tag.* without a URL";
	return NULL;
}

/* Commands are run only where that is said once for all. */
static int check_exec(const struct kith_conf *c, struct kith_report *r)
{
	const bool may_run = kith_conf_number(c, KITH_OPTION_CHECKS_EXEC) == 1;
	const size_t count = may_run ? 0 : kith_conf_service_count(c);
	int code = 0;

	for (size_t i = 0; i < count; i++) {
		const struct kith_conf_service *s = kith_conf_service_at(c, i);
		const char *setting = command_setting(s);

		if (setting == NULL)
			continue;
		kith_conf_service_blame(s, r, "%s runs a command as kithd's user; allow that with "
				       "exec = yes in [checks]", setting);
		code = BAD;
	}
	return code;
}

static int check_ids(const struct kith_services *s, const struct kith_conf *c, struct kith_report *r)
{
	int code = 0;

	for (uint32_t i = 0; i < s->count; i++) {
		for (uint32_t k = 0; k < i; k++) {
			if (strcmp(s->all[i]->id, s->all[k]->id) != 0)
				continue;
			kith_conf_service_blame(kith_conf_service_at(c, i), r,
						"id '%s' is already used by [service.%s]; set another id",
						s->all[i]->id, s->all[k]->name);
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

	*out = (struct kith_services){.all = NULL};
	out->all = (struct kith_definition **)calloc(count + 1, sizeof(struct kith_definition *));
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
	for (uint32_t i = 0; i < s->count; i++)
		kith_mem_free(&kith_alloc_libc, s->all[i]);
	free((void *)s->all);
	*s = (struct kith_services){.all = NULL};
}

int kith_services_blame(const struct kith_conf *c, size_t i, int error, const char *node,
			struct kith_report *r)
{
	const struct kith_conf_service *s = kith_conf_service_at(c, i);
	const bool has_addrs = values_of(s, KITH_FIELD_ADDRESS) > 0;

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
