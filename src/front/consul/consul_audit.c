/* SPDX-License-Identifier: ISC */
/* Describes a change for the history. */
#include "api/request/audit.h"
#include "front/consul/consul_ask.h"
#include "front/consul/consul_word.h"

#include <stdio.h>

static const char *copy(struct kith_bytes text, char out[KITH_AUDIT_TEXT_BYTES])
{
	snprintf(out, KITH_AUDIT_TEXT_BYTES, "%.*s", (int)text.len,
		 text.len > 0 ? (const char *)text.p : "");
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

void kith_consul_audit(struct kith_http_call *c, const char *event)
{
	const struct kith_http_arg *enable = kith_http_arg(c, "enable");
	struct kith_audit *a = kith_audit_begin(&c->r, event);
	const char *path = c->route->path;
	char text[KITH_AUDIT_TEXT_BYTES];
	struct kith_value body;

	if (a == NULL)
		return;
	a->interface = "consul";
	if (kith_http_body(c, &body, text, sizeof(text)) != 0 ||
	    !kith_value_is(body, KITH_TREE_MAP))
		body = (struct kith_value){.tree = NULL};
	else if (kith_value_is(kith_consul_get(body, "Service"), KITH_TREE_MAP))
		body = kith_consul_get(body, "Service");
	copy(field(body, "Name", "Service"), a->service);
	copy(strchr(path, ':') != NULL ? c->params[0] : field(body, "ServiceID", "ID"), a->id);
	snprintf(a->arguments, sizeof(a->arguments), "%s%s%.8s", path,
		 enable != NULL ? " enable=" : "", enable != NULL ? copy(enable->value, text) : "");
}
