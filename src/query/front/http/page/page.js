/* SPDX-License-Identifier: ISC */
/*
 * One turn: kithd is asked for all that is shown, what differs is drawn, and a long poll waits for the next
 * change, five seconds at most. Elements stay as long as what they stand for, so that nothing flickers.
 */
"use strict";

const LIMIT = 500, CHANGES = 50, LOST = 5, CAUSES = 3, WAIT_MS = 5000, STALE_S = 12;
const LOOKS = {
	healthy: "ok", alive: "ok", passing: "ok", joining: "wait", starting: "wait", restarting: "wait",
	alone: "wait", leaving: "wait", degraded: "warn", suspect: "warn", warning: "warn", isolated: "bad",
	failed: "bad", quarantined: "bad", critical: "bad", ejected: "bad", silent: "bad",
	left: "off", drained: "off", absent: "off", overdue: "bad", offline: "off", replaced: "off", departed: "off",
	unreachable: "off", asleep: "off", unknown: "wait",
};
const PATHS = {pending: "testing", nat: "behind NAT", relayed: "via relay", none: "no hub"};
const REASONS = {
	left: "the host left or shut down", failed: "the host failed",
	unconfirmed: "the host is reported as failed", silent: "the host does not answer probes",
	ejected: "ejected after failed requests", quarantined: "the host failed too often",
	departed: "the host shut down", offline: "the host announced its stop", replaced: "the host was replaced",
	unreachable: "no direct path from here", asleep: "the host is asleep",
};
const by = id => document.getElementById(id);
let chosen = null; /* name of the member that is looked at, and from; null: this host */

/* --- elements -------------------------------------------------------------------------------- */

const SVG = new Set(["svg", "use", "g", "circle", "line", "polyline", "text"]);

function make(tag, attributes = {}, ...children) {
	const element = SVG.has(tag) ? document.createElementNS("http://www.w3.org/2000/svg", tag)
		: document.createElement(tag);
	for (const [name, value] of Object.entries(attributes))
		element.setAttribute(name, value);
	element.append(...children);
	return element;
}

const shape = state => make("svg", {class: "shape " + LOOKS[state], "aria-hidden": true},
	make("use", {href: "#" + LOOKS[state]}));

/* Text, or elements, only if they are others than before: `mark` says what they show. */
function put(element, mark, ...children) {
	if (element.mark === mark)
		return;
	element.mark = mark;
	element.replaceChildren(...children.length > 0 ? children : [mark]);
}

/* Makes the children of `parent` those of `items`, in their order. */
function list(parent, items, key, create, fill = () => {}) {
	const old = parent.items || new Map(), now = new Map();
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
}

function groups(items, key) {
	const all = new Map();
	for (const item of items)
		all.set(key(item), [...all.get(key(item)) || [], item]);
	return all;
}

/* --- words ----------------------------------------------------------------------------------- */

function span(ms) {
	const s = ms / 1000;
	return s < 9.95 ? s.toFixed(1) + " s" : s < 100 ? Math.round(s) + " s" : s < 6000 ? Math.round(s / 60) + " min"
		: s < 172800 ? Math.round(s / 3600) + " h" : Math.round(s / 86400) + " days";
}
const ago = ms => ms === null ? "never" : span(ms) + " ago";
const trip = us => us < 995 ? (us / 1000).toFixed(2) + " ms" : us < 9950 ? (us / 1000).toFixed(1) + " ms"
	: Math.round(us / 1000) + " ms";
const clock = at => new Date(at).toLocaleTimeString([], {hour12: false});
const count = (n, one) => `${n.toLocaleString("en")} ${one}${n === 1 ? "" : "s"}`;
const part = (n, all, one) => `${n.toLocaleString("en")} of ${count(all, one)}`;
const some = (all, n) => all.length > n ? [...all.slice(0, n), `and ${all.length - n} more`] : all;
const absence = m => m.absence === "offline" && m.absence_mode === "sleep" ? "asleep" : m.absence;
const state = m => m.quarantined_ms ? "quarantined" : m.reach === "none" ? "unknown" : absence(m) || m.state;
const path = m => [m.rtt_us !== null && trip(m.rtt_us), PATHS[m.reach]].filter(t => t).join(", ");
/* A fault in a branch matters more than the lack of a path to it. */
const cause = s => s.reason !== "unreachable" ? s.reason : s.maintenance ? "drained"
	: s.health === "critical" ? s.health : s.reason;
