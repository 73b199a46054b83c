/* SPDX-License-Identifier: ISC */
#include "front/dns/dns.h"
#include "base/addr.h"
#include "base/check.h"
#include "base/mem.h"
#include "directory/memo.h"
#include "directory/early.h"
#include "directory/pause.h"
#include "front/dns/dns_answer.h"
#include "front/dns/dns_forward.h"

#include <string.h>

/* A resolver adds its own EDNS options to an answer, and must still fit it into one message. */
enum { TCP_ANSWER_MAX = 65000 };

struct kith_dns {
	struct kith_dns_answer a;
	struct kith_dns_question question; /* outlives the answer, because kith_dns_last() points into it */
	struct kith_dns_counters counters;
	kith_us held_since, held_at; /* the present run of queries that wait for signature checks */
	uint8_t upstream[KITH_DNS_UPSTREAM_MAX];
};

/* --- settings -------------------------------------------------------------------------------- */

int kith_dns_set(struct kith_dns *dns, const struct kith_dns_config *c)
{
	struct kith_dns_settings s = {
		.cluster = c->cluster != NULL ? c->cluster : "",
		.ttl_s = c->ttl_s,
		.negative_ttl_s = c->negative_ttl_s,
		.zone_min = c->zone_min,
		.udp_limit = c->udp_limit,
		.max_addrs = c->max_addrs,
		.prefer = c->prefer,
		.only_passing = c->only_passing,
	};

	KITH_ASSERT(c->udp_limit >= KITH_DNS_UDP_LEAST && c->udp_limit <= KITH_DNS_UDP_MOST);
	if (c->domain_count == 0 || c->domain_count > KITH_DNS_DOMAINS_MAX)
		return KITH_EINVAL;
	for (size_t i = 0; i < c->domain_count; i++)
		if (!kith_dns_domain_read(&s.domains[s.domain_count++], c->domains[i]))
			return KITH_EINVAL;
	if (c->network_count > KITH_DNS_NETWORKS_MAX)
		return KITH_EINVAL;
	for (size_t i = 0; i < c->network_count; i++)
		if (!kith_subnet_read(&s.networks[s.network_count++], c->networks[i]))
			return KITH_EINVAL;
	dns->a.set = s;
	kith_memos_drop_all(dns->a.directory);
	return 0;
}

void kith_dns_set_lookup(struct kith_dns *dns, kith_dns_lookup_f lookup, void *ctx)
{
	dns->a.lookup = lookup;
	dns->a.lookup_ctx = ctx;
}

int kith_dns_new(struct kith_dns **out, const struct kith_dns_config *c, struct kith_directory *directory,
		 const uint8_t seed[16])
{
	struct kith_dns *dns = kith_mem_new(directory->alloc, 1, sizeof(*dns));
	int rc;

	if (dns == NULL)
		return KITH_ENOMEM;
	dns->a.directory = directory;
	kith_rng_init(&dns->a.rng, seed);
	rc = kith_dns_set(dns, c);
	if (rc == 0)
		rc = kith_dns_writer_init(&dns->a.w);
	if (rc != 0)
		kith_dns_free(&dns);
	else
		*out = dns;
	return rc;
}

void kith_dns_free(struct kith_dns **dns)
{
	const struct kith_alloc *alloc;

	if (*dns == NULL)
		return;
	alloc = (*dns)->a.directory->alloc;
	kith_dns_writer_fini(&(*dns)->a.w);
	kith_near_fini(&(*dns)->a.near, alloc);
	kith_mem_free(alloc, (*dns)->a.picked.offers);
	kith_mem_free(alloc, (*dns)->a.whys.all);
	kith_mem_free(alloc, *dns);
	*dns = NULL;
}

const struct kith_dns_answer *kith_dns_last(const struct kith_dns *dns)
{
	return &dns->a;
}

struct kith_dns_counters *kith_dns_counters(struct kith_dns *dns)
{
	return &dns->counters;
}

/* --- answers --------------------------------------------------------------------------------- */

bool kith_dns_is_elsewhere(const struct kith_dns *dns, const struct kith_addr *source)
{
	const struct kith_member *self = dns->a.directory->self;
	bool is_local = source->family == 0 || kith_addr_is_loopback(source);

	for (uint8_t i = 0; !is_local && self != NULL && i < self->addr_count; i++)
		is_local = kith_addr_same_host(source, &self->addrs[i]);
	return !is_local;
}

bool kith_dns_is_remote(const struct kith_dns *dns, const struct kith_addr *source)
{
	return source->family == 4 ? kith_dns_is_elsewhere(dns, source) : !kith_addr_is_loopback(source);
}

static size_t limit_of(const struct kith_dns *dns, enum kith_dns_transport transport,
		       const struct kith_dns_question *q)
{
	size_t limit = q->has_edns ? q->edns_size : 0;

	if (transport == KITH_DNS_TCP)
		return TCP_ANSWER_MAX;
	if (limit > dns->a.set.udp_limit)
		limit = dns->a.set.udp_limit;
	return limit > KITH_DNS_UDP_LEAST ? limit : KITH_DNS_UDP_LEAST;
}

