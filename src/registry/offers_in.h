/* SPDX-License-Identifier: ISC */
/*
 * registry/offers_in.h: the insides of what this host offers, shared by the files that make it up.
 *
 *	offers.c         which there are, and telling the node
 *	offers_address.c the addresses that they publish
 *	offers_check.c   their checks, and what follows from them
 *	offers_drained.c whether they are drained, and why
 *	offers_keep.c    what outlives a restart
 *	offers_queue.c   registrations that wait for their id
 *	offers_session.c how long a session lasts
 *	offers_sockets.c what the listening sockets mean for them
 *	offers_twin.c    registrations in Consul's catalogue that repeat a service of this host
 *	offers_withheld.c services that cannot be published now
 */
#ifndef KITH_QUERY_OFFERS_IN_H
#define KITH_QUERY_OFFERS_IN_H

#include "directory/address.h"
#include "registry/offers.h"
#include "registry/published.h"

#define KITH_DRAIN_SHUTTING_DOWN "the host is shutting down"

/* The member's addresses, as the services that are registered at this host's names publish them. */
struct kith_advertised {
	struct kith_addr hosts[KITH_ADDRS_MAX];
	uint8_t host_count;
	uint8_t rights;
	uint8_t signature[16]; /* the end of the certificate, which differs in each */
	uint8_t addrs[KITH_ADDRESS_LIST_BYTES]; /* a msgpack array */
	size_t len;
	bool is_published;
};

/* The last result of `is_own`. That test may read files, and many services share a name. */
struct kith_own_memo {
	char host[256];
	bool is_own;
};

struct kith_offers {
	struct kith_alloc alloc;
	struct kith_node *node; /* borrowed */
	struct kith_definition **all; /* owned, each of them too; by id */
	uint32_t count, room;
	struct kith_definition **queue; /* owned, each of them too; the oldest first */
	uint32_t queue_count, queue_room;
	uint64_t queue_revision; /* at which the queue was last searched for free ids */
	struct {
		struct kith_overridden **all; /* owned, each of them too; by id */
		uint32_t count, room;
		kith_us first_end; /* of the timed drains; valid if there are entries */
	} overrides;     /* overrides.h */
	bool is_drained; /* the whole host */
	char reason[KITH_SERVICE_NOTE_MAX + 1];
	bool is_shutting_down; /* a drain of the whole host that is never stored */
	uint64_t drain_revision;
	bool has_over;   /* some of a session that ended are still offered */
	kith_us awaited_until, awaited_look_at; /* of the sessions that were restored */
	kith_us sessions_renew_at;		/* when their entries are stored again */
	struct kith_machine machine;
	uint64_t revision;
	uint64_t edits; /* see kith_offers_edits() */
	uint64_t added_revision; /* the last revision that added an entry, and that entry's id */
	char added_id[KITH_SERVICE_ID_MAX + 1];
	uint8_t tags[KITH_TAGS_MAX]; /* the host's persistent tags */
	size_t tags_len;
	struct { /* see kith_offers_set_boot_tags() */
		bool is_set, is_of_earlier_boot;
		uint8_t tags[KITH_TAGS_MAX], configured[KITH_TAGS_MAX];
		size_t len, configured_len;
	} boot_tags;
	kith_own_test_f *is_own;
	void *own_ctx;
	struct kith_offers_network network;
	/* A service is at an address that gossip does not use. The other services then list the host's
	 * addresses, as kith-consul(7) promises. */
	bool has_further_addrs;
	kith_us sockets_at; /* the next look at the listening sockets */
	kith_us stirred_at; /* the last change of a registration, a check or a socket */
	struct kith_advertised advertised;
	struct kith_own_memo *memo; /* NULL outside a review */
	kith_us review_at;
	kith_offers_withheld_f on_withheld; /* or NULL */
	void *withheld_ctx;

