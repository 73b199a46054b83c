/* SPDX-License-Identifier: ISC */
/* api/state/host.h: what the daemon lends to the application, and the types that both use. */
#ifndef KITH_QUERY_STATE_HOST_H
#define KITH_QUERY_STATE_HOST_H

#include <kith/kith.h>

struct kith_breaker;
struct kith_condition;
struct kith_directory;
struct kith_history_entry;
struct kith_offers;
struct kith_request;
struct kith_writer;

/* A cut is a loss of 100 percent. All zero: no fault. */
struct kith_gossip_fault {
	uint32_t loss_percent, delay_ms, for_ms;
};

/* Both clocks at the moment of a call. */
struct kith_rpc_time {
	kith_us now;	 /* as given to the node; never goes backwards */
	int64_t unix_ms; /* wall clock */
};

/* Levels of log lines; Serf's names. Columns: name, text. */
#define KITH_RPC_LEVELS(X)                                                                         \
	X(TRACE, "TRACE")                                                                          \
	X(DEBUG, "DEBUG")                                                                          \
	X(INFO, "INFO")                                                                            \
	X(WARN, "WARN")                                                                            \
	X(ERR, "ERR")
enum kith_rpc_level {
#define X(upper, text) KITH_RPC_##upper,
	KITH_RPC_LEVELS(X)
#undef X
		KITH_RPC_LEVEL_COUNT
};

/* A client's access, from the widest to the narrowest; see api/request/access.h. */
enum kith_access { KITH_ACCESS_FULL, KITH_ACCESS_APP, KITH_ACCESS_READ, KITH_ACCESS_NONE };

/* A client's identity: its user on a unix socket, or its address over TCP. */
struct kith_rpc_caller {
	bool has_uid;
	uint32_t uid;
	struct kith_addr addr;
	uint32_t pid;	    /* 0: unknown, as over TCP or from another pid namespace */
	int fd;		    /* the unix socket, if has_uid; only the host uses it */
	char sudo_user[64]; /* as a client of root reports it; or "" */
};

/* What the host puts on disk when it is asked to. */
enum kith_rpc_keep {
	KITH_RPC_KEEP_MEMBERS, /* what the node knows: kith_node_keep() */
	KITH_RPC_KEEP_SERVICES /* what this host offers for good: kith_offers_entry() */
};

/* What a callback of the host has to say: a sentence for the operator, kept short. */
struct kith_rpc_said {
	char text[480];
};

/* A counter of the host, for `stats` and the metrics. */
struct kith_rpc_counter {
	const char *group, *name; /* snake_case with unit suffix; borrowed during the call */
	uint64_t value;
	const char *help; /* its meaning, borrowed too */
	bool is_now;	  /* how it stands at the moment; else it only rises */
};

/* How often something took how long, for the metrics; texts are borrowed during the call. */
struct kith_rpc_histogram {
	const char *name, *help; /* the name ends in "_seconds" */
	struct kith_histogram times;
};

/*
 * What the daemon lends to the application. Texts and `node` are borrowed as long as that lives;
 * the structure itself only during kith_app_init(). Every callback gets `ctx`; those marked
 * optional may be NULL, then their commands answer that this daemon does not offer them.
 */
struct kith_rpc_host {
	struct kith_alloc alloc; /* zeros: C's */
	struct kith_node *node;
	struct kith_directory *directory; /* of the node; borrowed */
	struct kith_offers *offers;	  /* of the node; optional, borrowed as it is */
	const char *cluster;		  /* name */
	const char *version;		  /* of the daemon, "0.1.0" */
	const char *config_path;	  /* or "" */
	const char *state_dir;		  /* or "" */
	const char *config_check;	  /* the command that checks both; needed with reload() */
	const char *auth_key;	      /* what TCP clients must show; NULL or "" = none is needed */
	bool is_loopback_trusted;     /* TCP clients may change anything without a key */
	bool is_address_set;	      /* network.advertise is not auto */
	char build[16];		      /* tells two builds of one version apart, or "" */
	char profile[16];	      /* timing.profile */
	const char *pending_settings; /* optional; the names of those that wait for a restart */
	uint32_t cpu_count;
	int64_t started_unix_ms;
	uint16_t gossip_port; /* default port of addresses given to join */
	void *ctx;

