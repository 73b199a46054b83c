/* SPDX-License-Identifier: ISC */
#include "front/dns/dns_name.h"
#include "base/addr.h"
#include "base/ascii.h"
#include "base/bytes.h"
#include "base/check.h"
#include "directory/directory.h"

#include <string.h>

/* --- writing --------------------------------------------------------------------------------- */

bool kith_dns_name_label(struct kith_dns_name *n, struct kith_bytes label)
{
	/* Room is kept for the empty label. */
	if (label.len == 0 || label.len > KITH_DNS_LABEL_MAX || n->len + 1 + label.len >= KITH_DNS_NAME_MAX)
		return false;
	n->b[n->len] = (uint8_t)label.len;
	memcpy(n->b + n->len + 1, label.p, label.len);
	n->len = (uint8_t)(n->len + 1 + label.len);
	return true;
}

bool kith_dns_name_labels(struct kith_dns_name *n, struct kith_bytes text)
{
	for (;;) {
		const uint8_t *dot = text.len > 0 ? memchr(text.p, '.', text.len) : NULL;
		const size_t len = dot != NULL ? (size_t)(dot - text.p) : text.len;

		if (!kith_dns_name_label(n, (struct kith_bytes){text.p, len}))
			return false;
		if (dot == NULL)
			return true;
		text = (struct kith_bytes){dot + 1, text.len - len - 1};
	}
}

bool kith_dns_name_end(struct kith_dns_name *n, const struct kith_dns_name *tail)
{
	static const struct kith_dns_name root = {.b = {0}, .len = 1};

	if (tail == NULL)
		tail = &root;
	if (n->len + tail->len > KITH_DNS_NAME_MAX)
		return false;
	memcpy(n->b + n->len, tail->b, tail->len);
	n->len = (uint8_t)(n->len + tail->len);
	return true;
}

bool kith_dns_name_read(struct kith_dns_name *n, struct kith_bytes text)
{
	n->len = 0;
	if (text.len > 1 && text.p[text.len - 1] == '.')
		text.len--;
	return kith_dns_name_labels(n, text) && kith_dns_name_end(n, NULL);
}

static bool is_plain(uint8_t c)
{
	return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '.';
}

bool kith_dns_domain_read(struct kith_dns_name *n, const char *text)
{
	const struct kith_bytes bytes = kith_bytes_of(text);

	for (size_t i = 0; i < bytes.len; i++)
		if (!is_plain(bytes.p[i]))
			return false;
	return kith_dns_name_read(n, bytes) && n->len <= KITH_DNS_DOMAIN_MAX;
}

/* --- reading --------------------------------------------------------------------------------- */

enum { LABELS_MAX = KITH_DNS_NAME_MAX / 2 };

struct labels {
	struct kith_bytes all[LABELS_MAX];
	size_t count;
};

static void split(struct labels *l, const uint8_t *name, size_t len)
{
	size_t at = 0;

	l->count = 0;
	while (at < len && name[at] != 0) {
		KITH_ASSERT(l->count < LABELS_MAX && at + 1 + name[at] <= len);
		l->all[l->count++] = (struct kith_bytes){name + at + 1, name[at]};
		at += 1u + name[at];
	}
}

static bool is_word(struct kith_bytes label, const char *word)
{
	return kith_fold_compare(label, kith_bytes_of(word)) == 0;
}

/* Where the domain begins in the name; 0 with another length: it is not in it. */
static bool ends_with(const struct kith_dns_name *name, const struct kith_dns_name *domain, uint8_t *apex)
{
	size_t at = 0;

	while (name->len - at > domain->len)
		at += 1u + name->b[at];
	*apex = (uint8_t)at;
	/* Lengths are below 64, so that no letter is among them. */
	return name->len - at == domain->len &&
	       kith_fold_compare((struct kith_bytes){name->b + at, domain->len},
				 (struct kith_bytes){domain->b, domain->len}) == 0;
}

