/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/signer/unlisted.h: finds the hosts that a verdict about all members would miss.
 *
 * The cluster forgets a sleeping laptop after a day, but the signing log does not. A host counts if
 * its certificate may still be valid, and no listed member has since been admitted under its name.
 * The log cannot tell a forgotten host from one that has never started, so both count.
 */
#ifndef KITH_CLI_UNLISTED_H
#define KITH_CLI_UNLISTED_H

#include "cli/admission/signer/signer.h"
#include "cli/common/answer.h"

struct kith_unlisted_search {
	const struct kith_signer *signer;
	const struct kith_signed *log;
	const struct kith_mid *author; /* of the log */
	const struct kith_listed_ids *listed;
	/* Selects among the valid hosts, before the reinstalled ones are dropped. NULL takes all. */
	bool (*concerns)(void *ctx, const struct kith_signed_entry *host);
	void *ctx;
};

struct kith_unlisted_host {
	struct kith_mid id;
	char name[KITH_NAME_MAX + 1];
	bool is_expired_in_log; /* but a renewer may have extended its certificate */
};

struct kith_unlisted {
	struct kith_unlisted_host *all; /* owned; sorted by name */
	size_t count;
	bool is_searched;
	bool has_other_authorities; /* their hosts are in other logs */
	bool lacks_log;		    /* the log is damaged, or has no host */
};

enum kith_exit kith_unlisted_find(struct kith_cli *c, const struct kith_unlisted_search *search,
				  struct kith_unlisted *u);
/* The same, but first asks kithd for its members. One that has left is not listed. */
enum kith_exit kith_unlisted_ask(struct kith_cli *c, struct kith_unlisted_search search,
				 struct kith_unlisted *u);
/* Names the hosts, and the kinds of host that no search can count. */
void kith_unlisted_say(struct kith_cli *c, const struct kith_unlisted *u);
/* Adds the same under the keys "unlisted" and "uncounted". */
void kith_unlisted_write(const struct kith_unlisted *u, struct kith_answer *an);
/* Also takes a zeroed *u. */
void kith_unlisted_fini(struct kith_unlisted *u);

#endif
