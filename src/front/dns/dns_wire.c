/* SPDX-License-Identifier: ISC */
#include "front/dns/dns_wire.h"
#include "base/check.h"

#include <ldns/rdata.h>
#include <ldns/util.h>
#include <ldns/wire2host.h>
#include <string.h>

/* --- the question ---------------------------------------------------------------------------- */

enum {
	FLAG_RESPONSE = 0x80,  /* in the third byte */
	FLAG_AUTHORITATIVE = 0x04,
	FLAG_CUT = 0x02,
	FLAG_RECURSION_DESIRED = 0x01,
	FLAG_CHECKING_DISABLED = 0x10, /* in the fourth */
	FLAG_AUTHENTIC_DATA = 0x20,
	FLAG_CHOICE = 0x40, /* the reserved bit Z */
	FLAG_RECURSION_AVAILABLE = 0x80,
	OPT_LEN = 11,
	QUESTION_FIXED = 4, /* bytes behind the name: type and class */
	RECORD_FIXED = 10,  /* and TTL and data length */
	CLASS_IN = 1,
	TYPE_OPT = 41,
	TYPE_IXFR = 251,
	TYPE_AXFR = 252
};

static uint16_t u16_at(const uint8_t *p, size_t at)
{
	return (uint16_t)(p[at] << 8 | p[at + 1]);
}

/* Reads the name at *at. Returns false unless it is valid and `fixed` more bytes follow. */
static bool read_name(struct kith_dns_name *name, const uint8_t *p, size_t len, size_t *at, size_t fixed)
{
	ldns_rdf *rdf = NULL;
	bool is_valid;

	if (*at < len && p[*at] == 0) { /* the owner of each OPT record; ldns would allocate it */
		name->b[0] = 0;
		name->len = 1;
		return ++*at + fixed <= len;
	}
	is_valid = ldns_wire2dname(&rdf, p, len, at) == LDNS_STATUS_OK && rdf != NULL &&
		   ldns_rdf_size(rdf) <= KITH_DNS_NAME_MAX && *at + fixed <= len;
	if (is_valid) {
		name->len = (uint8_t)ldns_rdf_size(rdf);
		memcpy(name->b, ldns_rdf_data(rdf), name->len);
	}
	ldns_rdf_deep_free(rdf);
	return is_valid;
}

/* Reads the question and the OPT record, and skips the data of all records. Returns false if the message
 * is malformed; q keeps what was read until then. */
static bool read_sections(struct kith_dns_question *q, const uint8_t *p, size_t len)
{
	const unsigned questions = u16_at(p, 4), first_additional = (unsigned)u16_at(p, 6) + u16_at(p, 8);
	size_t at = KITH_DNS_HEADER;

	for (unsigned i = 0; i < questions; i++, at += QUESTION_FIXED) {
		const size_t start = at;

		/* The answer repeats the name without compression, so it could outgrow the query. */
		if (!read_name(&q->name, p, len, &at, QUESTION_FIXED) || at - start != q->name.len)
			return false;
		q->type = u16_at(p, at);
		q->class = u16_at(p, at + 2);
	}
	q->is_read = questions == 1;
	for (unsigned i = 0; i < first_additional + u16_at(p, 10); i++) {
		struct kith_dns_name owner;

		if (!read_name(&owner, p, len, &at, RECORD_FIXED))
			return false;
		if (i >= first_additional && u16_at(p, at) == TYPE_OPT) {
			q->has_edns = true;
			q->edns_size = u16_at(p, at + 2);
			q->edns_version = p[at + 5];
			q->dnssec_ok = (p[at + 6] & KITH_DNS_FLAG_DO) != 0;
		}
		at += RECORD_FIXED + (size_t)u16_at(p, at + 8);
	}
	return at <= len;
}

