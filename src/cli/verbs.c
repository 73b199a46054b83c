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
	{"look", "status", "", "the verdict on one screen; kith alone does the same",
	 "Its first word is the verdict: healthy, alone (no other member and no seed),\n"
	 "starting, joining, degraded, isolated (probably cut off), leaving. Below it\n"
	 "the members by state, this host, the last synchronisation, and each problem\n"
	 "with the command that tells more. Exits with 0 when healthy or alone, else\n"
	 "with 1.",
	 NULL, 0, 0, KITH_OPERANDS_NONE, NULL, kith_cmd_status},
	{"look", "members", "[FILTER...]", "who is there",
	 "A FILTER is a name, in which * and ? stand for any text and any letter, or\n"
	 "state=failed, zone=b,c, tag:role=db, 'rtt < 5ms', 'version >= 1.2'; also with\n"
	 "and, or, not and parentheses; kith(1) has all of it. Of several for the same\n"
	 "field one has to hold, of different fields all: web-* db-* zone=a. Members that\n"
	 "left are shown with --all, or when a filter speaks of states. Exits with 1 when\n"
	 "nothing matches. -v shows all addresses, incarnations and ids.",
	 kith_members_flags, 0, -1, KITH_OPERANDS_FILTERS, NULL, kith_cmd_members},
	{"look", "services", "[FILTER...]", "who offers what, and where",
	 "Those that may be used, by name and host; with --all also the others, and why\n"
	 "not: drained, critical, of a host that failed or left. A FILTER is a name, or\n"
	 "as for members: web tag=v2 zone=a, 'meta.env == prod'. Exits with 1 when nothing\n"
	 "matches. -v shows all addresses, ids, ports, meta, and of those of this host who\n"
	 "asked for them.",
	 kith_services_flags, 0, -1, KITH_OPERANDS_SERVICES, NULL, kith_cmd_services},
	{"look", "dns", "NAME [TYPE]", "what the DNS of this host answers to a name",
	 "NAME is as in kith-dns(7), and its domain may be left out: web.service. TYPE is\n"
	 "A, AAAA, SRV, TXT, ...; without it all that there is. With -v also what comes in\n"
	 "addition, and of each instance of the service why it is in the answer or not.\n"
	 "Exits with 1 when there is no record.",
	 NULL, 1, 2, KITH_OPERANDS_NONE, NULL, kith_cmd_dns},
	{"look", "pick", "KEY", "which instance of a service a key belongs to",
	 "The address of the one that has KEY among those of --of that may be used: by\n"
	 "weight, and the same on every host that sees the same ones. When one goes, only\n"
	 "its keys move. It is advice, no lock: for a moment two hosts may see different\n"
	 "instances. Exits with 1 when there is none. -v shows host and id.",
	 kith_pick_flags, 1, 1, KITH_OPERANDS_NONE, NULL, kith_cmd_pick},
	{"look", "why", "NODE", "the evidence on a member",
	 "Who suspected it, by which path, and when; what was concluded; what to do\n"
	 "next. NODE is a name, an id, or the first four or more digits of an id.",
	 NULL, 1, 1, KITH_OPERANDS_MEMBERS, NULL, kith_cmd_why},
	{"look", "watch", "[members|services|log] [FILTER...]", "what happens, as it happens, until Ctrl-C",
	 "A line for each change of a member, with its time in UTC, who said so and the\n"
	 "evidence, and for each change of a service; with a word only those, with a\n"
	 "FILTER only what it means: members 'web-*', state=failed. With --json a document\n"
	 "a line; its index, given to --from later, shows what came in between, as far as\n"
	 "kithd keeps it (512 changes). log: kithd's log, from its last lines on; -v also\n"
	 "debug lines.",
	 kith_watch_flags, 0, -1, KITH_OPERANDS_WORDS, "members services log", kith_cmd_watch},
	{"look", "wait", "CONDITION", "until the membership is as wanted, for scripts",
	 "A CONDITION is 'members>=3' (also <=, ==, >, <), which counts those alive with\n"
	 "this host, 'member db-1 alive', a name and a state, or 'service web>=2', which\n"
	 "counts those that may be used; 'members>=3 where zone=b' counts what a filter\n"
	 "means. Exits with 0 when it is reached, with 1 when the time is over. It looks\n"
	 "when something changes, not every so often.",
	 kith_wait_flags, 1, -1, KITH_OPERANDS_WORDS, "member members>= service", kith_cmd_wait},
	{"look", "stats", "[PREFIX]", "counters, as group.name",
	 "All counters, or those whose group.name begins with PREFIX: node, drops, rpc.\n"
	 "kith-metrics(7) has their meanings. With --every DUR it goes on until Ctrl-C\n"
	 "and shows what moved; with --json that is one document a line.",
	 kith_stats_flags, 0, 1, KITH_OPERANDS_NONE, NULL, kith_cmd_stats},
	{"test", "ping", "NODE", "is it there, right now, and by which ways",
	 "kithd measures a member in three ways at once: by a datagram to its addresses,\n"
	 "by one through another member, by a TCP connection and its handshake (two\n"
	 "round trips). It may have failed or left: then at the addresses known last.\n"
	 "Nothing is concluded from it. Exits with 0 when each round was answered by a\n"
	 "datagram directly, else with 1. NODE is a name, an id, or the first four or\n"
	 "more digits of an id.",
	 kith_ping_flags, 1, 1, KITH_OPERANDS_MEMBERS, NULL, kith_cmd_ping},
	{"test", "rtt", "NODE [NODE]", "how far two members are from each other",
	 "The round trip between this host and a member, or between the first and the\n"
	 "second, from where each says that it lies: hosts find that out from the answers\n"
	 "to their probes, and nothing is sent. kith ping NODE measures. NODE is a name,\n"
	 "an id, or the first four or more digits of an id.",
	 NULL, 1, 2, KITH_OPERANDS_MEMBERS, NULL, kith_cmd_rtt},
	{"change", "init", "CLUSTER", "a new cluster, with this host as its first member",
	 "Writes CLUSTER.authority here, the key that admits members: keep it off the\n"
	 "cluster's hosts. Writes this host's identity and keys to the state directory,\n"
	 "and kith.conf if there is none. With --identity, and no CLUSTER, it only makes\n"
	 "this host's identity and prints its public key, for use elsewhere with\n"
	 "kith admit NAME --key KEY.",
	 kith_init_flags, 0, 1, KITH_OPERANDS_NONE, NULL, kith_cmd_init},
	{"change", "admit", "NAME", "the identity file of a new member, on standard output",
	 "Signs a certificate for NAME with the authority's file and prints all that the\n"
	 "new host needs; kith join FILE installs it there. It is a secret: write it to\n"
	 "a file that only you can read. With --key the identity stays on its host. Needs\n"
	 "no daemon.",
	 kith_admit_flags, 1, 1, KITH_OPERANDS_NONE, NULL, kith_cmd_admit},
	{"change", "ticket", "", "one secret file for many hosts, on standard output",
	 "For hosts that are made by the dozen, or from an image: each that kith join is\n"
	 "given the file makes its own identity, and is a member inside the ticket's scope\n"
	 "for as long as the ticket lasts. It is forgotten ten minutes after it failed.\n"
	 "Without --name, --zone and --service whoever has the file can be any host, as\n"
	 "with one password for all.",
	 kith_ticket_flags, 0, 0, KITH_OPERANDS_NONE, NULL, kith_cmd_ticket},
	{"change", "join", "FILE|-|ADDR...", "install an identity file, or ask more seeds",
	 "FILE (or - for standard input) is what kith admit or kith ticket printed: it is\n"
	 "checked and it is installed into the state directory; kithd must not run.\n"
	 "ADDR, an address or host name with or without :port, is asked by the running\n"
	 "kithd; exits with 6 when none answered. What has a slash, ends in .join or is\n"
	 "there as a file counts as FILE.",
	 kith_join_flags, 1, -1, KITH_OPERANDS_FILES, NULL, kith_cmd_join},
	{"change", "leave", "", "say goodbye to the cluster, and stop kithd",
	 "The others list this host as left, not as failed. Starting kithd again brings\n"
	 "it back.",
	 NULL, 0, 0, KITH_OPERANDS_NONE, NULL, kith_cmd_leave},
	{"change", "forget", "NODE", "list a failed or left member no longer",
	 "Here and at once; by itself it takes timing.forget-after. Nobody else is told,\n"
	 "and nothing is forbidden: a member that lives after all comes back by itself.\n"
	 "NODE is a name, an id, or the first four or more digits of an id.",
	 NULL, 1, 1, KITH_OPERANDS_MEMBERS, NULL, kith_cmd_forget},
	{"change", "renew", "NODE...|--all", "new certificates for members, brought to them",
	 "Signed with the authority's file for the identity that each has, with its name,\n"
	 "zone and rights, and those that flags add. kithd here tells the old ones and\n"
	 "brings the new ones to their hosts, which go on with them; none is restarted.\n"
	 "Renewing a ticket's host frees it from the ticket's expiry and revocation,\n"
	 "with a warning; --all skips such hosts.\n"
	 "To one that cannot be reached a file is carried:\n"
	 "  kith renew db-1 --file | ssh root@db-1 'systemctl stop kithd\n"
	 "    kith join - && systemctl start kithd'",
	 kith_renew_flags, 0, -1, KITH_OPERANDS_MEMBERS, NULL, kith_cmd_renew},
	{"change", "revoke", "NODE", "expel a member from the cluster, for good",
	 "Signed with the authority's file, so it is run where that and a running kithd\n"
	 "are. Each host drops the member as soon as it hears, and the expelled one stops.\n"
	 "There is no way back for its identity: a host that is clean again is admitted\n"
	 "anew. NODE is as for why; a whole id may be of a host that is not listed.",
	 kith_revoke_flags, 1, 1, KITH_OPERANDS_MEMBERS, NULL, kith_cmd_revoke},
	{"change", "release", "NODE", "end the quarantine of a member that came and went",
	 "A member that failed and came back more than three times within minutes is\n"
	 "quarantined: its changes are told to nobody until it keeps still. This ends it\n"
	 "here and now; other hosts judge by themselves.",
	 NULL, 1, 1, KITH_OPERANDS_MEMBERS, NULL, kith_cmd_release},
	{"change", "tag", "set KEY=VALUE...|unset KEY...", "this host's tags, while kithd runs",
	 "Others see them within a second. They hold until kithd restarts, or until a\n"
	 "reload brings another node.tag; with --persist they survive both. Prints\n"
	 "what changed, and the command that undoes it.",
	 kith_tag_flags, 2, -1, KITH_OPERANDS_WORDS, "set unset", kith_cmd_tag},
	{"change", "register", "NAME[:PORT]", "offer a service of this host, for good",
	 "All hosts see it within a second. It is kept until kith deregister ID, also over\n"
	 "restarts of kithd. What belongs to this host's configuration goes into\n"
	 "kith.conf, and what is there while a program runs is for kith run. Said again,\n"
	 "it changes what is said of it, or nothing.",
	 kith_register_flags, 1, 1, KITH_OPERANDS_NONE, NULL, kith_cmd_register},
	{"change", "deregister", "ID", "offer it no longer",
	 "ID is the name, unless it was given another one: kith services --all -v. What\n"
	 "kith.conf offers is removed there.",
	 NULL, 1, 1, KITH_OPERANDS_SERVICES, NULL, kith_cmd_deregister},
	{"change", "drain", "[ID]", "let no answer name a service of this host, or any of them",
	 "It stays listed, and connections that are there stay. Without ID the whole host\n"
	 "is drained, with what is registered later. It holds until kith undrain, also\n"
	 "over restarts of kithd.",
	 kith_drain_flags, 0, 1, KITH_OPERANDS_SERVICES, NULL, kith_cmd_drain},
	{"change", "undrain", "[ID]", "the end of kith drain",
	 "Without ID all services of this host are back, also those drained by their ids.",
	 NULL, 0, 1, KITH_OPERANDS_SERVICES, NULL, kith_cmd_undrain},
	{"change", "check", "[ID [pass|warn|fail]]", "how the checks of this host are, or how a service is",
	 "Without ID all checks of this host's services, each with the first line of its\n"
	 "last output; --json has all of it. ID is of a service, or of a check. With a\n"
	 "word the service says how it is, if it has a check of kind ttl: from a timer, or\n"
	 "from the service itself.",
	 kith_check_flags, 0, 2, KITH_OPERANDS_SERVICES, NULL, kith_cmd_check},
	{"change", "run", "COMMAND...", "run a program, and offer its service while it runs",
	 "Starts COMMAND and registers the service, at once, or with --ready-tcp when its\n"
	 "port takes a connection. TERM and INT drain it first and then go to COMMAND. It\n"
	 "is withdrawn when COMMAND ends, or kith does, by whatever. Exits as COMMAND\n"
	 "does. The flags of kith stand before it:\n"
	 "kith run --service web:8080 --ready-tcp ./web -x",
	 kith_run_flags, 1, -1, KITH_OPERANDS_COMMAND, NULL, kith_cmd_run},
	{"manage", "authority", "vouch NAME|retire [ID]|list", "who may admit hosts, and which",
	 "vouch makes NAME.authority, with which another administrator admits, renews and\n"
	 "revokes hosts inside the scope that the flags say, and no others; where the file\n"
	 "is there its scope is changed. retire ends an authority for good, by default the\n"
	 "one that signs: with --heir another goes on in its place. list asks kithd.\n"
	 "To replace one: vouch new --vouches; then kith renew NAME --authority\n"
	 "new.authority for each host; then retire --heir new.authority.",
	 kith_authority_flags, 1, 2, KITH_OPERANDS_WORDS, "vouch retire list", kith_cmd_authority},
	{"manage", "config", "check|show [KEY]", "judge or show the configuration, as kithd reads it",
	 "check runs kithd --check, which finds every mistake that would keep kithd from\n"
	 "starting; exits with 78 if there is one. show runs kithd --print-config: every\n"
	 "setting with its value and where it came from; KEY is section.key or a\n"
	 "section.",
	 kith_config_flags, 1, 2, KITH_OPERANDS_WORDS, "check show", kith_cmd_config},
	{"manage", "reload", "", "let kithd read its configuration again",
	 "All or nothing: with a mistake in it nothing changes. Settings that need a\n"
	 "restart are named.",
	 NULL, 0, 0, KITH_OPERANDS_NONE, NULL, kith_cmd_reload},
	{"manage", "key", "new|list|add FILE|drop KEY|passphrase FILE", "cluster keys, and the authority's passphrase",
	 "The cluster key admits packets to be looked at. kith key new >FILE makes one.\n"
	 "To replace the old one, each step on every host before the next one begins:\n"
	 "  kith key add FILE          accept it\n"
	 "  kith key add --first FILE  send with it\n"
	 "  kith key drop OLD          accept the old one no longer; list tells its name\n"
	 "kithd takes each step at once. It never sends a key: carry FILE by ssh; - is\n"
	 "standard input. passphrase gives the authority's FILE another one. kith-key(1)\n"
	 "has the whole tasks.",
	 kith_key_flags, 1, 2, KITH_OPERANDS_WORDS, "new list add drop passphrase", kith_cmd_key},
	{"manage", "issued", "", "what an authority has signed: hosts admitted, renewed, revoked",
	 "Reads NAME.issued, which lies beside NAME.authority, and checks that nothing in\n"
	 "it was changed, taken out or put in; exits with 78 if it was. Needs neither a\n"
	 "passphrase nor a daemon.",
	 kith_issued_flags, 0, 0, KITH_OPERANDS_NONE, NULL, kith_cmd_issued},
	{"manage", "demo", "", "three daemons on this host, one is killed, the others find out",
	 "Needs neither root nor configuration: three kithd on 127.0.0.1, in a temporary\n"
	 "directory. On a terminal two of them keep running until Ctrl-C; elsewhere all\n"
	 "end. A step that takes too long ends it with a sentence and exit code 1, and\n"
	 "the daemons' logs stay.",
	 kith_demo_flags, 0, 0, KITH_OPERANDS_NONE, NULL, kith_cmd_demo},
	{"manage", "completion", "bash", "the shell's completion, on standard output",
	 "To use it: kith completion bash >/etc/bash_completion.d/kith",
	 NULL, 1, 1, KITH_OPERANDS_WORDS, "bash", kith_cmd_completion},
	{"manage", "help", "[VERB]", "this list, or more on one verb",
	 "The same as --help. With --json all verbs and flags as one document.",
	 NULL, 0, 1, KITH_OPERANDS_VERBS, NULL, kith_cmd_help},
	{"manage", "version", "", "the version of kith",
	 "The same as --version. kithd --version tells the daemon's.",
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
