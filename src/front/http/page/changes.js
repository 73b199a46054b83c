/* SPDX-License-Identifier: ISC */
/* Draws the recent changes. */

const CHANGES = 50;
const outcome = c => c.change === "removed" ? "" : ": " + joined([...new Set([c.maintenance ? "drained" : c.health,
	c.reason && (c.shown_state || c.reason), c.breaker && "breaker " + c.breaker])], ", ");

let news = [], newsCount = 0;
function drawChanges(changes) {
	newsCount += changes.length;
	news = [...changes.reverse(), ...news].slice(0, CHANGES);
	by("news").hidden = news.length === 0;
	list(by("changes"), news, c => c.index, c => dated(c.at, c.kind === "member"
		? `${c.node} ${c.shown_state || c.cause.replace("reaped", "forgotten")}${c.by ? ", reported by " + c.by.name : ""}`
		: `${c.service}${c.id === c.service ? "" : "/" + c.id} on ${c.node} ${c.change}${outcome(c)}`));
	put(by("more-news"), more(newsCount - CHANGES));
}
