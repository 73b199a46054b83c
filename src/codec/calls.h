/* SPDX-License-Identifier: ISC */
/*
 * codec/calls.h: what kith's own calls take and answer: the contract between kithd and everything
 * that prints it. Words and constants only; the table that runs the calls is api/calls/table.c.
 *
 * A call goes over Serf's framing (header {Command, Seq}, then one body) to the unix socket, after
 * `handshake`. Each native call has a body both ways; the request's is a map of arguments (or nil),
 * the reply's is one envelope, also after an error:
 *
 *	{"v":1, "ok":true, "index":N, "age_ms":A|null, "isolated":B, <nouns of the call>}
 *	{"v":1, "ok":false, "error":{"code","message","hint","exit"}, <nouns, where told below>}
 *
 * index     rises with every visible change of a member; starts at unix ms
 * age_ms    since a round of ours was last answered, how old the view may be; null: never
 * isolated  more than a third of the members failed: this host may be the one that is cut off
 * lacks_hub true while a host of a partial mesh is isolated by the loss of its hubs; else absent
 * ready     false until the host is ready (kith_node_readiness()), then absent. Until then a
 *           call that lists services or denies a member fails with not_ready, and adds "index"
 * hint      the command or setting that helps, or ""
 * temporary in "error": why the same request may succeed later (base/refusals.h); else absent
 * exit      what `kith` exits with (KITH_CALL_ERRORS)
 *
 * The header's Error is "" or error.message. Documents only grow: readers skip unknown keys. An
 * unknown argument is an error of code "usage", so that no filter is ever silently ignored.
 * Times are RFC 3339 UTC with milliseconds ("2026-11-23T05:12:44.120Z"); null stands for unknown
 * or never. Addresses are "10.0.0.5:5484", "[fd00::5]:5484". Ids are 32 hexadecimal digits.
 *
 * kith.version      {}
 *	"version": {"kithd":"0.1.0", "libkith":"0.1.0", "protocol_min":1, "protocol_max":1}
 *
 * kith.ready        {}
 *	"ready": true;  error not_ready
 *
 * kith.status       {}
 *	"state": first word of the verdict, KITH_CALL_STATES
 *	"message": the rest of it, "1 member failed", or ""
 *	"cluster": {"name"}
 *	"members": {"alive","restarting","suspect","failed","left"}, counts with this host; "asleep" (if any):
 *		those of the failed that declared sleep
 *	"services": {"names","instances","unusable" (of these: drained, critical, of a failed host)}|null
 *	"self": {"name","id","state","zone","addrs":[text],"version","uptime_s","self_health" (0 good
 *		to 8 bad),"epoch","seq","certificate_not_after","certificate_left_s"}
 *	"sync": {"joined":bool, "answered_age_ms"|null, "synced_age_ms"|null, "root": hex; equal at
 *		all when views are equal, "ready":bool, "ready_message": the cause, or "",
 *		"may_be_cut_off":bool, as in kith_view}
 *	"seeds": [{"addr","result" (KITH_CALL_SEEDS)|null: not tried,"message","age_ms"|null,
 *		"attempts"}]
 *	"daemon": {"config_path","state_dir","started"}
 *	"omitted_addrs": [{"node","message","hint"}]; see api/state/omissions.h
 *	"problems": [{"code","member": name|null,"since"|null,"message","hint","note":bool}]; a note
 *		does not change the state: strangers' packets are one (KITH_CALL_DROPPED), and anybody
 *		can send them; that this host is drained is another
 *
 * kith.fleet        {}; front/http/http_schema.c has the reply
 *
 * kith.members      {"filter":[text], "all":bool, "after":text, "limit":1..1000}
 *	A filter is what codec/expr.h reads, in one text or in several that are read as one; its
 *	fields are in api/state/filter.h. Left members are listed with `all`; without a word on
 *	that, when the filter speaks of state.
 *	"members": [MEMBER], by name; at most limit (default 1000)
 *	"total": how many match in all
 *	"next": what to give as `after` for the next page, or null
 *	MEMBER: {"name","id","state" (kith_status_name),"self":bool,"zone","addrs":[text],"rtt_us"|null,
 *		"coordinate"|null: {"at_us":[4 numbers],"height_us"} (the round trip of two members is the
 *		distance between them and both heights),"seen_age_ms"|null (a packet of it),
 *		"absence" (of a failed member: api/state/absence.h),"since" (of the state),"state_age_ms",
 *		"quarantined_ms"|null (so long still, if it keeps still),"epoch","seq","version",
 *		"tags":{text:text},"certificate_not_after","issuer" (id of the authority that signed it),
 *		"absence_mode" (its node.absence, unless that is auto),
 *		"drained":true (an operator has drained its whole host),"drained_until","drain_reason",
 *		"reach" (only in a partial mesh: api/state/reach.h), "fallback" (only without UDP),
 *		"shown_state" (kith_shown_state(), unless that is the state),
 *		"restored":true (known from before this host's restart, and not seen since)}
 *
 * kith.member       {"name": name, id, or the first 4 or more digits of an id}
 *	"member": MEMBER and {"protocol_min","protocol_max","rights":[text],
 *		"service_patterns" (separated by blanks),
 *		"certificate" (its bytes in
 *	hex),"evidence","need",
 *		"back_s"|null (restarting: announced absence)}
 *	"namesakes": [{"id","state","holds_name"}], only if other members have the same name
 *	error not_found, ambiguous
 *
 * kith.why          {"name": as for kith.member}
 *	"member", "namesakes": as for kith.member
 *	"verdict": KITH_CALL_VERDICTS;  "message": a sentence;  "hint": what to do next, or ""
 *	"why": [{"at","kind":"round"|"suspicion"|"status"|"answer"|"restored"|"verdict",
 *		"by":{"name","id"}|null (suspicion, verdict: the other member),"refusal":bool (it refused; else it was
 *		silent),"path":["direct","nack:2","tcp_timeout","tcp_refused",
 *		"tcp_accepted"],"from"|null,"to"|null
 *		(states, for kind status),"evidence","need","epoch","seq"}], oldest first
 *	"returned": {"cause","message"}, only after an absence (api/state/returns.h)
 *	for a revoked member: "verdict":"revoked", "why":[], "revoked":{"cause":"member"|"ticket"|
 *		"authority"|"scope","authority" (id of the revoker for "member", else of the issuer)},
 *		"member":{"name" ("" if unknown),"id","state":"left","since"|null,"state_age_ms"|null}
 *	error not_found, ambiguous
 *
 * kith.ping         {"name": as for kith.member}
 *	The member is asked now, in four ways at once, at the addresses of its record; answered when
 *	each has ended, within 2 s. Nothing is concluded from it.
 *	"ping": {"name","id","state","direct": WAY with "addr"|null (that which answered, else the
 *		likeliest),"via": WAY with "by":{"name","id"}|null (the helper),"tcp": WAY with "addr",
 *		"back": WAY with "by": there through that helper, and straight back, "reach" (as in MEMBER),
 *		"message": what the ways tell together, or ""}
 *	WAY: {"result" (KITH_CALL_PINGS),"message","rtt_us"|null}
 *	error not_found, ambiguous; refused: it is this host, this host has left, or there are too many
 *	pings at once
 *
 * kith.rtt          {"name": as for kith.member, "from": the same (default: this host)}
 *	The round trip between the two, told by where each says that it lies: nothing is sent.
 *	"rtt": {"from":{"name","id"},"to":{"name","id"},"rtt_us","error_percent" (of the less sure one)}
 *	error not_found, ambiguous; refused: where one of them lies is not known here yet
 *
 * kith.dns          {"name": as in the DNS; the domain may be left out, "type": "SRV" (default: all)}
 *	What the DNS of this host answers to it.
 *	"dns": {"name","type","status" ("NOERROR","NXDOMAIN",...),"answers":[RECORD],"more":[RECORD] (in
 *		addition),"instances":[{"node","id","why" (KITH_DNS_WHYS)}] (of the service of that name),
 *		"omitted_addrs" (as in kith.status),"peers":bool (the name is one of kith-peers(7))}
 *	RECORD: {"name","ttl_s","type","data"}
 *	error not_offered: it serves none
 *
 * kith.watch        {"set":[{"id","kind","name","filter","all"}],"any_change"}
 *	"batches", "current", "cause": see api/calls/watcher.c
 *
 * kith.changes      {"from": index (default: the present one), "wait_ms":0..600000 (default 0),
 *		"kinds": ["member","service"] (default: both), "filter":[text] (as for kith.members)}
 *	What happened to members and services after that index, oldest first; when there is nothing
 *	yet, the wait for it. Ask again with the answer's "index" as "from". An index above ours is
 *	answered at once. Skip kinds that you do not know.
 *	"changes": [{"index","at","kind":"member","node": name,"id","from": state|null (joined),"to":
 *		state|null (reaped),"cause" (kith_event_name; between "quarantined" and "released" nothing
 *		else),"by":{"name","id"}|null: this host, or the member itself,"evidence","need"},
 *		{"index","at","kind":"service","service": name,"id","node": name,"node_id",
 *		"change":"added"|"changed"|"removed"}]
 *		A doubtful or unconfirmed instance adds "reason" and "usable".
 *		A failure, and a change on a failed host, add that host's "shown_state" if it has one.
 *	"unlisted":true, only if the local or a quarantined member changed, which has no entry
 *	"lost": some between are not kept any more; kith.members tells how things are
 *
 * kith.services     {"name": glob, "filter":[text] (as for kith.members), "all":bool, "near":bool,
 *		"after":text, "limit":1..1000}
 *	Those that may be used; with `all` every one that is known, also of members that failed; without a
 *	word on that, when the filter speaks of state. A test of health adds the critical ones of hosts
 *	that are not gone, and one of drained the drained ones.
 *	"recheck_ms", "unproven", "unsynced": see api/state/drift.h and proof.h; also in kith.members
 *	"services": [SERVICE], by name, node and id; at most limit (default 1000). With `near` the nearest
 *		ones, nearest first, in one page
 *	"total": how many match in all; "closed": how many more are omitted for a closed port, if any
 *	"next": what to give as `after` for the next page, or null
 *	On the first page, while only silence keeps instances out: "silent": [SERVICE], at most limit of
 *	them; "steady_total": the total without silence and without missing servers, if it may differ
 *	Likewise "quarantined": [SERVICE], which would be out even without silence, but keep their keys:
 *	the quarantined ones, and the unreachable ones without a port
 *	With limit 1, "untested", "closed_kept": counted ones that may prove closed, or are so already
 *	With "all", if this host withholds services: "withheld": {id: reason}
 *	SERVICE: {"name","id" (one of its host),"node": name,"node_id","state" (of the member),
 *		"quarantined":bool,"self":bool,"origin" (KITH_OFFER_ORIGINS)|null (another host's),"zone",
 *		"addrs":[text] (its own, else the member's; without port),"port"|null,"ports":{text:number},
 *		"tags":[text],"meta":{text:text},"weight","health" (kith_service_health_name),
 *		"health_since"|null,"note","maintenance":bool (drained),"usable":bool,
 *		"grade","reason" (directory/grade.h),"rtt_us" (estimated, to its member)|null}
 *		An instance from the last knowledge (directory/alone.h) adds "stale":true.
 *		Only where they apply: "steady":false (it is in the answer, but gets no keys),
 *		"external":{"checkers" (live ones),"healthy"},
 *		"breaker":{"state":"open"|"held"|"trial","reason","since","left_ms"},
 *		"shown_state" (of its member, if that has failed),
 *		"overridden":true,"weight_overridden":true,"drained_until",
 *		"weight_percent","full_weight","share_percent" (directory/weights.h)
 *	With "checkers":true it lists only external services, once for each checker.
 *
 * kith.failover     {"name", "all":bool (adds "fallbacks": [[SERVICE]], one list for each other entry)}
 *	"failover": LIST;  "services": [SERVICE], at most 1000 instances of the entry that answers
 *	LIST: {"name","entry" (that answers)|null,"entries":[{"entry","usable":number,"active":bool}]}
 *	error not_found
 *
 * kith.failovers    {}
 *	"failovers": [LIST]
 *
 * kith.report       {"name": of a service or list,"instance": ADDRESS[:PORT], a host's name or id, or an
 *		instance id,"id","outcome":"ok"|"fail"|"reset"}
 *	Feeds the instance's circuit breaker. kith.changes reports a new state in the key "breaker".
 *	"reported": SERVICE
 *	error not_found, ambiguous; refused: the table of breakers is full
 *
 * kith.proxy_report {"version","full":bool,"mappings"}; see api/state/proxies.h
 *	"mappings", as of kith.proxy; "local_ports": [{"port","id","app":bool}] of this host's services
 *
 * kith.counts       {"name": a glob, "lower_case":bool}; kith-api(7) has the reply
 *
 * kith.pick         {"key": text, "name": of a service, "count":1..16 (default 1), "filter":[text]}
 *	Which of its usable instances the key belongs to: by weight, and the same on every host that sees
 *	the same instances; when one goes, only its keys move. For a moment two hosts may see others.
 *	"picked": [SERVICE], the one that has the key first, then those that would have it without it
 *
 * kith.register     {"name","id" (default: the name),"port","addrs":[text],"ports":{text:number},
 *		"tags":[text],"meta":{text:text},"weight" (default 1),"health" (default passing),"note",
 *		"checks":[CHECK], "deregister_after_ms" (critical for so long, it is withdrawn; default:
 *		never), "session":bool, "external":bool (needs addrs and checks), "fail_open":bool,
 *		"warning_weight" (default: the weight), "warm_up_ms" (registry/warm_up.h),
 *		"sole_tag" (directory/claims.h), "share" (registry/share.h)}
 *	This host offers it, or what is said of it changes. With `session` it is withdrawn when this
 *	connection ends; else it is kept over restarts, and answered once it is on disk, or after
 *	five seconds.
 *	With "lasting":true, the client of a session promises to keep its socket open after kithd has
 *	closed it. If another session has the id, the request is refused but queued (base/refusals.h).
 *	Over HTTP every session queues, and "heartbeat_ms" paces its events (front/http/http_session.h).
 *	"inherited":true marks an heir (registry/offers_queue.h).
 *	CHECK: {"kind" (KITH_CHECK_KINDS),"target","interval_ms" (default 10000; of ttl: the time within
 *		which kith.check is to come),"timeout_ms" (default 10000),"passes","failures" (so many in
 *		a row change it; default 1),"warn_after" (so many failures make it a warning first),
 *		"initial" (health until there is a result; default critical),
 *		"insecure":bool (whatever certificate),"method" (of http; default GET),"headers":[text]
 *		("NAME: VALUE", sent as well),"id" (default "service:ID"),"name","notes","body",
 *		"codes" (registry/check_codes.h),"contains" (a text in the response's body) and
 *		"no_redirects":bool (of http),"tls":bool (of tcp and grpc),"tls_name",
 *		"deregister_after_ms" (counts this check alone),"ignored" (registry/ignored.h)};
 *		at most 16. The worst is the health of the service. A command (exec) is for kith.conf alone.
 *	"registered": {"name","id","change":"added"|"changed"|"none"}
 *	"kept": whether it is on disk; null: the request did not wait for that. Forget, revoke
 *	and vouch have it too.
 *	"backlog": only while the change waits for the rate limit: how many of this host's do.
 *	Every reply about a service that has "kept" may have it.
 *	error not_allowed: the certificate does not give the name; too_big; refused: the id is somebody
 *	else's, or there are 512
 *
 * kith.import       {"files":{name: its text}}
 *	Registers the services and checks of Consul's HCL or JSON files: all, or after an error none.
 *	"imported": [{"name","id" ("" for the checks of the host),"change","ignored": field names}]
 *	"skipped": names of top-level keys that define neither; "kept" as above
 *	error usage: a file is invalid; and those of kith.register
 *
 * kith.deregister   {"id","lasting":bool,"exit_status"}
 *	Withdraws what was registered by any client of this host. With "lasting", it withdraws only a
 *	session of the calling program, and also removes that program's queued request.
 *	So does an "exit_status" above 0, which reports a crash (api/state/crashes.h).
 *	"deregistered": {"name","id","change":"removed"}, "kept" as above
 *	error not_found; refused: it is configured
 *
 * kith.checks       {"id": of a service of this host, or of a check (default: all)}
 *	"checks": [CHECK and {"service": id|"" (of the whole host),"health","since","output" (of the last
 *		result, at most 4096 bytes)}]; "body" only for a client that may make changes
 *	A check has "unconfirmed": true until a run passes that began after kithd's start, the check's
 *	last edit and the last undrain; never a check of kind ttl.
 *	A role check with a result has "answer": "yes"|"no"|"error"|"superseded".
 *	"states": {id of each local service: "serving"|"drained"|"withheld"|"critical"|"queued"}
 *	"warming": {id of each that is warming up: the percentage of its weight}; error not_found
 *
 * kith.check        {"id": of a check, or of a service that has one of kind ttl,"health","note"}
 *	A service says how it is. The note becomes the output of the check.
 *	"checked": {"id" (of the check),"service","health"}, "kept" as above; null if the health stays
 *	error not_found; refused: it is not of the kind ttl
 *
 * kith.maintenance  {"id" (default: the whole host, also what is registered later), "on":bool,
 *		"reason": text, "duration_ms": see registry/timed_drain.h}
 *	Takes a service out of all answers, or back. It is kept as the service is. Without id, off
 *	ends the maintenance of each id, too. For a program's own id, see registry/offers_queue.h.
 *	"maintenance": {"id"|null,"on","reason","stopping":[id],"prior_reason" (if any)}, "kept" as above
 *	"name", "filter" and "ids" select by name, here and in kith.override (api/calls/targets.h).
 *	error not_found; refused: off for one id while the whole host is in maintenance
 *
 * kith.override     {"id", "weight", "share", "tag":[text], "untag":[text], "meta":{text:text},
 *		"unmeta":[text], "reset":bool}; without any argument it only lists
 *	Adds to the override of the id, which "reset" discards first; see registry/overrides.h.
 *	"overrides": [{"id","registered":bool,"weight" (if set),"tag","untag","meta","unmeta",
 *		"drained_until","reason" (of a timed drain)}], "warning" (if any), "kept" as above
 *	error not_found; too_big
 *
 * kith.promote      {"id"}
 *	"promoted": {"id","tag","supersedes":bool}, "kept" as above; see kith_claim_promote()
 *	error not_found; refused
 *
 * kith.join         {"addrs":[text "host" or "host:port"], "wait_ms":0..60000 (default 10000)}
 *	"contacted": how many answered (joined, busy)
 *	"seeds": [{"text","addr"|null,"result" (KITH_CALL_SEEDS),"message"}] in the order given
 *	error refused when none answered, or timeout when some may still (not with wait_ms 0); both
 *	with "contacted", "seeds"
 *
 * kith.leave        {}
 *	"left": true; kithd stops when this is sent
 *	"confirmed": false if other members are listed, but none has confirmed the leave
 *
 * kith.release      {"name": as for kith.member}
 *	The quarantine of a member that failed and came back too often ends here, now, and what it did
 *	is forgotten. Nobody else is told.
 *	"released": {"name","id","state"}
 *	error not_found, ambiguous; refused when it is not quarantined
 *
 * kith.renew        {"certificate": its bytes in hex}
 *	What an authority signed on another host is brought to the member that it is for, which goes on with
 *	it: its incarnation moves. A lost one is sent again by asking again.
 *	"renewed": true
 *	error not_found; refused: not signed by an authority of this cluster, older than it has, over
 *
 * kith.revoke       {"revocation": its bytes in hex}
 *	What an authority signed on another host enters the cluster here, and is told to all. Answered once
 *	it is on disk, as kith.forget. The same one twice is no error.
 *	"revoked": {"id","name"|null (not listed here, or an authority)}
 *	error refused: not signed by an authority of this cluster, or over
 *
 * kith.vouch        {"vouching": its bytes in hex}
 *	As kith.revoke, of an authority that vouches for another or for a ticket.
 *	"vouched": true
 *
 * kith.hubs  {"list"?: signed hubs to publish}
 *	"list": this host's, in hex, or ""; "is_partial"; "is_proven": a hub of it has answered here;
 *	"may_be_cut_off"; "running_hubs"; "may_convert": a list would make this full mesh partial;
 *	"is_converted": the list has that origin; "following","waiting","absent","unable": {"names",
 *	"count"}
 *
 * kith.rotation  {}
 *	"announcement": this host's, in hex, or ""; its "number"; "revocations": a checksum;
 *	"may_be_cut_off";
 *	"confirmed", "waiting", "ahead", "absent", "too_old": {"names": the first 100, "count"}
 *
 * kith.rotate  {"announcement","key": its newest cluster key}
 *	As kith.rotation. The step is on disk once this host is among the confirmed members.
 *
 * kith.authorities  {"by": id}
 *	Who vouches for one comes before it; a key for which two do comes twice.
 *	"authorities": [{"id","key","by"|null (configured),"kind" configured|authority|renewer|ticket,
 *	"vouches","revokes","retired","heir"|null,"members"; unless configured also "names","zone",
 *	"services","live_max"|null,"until","vouching": as it was signed, in hex}]
 *	"revocations": [{"id","until_s": unix seconds}] that the authority `by` has signed; none without it
 *	"cluster_keys": [id] that this host accepts; it sends with the first
 *
 * kith.event        {"name", "payload": bytes, "filter": text, "coalesce"}
 *	"id", "ltime"; error too_big, not_found (no member matches), refused (rate limit)
 *
 * kith.query        {"name", "payload": bytes, "filter": text, "timeout_ms", "relays"}
 *	"asked", "timeout_ms"; errors as for kith.event. Records with the request's Seq follow:
 *	{"node","id","result","elapsed_us","output"; "exit" if failed; "output_base64" unless UTF-8}.
 *	Each member has at most one "ack", then one of answered, empty, failed, timeout, unreached.
 *
 * kith.follow       {"handler": its name, "types": as Type of Serf's stream, "from": see kith-events(7)}
 *	Serf's stream records follow, with "matches": how often to run the handler, possibly 0.
 *	Events and queries add "id" and "from": {"name","id"}; queries "deadline_unix_ms"; events
 *	"epoch", "seq", "sent_unix_ms", "expired" and "replay". It starts at the oldest stored event.
 *	Member events add "versions": [{"id","epoch","seq","since_unix_ms"}], one for each member.
 *	"departed", if the handler follows leaves or failures: such records for all members that are gone
 *
 * kith.sender       {"id": from.id of an event or a query of kith.follow}
 *	"verdict": trusted, revoked, or unknown (neither a member nor the origin of a stored event)
 *
 * kith.respond      {"id": ID of the query's record, "payload": bytes, "exit": 0 to 255}
 *	Reports one run of a handler. error not_found (already answered, or too late)
 *
 * kith.forget       {"name": as for kith.member, "everywhere": bool}
 *	A failed or left member is listed here no longer; if it lives, it comes back. "everywhere"
 *	also sends the event of calls/forget_event.h. It is answered once the local change is on
 *	disk, or after five seconds (a failing disk is told by kith.status).
 *	"forgotten": {"name","id","state"}, as it was
 *	error not_found, ambiguous; refused when it is neither failed nor left
 *
 * kith.tags         {"set":{text:text}, "unset":[text]}; first unset, then set; neither: just tell
 *	"tags": {text:text} afterwards
 *	With "persist":true the change outlasts a reboot. "kept" reports whether it is on disk; without
 *	"persist", it is absent if the write takes over a second.
 *	error too_big (512 bytes as msgpack); refused if kithd itself would undo the change
 *
 * kith.stats        {"prefix": text}
 *	"stats": {group:{name:number}}; groups "node" (KITH_STATS), "drops" (KITH_DROPS), "rpc", and the
 *	daemon's own. `prefix` is compared with "group.name".
 *
 * kith.history      {"name": glob, "since_ms", "until_ms": ages, or instead "since_unix_ms",
 *		"until_unix_ms": times, inclusive, "limit":1..10000 (default 1000)}
 *	"history": [{"at", and KITH_HISTORY_FIELDS, each may be null}], the newest matches, oldest first
 *	"total": the number of matches
 *	error not_offered: the history is off; disk, timeout: it cannot be read
 *
 * Any change that finds everything as it asks for succeeds with "unchanged":true.
 *
 * kith.idempotency  {"key"}
 *	Sets the idempotency key for the next well-formed change on this connection. A repeat of that
 *	change gets the first reply and "replayed":true, or the error key_reused or outcome_unknown.
 *
 * kith.chaos        {"fault":"loss"|"delay"|"cut"|"off", "percent", "delay_ms", "for_ms"}
 *	"chaos": the same keys, with the values in effect
 *	error not_allowed: chaos.allow is off
 *
 * kith.reload       {}
 *	"message": "reloaded; needs restart: network.listen"; "warnings": lines of text, if any
 *	error config with the first mistake found; then nothing has changed
 *
 * kith.stop         {}
 *	"stopping": true; without leaving: the others will find this host failed
 */
