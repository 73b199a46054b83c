/* SPDX-License-Identifier: ISC */
/* kith's own calls, one row each; codec/calls.h documents their bodies. The routes are in the order
 * of the OpenAPI document. */
#include "api/broadcast/fleet.h"
#include "api/broadcast/queries.h"
#include "api/broadcast/respond.h"
#include "api/broadcast/user_events.h"
#include "api/calls/join.h"
#include "api/calls/native.h"
#include "api/calls/services.h"
#include "api/calls/watch.h"
#include "api/request/change.h"
#include "codec/fields.h"

#define ARGS(...) .args = KITH_ARGS(__VA_ARGS__)
#define MAY(n, t) KITH_ARG(n, t, .is_required = false)
#define NEED(n, t) KITH_ARG(n, t, .is_required = true)
#define MAY_SHOWN(n, t) KITH_ARG(n, t, .is_public = true)
#define NEED_SHOWN(n, t) KITH_ARG(n, t, .is_required = true, .is_public = true)
#define ROW(n, r, ...) \
	{.name = "kith." n, .kind = KITH_CALL_NATIVE, .right = KITH_CALL_##r, .has_body = true, \
	 .shape = KITH_REPLY_ENVELOPE, .run = __VA_ARGS__}
#define HTTP(m, p, h) .method = #m, .path = "/kith/v1" p, .help = h
#define OPEN_TO(a) .access = KITH_ACCESS_##a /* also on the application socket: api/request/access.h */
#define NEEDS_VIEW .needs_view = true
#define LOOKUP NEEDS_VIEW, .is_lookup = true
#define TARGETS MAY("id", TEXT), MAY("name", TEXT), MAY("filter", TEXTS), MAY("ids", TEXTS) /* targets.h */
#define WATCH(w) .watch = KITH_WATCH_##w

static const struct kith_call watch_row = {
	.name = "a watch", .kind = KITH_CALL_NATIVE,
	ARGS(NEED("id", UINT), MAY("kind", TEXT), MAY("name", TEXT), MAY("filter", TEXT), MAY("all", BOOL),
	     MAY("ignore_case", BOOL))};

#define COUNTER(upper, word, help) MAY(word, UINT),
static const struct kith_call mapping_row = {
	.name = "a mapping", .kind = KITH_CALL_NATIVE,
	ARGS(NEED("mapping", TEXT), MAY("port", UINT), KITH_PROXY_RESULTS(COUNTER) MAY("open", UINT),
	     MAY("avoided", UINT), MAY("last_avoided", TEXT), MAY("last_denied", TEXT), MAY("problem", TEXT))};

