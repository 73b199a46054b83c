/* SPDX-License-Identifier: ISC */
/* Draws the map. */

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

onresize = thinOut;