#ifndef KITH_QUERY_CALLS_H
#define KITH_QUERY_CALLS_H

#include "codec/floor.h"

enum { KITH_CALLS_VERSION = 1 };

/* The reason of the drain with which every release of kith run stops its service. */
#define KITH_DRAIN_STOPPING "it is being stopped"

/* kith containers marks its services with these meta keys, and starts its TTL checks' ids like this. */
#define KITH_CONTAINER_KEY "container"
#define KITH_ENGINE_KEY "container-engine"
#define KITH_CONTAINER_CHECK "container:"

/* What kith proxy counts for each mapping. Columns: name, key, meaning. */
#define KITH_PROXY_RESULTS(X) \
	X(ACCEPTED, "accepted", "Clients that were allowed.") \
	X(DENIED, "denied", "Clients that were not allowed.") \
	X(RETRIED, "retried", "Tries that failed, so that another address was tried.") \
	X(RACED, "raced", "Tries that were late, so that another started beside them.") \
	X(HELD, "held", "Clients that had to wait for an instance.") \
	X(FAILED, "failed", "Clients that got no instance, or that left while they waited.") \
	X(CUT, "cut", "Connections that were reset because their instance died or lost its role.")
enum kith_proxy_result {
#define X(upper, word, help) KITH_PROXY_##upper,
	KITH_PROXY_RESULTS(X)
#undef X
	KITH_PROXY_RESULT_COUNT
};
enum { KITH_PROXY_MAPPING_SIZE = 512, KITH_PROXY_TEXT_SIZE = 256 };

