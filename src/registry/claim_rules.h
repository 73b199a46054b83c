/* SPDX-License-Identifier: ISC */
/*
 * registry/claim_rules.h: derives a local instance's claim from the answers of its role check and
 * from the other claims in sight. The functions are pure; the README of the module directory has the rules.
 */
#ifndef KITH_QUERY_CLAIM_RULES_H
#define KITH_QUERY_CLAIM_RULES_H

#include "registry/check.h"

enum {
	KITH_CLAIM_TEXT_SIZE = KITH_CHECK_TAG_MAX + sizeof(" 9007199254740991psy 9007199254740991")
};

enum kith_role_answer : uint8_t { KITH_ANSWER_NONE, KITH_ANSWER_NO, KITH_ANSWER_YES };

/* Names the claim of another instance. All zeros: none. */
struct kith_claim_ref {
	struct kith_mid owner;
	uint8_t key[8];
	uint64_t term;
};

/* Starts as zeros. */
struct kith_own_claim {
	/* These are published and stored. */
	char tag[KITH_CHECK_TAG_MAX + 1]; /* empty before the first claim */
	uint64_t term;			  /* 0: it has yielded */
	uint64_t outlived_term;		  /* see struct kith_role_claim */
	bool is_promotion, is_superseded, has_ended, is_unused;
	struct kith_claim_ref successor; /* of a superseded claim; it is not published */

	enum kith_role_answer answer; /* the last one */
	bool is_granted;	      /* the record has the tag */
	bool follows_no;	      /* the last clear answer before the present yes was a no */
	bool has_gap;		      /* and the check gave no answer in between */
	kith_us erring_since; /* while the service is not critical; 0: it is, or the check answers */
	bool is_holder_down;  /* while the answer is no: the only other claim's holder is down */
	kith_us holder_down_at;	 /* the last time at which that held; 0: never */
	kith_us ended_at;	 /* of its last claim, in this process; 0: never */
	kith_us undecided_since; /* the claim may yet prove to be a promotion; 0: it may not */
	uint64_t newcomer_term;	 /* of the only other claim, if that is newer */
	kith_us newcomer_since;
	uint64_t seen_index; /* of its service in the directory */
};

/* The other instances of the service, as far as they concern the role. */
struct kith_rivals {
	uint32_t standing; /* they claim the role or have its tag, and are not superseded */
	uint32_t working;  /* those of them that are not known to be down */
	uint64_t highest_term;
	struct kith_claim_ref holder;	 /* the newest working claim */
	struct kith_claim_ref promotion; /* the newest one that supersedes the own claim */
	bool has_promoted;		 /* one is a promotion, of any term */
	bool has_defeated;		 /* one has published its defeat */
	bool has_outlived;	  /* one of them has passed its check after the own claim began */
	bool has_successor_ended; /* the own claim's successor has answered no */
};

struct kith_claim_facts {
	const struct kith_check *check;
	enum kith_role_answer answer;
	bool is_declared;
	bool is_critical;		  /* the service */
	bool may_supersede;		  /* not so an application beside root's instance */
	const struct kith_rivals *rivals; /* NULL while the host lacks the view */
	kith_us now;
	int64_t unix_ms;
};

/* Returns whether it has begun, and not ended. It may be superseded. */
static inline bool kith_own_claim_lasts(const struct kith_own_claim *own)
{
	return own->tag[0] != '\0' && !own->has_ended;
}

void kith_own_claim_follow(struct kith_own_claim *own, const struct kith_claim_facts *f);
/* The operator's promotion. The answer must be yes, and the rivals known. */
void kith_own_claim_promote(struct kith_own_claim *own, const struct kith_claim_facts *f);

#endif
