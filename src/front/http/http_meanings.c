/* SPDX-License-Identifier: ISC */
#include "front/http/http_meanings.h"

#include "base/refusals.h"
#include "codec/calls.h"
#include "front/dns/dns_tell.h"
#include "front/http/http_meanings_in.h"

#include <kith/kith.h>
#include <string.h>

#define CAUSE(upper, word, former) ITEM(word, CAUSE_##upper)
#define CAUSE_STOPPING "kithd is about to exit, often for a restart"
#define CAUSE_NOT_READY "this host does not know the cluster yet"
#define CAUSE_RATE_LIMIT "applications have made too many changes"
#define CAUSE_CONNECTIONS "kithd has too many watching clients"
#define CAUSE_QUEUED "this program's registration waits for the id"
#define CAUSE_TAKEN "another running program has the id"

/* clang-format off */
static const struct kith_meaning fields[] = {
	/* Any response */
	{"", "v", "The version of the format, 1. Later releases may add fields, but remove none."},
	{"Answer Refusal", "index",
	 "The index of this host's last change; pass it to wait for the next change."},
	{"Answer", "age_ms", "The time since another member last answered this host."},
	{"", "isolated", "This host may be cut off: over a third of the members have failed, or see lacks_hub."},
	{"", "lacks_hub",
	 "This host of a partial mesh reaches no hub, so its view of other sites may be out of date."},
	{"", "ready", "Whether this host knows the cluster well enough to answer lookups."},
	{"", "unchanged", "The write found everything as it asked, and changed nothing."},
	{"", "replayed", "This is the stored result of an earlier request with the same idempotency key."},
	{"", "abridged", "The stored result lacks its details, because it had over 60,000 bytes."},
	{"", "kept",
	 "Whether the change is on disk. If false, it is in effect, but a restart would undo it. If "
	 "null, the request waited for no write. kithd keeps trying to store a change: repeat the "
	 "request without its idempotency key to see whether it has. A repeated removal gets 404, "
	 "with this field false until then."},
	{"", "backlog",
	 "The number of this host's changes that wait for the rate limit, if this change waits."},
	{"", "hint", "A command or setting that helps, for people; it may be empty."},
	{"", "total", "The number of all matches, including any that this response omits. "
		      "A later page repeats the total of the first."},
	{"", "next", "The value of the parameter after for the next page; null on the last page."},
	{"", "since", "The start of the present state."},
	{"Error", "code", "The kind of error; see Errors in kith-api(7)."
	 KITH_CALL_ERRORS(WORD)},
	{"Error", "exit", "The exit status of kith(1) for this error."},
	{"Error", "temporary",
	 "Why the same request may succeed later. Retry after an unknown cause too."
	 KITH_TEMPORARY_CAUSES(CAUSE)},

	/* Members */
	{"Member MemberDetails MemberState Namesake LocalNode Ping Service", "state",
	 "The member's state, as this host sees it."
	 ITEM("alive", "it answers, or no host has reported otherwise")
	 ITEM("restarting", "it announced a restart of its kithd")
	 ITEM("suspect", "evidence counts against it, but it can still refute that")
	 ITEM("failed", "this host has declared it failed")
	 ITEM("left", "it left the cluster on purpose")},
	{"Member MemberDetails Service", "self", "The member is the host that answers."},
	{"", "absence", "Why a failed member is absent."
	 ITEM("failed", "it announced nothing")
	 ITEM("overdue", "it stopped and is not back in time, or its timed drain is over")
	 ITEM("offline", "it stopped after a drain, shut down in the last 15 minutes, or is asleep")
	 ITEM("replaced", "a newer member holds its name")
	 ITEM("departed", "a host of a ticket or a pool shut down")},
	{"", "absence_mode", "The member's node.absence, unless that is auto."
	 ITEM("failure", "it stays listed after a failure, even if it joined by ticket")
	 ITEM("sleep", "its absence is no fault")},
	{"", "reach", "How this host reaches a present member; only in a partial mesh."
	 ITEM("direct", "at an advertised address")
	 ITEM("pending", "the first pings are under way")
	 ITEM("nat", "only at the source address of its datagrams")
	 ITEM("relayed", "only through a hub")
	 ITEM("none", "it needs a hub, and this host reaches none")},
	{"", "fallback", "What replaces UDP between this host and a present member; absent while UDP works."
	 ITEM("tcp", "their datagrams go over TCP")
	 ITEM("presumed", "this host lacks UDP, and presumes that the member's public address works")},
	{"Change Service FleetMember", "shown_state",
	 "The word of kith members for the host, if the host has failed and that is another word."},
	{"", "shown_state",
	 "The word that kith members shows, if it differs from the state: quarantined, asleep, an absence,"
	 " unknown while the reach is none, or drained."},
	{"Member MemberDetails", "drained", "An operator has drained the member's whole host."},
	{"Member MemberDetails", "drained_until",
	 "The end of the host's timed drain. A failed member keeps it afterwards, but is no longer drained."},
	{"Member MemberDetails", "drain_reason", "The reason for the host's drain."},
	{"Member MemberDetails", "restored",
	 "This host knows the member from before its own restart, and has had no packet from it since."
	 " It is absent while only a hub reaches the member."},
	{"", "rtt_us", "The round-trip time; for an instance or between two members, an estimate."},
	{"", "coordinate",
	 "The member's position in the network (Vivaldi). The round trip between two members is the "
	 "Euclidean distance of their at_us, plus both heights."},
	{"", "at_us", "A point in four dimensions."},
	{"", "height_us", "The delay of the member's own link, which every packet takes."},
	{"", "seen_age_ms", "The time since the member's last packet arrived."},
	{"", "quarantined_ms",
	 "The rest of the member's quarantine, if it stays stable; null without a quarantine."},
	{"", "epoch",
	 "A counter of the member that rises at each start. With seq, it is the version of the member's "
	 "record."},
	{"", "seq", "The number of the member's record within its epoch."},
	{"", "issuer", "The id of the authority or ticket that signed the certificate."},
	{"", "rights", "The rights in the member's certificate."
	 ITEM("event", "it may send events")
	 ITEM("query", "it may send queries")
	 ITEM("service", "it may register services")
	 ITEM("external", "it may register addresses of other machines")
	 ITEM("operator", "reserved, and permits nothing")},
	{"", "service_patterns",
	 "The service names that the certificate allows, as patterns with blanks between them."},
	{"", "certificate", "The signed certificate, in hexadecimal."},
	{"", "renewal_pending", "The member has not stored this certificate yet."},
	{"", "evidence",
	 "The pieces of evidence against the member: failed probe rounds, and reports of other members."},
	{"", "need", "The pieces of evidence that this host needs to declare the member failed."},
	{"", "back_s", "The length of the absence that a restarting member announced."},
	{"", "namesakes", "The other members with the same name."},
	{"", "holds_name", "The shared name means this member in DNS, in the APIs and in commands."},
	{"", "error_percent", "The estimated error of rtt_us."},
	{"Rtt", "", "The estimated round trip between the members in from and to."},
	{"kith.leave", "confirmed",
	 "False if this host lists other members, but none confirmed the leave."},

	/* Diagnosis */
	{"kith.why", "verdict", "The conclusion from the evidence about the member."
	 KITH_CALL_VERDICTS(HINTED)
	 ITEM("revoked", "it was expelled; the field revoked has the cause")},
	{"kith.why", "why", "The last 32 entries of evidence, oldest first."},
	{"Evidence", "kind", "What happened."
	 KITH_WHY_KINDS(NAMED)},
	{"Evidence", "by", "The other member, for the kinds suspicion and verdict."},
	{"Evidence", "refusal", "The member's host refused the probe, rather than staying silent."},
	{"Evidence", "path", "How the probe round failed."
	 ITEM("direct", "no direct answer")
	 ITEM("nack:N", "N relays got no answer")
	 ITEM("tcp_timeout", "no answer over TCP")
	 ITEM("tcp_refused", "the host is up, but kithd is not")
	 ITEM("tcp_accepted", "the host accepted a connection, but kithd did not answer")},
	{"Evidence Change", "from", "The member's former state, if the entry has one."},
	{"Evidence Change", "to", "The member's new state, if the entry has one."},
	{"RevocationCause", "cause", "Why the member was expelled."
	 ITEM("member", "it was revoked itself")
	 ITEM("ticket", "its ticket was revoked")
	 ITEM("authority", "its authority was retired")
	 ITEM("scope", "it is outside its authority's scope")},
	{"RevocationCause", "authority",
	 "The id of the revoker for the cause member, and otherwise of the issuer."},
	{"Ping", "", "The results of four probes."
	 ITEM("direct", "UDP to the member's addresses")
	 ITEM("via", "UDP through a relay, both ways")
	 ITEM("tcp", "an authenticated TCP connection")
	 ITEM("back", "UDP through the relay, with a direct answer")},
	{"PingPath", "result", "How the probe ended."
	 KITH_CALL_PINGS(MEANING)},
	{"PingPath", "by", "The relay."},

	/* Services */
	{"", "node", "The name of the member."},
	{"Service", "addrs", "The addresses or host names, the best first."},
	{"Service", "quarantined", "The instance's host keeps failing and returning."},
	{"Service", "origin", "How a local service was registered; null for another host's."
	 ITEM("configured", "in kith.conf")
	 ITEM("registered", "by a request, until it is deregistered")
	 ITEM("session", "by a program, for as long as it stays connected")},
	{"", "owner_uid", "The user who registered the service through an application socket."},
	{"", "ports", "Further ports, by name."},
	{"", "weight",
	 "The instance's share of the load. With 0, it gets none while others are available."},
	{"", "weight_percent",
	 "A warm-up or a share has set the weight, which is rounded up; this much of it counts."},
	{"", "full_weight", "The instance is warming up, and its weight rises to this."},
	{"", "share_percent",
	 "The usable instances with this value get that percentage of the calls together."},
	{"", "health", "The health that the instance's host reports."
	 ITEM("passing", "it works")
	 ITEM("warning", "it is impaired, but stays in the answers")
	 ITEM("critical", "it does not work")},
	{"Service", "note",
	 "The reason for the drain, or else for the health, such as the first line of a check's output."},
	{"Service Change", "maintenance", "The instance is drained."},
	{"Service Change", "usable", "Answers include the instance."},
	{"Service", "grade", "How answers treat the instance."
	 ITEM("preferred", "they include it")
	 ITEM("doubtful", "they omit it, unless that removes over half of the instances")
	 ITEM("out", "they omit it, unless it fails open or is stale")},
	{"Service Change", "reason",
	 "The first reason that applies to the instance, which decides its grade. In a change, drained"
	 " and critical come before unreachable."
	 ITEM("left", "its host left")
	 ITEM("failed", "its host failed")
	 ITEM("unconfirmed", "its host was reported failed, and this host has not reached it since")
	 ITEM("unreachable", "in a partial mesh, this host has no direct path to its host")
	 ITEM("drained", "it is in maintenance")
	 ITEM("critical", "its host reports that it does not work")
	 ITEM("closed", "tests of its port, or of most ports of its host, fail; answers prefer any other")
	 ITEM("silent", "the last probe of its host failed, or only other hosts reach it")
	 ITEM("ejected", "its circuit breaker is open on this host")
	 ITEM("quarantined", "its host keeps failing and returning")
	 ITEM("warning", "its health is warning")
	 ITEM("passing", "it works")},
	{"", "steady", "If false, the instance is in the answer, but picks give it no keys."},
	{"", "stale", "The instance is only the last knowledge of this host, which is cut off."},
	{"", "recheck_ms", "The filter reads a value that changes without an event. List again this often."},
	{"kith.services", "closed", "The number of matching instances that are omitted for a closed port."},
	{"", "closed_kept", "With limit=1, the number of closed instances that count only because of the filter."},
	{"", "untested", "With limit=1, the number of counted instances that their first tests may yet find closed."},
	{"", "unproven",
	 "So many of the counted members or usable instances are known only from before kithd's start,"
	 " and may be down. The verb wait does not count them, and a program that waits for them"
	 " should ask again soon."},
	{"", "unsynced", "kithd has just restarted, and has not yet learned what happened meanwhile."},
	{"", "steady_total", "The total that wait counts. It includes the instances of silent hosts, and no missing server."},
	{"", "silent",
	 "The instances that keep their keys in picks, although a failed probe has taken them out of the"
	 " answer. On a host with an instance of the service, that includes the closed ones."
	 " A watch adds the quarantined ones, and the unreachable ones without a port. A list has"
	 " this field only on its first page."},
	{"kith.services", "quarantined",
	 "On the first page, the instances that keep their keys in picks, although a quarantine has "
	 "taken them out of the answer. It also has the unreachable instances without a port."},
	{"", "withheld",
	 "With all, maps the id of each local service that kithd cannot publish to the reason, whatever "
	 "the filter."},
	{"External", "", "The vote on a service that runs no kithd; see kith-failover(7)."},
	{"External", "checkers", "The number of hosts that vote on the instance's health."},
	{"External", "healthy", "The number of checkers that do not find the instance critical."},
	{"Breaker", "", "The instance's circuit breaker on this host, unless it is closed."},
	{"Breaker", "state", "The state of the circuit breaker."
	 ITEM("open", "the instance is ejected")
	 ITEM("held", "it is open, but the instance stays because too few others remain")
	 ITEM("trial", "the instance is back, and the next failure ejects it again")},
	{"Breaker", "reason", "Why the breaker opened, for people."},
	{"Breaker", "left_ms",
	 "The time until an open or held breaker's trial begins, or until a trial ends without a report."},
	{"", "counts", "At most 1000 services, the worst first."},
	{"InstanceCounts FailoverEntry", "usable", "The number of instances that answers include."},
	{"InstanceCounts", "warning", "The number of usable instances whose health is warning, if any."},
	{"InstanceCounts", "retired",
	 "The number of instances whose host has left, has departed or is asleep, and, while any instance is"
	 " usable, of those whose host is offline or replaced."},
	{"InstanceCounts", "drained",
	 "The number of instances that are out because of a drain, and are neither retired nor elsewhere."},
	{"InstanceCounts", "stale", "The number of usable instances that are stale, if any."},
	{"InstanceCounts", "doubtful", "The number of usable instances whose grade is doubtful, if any."},
	{"InstanceCounts", "fails_open", "Answers include critical instances, because none passes."},
	{"InstanceCounts", "unreachable",
	 "The number of instances with the reason unreachable; only in a partial mesh."},
	{"InstanceCounts", "elsewhere",
	 "The number of instances that only lack a path from here, and on a branch of all that are at other"
	 " sites and not retired; only in a partial mesh."},
	{"", "picked", "The instances that the key maps to, first choice first."},
	{"Failover", "entry", "The entry in use, or null if no entry has an instance."},
	{"kith.failover", "fallbacks", "With all: the instances of each other entry, in the list's order."},
	{"kith.proxy", "mappings", "The mappings that a proxy has reported in the last 15 seconds."},
	{"ProxyMapping", "mapping", "Its text; see kith-proxy(8)."},
	{"ProxyMapping", "port", "The local port."},
#define X(upper, word, help) {"ProxyMapping", word, help},
	KITH_PROXY_RESULTS(X)
#undef X
	{"ProxyMapping", "open", "The present clients."},
	{"ProxyMapping", "avoided", "The addresses that only probes dial now."},
	{"ProxyMapping", "problem", "Why it does not listen or has no current answer, or an empty text."},
	{"FailoverEntry", "entry", "A value of failover.try in kith.conf."},
	{"FailoverEntry", "active", "This entry gives the list's answer."},
	{"kith.session", "session", "The state of this request's registration."
	 ITEM("active", "it has the id")
	 ITEM("queued", "another session has the id; the first in the queue gets it without a gap")
	 ITEM("removed", "it was deregistered or replaced, and the stream ends")},
	{"Registration Change", "change",
	 "What happened to the instance: added, changed, removed or none."},
	{"Registration", "warning",
	 "The address cannot be published, or the registration dropped a port, an address or a check."},
	{"", "ignored", "The names of the unsupported fields in Consul's definition."},
	{"", "skipped", "The files' top-level keys that define neither a service nor a check."},
	{"", "imported", "The outcome for each service; the host's own checks have an empty id."},
	{"", "overridden", "The operator overrides the weight, tags or meta of the instance."},
	{"Service", "weight_overridden", "That override includes the weight."},
	{"Service", "superseded", "The tag that the instance lacks, because another took that role."},
	{"Service", "drained_until", "The end of the instance's drain, if that is timed."},
	{"", "overrides", "The overrides and timed drains of this host; after a change, that id's."},
	{"kith.override", "warning", "Why a part of the override has no effect."},
	{"Override", "id", "The id of the service; empty for a timed drain of the whole host."},
	{"Override", "registered", "A service has this id now."},
	{"Override PriorOverride", "weight", "The weight that is published."},
	{"Override PriorOverride", "share", "The share that is published, such as 5%."},
	{"Override PriorOverride", "tag", "The tags that are added."},
	{"Override PriorOverride", "untag", "The tags that are removed."},
	{"Override PriorOverride", "meta", "The metadata that is set."},
	{"Override PriorOverride", "unmeta", "The keys of the metadata that is removed."},
	{"Override", "drained_until", "The end of a timed drain."},
	{"Override", "reason", "The reason for that drain."},
	{"Return", "cause", "What the member did during its last absence."
	 ITEM("ran", "its kithd ran throughout")
	 ITEM("restarted", "its kithd restarted, without a reboot")
	 ITEM("rebooted", "its host rebooted")
	 ITEM("started", "its kithd started again, and a reboot is possible")},
	{"Return", "message", "The same as a sentence."},
	{"Promoted", "id", "The id of the instance."},
	{"Promoted", "tag", "The tag of its role."},
	{"Promoted", "supersedes",
	 "Earlier holders lose the tag. They keep an undeclared role if they may be shards."},
	{"Maintenance", "id", "The service; null for the whole host, and for a name."},
	{"Maintenance", "name", "The name whose instances were selected."},
	{"", "siblings", "The number of local instances that have this id as their name, and are unaffected."},
	{"kith.maintenance kith.override", "instances", "The instances that a name has selected."},
	{"Target", "id", "The id of the instance."},
	{"Target", "changed", "The request has changed the instance."},
	{"Target", "prior_reason", "The instance was drained before the request, with this reason."},
	{"Target", "prior_left_ms", "That drain was timed, and had this long to last."},
	{"Target", "stopping", "The instance stays drained, because the verb run is stopping it."},
	{"Target", "checked_elsewhere", "The service is external, and other checkers vote on it."},
	{"Maintenance", "on", "The service or host is drained."},
	{"Maintenance", "reason", "The reason for the drain, which all members see."},
	{"Maintenance", "prior_reason", "The reason for an earlier drain, which outlasts duration_ms."},
	{"Maintenance", "checked_elsewhere",
	 "The ids of external services that other checkers keep in the answers."},
	{"kith.reload", "warnings", "The warnings about the configuration, one in each line."},
	{"Maintenance", "stopping",
	 "The ids that stay drained, because the verb run is stopping their programs."},

	/* Checks */
	{"Check CheckResult", "kind", "What makes the check pass."
	 ITEM("tcp", "the target accepts a connection")
	 ITEM("udp", "the target answers an empty datagram, or is silent until the timeout")
	 ITEM("http", "the URL returns 2xx")
	 ITEM("grpc", "the target reports SERVING")
	 ITEM("ttl", "the service reports in time")
	 ITEM("exec", "the command exits with 0; only kith.conf can define it")},
	{"", "target",
	 "HOST:PORT for tcp and udp, a URL for http, HOST:PORT[/SERVICE] for grpc, or the command."},
	{"", "interval_ms",
	 "The time between runs, or for ttl the deadline for the next report; 10000 by default."},
	{"", "passes", "The consecutive results that make the health better; 1 by default."},
	{"", "failures", "The consecutive results that make the health worse; 1 by default."},
	{"", "warn_after", "The consecutive failures that turn passing into warning."},
	{"", "initial", "The health before the first result: passing, warning or, by default, critical."},
	{"", "insecure", "The check accepts any TLS certificate."},
	{"", "headers", "Headers of the HTTP request, each as NAME: VALUE."},
	{"", "codes",
	 "The HTTP codes that pass, as in 200-299,401; 200-299 by default. With a code from 300 to 399, "
	 "the check follows no redirect."},
	{"", "contains", "A text of up to 255 bytes that the first MiB of the HTTP response's body must have."},
	{"", "no_redirects", "An HTTP redirect is a failure."},
	{"", "tls_name", "The server name to send and verify with TLS."},
	{"", "deregister_after_ms",
	 "kithd removes the service once this check has been critical for so long."},
	{"Check CheckResult", "tag",
	 "The service has this tag while the check passes, and its health is unaffected."},
	{"CheckResult", "answer",
	 "The last result of a role check."
	 ITEM("yes", "the server has the role")
	 ITEM("no", "the server has answered that it lacks the role")
	 ITEM("error", "the check has failed in another way, which ends no claim")
	 ITEM("superseded", "the server has the role, but another instance has taken it since")},
	{"Check CheckResult", "notes", "Free text for people."},
	{"CheckResult Checked", "service", "The id of the service; empty for a check of the whole host."},
	{"", "passed", "The consecutive passes so far of a critical check that only lacks results."},
	{"", "unconfirmed",
	 "kithd runs the check, and it has not passed since kithd's start, the check's last change or "
	 "its service's last undrain."},
	{"kith.checks", "warming", "The percentage of each local service that is warming up, by id."},
	{"kith.checks", "states", "The state of each local service, by id."
	 ITEM("serving", "it is published and not drained, and it passes or is meant for its own host")
	 ITEM("drained", "it is in maintenance")
	 ITEM("withheld", "kithd cannot publish it")
	 ITEM("critical", "it does not work")
	 ITEM("queued", "the rate limit delays its record")},

	/* Status */
	{"kith.status", "state", "The verdict of kith status."
	 KITH_CALL_STATES(MEANING)},
	{"MemberCounts", "asleep", "Those of the failed members that declared sleep; absent while there are none."},
	{"MemberCounts", "", "The number of members in each state, including this host."},
	{"ServiceCounts", "names", "The number of different service names."},
	{"", "unusable", "The number of instances that answers omit."},
	{"", "self_health",
	 "This host's measure of its own trouble, such as missed deadlines, from 0 (best) to 8."},
	{"LocalNode", "certificate_left_s", "The time until the certificate expires; negative afterwards."},
	{"", "expiry", "The earliest expiry that the cluster depends on."},
	{"Expiry", "kind", "What expires: a certificate, a ticket or a delegation."},
	{"Expiry", "left_s", "The time until not_after; negative afterwards."},
	{"Expiry", "overdue", "The number of live members whose renewal is overdue."},
	{"", "joined", "This host has synchronised with the cluster."},
	{"", "answered_age_ms", "The time since another member last answered."},
	{"", "may_be_cut_off", "This host is isolated, or would be if the vanished hosts of tickets counted."},
	{"", "synced_age_ms", "The time since a synchronisation last completed."},
	{"", "root", "A digest of all members and services, equal on hosts with the same view."},
	{"", "ready_message", "Why this host is not ready; empty if it is."},
	{"Seed JoinResult", "result", "How the last attempt to join through the seed ended."
	 KITH_CALL_SEEDS(HINTED)},
	{"Seed", "age_ms", "The time since the last attempt."},
	{"JoinResult", "text", "The seed as the request gave it."},
	{"", "contacted", "The number of seeds that answered."},
	{"", "omitted_addrs", "The addresses that answers omit, because their family does not work or because of answers.private-zones."},
	{"Problem FleetCause", "code", "The problem's code in kith-troubleshooting(7)."},
	{"Problem FleetCause", "note", "The problem leaves the host healthy."},
	{"kith.fleet", "state", "The verdict of kith status --all."
	 ITEM("healthy", "no member needs attention")
	 ITEM("degraded", "a member has a problem, has failed or is overdue")
	 ITEM("incomplete", "a member did not answer")},
	{"kith.fleet", "healthy", "The number of healthy members."},
	{"", "own_healthy", "The number of members that are healthy apart from the causes."},
	{"", "causes",
	 "The problems that all hosts see, such as a failed member. One such fault degrades every host."},
	{"", "groups", "Members with the same answer, version and issuer; the worst group is first."},
	{"", "profiles_differ", "The members do not all have the same timing.profile."},
	{"", "survey_age_ms",
	 "The age of this result, which kithd may repeat to a client without full control."},
	{"FleetGroup", "state", "The members' own verdict, as in /status, or why they gave none."
	 KITH_CALL_STATES(MEANING)
	 ITEM("silent", "no answer in time")
	 ITEM("unsupported", "an embedded member")
	 ITEM("restarting", "kithd announced a restart")
	 ITEM("failed", "it failed without notice")
	 ITEM("overdue", "kithd stopped, is not back, and has no current drain")
	 ITEM("offline", "it shut down, kithd stopped after a drain, or it is asleep")},
	{"", "build", "Tells two builds of one version apart."},
	{"", "profile", "The value of timing.profile."},
	{"FleetGroup", "problems", "The codes in kith-troubleshooting(7) that degrade these members."},
	{"FleetGroup", "notes", "The codes of problems that leave these members healthy."},
	{"", "pending_settings", "The changed settings that wait for a restart."},
	{"FleetGroup", "certificate_left_s", "The time until the group's first certificate expires."},
	{"", "own_state", "The state without the causes that all hosts see."},
	{"", "own_problems", "The problems without the causes that all hosts see."},
	{"", "own_notes", "The notes without the causes that all hosts see."},
	{"", "stats", "The counters of kith-metrics(7), by group and name."},
	{"Chaos", "", "The fault in effect, with the fields of the request."},
	{"Chaos", "fault", "One of loss, delay, cut and off."},
	{"Chaos", "percent", "The share of the gossip that loss drops."},
	{"Chaos", "for_ms", "The time after which the fault ends."},

	/* DNS */
	{"Dns DnsRecord", "type", "The record type, such as A or SRV."},
	{"Dns", "status", "The response code, such as NOERROR or NXDOMAIN."},
	{"Dns", "more", "The records of the additional section."},
	{"Dns", "peers", "The name is one of kith-peers(7), which include unusable instances."},
	{"DnsInstance", "why", "Why the answer includes or omits the instance."
	 KITH_DNS_WHYS(MEANING)},

	/* Changes, watches and the history */
	{"Change", "index", "The index of this change; pass it as from to continue after it."},
	{"Change", "kind", "What changed: a member or a service. Skip a kind that you do not know."},
	{"Change", "cause",
	 "The event that changed the member, such as joined, failed or reaped (forgotten); libkith(3) "
	 "lists the events."},
	{"Change", "by", "The member that reported the change; null for this host or the member itself."},
	{"Change", "breaker",
	 "The new state of the instance's circuit breaker: closed, open, held or trial."},
	{"", "lost", "kithd no longer stores some of the changes, so read the lists again."},
	{"", "unlisted",
	 "This host's own record, a quarantined member, or a local service that kithd cannot sign yet "
	 "has changed. That has no entry, so read the lists again."},
	{"", "snapshot",
	 "Empty the copy before you apply this batch. A slow client can get several."},
	{"", "removed", "The keys to delete from the copy, which may not have all of them."},
	{"kith.watch_services kith.watch_members", "more", "The copy is incomplete until the next batch."},
	{"", "rtts_us", "Maps the node_id of a host to the new rtt_us of its instances."},
	{"", "begins",
	 "The time of the oldest entry, if the history starts later than the requested period."},
	{"", "churn_begins",
	 "The time from which the history also has the entries of services, joins and leaves, if that is"
	 " later than requested."},
	{"HistoryEntry", "kind", "The subject of the entry."
	 ITEM("member", "a member changed its state")
	 ITEM("service", "an instance changed")
	 ITEM("role", "an instance took a role over, or lost it to a successor")
	 ITEM("failover", "a failover list switched to another entry")
	 ITEM("change", "a client of this host asked for a change")
	 ITEM("daemon", "an event of kithd itself, such as a start")},
	{"HistoryEntry", "event",
	 "What happened, such as failed or removed, or the name of a client's call."},
	{"HistoryEntry", "reason", "The cause or the details, for people."},
	{"HistoryEntry", "outcome",
	 "The result of a client's change: done, unchanged, refused or unknown."},
	{"HistoryEntry", "interface", "The interface that the client used, such as rpc."},
	{"HistoryEntry", "uid", "The user of a client on a unix socket."},
	{"HistoryEntry", "address", "The address of a client over TCP."},
	{"HistoryEntry", "sudo_user", "The client's SUDO_USER, which root can set freely."},

	/* Authorities */
	{"Authority", "kind", "The role of the key."
	 ITEM("configured", "a root that this host trusts")
	 ITEM("authority", "a delegate")
	 ITEM("renewer", "it extends certificates")
	 ITEM("pool", "it signs tickets and renews their hosts")
	 ITEM("ticket", "hosts join with it")},
	{"Authority", "key", "The public key."},
	{"Authority", "by", "The id of the parent authority; null for a configured one."},
	{"Authority", "vouches", "It may delegate to further keys."},
	{"Authority", "revokes", "It may revoke hosts."},
	{"Authority", "retired", "It was permanently invalidated."},
	{"Authority", "heir", "The id of the delegate that succeeds a retired authority."},
	{"Authority", "members", "The number of live members whose certificates it signed."},
	{"Authority", "names", "The patterns of the host names that it may admit."},
	{"Authority", "zone", "The zone to which it is limited, if any."},
	{"Authority", "services", "The patterns of the service names that it may allow."},
	{"Authority", "live_max", "The most live hosts that it admits; null without a limit."},
	{"Authority", "until", "The end of the delegation."},
	{"Authority", "vouching", "The signed delegation, in hexadecimal."},
	{"", "revocations", "The revocations of the authority that the parameter by names."},
	{"", "until_s", "The Unix time until which members store the revocation."},
	{"", "cluster_keys",
	 "The ids of the cluster keys that this host accepts, with its sending key first."},
	{NULL, NULL, NULL},
};
/* clang-format on */

static bool has_owner(const struct kith_meaning *m, const char *owner)
{
	for (const char *p = m->owners; *p != '\0'; p += strspn(p, " ")) {
		const size_t len = strcspn(p, " ");

		if (len == strlen(owner) && memcmp(p, owner, len) == 0)
			return true;
		p += len;
	}
	return m->owners[0] == '\0';
}

static const char *find(const struct kith_meaning *m, const char *owner, const char *name,
			size_t len)
{
	for (; m->name != NULL; m++)
		if (strncmp(m->name, name, len) == 0 && m->name[len] == '\0' && has_owner(m, owner))
			return m->text;
	return NULL;
}

const char *kith_field_meaning(const char *owner, const char *name, size_t len)
{
	return find(fields, owner, name, len);
}

const char *kith_argument_meaning(const char *call, const char *name)
{
	return find(kith_argument_meanings, call, name, strlen(name));
}