/* Exit codes of `kith` (5-ecosystem.md §3.8). */
enum kith_exit {
	KITH_EXIT_YES = 0,
	KITH_EXIT_NO = 1,          /* asked, and the answer is no */
	KITH_EXIT_USAGE = 2,
	KITH_EXIT_UNREACHABLE = 3, /* kithd could not be asked */
	KITH_EXIT_FORBIDDEN = 4,
	KITH_EXIT_TIMEOUT = 5,     /* no answer in time: the outcome is unknown */
	KITH_EXIT_REFUSED = 6,     /* by kithd or a peer */
	KITH_EXIT_BUG = 70,
	KITH_EXIT_CONFIG = 78
};

/* Columns: name, code in "error", exit, status over HTTP. */
#define KITH_CALL_ERRORS(X) \
	X(USAGE, "usage", KITH_EXIT_USAGE, 400) \
	X(UNKNOWN_CALL, "unknown_call", KITH_EXIT_USAGE, 404) \
	X(NOT_FOUND, "not_found", KITH_EXIT_NO, 404) \
	X(AMBIGUOUS, "ambiguous", KITH_EXIT_USAGE, 409) \
	X(NOT_ALLOWED, "not_allowed", KITH_EXIT_FORBIDDEN, 403) \
	X(NOT_OFFERED, "not_offered", KITH_EXIT_REFUSED, 501) \
	X(TIMEOUT, "timeout", KITH_EXIT_TIMEOUT, 504) \
	X(REFUSED, "refused", KITH_EXIT_REFUSED, 409) \
	X(TOO_BIG, "too_big", KITH_EXIT_REFUSED, 413) \
	X(CONFIG, "config", KITH_EXIT_CONFIG, 422) \
	X(KEY_REUSED, "key_reused", KITH_EXIT_REFUSED, 422) \
	X(OUTCOME_UNKNOWN, "outcome_unknown", KITH_EXIT_TIMEOUT, 409) \
	X(DISK, "disk", KITH_EXIT_REFUSED, 503) \
	X(NO_MEMORY, "no_memory", KITH_EXIT_REFUSED, 503) \
	X(NOT_READY, "not_ready", KITH_EXIT_UNREACHABLE, 503)
