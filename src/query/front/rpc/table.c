/* SPDX-License-Identifier: ISC */
#include "query/front/rpc/table.h"
#include "base/text.h"
#include "query/front/rpc/breakers.h"
#include "query/front/rpc/change.h"
#include "query/front/rpc/chaos.h"
#include "query/front/rpc/forced.h"
#include "query/front/rpc/join.h"
#include "query/front/rpc/native.h"
#include "query/front/rpc/ping.h"
#include "query/front/rpc/reply.h"
#include "query/front/rpc/queries.h"
#include "query/front/rpc/respond.h"
#include "query/front/rpc/serf.h"
#include "query/front/rpc/stream.h"
#include "query/front/rpc/user_events.h"
#include "query/front/rpc/services.h"

#include <string.h>

#define ARGS(...) (const struct kith_arg[]) \
	{ \
		__VA_ARGS__, {.name = NULL} \
	}
#define MAY(n, t) {.name = n, .type = KITH_ARG_##t}
#define NEED(n, t) {.name = n, .type = KITH_ARG_##t, .is_required = true}
#define SERF(n, ...) {.name = n, .kind = KITH_CALL_SERF, __VA_ARGS__}
#define NATIVE(n, ...) \
	{.name = n, .kind = KITH_CALL_NATIVE, .has_body = true, .shape = KITH_REPLY_ENVELOPE, \
	 __VA_ARGS__}
#define LOOK .right = KITH_CALL_LOOK
#define CHANGE .right = KITH_CALL_CHANGE
#define BODY .has_body = true
#define REPLY(s) .shape = KITH_REPLY_##s
#define REFUSE(text) .run = kith_serf_refuse, .refusal = text
#define KEYS_REFUSED "cluster keys cannot be changed over RPC; see kith-key(1)"
#define KEY_ROW(n) SERF(n, CHANGE, BODY, REPLY(KEYS), .args = ARGS(MAY("Key", TEXT)), \
			REFUSE(KEYS_REFUSED))

