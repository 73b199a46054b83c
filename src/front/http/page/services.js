/* SPDX-License-Identifier: ISC */
/* Draws the services and their instances. */

const effective = s => s.weight * (s.weight_percent || 100) / 100;
const rounded = n => String(Number(n.toPrecision(n < 100 ? 2 : 5)));

function weightOf(s, areEqual) {
	const mark = s.weight_overridden ? " (overridden)" : "";
	if (s.share_percent)
		return `share ${s.share_percent} %${mark}`;
	return (mark || s.full_weight || !areEqual) && `weight ${s.full_weight || s.weight}${mark}`;
}

/* `usable` is null if the list is cut. */
function describe(s, word, usable) {
	const sum = usable?.reduce((all, u) => all + effective(u), 0);
	const part = sum ? effective(s) / sum : 1 / usable?.length;
	return joined([`${instance(s)} ${address(s)} ${word === "drained" ? drain(s, s.note) : word}`,
		!s.maintenance ? s.note : word !== "drained" && "also " + drain(s, s.note),
		s.superseded && "superseded as " + s.superseded, s.overridden && !s.weight_overridden && "overridden",
		weightOf(s, !s.usable || usable?.every(u => effective(u) === effective(s))),
		s.full_weight && `warming up${s.share_percent ? "" : `, so ${rounded(effective(s))} for now`}`,
		s.usable && usable?.length > 1 && `${rounded(100 * part)} % of the calls`], ", ");
}

async function drawInstances(ul, name) {
	const {rows, total} = await askWorstFirst("services", {all: true, name}, "state!=passing");
	const usable = total > rows.length ? null : rows.filter(s => s.usable);
	list(ul, rows, s => s.node_id + s.id, () => make("li"), (li, s) => {
		const word = s.stale ? "stale" : cause(s), text = describe(s, word, usable);
		put(li, text, shape(s.superseded && word === "passing" ? "warning" : word), text);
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
