/* SPDX-License-Identifier: ISC */
/* codec/limits.h: every bound of the room, with its reason. */
#ifndef KITH_QUERY_LIMITS_H
#define KITH_QUERY_LIMITS_H

enum {
	/* --- one connection --- */
	KITH_RPC_CONNS_MAX = 256,       /* clients are programs of one host */
	KITH_RPC_CONNS_CONTROL = 128,   /* further ones that only the control socket gets */
	/* That limit and those of the application socket apply once for each so many descriptors. */
	KITH_CONNS_SHARE_FDS = 1024,
	KITH_CONNS_SHARES_MAX = 16,     /* two generations of 500 workers, with two connections each */
	KITH_QUEUED_MAX = 128,          /* successors, of applications and of the operator each */
	KITH_RPC_HEADER_MAX = 4096,     /* a header is two short keys; Serf's own has no bound */
	KITH_RPC_HEADER_TOKENS = 64,
	KITH_RPC_BODY_MAX = 1 << 20,    /* the largest honest body is a join list, some KiB */
	KITH_RPC_BODY_TOKENS = 16384,   /* 24 bytes each: at most 384 KiB for a body's tree */
	KITH_RPC_UNKNOWN_MAX = 64 << 10, /* body of a client that has not shown the key yet */
	KITH_WATCHES_MAX = 4096,         /* of one connection */
	KITH_RPC_DEPTH_MAX = 16,        /* the deepest known body has 3 levels */
	/* Answers waiting to be read: above the first the next request waits, below the second it
	 * is taken. A reply itself is never cut. */
	KITH_RPC_OUT_HIGH = 256 << 10,
	KITH_RPC_OUT_LOW = 64 << 10,
	KITH_RPC_OUT_MAX = 64 << 20,    /* a reply above it is a bug of ours: close */
	KITH_RPC_RECORDS_BYTES = 4 << 20, /* stream and log records waiting, all together */

	/* --- the application socket: its clients leave most of each resource to the operator --- */
	KITH_APP_CONNS_MAX = 256,       /* for each kind of access, beside KITH_RPC_CONNS_MAX */
	KITH_APP_USER_CONNS_MAX = 128,
	KITH_APP_RECORDS_MAX = 128,     /* of the host's 512 service records */
	KITH_APP_USER_RECORDS_MAX = 32,
	KITH_APP_CHECKS_MAX = 4,        /* of one service: one of each kind */
	KITH_APP_INTERVAL_MS_MIN = 1000,
	KITH_APP_TIMEOUT_MS_MAX = 30000, /* a replaced check holds its descriptor until then */
	KITH_APP_CHANGES_RATE = 5,      /* a second: half of the host's rate, and of its burst */
	KITH_APP_CHANGES_BURST = 256,
	KITH_APP_USER_CHANGES_RATE = 1,
	KITH_APP_USER_CHANGES_BURST = 128,
	KITH_APP_USER_SLOTS = 251,      /* users share a rate if their ids are equal modulo this prime */

	/* --- stream and monitor --- */
	KITH_RPC_STREAMS_MAX = 16,      /* per connection; the stock client opens one */
	KITH_RPC_STREAM_QUEUE = 512,    /* Serf's: records waiting per stream, then they are lost */
	KITH_RPC_MONITOR_QUEUE = 1024,  /* a replay and as many again; the client holds 1024 */
	KITH_RPC_LOG_LINES = 512,       /* Serf's replay */
	KITH_RPC_LOG_LINE_MAX = 1023,
	KITH_RPC_RECORD_MEMBERS = 128,  /* members in one record: some 40 KiB */
	KITH_RPC_CHANGES_MAX = 4096,    /* changes coalesced before they are sent early */

	KITH_RPC_CHANGED_KEPT = 512,    /* events of members and services; some 500 bytes each */
	KITH_RPC_CHANGES_WAIT_MS = 600000, /* 10 min: no client is forgotten for longer */

	/* --- HTTP --- */
	KITH_HTTP_SEGMENTS_MAX = 144,   /* of a path: five, and the longest id, which may be all slashes */
	KITH_HTTP_ARGS_MAX = 64,        /* of a request */
	KITH_HTTP_BODY_MAX = 64 << 10,  /* of a request: a service with its checks is some KiB */
	KITH_HTTP_HEADERS_MAX = 4096,   /* of an answer */
	/* Answers in one turn of the loop, to those who ask and to those who wait, and their bytes: 5 ms or
	 * so. The node has its own work. */
	KITH_HTTP_TURN = 64,
	KITH_HTTP_TURN_BYTES = 1 << 20,

	/* --- commands --- */
	KITH_DEFINITION_FILE_TOKENS = 65536, /* keys and values of one file: 128 for each service */
	KITH_RPC_JOIN_TEXTS = 64,       /* as many as the node takes seeds */
	KITH_RPC_JOIN_ADDRS = 8,        /* addresses tried of one name */
	KITH_RPC_TAGS_MAX = 128,        /* pairs; 512 bytes of tags hold fewer */
	KITH_FILTER_TERMS_MAX = 32,     /* tags in one question of Serf's */

