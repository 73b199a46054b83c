/* SPDX-License-Identifier: ISC */
#include "core/members/trace.h"

#include "base/text.h"
#include "core/members/peer.h"
#include "core/runtime/state.h"

void kith_trace(struct kith_node *n, const char *what, const struct kith_peer *who,
		const char *detail)
{
	char line[160];
	struct kith_text t;
	struct kith_out o = {.kind = KITH_OUT_TRACE};

	if (!n->trace)
		return;
	kith_text_init(&t, line, sizeof(line));
	kith_text_str(&t, what);
	if (who != NULL) {
		kith_text_str(&t, " ");
		kith_text_str(&t, who->certificate->c.name);
		kith_text_str(&t, " ");
		kith_text_u64(&t, who->record->epoch);
		kith_text_str(&t, ".");
		kith_text_u64(&t, who->record->seq);
	}
	if (detail != NULL) {
		kith_text_str(&t, ": ");
		kith_text_str(&t, detail);
	}
	o.data = (const uint8_t *)line;
	o.len = t.len;
	kith_out_put(n, &o);
}

void kith_trace_dropped(struct kith_node *n, enum kith_dropped why, const struct kith_peer *p)
{
	struct kith_event e = {.dropped = why};

	if (p == NULL || p->record->body.addr_count == 0)
		return;
	e.mid = p->record->mid;
	e.addr = p->record->body.addrs[p->addr_index];
	kith_stranger_report(n, &e);
}
