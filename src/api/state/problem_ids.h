/* SPDX-License-Identifier: ISC */
/*
 * api/state/problem_ids.h: every problem that kith status and the metric kith_problems can show.
 *
 * Columns: name, stable code, severity, hint. A FAULT makes the host degraded, and a NOTE does not.
 * A report may lower a fault to a note, and must bring its own hint if the row has none.
 * If all hosts report the same problem, list it in kith_problem_is_shared() too.
 */
#ifndef KITH_QUERY_STATE_PROBLEM_IDS_H
#define KITH_QUERY_STATE_PROBLEM_IDS_H

#include "codec/floor.h"

#define KITH_DISK_CURE                                                                             \
	"free some space or repair the disk, and avoid a restart until kithd has stored its "      \
	"changes: df; journalctl -u kithd"

#define KITH_PROBLEMS(X)                                                                           \
	X(ADDRESS_DIFFERS, "address_differs", FAULT, "")                                           \
	X(ADDRESS_NOT_ADVERTISED, "address_not_advertised", NOTE,                                  \
	  "if clients need that address: kith renew HOST --external")                              \
	X(ADDRESS_UNMATCHED, "address_unmatched", FAULT,                                           \
	  "bring the address up, or correct the setting and restart kithd")                        \
	X(ANSWERS_STALE, "answers_stale", NOTE,                                                    \
	  "check the network and the firewall of the gossip port")                                 \
	X(AUTHORITY_EXPIRES, "authority_expires", NOTE,                                            \
	  "delegate again, or install a new renewer; see kith authority list")                     \
	X(BREAKER_OPEN, "breaker_open", NOTE, "kith services --all")                               \
	X(BEHIND_NAT, "behind_nat", NOTE, "")                                                      \
	X(CERTIFICATE_EXPIRED, "certificate_expired", FAULT, "")                                   \
	X(CERTIFICATE_EXPIRES, "certificate_expires", FAULT, "")                                   \
	X(CERTIFICATE_UNSTORED, "certificate_unstored", FAULT, KITH_DISK_CURE)                     \
	X(CERTIFICATE_UNTRUSTED, "certificate_untrusted", NOTE,                                    \
	  "on the host with the authority file: kith renew NAME --file; then on the sending "      \
	  "host, with kithd stopped: kith join FILE")                                              \
	X(CERTIFICATES_END, "certificates_end", NOTE,                                              \
	  "on the host with the authority file: kith renew --all --within 30; hosts that joined "  \
	  "by ticket need a new ticket")                                                           \
	X(CHAOS, "chaos", FAULT, "kith chaos off")                                                 \
	X(CHECK_BLIND, "check_blind", NOTE,                                                        \
	  "remove hidepid from /proc or ProtectProc= from the unit, or use a TCP check")           \
	X(CHECK_FAILING, "check_failing", NOTE, "kith check shows its target")                     \
	X(CLOCK_DIFFERS, "clock_differs", FAULT,                                                   \
	  "set the clock: chronyc makestep, or timedatectl")                                       \
	X(CONGESTION, "congestion", NOTE,                                                          \
	  "check the traffic and errors of the link, and the CPU load")                            \
	X(DISK_FAILING, "disk_failing", FAULT, KITH_DISK_CURE)                                     \
	X(DNS_FORWARD_LOOP, "dns_forward_loop", FAULT,                                             \
	  "name another server, or make it send only dns.domain and dns.reverse here")             \
	X(DNS_FORWARD_REFUSED, "dns_forward_refused", FAULT,                                       \
	  "allow recursion for this host on that server, or change dns.forward")                   \
	X(DNS_FORWARD_SILENT, "dns_forward_silent", FAULT,                                         \
	  "test it with dig, or change dns.forward, then: kith reload")                            \
	X(DNS_OFF, "dns_off", NOTE,                                                                \
	  "stop that program (ss -lnp names it), or set dns.listen; then restart kithd")           \
	X(DUPLICATE_IDENTITY, "duplicate_identity", FAULT,                                         \
	  "stop it, or give this host a new identity: kith admit NAME with its former options")    \
	X(FIELDS_IGNORED, "fields_ignored", NOTE,                                                  \
	  "remove them from the definition; see kith-consul(7)")                                   \
	X(GRACE_ENDS, "grace_ends", FAULT, "")                                                     \
	X(HISTORY_BEHIND, "history_behind", NOTE, KITH_DISK_CURE)                                  \
	X(HOST_DRAINED, "host_drained", NOTE, "kith undrain")                                      \
	X(HUB_ALONE, "hub_alone", NOTE,                                                            \
	  "start the other hubs, or replace them; see kith-networks(7)")                           \
	X(HUB_CUT_OFF, "hub_cut_off", FAULT, "check the routes and firewalls between the hubs")    \
	X(HUBS_DIFFER, "hubs_differ", NOTE,                                                        \
	  "keep one of the former hubs until these members follow; revoke a member that is gone")  \
	X(HUBS_UNPROVEN, "hubs_unproven", NOTE,                                                    \
	  "start the new hubs, open the path to them, or correct the list; see kith-networks(7)")  \
	X(ISOLATED, "isolated", FAULT, "kith members state=failed")                                \
	X(KEY_REFUSED, "key_refused", FAULT,                                                       \
	  "repeat its admission, or install the current key: kith key add FILE, then kith key "    \
	  "add --first FILE")                                                                      \
	X(KEYS_DIFFER, "keys_differ", FAULT, "")                                                   \
	X(LIMIT_REACHED, "limit_reached", NOTE, "")                                                \
	X(MEMBER_BEHIND_NAT, "member_behind_nat", NOTE, "")                                        \
	X(MEMBER_CERTIFICATE_EXPIRED, "member_certificate_expired", FAULT, "kith status --all")    \
	X(MEMBER_CLOCK, "member_clock", FAULT,                                                     \
	  "set the clock that is wrong: chronyc makestep, or timedatectl")                         \
	X(MEMBER_DUPLICATE, "member_duplicate", NOTE,                                              \
	  "stop the copy; the log id member.updated has the addresses")                            \
	X(MEMBER_EXPIRED, "member_expired", FAULT, "")                                             \
	X(MEMBER_FAILED, "member_failed", FAULT, "")                                               \
	X(MEMBER_FORGES, "member_forges", NOTE,                                                    \
	  "that host is faulty or compromised: stop kithd there")                                  \
	X(MEMBER_MALFORMED, "member_malformed", NOTE,                                              \
	  "compare the versions: kith members -v; if they match, that host is faulty or "          \
	  "compromised")                                                                           \
	X(MEMBER_OFFLINE, "member_offline", NOTE, "kith members state=offline,replaced")           \
	X(MEMBER_OVERDUE, "member_overdue", FAULT, "")                                             \
	X(MEMBER_QUARANTINED, "member_quarantined", FAULT, "")                                     \
	X(MEMBER_REPLACED, "member_replaced", NOTE, "")                                            \
	X(MEMBER_TOO_OLD, "member_too_old", FAULT, KITH_FLOOR_CURE)                                \
	X(MEMBERS_ASLEEP, "members_asleep", NOTE, "kith members state=asleep")                     \
	X(MEMBERS_DEPARTED, "members_departed", NOTE, "kith members state=departed")               \
	X(MEMBERS_FAILED, "members_failed", FAULT, "kith members state=failed")                    \
	X(NAMES_SHARED, "names_shared", FAULT, "")                                                 \
	X(NO_HUB, "no_hub", FAULT,                                                                 \
	  "check that a seed runs, and that this host reaches its port by UDP and TCP")            \
	X(NOT_MEMBER, "not_member", NOTE, "on that host: systemctl restart kithd")                 \
	X(NOT_READY, "not_ready", NOTE, "lookups fail until then: kith wait ready")                \
	X(NSS_DOMAIN_UNLISTED, "nss_domain_unlisted", NOTE, "")                                    \
	X(OUTSIDE_SCOPE, "outside_scope", NOTE,                                                    \
	  "kith authority list shows each scope; contact that authority's owner, or retire it")    \
	X(OVERRIDDEN, "overridden", NOTE, "kith override lists them; its --reset ends one")        \
	X(PATH_BROKEN, "path_broken", NOTE, "")                                                    \
	X(PEERS_NAME_TAKEN, "peers_name_taken", NOTE,                                              \
	  "only the recipes of kith-peers(7) need those names; kith-troubleshooting(7) shows "     \
	  "how to free them")                                                                      \
	X(PORT_CLOSED, "port_closed", NOTE, "")                                                    \
	X(PROXY_AVOIDS, "proxy_avoids", NOTE,                                                      \
	  "check that server, and the firewalls on the way to it")                                 \
	X(PROXY_DENIES, "proxy_denies", NOTE,                                                      \
	  "to admit it, add a line with allow and its network to proxy.conf, and reload")          \
	X(PROXY_FAILING, "proxy_failing", NOTE, "journalctl -u kith-proxy; kith services --all")   \
	X(PROXY_FULL, "proxy_full", NOTE,                                                          \
	  "raise LimitNOFILE of kith-proxy.service, and restart it")                               \
	X(PROXY_OUTDATED, "proxy_outdated", NOTE,                                                  \
	  "when its connections may be cut: systemctl restart kith-proxy")                         \
	X(RECORD_EXPIRED, "record_expired", NOTE, "compare the clocks of both hosts: timedatectl") \
	X(RELOAD_FAILED, "reload_failed", FAULT, "")                                               \
	X(RENEWAL_OVERDUE, "renewal_overdue", FAULT,                                               \
	  "on a renewer's host, read journalctl -u kith-renew, and run: kith renew --auto")        \
	X(RENEWER_MISSING, "renewer_missing", NOTE,                                                \
	  "install a renewer of the authority that admitted it; see kith-delegation(7)")           \
	X(RESTART_NEEDED, "restart_needed", NOTE, "kith config check && systemctl restart kithd")  \
	X(ROLE_SHARED, "role_shared", FAULT,                                                       \
	  "make one of them a replica; until then, run on the other's host: kith promote ID")      \
	X(ROLE_SUPERSEDED, "role_superseded", FAULT, "")                                           \
	X(ROTATION_UNFINISHED, "rotation_unfinished", NOTE,                                        \
	  "if the command has ended, repeat it with the same options: kith key rotate")            \
	X(SEED_FAILED, "seed_failed", FAULT, "")                                                   \
	X(SEED_UNADVERTISED, "seed_unadvertised", FAULT, "")                                       \
	X(SEED_UNRESOLVED, "seed_unresolved", FAULT,                                               \
	  "check the name and /etc/resolv.conf; kithd keeps trying")                               \
	X(SELF_QUARANTINED, "self_quarantined", FAULT, "")                                         \
	X(SELF_UNHEALTHY, "self_unhealthy", FAULT,                                                 \
	  "check this host's CPU load, swapping and network")                                      \
	X(SEND_FAILED, "send_failed", FAULT,                                                       \
	  "check this host's addresses, routes and outgoing rules: ip route get ADDRESS; dmesg")   \
	X(SERVICE_UNAVAILABLE, "service_unavailable", NOTE, "kith services --all")                 \
	X(SERVICE_WITHHELD, "service_withheld", NOTE, "")                                          \
	X(SHARE_UNMET, "share_unmet", NOTE, "kith services --all")                                 \
	X(SERVICES_LOST, "services_lost", FAULT, "")                                               \
	X(SERVICES_QUEUED, "services_queued", NOTE,                                                \
	  "wait: kithd publishes up to 10 a second, failures and drains first; if this note "      \
	  "stays, look for a flapping service in the history")                                     \
	X(SEVERAL_ROOTS, "several_roots", NOTE,                                                    \
	  "see kith authority list; a replacement needs both until step 7 in kith-recovery(7)")    \
	X(SIGNER_RETIRED, "signer_retired", FAULT,                                                 \
	  "repeat this host's admission with --reissue and a current authority file")              \
	X(TABLE_FULL, "table_full", FAULT, "raise limits.max-members on all hosts")                \
	X(TCP_BLOCKED, "tcp_blocked", FAULT, "")                                                   \
	X(TICKET_FULL, "ticket_full", NOTE,                                                        \
	  "if the host is yours, add the former options to: kith ticket --max NUMBER (for a "      \
	  "pool: kith "                                                                            \
	  "authority pool NAME --max N); otherwise: kith revoke --ticket ID")                      \
	X(UDP_BLOCKED, "udp_blocked", FAULT, "")                                                   \
	X(UNKNOWN_KEY, "unknown_key", NOTE,                                                        \
	  "if that host belongs to this cluster, run there: kith key add FILE, then kith key add " \
	  "--first FILE")

enum kith_problem_id {
#define X(upper, code, severity, hint) KITH_PROBLEM_##upper,
	KITH_PROBLEMS(X)
#undef X
		KITH_PROBLEM_COUNT
};

#endif
