/* SPDX-License-Identifier: ISC */
#include "cli/verbs.h"

#include "cli/cmd_admit.h"
#include "cli/cmd_authority.h"
#include "cli/cmd_check.h"
#include "cli/cmd_config.h"
#include "cli/cmd_daemon.h"
#include "cli/cmd_demo.h"
#include "cli/cmd_dns.h"
#include "cli/cmd_help.h"
#include "cli/cmd_init.h"
#include "cli/cmd_issued.h"
#include "cli/cmd_join.h"
#include "cli/cmd_key.h"
#include "cli/cmd_members.h"
#include "cli/cmd_pick.h"
#include "cli/cmd_ping.h"
#include "cli/cmd_register.h"
#include "cli/cmd_renew.h"
#include "cli/cmd_revoke.h"
#include "cli/cmd_rtt.h"
#include "cli/cmd_run.h"
#include "cli/cmd_services.h"
#include "cli/cmd_stats.h"
#include "cli/cmd_status.h"
#include "cli/cmd_tag.h"
#include "cli/cmd_ticket.h"
#include "cli/cmd_wait.h"
#include "cli/cmd_watch.h"
#include "cli/cmd_why.h"

#include <string.h>

const struct kith_verb kith_verbs[] = {
	{"look", "status", "", "cluster health on one screen (the default)",
	 "Prints the verdict: healthy, alone (no other member and no seed), starting,\n"
	 "joining, degraded, isolated (probably cut off) or leaving. Then shows member\n"
	 "counts, this host, the last synchronisation, and each problem with a command to\n"
	 "investigate it. Exits with 0 if healthy or alone, otherwise with 1.",
	 NULL, 0, 0, KITH_OPERANDS_NONE, NULL, kith_cmd_status},
	{"look", "members", "[FILTER...]", "list the members",
	 "Lists the members. A FILTER is a name with the wildcards * and ?, or a test:\n"
	 "  state=failed  zone=b,c  tag:role=db  'rtt < 5ms'  'version >= 1.2'\n"
	 "Combine tests with and, or, not and parentheses; see kith-filter(7). Filters on\n"
	 "the same field are alternatives; filters on different fields must all match:\n"
	 "web-* db-* zone=a. Members that left appear with --all or a filter on state. -v\n"
	 "adds all addresses, incarnations and ids. Exits with 1 if nothing matches.",
	 kith_members_flags, 0, -1, KITH_OPERANDS_FILTERS, NULL, kith_cmd_members},
	{"look", "services", "[FILTER...]", "list the services and their addresses",
	 "Lists the usable instances by name and host. --all adds those that are drained,\n"
	 "critical, or on a host that failed or left. A FILTER is a name or a test:\n"
	 "  web  tag=v2  zone=a  'meta.env == prod'\n"
	 "-v adds all addresses, ids, ports, metadata and the origin of local services.\n"
	 "Exits with 1 if nothing matches.",
	 kith_services_flags, 0, -1, KITH_OPERANDS_SERVICES, NULL, kith_cmd_services},
	{"look", "dns", "NAME [TYPE]", "show this host's DNS answer for a name",
	 "Looks up NAME; see kith-dns(7). The domain is optional: web.service. TYPE is A,\n"
	 "AAAA, SRV, TXT and so on (default: all). -v adds the additional records and\n"
	 "shows why each instance is included or omitted. Exits with 1 if there is no\n"
	 "record.",
	 NULL, 1, 2, KITH_OPERANDS_NONE, NULL, kith_cmd_dns},
	{"look", "pick", "KEY", "map a key to an instance of a service",
	 "Maps KEY to a usable instance of the service --of, by weight, and prints its\n"
	 "address. Hosts that see the same instances pick the same one. If an instance\n"
	 "disappears, only its keys move. This is not a lock: two hosts can briefly see\n"
	 "different instances. -v adds the host and id. Exits with 1 if none is usable.",
	 kith_pick_flags, 1, 1, KITH_OPERANDS_NONE, NULL, kith_cmd_pick},
	{"look", "why", "NODE", "explain why a member is failed or suspect",
	 "Shows the failed probes and suspicions with their times, the verdict and the\n"
	 "next step. NODE is a name, an id, or the first four or more digits of an id.",
	 NULL, 1, 1, KITH_OPERANDS_MEMBERS, NULL, kith_cmd_why},
	{"look", "watch", "[members|services|log] [FILTER...]", "print changes as they happen",
	 "Prints one line for each change of a member or service, until Ctrl-C. A\n"
	 "member's line has the UTC time, the reporting member and the evidence. A\n"
	 "subcommand or FILTER selects changes: members 'web-*', state=failed.\n"
	 "--json prints one document per line; pass its index to --from to resume later.\n"
	 "kithd stores the last 512 changes.\n"
	 "log follows kithd's log, starting with recent lines; -v adds debug lines.",
	 kith_watch_flags, 0, -1, KITH_OPERANDS_WORDS, "members services log", kith_cmd_watch},
	{"look", "wait", "CONDITION", "wait for members or services, in scripts",
	 "Waits, without polling, until CONDITION is true:\n"
	 "  'members>=3'               live members, including this host; also <= == > <\n"
	 "  'members>=3 where zone=b'  only those that match a filter\n"
	 "  'member db-1 alive'        the state of one member\n"
	 "  'service web>=2'           usable instances\n"
	 "Exits with 0 when it is true, and with 1 on timeout.",
	 kith_wait_flags, 1, -1, KITH_OPERANDS_WORDS, "member members>= service", kith_cmd_wait},
	{"look", "stats", "[PREFIX]", "print the daemon's counters",
	 "Prints all counters, or those whose group.name starts with PREFIX, such as\n"
	 "node, drops or rpc; see kith-metrics(7). --every repeats until Ctrl-C and shows\n"
	 "the changes; with --json it prints one document per line.",
	 kith_stats_flags, 0, 1, KITH_OPERANDS_NONE, NULL, kith_cmd_stats},
	{"test", "ping", "NODE", "test the network paths to a member",
	 "Probes a member on four paths at once:\n"
	 "  direct  by UDP to its addresses\n"
	 "  via     by UDP through another member, both ways\n"
	 "  tcp     by a TCP connection and handshake (two round trips)\n"
	 "  back    by UDP through another member, with a direct answer\n"
	 "A failed or left member is probed at its last known addresses. The result does\n"
	 "not change its state. Exits with 0 if every round got a direct UDP answer,\n"
	 "otherwise with 1. NODE is a name, an id, or the first four or more digits of an\n"
	 "id.",
	 kith_ping_flags, 1, 1, KITH_OPERANDS_MEMBERS, NULL, kith_cmd_ping},
	{"test", "rtt", "NODE [NODE]", "estimate the round-trip time between members",
	 "Estimates the round-trip time from this host to a member, or between two\n"
	 "members, from their network coordinates. Sends no packets.\n"
	 "To measure it, use kith ping NODE.\n"
	 "NODE is a name, an id, or the first four or more digits of an id.",
	 NULL, 1, 2, KITH_OPERANDS_MEMBERS, NULL, kith_cmd_rtt},
	{"change", "init", "CLUSTER", "create a cluster with this host as first member",
	 "Writes CLUSTER.authority, the key that admits members, to the current\n"
	 "directory. Keep it off the cluster's hosts. Writes this host's identity and\n"
	 "keys to the state directory, and creates kith.conf if it is missing.\n"
	 "With --identity and no CLUSTER, only creates this host's identity and prints\n"
	 "its public key, for kith admit NAME --key KEY.",
	 kith_init_flags, 0, 1, KITH_OPERANDS_NONE, NULL, kith_cmd_init},
	{"change", "admit", "NAME", "let a host in: print its identity file",
	 "Signs a certificate for NAME with the authority file and prints the new host's\n"
	 "identity file. Keep it secret: write it to a file that only you can read.\n"
	 "Install it on the new host with kith join FILE.\n"
	 "With --key, the private key never leaves the new host. Needs no daemon.",
	 kith_admit_flags, 1, 1, KITH_OPERANDS_NONE, NULL, kith_cmd_admit},
	{"change", "ticket", "", "print one secret file that admits many hosts",
	 "Prints a ticket, for hosts that are created in bulk or from an image. Each host\n"
	 "that joins with it creates its own identity, and is a member within the\n"
	 "ticket's scope until the ticket expires. It is forgotten ten minutes after it\n"
	 "fails. Without --name, --zone and --service, the ticket is like a shared\n"
	 "password: anyone who has it can join as any host.",
	 kith_ticket_flags, 0, 0, KITH_OPERANDS_NONE, NULL, kith_cmd_ticket},
	{"change", "join", "FILE|-|ADDR...", "install an identity file, or contact seeds",
	 "With FILE (- for standard input), verifies an identity file or ticket and\n"
	 "installs it in the state directory. kithd must be stopped.\n"
	 "With ADDR, an address or host name with an optional :port, the running kithd\n"
	 "contacts that seed. Exits with 6 if no seed answers.\n"
	 "An argument is a FILE if it contains a slash, ends in .join or exists as a file.",
	 kith_join_flags, 1, -1, KITH_OPERANDS_FILES, NULL, kith_cmd_join},
	{"change", "leave", "", "leave the cluster gracefully and stop kithd",
	 "Leaves the cluster and stops kithd. Other members list this host as left, not\n"
	 "failed. To rejoin, start kithd again.",
	 NULL, 0, 0, KITH_OPERANDS_NONE, NULL, kith_cmd_leave},
	{"change", "forget", "NODE", "drop a failed or left member from this host's list",
	 "Removes the member from this host's list now, instead of after\n"
	 "timing.forget-after. Other hosts are not affected. A member that is still alive\n"
	 "rejoins automatically; to prevent that, revoke it.\n"
	 "NODE is a name, an id, or the first four or more digits of an id.",
	 NULL, 1, 1, KITH_OPERANDS_MEMBERS, NULL, kith_cmd_forget},
	{"change", "renew", "NODE...|--all", "issue and deliver new certificates",
	 "Signs new certificates with the authority file. Each member keeps its identity,\n"
	 "name, zone and rights; flags add rights. The local kithd delivers the\n"
	 "certificates, and no daemon restarts.\n"
	 "Renewing a ticket's host frees it from the ticket's expiry and revocation, with\n"
	 "a warning; --all skips such hosts.\n"
	 "For an unreachable member, copy a file instead:\n"
	 "  kith renew db-1 --file | ssh root@db-1 'systemctl stop kithd\n"
	 "    kith join - && systemctl start kithd'",
	 kith_renew_flags, 0, -1, KITH_OPERANDS_MEMBERS, NULL, kith_cmd_renew},
	{"change", "revoke", "NODE", "remove a host from the cluster permanently",
	 "Expels a member. Needs the authority file and a running kithd. Each host drops\n"
	 "the member when the revocation arrives, and the revoked daemon stops. This\n"
	 "cannot be undone: to bring the host back, admit it with a new identity.\n"
	 "NODE is a name, an id, or the first four or more digits of an id. A full id\n"
	 "need not belong to a listed member.",
	 kith_revoke_flags, 1, 1, KITH_OPERANDS_MEMBERS, NULL, kith_cmd_revoke},
	{"change", "release", "NODE", "end the quarantine of a flapping member",
	 "Ends a member's quarantine on this host; other hosts decide independently. A\n"
	 "member is quarantined if it fails and returns more than three times within\n"
	 "minutes. Its changes are then not reported until it is stable.",
	 NULL, 1, 1, KITH_OPERANDS_MEMBERS, NULL, kith_cmd_release},
	{"change", "tag", "set KEY=VALUE...|unset KEY...", "change this host's tags",
	 "Changes this host's tags; other members see them within a second. The change\n"
	 "lasts until kithd restarts or a reload changes node.tag; with --persist it\n"
	 "survives both. Prints the change and the command that undoes it.",
	 kith_tag_flags, 2, -1, KITH_OPERANDS_WORDS, "set unset", kith_cmd_tag},
	{"change", "register", "NAME[:PORT]", "register a service on this host",
	 "Registers a service, or updates it. All hosts see it within a second. It\n"
	 "survives restarts of kithd, until kith deregister ID.\n"
	 "You can also define a service in kith.conf, or tie it to a running program:\n"
	 "see kith help run.",
	 kith_register_flags, 1, 1, KITH_OPERANDS_NONE, NULL, kith_cmd_register},
	{"change", "deregister", "ID", "remove a service from this host",
	 "Removes a registered service. ID defaults to the service's name; to list the\n"
	 "ids, use kith services --all -v.\n"
	 "To remove a service defined in kith.conf, edit that file.",
	 NULL, 1, 1, KITH_OPERANDS_SERVICES, NULL, kith_cmd_deregister},
	{"change", "drain", "[ID]", "stop new traffic to one or all local services",
	 "Omits a service from answers. It stays listed, and open connections are not\n"
	 "affected. Without ID, drains the whole host, including services registered\n"
	 "later. The drain survives restarts of kithd, until kith undrain.",
	 kith_drain_flags, 0, 1, KITH_OPERANDS_SERVICES, NULL, kith_cmd_drain},
	{"change", "undrain", "[ID]", "put drained services back in use",
	 "Ends a drain. Without ID, restores all local services, including those that\n"
	 "were drained individually.",
	 NULL, 0, 1, KITH_OPERANDS_SERVICES, NULL, kith_cmd_undrain},
	{"change", "check", "[ID [pass|warn|fail]]", "show local health checks, or report a result",
	 "Lists this host's health checks with the first line of their last output;\n"
	 "--json has the full output. ID selects a service or a check. With pass, warn or\n"
	 "fail, reports the result of a ttl check: call it from a timer or from the\n"
	 "service itself.",
	 kith_check_flags, 0, 2, KITH_OPERANDS_SERVICES, NULL, kith_cmd_check},
	{"change", "run", "COMMAND...", "register a service while a program runs",
	 "Starts COMMAND and registers the service: at once, or with --ready-tcp when its\n"
	 "port accepts a connection. SIGTERM and SIGINT drain the service and are then\n"
	 "passed to COMMAND. The service is deregistered when either process exits, for\n"
	 "any reason. Exits with the status of COMMAND. Put kith's flags before it:\n"
	 "  kith run --service web:8080 --ready-tcp ./web -x",
	 kith_run_flags, 1, -1, KITH_OPERANDS_COMMAND, NULL, kith_cmd_run},
	{"manage", "authority", "vouch NAME|retire [ID]|list",
	 "delegate, retire or list admission authorities",
	 "vouch delegates: it creates NAME.authority, which lets another administrator\n"
	 "admit, renew and revoke hosts within the scope that the flags set. If the file\n"
	 "exists, vouch changes its scope.\n"
	 "retire ends an authority permanently (default: the signing one); --heir names\n"
	 "its successor.\n"
	 "list shows the authorities and tickets that kithd knows.\n"
	 "To replace an authority:\n"
	 "  1. vouch new --vouches\n"
	 "  2. for each host: kith renew NAME --authority new.authority\n"
	 "  3. retire --heir new.authority",
	 kith_authority_flags, 1, 2, KITH_OPERANDS_WORDS, "vouch retire list", kith_cmd_authority},
	{"manage", "config", "check|show [KEY]", "validate or print the effective configuration",
	 "check runs kithd --check, which reports every error that would stop kithd from\n"
	 "starting. Exits with 78 if there is one.\n"
	 "show runs kithd --print-config, which prints every setting with its value and\n"
	 "origin. KEY selects a section or one section.key.",
	 kith_config_flags, 1, 2, KITH_OPERANDS_WORDS, "check show", kith_cmd_config},
	{"manage", "reload", "", "reload kithd's configuration",
	 "Reloads the configuration. If it has an error, nothing changes. Lists the\n"
	 "settings that need a restart.",
	 NULL, 0, 0, KITH_OPERANDS_NONE, NULL, kith_cmd_reload},
	{"manage", "key", "new|list|add FILE|drop KEY|passphrase FILE",
	 "manage cluster keys and the authority's passphrase",
	 "kithd drops packets that no cluster key authenticates. To rotate the key,\n"
	 "create one with kith key new >FILE. Then finish each step on every host before\n"
	 "you start the next:\n"
	 "  kith key add FILE          accept the new key\n"
	 "  kith key add --first FILE  send with it\n"
	 "  kith key drop OLD          stop accepting the old key; list shows its name\n"
	 "Each step takes effect at once. kithd never transmits a key: copy FILE with ssh\n"
	 "(- is standard input).\n"
	 "passphrase changes the passphrase of an authority file. See kith-key(1).",
	 kith_key_flags, 1, 2, KITH_OPERANDS_WORDS, "new list add drop passphrase", kith_cmd_key},
	{"manage", "issued", "", "verify and list an authority's signing log",
	 "Lists the admissions, renewals and revocations in NAME.issued, next to\n"
	 "NAME.authority. Exits with 78 if an entry was changed, removed or inserted.\n"
	 "Needs no passphrase and no daemon.",
	 kith_issued_flags, 0, 0, KITH_OPERANDS_NONE, NULL, kith_cmd_issued},
	{"manage", "demo", "", "run three local daemons and watch one fail",
	 "Starts three daemons on 127.0.0.1 in a temporary directory and kills one. Needs\n"
	 "no root and no configuration. On a terminal, the other two run until Ctrl-C. If\n"
	 "a step times out, exits with 1 and keeps the daemons' logs.",
	 kith_demo_flags, 0, 0, KITH_OPERANDS_NONE, NULL, kith_cmd_demo},
	{"manage", "completion", "bash", "print the shell completion script",
	 "Prints the completion script. To install it:\n"
	 "  kith completion bash >/etc/bash_completion.d/kith",
	 NULL, 1, 1, KITH_OPERANDS_WORDS, "bash", kith_cmd_completion},
	{"manage", "help", "[VERB]", "list the verbs, or describe one",
	 "Shows the main verbs, or the help of VERB, like --help. --json prints all verbs\n"
	 "and flags as one document.",
	 kith_help_flags, 0, 1, KITH_OPERANDS_VERBS, NULL, kith_cmd_help},
	{"manage", "version", "", "print the version",
	 "Prints the version, like --version. For the daemon's, use kithd --version.",
	 NULL, 0, 0, KITH_OPERANDS_NONE, NULL, kith_cmd_version},
	{NULL, NULL, NULL, NULL, NULL, NULL, 0, 0, KITH_OPERANDS_NONE, NULL, NULL},
};

const struct kith_verb *kith_verb_find(const char *name)
{
	for (const struct kith_verb *v = kith_verbs; v->name != NULL; v++)
		if (strcmp(v->name, name) == 0)
			return v;
	return NULL;
}

/* What those who come from Serf or Consul type. */
static const struct kith_verb *from_elsewhere(const char *name)
{
	static const char *const table[][2] = {
		{"catalog", "services"}, {"force-leave", "forget"}, {"info", "status"},
		{"keygen", "key"},       {"keyring", "key"},        {"maint", "drain"},
		{"monitor", "watch"},    {"reachability", "ping"},
	};

	for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++)
		if (strcmp(table[i][0], name) == 0)
			return kith_verb_find(table[i][1]);
	return NULL;
}

const struct kith_verb *kith_verb_guess(const char *name)
{
	const struct kith_verb *best = from_elsewhere(name);
	unsigned best_distance = best != NULL ? 0 : 3;

	for (const struct kith_verb *v = kith_verbs; v->name != NULL; v++) {
		unsigned distance = kith_word_distance(name, v->name);

		/* Two letters wrong in a word of three is another word. */
		if (distance < best_distance && distance < strlen(v->name) / 2) {
			best = v;
			best_distance = distance;
		}
	}
	return best;
}
