/* SPDX-License-Identifier: ISC */
/* api/state/state.h: what the daemon's application remembers. api/calls/app.h drives it. */
#ifndef KITH_QUERY_STATE_H
#define KITH_QUERY_STATE_H

#include "api/state/history.h"
#include "api/state/retries.h"
#include "base/list.h"
#include "codec/limits.h"
#include "codec/out.h"
#include "codec/tree.h"
#include "directory/directory.h"
#include "directory/near.h"
#include "registry/offers.h"
#include <kith/broadcast.h>

/* Counters of the server. Columns and kinds as in kith/stats.h. */
#define KITH_RPC_COUNTERS_BY_KIND(X, NOW) \
	NOW(connections, "connections now") \
	X(connections_opened, "connections accepted") \
	X(connections_refused, "connections over the limit") \
	X(requests, "requests answered") \
	X(requests_failed, "requests answered with an error") \
	X(malformed, "connections closed for malformed data") \
	X(replies_lost, "connections closed because a reply exceeded 64 MiB or the memory") \
	X(refusals_unrecorded, "refused changes of applications that the history omits: too many") \
	X(forced_pruned, "members that force-leave stopped listing early: over 1,024") \
	X(keys_wrong, "attempts with a wrong RPC key") \
	X(events, "user events received, including local ones") \
	X(events_lost, "user events that no member could supply any more") \
	X(queries, "queries received, including local ones") \
	X(watches_over_limit, "queries that kithd had no room to follow") \
	X(records, "stream and log records queued") \
	X(records_lost, "records lost because a client did not read")
#define KITH_RPC_COUNTERS(X) KITH_RPC_COUNTERS_BY_KIND(X, X)
struct kith_rpc_counters {
#define X(name, help) uint64_t name;
	KITH_RPC_COUNTERS(X)
#undef X
};

/* A member that failed or left: its name is still wanted when it is reaped. */
struct kith_departed {
	struct kith_mid mid;
	char name[KITH_NAME_MAX + 1];
	struct kith_addr addr;
};

/* What kith.changes tells of. Columns: name, word. */
#define KITH_CHANGED_KINDS(X) \
	X(MEMBER, member) \
	X(SERVICE, service)
enum kith_changed_kind {
#define X(upper, lower) KITH_CHANGED_##upper,
	KITH_CHANGED_KINDS(X)
#undef X
	KITH_CHANGED_KIND_COUNT
};

/* One event of a member or a service, as kith.changes tells it. */
struct kith_changed {
	uint64_t index;
	int64_t unix_ms;
	enum kith_changed_kind kind;
	struct kith_event event;
	char name[KITH_NAME_MAX + 1], by_name[KITH_NAME_MAX + 1];
	const char *breaker; /* the new state of the service's breaker, or NULL; static */
	const char *reason;  /* static; NULL unless the instance is doubtful or unconfirmed */
	bool is_usable;      /* with a reason */
	const char *shown_state; /* kith_shown_failure() of the host at that time */
};

/* Whose packets were dropped last for one reason. */
struct kith_dropped_last {
	struct kith_addr addr; /* family 0: never */
	struct kith_mid mid;   /* zero: of no member */
	kith_us first, last;   /* without a pause of KITH_DROPPED_SHOWN_S between */
};

/* One query of api/state/drift.h. */
struct kith_drift {
	uint64_t query, matches; /* digests; the slot is free while `query` is 0 */
	uint64_t index;
	kith_us checked_at;
};
enum { KITH_DRIFTS_MAX = 256 };

/* One entry of api/state/crashes.h. */
struct kith_crash {
	char service[KITH_SERVICE_NAME_MAX + 1];
	kith_us at;
};
enum { KITH_CRASHES_MAX = 8 };

struct kith_app {
	struct kith_rpc_host host; /* its texts are borrowed from the host */
	struct kith_rpc_time t;    /* of the last call */
	kith_us born;
	int64_t clock_step_s;  /* the last step of the wall clock, or 0; set by the host */
	kith_us clock_stepped; /* its time */
	const char *reload_warnings; /* a line each, or NULL; borrowed; set by host.reload */
	uint64_t next_ticket;
	bool is_leaving, has_left;
	struct kith_mid leave_confirmer; /* zero if no member confirmed the leave */
	bool is_stopping; /* set by the host: no further change can reach the peers */
	bool is_unstored[KITH_RPC_KEEP_SERVICES + 1]; /* the last such write failed, or is late */
	bool has_work;          /* a tick at once is wanted */
	struct kith_link waits; /* of api/request/wait.h */
	struct kith_rpc_counters counters;
	struct kith_retries retries;
	/* The times at which all applications, and each user, have their full burst of changes again. */
	kith_us apps_rested, refusals_rested, user_rested[KITH_APP_USER_SLOTS];

	struct kith_departed *departed; /* owned; in no order */
	uint32_t departed_count, departed_room;
	struct kith_revoked_member *revoked; /* owned; oldest first */
	uint32_t revoked_count, revoked_room;
	struct kith_expired_member *expired; /* owned; oldest first */
	uint32_t expired_count, expired_room;
	uint32_t expiry_scan_s; /* no other certificate expires before this unix time */

	struct kith_changed_ring {
		struct kith_changed *all; /* owned; a ring once it is full */
		uint32_t at, count, room;
		uint64_t lost; /* changes up to this index are not known here */
	} changed[KITH_CHANGED_KIND_COUNT];
	uint64_t changed_of[KITH_CHANGED_KIND_COUNT]; /* index of the last one of each kind */
	uint64_t changed_unlisted;                    /* index of the last one without an event */
	unsigned changed_awaited;                     /* kinds that clients wait for, a bit each */
	struct {                                      /* at the last kith_changes_tick() */
		uint64_t changes;
		uint64_t unsigned_index; /* of the services, while the local ones are unsigned; else 0 */
		uint32_t own_seq;
	} seen;
	struct { /* api/state/feed.h */
		struct kith_link all;
		struct kith_ranked *dropped; /* owned; the rows of closed feeds, as an unsorted tree */
		uint32_t row_count;
		uint64_t changes; /* rises when a feed has news */
		uint32_t rescanned; /* rows and names, in this turn of the loop */
		kith_us update_at;
		bool has_drift; /* a filter must be applied again at update_at, even on an idle host */
	} feeds;
	struct kith_drift drifts[KITH_DRIFTS_MAX];
	struct {
		struct kith_crash all[KITH_CRASHES_MAX]; /* oldest first */
		uint32_t count;
		bool is_tagged;
		kith_us look_at;
	} crashes;

	struct { /* api/state/proxies.h */
		struct kith_proxy_row *rows; /* owned */
		uint32_t count, room;
		uint64_t reports;
	} proxies;

	kith_us next_relief_at; /* api/state/relief.h */

	struct kith_survey *survey; /* owned; api/broadcast/fleet.h */
	kith_us next_survey_at;
	char summary[KITH_BROADCAST_BYTES_MAX]; /* of kith_status_summary() */
	kith_us summary_until;

	struct kith_dropped_last dropped[KITH_DROPPED_COUNT];
	struct kith_near near; /* how far the directory's members are */
};

/* Passes a line to the daemon's log, and so to the clients that monitor it. */
static inline void kith_app_log(const struct kith_app *s, enum kith_rpc_level level, const char *text)
{
	if (s->host.log != NULL)
		s->host.log(s->host.ctx, level, text);
}

#endif
