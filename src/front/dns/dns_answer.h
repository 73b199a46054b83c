/* SPDX-License-Identifier: ISC */
/*
 * front/dns/dns_answer.h: what is answered to which question: the records of one name, or that
 * there is none.
 *
 *	enter	kith_dns_name_mean() has said what the name is
 *	then	one function per kind of name writes its records of the type that is asked for, and says
 *		whether there is such a name
 *	leave	without a record the SOA of the domain is written, so that it is known for how long
 */
#ifndef KITH_QUERY_DNS_ANSWER_H
#define KITH_QUERY_DNS_ANSWER_H

#include "front/dns/dns.h"
#include "front/dns/dns_once.h"
#include "front/dns/dns_pick.h"
#include "front/dns/dns_wire.h"

/* The settings, as they are used. */
struct kith_dns_settings {
	struct kith_dns_name domains[KITH_DNS_DOMAINS_MAX];
	uint8_t domain_count;
	struct kith_subnet networks[KITH_DNS_NETWORKS_MAX];
	uint8_t network_count;
	const char *cluster; /* "": none */
	uint32_t ttl_s, negative_ttl_s, zone_min;
	uint16_t udp_limit, max_addrs;
	enum kith_dns_prefer prefer;
	bool only_passing;
};

/* SRV records shorter than this there are none: two bytes of owner, ten fixed ones, three numbers, and a
 * target of one label and the end. */
enum { KITH_DNS_TARGETS_MAX = KITH_DNS_MESSAGE_MAX / (2 + 10 + 6 + 3) };

/* What SRV records point to: where its name lies in the message, and whose addresses are to be added. */
struct kith_dns_target {
	uint16_t at;
	const char *name;                 /* the same bytes; the empty label ends them */
	const struct kith_member *member; /* NULL: addr, or none */
	struct kith_addr addr;            /* family 0: none */
};

/* One answer under way, and what is kept for the next one. */
struct kith_dns_answer {
	struct kith_dns_writer w;
	struct kith_dns_settings set;
	struct kith_directory *directory; /* borrowed */
	struct kith_rng rng;
	struct kith_near near;
	struct kith_dns_picked picked;
	struct kith_dns_whys whys;         /* of the last explained answer; empty if it has no instances */
	const struct kith_dns_question *q; /* borrowed during an answer, as the meaning */
	struct kith_dns_meaning meaning;
	size_t alias; /* where the target of the answer's CNAME lies in the message; 0: none */
	kith_us now;
	uint32_t unix_s;
	bool has_memory;
	bool is_explained; /* see kith_dns_explain() */
	kith_dns_lookup_f lookup;
	void *lookup_ctx;
	const struct kith_addr *client; /* borrowed during an answer; NULL: this host */
	bool may_lack_ipv4, is_nss;     /* of kith_dns_client */
	enum kith_purpose purpose;
	bool has_known_host;            /* an instance has an address, of whatever family */
	bool has_unknown_host, has_slow_host, has_pending_host;
	bool has_pending_test; /* see kith_families_look_up() */
	bool follows_name;     /* an instance is at the name of a member or of another service */
	uint32_t names_left; /* host names and service names that the answer may still follow */
	uint32_t addrs_put;  /* rises with each address that the answer takes or already has */
	struct kith_dns_once places, hosts; /* that the answer names */
	struct kith_dns_target targets[KITH_DNS_TARGETS_MAX]; /* each host once */
	uint32_t target_count;
};

/* Writes the records that answer a->q, whose name `a->meaning` says what it is, and no foreign one; the
 * rcode. */
unsigned kith_dns_answer_write(struct kith_dns_answer *a);

/* Normalises the zone part of a name, which may also ask for peers. Returns false for an unknown zone. */
bool kith_dns_find_scope(const struct kith_dns_answer *a, struct kith_dns_meaning *m);
bool kith_dns_asks_for_peers(const struct kith_dns_answer *a, const struct kith_dns_meaning *m);

/* Returns the member at NAME.node[.ZONE], or NULL. An empty zone matches all zones. */
const struct kith_member *kith_dns_member(const struct kith_dns_answer *a, struct kith_bytes name,
					  struct kith_bytes zone);

/* What the last answer was made of, until the next one or the directory's next update. */
const struct kith_dns_answer *kith_dns_last(const struct kith_dns *dns);
/* Starts the tests that the query calls for, and returns whether its answer should wait for them. */
bool kith_dns_awaits_tests(struct kith_dns *dns, struct kith_rpc_time t, struct kith_bytes query);
/* Answers as over TCP, but selects the instances again and leaves their reasons in kith_dns_last(). */
struct kith_bytes kith_dns_explain(struct kith_dns *dns, struct kith_rpc_time t, struct kith_bytes query);

#endif
