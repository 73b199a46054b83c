/* SPDX-License-Identifier: ISC */
/*
 * daemon/runtime/log_ids.h: every line that kithd can log. The ids are an interface: they stay, and
 * kithd(8) lists each.
 */
#ifndef KITH_DAEMON_LOG_IDS_H
#define KITH_DAEMON_LOG_IDS_H

/* Columns: constant, id, level, meaning. */
#define KITH_LOGS(X) \
	X(START, "daemon.start", INFO, "kithd started") \
	X(STOP, "daemon.stop", INFO, "kithd is stopping") \
	X(SHUTDOWN, "daemon.shutdown", INFO, "the host is shutting down; its services are withdrawn") \
	X(EVENTS_UNCONFIRMED, "event.unconfirmed", WARN, \
	  "kithd stops, and no other member has confirmed its last user events; they may be lost") \
	X(RELOAD, "daemon.reload", INFO, "the configuration was reloaded") \
	X(RELOAD_FAILED, "daemon.reload-failed", ERROR, \
	  "the new configuration is invalid; the previous one stays in use") \
	X(CONFIG_WARNING, "config.warning", WARN, "a setting is valid but probably not meant as written") \
	X(LOG_DROPPED, "log.dropped", WARN, "lines were dropped because the log's reader stalled") \
	X(STATE, "daemon.state", INFO, "state dump requested with SIGUSR1") \
	X(ADVERTISE_CHOICE, "advertise.choice", INFO, \
	  "this host has several addresses; set network.advertise if kithd chose the wrong one") \
	X(ADVERTISE_CHANGED, "advertise.changed", INFO, "this host advertises new addresses") \
	X(LISTEN_FAMILY, "listen.family", INFO, \
	  "the system has no IPv6 (or no IPv4); only the other one is served") \
	X(LISTEN_EARLY, "listen.early", WARN, \
	  "this host does not have the address yet; kithd serves it once it appears") \
	X(DEV_PORTS, "listen.not-kept", WARN, "a member of --dev cannot keep a port over a restart") \
	X(SEED_JOINED, "seed.joined", INFO, "joined through a seed") \
	X(SEED_FAILED, "seed.failed", WARN, "cannot join through a seed; kithd will retry") \
	X(SEED_SKIPPED, "seed.skipped", WARN, "too many seeds; some are skipped") \
	X(HUBS_CHANGED, "hubs.changed", INFO, "this host has a new signed list of hubs") \
	X(HUBS_ANSWERED, "hubs.answered", INFO, "a hub of the newest list has answered") \
	X(RESOLVE_FAILED, "resolve.failed", WARN, "cannot resolve a seed's name; kithd will retry") \
	X(RESOLVE, "resolve.done", DEBUG, "a seed's name was resolved") \
	X(MEMBER_JOINED, "member.joined", INFO, "a member joined") \
	X(MEMBER_ALIVE, "member.alive", INFO, "a member is back, or refuted a suspicion") \
	X(MEMBER_SUSPECT, "member.suspect", WARN, "a member is suspected: it does not answer probes") \
	X(MEMBER_FAILED, "member.failed", WARN, "a member was declared failed; kith why shows the evidence") \
	X(MEMBER_RESTARTING, "member.restarting", INFO, "a member announced a restart") \
	X(MEMBER_LEFT, "member.left", INFO, "a member left") \
	X(MEMBER_UPDATED, "member.updated", INFO, "a member's addresses, tags or certificate changed") \
	X(MEMBER_QUARANTINED, "member.quarantined", WARN, \
	  "a member is flapping; its changes are not reported until it is stable") \
	X(MEMBER_RELEASED, "member.released", INFO, "a member's quarantine ended") \
	X(MEMBER_REVOKED, "member.revoked", WARN, "an authority revoked a member") \
	X(NODE_REVOKED, "node.revoked", ERROR, "an authority revoked this host; kithd stops") \
	X(MEMBER_REAPED, "member.reaped", INFO, "a member that failed or left is forgotten") \
	X(SERVICE_ADDED, "service.added", INFO, "registers a local service") \
	X(SERVICE_CHANGED, "service.changed", INFO, "a local service changed") \
	X(SERVICE_UNHEALTHY, "service.unhealthy", WARN, "a check of a local service fails or warns") \
	X(SERVICE_REMOVED, "service.removed", INFO, "a local service was deregistered") \
	X(SERVICE_EXPIRED, "service.expired", WARN, "a local service was critical for too long") \
	X(SERVICE_HEARD, "service.heard", DEBUG, \
	  "a service of another member was added, changed or removed") \
	X(SERVICE_IGNORED, "service.ignored", WARN, \
	  "a registration has fields that kith does not support; see kith-consul(7)") \
	X(SERVICE_REFUSED, "service.refused", WARN, \
	  "a registered service could not be restored after a restart; register it again") \
	X(SERVICE_WITHHELD, "service.withheld", WARN, "a local service cannot be published now") \
	X(SERVICE_RESUMED, "service.resumed", INFO, "a withheld service is published") \
	X(FAMILY_OMITTED, "family.omitted", INFO, "answers omit an address that this host cannot reach") \
	X(FAMILY_RESTORED, "family.restored", INFO, "answers give both address families again") \
	X(ROLE_MOVED, "role.moved", INFO, "an instance has taken a role over") \
	X(ROLE_SUPERSEDED, "role.superseded", WARN, "answers omit the role of a former holder") \
	X(BREAKER_OPENED, "breaker.opened", WARN, "reported failures opened an instance's circuit breaker") \
	X(BREAKER_TRIAL, "breaker.trial", INFO, "an instance is back in the answers, on trial") \
	X(BREAKER_CLOSED, "breaker.closed", INFO, "an instance's circuit breaker closed") \
	X(CHECK_DROPPED, "check.dropped", WARN, \
	  "an added check was dropped, because a service has at most 16 checks of 40 KiB together; " \
	  "remove another check, and add it again") \
	X(CHECKER_FAILED, "checker.failed", WARN, \
	  "kith-check, which runs the HTTP checks, exited or cannot start") \
	X(CHECK_UNHEALTHY, "check.unhealthy", WARN, "a check of the whole host fails or warns") \
	X(CHECK_SKIPPED, "check.skipped", WARN, "a health check could not run; it keeps its state") \
	X(NODE_STARTED, "node.started", INFO, "this host signed its first record since the start") \
	X(NODE_ISOLATED, "node.isolated", WARN, "many members or all hubs failed; this host may be cut off") \
	X(NODE_REJOINED, "node.rejoined", INFO, "no longer isolated") \
	X(NODE_DUPLICATE, "node.duplicate", ERROR, \
	  "another process uses this identity, or old state was restored") \
	X(NETWORK_PROBLEM, "network.problem", WARN, \
	  "an address, a port or a link does not work, a member's clock is far off, or a member is too old") \
	X(NETWORK_CLEARED, "network.cleared", INFO, "that problem has ended") \
	X(DROPPED, "packets.dropped", WARN, \
	  "packets from a host are being dropped; kith status shows the fix") \
	X(CLOCK_UNTRUSTED, "clock.untrusted", WARN, \
	  "the kernel reports an unsynchronised clock; if it is behind, kithd uses the cluster's time") \
	X(CLOCK_TRUSTED, "clock.trusted", INFO, "the clock is synchronised") \
	X(CLOCK_DIFFERS, "clock.differs", WARN, \
	  "this host's clock is over a minute from the cluster's median; set it") \
	X(CLOCK_AGREES, "clock.agrees", INFO, "this host's clock agrees with the cluster again") \
	X(CERTIFICATE_ENDS, "certificate.ends", WARN, \
	  "this host's certificate expires soon or has expired") \
	X(CERTIFICATE_WAITING, "certificate.waiting", ERROR, \
	  "the certificate has expired, or the unsynchronised clock is wrong; kithd waits until " \
	  "you correct the clock or install a new certificate") \
	X(CERTIFICATE_RENEWED, "certificate.renewed", INFO, "this host's certificate was renewed") \
	X(CERTIFICATE_UNKEPT, "certificate.unkept", ERROR, \
	  "cannot save the renewed certificate; the next start will use the old one") \
	X(FILE_FAILED, "file.failed", ERROR, "cannot write a file in the state directory") \
	X(FILE_WRITTEN, "file.written", INFO, "a file was written after an earlier failure") \
	X(FILE_IGNORED, "file.ignored", WARN, "damaged or unusable data in a file was ignored") \
	X(HISTORY_FAILED, "history.failed", WARN, "cannot write the history; new entries wait in memory") \
	X(CHAOS_STARTED, "chaos.started", WARN, "a client injected a fault into this host's gossip") \
	X(CHAOS_ENDED, "chaos.ended", INFO, "the injected fault ended") \
	X(KEPT, "kept.restored", INFO, \
	  "members were restored from the snapshot") \
	X(KEPT_REFUSED, "kept.refused", WARN, \
	  "snapshot entries from another identity or an untrusted authority were skipped") \
	X(LIMIT_REACHED, "limit.reached", WARN, "a limit of kithd refuses clients or data") \
	X(SOCKET_FAILED, "socket.failed", WARN, "a socket operation failed") \
	X(DNS_LISTEN, "dns.listen", INFO, "listening for DNS") \
	X(DNS_OFF, "dns.off", WARN, \
	  "DNS is off: the default address is unavailable; set dns.listen") \
	X(DNS_DOMAINS_FAILED, "dns.domains-failed", WARN, \
	  "cannot write the list of domains, so libnss_kith does not follow dns.domain") \
	X(DNS_FORWARD_FAILED, "dns.forward-failed", WARN, \
	  "a server in dns.forward does not answer, refuses queries, or sends them back to kithd") \
	X(HTTP_LISTEN, "http.listen", INFO, "listening for HTTP") \
	X(HTTP_OFF, "http.off", WARN, "cannot serve HTTP on the unix socket") \
	X(HTTP_DENIED, "http.denied", WARN, "a request over TCP lacked the token or the right") \
	X(CONTROL_CONNECT, "control.connect", DEBUG, "a client connected to the control socket") \
	X(CONTROL, "control.said", INFO, "message from the RPC server") \
	X(CONTROL_DEBUG, "control.detail", DEBUG, "debug message from the RPC server") \
	X(TRACE, "trace", DEBUG, "protocol decision; see kith-protocol(7)")

#endif
