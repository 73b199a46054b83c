/* SPDX-License-Identifier: ISC */
/*
 * registry/definition.h: what is said of a service that this host offers, in one piece of memory
 * without owned pointers, so that it can be copied, compared and kept.
 *
 *	arguments of kith.register, a [service.NAME] section, an entry of the kept file
 *	-> msgpack map -> kith_definition_read() -> kith_definition_def() -> kith_node_service_put()
 *
 * Reading judges all that can be judged without the node, and puts maps in the order of their keys, so
 * that the same said in another order is the same.
 */
#ifndef KITH_QUERY_DEFINITION_H
#define KITH_QUERY_DEFINITION_H

#include "base/listening.h"
#include "registry/claim_rules.h"

#define KITH_OFFER_ORIGINS(X) \
	X(CONFIGURED, configured) \
	X(REGISTERED, registered) \
	X(SESSION, session)
enum kith_offer_origin {
#define X(upper, lower) KITH_OFFER_##upper,
	KITH_OFFER_ORIGINS(X)
#undef X
};

/* See registry/owner.h. All zero: the operator. */
struct kith_owner {
	bool is_app;
	uint32_t uid;
};

/* Identifies the client of a session across a restart of kithd. A number is 0 if it is unknown. */
struct kith_program {
	uint64_t socket_inode, socket_cookie; /* of the client's end of the connection */
	uint64_t process_inode;		      /* unlike a process id, it is never reused */
	bool is_lasting;		      /* the argument "lasting" of kith.register */
	bool is_heir;			      /* "inherited", until it has the id */
	bool has_drained;		      /* the drain is the program's own; see offers_queue.h */
};

enum { KITH_CATALOG_CHECKS_BYTES = 1023 };

/* The node and the checks of a service from Consul's catalog/register, which later requests amend. See
 * front/consul/consul_external.c. All zero for other services. */
struct kith_catalog_state {
	char node_address[KITH_CHECK_HOST_MAX + 1];
	char checks[KITH_CATALOG_CHECKS_BYTES + 1];
	uint16_t node_bytes; /* the length of the node's name in the id; 0: unknown */
	bool is_at_node;     /* the service has no address of its own */
	bool is_twin;        /* see offers_twin.c; stays set while the server is absent */
	uint64_t server_tags; /* of a twin: a digest of the server's own tags; 0: unknown */
};

/* The looks at a service's port; see offers_sockets.c. */
struct kith_definition_sockets {
	struct kith_listening_history history;
	uint8_t missing_family; /* 4 or 6: its server does not listen there; else 0 */
	bool has_command_warning;
	bool is_stored;	      /* history.has_served, as the file of services has it */
	bool is_silent;	      /* of another machine: its last test found no sign of life */
	kith_us life_test_at; /* the earliest time for the next test */
};

/* See registry/warm_up.h. */
struct kith_warmth {
	kith_us since;   /* of `is_serving` */
	bool is_serving; /* it is neither drained nor known to be critical */
	uint8_t percent; /* of its weight, while it warms up; else 0 */
	bool has_steps;  /* it serves, and is defined with a warm-up */
};

/* See registry/share.h. */
struct kith_own_share {
	uint8_t percent;	    /* 0: it has no share */
	uint32_t weight_hundredths; /* as published, before a warm-up */
	uint64_t index;		    /* of its name in the directory, when that was derived */
};

struct kith_definition {
	char name[KITH_SERVICE_NAME_MAX + 1];
	char id[KITH_SERVICE_ID_MAX + 1];
	char note[KITH_SERVICE_NOTE_MAX + 1];
	uint16_t port, weight;
	enum kith_service_health health;
	/* msgpack values, one behind the other in `values`; 0 bytes: nothing is said. */
	uint16_t addrs_len, ports_len, tags_len, meta_len;
	uint8_t values[KITH_SERVICE_WORDS_MAX + KITH_RECORD_MAX];
	/* Of this host alone: others see what comes of them. */
	char ignored[KITH_IGNORED_MAX + 1]; /* registry/ignored.h */
	uint32_t check_count;
	uint32_t deregister_after_ms; /* critical for so long, it is withdrawn; 0: never */
	/* Its addresses all mean this host; see offers_address.c. Stored, but not compared. */
	bool is_at_host;
	struct kith_owner owner; /* set by the caller of kith_offers_put() */
	uint32_t client_pid;     /* likewise, for a session; 0: unknown */
	struct kith_program program;       /* likewise */
	struct kith_catalog_state catalog; /* likewise */
	bool may_wait; /* likewise: withhold the service if it cannot be published now */

