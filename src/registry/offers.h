/* SPDX-License-Identifier: ISC */
/*
 * registry/offers.h: the services that this host offers, who asked for each, and until when.
 *
 *	configured    by a [service.NAME] section: until the configuration says otherwise
 *	registered    by a command, for good: also after a restart
 *	session       by a command, for as long as its client stays connected; after a restart it awaits
 *	              that client while the client is visible, or else for KITH_SESSION_GRACE
 *
 * Each is put to the node; what outlives a restart is given out as entries of bytes, which the daemon
 * keeps and gives back (kith_offers_entry(), kith_offers_restore()). Of one id there is one offer. A
 * configured one takes the place of any other; which of the others may follow which is the caller's to
 * judge (kith_offers_find()).
 *
 * Each may have checks (registry/checks.h): the worst of them is its health, which
 * kith_offers_tick() tells. Whoever looks after the sockets asks kith_offers_checks() which are due,
 * and says there what came of them.
 *
 * A drain is of the whole host, also of what is registered later, or of one offer. An offer is in
 * maintenance while either holds.
 */
#ifndef KITH_QUERY_OFFERS_H
#define KITH_QUERY_OFFERS_H

#include "registry/checks.h"
#include "registry/definition.h"

enum { KITH_OFFERS_ENTRY_MAX = UINT16_MAX }; /* to keep: a definition with its checks, and its drain */

struct kith_offers;

/* The node is borrowed. NULL: no memory. */
struct kith_offers *kith_offers_new(struct kith_node *node, const struct kith_alloc *alloc);
/* Withdraws nothing. */
void kith_offers_free(struct kith_offers **o);

/* Sets the function to call when a registration with unsupported fields (registry/ignored.h) is
 * new or has changed. The id is "" for the checks of the host. */
typedef void (*kith_offers_ignored_f)(void *ctx, const char *id, const char *fields);
void kith_offers_on_ignored(struct kith_offers *o, kith_offers_ignored_f fn, void *ctx);
/* Writes a sentence about all such registrations. Returns false if there is none. */
bool kith_offers_describe_ignored(const struct kith_offers *o, char *out, size_t size);

const char *kith_offer_origin_name(enum kith_offer_origin origin);
/* NULL: there is none of this id. */
const struct kith_definition *kith_offers_find(const struct kith_offers *o, const char *id);
/* The i-th in the order of their ids; NULL after the last. */
const struct kith_definition *kith_offers_at(const struct kith_offers *o, uint32_t i);

/* Returns true if the name or IP address is this host's. */
typedef bool kith_own_test_f(void *ctx, const char *host);
/* Without a test, only loopback, the member's name and its advertised addresses are this host's. */
void kith_offers_set_own_test(struct kith_offers *o, kith_own_test_f *is_own, void *ctx);
bool kith_offers_is_own(const struct kith_offers *o, struct kith_bytes host);
void kith_offers_self(const struct kith_offers *o, struct kith_member *self);
enum kith_address_right {
	KITH_ADDRESSES_ALLOWED,	/* peers accept them as they are */
	KITH_ADDRESSES_OWN,	/* they mean this host; see enum kith_placement */
	KITH_ADDRESSES_EXTERNAL /* they need a right that the certificate lacks */
};
enum kith_address_right kith_offers_address_right(const struct kith_offers *o,
						  const struct kith_definition *d);

