/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/hubs.h: the part of `kith authority seeds` that needs the cluster.
 *
 *	open -> prepare -> (the caller writes the file) -> publish -> close
 *
 * The kithd is optional, because all hubs may be lost. The next host that is admitted then brings
 * the list into the cluster. A first list converts a full mesh.
 */
#ifndef KITH_CLI_HUBS_H
#define KITH_CLI_HUBS_H

#include "cli/admission/signer/unlisted.h"
#include "cli/host/ssh.h"

/* The caller zeroes it. */
struct kith_hub_change {
	struct kith_cli asking; /* reaches kithd, perhaps through ssh */
	struct kith_ssh ssh;
	struct kith_signer view;
	struct kith_reply progress; /* the last answer to kith.hubs */
	bool is_named;		    /* the kithd must take the list, as with --via or --socket */
	bool has_kithd;		    /* a kithd of this cluster has answered, and takes lists */
	bool is_mesh_given; /* by --mesh, so the operator expects a partial mesh everywhere */
	bool is_conversion; /* kithd had a full mesh */
	struct kith_unlisted unlisted;
	bool is_published;
	bool is_signer; /* the file may sign hubs */
};

/* `f` is borrowed. Close *x even after a failure. */
enum kith_exit kith_hub_change_open(struct kith_cli *c, const struct kith_args *a,
				    struct kith_hub_change *x, const struct kith_authority_file *f);
/* Signs the seeds of *f and logs that, unless they are the newest list already. A file that may not
 * sign gets the cluster's list instead, and refuses `has_new_seeds`. */
enum kith_exit kith_hub_change_prepare(struct kith_cli *c, struct kith_hub_change *x,
				       struct kith_authority_file *f, bool has_new_seeds);
/* Hands the list to kithd, waits for the running members, and reports those that lag.
 * REFUSED: another list has replaced it meanwhile. */
enum kith_exit kith_hub_change_publish(struct kith_cli *c, struct kith_hub_change *x,
				       const struct kith_hub_list *list);
/* Returns whether the command was to convert the cluster, and cannot show that it has. */
bool kith_hub_change_is_incomplete(const struct kith_hub_change *x);
void kith_hub_change_write(struct kith_hub_change *x, struct kith_answer *an);
void kith_hub_change_close(struct kith_hub_change *x);

#endif
