/* SPDX-License-Identifier: ISC */
#include "front/http/http_schema.h"

#include "front/http/http_meanings.h"

#include <stdio.h>
#include <string.h>

/* Each field is NAME, then ? if it may be absent, then :TYPE unless it is a text. */
struct object {
	const char *name, *fields;
};

#define CHECK_FIELDS                                                                               \
	"kind id? name? target? interval_ms?:int timeout_ms?:int passes?:int failures?:int "       \
	"warn_after?:int initial? insecure?:bool method? headers?:[]text body? codes? contains? "  \
	"no_redirects?:bool tls?:bool tls_name? deregister_after_ms?:int notes? ignored? tag? "

static const struct object objects[] = {
	{"Answer", "v:int ok:bool index:int age_ms:*int isolated:bool ready?:bool unchanged?:bool "
		   "abridged?:bool replayed?:bool lacks_hub?:bool"},
	{"Refusal", "v:int ok:bool error:Error index?:int contacted?:int seeds?:[]JoinResult"},
	{"Error", "code message hint exit?:int temporary?"},
	{"Identity", "name id"},
	{"MemberState", "name id state"},
	{"Member",
	 "name id state self:bool zone addrs:[]text rtt_us:*int coordinate:*Coordinate "
	 "seen_age_ms:*int since:*time state_age_ms:*int quarantined_ms:*int epoch:int seq:int"
	 " version tags:{}text certificate_not_after:time issuer absence? absence_mode? reach? "
	 "fallback? shown_state? restored?:bool drained?:bool drained_until?:time drain_reason?"},
	{"MemberDetails",
	 "name id state since:*time state_age_ms:*int self?:bool zone? addrs?:[]text "
	 "rtt_us?:*int coordinate?:*Coordinate seen_age_ms?:*int quarantined_ms?:*int "
	 "epoch?:int seq?:int version? tags?:{}text protocol_min?:int protocol_max?:int "
	 "rights?:[]text service_patterns? certificate_not_after?:time issuer? certificate? "
	 "renewal_pending?:bool evidence?:int need?:int back_s?:*int absence? absence_mode? "
	 "reach? fallback? shown_state? restored?:bool drained?:bool drained_until?:time "
	 "drain_reason?"},
	{"Coordinate", "at_us:[]int height_us:int"},
	{"Namesake", "id state holds_name:bool"},
	{"Service",
	 "name id node node_id state quarantined:bool self:bool origin:*text owner_uid?:int "
	 "overridden?:bool weight_overridden?:bool drained_until?:time superseded? "
	 "zone addrs:[]text port:*int ports:{}int tags:[]text meta:{}text weight:int "
	 "weight_percent?:int full_weight?:int share_percent?:int health "
	 "health_since:*time note maintenance:bool usable:bool grade reason steady?:bool "
	 "stale?:bool rtt_us:*int external?:External breaker?:Breaker shown_state?"},
	{"External", "checkers:int healthy:int"},
	{"Breaker", "state reason since:*time left_ms:int"},
	{"Check", CHECK_FIELDS},
	{"CheckResult",
	 CHECK_FIELDS "service health since:time output passed?:int unconfirmed?:bool answer?"},
	{"Version", "kithd libkith protocol_min:int protocol_max:int"},
	{"Cluster", "name"},
	{"Daemon", "config_path state_dir started:time"},
	{"MemberCounts", "alive:int restarting:int suspect:int failed:int left:int asleep?:int"},
	{"ServiceCounts", "names:int instances:int unusable:int"},
	{"InstanceCounts",
	 "name instances:int usable:int retired:int unreachable?:int "
	 "elsewhere?:int warning?:int drained?:int stale?:int doubtful?:int fails_open?:bool"},
	{"LocalNode",
	 "name id state zone addrs:[]text version uptime_s:int self_health:int epoch:int "
	 "seq:int certificate_not_after:time certificate_left_s:int"},
	{"Expiry", "kind name not_after:time left_s:int overdue:int"},
	{"Sync",
	 "joined:bool may_be_cut_off:bool answered_age_ms:*int synced_age_ms:*int root ready:bool "
	 "ready_message"},
	{"Seed", "addr result:*text message age_ms:*int attempts:int"},
	{"Problem", "code member:*text since:*time message hint note:bool"},
	{"FleetGroup", "state build profile problems:[]text notes:[]text pending_settings:[]text "
		       "version issuer members:[]FleetMember certificate_left_s:int "
		       "own_state own_problems:[]text own_notes:[]text"},
	{"FleetCause", "code note:bool message hint members:[]text"},
	{"FleetMember", "name id certificate_not_after:time shown_state?"},
	{"Evidence",
	 "at:time kind by:*Identity refusal:bool path:[]text from:*text to:*text evidence:int "
	 "need:int epoch:int seq:int"},
	{"Return", "cause message"},
	{"RevocationCause", "cause authority"},
	{"Ping",
	 "name id state direct:PingPath via:PingPath tcp:PingPath back:PingPath reach? message"},
	{"PingPath", "result message by?:*Identity addr?:*text rtt_us:*int"},
	{"Rtt", "from:Identity to:Identity rtt_us:int error_percent:int"},
	{"Dns", "name type status answers:[]DnsRecord more:[]DnsRecord instances:[]DnsInstance "
		"omitted_addrs:[]OmittedAddress peers:bool"},
	{"OmittedAddress", "node message hint"},
	{"DnsRecord", "name ttl_s:int type data"},
	{"DnsInstance", "node id why"},
	{"Change",
	 "index:int at:time kind node id from?:*text to?:*text cause? by?:*Identity "
	 "evidence?:int need?:int service? node_id? change? health? maintenance?:bool breaker?"
	 " reason? usable?:bool shown_state?"},
	{"HistoryEntry",
	 "at:time kind:*text event:*text node:*text service:*text id:*text reason:*text "
	 "outcome:*text interface:*text uid:*int address:*text sudo_user:*text"},
	{"Failover", "name entry:*text entries:[]FailoverEntry"},
	{"ProxyMapping", "mapping port:int accepted:int denied:int retried:int raced:int held:int "
			 "failed:int cut:int open:int avoided:int problem"},
	{"FailoverEntry", "entry usable:int active:bool"},
	{"Authority",
	 "id key by:*text kind vouches:bool revokes:bool retired:bool heir:*text members:int "
	 "names? zone? services? live_max?:*int until?:time vouching?"},
	{"Revocation", "id until_s:int"},
	{"Revoked", "id name:*text"},
	{"Registration", "name id change ignored? warning?"},
	{"Promoted", "id tag supersedes:bool"},
	{"Checked", "id service health"},
	{"Override",
	 "id registered:bool weight?:int share? tag:[]text untag:[]text meta:{}text unmeta:[]text "
	 "drained_until?:time reason?"},
	{"Maintenance", "id:*text name? on:bool reason prior_reason? checked_elsewhere?:[]text "
			"stopping?:[]text siblings?:int"},
	{"Target", "id changed:bool prior_reason? prior_left_ms?:int prior_override?:PriorOverride "
		   "stopping?:bool checked_elsewhere?:bool"},
	{"PriorOverride", "weight?:int share? tag:[]text untag:[]text meta:{}text unmeta:[]text"},
	{"JoinResult", "text addr:*text result message"},
	{"Chaos", "fault percent:int delay_ms:int for_ms:int"},
	{NULL, ""},
};

