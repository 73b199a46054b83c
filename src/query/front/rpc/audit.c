/* SPDX-License-Identifier: ISC */
#include "query/front/rpc/audit.h"

#include "base/mem.h"
#include "base/text.h"

enum { TEXT_BYTES = KITH_HISTORY_FIELD_BYTES + 1, STATUS_OK = 200, STATUS_TIMEOUT = 504 };

struct kith_audit {
	char service[TEXT_BYTES], id[TEXT_BYTES], arguments[TEXT_BYTES];
};

/* The history holds the texts of these arguments only; of a map, it holds the keys. */
static bool is_public(struct kith_bytes name)
{
	static const char *const names[] = {"reason", "health",	  "fault", "addrs",	"set",
					    "unset",  "Existing", "Tags",  "DeleteTags"};

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (kith_bytes_are(name, names[i]))
			return true;
	return false;
}

static void add_value(struct kith_text *t, struct kith_value value)
{
	struct kith_value_walk walk = kith_value_walk(value);
	struct kith_value item;
	struct kith_bytes text;
	uint64_t number;
	bool flag;

	if (kith_value_text(value, &text))
		kith_text_mem(t, (const char *)text.p, text.len);
	else if (kith_value_u64(value, &number))
		kith_text_u64(t, number);
	else if (kith_value_bool(value, &flag))
		kith_text_str(t, flag ? "true" : "false");
	for (uint32_t i = 0; kith_value_next(&walk, &item); i++) {
		if (kith_value_is(value, KITH_TREE_MAP) && i % 2 == 1)
			continue;
		kith_text_str(t, i > 0 ? "," : "");
		add_value(t, item);
	}
}

static void summarise(const struct kith_request *r, char out[TEXT_BYTES])
{
	struct kith_value_walk walk = kith_value_walk(r->args);
	struct kith_value value;
	struct kith_bytes name, text;
	struct kith_text t;

	kith_text_init(&t, out, TEXT_BYTES);
	while (kith_value_pair(&walk, &name, &value)) {
		const bool is_scalar = kith_value_is(value, KITH_TREE_UINT) ||
				       kith_value_is(value, KITH_TREE_BOOL);
		const bool has_text = kith_value_text(value, &text) || kith_value_count(value) > 0;

		if (!is_scalar && !(has_text && is_public(name)))
			continue;
		kith_text_str(&t, t.len > 0 ? " " : "");
		kith_text_mem(&t, (const char *)name.p, name.len);
		kith_text_str(&t, "=");
		add_value(&t, value);
	}
}

static bool copy_argument(const struct kith_request *r, const char *name, char out[TEXT_BYTES])
{
	struct kith_text t;

	kith_text_init(&t, out, TEXT_BYTES);
	add_value(&t, kith_value_get(r->args, name));
	return t.len > 0;
}

void kith_audit_begin(struct kith_request *r)
{
	const struct kith_definition *known = NULL;
	struct kith_audit *a;

	if (r->call->is_frequent || r->s->host.record == NULL)
		return;
	a = r->c->audit = kith_mem_new(&r->s->host.alloc, 1, sizeof(*a));
	if (a == NULL)
		return;
	summarise(r, a->arguments);
	if (!copy_argument(r, "id", a->id))
		(void)copy_argument(r, r->call->kind == KITH_CALL_SERF ? "Node" : "name", a->id);
	else if (!copy_argument(r, "name", a->service) && r->s->host.offers != NULL)
		known = kith_offers_find(r->s->host.offers, a->id);
	if (known != NULL)
		memcpy(a->service, known->name, strnlen(known->name, sizeof(known->name)));
}

void kith_audit_end(struct kith_rpc_conn *c, unsigned status)
{
	struct kith_history_entry e = {.interface = "serf"};
	struct kith_audit *a = c->audit;

	if (a == NULL)
		return;
	e.event = c->call->name;
	if (c->call->kind == KITH_CALL_NATIVE) {
		e.event += strlen("kith.");
		e.interface = c->kind == KITH_RPC_ONCE ? "http" : "rpc";
	}
	e.service = a->service;
	e.id = a->id;
	e.reason = a->arguments;
	c->audit = NULL;
	kith_audit_record(c->server, e, &c->caller, status);
	kith_mem_free(&c->server->host.alloc, a);
}

void kith_audit_record(struct kith_rpc *s, struct kith_history_entry e,
		       const struct kith_rpc_caller *caller, unsigned status)
{
	char text[TEXT_BYTES];
	struct kith_text t;

	kith_text_init(&t, text, sizeof(text));
	if (caller->has_uid) {
		kith_text_u64(&t, caller->uid);
		e.uid = text;
	} else if (caller->addr.family != 0) {
		kith_text_addr(&t, &caller->addr);
		e.address = text;
	}
	e.kind = "change";
	e.outcome = status == STATUS_OK ? "done" : "refused";
	if (status == 0 || status == STATUS_TIMEOUT)
		e.outcome = "unknown";
	kith_history_add(s, e);
}