	/* Registration state. kith_offers_put() sets it in its own copy; the functions below neither
	 * parse, serialise nor compare it. */
	enum kith_offer_origin origin;
	const void *session; /* identifies the client of a SESSION service; NULL once it is gone */
	bool is_drained;     /* by its id, regardless of the host's drain */
	bool is_stopping;    /* kith run is stopping its program; see offers_queue.h */
	bool had_namesake;   /* it has outlived an instance whose id was their name */
	char reason[KITH_SERVICE_NOTE_MAX + 1];
	struct kith_definition_sockets sockets;
	struct kith_warmth warmth;
	struct kith_own_share share;
	struct kith_own_claim claim;
	int obstacle;       /* while withheld: KITH_ERIGHT, KITH_EFULL, KITH_ETOOBIG or KITH_ETIMEOUT */
	kith_us resumed_at; /* its last registration, undrain or end of an obstacle; a pause moves it on */

	/* Last, because a clone ends after the checks in use. So never assign a definition: use
	 * kith_definition_copy(). */
	struct kith_check checks[KITH_CHECKS_MAX];
};

/* The TTL check of the host, or of a service without a port, watches a job that may report rarely. */
static inline bool kith_definition_is_server(const struct kith_definition *d)
{
	return d->port != 0 || d->ports_len > 0;
}

/* `to` must have room for the checks of `from`. */
void kith_definition_copy(struct kith_definition *to, const struct kith_definition *from);
/* Allocates a copy that has no room for more checks. Returns NULL when out of memory. */
struct kith_definition *kith_definition_clone(const struct kith_alloc *alloc,
					      const struct kith_definition *d);

/* From a map with the keys of kith.register (codec/calls.h); others are skipped. KITH_EINVAL, or
 * KITH_ETOOBIG, with a sentence (size >= 160); *d is written on success only. A check that runs a command
 * is refused, whoever asks: */
[[nodiscard]] int kith_definition_read(struct kith_value map, struct kith_definition *d, char *why,
				       size_t size);
/* only who writes the configuration may run what he likes as the daemon's user. */
[[nodiscard]] int kith_definition_read_configured(struct kith_value map, struct kith_definition *d,
						  char *why, size_t size);
/* Reads an entry of the file of services, which need not follow the rules for new definitions. */
[[nodiscard]] int kith_definition_read_stored(struct kith_value map, struct kith_definition *d, char *why,
					      size_t size);
/* A check to be put to the others of the same id, or behind them; without an id or a name it gets those
 * that Consul would give it. KITH_EFULL: too many, or too large together; then nothing changed. */
[[nodiscard]] int kith_definition_add_check(struct kith_definition *d, const struct kith_check *check);
/* The same keys and values into a map that is open. */
void kith_definition_write(struct kith_writer *w, const struct kith_definition *d);
/* "checks" of it alone; nothing when there are none. */
void kith_definition_write_checks(struct kith_writer *w, const struct kith_definition *d);
/* As the node wants it: not in maintenance. It borrows from d. */
void kith_definition_def(const struct kith_definition *d, struct kith_service_def *def);
bool kith_definition_is_same(const struct kith_definition *a, const struct kith_definition *b);
/* Returns "added" if `old` is NULL, else "changed" or "none". */
const char *kith_definition_change(const struct kith_definition *old, const struct kith_definition *d);

/* {text: number} of named ports, [text] of addresses or tags, as the node has them. */
void kith_write_ports(struct kith_writer *w, struct kith_bytes ports);
void kith_write_texts(struct kith_writer *w, struct kith_bytes texts);

#endif
