/* SPDX-License-Identifier: ISC */
/* Serf's calls, one row each, and those that only translate. */
#include "api/broadcast/respond.h"
#include "api/broadcast/user_events.h"
#include "api/calls/native.h"
#include "api/request/wait.h"
#include "api/state/tags.h"
#include "front/serf/stream.h"

enum { EVENT_BYTES_MAX = 512 };

static void leave(struct kith_request *r)
{
	kith_leave(r, kith_serf_done);
}

static void stop(struct kith_request *r)
{
	kith_conn_unsubscribe(r->c, kith_arg_u64(r, "Stop", 0));
	kith_serf_done(r);
}

static void change_key(struct kith_request *r)
{
	kith_serf_refuse(r, "cluster keys cannot be changed over RPC; see kith-admission(7)");
}

static void answer_tags(struct kith_request *r)
{
	if (r->is_unstored)
		kith_serf_refuse(r,
				 "the tags are changed, but kithd could not store them; free some "
				 "space, and repeat the command");
	else
		kith_serf_done(r);
}

static void tags(struct kith_request *r)
{
	struct kith_tags_result result = {0};
	const int rc = kith_tags_change(r->s, kith_value_get(r->args, "Tags"),
					kith_value_get(r->args, "DeleteTags"), &result);

	r->is_unchanged = result.is_same;
	if (rc == 0)
		kith_wait_for_disk_briefly(r, KITH_RPC_KEEP_SERVICES, answer_tags);
	else if (rc == KITH_ERIGHT)
		kith_serf_refuse(r, result.refusal);
	else if (rc == KITH_ETOOBIG || rc == KITH_EFULL)
		kith_serf_refuse(r, "Encoded length of tags exceeds limit of 512 bytes");
	else
		kith_serf_refuse(r, kith_strerror(rc));
}

static void event(struct kith_request *r)
{
	const struct kith_content content = {.name = kith_arg_text(r, "Name"),
					     .payload = kith_arg_text(r, "Payload"),
					     .coalesce = kith_arg_flag(r, "Coalesce")};
	struct kith_broadcast sent;

	if (!kith_sending_admit(r, false, content.name))
		return;
	if (content.name.len + content.payload.len > EVENT_BYTES_MAX)
		kith_serf_refuse(
			r, "user event exceeds configured limit of 512 bytes before encoding");
	else if (kith_user_event_send(r, &content, &sent))
		kith_serf_done(r);
}

static void respond(struct kith_request *r)
{
	struct kith_query_result result = {.outcome = KITH_OUTCOME_ANSWERED};
	uint64_t index = 0;
	int rc;

	(void)kith_value_u64(kith_value_get(r->args, "ID"), &index);
	(void)kith_value_bytes(kith_value_get(r->args, "Payload"), &result.payload);
	rc = kith_respond(r->c->conns->broadcasts, index, &result);
	if (rc == 0)
		kith_serf_done(r);
	else if (rc == KITH_ETOOBIG)
		kith_serf_refuse(
			r, "failed to respond to key query: response exceeds limit of 1024 bytes");
	else if (rc == KITH_ESTATE)
		kith_serf_refuse(r, "failed to respond to key query: response already sent");
	else
		kith_serf_refuse(r, "No pending queries matching ID");
}

#define MAY(n, t) KITH_ARG(n, t, .is_public = false)
#define SHOWN(n, t) KITH_ARG(n, t, .is_public = true)
#define BODY(...) .has_body = true, .args = KITH_ARGS(__VA_ARGS__)
#define ROW(n, r, s, ...)                                                                          \
	{.name = n, .right = KITH_CALL_##r, .shape = KITH_REPLY_##s, .run = __VA_ARGS__}

const struct kith_call kith_serf_calls[] = {
	ROW("members", LOOK, MEMBERS, kith_serf_members),
	ROW("members-filtered", LOOK, MEMBERS, kith_serf_members,
	    BODY(MAY("Tags", TEXT_MAP), MAY("Status", TEXT), MAY("Name", TEXT))),
	ROW("join", CHANGE, JOIN, kith_serf_join,
	    BODY(SHOWN("Existing", TEXTS), MAY("Replay", BOOL))),
	ROW("leave", CHANGE, NONE, leave),
	ROW("tags", CHANGE, NONE, tags, BODY(SHOWN("Tags", TEXT_MAP), SHOWN("DeleteTags", TEXTS))),
	ROW("stats", LOOK, STATS, kith_serf_stats),
	ROW("stream", LOOK, NONE, kith_serf_stream, BODY(MAY("Type", TEXT))),
	ROW("monitor", LOOK, NONE, kith_serf_monitor, BODY(MAY("LogLevel", TEXT))),
	ROW("stop", LOOK, NONE, stop, BODY(MAY("Stop", UINT))),
	ROW("force-leave", CHANGE, NONE, kith_serf_force_leave,
	    BODY(MAY("Node", TEXT), MAY("Prune", BOOL))),
	ROW("event", CHANGE, NONE, event, .is_frequent = true,
	    BODY(MAY("Name", TEXT), MAY("Payload", BYTES), MAY("Coalesce", BOOL))),
	ROW("query", CHANGE, NONE, kith_serf_query, .is_frequent = true, .is_query = true,
	    BODY(MAY("FilterNodes", TEXTS), MAY("FilterTags", TEXT_MAP), MAY("RequestAck", BOOL),
		 MAY("RelayFactor", UINT), MAY("Timeout", INT), MAY("Name", TEXT),
		 MAY("Payload", BYTES))),
	ROW("respond", CHANGE, NONE, respond, .is_frequent = true,
	    BODY(MAY("ID", UINT), MAY("Payload", BYTES))),
	ROW("install-key", CHANGE, KEYS, change_key, BODY(MAY("Key", TEXT))),
	ROW("use-key", CHANGE, KEYS, change_key, BODY(MAY("Key", TEXT))),
	ROW("remove-key", CHANGE, KEYS, change_key, BODY(MAY("Key", TEXT))),
	ROW("list-keys", LOOK, KEYS, kith_serf_list_keys),
	ROW("get-coordinate", LOOK, COORD, kith_serf_coordinate, BODY(MAY("Node", TEXT))),
	/* A handler's stream has Serf's records, with further keys. */
	ROW("kith.follow", LOOK, ENVELOPE, kith_native_follow, .kind = KITH_CALL_NATIVE,
	    BODY(KITH_ARG("handler", TEXT, .is_required = true), MAY("types", TEXT),
		 MAY("from", TEXT))),
	{.name = NULL},
};