int kith_dns_question_read(struct kith_dns_question *q, const uint8_t *p, size_t len)
{
	bool is_well_formed;

	if (len < KITH_DNS_HEADER || (p[2] & FLAG_RESPONSE) != 0)
		return -1; /* an answer to it could go round in circles */
	*q = (struct kith_dns_question){
		.id = u16_at(p, 0),
		.opcode = p[2] >> 3 & 0xF,
		.recursion_desired = (p[2] & FLAG_RECURSION_DESIRED) != 0,
		.authentic_data = (p[3] & FLAG_AUTHENTIC_DATA) != 0,
		.checking_disabled = (p[3] & FLAG_CHECKING_DISABLED) != 0,
	};
	is_well_formed = read_sections(q, p, len);
	if (q->edns_version != 0)
		return KITH_DNS_BADVERS;
	if (q->opcode != 0)
		return KITH_DNS_NOTIMP;
	if (!is_well_formed || !q->is_read || len > KITH_DNS_QUERY_MAX)
		return KITH_DNS_FORMERR;
	if (q->class != CLASS_IN || q->type == TYPE_AXFR || q->type == TYPE_IXFR)
		return KITH_DNS_REFUSED;
	/* Only a transfer needs more than one record: IXFR carries an SOA, and both may be signed. */
	return u16_at(p, 6) != 0 || u16_at(p, 8) != 0 || u16_at(p, 10) > 1 ? KITH_DNS_FORMERR : 0;
}

const char *kith_dns_library(void)
{
	return "ldns " LDNS_VERSION;
}

/* --- the answer ------------------------------------------------------------------------------ */

enum {
	/* The longest record is written before it is known that it does not fit: an owner, its fixed part,
	 * and as data a tag with its lengths or two names. */
	SLACK = KITH_DNS_NAME_MAX + 10 + 2 * KITH_TAGS_MAX,
	POINTER = 0xC000, /* and to what lies below that offset */
	POINTER_END = 0x4000
};

int kith_dns_writer_init(struct kith_dns_writer *w)
{
	*w = (struct kith_dns_writer){.out = ldns_buffer_new(KITH_DNS_MESSAGE_MAX + SLACK)};
	return w->out != NULL ? 0 : KITH_ENOMEM;
}

void kith_dns_writer_fini(struct kith_dns_writer *w)
{
	ldns_buffer_free(w->out);
	w->out = NULL;
}

size_t kith_dns_at(const struct kith_dns_writer *w)
{
	return ldns_buffer_position(w->out);
}

const uint8_t *kith_dns_written(const struct kith_dns_writer *w, size_t at)
{
	return ldns_buffer_at(w->out, at);
}

void kith_dns_put_u16(struct kith_dns_writer *w, uint16_t v)
{
	ldns_buffer_write_u16(w->out, v);
}

void kith_dns_put_u32(struct kith_dns_writer *w, uint32_t v)
{
	ldns_buffer_write_u32(w->out, v);
}

void kith_dns_put_bytes(struct kith_dns_writer *w, const void *p, size_t len)
{
	ldns_buffer_write(w->out, p, len);
}

/* A name that lies in the message: a pointer to it where one reaches so far, else the name again. */
static void put_name_at(struct kith_dns_writer *w, size_t at)
{
	const uint8_t *name = kith_dns_written(w, at);
	size_t len = 0;

	if (at < POINTER_END) {
		kith_dns_put_u16(w, (uint16_t)(POINTER | at));
		return;
	}
	while (name[len] != 0)
		len += 1u + name[len];
	kith_dns_put_bytes(w, name, len + 1);
}

void kith_dns_put_below(struct kith_dns_writer *w, const char *label, size_t tail)
{
	const size_t len = strlen(label);

	KITH_ASSERT(len > 0 && len <= KITH_DNS_LABEL_MAX);
	ldns_buffer_write_u8(w->out, (uint8_t)len);
	kith_dns_put_bytes(w, label, len);
	put_name_at(w, tail);
}

void kith_dns_begin(struct kith_dns_writer *w, const struct kith_dns_question *q, size_t limit)
{
	static const uint8_t header[KITH_DNS_HEADER];

	KITH_ASSERT(limit >= KITH_DNS_UDP_LEAST && limit <= KITH_DNS_MESSAGE_MAX);
	w->limit = limit - (q->has_edns ? OPT_LEN : 0);
	w->is_cut = w->is_stale = w->is_choice = false;
	memset(w->counts, 0, sizeof(w->counts));
	ldns_buffer_clear(w->out);
	kith_dns_put_bytes(w, header, sizeof(header));
	if (!q->is_read)
		return;
	kith_dns_put_bytes(w, q->name.b, q->name.len);
	kith_dns_put_u16(w, q->type);
	kith_dns_put_u16(w, q->class);
	w->first = kith_dns_at(w);
}