enum kith_call_error {
#define X(upper, code, exit, status) KITH_CALL_##upper,
	KITH_CALL_ERRORS(X)
#undef X
	KITH_CALL_ERROR_COUNT
};

/* First word of `kith status`. The worst that holds is told. Columns: name, word, meaning. */
#define KITH_CALL_STATES(X) \
	X(STARTING, "starting", "this host has not signed its record yet") \
	X(LEAVING, "leaving", "this host is leaving or has left") \
	X(ISOLATED, "isolated", "probably cut off") \
	X(DEGRADED, "degraded", "something needs attention; see problems") \
	X(JOINING, "joining", "no seed has answered yet") \
	X(ALONE, "alone", "no other member, and no seed to join") \
	X(HEALTHY, "healthy", "nothing needs attention")
enum kith_call_state {
#define X(upper, word, help) KITH_CALL_STATE_##upper,
	KITH_CALL_STATES(X)
#undef X
	KITH_CALL_STATE_COUNT
};

/* How asking a seed ended: enum kith_seed_result, and two that the daemon adds. Columns: name,
 * word, sentence, cure. */
#define KITH_CALL_SEEDS(X) \
	X(JOINED, "joined", "joined", "") \
	X(REFUSED, "refused", "connection refused: nothing listens there, or a firewall rejects it", \
	  "start kithd there or correct the port; or use another seed: kith join ADDRESS") \
	X(TIMEOUT, "timeout", "no answer in time: host down, wrong address, a firewall, or a low MTU", \
	  "check the address, open its TCP and UDP port, and check the path's MTU; or: kith join ADDRESS") \
	X(CLOSED, "closed", \
	  "it hung up: it has another cluster key, does not trust this host, or is just starting", \
	  "compare kith key list on both hosts; kith status on the seed names the reason") \
	X(UNTRUSTED, "untrusted", "its certificate has expired, or is not from a trusted authority", \
	  "compare kith authority list and the clocks of both hosts, or correct the address") \
	X(BUSY, "busy", "it is busy and redirected this host to other members", "") \
	X(SELF, "self", "the address belongs to this host", "") \
	X(EXPIRED, "expired", "its record is expired or dated in the future: compare the clocks", \
	  "set the clock that is wrong: chronyc makestep, or timedatectl") \
	X(FULL, "full", \
	  "its member table is full (raise limits.max-members there), or this host's ticket is used up", \
	  "kith status on the seed shows which") \
	X(OVERFLOW, "overflow", \
	  "it knows more members than the local table holds; raise limits.max-members here", \
	  "restart kithd after the change") \
	X(UNRESOLVED, "unresolved", "the name has no address", "") \
	X(PENDING, "pending", "no answer yet; kithd keeps trying", "")
