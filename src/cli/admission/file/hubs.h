/* SPDX-License-Identifier: ISC */
/* cli/admission/file/hubs.h: signs the seeds of an authority file as the hubs of a partial mesh. */
#ifndef KITH_CLI_FILE_HUBS_H
#define KITH_CLI_FILE_HUBS_H

#include "cli/common/args.h"
#include "files/authority.h"

/* Reads --mesh. Without that flag, the mesh is partial if the file has a list. */
enum kith_exit kith_hubs_read_mesh(struct kith_cli *c, const struct kith_args *a,
				   const struct kith_authority_file *f, bool *is_partial);
/* Returns whether the list of the file has exactly the file's seeds. */
bool kith_hubs_are_seeds(const struct kith_authority_file *f);
/* Sets f->hubs, with a number greater than `above`. The file must be open. */
enum kith_exit kith_hubs_sign(struct kith_cli *c, struct kith_authority_file *f, uint64_t above);
/* Gives the file a list, and the seeds of that list. */
void kith_hubs_copy(struct kith_authority_file *f, const struct kith_hub_list *list);

#endif
