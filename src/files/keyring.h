/* SPDX-License-Identifier: ISC */
/*
 * files/keyring.h: keeps an outdated file from undoing a change of the cluster key.
 *
 * Keys carry no date, so the state directory lists those that the host has dropped or no longer
 * sends with. The file old-keys holds the CRC-32 of each, big-endian, the latest 64 first.
 */
#ifndef KITH_FILES_KEYRING_H
#define KITH_FILES_KEYRING_H

#include "files/idfile.h"

/* Records the keys that `now` gives up. A failure costs only this protection, and is ignored. */
void kith_keyring_note(const char *state_dir, const struct kith_idfile *before,
		       const struct kith_idfile *now);
/* Gives `f` the keys that the host has once `f` is installed. Only a file that was issued later
 * than the installed one adds a key or changes the first, and never to a former key. Returns false
 * if the file's first key was passed over. */
bool kith_keyring_merge(const char *state_dir, const struct kith_idfile *installed, bool is_later,
			struct kith_idfile *f);

#endif
