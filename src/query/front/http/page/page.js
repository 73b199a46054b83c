/* SPDX-License-Identifier: ISC */
"use strict";

const LIMIT = 500, CHANGES = 50, EVIDENCE = 8, LOST = 5, CAUSES = 3, WAIT_MS = 5000, STALE_S = 12;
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
const by = id => document.getElementById(id);
let chosen = {}; /* the selected member; without an id, this host */

/* --- elements --- */

const SVG = new Set(["svg", "use", "g", "circle", "line", "polyline", "text"]);

function make(tag, attributes = {}, ...children) {
	const element = SVG.has(tag) ? document.createElementNS("http://www.w3.org/2000/svg", tag)
		: document.createElement(tag);
	for (const [name, value] of Object.entries(attributes))
		element.setAttribute(name, value);
	element.append(...children);
	return element;
}

const shape = state => make("svg", {class: "shape " + lookOf(state), "aria-hidden": true},
	make("use", {href: "#" + lookOf(state)}));

const dated = (at, text) => make("li", {}, make("time", {}, clock(at)), " ", text);

/* Text, or elements, only if they are others than before: `mark` says what they show. */
function put(element, mark, ...children) {
	if (element.mark === mark)
		return;
	element.mark = mark;
	element.replaceChildren(...children.length > 0 ? children : [mark]);
}

/* Makes the children of `parent` those of `items`, in their order. One that moves keeps the focus. */
function list(parent, items, key, create, fill = () => {}) {
	const old = parent.items || new Map(), now = new Map(), focused = document.activeElement;
	for (const item of items)
		now.set(key(item), item);
	if (!parent.items)
		parent.replaceChildren();
	for (const [k, element] of old)
		if (!now.has(k))
			element.remove();
	parent.items = new Map();
	let next = parent.firstChild;
	for (const [k, item] of now) {
		const element = old.get(k) || create(item);
		if (element === next)
			next = next.nextSibling;
		else
			parent.insertBefore(element, next);
		parent.items.set(k, element);
		fill(element, item);
	}
	if (focused !== document.activeElement)
		focused.focus({preventScroll: true});
}

/* --- words --- */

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
const until = it => it.drained_until ? " until " + new Date(it.drained_until).toLocaleString([], {hour12: false}) : "";
const drain = (it, reason) => joined(["drained" + until(it), reason], ": ");

/* --- the map --- */
/* ../README.md explains its layout. */
const REACH = 265, CORE = 62;
let axes = [[1, 0, 0, 0], [0, 1, 0, 0]], spots = new Map();

const dot = (a, b) => a.reduce((sum, x, i) => sum + x * b[i], 0);
const scaled = (a, by) => a.map(x => x * by);
const plus = (a, b) => a.map((x, i) => x + b[i]);
const minus = (a, b) => plus(a, scaled(b, -1));
const length = a => Math.hypot(...a);
const mean1 = all => all.reduce((a, b) => a + b, 0) / all.length;
const mean = all => scaled(all.reduce(plus, [0, 0, 0, 0]), 1 / (all.length || 1));

function distance(m, origin) {
	const a = m.coordinate, b = origin.coordinate;
	return origin.self && m.rtt_us || length(minus(a.at_us, b.at_us)) + a.height_us + b.height_us;
}

function turn(points) {
	const middle = mean(points), centred = points.map(p => minus(p, middle));
	for (let i = 0; i < 20; i++)
		axes = axes.map((axis, n) => {
			let next = centred.reduce((sum, p) => plus(sum, scaled(p, dot(p, axis))), scaled(axis, 1e-6));
			if (n > 0)
				next = minus(next, scaled(axes[0], dot(next, axes[0])));
			return length(next) > 0 ? scaled(next, 1 / length(next)) : axis;
		});
	return middle;
}

function scale(distances) {
	const steps = [];
	const low = Math.max(50, Math.min(1e6, ...distances)), high = Math.max(4 * low, ...distances);
	for (let ten = 10; steps.length === 0 || steps.at(-1) < high; ten *= 10)
		steps.push(...[1, 2, 5].map(n => n * ten));
	const from = steps.findLastIndex(s => s <= low), to = steps.findIndex(s => s >= high);
	const every = Math.ceil((to - from) / 4);
	const radius = us => CORE + (REACH - CORE) * Math.log(Math.max(us, steps[from]) / steps[from]) /
		Math.log(steps[to] / steps[from]);
	return {radius, rings: steps.filter((s, i) => i >= from && i <= to && (to - i) % every === 0)};
}