/* The longest of the domains that the name is in: one may lie in another. */
static bool find_domain(struct kith_dns_meaning *m, const struct kith_dns_name *name,
			const struct kith_dns_name *domains, size_t count)
{
	uint8_t longest = 0, apex;

	for (size_t i = 0; i < count; i++) {
		if (domains[i].len <= longest || !ends_with(name, &domains[i], &apex))
			continue;
		longest = domains[i].len;
		m->domain = (uint8_t)i;
		m->apex = apex;
	}
	return longest > 0;
}

/* Labels with dots between, in the meaning's own text from *at on. A label with a dot in it is none of
 * what was written with dots: false. */
static bool join(struct kith_dns_meaning *m, size_t *at, const struct kith_bytes *labels, size_t count,
		 struct kith_bytes *out)
{
	const size_t start = *at;

	for (size_t i = 0; i < count; i++) {
		if (memchr(labels[i].p, '.', labels[i].len) != NULL)
			return false;
		if (i > 0)
			m->text[(*at)++] = '.';
		memcpy(m->text + *at, labels[i].p, labels[i].len);
		*at += labels[i].len;
	}
	*out = (struct kith_bytes){(const uint8_t *)m->text + start, *at - start};
	return true;
}

bool kith_dns_is_above(struct kith_bytes above, struct kith_bytes name)
{
	const size_t more = name.len > above.len ? name.len - above.len : 0;

	return more > 1 && name.p[more - 1] == '.' &&
	       kith_fold_compare((struct kith_bytes){name.p + more, above.len}, above) == 0;
}

/* --- the reverse trees ----------------------------------------------------------------------- */

static bool read_octet(struct kith_bytes label, uint8_t *octet)
{
	uint64_t v;

	if (!kith_decimal_parse(label, UINT8_MAX, &v) || (label.len > 1 && label.p[0] == '0'))
		return false;
	*octet = (uint8_t)v;
	return true;
}

/* The address prefix that a name in in-addr.arpa or ip6.arpa spells. */
struct prefix {
	uint8_t family, ip[16];
	size_t label_bits;
	size_t count, full_count; /* labels that were read, and labels of a whole address */
	bool has_rest;            /* further labels are not part of an address */
};

static bool read_prefix_label(struct prefix *p, struct kith_bytes label)
{
	const int digit = label.len == 1 ? kith_hex_digit(label.p[0]) : -1;

	if (p->family == 4)
		return read_octet(label, &p->ip[p->count]);
	if (digit >= 0)
		p->ip[p->count / 2] |= (uint8_t)(digit << (p->count % 2 == 0 ? 4 : 0));
	return digit >= 0;
}

static bool read_prefix(struct prefix *p, const struct labels *l)
{
	size_t left;

	if (l->count < 2 || !is_word(l->all[l->count - 1], "arpa"))
		return false;
	left = l->count - 2;
	if (is_word(l->all[left], "in-addr"))
		*p = (struct prefix){.family = 4, .label_bits = 8, .full_count = 4};
	else if (is_word(l->all[left], "ip6"))
		*p = (struct prefix){.family = 6, .label_bits = 4, .full_count = 32};
	else
		return false;
	for (; left > 0 && p->count < p->full_count && read_prefix_label(p, l->all[left - 1]); left--)
		p->count++;
	p->has_rest = left > 0;
	return true;
}

static bool read_reverse(struct kith_dns_meaning *m, const struct labels *l)
{
	struct prefix p;

	if (!read_prefix(&p, l) || p.has_rest || p.count < p.full_count)
		return false;
	m->addr = kith_addr_make(p.family, p.ip, 0);
	return true;
}

/* Returns the number of address labels in the apex of the network's zone, or SIZE_MAX if the prefix lies
 * outside. Zones begin at whole labels: 172.16.0.0/12 is 16 zones, and a /28 uses the zone of its /24. */
static size_t zone_depth(const struct kith_subnet *n, const struct prefix *p)
{
	const size_t common = kith_subnet_common_bits(n->addr.ip, p->ip);
	size_t depth = (n->bits + p->label_bits - 1) / p->label_bits;

	if (depth == p->full_count)
		depth--;
	if (n->addr.family != p->family || p->count < depth)
		return SIZE_MAX;
	return common >= n->bits || common >= p->count * p->label_bits ? depth : SIZE_MAX;
}