	struct kith_checks *checks; /* owned; of the offers, and of the host: the id "" */
	struct kith_definition *host; /* owned; of the checks of the host alone */
	uint64_t told;              /* revision of the checks that the node knows of */
	kith_us look_at;            /* when one was critical for so long that it is withdrawn */
	kith_us warm_up_at;         /* the next step of a warm-up */
	kith_us busy_steps_until;   /* the end of the second in which busy_steps counts */
	uint32_t busy_steps;        /* steps that were taken although records waited */
	uint32_t warm_up_turn;      /* the place of the service whose step goes first */
	kith_us step_at;            /* a look after this time shows a pause of the process */
	kith_offers_ignored_f on_ignored; /* or NULL */
	void *ignored_ctx;
	kith_offers_dropped_f on_dropped;
	void *dropped_ctx;
	kith_offers_failed_f on_failed; /* or NULL */
	void *failed_ctx;
	struct {
		const struct kith_directory *view; /* see kith_claims_set_view() */
		int64_t unix_ms;
		uint64_t revision, index; /* of the checks and edits, and of the view, at the last tick */
		kith_us due_at;
	} claims;
	struct {
		const struct kith_directory *view; /* see kith_shares_tick() */
		uint64_t index;
	} shares;
	uint8_t host_states[KITH_CHECKS_MAX]; /* of the host's checks: 1 + the health; 0: no result */
};

/* offers.c */
struct kith_definition *kith_offers_get(const struct kith_offers *o, const char *id);
/* The node learns how it is now. */
[[nodiscard]] int kith_offers_tell(struct kith_offers *o, kith_us now, struct kith_definition *offer);
/* The same for an id, if it is registered. For "", it publishes the host's drain and all services. */
[[nodiscard]] int kith_offers_publish(struct kith_offers *o, kith_us now, const char *id);
[[nodiscard]] int kith_offers_drop_at(struct kith_offers *o, kith_us now, uint32_t place);

/* offers_address.c */
/* Returns the addresses to publish; borrowed from `o` or from the offer. */
struct kith_bytes kith_offers_addrs(const struct kith_offers *o, const struct kith_definition *offer);
/* Places the addresses of a service at this host, and returns the worst result. */
enum kith_placement kith_offers_place(const struct kith_offers *o, const struct kith_definition *d);
/* Gives the node a record with the addresses that kithd chooses. Returns false if `def` needs no such
 * choice, or the node refuses the record. */
bool kith_offers_put_at_host(const struct kith_offers *o, kith_us now, const struct kith_definition *offer,
			     struct kith_service_def def);
/* Returns true if the service has no address, or one that the host's addresses replace. */
bool kith_offers_has_host_addrs(const struct kith_offers *o, const struct kith_definition *offer);
/* Returns an address of the service that this host can neither publish nor replace, or no bytes. */
struct kith_bytes kith_offers_absent_address(const struct kith_offers *o, const struct kith_definition *d);
/* Updates o->advertised. Returns true if the member's addresses or certificate have changed. */
bool kith_offers_follow_self(struct kith_offers *o);

/* offers_drained.c */
/* Returns the reason of the service's own, timed or host's drain, which may be "", or NULL. */
const char *kith_offers_any_drain_reason(const struct kith_offers *o,
					 const struct kith_definition *offer);

/* offers_sockets.c */
/* Updates offer->sockets. Returns true if the service's record may change. */
bool kith_offers_find_sockets(const struct kith_offers *o, kith_us now, struct kith_definition *offer);
/* Sets offer->sockets for a registration that replaces `old`, which may be NULL. */
void kith_offers_inherit_sockets(struct kith_offers *o, kith_us now, struct kith_definition *offer,
				 const struct kith_definition *old, bool is_resumed);
/* `is_critical` means that the service is critical for another reason. */
struct kith_listening_verdict kith_offers_judge_sockets(const struct kith_offers *o,
							const struct kith_definition *offer,
							bool is_critical);

/* offers_twin.c */
/* Returns the service whose id `d` repeats, or NULL. */
const struct kith_definition *kith_twin_original(const struct kith_offers *o,
						 const struct kith_definition *d);
struct kith_definition *kith_twin_of(const struct kith_offers *o, const struct kith_definition *own);
/* Returns whether `own` has other tags than when the twin last lent it any. Either may be NULL. */
bool kith_twin_is_outdated(const struct kith_definition *twin, const struct kith_definition *own);
/* Sets d->catalog.is_twin if `d` describes the same server as that service. */
void kith_twin_mark(const struct kith_offers *o, struct kith_definition *d);
void kith_twin_lend_tags(const struct kith_offers *o, const struct kith_definition *own,
			 struct kith_service_def *def);
