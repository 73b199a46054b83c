/* SPDX-License-Identifier: ISC */
/* Draws the table of members, and the card of one. */

const EVIDENCE = 8;
let chosen = {}; /* the selected member; without an id, this host */

function choose(id) {
	chosen = {id, isNew: true};
	hurry.abort();
}

const evidence = w => w.kind === "status" ? `${w.from} → ${w.to}`
	: w.kind === "verdict" ? `declared failed by ${w.by.name}`
	: w.kind === "restored" ? "this host restarted" : w.kind === "answer" ? "answered"
	: `${w.refusal ? "refused" : "did not answer"} ${w.by ? w.by.name : "this host"}`;

function drawFacts(name, word, text, facts, why = []) {
	put(by("name"), name + word, shape(word), name);
	put(by("verdict-of"), text);
	list(by("facts"), Object.entries(facts).filter(f => f[1]).flatMap(([k, v]) => [["dt", k], ["dd", v, k]]),
		([tag, a, k]) => tag + (k || a), ([tag]) => make(tag), (e, [, text]) => put(e, text));
	list(by("evidence"), why.slice(-EVIDENCE).reverse(), w => w.at + evidence(w), w => dated(w.at, evidence(w)));
	put(by("more-evidence"), more(why.length - EVIDENCE));
}

/* Returns the selected member, unless that is this host. A forgotten or revoked member ends the selection. */
async function drawCard({self: me, sync}, choice) {
	const {member: m, message, hint, why} = choice.id ? await ask("why/" + choice.id).catch(refusal) : {};
	by("back").hidden = !m?.addrs || m.self;
	if (by("back").hidden) {
		const days = Math.floor(me.certificate_left_s / 86400);
		choice.id = null;
		drawFacts(me.name, me.state, "this host", {Zone: me.zone, Address: me.addrs.join(" "),
			Uptime: span(1000 * me.uptime_s), "Self-health": me.self_health ? me.self_health + " of 8, 0 is best" : "good",
			"Last answer": ago(sync.answered_age_ms), Certificate: days < 0 ? "expired" : count(days, "day") + " left"});
		return null;
	}
	drawFacts(m.name, state(m), joined([message, hint], "\n"), {
		State: (state(m) === "drained" ? m.state : state(m))
			+ (m.reach === "none" || m.quarantined_ms ? "" : " for " + span(m.state_age_ms)),
		Host: (m.drained || m.drained_until) && (m.drained ? "" : "was ") + drain(m, m.drain_reason),
		Zone: m.zone, Address: m.addrs.join(" "), "Round trip": path(m), "Last seen": seen(m),
		Certificate: "until " + m.certificate_not_after.slice(0, 10)}, why);
	return m;
}

function drawTable(members, total) {
	put(by("count"), worstOf(members.length, total, "member"));
	list(by("members"), members, m => m.id, m => {
		const name = make("button", {}, m.name);
		name.addEventListener("click", () => choose(m.id));
		return make("tr", {}, make("td"), make("td", {}, name), ...[1, 2, 3, 4, 5, 6].map(() => make("td")));
	}, (row, m) => {
		const [word, , ...cells] = row.children;
		put(word, state(m), shape(state(m)), state(m));
		row.className = m.id === chosen.id ? "chosen" : "";
		[m.zone, m.self ? "this host" : path(m), seen(m), m.addrs[0] || "",
			Object.entries(m.tags).map(t => t.join("=")).join(" "), m.version].forEach((text, i) => put(cells[i], text));
	});
}

/* Names of members are in lower case. A search without wildcards means any part of a name. */
const glob = text => (/[*?]/.test(text) ? text : `*${text}*`).toLowerCase();

/* Turns each name of a filter into a glob, unless it is an operand. kithd takes one word on each line. */
function withGlobs(text) {
	const OPERATOR = /^([=!<>]=|[<>]|in|is|contains|matches)$/, KEYWORD = /^(and|or|not|empty)$/;
	const words = text.match(/(?:"[^"]*"|'[^']*'|[^\s()])+|[()]/g) || [];
	return words.map((word, i) => {
		const near = [words[i - 1], word, words[words[i + 1] === "not" ? i + 2 : i + 1]];
		const isName = /^[\w.*?-]+$/.test(word) && !KEYWORD.test(word) && !near.some(w => OPERATOR.test(w));
		return isName ? glob(word) : word;
	}).join("\n");
}

/* A refused filter selects all members. */
async function drawMembers({status}) {
	const bad = "state=suspect,failed,quarantined not state=asleep,offline,replaced,departed", choice = chosen;
	const found = await askWorstFirst("members", {}, bad, withGlobs(by("filter").value)).catch(refusal);
	const {rows, total} = found.rows ? found : await askWorstFirst("members", {}, bad);
	const rank = m => Object.keys(STATES).indexOf(lookOf(state(m)));
	put(by("refused"), found.rows ? "" : found.message.replace(/^filter, character \d+/, "Filter ignored"));
	drawTable(rows.sort((a, b) => rank(a) - rank(b)), total);
	const member = await drawCard(status, choice);
	drawMap(rows, total, member?.coordinate ? member : (await ask("members/" + status.self.id)).member);
	if (choice.isNew) {
		by("who").focus({preventScroll: true});
		by("who").scrollIntoView({block: "nearest"});
	}
	choice.isNew = false;
}

by("back").addEventListener("click", () => choose(null));
