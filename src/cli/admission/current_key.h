/* SPDX-License-Identifier: ISC */
/* cli/admission/current_key.h: compares the cluster keys of an authority file with a member's. */
#ifndef KITH_CLI_CURRENT_KEY_H
#define KITH_CLI_CURRENT_KEY_H

#include "cli/common/cli.h"
#include "client/reply.h"
#include "files/authority.h"
#include <kith/broadcast.h>

enum { KITH_KEY_ID_TEXT = 2 * KITH_KEY_ID_LEN + 1 };

/* Writes the id that kith key list prints. It reveals nothing of the key. */
void kith_key_id(const uint8_t key[KITH_KEY_LEN], char out[KITH_KEY_ID_TEXT]);
/* Returns the place of a key in an answer of kith.authorities, or -1. The first key sends. */
int kith_current_key_place(struct kith_reply *authorities, const uint8_t key[KITH_KEY_LEN]);
/* Records that the file's keys are not the cluster's. */
enum kith_exit kith_current_key_refuse(struct kith_cli *c, const struct kith_authority_file *f);
/* Refuses a file whose sending key kithd does not accept. Succeeds if no kithd of its cluster
 * answers. */
enum kith_exit kith_current_key_check(struct kith_cli *c, const struct kith_authority_file *f);

#endif