static const struct kith_call rows[] = {
	SERF("handshake", .right = KITH_CALL_HELLO, BODY, .run = kith_serf_handshake,
	     .args = ARGS(MAY("Version", INT))),
	SERF("auth", .right = KITH_CALL_HELLO, BODY, .run = kith_serf_auth,
	     .args = ARGS(MAY("AuthKey", TEXT))),
	SERF("members", LOOK, REPLY(MEMBERS), .run = kith_serf_members),
	SERF("members-filtered", LOOK, BODY, REPLY(MEMBERS), .run = kith_serf_members,
	     .args = ARGS(MAY("Tags", TEXT_MAP), MAY("Status", TEXT),
			  MAY("Name", TEXT))),
	SERF("join", CHANGE, BODY, REPLY(JOIN), .run = kith_serf_join,
	     .args = ARGS(MAY("Existing", TEXTS), MAY("Replay", BOOL))),
	SERF("leave", CHANGE, .run = kith_native_leave),
	SERF("tags", CHANGE, BODY, .run = kith_serf_tags,
	     .args = ARGS(MAY("Tags", TEXT_MAP), MAY("DeleteTags", TEXTS))),
	SERF("stats", LOOK, REPLY(STATS), .run = kith_serf_stats),
	SERF("stream", LOOK, BODY, .run = kith_serf_stream, .args = ARGS(MAY("Type", TEXT))),
	SERF("monitor", LOOK, BODY, .run = kith_serf_monitor,
	     .args = ARGS(MAY("LogLevel", TEXT))),
	SERF("stop", LOOK, BODY, .run = kith_serf_stop, .args = ARGS(MAY("Stop", UINT))),
	SERF("force-leave", CHANGE, BODY,
	     .args = ARGS(MAY("Node", TEXT), MAY("Prune", BOOL)),
	     .run = kith_serf_force_leave),
	SERF("event", CHANGE, BODY, .is_frequent = true,
	     .args = ARGS(MAY("Name", TEXT), MAY("Payload", BYTES),
			  MAY("Coalesce", BOOL)),
	     .run = kith_user_event_send),
	SERF("query", CHANGE, BODY, .is_frequent = true,
	     .args = ARGS(MAY("FilterNodes", TEXTS), MAY("FilterTags", TEXT_MAP),
			  MAY("RequestAck", BOOL), MAY("RelayFactor", UINT),
			  MAY("Timeout", INT), MAY("Name", TEXT),
			  MAY("Payload", BYTES)),
	     .run = kith_queries_start),
	SERF("respond", CHANGE, BODY, .is_frequent = true,
	     .args = ARGS(MAY("ID", UINT), MAY("Payload", BYTES)),
	     .run = kith_serf_respond),
	KEY_ROW("install-key"),
	KEY_ROW("use-key"),
	KEY_ROW("remove-key"),
	SERF("list-keys", LOOK, REPLY(KEYS), .run = kith_serf_list_keys),
	SERF("get-coordinate", LOOK, BODY, REPLY(COORD), .run = kith_serf_coordinate,
	     .args = ARGS(MAY("Node", TEXT))),

	NATIVE("kith.version", LOOK, .run = kith_native_version),
	NATIVE("kith.status", LOOK, .run = kith_native_status),
	NATIVE("kith.members", LOOK, .run = kith_native_members,
	       .args = ARGS(MAY("filter", TEXTS), MAY("all", BOOL),
			    MAY("after", TEXT), MAY("limit", UINT))),
	NATIVE("kith.member", LOOK, .run = kith_native_member,
	       .args = ARGS(NEED("name", TEXT))),
	NATIVE("kith.why", LOOK, .run = kith_native_why,
	       .args = ARGS(NEED("name", TEXT))),
	NATIVE("kith.ping", LOOK, .run = kith_ping_start,
	       .args = ARGS(NEED("name", TEXT))),
	NATIVE("kith.event", CHANGE, .run = kith_user_event_send, .is_frequent = true,
	       .args = ARGS(NEED("name", TEXT), MAY("payload", BYTES), MAY("filter", TEXT),
			    MAY("coalesce", BOOL))),
	NATIVE("kith.query", CHANGE, .run = kith_queries_start, .is_frequent = true,
	       .args = ARGS(NEED("name", TEXT), MAY("payload", BYTES), MAY("filter", TEXT),
			    MAY("timeout_ms", INT), MAY("relays", UINT))),
	NATIVE("kith.follow", LOOK, .run = kith_native_follow,
	       .args = ARGS(NEED("handler", TEXT), MAY("types", TEXT), MAY("from", TEXT))),
	NATIVE("kith.respond", CHANGE, .run = kith_native_respond, .is_frequent = true,
	       .args = ARGS(NEED("id", UINT), MAY("payload", BYTES), MAY("exit", UINT))),
	NATIVE("kith.rtt", LOOK, .run = kith_native_rtt,
	       .args = ARGS(NEED("name", TEXT), MAY("from", TEXT))),
	NATIVE("kith.dns", LOOK, .run = kith_native_dns,
	       .args = ARGS(NEED("name", TEXT), MAY("type", TEXT))),
	NATIVE("kith.changes", LOOK, .run = kith_native_changes,
	       .args = ARGS(MAY("from", UINT), MAY("wait_ms", UINT), MAY("kinds", TEXTS),
			    MAY("filter", TEXTS))),
	NATIVE("kith.services", LOOK, .run = kith_services_list,
	       .args = ARGS(MAY("name", TEXT), MAY("filter", TEXTS),
			    MAY("all", BOOL), MAY("near", BOOL), MAY("after", TEXT),
			    MAY("limit", UINT), MAY("checkers", BOOL))),
	NATIVE("kith.pick", LOOK, .run = kith_services_pick,
	       .args = ARGS(NEED("key", TEXT), NEED("name", TEXT), MAY("count", UINT))),
	NATIVE("kith.failovers", LOOK, .run = kith_services_failovers),
	NATIVE("kith.failover", LOOK, .run = kith_services_failover,
	       .args = ARGS(NEED("name", TEXT))),
	NATIVE("kith.report", CHANGE, .run = kith_native_report, .is_frequent = true,
	       .args = ARGS(NEED("name", TEXT), NEED("instance", TEXT), MAY("id", TEXT),
			    NEED("outcome", TEXT))),
	NATIVE("kith.register", CHANGE, .run = kith_services_register,
	       .args = ARGS(NEED("name", TEXT), MAY("id", TEXT), MAY("port", UINT),
			    MAY("addrs", TEXTS), MAY("ports", UINT_MAP), MAY("tags", TEXTS),
			    MAY("meta", TEXT_MAP), MAY("weight", UINT), MAY("health", TEXT),
			    MAY("note", TEXT), MAY("checks", MAPS), MAY("external", BOOL),
			    MAY("fail_open", BOOL), MAY("deregister_after_ms", UINT), MAY("session", BOOL))),
	NATIVE("kith.deregister", CHANGE, .run = kith_services_deregister,
	       .args = ARGS(NEED("id", TEXT))),
	NATIVE("kith.checks", LOOK, .run = kith_services_checks,
	       .args = ARGS(MAY("id", TEXT))),
	NATIVE("kith.check", CHANGE, .run = kith_services_check, .is_frequent = true,
	       .args = ARGS(NEED("id", TEXT), NEED("health", TEXT), MAY("note", TEXT))),
	NATIVE("kith.maintenance", CHANGE, .run = kith_services_drain,
	       .args = ARGS(MAY("id", TEXT), NEED("on", BOOL), MAY("reason", TEXT))),
	NATIVE("kith.join", CHANGE, .run = kith_join_begin,
	       .args = ARGS(NEED("addrs", TEXTS), MAY("wait_ms", UINT))),
	NATIVE("kith.leave", CHANGE, .run = kith_native_leave),
	NATIVE("kith.release", CHANGE, .run = kith_native_release,
	       .args = ARGS(NEED("name", TEXT))),
	NATIVE("kith.renew", CHANGE, .run = kith_native_renew,
	       .args = ARGS(NEED("certificate", TEXT))),
	NATIVE("kith.revoke", CHANGE, .run = kith_native_revoke,
	       .args = ARGS(NEED("revocation", TEXT))),
	NATIVE("kith.vouch", CHANGE, .run = kith_native_vouch,
	       .args = ARGS(NEED("vouching", TEXT))),
	NATIVE("kith.authorities", LOOK, .run = kith_native_authorities,
	       .args = ARGS(MAY("by", TEXT))),
	NATIVE("kith.forget", CHANGE, .run = kith_native_forget,
	       .args = ARGS(NEED("name", TEXT))),
	NATIVE("kith.tags", CHANGE, .run = kith_native_tags,
	       .args = ARGS(MAY("set", TEXT_MAP), MAY("unset", TEXTS), MAY("persist", BOOL))),
	NATIVE("kith.stats", LOOK, .run = kith_native_stats,
	       .args = ARGS(MAY("prefix", TEXT))),
	NATIVE("kith.history", LOOK, .run = kith_history_start,
	       .args = ARGS(MAY("name", TEXT), MAY("since_ms", UINT), MAY("until_ms", UINT),
			    MAY("limit", UINT))),
	NATIVE("kith.idempotency", LOOK, .run = kith_change_set_key, .args = ARGS(NEED("key", TEXT))),
	NATIVE("kith.chaos", CHANGE, .run = kith_chaos_call,
	       .args = ARGS(NEED("fault", TEXT), MAY("percent", UINT), MAY("delay_ms", UINT),
			    MAY("for_ms", UINT))),
	NATIVE("kith.reload", CHANGE, .run = kith_native_reload),
	NATIVE("kith.stop", CHANGE, .run = kith_native_stop),
};
enum { ROWS = sizeof(rows) / sizeof(rows[0]) };

