/* SPDX-License-Identifier: ISC */
#include "containers/service.h"
#include "base/addr.h"
#include "base/ascii.h"
#include "base/duration.h"
#include "base/mem.h"
#include "codec/calls.h"
#include "codec/fields.h"

#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

enum {
	ARGUMENTS_BYTES_MAX = 64 << 10,
	VALUES_MAX = 256,
	SHORT_ID_LEN = 12,
	DEREGISTER_AFTER_MS = 3'600'000
};

struct value {
	enum kith_field_id id;
	json_t *text; /* owned */
	int64_t number;
};

struct builder {
	const struct kith_section *section;
	struct kith_ports ports;
	struct kith_inner_port inner;
	struct kith_addr_set addrs;
	struct value values[VALUES_MAX];
	size_t count;
	char *fault;
};

/* One label, with its key split into a field and the part that the user chose. */
struct line {
	const char *key, *rest, *value;
	enum kith_field_id id;
};

static bool get_value(const void *ctx, enum kith_field_id id, size_t i,
		      struct kith_field_value *out)
{
	const struct builder *b = ctx;

	for (const struct value *v = b->values; v < b->values + b->count; v++)
		if (v->id == id && i-- == 0) {
			*out = (struct kith_field_value){kith_json_text(v->text), v->number};
			return true;
		}
	return false;
}

/* Takes over `text`. A failed allocation makes it NULL. */
static bool add(struct builder *b, enum kith_field_id id, json_t *text, int64_t number)
{
	if (b->count == VALUES_MAX || text == NULL) {
		json_decref(text);
		return kith_fault(b->fault,
				  "it has too many labels; keep at most 64 tags and 64 meta keys");
	}
	b->values[b->count++] = (struct value){id, text, number};
	return true;
}

static void forget_values(struct builder *b)
{
	while (b->count > 0)
		json_decref(b->values[--b->count].text);
}

static struct line line_at(const struct kith_section *s, size_t i)
{
	const json_t *pair = json_array_get(s->lines, i);
	struct line l = {.key = kith_json_text(json_array_get(pair, 0)),
			 .rest = "",
			 .value = kith_json_text(json_array_get(pair, 1))};

	for (l.id = 0; l.id < KITH_FIELD_COUNT; l.id++) {
		const char *setting = kith_fields[l.id].setting;
		const size_t len = strlen(setting);

		if (len > 0 && strncasecmp(l.key, setting, len) == 0 &&
		    (setting[len - 1] == '.') == (l.key[len] != '\0')) {
			l.rest = l.key + len;
			break;
		}
	}
	return l;
}

/* Returns the value of a key, or NULL. */
static const char *find(const struct kith_section *s, const char *key)
{
	for (size_t i = 0; i < json_array_size(s->lines); i++)
		if (strcasecmp(line_at(s, i).key, key) == 0)
			return line_at(s, i).value;
	return NULL;
}

static bool refuse(struct builder *b, const struct line *l, const char *problem)
{
	return kith_fault(b->fault, "%s%.60s %s", b->section->prefix, l->key, problem);
}

static bool add_scalar(struct builder *b, const struct line *l)
{
	const struct kith_field *f = &kith_fields[l->id];
	char problem[KITH_FAULT_SIZE] = "is empty; give a value";
	bool is_valid = *l->value != '\0';
	uint64_t whole = 0;
	int64_t number = 0;

	if (f->type == KITH_VALUE_NUMBER) {
		is_valid = kith_decimal_parse(kith_bytes_of(l->value), (uint64_t)f->greatest,
					      &whole) &&
			   (int64_t)whole >= f->least;
		number = (int64_t)whole;
		snprintf(problem, sizeof(problem),
			 "is '%.12s'; use a number from %" PRId64 " to %" PRId64, l->value,
			 f->least, f->greatest);
	} else if (f->type == KITH_VALUE_DURATION) {
		is_valid = kith_duration_parse(l->value, &number);
		number *= KITH_MS;
		snprintf(problem, sizeof(problem), "is '%.12s'; use a duration such as 5s or 2m",
			 l->value);
	} else if (f->type == KITH_VALUE_SWITCH) {
		number = kith_label_switch(l->value);
		is_valid = number >= 0;
		snprintf(problem, sizeof(problem), "is '%.12s'; use yes or no", l->value);
	}
	return is_valid ? add(b, l->id, json_string(l->value), number) : refuse(b, l, problem);
}

