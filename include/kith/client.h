/* SPDX-License-Identifier: ISC */
/*
 * kith/client.h: asks the kithd of this host who is there and who offers what, and offers a service of the
 * program itself. For a program that is no peer of its own: it needs neither an event loop nor threads,
 * and links with libkith-client alone. The manual is kith-client(3).
 *
 *	kith_client_new(&c, NULL);
 *	kith_client_services(c, "web", 500, &answer)     every call has its deadline, in milliseconds
 *	kith_client_wait(c, "web", 60000)                1: ask again, something may have changed
 *	kith_client_free(&c);
 *
 * A lookup reads a local copy, which kithd keeps current. While kithd restarts or is not ready, the lookup
 * returns that copy with is_kept set.
 * An answer is borrowed until the next call on the same client.
 * A client is not thread-safe; clients share nothing. Threads can share views and followers.
 * Calls return 0 or more, or a negative error of kith/types.h, of which kith_client_why() has the words.
 * A NULL argument that is not described as allowed gives KITH_EINVAL.
 */
#ifndef KITH_CLIENT_H
#define KITH_CLIENT_H

#include <kith/types.h>
#include <stdbool.h>

#ifdef __cplusplus
extern "C" {
#endif

struct kith_client;

struct kith_client_pair {
	const char *key, *value;
};
struct kith_client_port {
	const char *name;
	uint16_t port;
};

/* One instance of a service: as answers tell it, and as a program offers it. Lists end in NULL, or in an
 * entry whose first field is NULL; NULL stands for an empty one. */
struct kith_client_service {
	const char *name;
	const char *id;           /* one of its host; to offer it: NULL: the name */
	const char *const *addrs; /* preferred first: "10.0.0.5", "fd00::5", or the name of a host; to offer
	                           * it: NULL: the host's */
	uint16_t port;            /* 0: none */
	uint16_t weight;          /* its share of the work among those of its name; to offer it: 0: 1 */
	enum kith_service_health health;
	const char *note;         /* of its health */
	const char *const *tags;
	const struct kith_client_pair *meta;
	const struct kith_client_port *ports; /* named ones */
	/* Where it is; not looked at when it is offered. */
	const char *node, *node_id, *zone;
	int32_t rtt_us;           /* estimated, to its host; -1: not known */
};

struct kith_client_member {
	const char *name, *id, *zone;
	enum kith_status status;
	const char *const *addrs; /* with the port of gossip */
	const struct kith_client_pair *tags;
	bool is_self;
	bool is_quarantined;      /* it flaps: do not rely on it, whatever its status */
};

/* Changes of a member. Columns: name, text. */
#define KITH_CLIENT_CHANGES(X) \
	X(ADDED, added)             /* it is new to this client, in any status but left */ \
	X(STATUS, status)           /* its status changed */ \
	X(QUARANTINED, quarantined) /* its status changes are not reported until RELEASED */ \
	X(RELEASED, released) \
	X(UPDATED, updated)         /* its name, zone, addresses or tags changed */ \
	X(REMOVED, removed)         /* it left, or kithd forgot it */
enum kith_client_change {
#define KITH_ROW_(upper, lower) KITH_CLIENT_##upper,
	KITH_CLIENT_CHANGES(KITH_ROW_)
#undef KITH_ROW_
	KITH_CLIENT_CHANGE_COUNT
};

/* The client owns it until the next kith_client_next_event(). */
struct kith_client_event {
	enum kith_client_change change;
	const struct kith_client_member *member; /* its new state, or its last if kithd forgot it */
	const struct kith_client_member *before; /* ADDED: NULL */
	bool is_live, was_live;                  /* alive, suspect or restarting, and not quarantined */
};

struct kith_client_answer {
	const struct kith_client_service *services; /* whichever was asked for */
	const struct kith_client_member *members;
	size_t count;
	int64_t age_ms;   /* since this host last heard of another one, as far as it is not alone */
	bool is_kept;     /* kithd did not answer: this is what it said last */
	bool is_isolated; /* over a third of the members, or all hubs, are lost: this host may be cut off */
	bool is_stale;    /* this host is alone, and names instances from its last knowledge */
};

/* A client of the kithd behind `socket`, which is copied; NULL: KITH_SOCKET in the environment, else this
 * user's own kithd, else the system's. Connects to nothing yet. KITH_ENOMEM. */
KITH_MUST_USE KITH_API int kith_client_new(struct kith_client **c, const char *socket);
/* Withdraws what it offers, and frees all. Sets *c to NULL; NULL inside is fine. */
KITH_API void kith_client_free(struct kith_client **c);
/* Why the last call failed, and what helps: a sentence for the log; "" if it did not. */
KITH_API const char *kith_client_why(const struct kith_client *c);
/* Constant strings, never NULL: an error's message; "alive", "passing", "added"; "?" for other values. */
KITH_API const char *kith_client_strerror(int error);
KITH_API const char *kith_client_status_name(enum kith_status status);
KITH_API const char *kith_client_health_name(enum kith_service_health health);
KITH_API const char *kith_client_change_name(enum kith_client_change change);

/* The instances of a service that may be used, by name and host. In `name` * and ? stand for any text and
 * any character; NULL: all services. KITH_EUNREACHABLE, KITH_ETIMEOUT: no answer, and none is kept. */
KITH_MUST_USE KITH_API int kith_client_services(struct kith_client *c, const char *name, int timeout_ms,
						const struct kith_client_answer **answer);
/* Which instances a key belongs to, of those of this very name: the first one has it, the next ones would
 * have it without that, `count` in all (1 to 16). By weight, and the same on every host that sees the same
 * instances: advice, no lock. A failed probe alone moves no key. KITH_EINVAL: count; else as above. */
KITH_MUST_USE KITH_API int kith_client_pick(struct kith_client *c, const char *name, const char *key,
					    unsigned count, int timeout_ms,
					    const struct kith_client_answer **answer);
/* All members but those that left. */
KITH_MUST_USE KITH_API int kith_client_members(struct kith_client *c, int timeout_ms,
					       const struct kith_client_answer **answer);

/* Waits until the answer about these services, or with NULL about the members, may be another one than that
 * given last: 1, ask again; 0: not within the time. A kithd that restarts is waited for. KITH_ENOMEM. */
KITH_MUST_USE KITH_API int kith_client_wait(struct kith_client *c, const char *name, int timeout_ms);
/* Returns 1 and the next change of a member, or 0 if there is none within wait_ms. The first events add
 * the current members. Reading the members may take timeout_ms more. KITH_EUNREACHABLE, KITH_ETIMEOUT: that
 * failed; nothing is lost, and the next call waits for kithd. KITH_EINVAL: the socket path is too long.
 * KITH_EREFUSED, KITH_EMALFORMED, KITH_ETOOBIG: no usable answer. KITH_ENOMEM. */
KITH_MUST_USE KITH_API int kith_client_next_event(struct kith_client *c, int wait_ms, int timeout_ms,
						  const struct kith_client_event **event);
/* Returns the client's descriptor for poll(), epoll or an event library. The client owns it, and it stays
 * the same until kith_client_free(), even while kithd is down. It starts readable. Whenever it is readable,
 * call the wait function with a timeout of 0 for each query of interest. KITH_ENOMEM: the process has no
 * memory or descriptor left. */
KITH_MUST_USE KITH_API int kith_client_descriptor(struct kith_client *c);
/* Returns the same descriptor, but not before the client has reached kithd once. Until then it returns the
 * error of a lookup, which poll() skips: try again after a moment. */
KITH_MUST_USE KITH_API int kith_client_fd(struct kith_client *c, int timeout_ms);

/* Returns up to 1000 instances: those of the first entry of the failover list `name` (not NULL) that has
 * usable ones. Unless `entry` is NULL, it receives that entry's text, or "" if there is none; the text is
 * borrowed like the answer. KITH_ENOTFOUND: this host has no such list. KITH_EREFUSED: kithd is too old.
 * Other errors and the cache are those of kith_client_services(). */
KITH_MUST_USE KITH_API int kith_client_failover(struct kith_client *c, const char *name, int timeout_ms,
						const struct kith_client_answer **answer,
						const char **entry);
/* Like kith_client_wait(), for a failover list. A change of any member or service ends the wait. */
KITH_MUST_USE KITH_API int kith_client_failover_wait(struct kith_client *c, const char *name,
						     int timeout_ms);
/* Reports the outcome of one call to this host's circuit breaker for an instance from an answer. The answer
 * stays valid. KITH_EINVAL: the instance lacks name, id or node_id. KITH_ENOTFOUND: it is gone.
 * KITH_ERIGHT: this user may not make changes. KITH_EREFUSED: kithd is too old, or has 4096 open breakers.
 * KITH_EUNREACHABLE, KITH_ETIMEOUT, KITH_EMALFORMED, KITH_ENOMEM: the report is not repeated. */
KITH_API int kith_client_report(struct kith_client *c, const struct kith_client_service *instance,
				bool succeeded, int timeout_ms);

/* An answer that never changes, with a reference count. Any number of threads can use it at once, also
 * after its client is freed. The manual is kith-view(3). */
struct kith_client_view;

/* Sets *view to the present instances of `name`, as kith_client_services() lists them, or with NULL to the
 * members. `filter` is NULL or an expression of kith-filter(7). The caller owns one reference.
 * KITH_EINVAL: the filter is invalid. KITH_ERIGHT, KITH_EREFUSED, KITH_EUNREACHABLE, KITH_ETIMEOUT,
 * KITH_EMALFORMED, KITH_ETOOBIG: kithd gave no answer, and there is no earlier one. KITH_ENOMEM. */
KITH_MUST_USE KITH_API int kith_client_get_view(struct kith_client *c, const char *name, const char *filter,
						int timeout_ms, struct kith_client_view **view);
/* Like kith_client_wait(), for a query with a filter. */
KITH_MUST_USE KITH_API int kith_client_wait_view(struct kith_client *c, const char *name,
						 const char *filter, int timeout_ms);
/* Adds a reference, and returns the view, which may be NULL. */
KITH_API struct kith_client_view *kith_client_view_ref(struct kith_client_view *view);
/* Drops a reference and sets *view to NULL; NULL inside is fine. */
KITH_API void kith_client_view_unref(struct kith_client_view **view);
/* Fills *answer, whose lists the view owns. age_ms counts until now. */
KITH_API int kith_client_view_read(const struct kith_client_view *view, struct kith_client_answer *answer);
/* Returns a number that rises when the instances or members change, apart from round-trip times. Compare
 * views of one follower, or of one query of one client. Only a NULL view gives 0. */
KITH_API uint64_t kith_client_view_generation(const struct kith_client_view *view);
/* Picks like kith_client_pick(), without a system call. Stores up to `count` (1 to 16) pointers into the
 * view in `picked`, and returns their number: 0 without instances. KITH_EINVAL: count. */
KITH_MUST_USE KITH_API int kith_client_view_pick(const struct kith_client_view *view, const char *key,
						 unsigned count, const struct kith_client_service **picked);

/* A thread that keeps one view current. A forked child cannot use its parent's (KITH_EINVAL). */
struct kith_client_follower;

/* Starts a follower without waiting for kithd. The texts are copied, and may be NULL as for
 * kith_client_new() and kith_client_get_view(). KITH_ENOMEM: no memory, descriptor or thread is left. */
KITH_MUST_USE KITH_API int kith_client_follower_start(struct kith_client_follower **follower,
						      const char *socket, const char *name,
						      const char *filter);
/* Sets *view to a new reference to the latest view; any thread may call it. It waits, and returns the
 * errors of kith_client_get_view(), only until the first view has arrived. */
KITH_MUST_USE KITH_API int kith_client_follower_view(struct kith_client_follower *f, int timeout_ms,
						     struct kith_client_view **view);
/* Takes the latest view in the same way, and picks from it like kith_client_view_pick(), but ranks silent
 * instances and those that this follower's circuit breakers have ejected last. Returns the number of
 * pointers in `picked`, which are valid until the caller drops *view. An error sets *view to NULL. */
KITH_MUST_USE KITH_API int kith_client_follower_pick(struct kith_client_follower *f, const char *key,
						     unsigned count, int timeout_ms,
						     struct kith_client_view **view,
						     const struct kith_client_service **picked);
/* Reports the outcome of one call to this follower's circuit breaker for an instance of `view`. Any thread
 * may call it; it needs no right and never waits. KITH_EINVAL: the view is not from this follower.
 * KITH_ENOTFOUND: the view has no such instance. */
KITH_API int kith_client_follower_report(struct kith_client_follower *f,
					 const struct kith_client_view *view,
					 const struct kith_client_service *instance, bool succeeded);
/* Copies the reason for a missing or kept view, or "", into `text` of `size` bytes, and returns `text`. */
KITH_API const char *kith_client_follower_why(struct kith_client_follower *f, char *text, size_t size);
/* Ends the thread within about a second, frees the follower and sets *follower to NULL; NULL inside is
 * fine. No other thread may still use the follower. Its views stay valid. */
KITH_API void kith_client_follower_stop(struct kith_client_follower **follower);

enum kith_client_outcome {
	KITH_CLIENT_NOT_SENT, /* kithd did not get the request */
	KITH_CLIENT_DONE,
	KITH_CLIENT_REFUSED,  /* kithd answered with an error and changed nothing */
	KITH_CLIENT_UNKNOWN   /* kithd may have made the change, or may still make it */
};
/* Returns the outcome of the last call of a function below. Each of them, and kith_client_report(),
 * returns KITH_EINVAL for a NULL client or another invalid argument. */
KITH_API enum kith_client_outcome kith_client_last_outcome(const struct kith_client *c);
/* Returns true if that call took effect, but kithd could not store the change, so that a restart of kithd
 * may undo it. The call itself returns 0 then, because a full disk must not stop a working service. */
KITH_API bool kith_client_last_unstored(const struct kith_client *c);

/* Takes the local instance `id` (NULL: the whole host) out of the answers, or back if `on` is false.
 * `reason` has at most 80 bytes. `key` is an idempotency key of 1 to 255 printable ASCII characters: a
 * repeat returns the first result. Both may be NULL. The texts are borrowed during the call. Errors:
 * - KITH_EINVAL: the reason, the key or the socket path is invalid.
 * - KITH_ENOTFOUND: this host has no such instance.
 * - KITH_EREFUSED: the key belongs to another request, kithd cannot store it, or the host's state
 *   forbids the change.
 * - KITH_EUNREACHABLE, KITH_ETIMEOUT, KITH_ENOMEM, KITH_EMALFORMED: see kith_client_last_outcome(). */
KITH_MUST_USE KITH_API int kith_client_drain(struct kith_client *c, const char *id, bool on,
					     const char *reason, const char *key, int timeout_ms);

/* Registers or updates a service until the client is freed or the program ends, also across restarts of
 * kithd. The service is borrowed during the call. Errors:
 * - KITH_ERIGHT: this host or user may not register it.
 * - KITH_EREFUSED: see kith_client_why(). If another running program has the id, this program gets it
 *   when that one drains itself or ends; kith_client_deregister() ends the wait.
 * - KITH_EUNREACHABLE, KITH_ETIMEOUT: the next call of any kind registers it again.
 * - KITH_EINVAL, KITH_ETOOBIG, KITH_EMALFORMED, KITH_ENOMEM. */
KITH_MUST_USE KITH_API int kith_client_register(struct kith_client *c,
						const struct kith_client_service *service, int timeout_ms);
/* The same with a TTL check, which starts with service->health and turns critical after ttl_ms (at least
 * 100) without a heartbeat. */
KITH_MUST_USE KITH_API int kith_client_register_ttl(struct kith_client *c,
						    const struct kith_client_service *service, int ttl_ms,
						    int timeout_ms);
/* Reports the health of such a service, and restarts its TTL. `note` is NULL or has at most 4096 bytes.
 * KITH_ENOTFOUND: this client has no such service, or the service has no check. The other errors are those
 * of kith_client_register(), but a failed heartbeat is not repeated. */
KITH_MUST_USE KITH_API int kith_client_heartbeat(struct kith_client *c, const char *id,
						 enum kith_service_health health, const char *note,
						 int timeout_ms);
/* Withdraws a service. KITH_ENOTFOUND: this client does not offer it. After KITH_EUNREACHABLE and
 * KITH_ETIMEOUT, the next call of any kind withdraws it again. */
KITH_MUST_USE KITH_API int kith_client_deregister(struct kith_client *c, const char *id, int timeout_ms);

/* Sends a user event to the members that match `filter` (NULL: all). `key` is NULL or an idempotency key,
 * as for kith_client_drain(). All arguments are borrowed during the call. Errors:
 * - KITH_ETOOBIG: name, payload and filter exceed 1,024 bytes together.
 * - KITH_ERIGHT: this user lacks access to the control socket, or this host may not send the event.
 * - KITH_ENOTFOUND: no member matches. KITH_EREFUSED: the rate limit is reached, or the key is in use.
 * - KITH_EUNREACHABLE, KITH_ETIMEOUT, KITH_ENOMEM, KITH_EMALFORMED: see kith_client_last_outcome(). */
KITH_MUST_USE KITH_API int kith_client_send_event(struct kith_client *c, const char *name,
						  const void *payload, size_t payload_bytes,
						  const char *filter, const char *key, int timeout_ms);

#ifdef __cplusplus
}
#endif
#endif
