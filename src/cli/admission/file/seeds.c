/* SPDX-License-Identifier: ISC */
#include "cli/admission/file/seeds.h"

#include "base/shell.h"
#include "cli/admission/file/admit_io.h"
#include "cli/common/answer.h"

#include <string.h>

/* Reads the file again under its lock, so that a concurrent change of its keys is not lost. */
static enum kith_exit replace(struct kith_cli *c, const struct kith_args *a,
			      struct kith_authority_file *f)
{
	struct kith_authority_lock lock;
	char path[sizeof(f->path)];
	enum kith_exit got;

	memcpy(path, f->path, sizeof(path));
	got = kith_admit_lock_file(c, path, &lock);
	if (got == KITH_EXIT_YES)
		got = kith_admit_read_authority(c, path, NULL, f);
	f->seed_count = 0;
	for (int i = 1; got == KITH_EXIT_YES && i < a->operand_count; i++)
		got = kith_admit_add_seed(c, "seeds", a->operands[i], f);
	if (got == KITH_EXIT_YES)
		got = kith_admit_write_authority(c, f, 0, NULL);
	kith_authority_unlock(&lock);
	return got;
}

static enum kith_exit print(struct kith_cli *c, const struct kith_authority_file *f, bool is_new)
{
	struct kith_answer an;

	if (c->json) {
		kith_answer_init(&an, true);
		kith_answer_text(&an, "authority_file", f->path);
		kith_write_key_array(&an.w, "seeds");
		for (unsigned i = 0; i < f->seed_count; i++)
			kith_write_text(&an.w, f->seeds[i]);
		kith_write_end(&an.w);
		return kith_answer_print(&an, c);
	}
	for (unsigned i = 0; i < f->seed_count; i++)
		fprintf(c->out, "%s\n", f->seeds[i]);
	if (is_new)
		kith_cli_say(c,
			     "%s gives these seeds to new hosts. Existing hosts and tickets keep "
			     "theirs.",
			     f->path);
	return KITH_EXIT_YES;
}

struct change {
	struct kith_cli *c;
	const struct kith_authority_file *f;
};

/* A pool or a delegate may have seeds of its own on purpose, so its file is only named. */
static void name_outdated(void *ctx, const struct kith_authority_file *other)
{
	const struct change *x = ctx;
	bool is_same = other->seed_count == x->f->seed_count;
	char word[KITH_SHELL_WORD_MAX];

	for (unsigned i = 0; is_same && i < other->seed_count; i++)
		is_same = strcmp(other->seeds[i], x->f->seeds[i]) == 0;
	if (!is_same && other->seed_count > 0 && strcmp(other->cluster, x->f->cluster) == 0)
		kith_cli_say(x->c, "%s has other seeds. To change them, repeat this command with%s",
			     other->path, kith_shell_word(" --authority ", other->path, word));
}

enum kith_exit kith_seeds_run(struct kith_cli *c, const struct kith_args *a)
{
	const bool is_change = a->operand_count > 1;
	struct kith_authority_file f;
	enum kith_exit got = kith_admit_find_sealed(c, a, &f);

	if (got == KITH_EXIT_YES && is_change)
		got = replace(c, a, &f);
	if (got == KITH_EXIT_YES)
		got = print(c, &f, is_change);
	if (got == KITH_EXIT_YES && is_change)
		kith_admit_each_file(f.path, name_outdated, &(struct change){c, &f});
	kith_authority_wipe(&f);
	return got;
}