function aims(members, origin) {
	const placed = members.filter(m => m.coordinate && m.id !== origin.id);
	const {radius, rings} = scale(placed.map(m => distance(m, origin)));
	const towards = m => {
		const way = minus(m.coordinate.at_us, origin.coordinate.at_us);
		return scaled(way, 1 / (length(way) || 1));
	};
	const zones = Map.groupBy(placed.filter(m => m.zone && m.zone !== origin.zone), m => m.zone);
	const centres = new Map([...zones].map(([z, its]) => [z, mean(its.map(towards))]));
	const points = new Map(placed.map(m => [m, centres.has(m.zone)
		? plus(scaled(towards(m), .15), scaled(centres.get(m.zone), .85)) : towards(m)]));
	const middle = turn([...(centres.size > 1 ? centres : points).values()]);
	const all = members.map((m, i) => {
		const near = points.has(m) ? [m] : placed.filter(p => p.zone === m.zone && m.zone !== "");
		const way = minus(mean(near.map(p => points.get(p))), middle);
		const angle = near.length > 0 ? Math.atan2(dot(way, axes[1]), dot(way, axes[0])) : i * 2.4;
		const r = m.id === origin.id ? 0
			: near.length > 0 ? mean1(near.map(p => radius(distance(p, origin)))) : REACH + 25;
		return {m, x: r * Math.cos(angle), y: r * Math.sin(angle)};
	});
	return {all, rings: rings.map(us => ({us, r: radius(us)}))};
}

function settle(all, width, height) {
	const passes = Math.min(120, Math.ceil(4e6 / (all.length ** 2 + 1)));
	for (const a of all)
		[a.toX, a.toY, a.x, a.y] = [a.x, a.y, ...(spots.get(a.m.id) || [a.x, a.y])];
	for (let pass = 0; pass < passes; pass++) {
		for (const a of all) {
			a.x += (a.toX - a.x) * .15;
			a.y += (a.toY - a.y) * .15;
		}
		for (let i = 0; i < all.length; i++)
			for (let j = 0; j < i; j++) {
				const a = all[i], b = all[j];
				const room = a.m.zone === b.m.zone ? 1 : 1.4;
				const dx = (a.x - b.x) / width / room || .01 * (i % 7 - 3), dy = (a.y - b.y) / height / room || .01;
				const apart = Math.hypot(dx, dy);
				if (apart >= 1)
					continue;
				const push = (1 - apart) / apart / 2;
				a.x += dx * push * width, a.y += dy * push * height;
				b.x -= dx * push * width, b.y -= dy * push * height;
			}
	}
	spots = new Map(all.map(a => [a.m.id, [a.x, a.y]]));
}

function move(element, x, y) {
	element.style.transform = `translate(${x.toFixed(1)}px, ${y.toFixed(1)}px)`;
	element.at = {x, y};
}

function thinOut() {
	const shown = [], texts = ["dots", "names", "rings"].flatMap(id => [...by(id).querySelectorAll("text")].reverse());
	for (const [text, a] of texts.map(t => [t, t.getBBox()]).filter(([, a]) => a.width)) {
		const {x, y} = text.at || text.parentNode.at;
		a.x += x, a.y += y;
		if (!text.classList.toggle("covered", shown.some(b => a.x < b.x + b.width && b.x < a.x + a.width &&
			Math.abs(a.y - b.y) < .8 * a.height)))
			shown.push(a);
	}
}

