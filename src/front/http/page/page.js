/* SPDX-License-Identifier: ISC */
/* Draws all parts in turns. */

const STALE_S = 12;
let hurry = new AbortController();

async function askView() {
	const status = await ask("status");
	const services = status.sync.ready ? await askCounts() : {counts: [], total: 0};
	const left = c => c.fails_open ? 0 : c.usable / c.instances;
	return {status, services, lost: services.counts.filter(lostOf).sort((a, b) => left(a) - left(b))};
}

const PARTS = [drawStatus, drawLost, drawDrains, drawServices, drawProxy, drawMembers, drawLines, restoreFocus];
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
setInterval(drawAge, 1000);
run();