/* Commas separate the tags, and "\," is a comma within one. */
static bool add_tags(struct builder *b, const struct line *l)
{
	char tag[KITH_FIELD_TEXT_MAX];

	if (strlen(l->value) >= sizeof(tag))
		return refuse(b, l, "is too long; use at most 4,095 bytes");
	for (const char *p = l->value; *p != '\0'; p += *p == ',') {
		size_t len = 0;

		for (p += strspn(p, " \t"); *p != '\0' && *p != ','; p++) {
			p += p[0] == '\\' && p[1] == ',';
			tag[len++] = *p;
		}
		while (len > 0 && (tag[len - 1] == ' ' || tag[len - 1] == '\t'))
			len--;
		if (len > 0 && !add(b, l->id, json_stringn(tag, len), 0))
			return false;
	}
	return true;
}

static bool add_named_port(struct builder *b, const struct line *l)
{
	struct kith_inner_port inner;
	struct kith_outer_port outer;

	if (!kith_ports_read(&b->ports, l->value, &inner) ||
	    !kith_ports_translate(&b->ports, inner, false, &outer))
		return false;
	if (!kith_addr_set_narrow(&b->addrs, &outer.addrs))
		return refuse(b, l, "is published at another address; use one for all ports");
	return add(b, l->id, json_sprintf("%s=", l->rest), outer.local.port);
}

static bool is_path(const char *text)
{
	const char *p = text;

	while (*p > ' ' && *p <= '~')
		p++;
	return *text == '/' && *p == '\0';
}

/* The label gives only a path and one of the container's ports, so it cannot choose the server. */
static bool add_check(struct builder *b, const struct line *l)
{
	struct kith_inner_port inner = {b->inner.number, false};
	struct kith_outer_port outer;
	char addr[KITH_ADDR_TEXT_MAX];
	const char *path = l->value;
	uint64_t port = 0;

	if (*path == ':') {
		path += 1 + kith_decimal_scan(path + 1, SIZE_MAX, UINT16_MAX, &port);
		inner.number = (uint16_t)port;
	}
	if (inner.number == 0 || !is_path(path))
		return refuse(b, l, "takes only a path, as in /health or :9090/health");
	return kith_ports_translate(&b->ports, inner, true, &outer) &&
	       add(b, l->id,
		   json_sprintf("%s%shttp://%s%s", l->rest, *l->rest != '\0' ? "=" : "",
				kith_addr_print(&outer.local, addr, sizeof(addr)), path),
		   0);
}

static bool is_reserved_meta(const char *key)
{
	return strncasecmp(key, "kith-", strlen("kith-")) == 0 ||
	       strcasecmp(key, KITH_CONTAINER_KEY) == 0 || strcasecmp(key, KITH_ENGINE_KEY) == 0;
}

static bool add_line(struct builder *b, const struct line *l)
{
	const bool is_network = strcasecmp(l->key, "network") == 0;

	if (!is_network && (l->id == KITH_FIELD_COUNT || !kith_fields[l->id].is_label ||
			    (l->id == KITH_FIELD_META && is_reserved_meta(l->rest))))
		return refuse(b, l, "is not an allowed label; see kith-containers(7)");
	/* The rest of such a key would pass for the start of its value. */
	if (strchr(l->rest, '=') != NULL)
		return refuse(b, l, "has an equals sign in its key; remove that");
	if (*l->rest == '\0' && strcmp(find(b->section, l->key), l->value) != 0)
		return refuse(b, l, "is given twice; remove one");
	switch (l->id) {
	case KITH_FIELD_COUNT:
	case KITH_FIELD_PORT:
		return true; /* these two were read first */
	case KITH_FIELD_TAG:
		return add_tags(b, l);
	case KITH_FIELD_PORT_OF:
		return add_named_port(b, l);
	case KITH_FIELD_META:
		return add(b, l->id, json_sprintf("%s=%s", l->rest, l->value), 0);
	case KITH_FIELD_CHECK_HTTP:
	case KITH_FIELD_CHECK_TAG:
		return add_check(b, l);
	default:
		return add_scalar(b, l);
	}
}

static bool finish_checks(struct builder *b)
{
	const struct kith_field_source source = {get_value, b};
	const struct kith_field *unused = kith_fields_unused(source);

	for (size_t i = 0; i < b->count && !kith_fields_have_check(source); i++)
		if (kith_fields[b->values[i].id].place == KITH_PLACE_CHECK)
			unused = &kith_fields[b->values[i].id];
	if (unused != NULL)
		return kith_fault(b->fault, "%s%s needs a check; add check.http",
				  b->section->prefix, unused->setting);
	return add(b, KITH_FIELD_CHECK_NO_REDIRECTS, json_string(""), 1);
}