const struct kith_call *kith_call_find(struct kith_bytes name)
{
	for (size_t i = 0; i < ROWS; i++)
		if (kith_bytes_are(name, rows[i].name))
			return &rows[i];
	return NULL;
}

const struct kith_call *kith_call_row(size_t i)
{
	return i < ROWS ? &rows[i] : NULL;
}

/* What each map in the list "checks" has. */
static const struct kith_call check_row = {
	.name = "a check", .kind = KITH_CALL_NATIVE,
	.args = ARGS(MAY("id", TEXT), MAY("name", TEXT), MAY("kind", TEXT), MAY("target", TEXT),
		     MAY("interval_ms", UINT), MAY("timeout_ms", UINT), MAY("passes", UINT),
		     MAY("failures", UINT), MAY("initial", TEXT), MAY("insecure", BOOL),
		     MAY("method", TEXT), MAY("headers", TEXTS))};

/* --- arguments ------------------------------------------------------------------------------- */

static const char *const type_names[] = {
	[KITH_ARG_TEXT] = "a string",
	[KITH_ARG_BYTES] = "bytes",
	[KITH_ARG_TEXTS] = "a list of strings",
	[KITH_ARG_TEXT_MAP] = "a map of strings",
	[KITH_ARG_UINT_MAP] = "a map of numbers",
	[KITH_ARG_MAPS] = "a list of maps",
	[KITH_ARG_UINT] = "a number from 0 upwards, without quotes",
	[KITH_ARG_INT] = "a number",
	[KITH_ARG_BOOL] = "true or false",
};

