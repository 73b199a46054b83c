/* SPDX-License-Identifier: ISC */
/* Keeps the keyboard's place, and makes all services one tab stop. */

let place = null, service = null; /* the element, and the service, that had the focus last */

document.addEventListener("focusin", ({target}) => {
	const row = target.closest("#services > *, #members > *"), parent = row?.parentNode;
	place = {target, parent, key: row?.key, focusVisible: target.matches(":focus-visible")};
	service = parent === by("services") ? row.key : service;
	setTabStop();
});
document.addEventListener("pointerdown", () => place = null);

function setTabStop() {
	const stop = by("services").items?.get(service) || by("services").firstChild;
	for (const row of by("services").children)
		row.firstChild.tabIndex = row === stop ? 0 : -1;
}

/* While kithd restarts, rows vanish and sections hide. */
function restoreFocus() {
	const row = place?.parent?.items.get(place.key);
	setTabStop();
	if (place && document.activeElement === document.body && !place.target.checkVisibility())
		place.isLost = true;
	if (place?.isLost && document.activeElement === document.body)
		(row?.querySelector("summary, button") || place.target)
			.focus({preventScroll: true, focusVisible: place.focusVisible});
}

by("services").addEventListener("keydown", event => {
	const row = event.target.closest("details"), all = by("services");
	const next = row && {ArrowDown: row.nextSibling, ArrowUp: row.previousSibling, Home: all.firstChild,
		End: all.lastChild}[event.key];
	if (!next)
		return;
	event.preventDefault();
	next.firstChild.focus();
});
