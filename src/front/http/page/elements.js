/* SPDX-License-Identifier: ISC */
/* Makes and updates elements. */

const by = id => document.getElementById(id);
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
		parent.items.set(element.key = k, element);
		fill(element, item);
	}
	if (focused !== document.activeElement)
		focused.focus({preventScroll: true});
}
