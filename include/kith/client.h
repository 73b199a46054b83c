/* SPDX-License-Identifier: ISC */
/*
 * kith/client.h: looks up members and services through the local kithd, and registers the program's
 * own services. It needs neither an event loop nor threads, and links with libkith-client alone.
 * The manual is kith-client(3).
 *
 *	kith_client_new(&c, NULL);
 *	kith_client_services(c, "web", 500, &answer)     every call has its timeout, in milliseconds
 *	kith_client_wait(c, "web", 60000)                1: ask again, something may have changed
 *	kith_client_free(&c);
 *
 * A client is not thread-safe; clients share nothing. Threads can share views and followers.
 * Arguments are borrowed during a call. An answer is valid until the next call on the same client.
 *
 * Lookups:
 * - A lookup reads a local copy, which kithd keeps current. The copy has every change that kithd
 *   has confirmed to anyone, unless the rate limit of services delays its publication.
 * - If kithd is down, frozen or not ready, the lookup returns that copy with is_kept set.
 * - Round-trip times are updated every 10 s, if they have moved by over an eighth and over 1 ms.
 * - The client keeps every query that the program has waited for, and the last 1,024 others.
 *
 * Timeouts:
 * - A negative timeout counts as 0. A lookup that has to ask kithd allows it at least 20 ms.
 * - To notice a frozen kithd, a lookup asks it whenever its last reply is over 250 ms old.
 * - The timeout counts from the first unanswered request, so a frozen kithd costs a client's
 *   lookups, reports and heartbeats one timeout in all. Further reports and heartbeats return
 *   KITH_ETIMEOUT at once, until kithd answers again.
 * - Other changes are rare and have to take effect, so each of them waits for its own timeout.
 *
 * Calls return 0 or more, or a negative error that kith_client_why() explains. A NULL argument
 * gives KITH_EINVAL, unless a comment allows it. Any call that asks kithd can return these errors,
 * unless a lookup has a copy to return:
 * - KITH_EUNREACHABLE: kithd is down, is not ready, or has no socket that this user may open.
 * - KITH_ETIMEOUT: kithd did not answer in time.
 * - KITH_EREFUSED: kithd refused, as when the id has another owner or the host is leaving.
 * - KITH_ERIGHT: the host's certificate forbids the request, or this user lacks the access.
 * - KITH_EINVAL: an argument is invalid, or the socket path is too long.
 * - KITH_EMALFORMED: the response is not in kithd's protocol.
 * - KITH_ENOMEM: memory ran out.
 *
 * After fork():
 * - The child can use or free the client, even after it has closed its descriptors.
 * - The child shares the connection that holds the parent's services, so they can stay listed after
 *   the parent exits. They end regardless of any child when the parent frees the client.
 * - A worker drops that connection when it first uses the client, frees it, or calls execve().
 * - A daemon, which is a child that has called daemon() or setsid(), keeps the connection. Once the
 *   parent has ended, the daemon can update, drain and deregister the services, and send their
 *   heartbeats. The first such call registers them anew, without a gap. That ends a drain that the
 *   parent made, but not an operator's.
 * - After a restart of kithd, the daemon's next call, even a lookup, registers them anew. A call by
 *   one of its workers does not, because the services must not end with a worker.
 * - A restarted kithd cannot recognise an inherited connection from another network namespace. Such
 *   a daemon's services are missing until that call, and return without their drains. To avoid
 *   this, register them again right after daemon().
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

/* One instance of a service, in an answer or to register. A list ends in NULL, or in an entry whose
 * first field is NULL; a NULL list is empty. In an answer, a missing string is "". To register,
 * only name is required, and zero selects each default. kith/types.h has the size limits. */
struct kith_client_service {
	const char *name;
	const char *id;           /* unique on its host; default: the name */
	const char *const *addrs; /* best first, without a port: "10.0.0.5", "fd00::5" or a host name;
	                           * default: the host's */
	uint16_t port;            /* 0: none */
	uint16_t weight;          /* its share of the service's work; default: 1 */
	enum kith_service_health health; /* default: passing */
	const char *note;         /* explains the health */
	const char *const *tags;
	const struct kith_client_pair *meta;
	const struct kith_client_port *ports; /* named ones */
	/* A registration ignores these fields. */
	const char *node, *node_id, *zone;
	int32_t rtt_us;           /* estimated, to its host; -1: not known */
};

struct kith_client_member {
	const char *name, *id, *zone;
	enum kith_status status;
	const char *const *addrs; /* best first, with the gossip port: "10.0.0.5:5484" */
	const struct kith_client_pair *tags;
	bool is_self;
	bool is_quarantined;      /* it flaps: do not rely on it, whatever its status */
};