const stateOf = s => s.usable ? s.health
	: ["failed", "left", "unconfirmed", "quarantined"].includes(s.reason) ? "absent" : cause(s);

/* --- the map --------------------------------------------------------------------------------- */
/*
 * One member lies in the middle, and each other as far out as the round trip between the two takes, on a
 * logarithmic scale. Those that are near each other lie in the same direction: of the four dimensions
 * that the coordinates have, the two in which their directions differ most. These are found from those of
 * the last time, so that the map never jumps.
 */
const REACH = 265, CORE = 62;
let axes = [[1, 0, 0, 0], [0, 1, 0, 0]], spots = new Map();

const dot = (a, b) => a.reduce((sum, x, i) => sum + x * b[i], 0);
const scaled = (a, by) => a.map(x => x * by);
const plus = (a, b) => a.map((x, i) => x + b[i]);
const minus = (a, b) => plus(a, scaled(b, -1));
const length = a => Math.hypot(...a);
const mean1 = all => all.reduce((a, b) => a + b, 0) / all.length;
const mean = all => scaled(all.reduce(plus, [0, 0, 0, 0]), 1 / (all.length || 1));

/* As measured, where this host did, else as the coordinates tell. */
function distance(m, origin) {
	const a = m.coordinate, b = origin.coordinate;
	return origin.self && m.rtt_us || length(minus(a.at_us, b.at_us)) + a.height_us + b.height_us;
}

/* Power iteration, each axis at right angles to the one before. Returns the middle of the points. */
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

/* 1, 2, 5, 10, ... from below the nearest to above the farthest, and of these at most five. */
function scale(distances) {
	const steps = [];
	const low = Math.max(50, Math.min(...distances)), high = Math.max(4 * low, ...distances);
	for (let ten = 10; steps.length === 0 || steps.at(-1) < high; ten *= 10)
		steps.push(...[1, 2, 5].map(n => n * ten));
	const from = steps.findLastIndex(s => s <= low), to = steps.findIndex(s => s >= high);
	const every = Math.ceil((to - from) / 4);
	const radius = us => CORE + (REACH - CORE) * Math.log(Math.max(us, steps[from]) / steps[from]) /
		Math.log(steps[to] / steps[from]);
	return {radius, rings: steps.filter((s, i) => i >= from && i <= to && (to - i) % every === 0)};
}

/* Where each wants to be. Its direction is that of its zone rather than its own, which wavers more; who was
 * not asked yet lies with its zone, or at the edge. */
