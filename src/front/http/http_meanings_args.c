/* SPDX-License-Identifier: ISC */
/* The descriptions of the calls' arguments. */
#include "front/http/http_meanings_in.h"

#include <stddef.h>

/* clang-format off */
const struct kith_meaning kith_argument_meanings[] = {
	{"", "index",
	 "The index of your last response. With wait_ms, kithd answers once the data may have "
	 "changed, so a new index can come with the same list. kithd answers an index above its "
	 "highest at once; continue with the index of that response."},
	{"kith.join", "wait_ms", "How long to wait for the seeds: up to 60000, and 10000 by default."},
	{"", "wait_ms", "How long to wait for a change, up to 600000. kithd may add a sixteenth."},
	{"", "heartbeat_ms", "The longest pause between two events: 100 to 600000, and 15000 by default."},
	{"", "filter", "An expression of kith-filter(7)."},
	{"kith.failover", "all", "Also list the instances of the other entries."},
	{"", "all", "Include members that left, or unusable instances."},
	{"", "after", "The field next of the previous page."},
	{"", "limit", "The most rows in the response; 1000 by default."},
	{"kith.services kith.counts kith.history kith.watch_services", "name",
	 "A name, or a pattern such as web*."},
	{"", "lower_case", "Compare the pattern with each service's name in lower case."},
	{"", "near", "List the nearest instances first, on a single page."},
	{"", "checkers", "List only external services, once for each host that checks them."},
	{"kith.rtt", "from", "The member at the other end; by default this host."},
	{"kith.changes", "from", "List the changes after this index; by default the present one."},
	{"", "kinds", "The changes to list: member, service or, by default, both."},
	{"kith.dns", "type", "The record type. The default is ANY, which gives no SRV records."},
	{"", "since_ms", "The age of the oldest entry to list."},
	{"", "until_ms", "The age of the newest entry to list."},
	{"kith.pick", "key",
	 "Any text, such as a user's name. Hosts with the same view map it to the same instances."},
	{"kith.pick", "count", "The number of instances to pick, from 1 (the default) to 16."},
	{"kith.checks", "id", "List only this service or check."},
	{"kith.authorities", "by", "The id of an authority whose revocations to list."},
	{"", "prefix", "List only the counters whose GROUP.NAME starts with this text."},
	{"", "ports", "Further ports, by name."},
	{"", "weight", "The instance's share of the load; 1 by default."},
	{"", "share",
	 "A percentage such as 5%, which replaces the weight. Instances with the same share get it "
	 "together."},
	{"", "sole_tag", "The tag of a role check that only one instance of the service may have."},
	{"", "warm_up_ms",
	 "The time in which the instance's share rises to its weight after a start, a recovery or an "
	 "undrain; up to a day."},
	{"", "warning_weight", "The weight while the health is warning; by default the same."},
	{"", "external",
	 "The service runs no kithd, so the hosts that register it vote on its health. It needs addrs "
	 "and a check."},
	{"", "fail_open", "Keep the instance in the answers while all instances are critical."},
	{"", "deregister_after_ms",
	 "Remove the service once it has been critical for so long, at least a minute."},
	{"", "health", "One of passing, warning and critical."},
	{"", "note", "The reason for the health."},
	{"", "session",
	 "The response is a stream of events, and the service lasts as long as that stream's connection."
	 " An event comes at the start, after each change and after heartbeat_ms; the client need"
	 " not read it. After its own restart or crash, kithd keeps the service for 30 seconds. On a"
	 " unix socket, kithd also notices if the program ends meanwhile. If the host of a TCP"
	 " client vanishes, its session ends after about a minute."},
	{"", "lasting", "Only for sessions on the control socket; omit it."},
	{"", "inherited", "Only for sessions on the control socket; omit it."},
	{"", "exit_status", "Only for sessions on the control socket; omit it."},
	{"", "files", "Maps the name of each of Consul's definition files to its text."},
	{"", "instance", "An address with an optional port, a host, or an instance id."},
	{"", "outcome", "The outcome of the call, ok or fail; reset closes the circuit breaker."},
	{"kith.maintenance", "id", "The service; by default the whole host."},
	{"kith.maintenance kith.override", "name",
	 "Change each local instance of this service. Together with id, it counts only if no such id exists."},
	{"kith.maintenance kith.override", "filter", "With name: change only the instances that match."},
	{"", "ids", "With name: change only the instances with these ids."},
	{"kith.maintenance", "on", "True drains, and false ends the drain."},
	{"kith.maintenance", "duration_ms",
	 "The drain lasts this long, also if its program restarts. Applications may not set it."},
	{"kith.override", "id", "The service; without any argument, the call only lists."},
	{"kith.override", "weight", "The weight to publish."},
	{"kith.promote", "id", "The id of a local service."},
	{"kith.override", "tag", "The tags to add."},
	{"kith.override", "untag", "The tags to remove."},
	{"kith.override", "meta", "The metadata to set."},
	{"kith.override", "unmeta", "The keys of the metadata to remove."},
	{"kith.override", "reset", "True discards the earlier override first."},
	{"kith.maintenance", "reason", "The reason for the drain, which all members see."},
	{"", "everywhere", "Make all other hosts forget the member too."},
	{"", "certificate", "A certificate that an authority has signed, in hexadecimal."},
	{"", "revocation", "A revocation that an authority has signed, in hexadecimal."},
	{"", "vouching", "A delegation that an authority has signed, in hexadecimal."},
	{"", "set", "The tags to add or replace, after unset."},
	{"", "unset", "The keys of the tags to remove."},
	{"", "persist", "Store the change, so that it survives restarts and overrides the configuration."},
	{"", "fault", "What to do to this host's gossip."
	 ITEM("loss", "drop a share of it")
	 ITEM("delay", "delay it by delay_ms")
	 ITEM("cut", "drop all of it")
	 ITEM("off", "end the fault")},
	{"", "percent", "The share that loss drops; 20 by default."},
	{"", "for_ms", "End the fault after this time: up to an hour, and a minute by default."},
	{NULL, NULL, NULL},
};
/* clang-format on */