	/* Optional. Look up "host" or "host:port" (never a literal); later, or at once from inside
	 * the call, tell kith_join_resolved(s, t, ticket, ...), exactly once. */
	void (*resolve)(void *ctx, struct kith_rpc_time t, uint64_t ticket, const char *text);
	/* Begin to leave and to stop after it: the daemon calls kith_node_leave(), passes on
	 * KITH_EVENT_LEAVE_DONE (which answers the client), then exits when no connection holds
	 * output any more (kith_rpc_is_idle()). 0, or KITH_ESTATE if it is already leaving. */
	int (*leave)(void *ctx, struct kith_rpc_time t);
	/* Optional. Read the configuration again; all or nothing. 0 or a negative error; `said`
	 * either way: "reloaded; needs restart: network.listen", or the first error. */
	int (*reload)(void *ctx, struct kith_rpc_time t, struct kith_rpc_said *said);
	/* Optional. Put it on disk as it is now: a ticket for kith_wait_kept(), called when it is
	 * there; 0: there is nothing to wait for. Tickets of each kind rise by themselves. */
	uint64_t (*keep)(void *ctx, enum kith_rpc_keep what);
	/* Optional. What the DNS answers, into a map that is open; w NULL: only whether it can be
	 * asked that. KITH_EINVAL and what is wrong; KITH_ENOTFOUND: no DNS is served;
	 * KITH_ESTATE, only without w: the answer should wait for kith_families_look_up(). */
	int (*dns)(void *ctx, struct kith_bytes name, struct kith_bytes type, struct kith_writer *w,
		   struct kith_rpc_said *said);
	/* Optional. Answers kith.import, which needs the JSON parser of the HTTP front end. */
	void (*import)(struct kith_request *r);
	/* Optional. A circuit breaker changed its state. is_held: the instance stays in the
	 * answers. */
	void (*breaker)(void *ctx, const struct kith_breaker *b, bool is_held);
	/* Optional. Logs that a role has moved; the entry says how. */
	void (*role)(void *ctx, const struct kith_history_entry *e, bool is_defeat);
	/* Optional. Adds an entry to the history. */
	void (*record)(void *ctx, const struct kith_history_entry *e);
	/* Optional. Schedules kith_history_next_query(). Returns false if the history is off. */
	bool (*search)(void *ctx);
	/* Optional. Writes kith_app.retries to disk, after the earlier writes of `keep`. */
	void (*save_retries)(void *ctx);
	/* Optional. Replaces the injected fault. Returns false if the configuration forbids it, or
	 * if there is none to end. */
	bool (*chaos)(void *ctx, const struct kith_gossip_fault *fault);
	/* Optional. Stop without leaving. */
	int (*stop)(void *ctx, struct kith_rpc_time t);
	/* Optional. The i-th counter or histogram of the daemon itself; false at the end.
	 * Counters of a group follow each other. */
	bool (*counter)(void *ctx, size_t i, struct kith_rpc_counter *c);
	bool (*histogram)(void *ctx, size_t i, struct kith_rpc_histogram *h);
	/* Optional. Returns whether this host has the address, on an interface other than loopback. */
	bool (*has_address)(const struct kith_addr *addr);
	/* Optional. Returns why this host refused its last datagram to an address, or NULL. */
	const char *(*send_error)(void *ctx, const struct kith_addr *to);
	/* Optional. Calls kith_problem() for each problem of the daemon itself. */
	void (*problems)(void *ctx, struct kith_condition *s);
	/* Optional. A line about the RPC itself for the daemon's log. It may call kith_rpc_log(). */
	void (*log)(void *ctx, enum kith_rpc_level level, const char *text);
};

#endif