/* A client may have another server, so its query waits no longer than for the tests of a path. */
static void await_checks(struct kith_dns *dns, kith_us now)
{
	if (now - dns->held_at > KITH_FAMILIES_HOLD_US / 3)
		dns->held_since = now;
	dns->a.has_pending_test = now - dns->held_since < KITH_FAMILIES_HOLD_US;
	if (dns->a.has_pending_test)
		dns->a.directory->families.resume_at = dns->held_at = now;
}

static void hold(struct kith_dns_answer *a, kith_us now)
{
	a->has_pending_test = true;
	if (a->directory->families.resume_at == 0)
		a->directory->families.resume_at = now + KITH_EARLY_RETRY_US;
}

/* A query that cannot wait gets the answer as it is. */
static void await_greetings(struct kith_dns_answer *a, unsigned rcode, kith_us now)
{
	const struct kith_dns_meaning *m = &a->meaning;
	const struct kith_bytes service = m->is_failover ? (struct kith_bytes){0} : m->name;

	if (rcode == KITH_DNS_SERVFAIL ||
	    (m->kind == KITH_DNS_SERVICE && kith_early_is_in_grace(a->directory, service, now)))
		hold(a, now);
}

/* SRV records point to members' names and to HEX.addr. What a zone label means can depend on any member. */
static bool may_answer_early(struct kith_dns *dns, kith_us now)
{
	const struct kith_dns_meaning *m = &dns->a.meaning;
	const bool is_target = m->kind == KITH_DNS_NODE || m->kind == KITH_DNS_ADDR;
	const enum kith_name_kind kind = is_target ? KITH_NAME_MEMBER : KITH_NAME_SERVICE;
	enum kith_expedited result = KITH_EXPEDITED_NONE;

	if (kith_early_is_greeting(dns->a.directory))
		return kith_directory_update(dns->a.directory) == 0;
	if (m->kind == KITH_DNS_ADDR && kith_early_is_alone(dns->a.directory))
		return true;
	/* A list of peers with only this host would deny the others. */
	if ((m->kind == KITH_DNS_SERVICE || is_target) && !m->is_failover &&
	    kith_early_is_own(dns->a.directory, kind, m->name) && !kith_dns_asks_for_peers(&dns->a, m))
		return true;
	if ((m->kind == KITH_DNS_SERVICE || is_target) && !m->is_failover && m->zone.len == 0) {
		result = kith_early_prepare(dns->a.directory, kind, m->name, now);
	} else if (m->kind != KITH_DNS_REVERSE && now < dns->a.directory->early_until) {
		hold(&dns->a, now);
	}
	if (result == KITH_EXPEDITED_SOME)
		await_checks(dns, now);
	return result == KITH_EXPEDITED_ALL;
}

static unsigned find(struct kith_dns *dns, kith_us now, const struct kith_dns_question *q)
{
	struct kith_dns_answer *a = &dns->a;

	kith_dns_name_mean(&a->meaning, &q->name, a->set.domains, a->set.domain_count);
	kith_dns_name_claim(&a->meaning, &q->name, a->set.networks, a->set.network_count);
	if (a->meaning.kind == KITH_DNS_FOREIGN)
		return KITH_DNS_REFUSED;
	if (kith_is_ready(a->directory) ? kith_directory_follow(a->directory, now) != 0
					: !may_answer_early(dns, now)) {
		const bool is_outside = a->meaning.kind == KITH_DNS_REVERSE && !a->meaning.is_in_network;

		return is_outside && q->recursion_available && q->recursion_desired ? KITH_DNS_REFUSED
										    : KITH_DNS_SERVFAIL;
	}
	a->q = q;
	a->now = now;
	return kith_dns_answer_write(a);
}

static void count(struct kith_dns *dns, enum kith_dns_transport transport, unsigned rcode)
{
	struct kith_dns_counters *c = &dns->counters;

	c->queries++;
	c->queries_tcp += transport == KITH_DNS_TCP;
	c->truncated += dns->a.w.is_cut && transport != KITH_DNS_TCP;
	c->partial += dns->a.w.is_cut && transport == KITH_DNS_TCP;
	c->limited += transport == KITH_DNS_UDP_LIMITED;
	c->nxdomain += rcode == KITH_DNS_NXDOMAIN;
	c->refused += rcode == KITH_DNS_REFUSED;
	c->malformed += rcode == KITH_DNS_FORMERR;
	c->unsupported += rcode == KITH_DNS_NOTIMP || rcode == KITH_DNS_BADVERS;
	c->unready += rcode == KITH_DNS_SERVFAIL;
}

/* A search list must neither leak a cluster name nor make its lookup depend on another server. */
static bool is_searched(const struct kith_dns *dns, const struct kith_dns_question *q)
{
	return kith_dns_name_is_searched(&q->name, dns->a.set.domains, dns->a.set.domain_count);
}

