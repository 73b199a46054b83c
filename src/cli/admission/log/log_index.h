/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/log/log_index.h: the last entry of a signing log for each host and authority.
 * Unlike kithd, the log remembers hosts that the cluster has forgotten, and nobody else can change
 * it.
 */
#ifndef KITH_CLI_LOG_INDEX_H
#define KITH_CLI_LOG_INDEX_H

#include "base/hub_list.h"
#include "cli/admission/file/admit.h"

enum kith_signed_kind {
	KITH_SIGNED_DELEGATION,
	KITH_SIGNED_RENEWER, /* one that was given a name */
	KITH_SIGNED_HOST,
	KITH_SIGNED_ENDED /* revoked or retired, which no later entry undoes */
};

struct kith_signed_entry {
	struct kith_mid id;
	enum kith_signed_kind kind;
	enum kith_signed_kind signed_as; /* its kind before it was ended, if the log has that */
	struct kith_vouching_line delegation; /* empty for a host, and in older logs */
	size_t number;
	size_t first_number; /* of its admission, from 1; 0 if the log begins with its renewal */
	bool has_rights;     /* older releases logged none; `cert` then has the default ones */
	unsigned long days;  /* the lifetime that the signer chose for a host; 0: none */
	struct kith_certificate cert; /* without keys; its serial is the second of signing */
};

struct kith_signed {
	struct kith_signed_entry *all; /* owned; sorted by id */
	size_t count, room;
	bool is_short_of_memory, is_damaged;
	uint32_t delegated_s; /* when the file's newest delegation was signed; 0 for a root */
	int64_t limit_s;      /* the longest lifetime that its delegations allow */
	char hubs[KITH_HUB_TEXT_MAX + 1]; /* the last logged list, or "" */
	size_t hubs_number;		  /* the count of entries before that list */
	struct kith_mid *hosts;		  /* sorted; only during kith_signed_read_hosts() */
	size_t host_count;
};

/* A missing log is an empty one, and a damaged one is read up to the damage. A failed read is an
 * error, because the unread entries may withdraw rights. */
enum kith_exit kith_signed_read(struct kith_cli *c, const struct kith_authority_file *file,
				struct kith_signed *log);
/* The same, but may omit the certificates of all hosts except these. A pool's log
 * can have millions. NULL omits nothing. */
enum kith_exit kith_signed_read_hosts(struct kith_cli *c, const struct kith_authority_file *file,
				      const struct kith_mid *hosts, size_t count,
				      struct kith_signed *log);
/* Calls `visit` for each log of the directory that matches the pattern, until that fails. A log
 * does not name its author, so `visit` sets file->public_key before it reads. A missing directory
 * is empty. */
typedef enum kith_exit (*kith_signed_f)(struct kith_cli *c, void *ctx,
					struct kith_authority_file *file);
enum kith_exit kith_signed_each(struct kith_cli *c, const char *cluster, const char *directory,
				const char *pattern, kith_signed_f visit, void *ctx);
void kith_signed_fini(struct kith_signed *log);
/* Returns NULL if the log has no entry for the id. */
const struct kith_signed_entry *kith_signed_find(const struct kith_signed *log,
						 const struct kith_mid *id);
/* Returns whether the log has the id with another zone, other services or other rights. */
bool kith_signed_has_other_options(const struct kith_signed *log, const struct kith_mid *id,
				   const struct kith_admit *host);

#endif
