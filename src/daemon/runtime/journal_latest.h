/* SPDX-License-Identifier: ISC */
/* Finds the history's last entry for each instance. It blocks, so the saver's thread runs it. */
#ifndef KITH_DAEMON_JOURNAL_LATEST_H
#define KITH_DAEMON_JOURNAL_LATEST_H

#include "codec/buf.h"

/* Adds those entries to `lines`; as removals, if their member has left or was revoked since.
 * Nothing may write the files meanwhile. Returns 0 or errno. */
int kith_journal_latest(const char *dir, struct kith_bytes unwritten, struct kith_buf *lines);

#endif