function aims(members, origin) {
	const placed = members.filter(m => m.coordinate && m.id !== origin.id);
	const {radius, rings} = scale(placed.map(m => distance(m, origin)));
	const towards = m => {
		const way = minus(m.coordinate.at_us, origin.coordinate.at_us);
		return scaled(way, 1 / (length(way) || 1));
	};
	const zones = groups(placed.filter(m => m.zone && m.zone !== origin.zone), m => m.zone);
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

/* They make room for each other, from where they were. */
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

const move = (element, x, y) => element.style.transform = `translate(${x.toFixed(1)}px, ${y.toFixed(1)}px)`;

function drawZones(all) {
	const zones = groups(all.filter(a => a.m.zone), a => a.m.zone), names = [...zones.keys()].sort();
	list(by("zones"), names, z => z, () => make("g", {class: "area"}), (g, z) => {
		g.style.fill = `hsl(${210 + names.indexOf(z) * 137.5} var(--zone) var(--zone-light))`;
		list(g, zones.get(z), a => a.m.id, () => make("circle"), (c, a) => move(c, a.x, a.y));
	});
	/* Its name takes the first free place on a spiral around the zone's middle. */
	const taken = all.map(({x, y}) => ({x, y: y + 12, half: all.length > 40 ? 8 : 32}));
	list(by("names"), names, z => z, z => make("text", {}, z), (text, z) => {
		const its = zones.get(z), x = mean1(its.map(a => a.x)), y = mean1(its.map(a => a.y));
		const half = 5 * z.length, angle = Math.atan2(y, x);
		const isFree = p => Math.abs(p.x) + half < 370 && Math.abs(p.y) < 285 &&
			taken.every(t => Math.abs(t.x - p.x) > t.half + half || Math.abs(t.y - p.y) > 28);
		const place = [...Array(500).keys()].map(i => ({half, x: x + (30 + i) * Math.cos(angle + i / 2),
			y: y + (30 + i) * Math.sin(angle + i / 2)})).find(isFree) || {x, y, half};
		taken.push(place);
		move(text, place.x, place.y);
	});
}

/* Their numbers stand in a row, in that of twelve directions where most room is. */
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

function drawMap(members, origin) {
	by("where").hidden = !origin.coordinate || !members.some(m => m.coordinate && m.id !== origin.id);
	if (by("where").hidden)
		return;
	const isCrowd = members.length > 40, {all, rings} = aims(members, origin);
	settle(all, isCrowd ? 17 : 64, isCrowd ? 17 : 32);
	by("dots").setAttribute("class", isCrowd ? "crowd" : "");
	drawRings(rings, all);
	drawZones(all);
	list(by("dots"), all.reverse(), a => a.m.id, a => { /* the worst come first, and lie on top */
		const g = make("g", {}, make("line"), make("circle", {class: "halo", r: 10}),
			make("use", {x: -8, y: -8, width: 16, height: 16}), make("text", {y: 20}));
		g.addEventListener("click", () => choose(a.m.name));
		return g;
	}, (g, {m, x, y}) => {
		const look = LOOKS[state(m)];
		g.setAttribute("class", `dot ${look}${m.name === (chosen || origin.name) ? " chosen" : ""}`);
		g.children[0].setAttribute("x2", -x);
		g.children[0].setAttribute("y2", -y);
		g.children[2].setAttribute("href", "#" + look);
		put(g.children[3], m.name);
		move(g, x, y);
	});
	put(by("caption"), `Distance shows the round-trip time from ${origin.name}. Select a member to centre it.`);
}

/* --- the rest of the page -------------------------------------------------------------------- */

const problem = p => make("li", {class: p.note ? "wait" : "warn"},
	(p.member ? p.member + ": " : "") + p.message, " ", ...p.hint ? [make("kbd", {}, p.hint)] : []);

const elsewhere = c => c.elsewhere || 0;
const excused = c => c.retired + elsewhere(c);
const share = c => excused(c) === c.instances ? "absent"
	: c.usable + excused(c) === c.instances ? "passing" : c.usable + elsewhere(c) ? "warning" : "critical";

/* Returns the worst first. A service that fails open counts critical instances as usable, but has lost all. */
async function askLost(counts) {
	const {services} = counts.length === 0 ? {services: []}
		: await ask("services", {limit: LIMIT, filter: "state=critical meta.kith-fail-open=true"});
	const open = new Set(services.filter(s => s.usable).map(s => s.name));
	return counts.map(c => open.has(c.name) ? {...c, usable: 0, failsOpen: true} : c)
		.filter(c => c.usable + excused(c) < c.instances)
		.sort((a, b) => a.usable / a.instances - b.usable / b.instances);
}

/* Lists the worst services, each with its hosts by cause. */
async function drawLost(lost) {
	const {members} = lost.length === 0 ? {members: []} : await ask("members", {limit: LIMIT, filter: "state=failed"});
	const absences = new Map(members.map(m => [m.id, REASONS[absence(m)]]));
	const worst = await Promise.all(lost.slice(0, LOST).map(async c => {
		const {services} = await ask("services", {name: c.name, filter: "state!=passing state!=warning"});
		const causes = groups(services.filter(s => (!s.usable || c.failsOpen) && cause(s) !== "unreachable"),
			s => absences.get(s.node_id) || REASONS[cause(s)] || cause(s) + (s.note && ` (${s.note})`));
		return {c, lines: [c.failsOpen ? `${c.name}: no instance passes, so it fails open`
			: `${c.name}: ${part(c.instances - c.usable - elsewhere(c), c.instances, "instance")} out`,
			...some([...causes].map(([why, its]) =>
				`${some([...new Set(its.map(s => s.node))], CAUSES).join(", ")}: ${why}`), CAUSES)]};
	}));
	list(by("lost"), worst, w => w.c.name, () => make("ul"), (ul, {c, lines}) => {
		ul.className = LOOKS[share(c)];
		list(ul, lines, line => line, line => make("li", {}, line));
	});
}

/* An isolated host cannot tell what the services have lost, so its own state stays first. */
function drawStatus(s, lost, counts) {
	const {alive, asleep} = s.members, {instances, unusable} = s.services || {};
	const host = `${s.self.name} in ${s.cluster.name} is `, leads = lost.length > 0 && s.state !== "isolated";
	const [subject, verdict, word] = !leads ? [host, s.state, s.state]
		: [lost.length > 1 ? lost.length + " services have " : lost[0].name + " has ", "lost instances", share(lost[0])];
	document.title = `${verdict} · ${s.cluster.name}`;
	put(by("verdict"), subject + word, shape(word), subject, make("b", {class: LOOKS[word]}, verdict));
	put(by("summary"), [leads && host + s.state, s.message, count(alive, "member") + " alive",
		asleep && `${asleep.toLocaleString("en")} asleep`,
		instances ? `${part(instances - unusable, instances, "instance")} usable${counts.some(elsewhere) ? " here" : ""}`
			: ""].filter(t => t).join(" · "));
	list(by("problems"), s.problems, p => p.code + p.member + p.message, problem);
	put(by("seen"), `View from ${s.self.name}, kithd ${s.self.version}`);
}

function drawFacts(title, word, text, facts, why = []) {
	put(by("name"), title + word, shape(word), title);
	put(by("verdict-of"), text);
	list(by("facts"), Object.entries(facts).filter(f => f[1]).flatMap(([k, v]) => [["dt", k], ["dd", v, k]]),
		([tag, a, k]) => tag + (k || a), ([tag]) => make(tag), (e, [, text]) => put(e, text));
	list(by("evidence"), why.slice(-8), w => w.at + w.kind + (w.by ? w.by.name : ""), w => make("li", {},
		make("time", {}, clock(w.at)), " ", w.kind === "status" ? `${w.from} → ${w.to}`
			: w.kind === "suspicion" ? `${w.refusal ? "refused" : "did not answer"} ${w.by.name}`
			: w.kind === "verdict" ? `declared failed by ${w.by.name}`
			: w.kind === "round" ? (w.refusal ? "refused" : "did not answer") + " this host" : w.kind));
}

async function drawMember(s) {
	by("back").hidden = chosen === null;
	if (chosen === null) {
		const me = s.self, days = Math.floor(me.certificate_left_s / 86400);
		drawFacts(me.name, me.state, "this host", {Zone: me.zone, Address: me.addrs.join(" "),
			Uptime: span(1000 * me.uptime_s), "Self-health": me.self_health ? me.self_health + " of 8, 0 is best" : "good",
			"Last answer": ago(s.sync.answered_age_ms), Certificate: days < 0 ? "expired" : count(days, "day") + " left"});
		return;
	}
	const {member: m, message, hint, why} = await ask("why/" + encodeURIComponent(chosen));
	drawFacts(m.name, state(m), message + (hint ? "\n" + hint : ""), {Zone: m.zone, Address: m.addrs.join(" "),
		"Round trip": path(m), "Last seen": m.self ? "" : ago(m.seen_age_ms),
		[state(m)]: m.reach !== "none" && "for " + span(m.state_age_ms),
		Certificate: "until " + m.certificate_not_after.slice(0, 10)}, why);
}

const sleepers = new Set();
function drawMembers({members, total}) {
	members.forEach(m => m.absence_mode === "sleep" ? sleepers.add(m.name) : sleepers.delete(m.name));
	put(by("count"), total > members.length ? `${members.length} of ${count(total, "member")}: filter to see others`
		: count(total, "member"));
	list(by("members"), members, m => m.id, m => {
		const name = make("button", {}, m.name);
		name.addEventListener("click", () => choose(m.name));
		return make("tr", {}, make("td"), make("td", {}, name), ...[1, 2, 3, 4, 5, 6].map(() => make("td")));
	}, (row, m) => {
		const [word, , ...cells] = row.children;
		put(word, state(m), shape(state(m)), state(m));
		row.className = m.name === chosen ? "chosen" : "";
		[m.zone, m.self ? "this host" : path(m), m.self ? "" : ago(m.seen_age_ms),
			m.addrs[0] || "", Object.entries(m.tags).map(t => t.join("=")).join(" "), m.version]
			.forEach((text, i) => put(cells[i], text));
	});
}

async function drawInstances(ul, name) {
	const {rows, total} = await askWorstFirst("services", [["all", true], ["name", name]], "state!=passing");
	list(ul, rows, s => s.node_id + s.id, () => make("li"), (li, s) => {
		const where = `${s.node} ${s.addrs[0] || ""}${s.port ? ":" + s.port : ""} ${stateOf(s)} ${s.note}`;
		put(li, where, shape(stateOf(s)), where);
	});
	put(ul.previousSibling, total > rows.length ? `The worst ${part(rows.length, total, "instance")}:` : "");
}

/* kithd counts the instances, and lists only those of an opened service. */
async function drawServices(all) {
	by("what").hidden = !all.total;
	const text = by("search").value.trim();
	const {counts, total} = text && all.total ? await ask("counts", {name: `*${text}*`}) : all;
	put(by("found"), total > counts.length ? `The worst ${part(counts.length, total, "service")}: search to see others`
		: count(total, "service"));
	list(by("services"), counts, c => c.name, c => make("details", {},
		make("summary", {}, make("b", {}, c.name), make("span")), make("p"), make("ul")), (details, c) => {
		const text = `${c.usable} of ${c.instances}${c.elsewhere ? `, ${c.elsewhere} elsewhere` : ""} `;
		put(details.querySelector("span"), text, text, shape(share(c)));
	});
	for (const [name, details] of by("services").items)
		if (details.open)
			await drawInstances(details.lastChild, name);
}

const outcome = c => c.change === "removed" ? "" : ": " + [...new Set([c.maintenance ? "drained" : c.health,
	c.reason, c.breaker && "breaker " + c.breaker])].filter(t => t).join(", ");

let news = [];
function drawChanges({changes}) {
	news = [...changes.reverse(), ...news].slice(0, CHANGES);
	by("news").hidden = news.length === 0;
	list(by("changes"), news, c => c.index, c => make("li", {}, make("time", {}, clock(c.at)), " ",
		c.cause === "failed" && sleepers.has(c.node) ? c.node + " asleep"
			: c.kind === "member" ? `${c.node} ${c.cause}${c.by ? ", reported by " + c.by.name : ""}`
			: `${c.service} on ${c.node} ${c.change}${outcome(c)}`));
}

/* --- lines ----------------------------------------------------------------------------------- */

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
	const text = await (await fetch("metrics", {cache: "no-store"})).text();
	const sum = name => name === RATE ? now / 1000 : [...text.matchAll(RegExp(`^kith_${name}(?:{.*})? (.*)$`, "gm"))]
		.reduce((all, found) => all + Number(found[1]), 0);
	const sums = Object.values(LINES).map(([what, each]) => [sum(what), sum(each)]);
	if (samples.length > 0 && sums.some(([what], i) => what < samples.at(-1).sums[i][0]))
		samples.length = 0; /* kithd was started anew, and counts from 0 */
	samples.push({at: now, sums});
	if (samples.length > SAMPLES)
		samples.shift();
	by("course").hidden = samples.length < 3;
	list(by("lines"), Object.keys(LINES).map((title, i) => [title, i]), l => l[0], ([title]) => make("div", {},
		make("dt", {}, title), make("svg", {viewBox: "0 0 180 20", preserveAspectRatio: "none", "aria-hidden": true},
			make("polyline")), make("dd")), (div, [title, i]) => {
		const values = samples.slice(1).map((s, n) => (s.sums[i][0] - samples[n].sums[i][0]) /
			(s.sums[i][1] - samples[n].sums[i][1] || 1)), most = Math.max(...values, 1e-9);
		div.querySelector("polyline").setAttribute("points", values.map((v, x) => `${x} ${19 - 18 * v / most}`).join());
		put(div.lastChild, LINES[title][2](values.at(-1) || 0));
	});
}