/* Where a service at a name or an address of this host is published, from best to worst. */
enum kith_placement {
	KITH_PLACED_THERE,     /* as it is registered */
	KITH_PLACED_AT_HOST,   /* at the advertised addresses, which stand for it: loopback, a name, NAT */
	KITH_PLACED_ELSEWHERE, /* at the advertised addresses, because its own cannot be published */
	KITH_PLACED_NOWHERE    /* not at all, because its server listens only at such an address */
};
struct kith_offers_network {
	/* Adds a local address to the member record if it can. `a` has the service's port. */
	enum kith_placement (*place)(void *ctx, const struct kith_addr *a);
	/* See kith_bound_find() in host/bound.h. */
	struct kith_listening (*listening)(void *ctx, const struct kith_member *self, uint16_t port,
					   struct kith_listening former);
	/* Starts to look for a sign of life at another machine. Returns false if it is too busy. */
	bool (*test_life)(void *ctx, const struct kith_addr *a);
	void *ctx;
};
/* Without these functions, such a service is published at all advertised addresses. */
void kith_offers_set_network(struct kith_offers *o, struct kith_offers_network network);
/* Takes the result of test_life(); the next tick publishes it. */
void kith_offers_report_life(struct kith_offers *o, kith_us now, const struct kith_addr *a, bool is_silent);
enum { KITH_MISPLACED_BYTES = KITH_SERVICE_ID_MAX + 220 };
extern const char kith_misplaced_hint[];
/* Explains why the service's address cannot be published. Returns false unless that is its placement. */
bool kith_offers_describe_misplaced(const struct kith_offers *o, const struct kith_definition *d,
				    enum kith_placement placement, char *out, size_t size);

/* Sets the function to call when the `obstacle` of a service changes; see offers_withheld.c. */
typedef void (*kith_offers_withheld_f)(void *ctx, const struct kith_definition *offer);
void kith_offers_on_withheld(struct kith_offers *o, kith_offers_withheld_f fn, void *ctx);
/* Makes a tick at `at` or earlier decide again which services are withheld. Call it when the interfaces
 * change. The tick itself notices new advertised addresses and a new certificate. */
void kith_offers_review_by(struct kith_offers *o, kith_us at);
/* Returns true if the certificate allows the name of the service. */
bool kith_offers_allows_name(const struct kith_offers *o, const struct kith_definition *d);
struct kith_withheld {
	char message[KITH_SERVICE_ID_MAX + 320];
	const char *hint; /* static */
};
/* Describes the obstacle of a withheld service. */
void kith_offers_explain(const struct kith_offers *o, const struct kith_definition *offer,
			 struct kith_withheld *out);

/* Offers it, or changes what is said of it; a drain of its id stays. The errors of
 * kith_node_service_put(): then nothing changed. The service is withheld instead of refused if
 * d->may_wait is set, or if it is withheld already under the same name and addresses. */
[[nodiscard]] int kith_offers_put(struct kith_offers *o, kith_us now, const struct kith_definition *d,
				  enum kith_offer_origin origin, const void *session);
/* Returns what kith_offers_put() would; see kith_node_service_check() for `records`. */
[[nodiscard]] int kith_offers_verify(const struct kith_offers *o, const struct kith_definition *d,
				     uint32_t *records);
/* KITH_ENOTFOUND, and the errors of kith_node_service_drop(). */
[[nodiscard]] int kith_offers_drop(struct kith_offers *o, kith_us now, const char *id);
/* The session ended: what it offers is withdrawn. */
void kith_offers_session_over(struct kith_offers *o, kith_us now, const void *session);
/* Does that for one service of a session. Unlike kith_offers_drop(), it keeps the service's twin. */
void kith_offers_end_session_of(struct kith_offers *o, kith_us now, const struct kith_definition *offer);
/* The session of a service that was restored, until its client registers it again. */
extern const char kith_awaited_session;
static inline bool kith_offer_awaits_client(const struct kith_definition *offer)
{
	return offer->session == &kith_awaited_session;
}
/* Returns true if a registration by this process continues the awaited session. Any other registration
 * starts without the drain and the results of the checks. */
bool kith_offer_is_resumed_by(const struct kith_definition *offer, uint32_t pid);
/* Returns true if the client of a session visibly still holds its socket, or runs. */
bool kith_offers_is_held(const struct kith_offers *o, const struct kith_definition *offer);
/* Identifies the client at the other end of a unix socket, in d->program. */
void kith_offers_identify(const struct kith_offers *o, int fd, struct kith_definition *d);
/* Queues a session's registration until its id is free. Returns 1 if the queue changed, 0 if it had the
 * same entry, KITH_EFULL, KITH_ENOMEM, or an error of kith_offers_verify(). */
