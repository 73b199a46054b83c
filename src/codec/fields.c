/* SPDX-License-Identifier: ISC */
#include "codec/fields.h"
#include "base/ascii.h"

/* clang-format off */
#define ROW(place, name, arg, type, least, greatest, setting, most, preset, label, use, flag, value, \
	    kinds, help) \
	[KITH_FIELD_##name] = {place, KITH_VALUE_##type, least, greatest, arg, setting, flag, kinds, \
			       IS_##label},
#define IS_LABEL true
#define IS_NO_LABEL false
#define SERVICE_ROW(...) ROW(KITH_PLACE_SERVICE, __VA_ARGS__)
#define KIND_ROW(...) ROW(KITH_PLACE_KIND, __VA_ARGS__)
#define CHECK_ROW(...) ROW(KITH_PLACE_CHECK, __VA_ARGS__)

const struct kith_field kith_fields[KITH_FIELD_COUNT] = {
	KITH_SERVICE_FIELDS(SERVICE_ROW)
	KITH_KIND_FIELDS(KIND_ROW)
	KITH_CHECK_FIELDS(CHECK_ROW)
};
/* clang-format on */

bool kith_field_is_secret(enum kith_field_id id)
{
	return id == KITH_FIELD_CHECK_HTTP || id == KITH_FIELD_CHECK_EXEC ||
	       id == KITH_FIELD_CHECK_TAG || id == KITH_FIELD_CHECK_HEADER ||
	       id == KITH_FIELD_CHECK_BODY || id == KITH_FIELD_CHECK_CONTAINS;
}

static bool has_scheme(const char *text, const char *scheme)
{
	for (; *scheme != '\0'; text++, scheme++)
		if (kith_ascii_lower(*text) != (uint8_t)*scheme)
			return false;
	return true;
}

bool kith_field_is_url(const char *target)
{
	return has_scheme(target, "http://") || has_scheme(target, "https://");
}

enum kith_field_id kith_field_kind_of(enum kith_field_id id, const char *text)
{
	if (id != KITH_FIELD_CHECK_TAG)
		return id;
	return kith_field_is_url(strchr(text, '=') + 1) ? KITH_FIELD_CHECK_HTTP
							: KITH_FIELD_CHECK_EXEC;
}

static bool is_given(struct kith_field_source source, enum kith_field_id id)
{
	struct kith_field_value v;

	return source.get(source.ctx, id, 0, &v);
}

static bool is_given_kind(struct kith_field_source source, enum kith_field_id id)
{
	return kith_fields[id].place == KITH_PLACE_KIND && is_given(source, id);
}

/* Configurations and stored services may have a method and headers with any kind but gRPC. */
static bool suits_all_kinds(struct kith_field_source source, enum kith_field_id id)
{
	if (id == KITH_FIELD_CHECK_METHOD || id == KITH_FIELD_CHECK_HEADER)
		return !is_given(source, KITH_FIELD_CHECK_GRPC);
	return kith_fields[id].kinds[0] == '\0';
}

static bool applies_to(struct kith_field_source source, enum kith_field_id id,
		       enum kith_field_id kind)
{
	struct kith_field_value tls;

	if (id == KITH_FIELD_CHECK_TLS_NAME && kind != KITH_FIELD_CHECK_HTTP &&
	    !(source.get(source.ctx, KITH_FIELD_CHECK_TLS, 0, &tls) && tls.number == 1))
		return false;
	return suits_all_kinds(source, id) ||
	       strstr(kith_fields[id].kinds, kith_fields[kind].arg) != NULL;
}

static void write_value(struct kith_writer *w, enum kith_field_type type, struct kith_field_value v)
{
	if (type == KITH_VALUE_PAIRS) {
		kith_write_keyn(w, v.text, strcspn(v.text, "="));
		kith_write_text(w, strchr(v.text, '=') + 1);
	} else if (type == KITH_VALUE_PORTS) {
		kith_write_keyn(w, v.text, (size_t)(strrchr(v.text, '=') - v.text));
		kith_write_u64(w, (uint64_t)v.number);
	} else if (type == KITH_VALUE_NUMBER || type == KITH_VALUE_DURATION) {
		kith_write_u64(
			w, (uint64_t)(type == KITH_VALUE_NUMBER ? v.number : v.number / KITH_MS));
	} else if (type == KITH_VALUE_SWITCH) {
		kith_write_bool(w, v.number == 1);
	} else {
		kith_write_text(w, v.text);
	}
}

static void write_field(struct kith_writer *w, struct kith_field_source source,
			enum kith_field_id id)
{
	const enum kith_field_type type = kith_fields[id].type;
	const bool is_list = type == KITH_VALUE_TEXTS || type == KITH_VALUE_HOSTS;
	const bool is_map = type == KITH_VALUE_PAIRS || type == KITH_VALUE_PORTS;
	struct kith_field_value v;

	if (!source.get(source.ctx, id, 0, &v))
		return;
	kith_write_key(w, kith_fields[id].arg);
	if (!is_list && !is_map) {
		write_value(w, type, v);
		return;
	}
	if (is_map)
		kith_write_map(w);
	else
		kith_write_array(w);
	for (size_t i = 0; source.get(source.ctx, id, i, &v); i++)
		write_value(w, type, v);
	kith_write_end(w);
}

/* A TTL is its check's interval. Only a result grants a tag, and the first failure removes it.
 * The expected response is the health check's, so that its 401 cannot grant a role. */
static bool is_fixed(enum kith_field_id field, enum kith_field_id id)
{
	if (field == KITH_FIELD_CHECK_TAG)
		return id == KITH_FIELD_CHECK_FAILURES || id == KITH_FIELD_CHECK_WARN_AFTER ||
		       id == KITH_FIELD_CHECK_INITIAL || id == KITH_FIELD_CHECK_CODES ||
		       id == KITH_FIELD_CHECK_CONTAINS;
	return field == KITH_FIELD_CHECK_TTL && id == KITH_FIELD_CHECK_INTERVAL;
}

static void write_check(struct kith_writer *w, struct kith_field_source source,
			enum kith_field_id field, struct kith_field_value target)
{
	const enum kith_field_id kind = kith_field_kind_of(field, target.text);

	kith_write_map(w);
	if (field == KITH_FIELD_CHECK_TAG) {
		kith_write_key(w, "tag");
		kith_write_textn(w, target.text, strcspn(target.text, "="));
		target.text = strchr(target.text, '=') + 1;
	}
	kith_write_key_text(w, "kind", kith_fields[kind].arg);
	kith_write_key(w, kith_field_argument(&kith_fields[kind]));
	write_value(w, kith_fields[kind].type, target);
	for (enum kith_field_id id = 0; id < KITH_FIELD_COUNT; id++)
		if (kith_fields[id].place == KITH_PLACE_CHECK && applies_to(source, id, kind) &&
		    !is_fixed(field, id))
			write_field(w, source, id);
	kith_write_end(w);
}

void kith_fields_write_service(struct kith_writer *w, struct kith_field_source source)
{
	for (enum kith_field_id id = 0; id < KITH_FIELD_COUNT; id++)
		if (kith_fields[id].place == KITH_PLACE_SERVICE)
			write_field(w, source, id);
}

void kith_fields_write_checks(struct kith_writer *w, struct kith_field_source source)
{
	struct kith_field_value target;

	/* Further checks of a kind go last, so that the first ones keep their default ids. */
	for (size_t i = 0; i < KITH_CHECKS_MAX; i++)
		for (enum kith_field_id id = 0; id < KITH_FIELD_COUNT; id++)
			if (id != KITH_FIELD_CHECK_TAG && is_given_kind(source, id) &&
			    source.get(source.ctx, id, i, &target))
				write_check(w, source, id, target);
	for (size_t i = 0; source.get(source.ctx, KITH_FIELD_CHECK_TAG, i, &target); i++)
		write_check(w, source, KITH_FIELD_CHECK_TAG, target);
}

void kith_fields_write(struct kith_writer *w, struct kith_field_source source)
{
	kith_fields_write_service(w, source);
	if (!kith_fields_have_check(source))
		return;
	kith_write_key_array(w, "checks");
	kith_fields_write_checks(w, source);
	kith_write_end(w);
}

static bool is_used(struct kith_field_source source, enum kith_field_id id)
{
	struct kith_field_value v;

	for (enum kith_field_id field = 0; field < KITH_FIELD_COUNT; field++)
		for (size_t i = 0;
		     is_given_kind(source, field) && source.get(source.ctx, field, i, &v); i++)
			if (applies_to(source, id, kith_field_kind_of(field, v.text)) &&
			    !is_fixed(field, id))
				return true;
	return false;
}

bool kith_fields_have_check(struct kith_field_source source)
{
	return is_used(source, KITH_FIELD_CHECK_TIMEOUT);
}

const struct kith_field *kith_fields_unused(struct kith_field_source source)
{
	for (enum kith_field_id id = 0; id < KITH_FIELD_COUNT; id++)
		if (!suits_all_kinds(source, id) && is_given(source, id) && !is_used(source, id))
			return &kith_fields[id];
	return NULL;
}

const char *kith_field_argument(const struct kith_field *f)
{
	if (f->place != KITH_PLACE_KIND)
		return f->arg;
	return f->type == KITH_VALUE_DURATION ? "interval_ms" : "target";
}

static const char *after(const char *text, const char *prefix)
{
	const size_t len = strlen(prefix);

	return text != NULL && strncmp(text, prefix, len) == 0 ? text + len : NULL;
}

const char *kith_argument_problem(const char *message, const char *argument)
{
	const char *rest = after(after(after(message, "'"), argument), "' ");
	const char *of_check = after(rest, "of a check ");

	if (after(rest, "is not ") != NULL) /* such a message quotes a value */
		return NULL;
	return of_check != NULL ? of_check : rest;
}