function drawZones(all) {
	const zones = Map.groupBy(all.filter(a => a.m.zone), a => a.m.zone), names = [...zones.keys()].sort();
	list(by("zones"), names, z => z, () => make("g", {class: "area"}), (g, z) => {
		/* Hues run from green to violet, because red and amber mean trouble. */
		g.style.fill = `hsl(${150 + (60 + names.indexOf(z) * 71) % 115} var(--zone) var(--zone-light))`;
		list(g, zones.get(z), a => a.m.id, () => make("circle"), (c, a) => move(c, a.x, a.y));
	});
	/* Its name takes the first free place on a spiral around the zone's middle. */
	const taken = all.map(({x, y}) => ({x, y: y + 12, half: all.length > 40 ? 8 : 32}));
	list(by("names"), names, z => z, z => make("text", {}, short(z)), (text, z) => {
		const its = zones.get(z), x = mean1(its.map(a => a.x)), y = mean1(its.map(a => a.y));
		const half = text.getBBox().width / 2, angle = Math.atan2(y, x);
		const isFree = p => Math.abs(p.x) + half < 370 && Math.abs(p.y) < 285 &&
			taken.every(t => Math.abs(t.x - p.x) > t.half + half || Math.abs(t.y - p.y) > 28);
		const place = [...Array(500).keys()].map(i => ({half, x: x + (30 + i) * Math.cos(angle + i / 2),
			y: y + (30 + i) * Math.sin(angle + i / 2)})).find(isFree) || {x, y, half};
		taken.push(place);
		move(text, place.x, place.y);
	});
}

function drawRings(rings, all) {
	const ways = [...Array(12).keys()].map(i => [Math.cos(i * Math.PI / 6), Math.sin(i * Math.PI / 6)]);
	const room = ([x, y]) => Math.min(...rings.flatMap(({r}) => all.map(a => Math.hypot(x * r - a.x, y * r - a.y))));
	const [x, y] = ways.reduce((best, way) => room(way) > room(best) ? way : best);
	list(by("rings"), rings, r => r.us, r => make("g", {}, make("circle"), make("text", {}, r.us / 1000 + " ms")),
		(g, {r}) => {
			g.firstChild.setAttribute("r", r);
			move(g.lastChild, x * r, y * r + 4);
		});
}

function drawMap(members, total, origin) {
	/* Once shown, the map stays, or a filter would move the page. */
	by("where").hidden &&= !origin.coordinate || !members.some(m => m.coordinate && m.id !== origin.id);
	if (by("where").hidden || !origin.coordinate)
		return;
	const isCrowd = members.length > 40, {all, rings} = aims(members, origin);
	settle(all, isCrowd ? 17 : 64, isCrowd ? 17 : 32);
	by("dots").setAttribute("class", isCrowd ? "crowd" : "");
	drawRings(rings, all);
	drawZones(all);
	list(by("dots"), all.reverse(), a => a.m.id, a => { /* the worst come first, and lie on top */
		const g = make("g", {}, make("line"), make("circle", {class: "halo", r: 10}),
			make("use", {x: -8, y: -8, width: 16, height: 16}), make("text", {y: 20}));
		g.addEventListener("click", () => choose(a.m.id));
		return g;
	}, (g, {m, x, y}) => {
		const look = lookOf(state(m));
		g.setAttribute("class", `dot ${look}${m.id === (chosen.id || origin.id) ? " chosen" : ""}`);
		g.children[0].setAttribute("x2", -x);
		g.children[0].setAttribute("y2", -y);
		g.children[2].setAttribute("href", "#" + look);
		put(g.children[3], short(m.name));
		move(g, x, y);
	});
	thinOut();
	put(by("caption"), worstOf(members.length, total, "member") +
		`. Distance shows the round-trip time from ${origin.name}. Select a member to centre it.`);
}

/* --- the rest of the page --- */

const problem = p => make("li", {class: p.note ? "wait" : "warn"},
	(p.member ? p.member + ": " : "") + p.message, " ", ...p.hint ? [make("kbd", {}, p.hint)] : []);

const excused = c => c.retired + c.elsewhere;
/* A drain is no loss. A service that fails open counts critical instances as usable, but has lost all. */
const lostOf = c => c.fails_open ? c.instances : c.instances - c.usable - excused(c) - c.drained;
const share = c => excused(c) === c.instances ? "absent"
	: lostOf(c) ? c.fails_open || c.usable + c.elsewhere === 0 ? "critical" : "warning"
	: c.warning || c.stale || c.doubtful || c.drained && !c.usable ? "warning" : "passing";
const tally = (counts, ...keys) => keys.map(key => {
	const n = counts.reduce((sum, c) => sum + (c[key] || 0), 0);
	return n && `${n.toLocaleString("en")} ${key}`;
});