[[nodiscard]] int kith_offers_enqueue(struct kith_offers *o, const struct kith_definition *d,
				      const void *session);
/* Removes this client's queued registration of the id, if there is one. */
void kith_offers_dequeue(struct kith_offers *o, const struct kith_definition *d, const void *session);
/* Replaces an existing offer by the first queued one of its id. Returns false if there is none. */
bool kith_offers_hand_over(struct kith_offers *o, kith_us now, const char *id);
/* Adds the checks of `old` that `d` does not name, except configured ones and those whose id starts
 * with `except`, which may be NULL. The errors of kith_definition_add_check(). */
[[nodiscard]] int kith_offer_inherit_checks(struct kith_definition *d, const struct kith_definition *old,
					    const char *except);
/* Tells what the checks found, withdraws what was critical for too long, or found no memory for it; cheap
 * when there is nothing. */
void kith_offers_tick(struct kith_offers *o, kith_us now);
/* When to call it at the latest, or kith_checks_next(). */
kith_us kith_offers_deadline(const struct kith_offers *o);
/* These are all that is configured; all or nothing: on an error *failed is the place of the one that
 * was refused, and all is as before. */
[[nodiscard]] int kith_offers_configure(struct kith_offers *o, kith_us now,
					const struct kith_definition *const *all, uint32_t count,
					uint32_t *failed);

/* Of all that is offered, and of the host. Which there are is said by the definitions alone; what they find
 * is told with the next kith_offers_tick(). */
struct kith_checks *kith_offers_checks(const struct kith_offers *o);
/* Sets the function to call with a check of the host that has begun to fail or warn (offer NULL), and with
 * a critical check of a service that is about to be withdrawn because it was critical for too long. */
typedef void (*kith_offers_failed_f)(void *ctx, const struct kith_definition *offer,
				     const struct kith_checked *check);
void kith_offers_on_failed(struct kith_offers *o, kith_offers_failed_f fn, void *ctx);
/* Sets the function to call with an added check for which the configured checks leave no room. */
typedef void (*kith_offers_dropped_f)(void *ctx, const char *service, const char *check);
void kith_offers_on_dropped(struct kith_offers *o, kith_offers_dropped_f fn, void *ctx);
/* Returns "drained", "critical", "withheld", "queued" (for the rate limit) or "serving". */
const char *kith_offers_state(const struct kith_offers *o, const struct kith_definition *offer);
/* Calls kith_checks_run_last() for the host and for its services that are neither drained nor external. */
void kith_offers_check_last(struct kith_offers *o, kith_us now);
/* One check more, or another one of its id, for the offer `service`; "": for the host, which has to have an
 * id. It goes with the offer, and survives a reload. KITH_ENOTFOUND: there
 * is no such offer; KITH_EFULL: it has KITH_CHECKS_MAX; and the errors of kith_offers_put(). */
[[nodiscard]] int kith_offers_check_put(struct kith_offers *o, kith_us now, const char *service,
					const struct kith_check *check);
/* By the id of the check. KITH_ENOTFOUND, and the errors of kith_offers_put(). */
[[nodiscard]] int kith_offers_check_drop(struct kith_offers *o, kith_us now, const char *id);

/* Drains, or ends it; id NULL: the whole host, whose end ends the drains of all ids, too. reason: at
 * most KITH_SERVICE_NOTE_MAX bytes without control characters, or "". KITH_ENOTFOUND; KITH_ESTATE: the
 * whole host is drained, and one id is not taken out of it, or this host has left; or an error of
 * kith_node_service_put(): then some may have changed. */