/* The fields that each call adds to an Answer. */
static const struct object results[] = {
	{"kith.version", "version:Version"},
	{"kith.status",
	 "state message cluster:Cluster members:MemberCounts services:*ServiceCounts "
	 "self:LocalNode expiry:*Expiry sync:Sync seeds:[]Seed daemon:Daemon "
	 "omitted_addrs:[]OmittedAddress problems:[]Problem unproven?:int unsynced?:bool"},
	{"kith.fleet", "state total:int healthy:int profiles_differ:bool groups:[]FleetGroup "
		       "message own_healthy:int causes:[]FleetCause survey_age_ms:int"},
	{"kith.counts", "counts:[]InstanceCounts total:int"},
	{"kith.ready", "ready:bool"},
	{"kith.members", "members:[]Member total:int next:*text recheck_ms?:int unproven?:int "
			 "unsynced?:bool"},
	{"kith.member", "member:MemberDetails namesakes?:[]Namesake"},
	{"kith.why",
	 "member:MemberDetails namesakes?:[]Namesake verdict message hint why:[]Evidence "
	 "revoked?:RevocationCause returned?:Return"},
	{"kith.ping", "ping:Ping"},
	{"kith.rtt", "rtt:Rtt"},
	{"kith.dns", "dns:Dns"},
	{"kith.changes", "changes:[]Change lost:bool unlisted?:bool"},
	{"kith.history", "history:[]HistoryEntry total:int begins?:time churn_begins?:time"},
	{"kith.services",
	 "services:[]Service total:int next:*text silent?:[]Service "
	 "steady_total?:int untested?:int closed?:int closed_kept?:int "
	 "quarantined?:[]Service withheld?:{}text recheck_ms?:int unproven?:int unsynced?:bool"},
	{"kith.watch_services",
	 "snapshot:bool more:bool removed:[]text services:{}Service silent:{}Service "
	 "rtts_us?:{}*int"},
	{"kith.watch_members", "snapshot:bool more:bool removed:[]text members:{}Member"},
	{"kith.pick", "picked:[]Service"},
	{"kith.failovers", "failovers:[]Failover"},
	{"kith.failover", "failover:Failover services:[]Service fallbacks?:[][]Service"},
	{"kith.proxy", "mappings:[]ProxyMapping"},
	{"kith.checks", "checks:[]CheckResult states:{}text warming:{}int"},
	{"kith.authorities",
	 "authorities:[]Authority revocations:[]Revocation cluster_keys:[]text"},
	{"kith.stats", "stats:{}{}int"},
	{"kith.register", "registered:Registration kept:*bool backlog?:int"},
	{"kith.session", "session registered?:Registration kept?:bool backlog?:int"},
	{"kith.import", "imported?:[]Registration skipped? kept?:*bool backlog?:int"},
	{"kith.deregister", "deregistered:Registration kept:*bool backlog?:int"},
	{"kith.check", "checked:Checked kept:*bool backlog?:int"},
	{"kith.report", "reported:Service"},
	{"kith.maintenance", "maintenance:Maintenance instances?:[]Target kept:*bool backlog?:int"},
	{"kith.override",
	 "overrides:[]Override instances?:[]Target siblings?:int warning? kept?:bool backlog?:int"},
	{"kith.promote", "promoted:Promoted kept?:bool backlog?:int"},
	{"kith.join", "contacted:int seeds:[]JoinResult"},
	{"kith.leave", "left:bool confirmed?:bool"},
	{"kith.release", "released:MemberState"},
	{"kith.forget", "forgotten:MemberState kept?:bool"},
	{"kith.renew", "renewed:bool"},
	{"kith.revoke", "revoked:Revoked kept?:bool"},
	{"kith.vouch", "vouched:bool kept?:bool"},
	{"kith.tags", "tags:{}text kept?:bool"},
	{"kith.chaos", "chaos:Chaos"},
	{"kith.reload", "message warnings?"},
	{"kith.stop", "stopping:bool"},
	{NULL, ""},
};

