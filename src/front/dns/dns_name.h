/* SPDX-License-Identifier: ISC */
/*
 * front/dns/dns_name.h: names of the DNS in wire form (labels, each behind its length, and an
 * empty one at the end), and what one that was asked for means: node, service, address or nothing.
 *
 *	a domain of ours:	NODE.node[.ZONE]	[TAG.]...SERVICE.service[.ZONE]
 *				_SERVICE._TAG[.service][.ZONE]	HEX.addr[.ZONE]	ns	ZONE
 *				LIST.query	_LIST._tcp.query	_PORT._tcp.[TAG.]...SERVICE.service
 *	the reverse trees:	4.3.2.1.in-addr.arpa	... .ip6.arpa
 *
 * This looks at the words alone; whether there is such a node or zone is dns_answer.c's to find. Letters
 * count alike in either case everywhere.
 */
#ifndef KITH_QUERY_DNS_NAME_H
#define KITH_QUERY_DNS_NAME_H

#include "base/subnet.h"
#include <kith/types.h>

enum {
	KITH_DNS_NAME_MAX = 255,   /* RFC 1035, with the lengths and the empty label */
	KITH_DNS_LABEL_MAX = 63,
	KITH_DNS_DOMAIN_MAX = 128, /* of a configured domain: "NODE.node." before it still fits */
	KITH_DNS_DOMAINS_MAX = 8,
	KITH_DNS_NETWORKS_MAX = 16
};

struct kith_dns_name {
	uint8_t b[KITH_DNS_NAME_MAX];
	uint8_t len; /* 0: not begun */
};

/* Writes labels in front to back; false, and the name is of no use: a label is empty or too long, or the
 * name is. */
[[nodiscard]] bool kith_dns_name_label(struct kith_dns_name *n, struct kith_bytes label);
/* Each part between two dots a label. */
[[nodiscard]] bool kith_dns_name_labels(struct kith_dns_name *n, struct kith_bytes text);
/* The labels of `tail` and with them the end; NULL: the end alone. */
[[nodiscard]] bool kith_dns_name_end(struct kith_dns_name *n, const struct kith_dns_name *tail);
/* A whole name from text, with or without the last dot. */
[[nodiscard]] bool kith_dns_name_read(struct kith_dns_name *n, struct kith_bytes text);
/* Returns the last `labels` labels of a whole name, or all if it has fewer. */
struct kith_bytes kith_dns_name_suffix(const struct kith_dns_name *n, size_t labels);

/* A domain of ours, of letters that all can type. */
[[nodiscard]] bool kith_dns_domain_read(struct kith_dns_name *n, const char *text);

enum kith_dns_kind {
	KITH_DNS_FOREIGN, /* in no domain of ours */
	KITH_DNS_NOTHING, /* in a domain of ours, and no name can be like that */
	KITH_DNS_APEX,    /* the domain itself */
	KITH_DNS_SERVER,  /* ns: we */
	KITH_DNS_KEYWORD, /* node, service, addr: there are names below it */
	KITH_DNS_ZONE,    /* a zone, if there is such a one */
	KITH_DNS_TAG,     /* _TAG.service, _TAG: there are names below it, if any service has the tag */
	KITH_DNS_NODE,
	KITH_DNS_SERVICE,
	KITH_DNS_ADDR,
	KITH_DNS_REVERSE
};

struct kith_dns_meaning {
	enum kith_dns_kind kind;
	uint8_t domain;           /* which one, and where in the name it begins */
	uint8_t apex;
	bool is_srv;              /* SERVICE: written without the word, so only SRV records are there */
	bool has_tag;
	bool is_failover;         /* below "query": the name of a SERVICE is that of a failover list */
	bool is_peers;            /* see directory/peers.h; kith_dns_find_scope() sets it */
	bool is_in_network;       /* a reverse name in a configured network; `apex` is set */
	struct kith_bytes name;   /* of node, service; or the tag of a TAG */
	struct kith_bytes tag;
	const char *list_tags;    /* those of a failover list's entry, once that has replaced it; or NULL */
	bool has_port;            /* see kith_dns_name_take_port() */
	struct kith_bytes port;   /* its name; empty: any named port */
	struct kith_bytes zone;   /* empty: none was named */
	struct kith_addr addr;
	char text[3 * KITH_DNS_NAME_MAX]; /* what the above point to, if not to the name that was read */
};

/* `name` is well-formed, and borrowed by the meaning. */
void kith_dns_name_mean(struct kith_dns_meaning *m, const struct kith_dns_name *name,
			const struct kith_dns_name *domains, size_t domain_count);

/* Gives a SERVICE its second meaning, in which the first labels are no tags: _PORT._tcp names a port,
 * and _tcp lies above such names. _udp means the same. Returns false if there is no such meaning. */
bool kith_dns_name_take_port(struct kith_dns_meaning *m);

/* Refines a FOREIGN or REVERSE meaning if the name lies in one of the networks. The result is APEX for the
 * top of the reverse zone, KEYWORD for a partial address, REVERSE for a whole one, and else NOTHING. */
void kith_dns_name_claim(struct kith_dns_meaning *m, const struct kith_dns_name *name,
			 const struct kith_subnet *networks, size_t count);

/* Returns true for the name of a member, service or address with further labels after its domain, as a
 * resolver's search list makes it: web.service.kith.internal.example.org. */
bool kith_dns_name_is_searched(const struct kith_dns_name *name, const struct kith_dns_name *domains,
			       size_t domain_count);

/* Whether `name`, written with dots, lies below `above`: "a.b" does below "b". */
bool kith_dns_is_above(struct kith_bytes above, struct kith_bytes name);

#endif
