/* SPDX-License-Identifier: ISC */
/* cli/admission/file/keys.h: creates keys, and derives their public halves and ids. */
#ifndef KITH_CLI_KEYS_H
#define KITH_CLI_KEYS_H

#include "cli/common/cli.h"
#include "files/authority.h"
#include "seal/identity.h"

#include <kith/broadcast.h>

enum { KITH_ID_TEXT = 2 * 16 + 1, KITH_KEY_ID_TEXT = 2 * KITH_KEY_ID_LEN + 1 };

/* Returns the id in hex. The macro's text lasts until the end of the enclosing block. */
const char *kith_id_hex(const struct kith_mid *id, char hex[KITH_ID_TEXT]);
#define KITH_HEX(id) kith_id_hex(id, (char[KITH_ID_TEXT]){0})

/* Keeps keys out of core dumps and from debuggers. Call it before a key is read or created. */
void kith_admit_forbid_dumps(void);
/* Readies libsodium. */
enum kith_exit kith_admit_start(struct kith_cli *c);
/* 32 fresh bytes. */
enum kith_exit kith_admit_key(struct kith_cli *c, uint8_t key[KITH_KEY_LEN]);
/* Writes the id that kith key list prints. It reveals nothing of the key. */
void kith_key_id(const uint8_t key[KITH_KEY_LEN], char out[KITH_KEY_ID_TEXT]);
/* Public key and member id of a seed. */
enum kith_exit kith_admit_identity(struct kith_cli *c, const uint8_t seed[KITH_KEY_LEN],
				   uint8_t public_key[KITH_KEY_LEN], struct kith_mid *mid);
/* A new authority and cluster key for `cluster`, without seeds. */
enum kith_exit kith_admit_authority(struct kith_cli *c, const char *cluster,
				    struct kith_authority_file *f);
/* Gives *f the cluster keys of another file. */
void kith_admit_take_keys(struct kith_authority_file *f, const struct kith_idfile *from);
/* The authority's key, to be wiped. */
enum kith_exit kith_admit_unlock(struct kith_cli *c, const struct kith_authority_file *authority,
				 struct kith_identity *id);
/* These two need no passphrase. */
enum kith_exit kith_admit_public_key(struct kith_cli *c, const struct kith_authority_file *f,
				     uint8_t key[KITH_KEY_LEN]);
enum kith_exit kith_admit_authority_id(struct kith_cli *c,
				       const struct kith_authority_file *authority,
				       struct kith_mid *id);
/* Fails unless `issuer`, the id in hex of the authority that admitted the member, is this
 * authority's or empty. */
enum kith_exit kith_admit_check_issuer(struct kith_cli *c,
				       const struct kith_authority_file *authority,
				       const char *name, const char *issuer);

#endif
