/* SPDX-License-Identifier: ISC */
/* Asks kithd. */

const LIMIT = 500, WAIT_MS = 5000;
let heard = performance.now();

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

/* If not all rows fit, those that match the filter `bad` come first. */
async function askWorstFirst(call, words, bad, filter = "") {
	const {[call]: rows, total, next} = await ask(call, {...words, limit: LIMIT, filter});
	const both = filter ? `(${filter}) and ${bad}` : bad;
	const worst = next ? (await ask(call, {...words, limit: LIMIT / 2, filter: both}))[call] : [];
	return {total, rows: [...new Map([...worst, ...rows].map(r => [r.id + r.node_id, r])).values()].slice(0, LIMIT)};
}

async function askCounts(words) {
	const {counts, total} = await ask("counts", words);
	return {total, counts: counts.map(c => ({elsewhere: 0, drained: 0, ...c}))};
}
