/* SPDX-License-Identifier: ISC */
#include "api/request/audit.h"

#include "api/request/access.h"
#include "base/mem.h"
#include "base/text.h"

enum { TEXT_BYTES = KITH_AUDIT_TEXT_BYTES, STATUS_OK = 200 };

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
		const struct kith_arg *arg = kith_call_arg(r->call, name);
		const bool is_scalar = kith_value_is(value, KITH_TREE_UINT) ||
				       kith_value_is(value, KITH_TREE_BOOL);
		const bool has_text = kith_value_text(value, &text) || kith_value_count(value) > 0;

		if (!is_scalar && !(has_text && arg != NULL && arg->is_public))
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

struct kith_audit *kith_audit_begin(struct kith_request *r, const char *event)
{
	if (r->s->host.record != NULL)
		r->audit = kith_mem_new(&r->s->host.alloc, 1, sizeof(*r->audit));
	if (r->audit != NULL)
		*r->audit = (struct kith_audit){.event = event, .interface = r->front->interface};
	return r->audit;
}

void kith_audit_call(struct kith_request *r)
{
	const char *dot = strchr(r->call->name, '.');
	struct kith_audit *a = kith_audit_begin(r, dot != NULL ? dot + 1 : r->call->name);
	const bool may_select =
		kith_call_arg(r->call, kith_bytes_of("ids")) != NULL; /* by id or by name */
	const struct kith_definition *known = NULL;

	if (a == NULL)
		return;
	summarise(r, a->arguments);
	if (!copy_argument(r, "id", a->id))
		(void)(copy_argument(r, "Node", a->id) || copy_argument(r, "name", a->id));
	else if ((!copy_argument(r, "name", a->service) || may_select) && r->s->host.offers != NULL)
		known = kith_offers_find(r->s->host.offers, a->id);
	if (known != NULL)
		memcpy(a->service, known->name, strlen(known->name) + 1);
	else if (may_select)
		(void)copy_argument(r, "name", a->service);
}

void kith_audit_end(struct kith_request *r, unsigned status)
{
	struct kith_audit *a = r->audit;
	struct kith_history_entry e;
	char caller[TEXT_BYTES];
	struct kith_text t;

	if (a == NULL)
		return;
	e = (struct kith_history_entry){.kind = "change",
					.event = a->event,
					.service = a->service,
					.id = a->id,
					.reason = a->arguments,
					.interface = a->interface};
	kith_text_init(&t, caller, sizeof(caller));
	if (r->caller.has_uid) {
		kith_text_u64(&t, r->caller.uid);
		e.uid = caller;
		e.sudo_user = r->caller.sudo_user;
	} else if (r->caller.addr.family != 0) {
		kith_text_addr(&t, &r->caller.addr);
		e.address = caller;
	}
	e.outcome = "unknown";
	if (status == STATUS_OK)
		e.outcome = r->is_unchanged ? "unchanged" : "done";
	if (kith_status_is_refusal(status))
		e.outcome = "refused";
	r->audit = NULL;
	if (!kith_status_is_refusal(status) || kith_access_may_record_refusal(r))
		kith_history_add(r->s, e);
	else
		r->s->counters.refusals_unrecorded++;
	kith_mem_free(&r->s->host.alloc, a);
}
