/* SPDX-License-Identifier: ISC */
/* Draws the trends of some metrics. */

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