void kith_dns_restart(struct kith_dns_writer *w)
{
	w->is_cut = false;
	memset(w->counts, 0, sizeof(w->counts));
	ldns_buffer_set_position(w->out, w->first);
}

void kith_dns_record(struct kith_dns_writer *w, enum kith_dns_section section, size_t owner, uint16_t type,
		     uint32_t ttl_s)
{
	uint8_t fixed[RECORD_FIXED] = {0};

	ldns_write_uint16(fixed, type);
	ldns_write_uint16(fixed + 2, CLASS_IN);
	ldns_write_uint32(fixed + 4, ttl_s);
	w->section = section;
	w->record = kith_dns_at(w);
	put_name_at(w, owner);
	kith_dns_put_bytes(w, fixed, sizeof(fixed));
	w->data = kith_dns_at(w);
}

bool kith_dns_record_end(struct kith_dns_writer *w)
{
	const size_t end = kith_dns_at(w);

	if (end > w->limit || w->counts[w->section] == UINT16_MAX) {
		ldns_buffer_set_position(w->out, w->record);
		w->is_cut |= w->section != KITH_DNS_ADDITIONAL;
		return false;
	}
	ldns_buffer_write_u16_at(w->out, w->data - 2, (uint16_t)(end - w->data));
	w->counts[w->section]++;
	return true;
}

void kith_dns_cut_back(struct kith_dns_writer *w, size_t at, uint16_t count)
{
	ldns_buffer_set_position(w->out, at);
	w->counts[KITH_DNS_ADDITIONAL] = count;
}

static void put_opt(struct kith_dns_writer *w, unsigned rcode, uint16_t own_size)
{
	/* The extended error Stale Answer (RFC 8914, 4.4). It never displaces a record. */
	static const uint8_t stale[] = {0, 15, 0, 2, 0, 3};
	const bool is_marked = w->is_stale && kith_dns_at(w) + sizeof(stale) <= w->limit;
	const uint16_t options_len = is_marked ? sizeof(stale) : 0;

	ldns_buffer_write_u8(w->out, 0);
	kith_dns_put_u16(w, TYPE_OPT);
	kith_dns_put_u16(w, own_size);
	ldns_buffer_write_u8(w->out, (uint8_t)(rcode >> 4));
	ldns_buffer_write_u8(w->out, 0); /* version */
	kith_dns_put_u16(w, 0);
	kith_dns_put_u16(w, options_len);
	kith_dns_put_bytes(w, stale, options_len);
	w->counts[KITH_DNS_ADDITIONAL]++;
}

struct kith_bytes kith_dns_end(struct kith_dns_writer *w, const struct kith_dns_question *q, unsigned rcode,
			       bool is_authoritative, uint16_t own_size)
{
	if (q->has_edns)
		put_opt(w, rcode, own_size);
	ldns_buffer_write_u16_at(w->out, 0, q->id);
	ldns_buffer_write_u8_at(w->out, 2,
				(uint8_t)(FLAG_RESPONSE | q->opcode << 3 |
					  (is_authoritative ? FLAG_AUTHORITATIVE : 0) |
					  (w->is_cut ? FLAG_CUT : 0) |
					  (q->recursion_desired ? FLAG_RECURSION_DESIRED : 0)));
	ldns_buffer_write_u8_at(w->out, 3,
				(uint8_t)((q->checking_disabled ? FLAG_CHECKING_DISABLED : 0) |
					  (q->recursion_available ? FLAG_RECURSION_AVAILABLE : 0) |
					  (w->is_choice ? FLAG_CHOICE : 0) | (rcode & 0xF)));
	ldns_buffer_write_u16_at(w->out, 4, q->is_read);
	for (size_t i = 0; i < KITH_DNS_SECTIONS; i++)
		ldns_buffer_write_u16_at(w->out, 6 + 2 * i, w->counts[i]);
	return (struct kith_bytes){ldns_buffer_begin(w->out), kith_dns_at(w)};
}