void kith_dns_name_claim(struct kith_dns_meaning *m, const struct kith_dns_name *name,
			 const struct kith_subnet *networks, size_t count)
{
	size_t depth = SIZE_MAX;
	struct labels l;
	struct prefix p;

	if (m->kind != KITH_DNS_FOREIGN && m->kind != KITH_DNS_REVERSE)
		return;
	split(&l, name->b, name->len);
	if (!read_prefix(&p, &l))
		return;
	for (size_t i = 0; i < count; i++) {
		const size_t each = zone_depth(&networks[i], &p);

		depth = each < depth ? each : depth;
	}
	if (depth == SIZE_MAX)
		return;
	m->is_in_network = true;
	m->apex = (uint8_t)(l.all[l.count - 2 - depth].p - 1 - name->b);
	if (p.has_rest)
		m->kind = KITH_DNS_NOTHING;
	else if (p.count < p.full_count)
		m->kind = p.count == depth ? KITH_DNS_APEX : KITH_DNS_KEYWORD;
}

struct kith_bytes kith_dns_name_suffix(const struct kith_dns_name *n, size_t labels)
{
	struct labels l;
	size_t at = 0;

	split(&l, n->b, n->len);
	for (size_t left = l.count; left > labels; left--)
		at += 1U + n->b[at];
	return (struct kith_bytes){n->b + at, n->len - at};
}

/* --- meaning --------------------------------------------------------------------------------- */

enum keyword { SERVICE, NODE, ADDR, QUERY, UNKNOWN, NO_KEYWORD };

/* The last three are Consul's for what is not offered here. */
static enum keyword keyword_of(struct kith_bytes label)
{
	static const struct {
		const char *word;
		enum keyword keyword;
	} words[] = {{"service", SERVICE}, {"node", NODE},	 {"addr", ADDR},     {"query", QUERY},
		     {"connect", UNKNOWN}, {"ingress", UNKNOWN}, {"virtual", UNKNOWN}};

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (is_word(label, words[i].word))
			return words[i].keyword;
	return NO_KEYWORD;
}

static bool is_underscored(struct kith_bytes label)
{
	return label.len > 1 && label.p[0] == '_';
}

static struct kith_bytes bare(struct kith_bytes label)
{
	return (struct kith_bytes){label.p + 1, label.len - 1};
}

/* _SERVICE._TAG; the protocol tcp, which every service has, stands for no tag. */
static enum kith_dns_kind read_pair(struct kith_dns_meaning *m, const struct kith_bytes *labels)
{
	m->name = bare(labels[0]);
	m->tag = bare(labels[1]);
	m->has_tag = !is_word(m->tag, "tcp");
	return KITH_DNS_SERVICE;
}

static enum kith_dns_kind read_service(struct kith_dns_meaning *m, size_t *at,
				       const struct kith_bytes *labels, size_t count)
{
	if (count == 2 && is_underscored(labels[0]) && is_underscored(labels[1]))
		return read_pair(m, labels);
	if (count == 1 && is_underscored(labels[0])) {
		m->name = bare(labels[0]);
		return KITH_DNS_TAG;
	}
	m->name = labels[count - 1];
	m->has_tag = count > 1;
	return join(m, at, labels, count - 1, &m->tag) ? KITH_DNS_SERVICE : KITH_DNS_NOTHING;
}

static enum kith_dns_kind read_addr(struct kith_dns_meaning *m, const struct kith_bytes *labels,
				    size_t count)
{
	uint8_t ip[16] = {0};

	if (count != 1 || (labels[0].len != 8 && labels[0].len != 32))
		return KITH_DNS_NOTHING;
	for (size_t i = 0; i < labels[0].len; i++) {
		const int digit = kith_hex_digit(labels[0].p[i]);

		if (digit < 0)
			return KITH_DNS_NOTHING;
		ip[i / 2] |= (uint8_t)(digit << (i % 2 == 0 ? 4 : 0));
	}
	m->addr = kith_addr_make(labels[0].len == 8 ? 4 : 6, ip, 0);
	return KITH_DNS_ADDR;
}

