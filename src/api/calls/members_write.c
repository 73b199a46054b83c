/* SPDX-License-Identifier: ISC */
/* MEMBER of codec/calls.h. */
#include "api/calls/native.h"
#include "api/state/absence.h"
#include "api/state/reach.h"
#include "base/absence_mode.h"
#include "base/time.h"

#include <string.h>

static void write_rights(struct kith_writer *w, uint8_t rights)
{
	static const struct {
		uint8_t bit;
		const char *name;
	} names[] = {
		{KITH_RIGHT_EVENT, "event"},	   {KITH_RIGHT_QUERY, "query"},
		{KITH_RIGHT_SERVICE, "service"},   {KITH_RIGHT_EXTERNAL, "external"},
		{KITH_RIGHT_OPERATOR, "operator"},
	};

	kith_write_array(w);
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (rights & names[i].bit)
			kith_write_text(w, names[i].name);
	kith_write_end(w);
}

static void write_rest(struct kith_writer *w, const struct kith_member *m, bool is_pending)
{
	char hex[2 * KITH_CERTIFICATE_MAX + 1];
	struct kith_certificate c;
	struct kith_text t;

	kith_write_key_u64(w, "protocol_min", m->proto_min);
	kith_write_key_u64(w, "protocol_max", m->proto_max);
	kith_write_key(w, "rights");
	write_rights(w, m->rights);
	if ((m->rights & KITH_RIGHT_SERVICE) == 0 ||
	    kith_certificate_read(m->certificate.p, m->certificate.len, &c) != 0)
		c.roles[0] = '\0';
	kith_write_key_text(w, "service_patterns", c.roles);
	kith_text_init(&t, hex, sizeof(hex));
	kith_text_hex(&t, m->certificate.p, m->certificate.len);
	kith_write_key_text(w, "certificate", hex);
	kith_write_key_bool(w, "renewal_pending", is_pending);
	kith_write_key_u64(w, "evidence", m->evidence);
	kith_write_key_u64(w, "need", m->need);
	if (m->status == KITH_STATUS_RESTARTING)
		kith_write_key_u64(w, "back_s", m->back_s);
	else
		kith_write_key_null(w, "back_s");
}

static void write_key_coordinate(struct kith_writer *w, const struct kith_member *m)
{
	if (!m->has_coordinate) {
		kith_write_key_null(w, "coordinate");
		return;
	}
	kith_write_key_map(w, "coordinate");
	kith_write_key_array(w, "at_us");
	for (int i = 0; i < KITH_COORDINATE_DIMENSIONS; i++)
		kith_write_i64(w, m->coordinate.at_us[i]);
	kith_write_end(w);
	kith_write_key_u64(w, "height_us", (uint64_t)m->coordinate.height_us);
	kith_write_end(w);
}

/* The end and the reason stay after the drain, because they explain why the member is overdue. */
static void write_drain(struct kith_request *r, const struct kith_member *m)
{
	struct kith_drain drain;

	if (!m->drained || !kith_node_drain(r->s->host.node, &m->mid, &drain))
		return;
	if (kith_member_is_drained(r->s, m))
		kith_write_key_bool(&r->w, "drained", true);
	if (drain.until_s != 0)
		kith_write_key_unix(&r->w, "drained_until", drain.until_s);
	if (drain.reason.len > 0) {
		kith_write_key(&r->w, "drain_reason");
		kith_write_textn(&r->w, (const char *)drain.reason.p, drain.reason.len);
	}
}

