/* SPDX-License-Identifier: ISC */
/* directory/moves.h: detects a member's new address for Serf's streams. */
#ifndef KITH_DIRECTORY_MOVES_H
#define KITH_DIRECTORY_MOVES_H

#include "directory/directory.h"

/* Notes a member's kith_directory_addr(). Returns true if the previous call noted another one. */
bool kith_moves_note(struct kith_directory *d, const struct kith_mid *mid);

#endif