[[nodiscard]] int kith_offers_drain(struct kith_offers *o, kith_us now, const char *id, bool is_drained,
				    const char *reason);
/* Returns the reason of the service's drain or stop, regardless of the host's drain; or NULL. */
const char *kith_offer_drain_reason(const struct kith_definition *offer);
/* Like kith_offers_drain(), with Consul's rules: the drains of host and service are independent. */
[[nodiscard]] int kith_offers_maintain(struct kith_offers *o, kith_us now, const char *id, bool is_drained,
				       const char *reason);
/* Drains the whole host until this process ends, or until the host is undrained. The next process
 * restores only the sessions of programs that visibly still run, and neither this drain nor the results
 * of the checks, except the problems of TTL checks. */
void kith_offers_shut_down(struct kith_offers *o, kith_us now);
bool kith_offers_is_shutting_down(const struct kith_offers *o);
bool kith_offers_is_drained(const struct kith_offers *o);
/* Returns the reason of the host's drain, which may be "", or NULL if the host is not drained. */
const char *kith_offers_drain_reason(const struct kith_offers *o);
/* Rises whenever that result changes, or a check of the host or its health. */
uint64_t kith_offers_drain_revision(const struct kith_offers *o);
/* Rises whenever a definition or a drain becomes different. */
uint64_t kith_offers_edits(const struct kith_offers *o);

/* The host's persistent tags, stored with its registrations: a msgpack map of at most KITH_TAGS_MAX bytes,
 * or no bytes. */
struct kith_bytes kith_offers_tags(const struct kith_offers *o);
void kith_offers_set_tags(struct kith_offers *o, struct kith_bytes tags);
/* All tags of the host after a change at run time, in the same form. They are stored too, but last only
 * until a reboot or a change of the configured tags. The getter returns false if there are none. */
bool kith_offers_boot_tags(const struct kith_offers *o, struct kith_bytes *tags);
void kith_offers_set_boot_tags(struct kith_offers *o, struct kith_bytes tags);
/* Call it after the restore and after each reload, with node.tag. It ends outdated boot tags. */
void kith_offers_configure_tags(struct kith_offers *o, struct kith_bytes configured);
struct kith_bytes kith_offers_configured_tags(const struct kith_offers *o);

/* Decides whether the client of a stored session can still be running. */
struct kith_machine {
	kith_us uptime_us;
	int64_t unix_ms;
	bool (*has_process)(uint32_t pid);
	void (*identify)(int fd, uint32_t pid, struct kith_program *program); /* or NULL */
	bool (*has_program)(uint32_t pid, const struct kith_program *program);
};
/* Call it before entries are written or restored. */
void kith_offers_set_machine(struct kith_offers *o, const struct kith_machine *machine);
bool kith_offers_has_session(const struct kith_offers *o);
/* Rises with each change of what is to be kept. */
uint64_t kith_offers_revision(const struct kith_offers *o);
/* The next entry to keep into buf, which is emptied: *at = 0 to start; 1, 0 at the end, KITH_ENOMEM. */
[[nodiscard]] int kith_offers_entry(const struct kith_offers *o, uint32_t *at, struct kith_buf *buf);
/* If the only change after revision `since` is one new entry, writes it into buf and returns true. */
bool kith_offers_added_entry(const struct kith_offers *o, uint64_t since, struct kith_buf *buf);
/* An entry that was kept. An offer that is configured by now stays that. KITH_EMALFORMED: it is none;
 * or the errors of kith_offers_put(): it is not offered. `about` gets the id that it speaks of. */
[[nodiscard]] int kith_offers_restore(struct kith_offers *o, kith_us now, struct kith_bytes entry,
				      char about[KITH_SERVICE_ID_MAX + 1]);

struct kith_directory;
/* Lists the local node and its services although the node cannot start and sign them. Each call
 * refreshes them; it has no effect once the node has started. */
void kith_directory_list_unsigned(struct kith_directory *d, const struct kith_offers *local);

#endif