enum kith_call_seed {
#define X(upper, word, text, hint) KITH_CALL_SEED_##upper,
	KITH_CALL_SEEDS(X)
#undef X
	KITH_CALL_SEED_COUNT
};

/* How one way of a ping ended: enum kith_ping_result. Columns: name, word, what follows "direct". */
#define KITH_CALL_PINGS(X) \
	X(ANSWERED, "answered", "answered") \
	X(SILENT, "silent", "no answer") \
	X(NACKED, "nacked", "the relay got no answer") \
	X(REFUSED, "refused", "refused") \
	X(CLOSED, "closed", "hung up") \
	X(UNTRIED, "untried", "not tried")

/* Whose packets are dropped. Columns: name (enum kith_dropped), problem, what follows "packets from
 * 10.0.0.9 ". */
#define KITH_CALL_DROPPED(X) \
	X(KEY, UNKNOWN_KEY, "use an unknown cluster key, or are damaged") \
	X(MEMBER, NOT_MEMBER, "come from a member that has left, or whose record has expired") \
	X(CERTIFICATE, CERTIFICATE_UNTRUSTED, "carry a certificate that is expired or from an untrusted authority") \
	X(SCOPE, OUTSIDE_SCOPE, "carry a name, zone, service or revocation outside their authority's scope") \
	X(EXPIRED, RECORD_EXPIRED, "carry a record that is expired or dated in the future") \
	X(MALFORMED, MEMBER_MALFORMED, "are malformed, although they come from a member") \
	X(FORGED, MEMBER_FORGES, "carry records with bad signatures, although they come from a member") \
	X(FULL, TABLE_FULL, "come from a host that cannot join: the member table is full") \
	X(TICKET, TICKET_FULL, "come from a host whose ticket is at its member limit")