static enum kith_dns_outcome respond(struct kith_dns *dns, struct kith_dns_client client,
				     struct kith_rpc_time t, struct kith_bytes query, bool may_defer,
				     struct kith_bytes *message)
{
	const enum kith_dns_transport transport = client.transport;
	struct kith_dns_writer *w = &dns->a.w;
	struct kith_dns_question *q = &dns->question;
	int read = kith_dns_question_read(q, query.p, query.len);
	const uint32_t refusals = dns->a.directory->pause.refusals;
	unsigned rcode = KITH_DNS_NOERROR;

	*message = (struct kith_bytes){NULL, 0};
	dns->a.client = client.addr;
	dns->a.may_lack_ipv4 = client.may_lack_ipv4;
	dns->a.is_nss = client.is_nss;
	dns->a.purpose = client.has_own_paths ? KITH_FOR_REMOTE : KITH_FOR_ANSWER;
	dns->a.has_pending_host = dns->a.has_pending_test = false;
	if (read < 0) {
		dns->counters.ignored++;
		return KITH_DNS_ANSWERED;
	}
	q->recursion_available = client.may_forward;
	dns->a.unix_s = (uint32_t)(t.unix_ms / 1000);
	kith_dns_begin(w, q, limit_of(dns, transport, q));
	if (read != 0) {
		rcode = (unsigned)read;
	} else if (transport == KITH_DNS_UDP_LIMITED) {
		w->is_cut = true;
	} else {
		rcode = find(dns, t.now, q);
		if (kith_early_holds(dns->a.directory, t.now))
			await_greetings(&dns->a, rcode, t.now);
	}
	if (refusals != dns->a.directory->pause.refusals || (may_defer && dns->a.has_pending_host) ||
	    (client.may_await_tests && dns->a.has_pending_test && dns->a.lookup != NULL))
		return KITH_DNS_DEFERRED;
	if (rcode == KITH_DNS_SERVFAIL || rcode == KITH_DNS_REFUSED)
		kith_dns_begin(w, q, limit_of(dns, transport, q)); /* nothing that was half written */
	if (read == 0 && rcode == KITH_DNS_REFUSED && client.may_forward && q->recursion_desired) {
		if (!is_searched(dns, q)) {
			if (kith_pause_forbids(dns->a.directory))
				return KITH_DNS_DEFERRED;
			count(dns, transport, KITH_DNS_NOERROR);
			dns->counters.forwarded++;
			*message = kith_dns_upstream_query(dns->upstream, q,
							   (uint16_t)limit_of(dns, KITH_DNS_UDP, q));
			return KITH_DNS_FORWARD;
		}
		rcode = KITH_DNS_NXDOMAIN;
	}
	count(dns, transport, rcode);
	w->is_cut &= transport != KITH_DNS_TCP; /* the flag asks for a retry over TCP */
	/* A rate-limited answer needs AA too: without it, glibc discards an empty answer. */
	*message = kith_dns_end(w, q, rcode, rcode == KITH_DNS_NOERROR || rcode == KITH_DNS_NXDOMAIN,
				dns->a.set.udp_limit);
	return KITH_DNS_ANSWERED;
}

struct kith_bytes kith_dns_answer(struct kith_dns *dns, enum kith_dns_transport transport,
				  struct kith_rpc_time t, struct kith_bytes query)
{
	struct kith_bytes answer;

	kith_pause_assert_none(dns->a.directory);
	(void)respond(dns, (struct kith_dns_client){.transport = transport}, t, query, false, &answer);
	return answer;
}

bool kith_dns_awaits_tests(struct kith_dns *dns, struct kith_rpc_time t, struct kith_bytes query)
{
	const struct kith_dns_counters counters = dns->counters;

	(void)kith_dns_explain(dns, t, query);
	dns->counters = counters;
	return dns->a.has_pending_test;
}

struct kith_bytes kith_dns_explain(struct kith_dns *dns, struct kith_rpc_time t, struct kith_bytes query)
{
	struct kith_dns_picked *p = &dns->a.picked;
	struct kith_bytes answer;

	p->named = dns->a.whys.count = 0; /* the query may fail before it reaches the directory */
	p->whys = &dns->a.whys;
	dns->a.is_explained = true;
	answer = kith_dns_answer(dns, KITH_DNS_TCP, t, query);
	dns->a.is_explained = false;
	/* An answer may start anew, so only its end shows which instances it names. */
	for (uint32_t i = 0; i < p->named; i++)
		kith_dns_whys_note(p->whys, p->offers[i], KITH_DNS_WHY_NAMED);
	p->whys = NULL;
	return answer;
}

enum kith_dns_outcome kith_dns_try_answer(struct kith_dns *dns, struct kith_dns_client client,
					  struct kith_rpc_time t, struct kith_bytes query,
					  struct kith_bytes *message)
{
	return respond(dns, client, t, query, true, message);
}