/* Changes of a member. If several apply, an event reports the first of ADDED, REMOVED, QUARANTINED,
 * RELEASED, STATUS and UPDATED. Columns: name, text. */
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
	int64_t age_ms;   /* maximum age of the view; it grows while the answer is kept */
	bool is_kept;     /* kithd did not answer: this is its last answer */
	bool is_isolated; /* over a third of the members, or all hubs, are lost: this host may be cut off */
	bool is_stale;    /* this host is alone, and names instances from its last knowledge */
};

/* Creates a client without connecting. `socket` is copied; NULL selects KITH_SOCKET in the
 * environment, else this user's own kithd, else the system's. KITH_ENOMEM. */
KITH_MUST_USE KITH_API int kith_client_new(struct kith_client **c, const char *socket);
/* Deregisters the client's services without waiting for kithd, and frees the client with all its
 * answers. Sets *c to NULL; NULL inside is fine. */
KITH_API void kith_client_free(struct kith_client **c);
/* Returns a message for the log, with a hint, if the last call failed, returned a kept answer, or
 * could not register a service again. Otherwise returns "". The client owns the text. */
KITH_API const char *kith_client_why(const struct kith_client *c);
/* Constant strings, never NULL: an error's message; "alive", "passing", "added"; "?" for other values. */
KITH_API const char *kith_client_strerror(int error);
KITH_API const char *kith_client_status_name(enum kith_status status);
KITH_API const char *kith_client_health_name(enum kith_service_health health);
KITH_API const char *kith_client_change_name(enum kith_client_change change);

/* Lists the instances that callers should use, ordered by name and host. `name` may contain the
 * wildcards * and ?; NULL selects all services. */
KITH_MUST_USE KITH_API int kith_client_services(struct kith_client *c, const char *name, int timeout_ms,
						const struct kith_client_answer **answer);
/* Maps a key to an instance of exactly this name and to its fallbacks, `count` in all (1 to 16).
 * Every host that sees the same instances gives the same result; kith-view(3) specifies the hash. A
 * pick is not a lock. A failed probe alone moves no key. KITH_EINVAL: count is out of range. */
KITH_MUST_USE KITH_API int kith_client_pick(struct kith_client *c, const char *name, const char *key,
					    unsigned count, int timeout_ms,
					    const struct kith_client_answer **answer);
/* Lists the members that have not left. */
KITH_MUST_USE KITH_API int kith_client_members(struct kith_client *c, int timeout_ms,
					       const struct kith_client_answer **answer);

/* Returns 1 when the program should look up `name` (NULL: the members) again, because the last
 * answer may be out of date or there was none. Returns 0 on timeout. After a failed lookup it first
 * waits for kithd, or for a second if kithd refused, so that a loop does not spin. The wait
 * continues while kithd is down, so with valid arguments its only error is KITH_ENOMEM. */
KITH_MUST_USE KITH_API int kith_client_wait(struct kith_client *c, const char *name, int timeout_ms);
/* Returns 1 and the next change of a member, or 0 if there is none within wait_ms. The first events add
 * the current members. Reading the members may take timeout_ms more. KITH_EUNREACHABLE, KITH_ETIMEOUT: that
 * failed; nothing is lost, and the next call waits for kithd. KITH_EINVAL: the socket path is too long.
 * KITH_EREFUSED, KITH_EMALFORMED, KITH_ETOOBIG: no usable answer. KITH_ENOMEM.
 * Each event is the difference between two readings, so a slow reader or a restart of kithd may
 * skip states. In a poll loop, call it after each wake-up, with a wait of 0, until it returns 0. */
KITH_MUST_USE KITH_API int kith_client_next_event(struct kith_client *c, int wait_ms, int timeout_ms,
						  const struct kith_client_event **event);
/* Returns the client's descriptor for poll(), epoll or an event library. The client owns it, and it stays
 * the same until kith_client_free(), even while kithd is down. It starts readable. Whenever it is readable,
 * call the wait function with a timeout of 0 for each query of interest. KITH_ENOMEM: the process has no
 * memory or descriptor left.
 * Neither read nor close it. The loop needs no timer, because the descriptor also wakes it to
 * reconnect. A forked child must call this function again before it polls. */
KITH_MUST_USE KITH_API int kith_client_descriptor(struct kith_client *c);
/* Returns the same descriptor, but not before the client has reached kithd once. Until then it returns the
 * error of a lookup, which poll() skips: try again within a second. */
KITH_MUST_USE KITH_API int kith_client_fd(struct kith_client *c, int timeout_ms);