static bool all_texts(struct kith_value v)
{
	struct kith_value_walk walk = kith_value_walk(v);
	struct kith_value item;

	while (kith_value_next(&walk, &item))
		if (!kith_value_is(item, KITH_TREE_TEXT))
			return false;
	return true;
}

static bool all_maps(struct kith_value list)
{
	struct kith_value_walk walk = kith_value_walk(list);
	struct kith_value item;

	while (kith_value_next(&walk, &item))
		if (!kith_value_is(item, KITH_TREE_MAP))
			return false;
	return true;
}

static bool all_numbers(struct kith_value map)
{
	struct kith_value_walk walk = kith_value_walk(map);
	struct kith_bytes key;
	struct kith_value value;
	uint64_t number;

	while (kith_value_pair(&walk, &key, &value))
		if (!kith_value_u64(value, &number))
			return false;
	return true;
}

static bool fits(struct kith_value v, enum kith_arg_type type)
{
	struct kith_bytes b;
	uint64_t u;
	int64_t i;
	bool is;

	if (kith_value_is(v, KITH_TREE_NIL))
		return true;
	switch (type) {
	case KITH_ARG_TEXT:
		return kith_value_text(v, &b);
	case KITH_ARG_BYTES:
		return kith_value_bytes(v, &b);
	case KITH_ARG_TEXTS:
		return kith_value_is(v, KITH_TREE_ARRAY) && all_texts(v);
	case KITH_ARG_TEXT_MAP:
		return kith_value_is(v, KITH_TREE_MAP) && all_texts(v);
	case KITH_ARG_UINT_MAP:
		return kith_value_is(v, KITH_TREE_MAP) && all_numbers(v);
	case KITH_ARG_MAPS:
		return kith_value_is(v, KITH_TREE_ARRAY) && all_maps(v);
	case KITH_ARG_UINT:
		return kith_value_u64(v, &u);
	case KITH_ARG_INT:
		return kith_value_i64(v, &i);
	case KITH_ARG_BOOL:
		return kith_value_bool(v, &is);
	}
	return false;
}

static int objection(const struct kith_call *call, const char *before, struct kith_bytes name,
		     const char *after, const char *more, char *why, size_t size)
{
	struct kith_text t;

	kith_text_init(&t, why, size);
	kith_text_str(&t, call->name);
	kith_text_str(&t, before);
	kith_text_mem(&t, (const char *)name.p, name.len < 32 ? name.len : 32);
	kith_text_str(&t, after);
	kith_text_str(&t, more);
	return KITH_EINVAL;
}

const struct kith_arg *kith_call_arg(const struct kith_call *call, struct kith_bytes name)
{
	for (const struct kith_arg *arg = call->args; arg != NULL && arg->name != NULL; arg++)
		if (kith_bytes_are(name, arg->name))
			return arg;
	return NULL;
}

static int judge_checks(struct kith_value list, char *why, size_t size)
{
	struct kith_value_walk walk = kith_value_walk(list);
	struct kith_value item;
	int rc = 0;

	while (rc == 0 && kith_value_next(&walk, &item))
		rc = kith_call_check(&check_row, item, why, size);
	return rc;
}

int kith_call_check(const struct kith_call *call, struct kith_value args, char *why, size_t size)
{
	struct kith_value_walk walk = kith_value_walk(args);
	struct kith_value value;
	struct kith_bytes name = {0};

	if (!kith_value_is(args, KITH_TREE_MAP) && !kith_value_is(args, KITH_TREE_NIL))
		return objection(call, ": the arguments must be a map", name, "", "", why, size);
	while (kith_value_pair(&walk, &name, &value)) {
		const struct kith_arg *arg = kith_call_arg(call, name);

		if (arg == NULL && call->kind == KITH_CALL_SERF)
			continue;
		if (arg == NULL)
			return objection(call, ": unknown argument '", name, "'", "", why, size);
		if (!fits(value, arg->type))
			return objection(call, ": '", name, "' must be ", type_names[arg->type],
					 why, size);
		if (arg->type == KITH_ARG_MAPS && judge_checks(value, why, size) != 0)
			return KITH_EINVAL;
	}
	for (const struct kith_arg *arg = call->args; arg != NULL && arg->name != NULL; arg++)
		if (arg->is_required && kith_value_is(kith_value_get(args, arg->name), KITH_TREE_NIL))
			return objection(call, ": missing argument '",
					 kith_bytes_of(arg->name),
					 "'", "", why, size);
	return 0;
}
