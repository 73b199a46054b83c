/* SPDX-License-Identifier: ISC */
/* The call kith.import: registers the services and checks of Consul's HCL and JSON files. */
#include "api/calls/services.h"
#include "base/mem.h"
#include "base/text.h"
#include "codec/hcl_read.h"
#include "codec/json.h"
#include "codec/json_read.h"
#include "directory/directory.h"
#include "front/consul/consul.h"
#include "front/consul/consul_body.h"
#include "front/consul/consul_word.h"
#include "registry/batch.h"
#include "registry/ignored.h"
#include "registry/losses.h"

#include <stdio.h>
#include <string.h>

enum { FILE_NAME_SHOWN = 160, PROBLEM_SIZE = 512, MESSAGE_SIZE = 768 };

/* Services come first, so that a check can name a service of any file. */
enum pass { PASS_SERVICES, PASS_CHECKS };

/* A check or service that the files define. */
struct claim {
	char id[KITH_CHECK_ID_MAX + 1];	       /* "": the service itself */
	char service[KITH_SERVICE_ID_MAX + 1]; /* "": a top-level check */
	struct kith_bytes file;
	uint32_t line;
};

struct import {
	struct kith_request *r;
	struct kith_offer_batch batch;
	struct kith_bytes file; /* the name of the one being read */
	uint32_t line;		/* of the definition being read */
	char place[FILE_NAME_SHOWN + 32];
	struct kith_buf packed, flat;
	struct kith_buf packed_lines, flat_lines; /* a uint32_t for each of their keys and values */
	struct claim *claims;			  /* owned */
	uint32_t claim_count, claim_room;
	struct kith_tree *tree;		    /* owned */
	char skipped[KITH_IGNORED_MAX + 1]; /* top-level keys that configure Consul's agent */
};

/* The reply, which waits for the disk. */
struct imported {
	char skipped[KITH_IGNORED_MAX + 1];
	uint32_t count;
	struct outcome {
		char name[KITH_SERVICE_NAME_MAX + 1], id[KITH_SERVICE_ID_MAX + 1];
		char ignored[KITH_IGNORED_MAX + 1];
		const char *change;
		struct kith_losses losses;
	} all[];
};

/* Keeps the end of a long name. Line 0 is unknown. */
static void write_place(struct kith_text *t, struct kith_bytes file, uint32_t line)
{
	const size_t cut = file.len > FILE_NAME_SHOWN ? file.len - FILE_NAME_SHOWN : 0;

	kith_text_mem(t, (const char *)file.p + cut, file.len - cut);
	if (line > 0) {
		kith_text_str(t, ": line ");
		kith_text_u64(t, line);
	}
}

/* Every refusal from now on begins with the file and this line. */
static void set_line(struct import *m, uint32_t line)
{
	struct kith_text t;

	kith_text_init(&t, m->place, sizeof(m->place));
	write_place(&t, m->file, line);
	kith_text_str(&t, ": ");
	m->r->place = m->place;
	m->line = line;
}

static uint32_t line_of(const struct kith_buf *lines, struct kith_value v)
{
	uint32_t line = 0;

	if (v.at < lines->len / sizeof(line))
		memcpy(&line, lines->p + v.at * sizeof(line), sizeof(line));
	return line;
}

static void point_at(struct import *m, struct kith_value v)
{
	if (v.tree != NULL)
		set_line(m, line_of(&m->flat_lines, v));
}

/* Answers "FILE: line N: SUBJECT: PROBLEM". Returns false. */
static bool refuse(struct import *m, struct kith_bytes subject, const char *problem)
{
	char message[MESSAGE_SIZE];
	struct kith_text t;

	kith_text_init(&t, message, sizeof(message));
	if (subject.len > 0 && subject.len <= KITH_SERVICE_ID_MAX) {
		kith_text_mem(&t, (const char *)subject.p, subject.len);
		kith_text_str(&t, ": ");
	}
	kith_text_str(&t, problem);
	kith_reply_refuse(m->r, KITH_CALL_USAGE, message, "nothing was changed");
	return false;
}

static bool refuse_memory(struct import *m)
{
	kith_reply_no_memory(m->r);
	return false;
}

/* --- parsing --------------------------------------------------------------------------------- */

