/* SPDX-License-Identifier: ISC */
/* Draws the verdict, and what is lost or drained. */

const LOST = 5, CAUSES = 3;
let title = {verdict: "kith"};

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
				`${some([...new Set(its.map(instance))], CAUSES).join(", ")}: ${why}`), CAUSES)]};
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

/* An isolated host cannot tell what the services have lost, so its own state stays first. A fault of the
 * host goes before a drain. */
function headline(s, lost, counts) {
	const have = its => its.length > 1 ? its.length + " services have " : its[0].name + " has ";
	const emptied = counts.filter(c => c.drained && c.usable + c.elsewhere === 0);
	return s.state === "isolated" ? null : lost.length > 0 ? [have(lost), "lost instances", share(lost[0])]
		: emptied.length > 0 && s.state !== "degraded" ? [have(emptied), "only drained instances", "warning"] : null;
}

function drawStatus({status: s, lost, services}) {
	const {alive, asleep} = s.members, {instances, unusable} = s.services || {};
	const host = `${s.self.name} in ${s.cluster.name} is `, leads = headline(s, lost, services.counts);
	const [subject, verdict, word] = leads || [host, s.state, s.state];
	title = {verdict, cluster: s.cluster.name};
	put(by("verdict"), subject + verdict + word, shape(word), subject, make("b", {class: lookOf(word)}, verdict));
	put(by("summary"), joined([leads && host + s.state, s.message, count(alive, "member") + " alive",
		asleep && `${asleep.toLocaleString("en")} asleep`, instances && part(instances - unusable, instances, "instance") +
			(services.counts.some(c => c.elsewhere) ? " usable here" : " usable"),
		...tally(services.counts, "warning", "stale", "doubtful")], " · "));
	list(by("problems"), s.problems, p => p.code + p.member + p.message, problem);
	put(by("seen"), `View from ${s.self.name}, kithd ${s.self.version}`);
}
