/* SPDX-License-Identifier: ISC */
/*
 * kith/broadcast.h: user events and queries.
 *
 * An event goes to every member, and members store it for others that missed it. A query goes to
 * chosen members, and each returns one answer. The origin signs both.
 *
 * Nothing here appears in kith_node_next(). Poll the three *_next() functions after each tick.
 * Arguments are copied. Results are borrowed until the next call that takes a non-const node.
 */
#ifndef KITH_BROADCAST_H
#define KITH_BROADCAST_H

#include <kith/kith.h>

#ifdef __cplusplus
extern "C" {
#endif

enum {
	KITH_BROADCAST_BYTES_MAX = 1024, /* name, filter and payload together; also one answer */
	KITH_BROADCAST_NAME_MAX = 255,
	KITH_USER_EVENTS_PER_S = 50, /* from one origin, after a burst */
	KITH_USER_EVENTS_BURST = 2000,
	KITH_USER_EVENTS_KEPT_S = 3600,
	KITH_QUERIES_PER_S = 20, /* from one origin, after a burst */
	KITH_QUERIES_BURST = 200,
	KITH_QUERIES_OPEN_MAX = 64, /* of one origin */
	KITH_QUERY_TIMEOUT_MS_MAX = 3600000,
	KITH_QUERY_RELAYS_MAX = 5,
	KITH_KEY_ID_LEN = 4
};

/* A relay cannot read a query or an answer for a member whose proto_max is at least this. */
#define KITH_PROTOCOL_SEALED 3

/* The node answers these queries itself: with nothing, and with the ids of its cluster keys. */
#define KITH_QUERY_PING "_serf_ping"
#define KITH_QUERY_KEYS "_serf_list-keys"
/* kithd answers this query with the id of the member that an authority admitted under the name in
 * the payload. It needs no right. By default, the node itself answers it with nothing. */
#define KITH_QUERY_ADMITTED "_serf_kith-admitted"

/* The content of an event or query. */
struct kith_content {
	struct kith_bytes name; /* 1 to 255 bytes of UTF-8 without control characters */
	struct kith_bytes payload;
	struct kith_bytes filter; /* events: selects receivers; the host interprets it */
	bool coalesce;		  /* events: a newer one of this name may replace it; likewise */
};

/* A received event or query. Origin, epoch and seq identify it among its kind. */
struct kith_broadcast {
	uint64_t index; /* order of arrival at this node, from 1 */
	struct kith_mid origin;
	uint32_t epoch, seq; /* seq counts from 1 in each epoch of the origin */
	const struct kith_certificate *certificate; /* of the origin */
	uint64_t ltime; /* Lamport time; at least the origin's unix time in ms */
	struct kith_content content;
	kith_us sent;	  /* events: on the node's clock; may be negative */
	uint32_t lost;	  /* events: the origin's events that are missing just before this one */
	bool expired;	  /* events: too old to act on; it only shows the origin's last seq */
	kith_us deadline; /* queries: on the node's clock */
};

/* Sends an event to all members, including this node, and describes it in *sent.
 * KITH_EINVAL: bad name. KITH_ETOOBIG. KITH_ERIGHT: the certificate lacks KITH_RIGHT_EVENT.
 * KITH_EFULL: over the rate limit. KITH_ESTATE: not started, or stopping. KITH_ENOMEM. */
KITH_MUST_USE KITH_API int kith_node_user_event(struct kith_node *n, kith_us now,
						const struct kith_content *content,
						struct kith_broadcast *sent);

/* Returns 1 and the first stored event with an index above `after`, or 0. The events of one origin
 * and epoch come in order. Events of a revoked origin are omitted.
 * The program must skip an event that has expired, or whose content.filter selects only other
 * members. That field holds the text of `kith event --filter`, which the node does not evaluate.
 * A new or restarted node also gets the events of the last hour, with new indexes. If an event must
 * not take effect twice, store its origin, epoch and seq. */
KITH_MUST_USE KITH_API int kith_node_user_event_next(const struct kith_node *n, uint64_t after,
						     struct kith_broadcast *event);

/* Returns the number of events that wait to be forwarded. */
KITH_API uint64_t kith_node_user_events_queued(const struct kith_node *n);

/* Returns how many of this node's last events no other member has confirmed. A leave or restart
 * hands them over before KITH_EVENT_LEAVE_DONE; any that remain then may be lost. */
KITH_API uint32_t kith_node_user_events_unconfirmed(const struct kith_node *n);

/* Checks the origin of an event or query that has waited since it was read. Returns 0, or
 * KITH_EREVOKED if no authority backs its certificate any more, or KITH_ENOTFOUND if the node
 * has neither the member nor its events. */
KITH_MUST_USE KITH_API int kith_node_sender_check(const struct kith_node *n,
						  const struct kith_mid *origin);

struct kith_query {
	struct kith_content content;
	const struct kith_mid *targets; /* distinct; may include this node */
	uint32_t target_count;		/* 0 to kith_config.max_members */
	uint32_t timeout_ms;		/* 1 to KITH_QUERY_TIMEOUT_MS_MAX */
	/* Extra copies through other members, until a target replies directly; 0 to
	 * KITH_QUERY_RELAYS_MAX. */
	uint8_t relays;
};

enum kith_outcome {
	KITH_OUTCOME_ACK, /* the query arrived; precedes each of the next three */
	KITH_OUTCOME_ANSWERED,
	KITH_OUTCOME_EMPTY,  /* the member has no answer */
	KITH_OUTCOME_FAILED, /* the payload explains the failure */
	KITH_OUTCOME_END     /* all targets have answered, or the time is up */
};

struct kith_query_result {
	enum kith_outcome outcome;
	uint32_t target;     /* index into kith_query.targets; unused in END and when answering */
	uint8_t exit_status; /* FAILED */
	struct kith_bytes payload;
};

/* Starts a query and writes its token. It counts as open until its END is read. Errors as for
 * kith_node_user_event(), with KITH_RIGHT_QUERY; KITH_EINVAL also for a field out of range,
 * KITH_EFULL also for too many open queries. */
KITH_MUST_USE KITH_API int kith_node_query(struct kith_node *n, kith_us now,
					   const struct kith_query *query, uint32_t *token);

/* Returns 1 and takes the query's next result, or 0 if there is none or the token is unknown. */
KITH_MUST_USE KITH_API int kith_node_query_result_next(struct kith_node *n, uint32_t token,
						       struct kith_query_result *result);

/* Returns 1 and the first unanswered incoming query with an index above `after`, or 0.
 * Until the first call, the node itself answers each query as empty after 0.1 s. */
KITH_MUST_USE KITH_API int kith_node_query_next(const struct kith_node *n, uint64_t after,
						struct kith_broadcast *query);

/* Makes kith_node_query_next() also return KITH_QUERY_ADMITTED, whose sender may lack the right to
 * query. It cannot fail. */
KITH_API void kith_node_query_admitted(struct kith_node *n);

/* Answers the incoming query with this index. Answer an unknown query with KITH_OUTCOME_EMPTY, or
 * the sender waits for its timeout. KITH_EINVAL: the outcome is ACK or END.
 * KITH_ETOOBIG. KITH_ENOTFOUND: unknown, or past its deadline. KITH_ESTATE: already answered. */
KITH_MUST_USE KITH_API int kith_node_query_answer(struct kith_node *n, kith_us now, uint64_t index,
						  const struct kith_query_result *answer);

/* Returns a counter that rises whenever a user event, a query or a query's result has arrived.
 * While it stays the same, the three *_next() functions have nothing new. It cannot fail. */
KITH_API uint64_t kith_node_messages(const struct kith_node *n);

/* Writes the node's own answer to KITH_QUERY_KEYS, and returns the number of ids. */
KITH_API size_t kith_node_key_ids(const struct kith_node *n,
				  uint8_t ids[KITH_CLUSTER_KEYS_MAX][KITH_KEY_ID_LEN]);

#ifdef __cplusplus
}
#endif

#endif