static bool is_either(struct kith_bytes key, const char *a, const char *b)
{
	return kith_consul_is_key(key, a) || kith_consul_is_key(key, b);
}

static bool is_block_list(struct kith_value v, struct kith_value *first)
{
	struct kith_value_walk walk = kith_value_walk(v);

	return kith_value_is(v, KITH_TREE_ARRAY) && kith_value_next(&walk, first) &&
	       kith_value_is(*first, KITH_TREE_MAP);
}

/* The part of a file that a value is. */
enum role { ROLE_FILE, ROLE_SERVICE, ROLE_OTHER };

/* Call it for each key and value that is written. */
static void keep_line(struct import *m, struct kith_value v)
{
	const uint32_t line = line_of(&m->packed_lines, v);

	kith_buf_add(&m->flat_lines, &line, sizeof(line));
}

/* NOLINTBEGIN(misc-no-recursion): the parser has bounded the depth. */
static void flatten(struct import *m, struct kith_writer *w, struct kith_value v, enum role role);

/* HCL does not tell a block from a list of one block, and JSON that was converted from it wraps
 * each block in a list. This gives each field the form that it has in a register request. */
static void flatten_pair(struct import *m, struct kith_writer *w, struct kith_bytes key,
			 struct kith_value v, enum role role)
{
	const bool is_list =
		is_either(key, "checks", "ports") || kith_consul_is_key(key, "services");
	const bool needs_list = is_list && role == ROLE_SERVICE && kith_value_is(v, KITH_TREE_MAP);
	struct kith_value first;

	keep_line(m, v);
	kith_write_keyn(w, (const char *)key.p, key.len);
	if (!is_list && is_block_list(v, &first) && kith_value_count(v) == 1)
		v = first;
	if (needs_list) {
		keep_line(m, v);
		kith_write_array(w);
	}
	flatten(m, w, v,
		role == ROLE_FILE && is_either(key, "service", "services") ? ROLE_SERVICE
									   : ROLE_OTHER);
	if (needs_list)
		kith_write_end(w);
}

static void flatten(struct import *m, struct kith_writer *w, struct kith_value v, enum role role)
{
	struct kith_value_walk walk = kith_value_walk(v);
	struct kith_value item;
	struct kith_bytes key;

	keep_line(m, v);
	if (kith_value_is(v, KITH_TREE_ARRAY)) {
		kith_write_array(w);
		while (kith_value_next(&walk, &item))
			flatten(m, w, item, role);
		kith_write_end(w);
	} else if (kith_value_is(v, KITH_TREE_MAP)) {
		const bool can_rename =
			role != ROLE_OTHER && kith_consul_get(v, "checks").tree == NULL;

		kith_write_map(w);
		while (kith_value_pair(&walk, &key, &item)) {
			if (can_rename && kith_consul_is_key(key, "check") &&
			    kith_value_is(item, KITH_TREE_ARRAY) && kith_value_count(item) > 1)
				key = kith_bytes_of("checks");
			flatten_pair(m, w, key, item, role);
		}
		kith_write_end(w);
	} else {
		kith_write_value(w, v);
	}
}
/* NOLINTEND(misc-no-recursion) */

static bool feed(struct import *m, const struct kith_writer *w)
{
	const struct kith_tree_limits limits = {.len = KITH_RPC_BODY_MAX,
						.tokens = KITH_DEFINITION_FILE_TOKENS,
						.depth = KITH_RPC_DEPTH_MAX};

	kith_tree_start(m->tree, &limits);
	return (kith_write_done(w) && kith_tree_feed(m->tree, w->buf->p, w->buf->len) == 1) ||
	       refuse(m, kith_bytes_of(""), "the file is too large; split it");
}

static bool is_named_json(struct kith_bytes file)
{
	const struct kith_bytes suffix = kith_bytes_of(".json");

	return file.len > suffix.len &&
	       kith_fold_compare((struct kith_bytes){file.p + file.len - suffix.len, suffix.len},
				 suffix) == 0;
}

