/* SPDX-License-Identifier: ISC */
/* Draws the mappings of this host's proxies. */

const troubles = m => tally([m], "failed", "cut", "denied", "avoided");

async function drawProxy() {
	const {mappings} = await ask("proxy");
	by("proxy").hidden = mappings.length === 0;
	list(by("mappings"), mappings, m => m.mapping, () => make("li"), (li, m) => {
		const word = m.problem ? "critical" : troubles(m).some(t => t) ? "warning" : "passing";
		const text = `${m.mapping}: ` + joined([m.problem, `${m.open.toLocaleString("en")} open`,
			...tally([m], "accepted", "retried"), ...troubles(m)], ", ");
		put(li, text, shape(word), text);
	});
}