/* Withdraws a twin's record, after the twin or its original was put. */
void kith_twin_settle(struct kith_offers *o, kith_us now, struct kith_definition *offer);

/* offers_withheld.c */
/* Returns the obstacle of `d` if the service may wait for its end, else 0. */
int kith_offers_obstacle(const struct kith_offers *o, const struct kith_definition *d);
/* Acts on offer->obstacle: withdraws the record, schedules the next try and reports a change. */
void kith_offers_settle(struct kith_offers *o, kith_us now, struct kith_definition *offer,
			int former_obstacle);
/* Publishes or withholds each service, if the facts may have changed. */
void kith_offers_review(struct kith_offers *o, kith_us now);
/* Looks at the sockets of all services when that is due, and publishes the changes. */
void kith_offers_follow_sockets(struct kith_offers *o, kith_us now);

/* offers_check.c */
/* Replaces the checks of the host by those of `d`. */
[[nodiscard]] int kith_offers_put_host(struct kith_offers *o, kith_us now, const struct kith_definition *d);
void kith_offers_report_ignored(const struct kith_offers *o, const struct kith_definition *d);
/* Returns the earliest time at which the service may have been critical for too long, or KITH_NEVER. */
kith_us kith_offers_over_at(const struct kith_offers *o, kith_us now, const struct kith_definition *offer);
/* Returns true if the service is withheld for having been critical too long, and is critical still. */
bool kith_offers_stays_expired(const struct kith_offers *o, const struct kith_definition *offer);
/* Call it when a drain ends, before the node learns of that: the program may have been replaced, so earlier
 * results no longer count. NULL: the host with all its services. */
void kith_offers_recheck(struct kith_offers *o, kith_us now, struct kith_definition *offer);
/* Drains or undrains one service, and keeps the results of its checks. */
[[nodiscard]] int kith_offers_set_drain(struct kith_offers *o, kith_us now, struct kith_definition *offer,
					bool is_drained, const char *reason);
/* What its checks found meanwhile is told. */
void kith_offers_look(struct kith_offers *o, kith_us now);

/* offers_queue.c */
void kith_offers_dequeue_at(struct kith_offers *o, uint32_t place);
/* Hands over the ids that have become free. */
void kith_offers_serve_queue(struct kith_offers *o, kith_us now);

/* offers_session.c */
/* Adds the keys that identify the client to an open entry. */
void kith_session_write(const struct kith_offers *o, const struct kith_definition *offer,
			struct kith_writer *w);
/* Reads them into `d`. Returns false if the client has exited, or the machine has rebooted. */
bool kith_session_read(const struct kith_offers *o, struct kith_value entry, struct kith_definition *d);
/* Writes the keys by which kith_boot_is_current() recognises an entry of this boot. */
void kith_boot_write(const struct kith_offers *o, struct kith_writer *w);
bool kith_boot_is_current(const struct kith_machine *machine, struct kith_value entry);
/* Registers or queues a restored service until its client returns. The errors of kith_offers_put(). */
[[nodiscard]] int kith_session_await(struct kith_offers *o, kith_us now, const struct kith_definition *d,
				     bool is_queued);
/* Withdraws the services of the clients that will not return. */
void kith_sessions_tick(struct kith_offers *o, kith_us now);

/* offers_keep.c */
/* Raises the revision if a TTL check must be stored. The stored deadlines are a minute late, so that the
 * heartbeats of that minute need no write. */
void kith_offers_keep_checks(struct kith_offers *o);

/* Reports the added checks of `old` that the configured service `id` now lacks. */
void kith_offers_report_dropped(const struct kith_offers *o, const char *id,
				const struct kith_definition *old);

/* offers_tags.c: the keys of the host's entry that hold its tags. */
void kith_offers_write_tags(const struct kith_offers *o, struct kith_writer *w);
void kith_offers_restore_tags(struct kith_offers *o, struct kith_value entry, bool is_of_this_boot);

#endif
