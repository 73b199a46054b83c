/* SPDX-License-Identifier: ISC */
#include "sim/scenario/reference.h"

#include "sim/scenario/verbs.h"
#include "sim/world/insider.h"

#include <string.h>

enum { DETAILS_COLUMNS = 72 };

static const struct {
	const char *name, *text;
} details[] = {
	{"hosts", "The range is 1 to 10000, and the default is 3."},
	{"seed", "The default is 1."},
	{"profile", "The default is lan."},
	{"mesh", "The default is full."},
	{"limits", "reap is the time until a failed member is forgotten, disk the time to store "
		   "an epoch (2ms), and late the longest delay of a timer (1ms)."},
	{"zone", "It must precede the first start. The other hosts are in the zone default."},
	{"weather", "An omitted setting keeps its value. delay is one way, and jitter adds up to "
		    "that time. reorder delays a packet by up to 20ms, and corrupt flips up to "
		    "three bits. A packet above mtu is dropped. bandwidth is per second from each "
		    "host, with a queue of 500ms. icmp chooses whether a closed port returns an "
		    "error. Delay, bandwidth and loss also slow TCP."},
	{"zone-weather", "It applies in both directions."},
	{"path-weather", "It applies from the first host to the second."},
	{"link", "The link carries UDP and TCP to all other hosts. rate is per second in each "
		 "direction, with headers; the default 0 is no limit. A packet that would wait "
		 "longer than queue (500ms) is dropped. If the first host is behind a link "
		 "already, that link changes. A scenario can have 15 links."},
	{"boot", "The hosts join through n00 at once. 20s then pass, so that timeouts adapt."},
	{"crash", "The host refuses connections afterwards."},
	{"power-off", "The host answers nothing afterwards."},
	{"restart", "Without the snapshot of keep, the process knows no members and needs a join."},
	{"leave", "The process keeps running."},
	{"authority", "The delegate may admit the names that match. Its default parent is root."},
	{"admit", "The other hosts are admitted by root, the cluster's own authority."},
	{"share", "The delegates are called a00, a01 and so on, and may admit no other hosts."},
	{"vouch", "It publishes the delegation to NAME, or with by a further one. The hosts "
		  "that a delegate has admitted start with its delegation."},
	{"revoke", "The default is by root. The revoked process exits when it learns of it."},
	{"retire", "Only the delegation to the heir stays valid."},
	{"convert", "It signs the hubs, and gives the list to HOST."},
	{"tag", "The tag replaces the host's other tags."},
	{"offer", "NUMBER is the port, and NAME is also the id. The service returns after each "
		  "restart. saying sets its size in bytes; a large service is sent in fragments."},
	{"event", "Each host sends count (1) events with payloads of that many bytes (0)."},
	{"disk", "A hanging disk stores no epoch."},
	{"clock", "'ahead 0s' resets the clock, and 'trust no' marks it as unsynchronised."},
	{"pause", "It acts like SIGSTOP. Add cut-off to stop the whole machine."},
	{"resume", "The process then reads its queued packets."},
	{"proxy", "The proxy closes each connection, or holds it open."},
	{"cpu", "The hosts share this processor time; 1000 is one core."},
	{"move", "A running process advertises its new address at once."},
	{"clog", "No packet is lost."},
	{"nat", "The NAT of each site changes the source port, lets only answers in, and "
		"forgets a flow that has sent nothing for TIME. Repeat the statement to reboot "
		"the NAT. With 'ports keep' it is a stateful firewall."},
	{"forward", "It applies to UDP and TCP. The NAT still changes the hosts' source ports."},
	{"metered", "It also applies to hosts that start later."},
	{"firewall", "The default is drops. A rejection is a TCP reset or an ICMP error."},
	{"star", "By default a site has one host. A host of a site reaches only that site and "
		 "the hosts without a site."},
	{"stall", "It stalls TCP data and connects, and lets UDP pass."},
	{"partition", "It separates each set from all other hosts."},
	{"heal", "It ends partition, the cuts, stall, deafen, mute and cut-off. Sites stay."},
	{"insider", "It adds one of the ways below. The way all adds each but highest, and honest "
		    "ends all. The invariants ignore the insiders' views, and views of insiders."},
	{"joined",
	 "Each host has synchronised with three members, or with all if there are fewer."},
	{"converted", "One of the signed hubs must have answered each host."},
	{"wait", "STATUS is alive, restarting, suspect, failed, left or unknown (not listed). "
		 "No observer may see it sooner than after. With 'of mark', both times count "
		 "from the last mark."},
	{"never", "By default every host observes. Like steady, it may precede the start of its "
		  "observers, and fails if none has run by the next allow or the end."},
	{"offered", "NUMBER is the port. Every host relies on all members that have services."},
	{"changes", "It counts from the last mark, for each host's service at each observer."},
	{"traffic", "It bounds the payload that each host sends a second, on average. With across, "
		    "it bounds all bytes offered to that host's link, both ways and with headers."},
	{"delivered",
	 "Each observer stores exactly count (1) unexpired events of each host. The gaps "
	 "that it reports before those events add up to lost (0)."},
	{"stat", "It sums a counter, such as rounds_failed or drops.replay, over the observers."},
};

static void print_wrapped(FILE *out, const char *text)
{
	while (strlen(text) > DETAILS_COLUMNS) {
		int length = DETAILS_COLUMNS;

		while (text[length] != ' ')
			length--;
		fprintf(out, "      %.*s\n", length, text);
		text += length + 1;
	}
	fprintf(out, "      %s\n", text);
}

void scenario_print_reference(FILE *out)
{
	for (const struct scenario_verb *verb = scenario_verbs; verb->name != NULL; verb++) {
		fprintf(out, "%s%s%s\n", verb->name, *verb->usage != '\0' ? " " : "", verb->usage);
		for (size_t i = 0; i < sizeof(details) / sizeof(details[0]); i++)
			if (strcmp(details[i].name, verb->name) == 0)
				print_wrapped(out, details[i].text);
	}
	fprintf(out, "\nThe ways of an insider:\n");
#define X(upper, lower, help) fprintf(out, "  %-11s %s\n", #lower, help);
	INSIDER_WAYS(X)
#undef X
}