static const char *fields_of(const struct object *o, const char *name)
{
	while (o->name != NULL && strcmp(o->name, name) != 0)
		o++;
	return o->fields;
}

static const char *next_field(const char *field)
{
	field += strcspn(field, " ");
	return field + strspn(field, " ");
}

/* Writes into an open map. OpenAPI forbids an empty list of required fields. */
static void write_fields(struct kith_writer *w, const struct object *table, const char *owner)
{
	const char *fields = fields_of(table, owner);
	unsigned required = 0;

	kith_write_key_text(w, "type", "object");
	kith_write_key_map(w, "properties");
	for (const char *p = fields; *p != '\0'; p = next_field(p)) {
		const size_t len = strcspn(p, "?: ");
		char type[32] = "text";

		(void)sscanf(p, "%*[^: ]:%31s", type);
		kith_write_keyn(w, p, len);
		kith_schema_write(w, type, kith_field_meaning(owner, p, len));
	}
	kith_write_end(w);
	for (const char *p = fields; *p != '\0'; p = next_field(p)) {
		const size_t len = strcspn(p, "?: ");

		if (p[len] == '?')
			continue;
		if (required++ == 0)
			kith_write_key_array(w, "required");
		kith_write_textn(w, p, len);
	}
	if (required > 0)
		kith_write_end(w);
}

void kith_schema_describe(struct kith_writer *w, const char *description)
{
	if (description != NULL)
		kith_write_key_text(w, "description", description);
}

void kith_schema_write(struct kith_writer *w, const char *type, const char *description)
{
	const bool is_nullable = *type == '*';
	char ref[64];

	type += is_nullable;
	kith_write_map(w);
	kith_schema_describe(w, description);
	if (is_nullable)
		kith_write_key_bool(w, "nullable", true);
	if (*type == '[' || *type == '{') {
		kith_write_key_text(w, "type", *type == '[' ? "array" : "object");
		kith_write_key(w, *type == '[' ? "items" : "additionalProperties");
		kith_schema_write(w, type + 2, NULL);
	} else if (strcmp(type, "text") == 0) {
		kith_write_key_text(w, "type", "string");
	} else if (strcmp(type, "time") == 0) {
		kith_write_key_text(w, "type", "string");
		kith_write_key_text(w, "format", "date-time");
	} else if (strcmp(type, "int") == 0) {
		kith_write_key_text(w, "type", "integer");
		kith_write_key_text(w, "format", "int64");
	} else if (strcmp(type, "bool") == 0) {
		kith_write_key_text(w, "type", "boolean");
	} else if (is_nullable) { /* in OpenAPI 3.0, a reference cannot be nullable */
		write_fields(w, objects, type);
	} else {
		(void)snprintf(ref, sizeof(ref), "#/components/schemas/%s", type);
		kith_write_key_text(w, "$ref", ref);
	}
	kith_write_end(w);
}

void kith_schema_write_result(struct kith_writer *w, const char *call)
{
	kith_write_map(w);
	kith_write_key_array(w, "allOf");
	kith_schema_write(w, "Answer", NULL);
	kith_write_map(w);
	write_fields(w, results, call);
	for (int i = 0; i < 3; i++)
		kith_write_end(w);
}

void kith_schema_write_objects(struct kith_writer *w)
{
	kith_write_map(w);
	for (const struct object *o = objects; o->name != NULL; o++) {
		kith_write_key_map(w, o->name);
		kith_schema_describe(w, kith_field_meaning(o->name, "", 0));
		write_fields(w, objects, o->name);
		kith_write_end(w);
	}
	kith_write_end(w);
}
