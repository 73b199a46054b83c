/* SPDX-License-Identifier: ISC */
/* The calls kith.failover and kith.failovers. */
#include "api/calls/services.h"
#include "base/text.h"
#include "directory/failover.h"
#include "api/request/wait.h"

/* Writes up to `most` instances of an entry. Returns how many it has. */
static uint32_t write_instances(struct kith_request *r, const struct kith_failover_entry *e,
				uint32_t most)
{
	struct kith_failover_selection f;
	uint32_t count = 0;

	kith_failover_select(r->s->host.directory, e, false, &f);
	for (uint32_t i = 0; i < f.selection.range.count; i++) {
		const struct kith_offer *o = kith_range_offer(&f.selection.range, i);
		const struct kith_offer selected = kith_selected(&f.selection, o);

		if (!kith_selects(&f.selection, o) || count++ >= most)
			continue;
		kith_closed_note_answer(r->s->host.directory, o, r->t.now);
		kith_write_service(r, &selected);
	}
	return count;
}

static void write_list(struct kith_request *r, const struct kith_failover *list)
{
	const struct kith_failover_entry *used =
		kith_failover_choose(r->s->host.directory, list, false, KITH_FOR_ANSWER);
	char text[KITH_FAILOVER_TEXT_SIZE];
	struct kith_writer *w = &r->w;

	kith_write_map(w);
	kith_write_key_text(w, "name", list->name);
	if (used != NULL)
		kith_write_key_text(w, "entry", kith_failover_text(used, text));
	else
		kith_write_key_null(w, "entry");
	kith_write_key_array(w, "entries");
	for (uint32_t i = 0; i < list->count; i++) {
		const struct kith_failover_entry *e = &list->entries[i];

		kith_write_map(w);
		kith_write_key_text(w, "entry", kith_failover_text(e, text));
		kith_write_key_u64(w, "usable", write_instances(r, e, 0));
		kith_write_key_bool(w, "active", e == used);
		kith_write_end(w);
	}
	kith_write_end(w);
	kith_write_end(w);
}

static void write_fallbacks(struct kith_request *r, const struct kith_failover *list,
			    const struct kith_failover_entry *used)
{
	kith_write_key_array(&r->w, "fallbacks");
	for (const struct kith_failover_entry *e = list->entries; e < list->entries + list->count;
	     e++) {
		if (e == used)
			continue;
		kith_write_array(&r->w);
		(void)write_instances(r, e, KITH_PAGE_MAX);
		kith_write_end(&r->w);
	}
	kith_write_end(&r->w);
}

static void refuse_unknown(struct kith_request *r, struct kith_bytes name)
{
	char message[KITH_FAILOVER_TEXT_SIZE];
	struct kith_text t;

	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, "this host has no failover list '");
	if (name.len <= KITH_FAILOVER_WORD_MAX && kith_text_is_line(name.p, name.len))
		kith_text_mem(&t, (const char *)name.p, name.len);
	else
		kith_text_str(&t, "...");
	kith_text_str(&t, "'");
	kith_reply_refuse(r, KITH_CALL_NOT_FOUND, message,
			  "add a [failover.NAME] section to kith.conf, then: kith reload");
}

void kith_services_failover(struct kith_request *r)
{
	const struct kith_failover_entry *used;
	const struct kith_failover *list;
	struct kith_bytes name = {0};

	(void)kith_value_text(kith_value_get(r->args, "name"), &name);
	list = kith_failover_find(r->s->host.directory, name);
	if (list == NULL) {
		refuse_unknown(r, name);
		return;
	}
	if (!kith_services_are_known(r)) {
		kith_reply_no_memory(r);
		return;
	}
	used = kith_failover_choose(r->s->host.directory, list, false, KITH_FOR_ANSWER);
	if (kith_wait_for_failover(r, list, used))
		return;
	kith_reply_ok(r);
	kith_write_key(&r->w, "failover");
	write_list(r, list);
	kith_write_key_array(&r->w, "services");
	(void)write_instances(r, used, KITH_PAGE_MAX);
	kith_write_end(&r->w);
	if (kith_arg_flag(r, "all"))
		write_fallbacks(r, list, used);
	kith_reply_end(r);
}

void kith_services_failovers(struct kith_request *r)
{
	const struct kith_routing *routing = &r->s->host.directory->routing;

	if (!kith_services_are_known(r)) {
		kith_reply_no_memory(r);
		return;
	}
	kith_reply_ok(r);
	kith_write_key_array(&r->w, "failovers");
	for (uint32_t i = 0; i < routing->list_count; i++)
		write_list(r, &routing->lists[i]);
	kith_write_end(&r->w);
	kith_reply_end(r);
}
