/* SPDX-License-Identifier: ISC */
/* Turns states, numbers and times into words. */
"use strict";

const STATES = { /* by their look, the worst first */
	bad: "isolated failed overdue unconfirmed quarantined critical ejected closed silent",
	warn: "degraded suspect warning stale",
	wait: "joining starting restarting alone leaving unknown",
	ok: "healthy alive passing",
	off: "left drained offline asleep replaced departed unreachable absent",
};
const lookOf = state => Object.keys(STATES).find(look => STATES[look].split(" ").includes(state));
const PATHS = {pending: "testing", nat: "behind NAT", relayed: "via relay", none: "no hub"};
const REASONS = {
	unconfirmed: "the host is reported as failed", silent: "the host does not answer probes",
	ejected: "after failed requests", quarantined: "the host failed too often",
	closed: "the port does not reply",
};

function span(ms) {
	const s = ms / 1000;
	return s < 9.95 ? s.toFixed(1) + " s" : s < 100 ? Math.round(s) + " s" : s < 6000 ? Math.round(s / 60) + " min"
		: s < 172800 ? Math.round(s / 3600) + " h" : Math.round(s / 86400) + " days";
}
const ago = ms => ms === null ? "never" : span(ms) + " ago";
const trip = us => us < 995 ? (us / 1000).toFixed(2) + " ms" : us < 9950 ? (us / 1000).toFixed(1) + " ms"
	: Math.round(us / 1000) + " ms";
const clock = at => new Date(at).toLocaleTimeString([], {hour12: false});
const short = name => name.length > 16 ? name.slice(0, 7) + "…" + name.slice(-8) : name;
const count = (n, one) => `${n.toLocaleString("en")} ${one}${n === 1 ? "" : "s"}`;
const part = (n, all, one) => `${n.toLocaleString("en")} of ${count(all, one)}`;
const more = n => n > 0 ? `and ${n.toLocaleString("en")} more` : "";
const some = (all, n) => all.length > n ? [...all.slice(0, n), more(all.length - n)] : all;
const worstOf = (n, all, one) => n < all ? `The worst ${count(n, one)} (${(all - n).toLocaleString("en")} more not shown)`
	: count(all, one);
const joined = (texts, between) => texts.filter(t => t).join(between);
const state = m => m.shown_state || m.state;
const path = m => joined([m.rtt_us !== null && trip(m.rtt_us), PATHS[m.reach]], ", ");
const seen = m => m.self ? "" : m.restored ? "before the restart" : ago(m.seen_age_ms);
/* An instance shares the word for its host's absence. A fault in a branch matters more than a missing path. */
const cause = s => s.reason !== "unreachable" ? s.shown_state || s.reason : s.maintenance ? "drained"
	: s.health === "critical" ? s.health : s.reason;
const plain = code => code?.replaceAll("_", " ");
const address = ({addrs: [a = ""], port}) => !port ? a : a.includes(":") ? `[${a}]:${port}` : `${a}:${port}`;
/* The host alone names an instance whose id is the service's name. */
const instance = s => s.meta.container ? `container ${s.meta.container} on ${s.node}`
	: s.id === s.name ? s.node : `${s.id} on ${s.node}`;
const until = it => it.drained_until ? " until " + new Date(it.drained_until).toLocaleString([], {hour12: false}) : "";
const drain = (it, reason) => joined(["drained" + until(it), reason], ": ");
