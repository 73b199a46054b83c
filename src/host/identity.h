/* SPDX-License-Identifier: ISC */
/* host/identity.h: reads a member's identity and epoch. */
#ifndef KITH_HOST_IDENTITY_H
#define KITH_HOST_IDENTITY_H

#include "files/state.h"
#include <kith/kith.h>

/* Reads an identity file, and takes the key from the state directory if it is installed there.
 * A newer certificate in the state directory replaces the file's.
 * Reports every failure in r. Wipe *id in any case. */
enum kith_file_result kith_identity_read(struct kith_idfile *id, const char *path,
					 const struct kith_state *state, bool *is_installed,
					 struct kith_report *r);
/* Gives *id the state directory's certificate, if that is newer. */
void kith_identity_apply_renewal(struct kith_idfile *id, const struct kith_state *state);
/* Returns whether a ticket or a pool signed the certificate. */
bool kith_identity_is_of_ticket(const struct kith_idfile *id);
/* Returns whether a node starts from the file and its identity. If not, it writes the reason. */
bool kith_identity_verify(const struct kith_idfile *id, char *why, size_t why_size);
/* Returns whether a revocation or a narrower scope in the snapshot would stop that node. */
bool kith_identity_is_revoked(const struct kith_idfile *id, const struct kith_state *state);
/* Records the machine on which a ticket's host starts. A failure costs only the notice of a copy. */
void kith_identity_note_machine(const struct kith_idfile *id, const struct kith_state *state);
/* Reads the last epoch. KITH_FILE_ABSENT means a first start and is no failure. Damage to one of
 * the two copies goes to `hints`. */
enum kith_file_result kith_identity_epoch(uint32_t *epoch, const char *name,
					  const struct kith_mid *mid,
					  const struct kith_state *state, bool is_installed,
					  struct kith_report *r, struct kith_report *hints);
/* Sets the keys, certificate, epoch, version and random seeds. *out borrows from *id. */
void kith_identity_configure(struct kith_config *out, const struct kith_idfile *id, uint32_t epoch);
/* Adds a configured authority to those of an identity file, unless it is one of them. Returns false
 * if the list is full. */
bool kith_identity_trust(uint8_t keys[KITH_AUTHORITIES_MAX][KITH_KEY_LEN], uint8_t *count,
			 const uint8_t key[KITH_KEY_LEN]);

#endif
