/* SPDX-License-Identifier: ISC */
#include "cli/admission/seeds.h"

#include "base/shell.h"
#include "cli/admission/file/admit_io.h"
#include "cli/admission/file/hubs.h"
#include "cli/admission/hubs.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

struct change {
	struct kith_cli *c;
	struct kith_authority_file file;
	struct kith_hub_change hubs;
	bool had_hubs; /* the file, before this change */
};

/* Reads the file again under its lock, so that a concurrent change of its keys is not lost. */
static enum kith_exit replace(struct change *x, const struct kith_args *a)
{
	struct kith_authority_file *f = &x->file;
	const bool has_new_seeds = a->operand_count > 1;
	struct kith_authority_lock lock;
	char path[sizeof(f->path)];
	bool is_partial = false;
	enum kith_exit got;

	memcpy(path, f->path, sizeof(path));
	got = kith_admit_lock_file(x->c, path, &lock);
	if (got == KITH_EXIT_YES)
		got = kith_admit_read_authority(x->c, path, NULL, f);
	x->had_hubs = f->hubs.len > 0;
	if (has_new_seeds)
		f->seed_count = 0;
	for (int i = 1; got == KITH_EXIT_YES && i < a->operand_count; i++)
		got = kith_admit_add_seed(x->c, "seeds", a->operands[i], f);
	if (got == KITH_EXIT_YES)
		got = kith_hubs_read_mesh(x->c, a, f, &is_partial);
	if (got == KITH_EXIT_YES && is_partial)
		got = kith_hub_change_open(x->c, a, &x->hubs, f);
	if (got == KITH_EXIT_YES && is_partial)
		got = kith_hub_change_prepare(x->c, &x->hubs, f, has_new_seeds);
	if (!is_partial)
		f->hubs = (struct kith_hub_list){.len = 0};
	if (got == KITH_EXIT_YES)
		got = kith_admit_write_authority(x->c, f, 0, NULL);
	kith_authority_unlock(&lock);
	return got;
}

static enum kith_exit print_json(struct change *x, bool is_change)
{
	const struct kith_authority_file *f = &x->file;
	struct kith_answer an;

	kith_answer_init(&an, true);
	kith_answer_text(&an, "authority_file", f->path);
	kith_write_key_array(&an.w, "seeds");
	for (unsigned i = 0; i < f->seed_count; i++)
		kith_write_text(&an.w, f->seeds[i]);
	kith_write_end(&an.w);
	if (f->hubs.len > 0)
		kith_answer_text(&an, "mesh", "partial");
	if (f->hubs.len > 0 && is_change)
		kith_hub_change_write(&x->hubs, &an);
	return kith_answer_print(&an, x->c);
}

/* A pool or a delegate may have seeds of its own on purpose, so its file is only named. */
static void name_outdated(void *ctx, const struct kith_authority_file *other)
{
	const struct change *x = ctx;
	bool is_same = other->seed_count == x->file.seed_count;
	char word[KITH_SHELL_WORD_MAX];

	for (unsigned i = 0; is_same && i < other->seed_count; i++)
		is_same = strcmp(other->seeds[i], x->file.seeds[i]) == 0;
	if (!is_same && other->seed_count > 0 && strcmp(other->cluster, x->file.cluster) == 0)
		kith_cli_say(x->c, "%s has other seeds. To change them, repeat this command with%s",
			     other->path, kith_shell_word(" --authority ", other->path, word));
}

/* Another cluster can have the same name. A renewer admits no host, and so has no cluster key. */
static bool lacks_list(const struct change *x, const struct kith_authority_file *other)
{
	bool is_below = false;

	for (unsigned i = 0; i < other->anchor_count; i++) {
		struct kith_mid anchor;

		kith_authority_id(anchor.b, other->anchors[i]);
		is_below |= kith_chain_is_first_or_heir(&x->hubs.view.chain, anchor);
	}
	return is_below && other->cluster_key_count > 0 &&
	       strcmp(other->cluster, x->file.cluster) == 0 &&
	       !kith_hub_list_eq(&other->hubs, &x->file.hubs) &&
	       !kith_hub_list_precedes(&x->file.hubs, &other->hubs);
}

/* All hosts of a partial mesh need the same hubs, so the pools and delegates beside the file follow. */
static void pass_list_on(void *ctx, const struct kith_authority_file *other)
{
	const struct change *x = ctx;
	struct kith_cli c = *x->c;
	struct kith_authority_lock lock;
	struct kith_authority_file f;

	if (!lacks_list(x, other))
		return;
	if (kith_admit_lock_file(&c, other->path, &lock) == KITH_EXIT_YES &&
	    kith_admit_read_authority(&c, other->path, NULL, &f) == KITH_EXIT_YES) {
		kith_hubs_copy(&f, &x->file.hubs);
		(void)kith_admit_write_authority(&c, &f, 0, NULL);
	}
	kith_authority_unlock(&lock);
	kith_authority_wipe(&f);
	if (c.failure.exit == KITH_EXIT_YES)
		kith_cli_say(&c, "%s now has these hubs too", other->path);
	else if (x->c->failure.exit == KITH_EXIT_YES)
		x->c->failure = c.failure;
}

static enum kith_exit announce(struct change *x)
{
	if (x->file.hubs.len > 0) {
		if (kith_hub_change_publish(x->c, &x->hubs, &x->file.hubs) == KITH_EXIT_YES &&
		    x->hubs.is_signer)
			kith_admit_each_file(x->file.path, pass_list_on, x);
		return x->c->failure.exit;
	}
	if (!x->c->json)
		kith_cli_say(x->c,
			     "%s gives these seeds to new hosts. Existing hosts and tickets keep "
			     "theirs.",
			     x->file.path);
	if (!x->c->json && x->had_hubs)
		kith_cli_say(x->c, "Each host keeps its partial mesh until it restarts with "
				   "network.mesh = full.");
	kith_admit_each_file(x->file.path, name_outdated, x);
	return KITH_EXIT_YES;
}

enum kith_exit kith_seeds_run(struct kith_cli *c, const struct kith_args *a)
{
	const bool is_change = a->operand_count > 1 || kith_args_has(a, "mesh");
	struct change *x = calloc(1, sizeof(*x));
	enum kith_exit got;

	if (x == NULL)
		return kith_cli_fail_errno(c, ENOMEM, NULL, "cannot read the authority file");
	x->c = c;
	got = kith_admit_find_sealed(c, a, &x->file);
	if (got == KITH_EXIT_YES && is_change)
		got = replace(x, a);
	for (unsigned i = 0; got == KITH_EXIT_YES && !c->json && i < x->file.seed_count; i++)
		fprintf(c->out, "%s\n", x->file.seeds[i]);
	fflush(c->out); /* the report below goes to standard error */
	if (got == KITH_EXIT_YES && is_change)
		got = announce(x);
	if (got == KITH_EXIT_YES && c->json)
		got = print_json(x, is_change);
	if (got == KITH_EXIT_YES && kith_hub_change_is_incomplete(&x->hubs))
		got = KITH_EXIT_NO;
	kith_hub_change_close(&x->hubs);
	kith_authority_wipe(&x->file);
	free(x);
	return got;
}
