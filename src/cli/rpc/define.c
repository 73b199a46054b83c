/* SPDX-License-Identifier: ISC */
#include "cli/rpc/define.h"

#include <string.h>

enum kith_exit kith_define_read(struct kith_cli *c, const char *what, const char *text,
				char name[KITH_DEFINE_NAME_MAX], unsigned long *port)
{
	const char *colon = strrchr(text, ':');
	size_t len = strlen(text);

	*port = 0;
	if (colon != NULL && kith_number_parse(colon + 1, 1, 65535, port))
		len = (size_t)(colon - text);
	else if (colon != NULL && colon[1] >= '0' && colon[1] <= '9')
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "%s: '%s' is not a port from 1 to 65535",
				     what, colon + 1);
	if (len == 0 || len >= KITH_DEFINE_NAME_MAX)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "examples: web, web:8080",
				     "%s: '%s' is not NAME or NAME:PORT", what, text);
	memcpy(name, text, len);
	name[len] = '\0';
	return KITH_EXIT_YES;
}

static void write_list(struct kith_writer *w, const char *key, const struct kith_args *a, const char *flag)
{
	unsigned at = 0;
	const char *value;

	kith_write_key_array(w, key);
	while ((value = kith_args_next(a, flag, &at)) != NULL)
		kith_write_text(w, value);
	kith_write_end(w);
}

/* "KEY=VALUE", as often as it is given. */
static enum kith_exit write_meta(struct kith_cli *c, const struct kith_args *a, struct kith_writer *w)
{
	enum kith_exit got = KITH_EXIT_YES;
	unsigned at = 0;
	const char *value;

	kith_write_key_map(w, "meta");
	while (got == KITH_EXIT_YES && (value = kith_args_next(a, "meta", &at)) != NULL) {
		const char *equals = strchr(value, '=');

		if (equals == NULL || equals == value) {
			got = kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
					    "--meta: '%s' is not KEY=VALUE", value);
			break;
		}
		kith_write_keyn(w, value, (size_t)(equals - value));
		kith_write_text(w, equals + 1);
	}
	kith_write_end(w);
	return got;
}

/* --- checks ---------------------------------------------------------------------------------- */

/* A duration that a flag may have, as milliseconds under `key`. */
static enum kith_exit write_ms(struct kith_cli *c, const struct kith_args *a, const char *flag,
			       const char *key, struct kith_writer *w)
{
	const char *text = kith_args_get(a, flag);
	int64_t ms;

	if (text == NULL)
		return KITH_EXIT_YES;
	if (!kith_duration_parse(text, &ms))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "--%s: '%s' is not a duration: use 5s, 1m or 2h",
				     flag, text);
	kith_write_key_u64(w, key, (uint64_t)ms);
	return KITH_EXIT_YES;
}

static enum kith_exit write_row(struct kith_cli *c, const struct kith_args *a, const char *flag,
				const char *key, struct kith_writer *w)
{
	const char *text = kith_args_get(a, flag);
	unsigned long number;

	if (text == NULL)
		return KITH_EXIT_YES;
	if (!kith_number_parse(text, 1, 1000, &number))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "--%s: '%s' is not a number from 1 to 1000",
				     flag, text);
	kith_write_key_u64(w, key, number);
	return KITH_EXIT_YES;
}

static const struct {
	const char *flag, *kind, *interval; /* the flag that has the interval */
} kinds[] = {
	{"check-tcp", "tcp", "check-interval"},
	{"check-http", "http", "check-interval"},
	{"check-ttl", "ttl", "check-ttl"},
};

static bool has_check(const struct kith_args *a)
{
	bool has = false;

	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		has |= kith_args_has(a, kinds[i].flag);
	return has;
}

/* Says how there is something to be done, but not what. */
static enum kith_exit refuse_vain(struct kith_cli *c, const struct kith_args *a)
{
	static const char *const vain[] = {"check-interval", "check-timeout",  "check-passes",
					   "check-failures", "check-insecure", "check-method",
					   "check-header",   "deregister-after"};

	for (size_t i = 0; i < sizeof(vain) / sizeof(vain[0]); i++)
		if (kith_args_has(a, vain[i]))
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
					     "add --check-tcp, --check-http or --check-ttl",
					     "--%s needs a health check", vain[i]);
	return KITH_EXIT_YES;
}

static enum kith_exit write_checks(struct kith_cli *c, const struct kith_args *a, struct kith_writer *w)
{
	enum kith_exit got = KITH_EXIT_YES;

	if (!has_check(a))
		return refuse_vain(c, a);
	kith_write_key_array(w, "checks");
	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]) && got == KITH_EXIT_YES; i++) {
		const char *target = kith_args_get(a, kinds[i].flag);

		if (target == NULL)
			continue;
		kith_write_map(w);
		kith_write_key_text(w, "kind", kinds[i].kind);
		if (strcmp(kinds[i].interval, kinds[i].flag) != 0)
			kith_write_key_text(w, "target", target);
		kith_write_key_bool(w, "insecure", kith_args_has(a, "check-insecure"));
		if (kith_args_has(a, "check-method"))
			kith_write_key_text(w, "method", kith_args_get(a, "check-method"));
		if (kith_args_has(a, "check-header"))
			write_list(w, "headers", a, "check-header");
		got = write_ms(c, a, kinds[i].interval, "interval_ms", w);
		if (got == KITH_EXIT_YES)
			got = write_ms(c, a, "check-timeout", "timeout_ms", w);
		if (got == KITH_EXIT_YES)
			got = write_row(c, a, "check-passes", "passes", w);
		if (got == KITH_EXIT_YES)
			got = write_row(c, a, "check-failures", "failures", w);
		kith_write_end(w);
	}
	kith_write_end(w);
	return got == KITH_EXIT_YES ? write_ms(c, a, "deregister-after", "deregister_after_ms", w) : got;
}

/* --- the whole ------------------------------------------------------------------------------- */

enum kith_exit kith_define_write(struct kith_cli *c, const struct kith_args *a, const char *name,
				 unsigned long port, struct kith_writer *w)
{
	const char *weight = kith_args_get(a, "weight");
	unsigned long number = 0;
	enum kith_exit got;

	if (weight != NULL && !kith_number_parse(weight, 0, 65535, &number))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "--weight: '%s' is not a number from 0 to 65535", weight);
	kith_write_key_text(w, "name", name);
	kith_write_key_text(w, "id", kith_define_id(a, name));
	kith_write_key_u64(w, "port", port);
	if (weight != NULL)
		kith_write_key_u64(w, "weight", number);
	if (kith_args_has(a, "fail-open"))
		kith_write_key_bool(w, "fail_open", true);
	write_list(w, "addrs", a, "addr");
	write_list(w, "tags", a, "tag");
	got = write_meta(c, a, w);
	return got == KITH_EXIT_YES ? write_checks(c, a, w) : got;
}

const char *kith_define_id(const struct kith_args *a, const char *name)
{
	const char *id = kith_args_get(a, "id");

	return id != NULL ? id : name;
}