static bool add_section(struct builder *b, const char *project)
{
	const char *network = find(b->section, "network");
	struct kith_outer_port outer;
	char text[KITH_ADDR_TEXT_MAX];

	if ((network != NULL && !kith_ports_use_network(&b->ports, network, project)) ||
	    !kith_ports_read(&b->ports, find(b->section, "port"), &b->inner) ||
	    !kith_ports_translate(&b->ports, b->inner, false, &outer) ||
	    !add(b, KITH_FIELD_PORT, json_string(""), outer.local.port))
		return false;
	b->addrs = outer.addrs;
	for (size_t i = 0; i < json_array_size(b->section->lines); i++) {
		const struct line l = line_at(b->section, i);

		if (!add_line(b, &l))
			return false;
	}
	for (size_t i = 0; i < b->addrs.count; i++)
		if (!add(b, KITH_FIELD_ADDRESS,
			 json_string(kith_addr_print(&b->addrs.all[i], text, sizeof(text))), 0))
			return false;
	return finish_checks(b);
}

static void add_identity(struct builder *b, const struct kith_container *c, const char *engine)
{
	(void)add(b, KITH_FIELD_ID, json_string(b->section->id), 0);
	(void)add(b, KITH_FIELD_META, json_sprintf(KITH_CONTAINER_KEY "=%.*s", SHORT_ID_LEN, c->id),
		  0);
	(void)add(b, KITH_FIELD_META, json_sprintf(KITH_ENGINE_KEY "=%s", engine), 0);
}

/* The notes of the TTL check repeat the engine, because kith.checks shows no meta. */
static void write_arguments(const struct builder *b, const char *engine, struct kith_buf *out)
{
	const struct kith_field_source source = {get_value, b};
	char id[sizeof(KITH_CONTAINER_CHECK) + sizeof(b->section->id)];
	struct kith_writer w;

	snprintf(id, sizeof(id), KITH_CONTAINER_CHECK "%s", b->section->id);
	kith_write_init(&w, &kith_form_msgpack, out);
	kith_write_map(&w);
	kith_write_key_text(&w, "name", b->section->name);
	kith_fields_write_service(&w, source);
	kith_write_key_array(&w, "checks");
	kith_write_map(&w);
	kith_write_key_text(&w, "kind", "ttl");
	kith_write_key_text(&w, "id", id);
	kith_write_key_text(&w, "notes", engine);
	kith_write_key_u64(&w, "interval_ms", KITH_CONTAINER_TTL_MS);
	kith_write_key_u64(&w, "deregister_after_ms", DEREGISTER_AFTER_MS);
	kith_write_end(&w);
	kith_fields_write_checks(&w, source);
	kith_write_end(&w);
	kith_write_end(&w);
}

void kith_labelled_make(struct kith_labelled *out, const struct kith_section *section,
			const struct kith_container *c, const struct kith_addr_set *host,
			const char *engine)
{
	struct builder b = {.section = section,
			    .ports = {.network = &c->network,
				      .host = host,
				      .prefix = section->prefix,
				      .fault = out->fault},
			    .fault = out->fault};

	*out = (struct kith_labelled){};
	kith_buf_init(&out->full, &kith_alloc_libc, ARGUMENTS_BYTES_MAX);
	kith_buf_init(&out->bare, &kith_alloc_libc, ARGUMENTS_BYTES_MAX);
	memcpy(out->fault, section->fault, sizeof(out->fault));
	add_identity(&b, c, engine);
	write_arguments(&b, engine, &out->bare);
	if (out->fault[0] == '\0' && add_section(&b, c->project)) {
		write_arguments(&b, engine, &out->full);
		out->port = b.inner;
		if (out->full.bad)
			kith_fault(out->fault, "its labels exceed 64 KiB; shorten them");
	}
	if (out->fault[0] != '\0') {
		kith_buf_cut(&out->full, 0);
		kith_buf_add(&out->full, out->bare.p, out->bare.len);
	}
	forget_values(&b);
}

void kith_labelled_clear(struct kith_labelled *l)
{
	kith_buf_fini(&l->full);
	kith_buf_fini(&l->bare);
	*l = (struct kith_labelled){};
}