void kith_write_member(struct kith_request *r, const struct kith_member *m, bool is_whole)
{
	struct kith_writer *w = &r->w;
	const char *reach = kith_reach_word(r->s->host.node, m);
	const char *fallback = kith_reach_fallback_word(r->s->host.node, m);
	const char *shown_state = kith_shown_state(r->s, m);
	struct kith_member ordered = *m;
	struct kith_mid issuer;

	kith_directory_order_addrs(r->s->host.directory, &ordered);
	kith_write_map(w);
	kith_write_key_text(w, "name", m->name);
	kith_write_key_id(w, "id", &m->mid);
	kith_write_key_text(w, "state", kith_status_name(m->status));
	kith_write_key_bool(w, "self", m->self);
	kith_write_key_text(w, "zone", m->zone);
	kith_write_key(w, "addrs");
	kith_write_addrs(w, ordered.addrs, m->addr_count);
	if (m->rtt >= 0)
		kith_write_key_u64(w, "rtt_us", (uint64_t)m->rtt);
	else
		kith_write_key_null(w, "rtt_us");
	write_key_coordinate(w, m);
	kith_write_key_age_ms(r, "seen_age_ms", m->self ? KITH_NEVER : m->heard);
	kith_write_key_when(r, "since", m->since);
	kith_write_key_age_ms(r, "state_age_ms", m->since);
	if (m->quarantined)
		kith_write_key_u64(w, "quarantined_ms",
				   (uint64_t)kith_us_elapsed(r->t.now, m->released) / 1000);
	else
		kith_write_key_null(w, "quarantined_ms");
	kith_write_key_u64(w, "epoch", m->epoch);
	kith_write_key_u64(w, "seq", m->seq);
	kith_write_key_version(w, "version", m->version);
	kith_write_key(w, "tags");
	kith_write_tags(w, m->tags);
	kith_write_key_unix(w, "certificate_not_after", m->certificate_not_after);
	memcpy(issuer.b, m->issuer, sizeof(issuer.b));
	kith_write_key_id(w, "issuer", &issuer);
	if (m->status == KITH_STATUS_FAILED)
		kith_write_key_text(w, "absence", kith_absence_word(kith_absence_of(r->s, m)));
	if (m->absence_mode != KITH_ABSENCE_MODE_AUTO)
		kith_write_key_text(
			w, "absence_mode",
			kith_absence_mode_word((enum kith_absence_mode)m->absence_mode));
	write_drain(r, m);
	if (reach != NULL)
		kith_write_key_text(w, "reach", reach);
	if (fallback != NULL)
		kith_write_key_text(w, "fallback", fallback);
	if (strcmp(shown_state, kith_status_name(m->status)) != 0)
		kith_write_key_text(w, "shown_state", shown_state);
	if (kith_member_is_restored(r->s, m))
		kith_write_key_bool(w, "restored", true);
	if (is_whole)
		write_rest(w, m, kith_node_renewal_pending(r->s->host.node, &m->mid));
	kith_write_end(w);
}

void kith_native_refuse_ambiguous(struct kith_request *r, struct kith_bytes name)
{
	enum { SHOWN_MAX = 8 };
	char message[500];
	struct kith_member m;
	struct kith_text t;
	unsigned count = 0;

	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, "several members are called '");
	kith_text_mem(&t, (const char *)name.p, name.len < 64 ? name.len : 64);
	kith_text_str(&t, "'");
	for (uint32_t cursor = 0; kith_node_members(r->s->host.node, &cursor, &m);) {
		if ((!kith_member_name_matches(m.name, name) &&
		     !kith_member_id_matches(&m.mid, name)) ||
		    ++count > SHOWN_MAX)
			continue;
		kith_text_str(&t, count == 1 ? ": " : ", ");
		kith_text_hex(&t, m.mid.b, sizeof(m.mid.b));
		kith_text_str(&t, " (");
		kith_text_str(&t, kith_status_name(m.status));
		kith_text_str(&t, ")");
	}
	kith_text_str(&t, count > SHOWN_MAX ? " and more" : "");
	kith_reply_refuse(r, KITH_CALL_AMBIGUOUS, message, "give its id: kith members --all -v");
}

void kith_write_key_namesakes(struct kith_request *r, const struct kith_member *m)
{
	struct kith_member other, holder;
	bool is_held;
	uint32_t cursor = 0;

	if (!kith_member_namesakes(r->s->host.node, m, &cursor, &other))
		return;
	is_held = kith_member_find(r->s, kith_bytes_of(m->name), &holder) == 0;
	kith_write_key_array(&r->w, "namesakes");
	do {
		kith_write_map(&r->w);
		kith_write_key_id(&r->w, "id", &other.mid);
		kith_write_key_text(&r->w, "state", kith_status_name(other.status));
		kith_write_key_bool(&r->w, "holds_name",
				    is_held && memcmp(&holder.mid, &other.mid, sizeof(other.mid)) ==
						       0);
		kith_write_end(&r->w);
	} while (kith_member_namesakes(r->s->host.node, m, &cursor, &other));
	kith_write_end(&r->w);
}