/* Returns up to 1000 instances: those of the first entry of the failover list `name` (not NULL) that has
 * usable ones. Unless `entry` is NULL, it receives that entry's text, or "" if there is none; the text is
 * borrowed like the answer. KITH_ENOTFOUND: this host has no such list. KITH_EREFUSED: kithd is too old.
 * Other errors and the local copy are those of kith_client_services(). */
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

enum kith_client_scope {
	KITH_CLIENT_USABLE,  /* the instances that callers should use */
	KITH_CLIENT_ALL,     /* also those that answers omit, as drained and critical ones */
	KITH_CLIENT_FAILOVER /* those of every entry of a failover list, up to 1000 of each */
};
/* The texts are borrowed during a call. */
struct kith_client_query {
	enum kith_client_scope scope;
	const char *name;   /* of services, with * and ?, or of the list; not NULL */
	const char *filter; /* kith-filter(7), or NULL; a list takes none */
	bool ignores_case;  /* of a name without wildcards, as DNS does, while kithd has room for a watch */
};
/* Like kith_client_get_view(), for any scope. A pick makes sense only from KITH_CLIENT_USABLE.
 * KITH_EINVAL: also an invalid query, or a list or ignores_case with a kithd before 2.2.
 * KITH_ENOTFOUND: no such list. */
KITH_MUST_USE KITH_API int kith_client_query_view(struct kith_client *c,
						  const struct kith_client_query *query, int timeout_ms,
						  struct kith_client_view **view);

/* What a view knows about an instance beyond struct kith_client_service. */
struct kith_client_detail {
	uint32_t weight_hundredths; /* 100 times the weight, lowered by a warm-up or a share */
	const char *reason; /* "passing", "drained", ..., as in kith-services(5); the view owns it */
	unsigned rank;      /* in a failover list: 0 for the entry that answers, then 1 to 16 in order */
};
/* Fills *detail for services[index] of the view's answer. KITH_EINVAL: there is no such instance. */
KITH_API int kith_client_view_detail(const struct kith_client_view *view, size_t index,
				     struct kith_client_detail *detail);
/* Like kith_client_wait(), for a query with a filter. */
KITH_MUST_USE KITH_API int kith_client_wait_view(struct kith_client *c, const char *name,
						 const char *filter, int timeout_ms);
/* Adds a reference, and returns the view, which may be NULL. */
KITH_API struct kith_client_view *kith_client_view_ref(struct kith_client_view *view);
/* Drops a reference and sets *view to NULL; NULL inside is fine. */
KITH_API void kith_client_view_unref(struct kith_client_view **view);
/* Fills *answer, whose lists the view owns. age_ms counts until now. */
KITH_API int kith_client_view_read(const struct kith_client_view *view, struct kith_client_answer *answer);
/* Returns a number that rises when an instance or member comes, goes or changes. Compare only views
 * of one follower, or of one query of one client. Only a NULL view gives 0.
 * Round-trip times, the follower's breakers and an outage of kithd do not change the number. Nor
 * does a new process that takes over an id with an identical registration; a connection pool learns
 * of that only from its broken connections. */
KITH_API uint64_t kith_client_view_generation(const struct kith_client_view *view);
/* Picks like kith_client_pick(), without a system call. Stores up to `count` (1 to 16) pointers into the
 * view in `picked`, and returns their number: 0 without instances. KITH_EINVAL: count. */
KITH_MUST_USE KITH_API int kith_client_view_pick(const struct kith_client_view *view, const char *key,
						 unsigned count, const struct kith_client_service **picked);

/* A thread that keeps one view current, and blocks all signals. A change reaches it a moment after
 * kithd has confirmed it, and it notices a frozen kithd within about two seconds. A forked child
 * cannot use its parent's (KITH_EINVAL). */
struct kith_client_follower;

/* Starts a follower without waiting for kithd. The texts are copied, and may be NULL as for
 * kith_client_new() and kith_client_get_view(). KITH_ENOMEM: no memory, descriptor or thread is left. */
KITH_MUST_USE KITH_API int kith_client_follower_start(struct kith_client_follower **follower,
						      const char *socket, const char *name,
						      const char *filter);
/* The same for a query of any scope. KITH_EINVAL: the query is invalid. */
KITH_MUST_USE KITH_API int kith_client_follower_start_query(struct kith_client_follower **follower,
							    const char *socket,
							    const struct kith_client_query *query);
/* Returns an eventfd(2) for an event loop, which the follower owns. It becomes readable when the view has
 * a new generation, or kith_client_follower_why() another text. Read its eight bytes, and then take the
 * view. KITH_ENOMEM: no descriptor is left. */
KITH_MUST_USE KITH_API int kith_client_follower_descriptor(struct kith_client_follower *f);
/* Sets *view to a new reference to the latest view; any thread may call it. It waits, and returns the
 * errors of kith_client_get_view(), only until the first view has arrived. While kithd is down,
 * the view has the last instances and is_kept. */
