/* SPDX-License-Identifier: ISC */
/* Places the members on the map; ../README.md explains how. */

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