/* Leaves the flattened file in m->tree. */
static bool parse(struct import *m, struct kith_bytes text)
{
	struct kith_writer w;
	char why[256];
	int rc;

	set_line(m, 0);
	kith_buf_cut(&m->packed, 0);
	kith_buf_cut(&m->packed_lines, 0);
	kith_write_init(&w, &kith_form_msgpack, &m->packed);
	if (!kith_hcl_is_json(text) && is_named_json(m->file))
		return refuse(m, kith_bytes_of(""),
			      "line 1: JSON starts with {; a file in HCL must be named *.hcl");
	if (!kith_hcl_is_json(text))
		rc = kith_hcl_read(text, &w, &m->packed_lines, why, sizeof(why));
	else if ((rc = kith_json_read(text, &w, why, sizeof(why))) == 0)
		kith_json_lines(text, &m->packed_lines);
	if (rc != 0)
		return refuse(m, kith_bytes_of(""), why);
	if (!feed(m, &w))
		return false;
	if (!kith_value_is(kith_tree_root(m->tree), KITH_TREE_MAP)) {
		set_line(m, line_of(&m->packed_lines, kith_tree_root(m->tree)));
		return refuse(m, kith_bytes_of(""),
			      "it is not a JSON object; write {\"service\": {...}} or "
			      "{\"services\": [...]}");
	}
	kith_buf_cut(&m->flat, 0);
	kith_buf_cut(&m->flat_lines, 0);
	kith_write_init(&w, &kith_form_msgpack, &m->flat);
	flatten(m, &w, kith_tree_root(m->tree), ROLE_FILE);
	return feed(m, &w);
}

/* --- definitions ----------------------------------------------------------------------------- */

static struct kith_bytes name_of(struct kith_value definition)
{
	struct kith_bytes name = kith_bytes_of("");

	if (!kith_value_text(kith_consul_get(definition, "ID"), &name) || name.len == 0)
		(void)kith_value_text(kith_consul_get(definition, "Name"), &name);
	return name;
}

static bool refuse_claimed(struct import *m, struct kith_bytes subject, const struct claim *first)
{
	char problem[PROBLEM_SIZE];
	struct kith_text t;

	kith_text_init(&t, problem, sizeof(problem));
	kith_text_str(&t, "check id '");
	kith_text_str(&t, first->id);
	kith_text_str(&t, "' is also used by ");
	kith_text_str(&t, first->service[0] != '\0' ? first->service : "a top-level check");
	kith_text_str(&t, " in ");
	write_place(&t, first->file, first->line);
	kith_text_str(&t, "; give each check its own id");
	return refuse(m, subject, problem);
}

/* Refuses a check id that the files have defined before. `service` is "" for a top-level check. */
static bool claim_id(struct import *m, const char *id, const char *service)
{
	void *claims = m->claims;
	struct claim *claim;

	for (uint32_t i = 0; *id != '\0' && i < m->claim_count; i++)
		if (strcmp(m->claims[i].id, id) == 0)
			return refuse_claimed(m, kith_bytes_of(*service != '\0' ? service : id),
					      &m->claims[i]);
	if (!kith_mem_grow(&kith_alloc_libc, &claims, &m->claim_room, m->claim_count + 1,
			   sizeof(*claim)))
		return refuse_memory(m);
	m->claims = claims;
	claim = &m->claims[m->claim_count++];
	memcpy(claim->id, id, strlen(id) + 1);
	memcpy(claim->service, service, strlen(service) + 1);
	claim->file = m->file;
	claim->line = m->line;
	return true;
}

static bool refuse_definition(struct import *m, struct kith_value definition,
			      const struct kith_consul_refusal *no)
{
	point_at(m, no->value);
	return refuse(m, name_of(definition), no->text);
}

static bool add_service(struct import *m, struct kith_value service)
{
	const bool is_request_body = service.at == kith_tree_root(m->tree).at;
	struct kith_consul_refusal no;
	struct kith_definition d;
	int rc;

	point_at(m, service);
	if (name_of(service).len == 0)
		return refuse(m, name_of(service),
			      "the service has no name; give it the key name, and no label");
	if (is_request_body ? !kith_consul_read_service(service, m->batch.offers, &d, &no)
			    : !kith_consul_read_configured(service, m->batch.offers, &d, &no))
		return refuse_definition(m, service, &no);
	if (kith_services_is_taken(m->r, kith_offers_find(m->batch.offers, d.id), false))
		return false;
	rc = kith_batch_add_service(&m->batch, &d);
	if (rc == KITH_EINVAL)
		return refuse(m, name_of(service),
			      "this id is defined twice; give each its own id");
	if (rc == KITH_EFULL)
		return refuse(m, name_of(service), "a host has at most 512 services; remove some");
	for (uint32_t i = 0; rc == 0 && i < d.check_count; i++)
		if (!claim_id(m, d.checks[i].id, d.id))
			return false;
	return rc == 0 ? claim_id(m, "", d.id) : refuse_memory(m);
}