KITH_MUST_USE KITH_API int kith_client_follower_view(struct kith_client_follower *f, int timeout_ms,
						     struct kith_client_view **view);
/* Takes the latest view in the same way, and picks from it like kith_client_view_pick(). Returns
 * the number of pointers in `picked`, which are valid until the caller drops *view. An error sets
 * *view to NULL.
 * Instances rank last if this follower's breakers have ejected them, or if their hosts miss probes
 * or are quarantined. At most half of the view ranks last, because the fault may be the caller's
 * own: if three of four instances fail, only the two that failed first lose their keys. */
KITH_MUST_USE KITH_API int kith_client_follower_pick(struct kith_client_follower *f, const char *key,
						     unsigned count, int timeout_ms,
						     struct kith_client_view **view,
						     const struct kith_client_service **picked);
/* Reports the outcome of one call to this follower's circuit breaker for an instance of `view`. Any thread
 * may call it; it needs no right and never waits. KITH_EINVAL: the view is not from this follower.
 * KITH_ENOTFOUND: the view has no such instance.
 * - Report successes too. The next pick has the result, even while kithd is down.
 * - If two threads report on one instance in the same instant, only one report counts.
 * - A breaker closes when its instance gets a new process, port or address, or returns to the view.
 *   A restart of the instance's kithd may close the breaker too. */
KITH_API int kith_client_follower_report(struct kith_client_follower *f,
					 const struct kith_client_view *view,
					 const struct kith_client_service *instance, bool succeeded);
/* Copies the reason for a missing or kept view, or "", into `text` of `size` bytes, and returns `text`. */
KITH_API const char *kith_client_follower_why(struct kith_client_follower *f, char *text, size_t size);
/* Ends the thread within about a second, frees the follower and sets *follower to NULL; NULL inside is
 * fine. No other thread may still use the follower. Its views stay valid. */
KITH_API void kith_client_follower_stop(struct kith_client_follower **follower);

/* If kithd is stopping, a registration, deregistration, drain or event waits for the next kithd,
 * within its timeout. If none answers, a drain or event returns KITH_EREFUSED. A registration or
 * deregistration fails as if kithd were down, and a later call repeats it. */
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
 * may undo it. The call itself returns 0 then, because a full disk must not stop a working service.
 * Check this after a drain that has to survive a reboot. */
KITH_API bool kith_client_last_unstored(const struct kith_client *c);

/* Takes the local instance `id` (NULL: the whole host) out of the answers, or back if `on` is false.
 * `reason` has at most 80 bytes. `key` is an idempotency key of 1 to 255 printable ASCII characters: a
 * repeat returns the first result. Both may be NULL. The texts are borrowed during the call. Errors:
 * - KITH_EINVAL: the reason, the key or the socket path is invalid.
 * - KITH_ENOTFOUND: this host has no such instance.
 * - KITH_EREFUSED: the key belongs to another request, kithd cannot store it, or the host's state
 *   forbids the change.
 * - KITH_ERIGHT: this user lacks the access; the whole host needs the control socket.
 * - KITH_EUNREACHABLE, KITH_ETIMEOUT, KITH_ENOMEM, KITH_EMALFORMED: see kith_client_last_outcome().
 * If this program has registered the id, the drain applies only to its own registration. A
 * successor that waits for the id then gets it at once, and this program's heartbeats fail with
 * KITH_EREFUSED from then on. After an undrain, this program waits for the id again. */
KITH_MUST_USE KITH_API int kith_client_drain(struct kith_client *c, const char *id, bool on,
					     const char *reason, const char *key, int timeout_ms);

/* Registers or updates a service until the client is freed or the program ends, also across restarts of
 * kithd. The service has no checks, and is borrowed during the call. Errors:
 * - KITH_ERIGHT: this host or user may not register it.
 * - KITH_EREFUSED: see kith_client_why(). If another running program has the id, this program gets it
 *   when that one drains itself or ends; kith_client_deregister() ends the wait.
 * - KITH_EUNREACHABLE, KITH_ETIMEOUT: the next call of any kind registers it again. That also holds
 *   if kithd refused at its limit of connections or changes.
 * - KITH_ETOOBIG: the service exceeds a size limit of kith/service.h.
 * - KITH_EINVAL, KITH_EMALFORMED, KITH_ENOMEM. */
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
/* Deregisters a service, or ends the wait for its id. KITH_ENOTFOUND: this client has no such
 * service. After KITH_EUNREACHABLE or KITH_ETIMEOUT, the next call of any kind repeats it. */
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