async function askCounts(words) {
	const {counts, total} = await ask("counts", words);
	return {total, counts: counts.map(c => ({elsewhere: 0, drained: 0, ...c}))};
}

async function askView() {
	const status = await ask("status");
	const services = status.sync.ready ? await askCounts() : {counts: [], total: 0};
	const left = c => c.fails_open ? 0 : c.usable / c.instances;
	return {status, services, lost: services.counts.filter(lostOf).sort((a, b) => left(a) - left(b))};
}

/* Lists the worst services, each with its hosts by cause. */
async function drawLost({lost}) {
	const worst = await Promise.all(lost.slice(0, LOST).map(async c => {
		const {services} = await ask("services", {name: c.name, filter: "state!=passing state!=warning"});
		const causes = Map.groupBy(services.filter(s => !s.usable || c.fails_open), s => {
			const word = cause(s), detail = REASONS[word] || word === "critical" && s.note;
			return detail ? `${word} (${detail})` : word;
		});
		causes.delete("unreachable");
		causes.delete("drained");
		return {c, lines: [c.fails_open ? `${c.name}: no instance passes, so it fails open`
			: `${c.name}: ${part(lostOf(c), c.instances, "instance")} out`,
			...some([...causes].map(([why, its]) =>
				`${some([...new Set(its.map(s => s.node))], CAUSES).join(", ")}: ${why}`), CAUSES)]};
	}));
	list(by("lost"), worst, w => w.c.name, () => make("ul"), (ul, {c, lines}) => {
		ul.className = lookOf(share(c));
		list(ul, lines, line => line, line => make("li", {}, line));
	});
	put(by("more-lost"), more(lost.length - LOST));
}

async function drawDrains({services: {counts}}) {
	const hosts = (await ask("members", {limit: LIMIT, filter: "state=drained,offline"})).members.filter(m => m.drained);
	const {services = []} = counts.some(c => c.drained) && await ask("services", {limit: LIMIT, filter: "state=drained"});
	put(by("drains"), [...some(hosts.map(m => `${m.name} is ${drain(m, m.drain_reason)}`), LOST),
		...some(services.filter(s => !hosts.some(m => m.id === s.node_id))
			.map(s => `${s.id} on ${s.node} is ${drain(s, s.note)}`), LOST)].join("\n"));
}