/* --- turns ----------------------------------------------------------------------------------- */

let heard = performance.now(), hurry = new AbortController();

async function ask(call, words = {}, signal = AbortSignal.timeout(2 * WAIT_MS)) {
	const reply = await fetch(`kith/v1/${call}?${new URLSearchParams(words)}`, {signal, cache: "no-store"});
	const answer = await reply.json();
	if (!answer.ok)
		throw Object.assign(new Error(answer.error.message), {isAnswer: true});
	heard = performance.now();
	return answer;
}

function choose(name) {
	chosen = name;
	hurry.abort();
}

/* If not all rows fit, those that match the filter `bad` come first. */
async function askWorstFirst(call, words, bad) {
	const {[call]: rows, total, next} = await ask(call, [["limit", LIMIT], ...words]);
	const worst = next ? (await ask(call, [["limit", LIMIT / 2], ...words, ["filter", bad]]))[call] : [];
	return {total, rows: [...new Map([...worst, ...rows].map(r => [r.id + r.node_id, r])).values()].slice(0, LIMIT)};
}

async function askMembers() {
	const words = by("filter").value.trim().split(/\s+/).filter(w => w).map(w => ["filter", w]);
	const {rows, total} = await askWorstFirst("members", words, "state=suspect,failed");
	const rank = m => ["bad", "warn", "wait", "ok", "off"].indexOf(LOOKS[state(m)]);
	return {total, members: rows.sort((a, b) => rank(a) - rank(b))};
}