static bool add_check(struct import *m, struct kith_value definition)
{
	char service[KITH_SERVICE_ID_MAX + 1];
	struct kith_consul_refusal no;
	struct kith_check check;
	int rc;

	point_at(m, definition);
	if (!kith_consul_read_check(definition, &check, service, &no))
		return refuse_definition(m, definition, &no);
	if (!claim_id(m, check.id, ""))
		return false;
	rc = kith_batch_add_check(&m->batch, service, &check);
	if (rc == KITH_ENOTFOUND)
		point_at(m, kith_consul_get(definition, "ServiceID"));
	if (rc == KITH_ENOTFOUND)
		return refuse(m, kith_bytes_of(service),
			      "a check has this service_id, but no service does; add its file");
	if (rc == KITH_EFULL)
		return refuse(m, name_of(definition),
			      "a service or host has at most 16 checks, of 40 KiB together");
	return rc == 0 || refuse_memory(m);
}

/* The value is one definition or a list of them. */
static bool add_each(struct import *m, struct kith_value v,
		     bool (*add)(struct import *m, struct kith_value definition))
{
	struct kith_value_walk walk = kith_value_walk(v);
	struct kith_value item;

	if (!kith_value_is(v, KITH_TREE_ARRAY))
		return kith_value_is(v, KITH_TREE_NIL) || add(m, v);
	while (kith_value_next(&walk, &item))
		if (!add(m, item))
			return false;
	return true;
}

/* Consul's config entries have a Kind and a Name, like a register request, but never a Port. */
static bool is_config_entry(struct kith_value root)
{
	struct kith_bytes kind;

	return kith_value_text(kith_consul_get(root, "Kind"), &kind) && kind.len > 0 &&
	       !kith_bytes_are(kind, "typical") &&
	       !kith_consul_is_set(kith_consul_get(root, "Port"));
}

static bool read_file(struct import *m, enum pass pass)
{
	const struct kith_value root = kith_tree_root(m->tree);
	struct kith_value_walk walk = kith_value_walk(root);
	struct kith_value value;
	struct kith_bytes key;
	bool is_good = true;

	if (is_config_entry(root)) {
		point_at(m, kith_consul_get(root, "Kind"));
		return refuse(m, name_of(root),
			      "this is a config entry of Consul's mesh, and no service; leave "
			      "the file out");
	}
	/* The body of agent/service/register. No configuration file has this key. */
	if (!kith_value_is(kith_consul_get(root, "Name"), KITH_TREE_NIL))
		return pass == PASS_CHECKS || add_service(m, root);
	while (is_good && kith_value_pair(&walk, &key, &value)) {
		if (is_either(key, "service", "services"))
			is_good = pass != PASS_SERVICES || add_each(m, value, add_service);
		else if (is_either(key, "check", "checks"))
			is_good = pass != PASS_CHECKS || add_each(m, value, add_check);
		else
			kith_ignored_add(m->skipped, key);
	}
	return is_good;
}

static bool read_files(struct import *m, enum pass pass)
{
	struct kith_value_walk walk = kith_value_walk(kith_value_get(m->r->args, "files"));
	struct kith_value content;
	struct kith_bytes text;

	while (kith_value_pair(&walk, &m->file, &content))
		if (kith_value_text(content, &text) && !(parse(m, text) && read_file(m, pass)))
			return false;
	return true;
}

/* --- the call -------------------------------------------------------------------------------- */

static void refuse_size(struct kith_request *r, const char *id)
{
	char message[MESSAGE_SIZE];

	(void)snprintf(message, sizeof(message),
		       "%s: tags and meta must fit 8 KiB, and the other fields about 800 bytes",
		       id);
	kith_reply_refuse(r, KITH_CALL_TOO_BIG, message, "shorten its tags or its meta");
}