const struct kith_call kith_calls[] = {
	ROW("version", LOOK, kith_native_version, OPEN_TO(READ),
	    HTTP(GET, "/version", "the versions of kithd, libkith and the protocol")),
	ROW("status", LOOK, kith_native_status, OPEN_TO(READ),
	    HTTP(GET, "/status", "health of this host and its cluster, with problems and hints")),
	ROW("fleet", LOOK, kith_fleet_call, OPEN_TO(READ),
	    HTTP(GET, "/fleet", "asks every member for its status")),
	ROW("ready", LOOK, kith_native_ready, OPEN_TO(READ),
	    HTTP(GET, "/ready", "succeeds once this host knows enough to answer for the cluster")),
	ROW("members", LOOK, kith_native_members, OPEN_TO(READ),
	    WATCH(MEMBERS), HTTP(GET, "/members", "members, by name"),
	    ARGS(MAY("filter", TEXTS), MAY("all", BOOL), MAY("after", TEXT), MAY("limit", UINT))),
	ROW("member", LOOK, kith_native_member, OPEN_TO(READ), WATCH(MEMBER), ARGS(NEED("name", TEXT)),
	    HTTP(GET, "/members/:name", "one member")),
	ROW("why", LOOK, kith_native_why, OPEN_TO(READ), ARGS(NEED("name", TEXT)),
	    HTTP(GET, "/why/:name", "the evidence for a member's state")),
	ROW("ping", LOOK, kith_ping_start, ARGS(NEED("name", TEXT)),
	    HTTP(GET, "/ping/:name", "probes a member now, over four paths")),
	ROW("rtt", LOOK, kith_native_rtt, OPEN_TO(READ), ARGS(NEED("name", TEXT), MAY("from", TEXT)),
	    HTTP(GET, "/rtt/:name", "estimated round-trip time between two members; sends no probe")),
	ROW("dns", LOOK, kith_native_dns, OPEN_TO(READ), NEEDS_VIEW,
	    ARGS(NEED("name", TEXT), MAY("type", TEXT)),
	    HTTP(GET, "/dns/:name", "explains this host's answer to a DNS query")),
	ROW("changes", LOOK, kith_native_changes, OPEN_TO(READ), WATCH(CHANGES),
	    HTTP(GET, "/changes", "changes since an index"),
	    ARGS(MAY("from", UINT), MAY("wait_ms", UINT), MAY("kinds", TEXTS), MAY("filter", TEXTS))),
	ROW("history", LOOK, kith_history_start,
	    HTTP(GET, "/history", "past state changes, with reasons and callers"),
	    ARGS(MAY("name", TEXT), MAY("since_ms", UINT), MAY("until_ms", UINT),
		 MAY("since_unix_ms", UINT), MAY("until_unix_ms", UINT), MAY("limit", UINT))),
	ROW("services", LOOK, kith_services_list, OPEN_TO(READ), LOOKUP, WATCH(SERVICES),
	    HTTP(GET, "/services", "instances of services"),
	    ARGS(MAY("name", TEXT), MAY("filter", TEXTS), MAY("all", BOOL), MAY("near", BOOL),
		 MAY("after", TEXT), MAY("limit", UINT), MAY("checkers", BOOL))),
	ROW("counts", LOOK, kith_services_counts, OPEN_TO(READ), NEEDS_VIEW,
	    ARGS(MAY("name", TEXT), MAY("lower_case", BOOL)),
	    HTTP(GET, "/counts", "the number of instances of each service, and of usable ones")),
	ROW("pick", LOOK, kith_services_pick, OPEN_TO(READ), LOOKUP,
	    HTTP(GET, "/pick/:name", "the instances of a service that a key maps to"),
	    ARGS(NEED("key", TEXT), NEED("name", TEXT), MAY("count", UINT), MAY("filter", TEXTS))),
	ROW("failovers", LOOK, kith_services_failovers, OPEN_TO(READ), NEEDS_VIEW,
	    HTTP(GET, "/failover", "the failover lists of this host")),
	ROW("failover", LOOK, kith_services_failover, OPEN_TO(READ), NEEDS_VIEW,
	    WATCH(FAILOVER), ARGS(NEED("name", TEXT), MAY("all", BOOL)),
	    HTTP(GET, "/failover/:name", "the first entry of a list that has usable instances")),
	ROW("proxy", LOOK, kith_native_proxy, OPEN_TO(READ),
	    HTTP(GET, "/proxy", "the mappings and counters of this host's proxies")),
	ROW("checks", LOOK, kith_services_checks, OPEN_TO(READ), ARGS(MAY("id", TEXT)),
	    HTTP(GET, "/checks", "the checks of this host, with their output")),
	ROW("authorities", LOOK, kith_native_authorities, ARGS(MAY("by", TEXT)),
	    HTTP(GET, "/authorities", "authorities and tickets that may admit hosts")),
	ROW("stats", LOOK, kith_native_stats, OPEN_TO(READ),
	    ARGS(MAY("prefix", TEXT)), HTTP(GET, "/stats", "counters")),

	ROW("register", CHANGE, kith_services_register, OPEN_TO(APP),
	    HTTP(PUT, "/services/:id", "registers or replaces a local service"),
	    ARGS(NEED("name", TEXT), KITH_SERVICE_FIELDS(KITH_FIELD_ARG) MAY_SHOWN("health", TEXT),
		 MAY("note", TEXT), MAY("checks", MAPS), MAY("session", BOOL), MAY("lasting", BOOL),
		 MAY("inherited", BOOL), MAY("heartbeat_ms", UINT))),
	ROW("import", CHANGE, kith_services_import, ARGS(NEED_SHOWN("files", TEXT_MAP)),
	    HTTP(POST, "/import", "registers the services and checks of Consul's HCL or JSON files")),
	ROW("deregister", CHANGE, kith_services_deregister, OPEN_TO(APP),
	    ARGS(NEED("id", TEXT), MAY("lasting", BOOL), MAY("exit_status", UINT)),
	    HTTP(DELETE, "/services/:id", "deregisters a local service")),
	ROW("check", CHANGE, kith_services_check, OPEN_TO(APP), .is_frequent = true,
	    HTTP(POST, "/checks/:id", "reports the result of a TTL check"),
	    ARGS(NEED("id", TEXT), NEED("health", TEXT), MAY("note", TEXT))),
	ROW("report", CHANGE, kith_native_report, .is_frequent = true,
	    HTTP(POST, "/report/:name", "reports a call to an instance's circuit breaker"),
	    ARGS(NEED("name", TEXT), NEED("instance", TEXT), MAY("id", TEXT), NEED("outcome", TEXT))),
	ROW("maintenance", CHANGE, kith_services_maintenance, OPEN_TO(APP),
	    HTTP(POST, "/maintenance", "drains or undrains a service or this host"),
	    ARGS(TARGETS, NEED("on", BOOL), MAY_SHOWN("reason", TEXT), MAY("duration_ms", UINT))),
	ROW("override", CHANGE, kith_services_override, .lists_if_bare = true,
	    HTTP(POST, "/override", "changes the weight, tags or meta of a running service"),
	    ARGS(TARGETS, MAY("weight", UINT), MAY_SHOWN("share", TEXT),
		 MAY_SHOWN("tag", TEXTS), MAY_SHOWN("untag", TEXTS),
		 MAY_SHOWN("meta", TEXT_MAP), MAY_SHOWN("unmeta", TEXTS), MAY("reset", BOOL))),
	ROW("promote", CHANGE, kith_services_promote, ARGS(NEED("id", TEXT)),
	    HTTP(POST, "/promote", "gives a superseded local instance its role back")),
	ROW("join", CHANGE, kith_native_join, ARGS(NEED_SHOWN("addrs", TEXTS), MAY("wait_ms", UINT)),
	    HTTP(POST, "/join", "joins the cluster through these addresses")),
	ROW("leave", CHANGE, kith_native_leave, HTTP(POST, "/leave", "leaves the cluster, and stops kithd")),
	ROW("release", CHANGE, kith_native_release, ARGS(NEED("name", TEXT)),
	    HTTP(POST, "/members/:name/release", "ends the quarantine of a member")),
	ROW("forget", CHANGE, kith_native_forget, ARGS(NEED("name", TEXT), MAY("everywhere", BOOL)),
	    HTTP(DELETE, "/members/:name", "removes a failed or left member from the list")),
	ROW("renew", CHANGE, kith_native_renew, ARGS(NEED("certificate", TEXT)),
	    HTTP(POST, "/renew", "delivers a renewed certificate to its host")),
	ROW("revoke", CHANGE, kith_native_revoke, ARGS(NEED("revocation", TEXT)),
	    HTTP(POST, "/revoke", "publishes a revocation signed by an authority")),
	ROW("vouch", CHANGE, kith_native_vouch, ARGS(NEED("vouching", TEXT)),
	    HTTP(POST, "/vouch", "publishes a delegation that lets another key admit hosts")),
	ROW("tags", CHANGE, kith_native_tags, .lists_if_bare = true,
	    HTTP(POST, "/tags", "changes the tags of this host"),
	    ARGS(MAY_SHOWN("set", TEXT_MAP), MAY_SHOWN("unset", TEXTS), MAY("persist", BOOL))),
	ROW("chaos", CHANGE, kith_chaos_call,
	    HTTP(POST, "/chaos", "injects a temporary fault into this host's gossip"),
	    ARGS(NEED_SHOWN("fault", TEXT), MAY("percent", UINT), MAY("delay_ms", UINT),
		 MAY("for_ms", UINT))),
	ROW("reload", CHANGE, kith_native_reload, HTTP(POST, "/reload", "reloads the configuration")),
	ROW("stop", CHANGE, kith_native_stop, HTTP(POST, "/stop", "stops kithd without leaving")),

	/* kith key rotate uses these. They have no route, because HTTP would expose the key. */
	ROW("rotation", LOOK, kith_native_rotation, NEEDS_VIEW),
	ROW("rotate", CHANGE, kith_native_rotate, ARGS(NEED("announcement", BYTES), NEED("key", BYTES))),
	/* Only kith authority seeds uses this. */
	ROW("hubs", CHANGE, kith_native_hubs, ARGS(MAY("list", BYTES)), .lists_if_bare = true),

	/* These need a connection. */
	ROW("idempotency", LOOK, kith_change_set_key, OPEN_TO(APP), ARGS(NEED("key", TEXT))),
	ROW("watch", LOOK, kith_watcher_call, OPEN_TO(READ),
	    ARGS(KITH_ARG("set", MAPS, .items = &watch_row), MAY("any_change", BOOL))),
	ROW("proxy_report", LOOK, kith_native_proxy_report, OPEN_TO(READ),
	    ARGS(MAY("version", TEXT), MAY("full", BOOL), KITH_ARG("mappings", MAPS, .items = &mapping_row))),
	ROW("event", CHANGE, kith_native_event, .is_frequent = true,
	    ARGS(NEED("name", TEXT), MAY("payload", BYTES), MAY("filter", TEXT), MAY("coalesce", BOOL))),
	ROW("query", CHANGE, kith_native_query, .is_frequent = true, .is_query = true,
	    ARGS(NEED("name", TEXT), MAY("payload", BYTES), MAY("filter", TEXT), MAY("timeout_ms", INT),
		 MAY("relays", UINT))),
	ROW("sender", LOOK, kith_native_sender, ARGS(NEED("id", TEXT))),
	ROW("respond", CHANGE, kith_native_respond, .is_frequent = true,
	    ARGS(NEED("id", UINT), MAY("payload", BYTES), MAY("exit", UINT))),
	{.name = NULL},
};