const askMember = name => ask("members/" + encodeURIComponent(name)).then(answer => answer.member);

async function look() {
	const status = await ask("status");
	if (chosen === status.self.name)
		chosen = null;
	const services = status.sync.ready ? await ask("counts") : {counts: [], total: 0};
	const lost = await askLost(services.counts);
	drawStatus(status, lost, services.counts);
	await drawLost(lost);
	await drawServices(services);
	const members = await askMembers();
	drawMembers(members);
	const origin = chosen && await askMember(chosen).catch(() => null);
	if (!origin) /* it may have been forgotten */
		chosen = null;
	drawMap(members.members, origin && origin.coordinate ? origin : await askMember(status.self.name));
	await drawMember(status);
	await drawLines();
}

const pause = ms => new Promise(done => setTimeout(done, ms));

async function run() {
	for (let index = 0;;) {
		const turn = hurry = new AbortController();
		try {
			await look();
			setTimeout(() => turn.abort(), 3 * WAIT_MS);
			const answer = await ask("changes", {from: index, wait_ms: WAIT_MS}, turn.signal);
			index = answer.index;
			drawChanges(answer);
			await pause(250); /* where much happens, four turns a second are enough */
		} catch (error) {
			if (error.isAnswer)
				put(by("count"), error.message);
			else if (!turn.signal.aborted)
				console.error(error);
			if (!turn.signal.aborted)
				await pause(1000);
		}
	}
}

