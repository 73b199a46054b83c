/* SPDX-License-Identifier: ISC */
/* `kith issued`: what an authority has signed, checked and listed. */
#include "cli/verbs/verb.h"

#include "cli/common/answer.h"
#include "cli/admission/log/issued.h"
#include "cli/common/text.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum { NUMBER, TIME, WHAT, NAME, ID, UNTIL, ZONE, SERVICES };

static const struct kith_flag kith_issued_flags[] = {
	{"authority", 'a', "FILE", "authority file (default: the only ./*.authority)"},
	{NULL, 0, NULL, NULL},
};

struct seen {
	char id[33], name[KITH_NAME_MAX + 1];
};

struct listing {
	struct kith_answer an;
	struct kith_table t;
	struct seen *seen; /* owned: whom an id means that is revoked later */
	size_t count, room;
	bool failed;
};

/* A revocation names an id; the host had a name when it was admitted. */
static const char *name_of(struct listing *l, char *const words[KITH_ISSUED_WORDS])
{
	struct seen *more;
	size_t i;

	for (i = l->count; *words[NAME] == '\0' && i > 0; i--)
		if (strcmp(l->seen[i - 1].id, words[ID]) == 0)
			return l->seen[i - 1].name;
	if (*words[NAME] == '\0')
		return "";
	if (l->count == l->room) {
		more = realloc(l->seen, (2 * l->room + 64) * sizeof(*more));
		l->failed |= more == NULL;
		if (more == NULL)
			return words[NAME];
		l->seen = more;
		l->room = 2 * l->room + 64;
	}
	snprintf(l->seen[l->count].id, sizeof(l->seen->id), "%s", words[ID]);
	snprintf(l->seen[l->count++].name, sizeof(l->seen->name), "%s", words[NAME]);
	return words[NAME];
}

static void add(void *ctx, char *const words[KITH_ISSUED_WORDS])
{
	struct listing *l = ctx;
	const char *name = name_of(l, words);
	const char *cells[] = {words[NUMBER], words[TIME], words[WHAT],	    name,
			       words[UNTIL],  words[ZONE], words[SERVICES], words[ID]};

	kith_table_row(&l->t, KITH_COLOR_NONE, cells);
	kith_write_map(&l->an.w);
	kith_write_key_u64(&l->an.w, "number", strtoull(words[NUMBER], NULL, 10));
	kith_write_key_text(&l->an.w, "time", words[TIME]);
	kith_write_key_text(&l->an.w, "what", words[WHAT]);
	kith_write_key_text(&l->an.w, "name", name);
	kith_write_key_text(&l->an.w, "id", words[ID]);
	kith_write_key_text(&l->an.w, "until", words[UNTIL]);
	kith_write_key_text(&l->an.w, "zone", words[ZONE]);
	kith_write_key_text(&l->an.w, "services", words[SERVICES]);
	kith_write_end(&l->an.w);
}

static enum kith_exit kith_cmd_issued(struct kith_cli *c, const struct kith_args *a)
{
	static const char *const heads[] = {"N",    "TIME",	"ACTION", "NAME", "UNTIL",
					    "ZONE", "SERVICES", "ID",	NULL};
	struct kith_authority_file authority;
	struct listing l = {.count = 0};
	enum kith_exit got = kith_admit_find_sealed(c, a, &authority);

	if (got != KITH_EXIT_YES)
		return got;
	kith_table_init(&l.t, heads);
	kith_answer_init(&l.an, true);
	kith_write_key_array(&l.an.w, "issued");
	got = kith_issued_read(c, &authority, NULL, add, &l);
	kith_write_end(&l.an.w);
	kith_authority_wipe(&authority);
	if (l.failed || l.t.failed)
		got = kith_cli_fail_errno(c, ENOMEM, NULL, "cannot list the signing log");
	if (c->json && got == KITH_EXIT_YES) {
		got = kith_answer_print(&l.an, c);
	} else {
		if (!c->json) /* also what stands before the first wrong line */
			kith_table_print(&l.t, c);
		kith_buf_fini(&l.an.buf);
	}
	kith_table_fini(&l.t);
	free(l.seen);
	return got;
}

const struct kith_verb kith_verb_issued = {
	.group = "manage",
	.name = "issued",
	.args = "",
	.synopsis = "verify and list an authority's signing log",
	.help = "Lists the admissions, renewals and revocations in NAME.issued, next to\n"
		"NAME.authority. Exits with 78 if an entry was changed, removed or inserted.\n"
		"Only a comparison with a backup reveals entries cut off the end.\n"
		"An entry that you did not make means that the authority was stolen.\n"
		"Needs no passphrase and no daemon.",
	.flags = kith_issued_flags,
	.via = kith_via_ignored,
	.run = kith_cmd_issued,
};
