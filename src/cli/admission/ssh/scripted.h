/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/ssh/scripted.h: the steps of an admission on a host without `kith remote`, as in
 * release 1.2.0. Each step is a shell script with a login of its own, and none repairs anything.
 */
#ifndef KITH_CLI_SCRIPTED_H
#define KITH_CLI_SCRIPTED_H

#include "cli/admission/file/admit.h"

struct kith_scripted_host {
	uint8_t key[KITH_KEY_LEN];
	char cluster[KITH_NAME_MAX + 1]; /* empty unless the host is a member */
	struct kith_mid renewer;
	bool is_proven, has_renewer;
};

enum kith_exit kith_scripted_describe(struct kith_cli *c, struct kith_scripted_host *host);
enum kith_exit kith_scripted_install(struct kith_cli *c, const struct kith_idfile *f,
				     bool is_first);
/* Starts kithd unless it runs, and waits c->timeout_ms for it to become ready. */
enum kith_exit kith_scripted_start(struct kith_cli *c, bool *has_started);
enum kith_exit kith_scripted_install_renewer(struct kith_cli *c, const char *file);

#endif
