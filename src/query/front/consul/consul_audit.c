/* SPDX-License-Identifier: ISC */
#include "query/front/consul/consul_audit.h"

#include "query/front/consul/consul_word.h"
#include "query/front/rpc/audit.h"

#include <stdio.h>

enum { TEXT_BYTES = KITH_HISTORY_FIELD_BYTES + 1 };

static const char *copy(struct kith_bytes text, char out[TEXT_BYTES])
{
	if (text.len == 0)
		return "";
	snprintf(out, TEXT_BYTES, "%.*s", (int)text.len, (const char *)text.p);
	return out;
}

/* Returns the text under `key`, or else under `other_key`. */
static struct kith_bytes field(struct kith_value map, const char *key, const char *other_key)
{
	struct kith_bytes text = {0};

	if (kith_value_is(map, KITH_TREE_MAP) && !kith_value_text(kith_consul_get(map, key), &text))
		(void)kith_value_text(kith_consul_get(map, other_key), &text);
	return text;
}

void kith_consul_audit(struct kith_http_call *c)
{
	const struct kith_http_arg *enable = kith_http_arg(c, "enable");
	const char *path = c->route->path;
	char service[TEXT_BYTES], id[TEXT_BYTES], reason[TEXT_BYTES], text[TEXT_BYTES];
	struct kith_history_entry e = {.interface = "consul", .reason = reason};
	struct kith_value body;

	if (strstr(path, "/register") != NULL)
		e.event = "register";
	else if (strstr(path, "/deregister") != NULL)
		e.event = "deregister";
	else if (strstr(path, "/maintenance") != NULL)
		e.event = "maintenance";
	else
		return;
	if (kith_http_body(c, &body, text, sizeof(text)) != 0 ||
	    !kith_value_is(body, KITH_TREE_MAP))
		body = (struct kith_value){.tree = NULL};
	else if (kith_value_is(kith_consul_get(body, "Service"), KITH_TREE_MAP))
		body = kith_consul_get(body, "Service");
	e.service = copy(field(body, "Name", "Service"), service);
	e.id = copy(strchr(path, ':') != NULL ? c->params[0] : field(body, "ServiceID", "ID"), id);
	snprintf(reason, sizeof(reason), "%s%s%.8s", path, enable != NULL ? " enable=" : "",
		 enable != NULL ? copy(enable->value, text) : "");
	kith_audit_record(c->host->rpc, e, &c->caller, c->status);
}