/* An isolated host cannot tell what the services have lost, so its own state stays first. */
function drawStatus({status: s, lost, services}) {
	const {alive, asleep} = s.members, {instances, unusable} = s.services || {};
	const host = `${s.self.name} in ${s.cluster.name} is `, leads = lost.length > 0 && s.state !== "isolated";
	const [subject, verdict, word] = !leads ? [host, s.state, s.state]
		: [lost.length > 1 ? lost.length + " services have " : lost[0].name + " has ", "lost instances", share(lost[0])];
	title = {verdict, cluster: s.cluster.name};
	put(by("verdict"), subject + word, shape(word), subject, make("b", {class: lookOf(word)}, verdict));
	put(by("summary"), joined([leads && host + s.state, s.message, count(alive, "member") + " alive",
		asleep && `${asleep.toLocaleString("en")} asleep`, instances && part(instances - unusable, instances, "instance") +
			(services.counts.some(c => c.elsewhere) ? " usable here" : " usable"),
		...tally(services.counts, "warning", "stale", "doubtful")], " · "));
	list(by("problems"), s.problems, p => p.code + p.member + p.message, problem);
	put(by("seen"), `View from ${s.self.name}, kithd ${s.self.version}`);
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

async function drawInstances(ul, name) {
	const {rows, total} = await askWorstFirst("services", {all: true, name}, "state!=passing");
	list(ul, rows, s => s.node_id + s.id, () => make("li"), (li, s) => {
		const word = s.stale ? "stale" : cause(s);
		const where = joined([`${s.node} ${s.addrs[0] || ""}${s.port ? ":" + s.port : ""} ${word}`
			+ (word === "drained" ? until(s) : ""), s.note, s.superseded && "superseded",
			s.weight_overridden ? `weight ${s.weight} (overridden)` : s.overridden && "overridden"], ", ");
		put(li, where, shape(word), where);
	});
	put(ul.previousSibling, total > rows.length ? worstOf(rows.length, total, "instance") : "");
}

const opened = new Set(); /* names: a row goes while kithd restarts */

/* kithd counts the instances, and lists only those of an opened service. */
async function drawServices({services}) {
	by("what").hidden = !services.total;
	const text = by("search").value.trim();
	const {counts, total} = text && services.total ? await askCounts({name: glob(text), lower_case: true}) : services;
	put(by("found"), worstOf(counts.length, total, "service"));
	list(by("services"), counts, c => c.name, c => make("details", opened.has(c.name) ? {open: ""} : {},
		make("summary", {}, make("b", {}, c.name), make("span")), make("p"), make("ul")), (details, c) => {
		const text = joined([`${c.usable} of ${c.instances}`, c.fails_open && "fails open",
			...tally([c], "warning", "stale", "doubtful", "drained", "elsewhere")], ", ");
		details.ontoggle = () => {
			opened[details.open ? "add" : "delete"](c.name);
			hurry.abort();
		};
		put(details.querySelector("span"), text + share(c), text, " ", shape(share(c)));
	});
	for (const [name, details] of by("services").items)
		if (details.open)
			await drawInstances(details.lastChild, name);
}

const outcome = c => c.change === "removed" ? "" : ": " + joined([...new Set([c.maintenance ? "drained" : c.health,
	c.reason && (c.shown_state || c.reason), c.breaker && "breaker " + c.breaker])], ", ");

let news = [], newsCount = 0;
function drawChanges(changes) {
	newsCount += changes.length;
	news = [...changes.reverse(), ...news].slice(0, CHANGES);
	by("news").hidden = news.length === 0;
	list(by("changes"), news, c => c.index, c => dated(c.at, c.kind === "member"
		? `${c.node} ${c.shown_state || c.cause.replace("reaped", "forgotten")}${c.by ? ", reported by " + c.by.name : ""}`
		: `${c.service} on ${c.node} ${c.change}${outcome(c)}`));
	put(by("more-news"), more(newsCount - CHANGES));
}

/* --- lines --- */

const EVERY_MS = 5000, SAMPLES = 180;
const RATE = "s"; /* for each second */
const LINES = { /* title: what rises, for each of what, as text */
	"Probe round trip": ["probe_rtt_seconds_sum", "probe_rtt_seconds_count", v => trip(1e6 * v)],
	"Event loop lag": ["loop_lag_seconds_sum", "loop_lag_seconds_count", v => trip(1e6 * v)],
	"Traffic in and out": ["(?:stream_)?bytes_(?:received|sent)_total", RATE, v => (v / 1000).toFixed(1) + " KB/s"],
	"Packets dropped": ["drops_total", RATE, v => v.toFixed(1) + "/s"],
};
const samples = [];

async function drawLines() {
	const now = performance.now();
	if (samples.length > 0 && now - samples.at(-1).at < EVERY_MS)
		return;
	const text = await (await get("metrics")).text();
	const sum = name => name === RATE ? now / 1000 : [...text.matchAll(RegExp(`^kith_${name}(?:{.*})? (.*)$`, "gm"))]
		.reduce((all, found) => all + Number(found[1]), 0);
	const sums = Object.values(LINES).map(([what, each]) => [sum(what), sum(each)]);
	if (samples.length > 0 && sums.some(([what], i) => what < samples.at(-1).sums[i][0]))
		samples.length = 0; /* kithd has restarted, and counts from 0 */
	samples.push({at: now, sums});
	if (samples.length > SAMPLES)
		samples.shift();
	by("course").hidden = samples.length < 3;
	list(by("lines"), Object.keys(LINES).map((title, i) => [title, i]), l => l[0], ([title]) => make("div", {},
		make("dt", {}, title), make("svg", {viewBox: "0 0 180 20", preserveAspectRatio: "none", "aria-hidden": true},
			make("polyline")), make("dd")), (div, [title, i]) => {
		const values = samples.slice(1).map((s, n) => (s.sums[i][0] - samples[n].sums[i][0]) /
			(s.sums[i][1] - samples[n].sums[i][1] || 1)), most = Math.max(...values, 1e-9);
		div.querySelector("polyline").setAttribute("points",
			values.map((v, n) => `${180 * n / (values.length - 1 || 1)} ${19 - 18 * v / most}`).join());
		put(div.lastChild, LINES[title][2](values.at(-1) || 0));
	});
}

/* --- turns --- */

let heard = performance.now(), hurry = new AbortController(), title = {verdict: "kith"};

const get = (path, signal = AbortSignal.timeout(2 * WAIT_MS)) => fetch(path, {signal, cache: "no-store"});

async function ask(call, words, signal) {
	const answer = await (await get(`kith/v1/${call}?${new URLSearchParams(words)}`, signal)).json();
	if (!answer.ok)
		throw Object.assign(new Error(answer.error.message), {isRefusal: true});
	heard = performance.now();
	return answer;
}

/* For catch(): returns kithd's refusal as a result, and passes on every other error. */
const refusal = error => error.isRefusal ? error : Promise.reject(error);

function choose(id) {
	chosen = {id, isNew: true};
	hurry.abort();
}

/* If not all rows fit, those that match the filter `bad` come first. */
async function askWorstFirst(call, words, bad, filter = "") {
	const {[call]: rows, total, next} = await ask(call, {...words, limit: LIMIT, filter});
	const both = filter ? `(${filter}) and ${bad}` : bad;
	const worst = next ? (await ask(call, {...words, limit: LIMIT / 2, filter: both}))[call] : [];
	return {total, rows: [...new Map([...worst, ...rows].map(r => [r.id + r.node_id, r])).values()].slice(0, LIMIT)};
}

const PARTS = [drawStatus, drawLost, drawDrains, drawServices, drawMembers, drawLines];
const complaint = error => `This page may be out of date: ${error.message}`;

/* A part that fails shows its error, and stops no other part. Returns whether any failed. */
async function draw() {
	const view = await askView(), errors = new Set();
	for (const part of PARTS)
		try {
			await part(view);
		} catch (error) {
			errors.add(complaint(error));
		}
	put(by("errors"), [...errors].join("\n"));
	drawAge();
	return errors.size > 0;
}

function drawAge() {
	const s = Math.round((performance.now() - heard) / 1000), isStale = s >= STALE_S;
	document.title = joined([isStale ? "stale" : title.verdict, title.cluster], " · ");
	document.body.classList.toggle("stale", isStale);
	put(by("stale"), isStale ? `kithd has not answered for ${s} s. The data below is stale.` : "");
}

const pause = ms => new Promise(done => setTimeout(done, ms));

async function run() {
	for (let index = 0;;) {
		const turn = hurry = new AbortController();
		try {
			const wait_ms = await draw() ? 500 : WAIT_MS;
			setTimeout(() => turn.abort(), 3 * WAIT_MS);
			const answer = await ask("changes", {from: index, wait_ms}, turn.signal);
			index = answer.index;
			drawChanges(answer.changes);
			await pause(250); /* where much happens, four turns a second are enough */
		} catch (error) {
			if (error === turn.signal.reason)
				continue;
			put(by("errors"), complaint(error));
			await pause(1000);
		}
	}
}

let typed;
document.addEventListener("input", () => {
	clearTimeout(typed);
	typed = setTimeout(() => hurry.abort(), 250);
});
by("survey").addEventListener("click", async () => {
	put(by("fleet"), "Asking…");
	try {
		const f = await ask("fleet", {}, AbortSignal.timeout(30000));
		put(by("fleet"), f, joined([`At ${clock(Date.now() - f.survey_age_ms)}: ${f.state}`, f.message,
			part(f.own_healthy, f.total, "member") + " healthy"], " · "),
		...f.groups.map(g => make("details", {},
			make("summary", {}, joined([count(g.members.length, "member"),
				...new Set(g.members.map(m => m.shown_state || g.own_state)), g.version, g.build, g.profile,
				...g.own_problems, ...g.own_notes, ...g.pending_settings], " · ")),
			`Issuer ${g.issuer.slice(0, 8)}, ${g.certificate_left_s < 0 ? "expired"
				: span(1000 * g.certificate_left_s) + " left"}: ` + g.members.map(m => m.name).join(" "))));
	} catch (error) {
		put(by("fleet"), "");
		put(by(error instanceof TypeError ? "errors" : "fleet"), error.message); /* the next turn clears "errors" */
	}
});
by("back").addEventListener("click", () => choose(null));
onresize = thinOut;
setInterval(drawAge, 1000);
run();
