/* SPDX-License-Identifier: ISC */
#include "cli/admission/file/hubs.h"

#include "cli/admission/file/admit.h"
#include "seal/hubs.h"

#include <string.h>

enum kith_exit kith_hubs_read_mesh(struct kith_cli *c, const struct kith_args *a,
				   const struct kith_authority_file *f, bool *is_partial)
{
	const char *mesh = kith_args_get(a, "mesh");

	*is_partial = mesh != NULL ? strcmp(mesh, "partial") == 0 : f->hubs.len > 0;
	if (mesh == NULL || *is_partial || strcmp(mesh, "full") == 0)
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
			     "--mesh: '%s' is not a kind of mesh: use full or partial", mesh);
}

/* Returns false if the seeds do not fit. */
static bool join_seeds(const struct kith_authority_file *f, char out[KITH_HUB_TEXT_MAX + 1])
{
	struct kith_text t;

	kith_text_init(&t, out, KITH_HUB_TEXT_MAX + 1);
	for (unsigned i = 0; i < f->seed_count; i++) {
		kith_text_str(&t, i > 0 ? " " : "");
		kith_text_str(&t, f->seeds[i]);
	}
	return !t.cut;
}

bool kith_hubs_are_seeds(const struct kith_authority_file *f)
{
	char seeds[KITH_HUB_TEXT_MAX + 1], signed_seeds[KITH_HUB_TEXT_MAX + 1];

	return f->hubs.len > 0 && join_seeds(f, seeds) &&
	       strcmp(seeds, kith_hub_list_text(&f->hubs, signed_seeds)) == 0;
}

enum kith_exit kith_hubs_sign(struct kith_cli *c, struct kith_authority_file *f, uint64_t above)
{
	const uint64_t by_clock = kith_admit_unix_ms() +
				  (above >= KITH_HUB_LIST_CONVERTED ? KITH_HUB_LIST_CONVERTED : 0);
	char seeds[KITH_HUB_TEXT_MAX + 1];
	struct kith_identity signer;
	struct kith_cid cid;
	enum kith_exit got;

	if (f->seed_count == 0)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
				     "give the addresses of two or three hubs",
				     "a partial mesh needs a seed");
	if (!join_seeds(f, seeds))
		return kith_cli_fail(
			c, KITH_EXIT_USAGE, "usage", "give fewer hubs, or shorter names",
			"the hubs have more than %d characters together", KITH_HUB_TEXT_MAX);
	kith_cid_make(&cid, f->cluster);
	got = kith_admit_unlock(c, f, &signer);
	if (got == KITH_EXIT_YES &&
	    !kith_hub_list_sign(&f->hubs, &signer, &cid, by_clock > above ? by_clock : above + 1,
				seeds))
		got = kith_cli_fail(
			c, KITH_EXIT_REFUSED, "refused",
			"replace this authority; see kith-recovery(7)",
			"a copy of this authority has signed the last possible list of hubs");
	kith_wipe(&signer, sizeof(signer));
	return got;
}

void kith_hubs_copy(struct kith_authority_file *f, const struct kith_hub_list *list)
{
	f->hubs = *list;
	f->seed_count = kith_hub_line_seeds(list, f->seeds);
}