static bool verify(struct import *m)
{
	uint32_t failed = 0;
	const int rc = kith_batch_verify(&m->batch, &failed);

	m->r->place = NULL;
	for (uint32_t i = 0; rc != 0 && i < m->claim_count; i++) {
		if (strcmp(m->claims[i].service, m->batch.all[failed]->id) == 0) {
			m->file = m->claims[i].file;
			set_line(m, m->claims[i].line);
		}
	}
	if (m->batch.count == 0)
		kith_reply_refuse(m->r, KITH_CALL_USAGE, "the files define no service and no check",
				  "a definition looks like service { name = \"web\" }, or in JSON "
				  "{\"service\": {\"name\": \"web\"}}");
	else if (rc == KITH_ETOOBIG)
		refuse_size(m->r, m->batch.all[failed]->id);
	else if (rc != 0)
		kith_services_refuse(m->r, m->batch.all[failed], rc);
	return m->batch.count > 0 && rc == 0;
}

static void answer(struct kith_request *r)
{
	const struct imported *done = r->wait.data;

	kith_reply_ok(r);
	kith_write_key_array(&r->w, "imported");
	for (uint32_t i = 0; i < done->count; i++) {
		kith_write_map(&r->w);
		kith_write_key_text(&r->w, "name", done->all[i].name);
		kith_write_key_text(&r->w, "id", done->all[i].id);
		kith_write_key_text(&r->w, "change", done->all[i].change);
		kith_write_key_text(&r->w, "ignored", done->all[i].ignored);
		kith_services_write_warning(r, done->all[i].id, &done->all[i].losses);
		kith_write_end(&r->w);
	}
	kith_write_end(&r->w);
	kith_write_key_text(&r->w, "skipped", done->skipped);
	kith_services_write_backlog(r, "");
	kith_reply_end(r);
}

static void apply(struct import *m)
{
	const struct kith_offer_batch *b = &m->batch;
	struct imported *done =
		kith_wait_data(m->r, sizeof(*done) + b->count * sizeof(done->all[0]));
	int rc;

	if (done == NULL)
		return;
	memcpy(done->skipped, m->skipped, sizeof(done->skipped));
	for (; done->count < b->count; done->count++) {
		const struct kith_definition *d = b->all[done->count];
		struct outcome *outcome = &done->all[done->count];

		memcpy(outcome->name, d->name, sizeof(d->name));
		memcpy(outcome->id, d->id, sizeof(d->id));
		(void)kith_ignored_of(d, outcome->ignored);
		outcome->change = kith_batch_change(b, done->count);
		kith_losses_add(&outcome->losses, kith_offers_find(b->offers, d->id), d);
	}
	rc = kith_batch_apply(b, m->r->t.now);
	kith_change_compare(m->r);
	kith_offers_tick(b->offers, m->r->t.now);
	if (rc != 0)
		kith_services_refuse(m->r, NULL, rc);
	else
		kith_wait_for_disk(m->r, KITH_RPC_KEEP_SERVICES, answer);
}

void kith_consul_import(struct kith_request *r)
{
	struct import m = {.r = r,
			   .batch = {.alloc = &kith_alloc_libc, .offers = r->s->host.offers}};

	kith_buf_init(&m.packed, &kith_alloc_libc, KITH_RPC_BODY_MAX);
	kith_buf_init(&m.flat, &kith_alloc_libc, KITH_RPC_BODY_MAX);
	kith_buf_init(&m.packed_lines, &kith_alloc_libc, KITH_RPC_BODY_MAX);
	kith_buf_init(&m.flat_lines, &kith_alloc_libc, KITH_RPC_BODY_MAX);
	m.tree = kith_tree_new(&kith_alloc_libc);
	if (m.tree == NULL)
		kith_reply_no_memory(r);
	else if (read_files(&m, PASS_SERVICES) && read_files(&m, PASS_CHECKS) && verify(&m))
		apply(&m);
	kith_batch_fini(&m.batch);
	kith_mem_free(&kith_alloc_libc, m.claims);
	kith_tree_free(&m.tree);
	kith_buf_fini(&m.flat_lines);
	kith_buf_fini(&m.packed_lines);
	kith_buf_fini(&m.flat);
	kith_buf_fini(&m.packed);
}
