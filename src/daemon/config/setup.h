/* SPDX-License-Identifier: ISC */
/*
 * daemon/config/setup.h: from configuration and state directory to what a node is told at its start. The
 * same code serves --check, so that what passes the check also starts.
 */
#ifndef KITH_DAEMON_SETUP_H
#define KITH_DAEMON_SETUP_H

#include "daemon/config/conf.h"
#include "daemon/config/tags.h"
#include "files/idfile.h"
#include "files/state.h"
#include <kith/kith.h>

/* The secrets that clients present; "" if the setting names no file. */
struct kith_secrets {
	char auth_key[256], http_token[256], old_http_token[256];
};

/* Returns 0, or an exit code with sentences in r. Wipe `s` after use, also after a failure.
 * Without `state`, it invents an identity. */
[[nodiscard]] int kith_secrets_read(struct kith_secrets *s, const struct kith_conf *c,
				    struct kith_report *r, struct kith_report *hints);
/* Adds a warning for each token that is short enough to guess. */
void kith_secrets_warn(const struct kith_secrets *s, const struct kith_conf *c,
		       struct kith_report *hints);

struct kith_setup {
	struct kith_idfile id;         /* its identity is filled in from wherever it lay */
	struct kith_mid mid;
	struct kith_certificate certificate;
	uint8_t authorities[KITH_AUTHORITIES_MAX][KITH_KEY_LEN];
	uint8_t authority_count;
	uint32_t epoch;
	bool is_first_start;           /* there was no epoch: kith_setup_begin() writes it */
	struct kith_tags tags;
	struct kith_secrets secrets;
};

/* Reads and judges everything; writes nothing. 0, or an exit code with sentences in r. What is
 * only a hint and damaged adds a sentence to `hints`. Wipe it after use, also after a failure. */
[[nodiscard]] int kith_setup_read(struct kith_setup *s, const struct kith_conf *c,
				  const struct kith_state *state, struct kith_report *r,
				  struct kith_report *hints);
/* At a first start: the epoch, before anything is signed. 0, or an exit code. */
[[nodiscard]] int kith_setup_begin(const struct kith_setup *s, const struct kith_state *state,
				   struct kith_report *r);
/* Returns the probe interval, which may come from the profile. */
kith_us kith_setup_period_us(const struct kith_conf *c);
/* The node's configuration, without its addresses; it borrows from s. Seeds are drawn fresh. */
void kith_setup_config(struct kith_config *out, const struct kith_setup *s,
		       const struct kith_conf *c);
/* The sentence of a kith_node_new() that failed, and its exit code. */
int kith_setup_blame(int error, const struct kith_setup *s, struct kith_report *r);
void kith_setup_wipe(struct kith_setup *s);

#endif