	/* --- filters: one is judged for each member, so what it may cost is small --- */
	KITH_EXPR_TEXT_MAX = 2047,      /* what fits into a URL with room to spare */
	KITH_EXPR_NODES_MAX = 64,       /* tests and what joins them */
	KITH_EXPR_DEPTH_MAX = 16,       /* parentheses in parentheses: bounds our stack */
	KITH_REGEX_MAX = 256,           /* bytes of one pattern; groups in groups follow it */
	/* States of all patterns of one request. A text of n characters costs at most n times as many
	 * steps: half a second for the names of 16,384 members when all of them are always in use. */
	KITH_PATTERN_STEPS_MAX = 512,

	KITH_HTTP_PAGE_ROWS = 500,      /* members in the table of the status page: more nobody reads */
	KITH_PAGE_MAX = 1000,           /* members in one native answer (8-decisions.md) */

	/* --- checks --- */
	KITH_CHECKS_MAX = 16,           /* of one service */
	KITH_CHECKS_BYTES_MAX = 40 << 10, /* their texts together: a stored service must fit 64 KiB */
	KITH_CHECK_ID_MAX = 138,        /* "service:", the longest id of a service, ":16" */
	KITH_CHECK_NAME_MAX = 100,
	KITH_CHECK_NOTES_MAX = 255,
	KITH_CHECK_TARGET_MAX = 2048,
	KITH_CHECK_HOST_MAX = 253,      /* a name of DNS */
	KITH_CHECK_METHOD_MAX = 15,
	KITH_CHECK_HEADERS_MAX = 4608,  /* all together: a token of 4 KiB, and other headers */
	KITH_CHECK_BODY_MAX = 4096,
	KITH_CHECK_CODES_MAX = 63,
	KITH_CHECK_CONTAINS_MAX = 255,
	KITH_IGNORED_MAX = 127,         /* the names of the unsupported fields of a service or check */
	KITH_CHECK_OUTPUT_MAX = 4096,   /* of the last result; Consul's */
	KITH_CHECK_INTERVAL_S_MAX = 30 * 86400, /* also of a TTL: a monthly job */
	KITH_CHECK_TIMEOUT_S_MAX = 86400,
	KITH_DEREGISTER_MS_MIN = 60000, /* Consul's: a restart of a service is no reason */
	KITH_CHECKS_BETTER = 3,         /* a service is told to be better so often in .._BETTER_IN */

	KITH_DROPPED_SHOWN_S = 600,     /* status tells of dropped packets this long */
	KITH_PROBLEMS_MEMBERS = 16      /* failed members that status names one by one */
};

/* Serf's coalescing of member events: quiet for a second, or three seconds in all. */
#define KITH_RPC_QUIET (1 * KITH_SECOND)
#define KITH_RPC_COALESCE (3 * KITH_SECOND)
/* Where much happens, who waits is looked after so often; each time costs a snapshot. */
#define KITH_HTTP_LOOK_GAP (20 * KITH_MS)
/* Consul's times for a long poll: its clients' own time-outs are made for them. */
#define KITH_CONSUL_WAIT (300 * KITH_SECOND)
#define KITH_CONSUL_WAIT_MAX (600 * KITH_SECOND)
/* Waiting answers: a client has no read timeout of its own (Serf's has none). */
#define KITH_RPC_JOIN_WAIT (10 * KITH_SECOND)
#define KITH_RPC_LEAVE_WAIT (10 * KITH_SECOND)
#define KITH_RPC_KEPT_WAIT (5 * KITH_SECOND) /* a disk that takes longer is told by kith.status */
/* A request waits this long for readiness. It also slows a client that retries without a pause. */
#define KITH_RPC_READY_WAIT (400 * KITH_MS)
#define KITH_RPC_PING_WAIT (3 * KITH_SECOND) /* the node takes 2; in case it has no memory to tell */

#define KITH_CHECKS_BETTER_IN (60 * KITH_SECOND)
#define KITH_CHECKS_NOTE_GAP (30 * KITH_SECOND) /* between changes of a note alone */
/* The first result of a check comes this soon, so that a service is in the answers; all at once would be a
 * load when kithd starts. */
#define KITH_CHECKS_FIRST (1 * KITH_SECOND)
/* A refused check is repeated at that pace for so long. */
#define KITH_CHECKS_REFUSED_FOR (30 * KITH_SECOND)
/* But it is not repeated if it has failed like that so recently. */
#define KITH_CHECKS_RELAPSE_WITHIN (300 * KITH_SECOND)
/* What is known of a service outlives a restart of kithd that takes no longer. */
#define KITH_CHECKS_BELIEVED (60 * KITH_SECOND)
/* After a restart, the service of a session waits this long for its client. */
#define KITH_SESSION_GRACE (30 * KITH_SECOND)

#endif
