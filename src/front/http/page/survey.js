/* SPDX-License-Identifier: ISC */
/* Asks all members for their status. */

by("survey").addEventListener("click", async () => {
	put(by("fleet"), "Asking…");
	try {
		const f = await ask("fleet", {}, AbortSignal.timeout(30000));
		put(by("fleet"), f, joined([`At ${clock(Date.now() - f.survey_age_ms)}: ${f.state}`, f.message,
			part(f.own_healthy, f.total, "member") + " healthy"], " · "),
		make("ul", {}, ...some(f.causes.map(c => joined([some(c.members, CAUSES).join(", "), c.message], ": ")), LOST)
			.map(line => make("li", {}, line))),
		...f.groups.map(g => make("details", {},
			make("summary", {}, joined([count(g.members.length, "member"),
				...new Set(g.members.map(m => plain(m.shown_state || g.own_state))), g.version, g.build, g.profile,
				...[...g.own_problems, ...g.own_notes].map(plain), ...g.pending_settings], " · ")),
			`Issuer ${g.issuer.slice(0, 8)}, ${g.certificate_left_s < 0 ? "expired"
				: span(1000 * g.certificate_left_s) + " left"}: ` + g.members.map(m => m.name).join(" "))));
	} catch (error) {
		put(by("fleet"), "");
		put(by(error instanceof TypeError ? "errors" : "fleet"), error.message); /* the next turn clears "errors" */
	}
});