setInterval(() => {
	const s = Math.round((performance.now() - heard) / 1000), isStale = s >= STALE_S;
	document.body.classList.toggle("stale", isStale);
	by("stale").hidden = !isStale;
	put(by("stale"), `kithd has not answered for ${s} s. The data below is stale.`);
}, 1000);

let typed;
by("services").addEventListener("toggle", () => hurry.abort(), true);
document.addEventListener("input", () => {
	clearTimeout(typed);
	typed = setTimeout(() => hurry.abort(), 250);
});
by("survey").addEventListener("click", async () => {
	put(by("fleet"), "Asking…");
	try {
		const f = await ask("fleet", {}, AbortSignal.timeout(30000));
		put(by("fleet"), f, [`At ${clock(Date.now() - f.survey_age_ms)}: ${f.state}`, f.message,
			part(f.own_healthy, f.total, "member") + " healthy"].filter(t => t).join(" · "),
		...f.groups.map(g => make("details", {},
			make("summary", {}, [count(g.members.length, "member"), g.own_state, g.version, g.build, g.profile,
				...g.own_problems, ...g.own_notes, ...g.pending_settings].filter(t => t).join(" · ")),
			`Issuer ${g.issuer.slice(0, 8)}, ${g.certificate_left_s < 0 ? "expired"
				: span(1000 * g.certificate_left_s) + " left"}: ` + g.members.map(m => m.name).join(" "))));
	} catch (error) {
		put(by("fleet"), error.message);
	}
});
by("back").addEventListener("click", () => choose(null));
run();