/* Without a keyword: _SERVICE._TAG, _TAG, ns, or a zone. */
static enum kith_dns_kind read_plain(struct kith_dns_meaning *m, size_t *at, const struct labels *l)
{
	size_t used = 0;
	enum kith_dns_kind kind = KITH_DNS_ZONE;

	if (l->count == 1 && is_word(l->all[0], "ns"))
		return KITH_DNS_SERVER;
	if (l->count >= 2 && is_underscored(l->all[0]) && is_underscored(l->all[1])) {
		kind = read_pair(m, l->all);
		m->is_srv = true;
		used = 2;
	} else if (is_underscored(l->all[0])) {
		kind = KITH_DNS_TAG;
		m->name = bare(l->all[0]);
		used = 1;
	}
	return join(m, at, l->all + used, l->count - used, &m->zone) ? kind : KITH_DNS_NOTHING;
}

static enum kith_dns_kind read_labels(struct kith_dns_meaning *m, const struct labels *l)
{
	enum keyword keyword = NO_KEYWORD;
	size_t i = l->count, at = 0;

	while (i > 0 && keyword == NO_KEYWORD)
		keyword = keyword_of(l->all[--i]);
	if (keyword == NO_KEYWORD)
		return read_plain(m, &at, l);
	if (keyword == UNKNOWN || !join(m, &at, l->all + i + 1, l->count - i - 1, &m->zone))
		return KITH_DNS_NOTHING;
	m->is_failover = keyword == QUERY;
	if (i == 0)
		return KITH_DNS_KEYWORD;
	if (keyword == SERVICE || keyword == QUERY)
		return read_service(m, &at, l->all, i);
	if (keyword == ADDR)
		return read_addr(m, l->all, i);
	return join(m, &at, l->all, i, &m->name) ? KITH_DNS_NODE : KITH_DNS_NOTHING;
}

void kith_dns_name_mean(struct kith_dns_meaning *m, const struct kith_dns_name *name,
			const struct kith_dns_name *domains, size_t domain_count)
{
	struct labels l;

	*m = (struct kith_dns_meaning){.kind = KITH_DNS_FOREIGN};
	if (!find_domain(m, name, domains, domain_count)) {
		split(&l, name->b, name->len);
		if (read_reverse(m, &l))
			m->kind = KITH_DNS_REVERSE;
		return;
	}
	split(&l, name->b, m->apex);
	m->kind = l.count == 0 ? KITH_DNS_APEX : read_labels(m, &l);
}

static struct kith_bytes take_label(struct kith_bytes *labels)
{
	const uint8_t *dot = labels->len > 0 ? memchr(labels->p, '.', labels->len) : NULL;
	const struct kith_bytes label = {labels->p, dot != NULL ? (size_t)(dot - labels->p) : labels->len};

	*labels = dot != NULL ? (struct kith_bytes){dot + 1, labels->len - label.len - 1}
			      : (struct kith_bytes){};
	return label;
}

static bool is_protocol(struct kith_bytes label)
{
	return is_word(label, "_tcp") || is_word(label, "_udp");
}

bool kith_dns_name_take_port(struct kith_dns_meaning *m)
{
	struct kith_bytes rest = m->tag;
	const struct kith_bytes first = take_label(&rest);

	if (!m->has_tag || !is_underscored(first) ||
	    (!is_protocol(first) && !is_protocol(take_label(&rest))))
		return false;
	m->port = is_protocol(first) ? (struct kith_bytes){} : bare(first);
	m->has_port = m->is_srv = true;
	m->tag = rest;
	m->has_tag = rest.len > 0;
	return true;
}

bool kith_dns_name_is_searched(const struct kith_dns_name *name, const struct kith_dns_name *domains,
			       size_t domain_count)
{
	for (size_t at = 0; name->b[at] != 0; at += 1u + name->b[at]) {
		struct kith_dns_name head = *name;
		struct kith_dns_meaning m;

		head.b[at] = 0;
		head.len = (uint8_t)(at + 1);
		kith_dns_name_mean(&m, &head, domains, domain_count);
		if (m.kind == KITH_DNS_NODE || m.kind == KITH_DNS_SERVICE || m.kind == KITH_DNS_ADDR)
			return true;
	}
	return false;
}