/* What `kith why` concludes. Columns: name, word, sentence, hint (NODE becomes the member). */
#define KITH_CALL_VERDICTS(X) \
	X(SELF, "self", "this host itself", "") \
	X(ANSWERS, "answers", "it answers", "") \
	X(UNPROVEN, "unproven", "it is not suspected, but this host has had no packet from it yet", "") \
	X(DISPUTED, "disputed", "it is often suspected and refutes each time: packets are being lost", \
	  "kith ping NODE tests each path; check that host's network and CPU load") \
	X(INDIRECT, "indirect", "it answers only through relays: the direct path is broken", \
	  "kith ping NODE tests each path; check firewalls and routes between the two hosts") \
	X(NAT, "nat", "it answers from behind NAT, so this host's answers omit its instances", "") \
	X(RELAYED, "relayed", "only a relay reaches it, so this host's answers omit its instances", "") \
	X(PENDING, "pending", "this host is still testing whether it has a direct path to it", "") \
	X(NO_HUB, "no_hub", "this host reaches neither it nor a hub, so its state may be out of date", \
	  "see kith status") \
	X(SLOW, "slow", "it answers, but much more slowly than other members", \
	  "check the load on that host and its network") \
	X(DOUBTED, "doubted", "some probes failed, but too few to suspect it", "") \
	X(FLAPPING, "flapping", \
	  "it failed and recovered repeatedly; it is quarantined until it is stable", \
	  "repair its host or its network; kith release NODE ends the quarantine now") \
	X(SUSPECT_SILENT, "suspect_silent", "it does not answer; it can still refute the suspicion", "") \
	X(SUSPECT_REFUSED, "suspect_refused", \
	  "its host is up, but kithd is not; it can still refute the suspicion", "") \
	X(HOST_UP_DAEMON_DOWN, "host_up_daemon_down", "its host is up, but kithd is not", \
	  "on that host: systemctl status kithd") \
	X(ONE_WAY, "one_way", "its packets arrive, but it answers no probes: it cannot receive", \
	  "on that host: check that the firewall allows incoming UDP and TCP on port PORT") \
	X(STOPPED, "stopped", \
	  "its host accepts connections, but kithd does not answer: it is stalled, or the link is full", \
	  "on that host: check whether kithd is suspended, or out of CPU or memory; then check the link") \
	X(CUT_OFF, "cut_off", "it and many other members do not answer: this host may be cut off", \
	  "check this host's network; kith status shows how many members it still reaches") \
	X(SEND_FAILED, "send_failed", "this host cannot send datagrams to it", \
	  "check this host's addresses, routes and outgoing rules; kith status shows the error") \
	X(UNKNOWN, "unknown", "it failed before this host restarted, and has not been probed since", "") \
	X(SILENT, "silent", "it does not answer: host down, cut off, or a firewall", \
	  "check that the host is up, its UDP and TCP ports are open, and its network.advertise is correct") \
	X(EXPIRED, "expired", "its certificate has expired", \
	  "on the host with the authority file: kith renew NODE --file; a ticket's host needs a new ticket") \
	X(SELF_EXPIRED, "self_expired", "this host's certificate has expired, so the member refuses it", \
	  "see kith status") \
	X(CLOCK, "clock", "its clock is over a day from this host's, so one refuses the other's records", \
	  "kith status on both hosts shows the wrong clock; set it: chronyc makestep, or timedatectl") \
	X(NO_UDP, "udp_blocked", \
	  "it answers over TCP only: a firewall blocks UDP, or many packets are lost", \
	  "allow UDP to its port PORT, and back to this host's; kith ping NODE tests each path") \
	X(NO_TCP, "tcp_blocked", \
	  "it answers, but TCP connections fail: a firewall blocks TCP, or many packets are lost", \
	  "allow TCP to its port PORT, and back to this host's; kith ping NODE tests the way there") \
	X(CLOSED, "closed", \
	  "it answers, but a service's port drops or refuses this host's TCP connections", \
	  "allow this host to reach its services; kith status names a closed port") \
	X(TOO_OLD, "too_old", "it runs a release before " KITH_FLOOR_RELEASE ", so answers may be wrong", \
	  KITH_FLOOR_CURE) \
	X(SHUT_DOWN, "shut_down", "its host announced a shutdown, and has not come back", \
	  "start that host; if it is gone for good: kith forget NODE --everywhere") \
	X(NOT_RESTARTED, "not_restarted", "its kithd announced a restart, and has not come back", \
	  "on that host: systemctl start kithd; if it is gone for good: kith forget NODE --everywhere") \
	X(ASLEEP, "asleep", "it is asleep or away, which its node.absence allows", "") \
	X(RESTARTING, "restarting", "it announced a restart", "") \
	X(LEFT, "left", "it left the cluster gracefully", "")
enum kith_call_verdict {
#define X(upper, word, text, hint) KITH_CALL_VERDICT_##upper,
	KITH_CALL_VERDICTS(X)
#undef X
	KITH_CALL_VERDICT_COUNT
};

#endif
