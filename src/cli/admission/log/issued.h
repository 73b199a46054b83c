/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/log/issued.h: NAME.issued, beside NAME.authority: a line for everything that this authority
 * signed, written before it is given away. `kith issued` checks it and lists it.
 *
 *	# What the authority of prod has signed, in order: kith issued checks and lists it.
 *	1 2026-11-23T05:13:02Z admitted web-1 ID UNTIL ZONE SERVICES [KEY RIGHTS [RECORD [DAYS]]] SIGNATURE
 *
 * with a tab between two words. The authority signs each line together with the signature of the
 *one before, so none can be changed, taken out or put in without its key. Lines cut off the end are
 * missed by who knows how many there were.
 */
#ifndef KITH_CLI_ISSUED_H
#define KITH_CLI_ISSUED_H

#include "cli/admission/file/admit.h"

struct kith_issued {
	const char *what, *name, *zone,
		*services; /* one word; "" for none; without tabs and control bytes */
	struct kith_mid id;
	uint32_t until; /* unix seconds */
	bool has_no_subject; /* the id and the date stay empty */
	const struct kith_certificate *certificate; /* adds its key, its rights and `days`; or NULL */
	unsigned long days; /* the lifetime asked for, before a scope cuts it; 0: it repeats another */
	const struct kith_vouching_line *delegation; /* adds the record, for its whole scope; or NULL */
};

enum { KITH_ISSUED_PATH_MAX = KITH_PATH_MAX + 8 };
/* Where it lies; false: nowhere. */
bool kith_issued_path(const struct kith_authority_file *authority, char path[KITH_ISSUED_PATH_MAX]);
/* Adds it, durably. Nothing to do for an authority without a path: that of `kith demo`. */
enum kith_exit kith_issued_add(struct kith_cli *c, const struct kith_authority_file *authority,
			       const struct kith_issued *what);
/* Adds the file's list of hubs. The entry has no id, so the index of any release skips it. */
enum kith_exit kith_issued_add_hubs(struct kith_cli *c, const struct kith_authority_file *authority);

enum { KITH_ISSUED_WORDS = 12 };
/* Calls fn with the words of each line: number, time, what, name, id, until, zone, services, key,
 * rights in hex, delegation in base64, days; the last four are empty unless the line records them. The
 * first line that its authority did not sign in this place ends it: CONFIG, after those before it.
 * A signed chain that restarts at 1 is listed too, and also gives CONFIG.
 * `needs` (or NULL) selects among the older entries of a long log. Of the others, only the numbers
 * are checked. */
enum kith_exit kith_issued_read(struct kith_cli *c, const struct kith_authority_file *authority,
				bool (*needs)(void *ctx, char *const words[KITH_ISSUED_WORDS]),
				void (*fn)(void *ctx, char *const words[KITH_ISSUED_WORDS]),
				void *ctx);

/* Returns whether the log may have the id `own`, or the host's name or id. It verifies nothing, so it is
 * fast. A host without a name stands for none. */
bool kith_issued_mentions(const struct kith_authority_file *authority, const struct kith_mid *own,
			  const struct kith_admit *m);

/* Rebuilds the last certificate that the authority signed for a name or id, without serial and expiry.
 * `key` (or NULL) supplies the public key for an entry of an older release. NO: none, or it is revoked.
 * *former gets the limits that the host had before their last change, or else the same ones. */
enum kith_exit kith_issued_find(struct kith_cli *c, const struct kith_authority_file *authority,
				const char *name, const char *key, struct kith_certificate *cert,
				struct kith_certificate *former);

#endif
