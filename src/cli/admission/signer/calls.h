/* SPDX-License-Identifier: ISC */
/* cli/admission/signer/calls.h: sends delegations to kithd, and finds a key in kithd's list. */
#ifndef KITH_CLI_ADMISSION_CALLS_H
#define KITH_CLI_ADMISSION_CALLS_H

#include "cli/rpc/ask.h"
#include "files/vouching.h"

enum kith_exit kith_vouch_tell(struct kith_cli *c, const struct kith_vouching_line *line);
/* The same where there need not be a kithd. Prints a refusal, and fails only if kithd may have
 * accepted the delegation without storing it. */
enum kith_exit kith_vouch_try_to_tell(struct kith_cli *c, const struct kith_vouching_line *line,
				      bool *is_told);
/* Finds a key in an answer to kith.authorities, which has an entry for each path to that key. The
 * result is a path in force if there is one, and has no value for an unknown key. */
struct kith_value kith_vouch_find(const struct kith_reply *r, const struct kith_mid *id);
/* Returns whether that answer has a path in force to the key. */
bool kith_vouch_is_accepted(const struct kith_reply *r, const struct kith_mid *id);
/* Returns whether that answer has several roots, as it does while an authority is replaced. */
bool kith_vouch_has_several_roots(const struct kith_reply *r);
/* Reads an id in hex. Returns false, and sets *id to zeros, if the map has none. */
bool kith_vouch_read_id(struct kith_value map, const char *key, struct kith_mid *id);

#endif
