/* SPDX-License-Identifier: ISC */
/*
 * core/trust/words.h: what authorities say (4-security.md §5.13), each word a signed record of the one who
 * says it: that it vouches for a key, or that it expels a member or an authority, for good. The set only
 * grows, but for what is over, for a vouching that another one for the same key replaces, and for what its
 * authority may say no longer: that had no effect, and who joins now refuses it. Of more revocations of one
 * authority than there is room for, told at the same time in different places, all keep the same.
 *
 *	the host, gossip, a handshake, a synchronisation -> core/ingest/store_word judges it ->
 *	kith_words_add() -> gossip, urgent; core/trust/trust makes of all words which authorities and
 *	certificates count; core/ingest/expel lets go whose certificate no longer does
 *
 * A word is kept whether it has an effect here or not, so that all who know the same authorities hold
 * the same set, in whatever order it came.
 *
 * The set is part of the root, so that two who differ in it alone synchronise; HELLO carries its digest,
 * and where that differs each tells all of its own before anything else.
 */
#ifndef KITH_CORE_WORDS_H
#define KITH_CORE_WORDS_H

#include "core/trust/fact.h"
#include "wire/record.h"

/* What a word is about; of two about the same one stays. Bytes alone: compared as such, in this order. */
struct kith_word_key {
	uint8_t kind; /* KITH_RECORD_VOUCH, KITH_RECORD_REVOKE */
	struct kith_mid target; /* a member's id, or that of an authority */
	struct kith_mid by;     /* the id of the authority that says it */
	struct kith_mid heir;   /* REVOKE of an authority: for whom it is still vouching; or zero */
};
static_assert(sizeof(struct kith_word_key) == 49, "there are no bytes between");

struct kith_authority_record {
	struct kith_word_key key;
	kith_us heard;            /* when we first had one of this key */
	uint32_t until;           /* unix seconds */
	uint32_t rumor;           /* number of its rumor (core/transport/gossip.h) */
	bool is_kept;             /* the host has it (core/node/kept.h) */
	uint64_t leaf;            /* its part of the root digest */
	struct kith_fact *record; /* owned reference */
};

struct kith_words {
	struct kith_authority_record *table; /* owned; in the order of keys: vouchings first */
	uint32_t count, room, vouchings;
	uint64_t sum;   /* of the leaves */
	uint32_t due_s; /* none is over before; 0: a scope was changed */
	kith_us doubt;  /* until then our clock may be wrong about that */
};

void kith_words_init(struct kith_node *n);
void kith_words_fini(struct kith_node *n);
/* The key of a record that is a word. KITH_EMALFORMED. */
[[nodiscard]] int kith_word_read(struct kith_bytes record, const struct kith_record_head *h,
				 struct kith_word_key *key);
/* Whether this record adds to the set: nothing is held for its key, or what ends earlier; of those that end
 * together an earlier vouching; of equals the one with lesser bytes. */
bool kith_words_lack(const struct kith_node *n, const struct kith_word_key *key,
		     const struct kith_record_head *h, struct kith_bytes record);
/* Whether its authority has used up its share, so that none can keep another from revoking, or whether
 * there is no room for one more key. A word that replaces one needs none. */
bool kith_words_are_full(const struct kith_node *n, const struct kith_word_key *key);
/* A verified word enters, and counts from now on. `record` gets another reference. NULL: no memory, or no
 * room (counted as revocations_full): a revocation may take that of the last one of its authority.
 * Sets *may_expel if a certificate may have become invalid. */
struct kith_authority_record *kith_words_add(struct kith_node *n, const struct kith_word_key *key,
					     const struct kith_record_head *h,
					     struct kith_fact *record, bool *may_expel);
/* The revocations of this target, which lie side by side. */
const struct kith_authority_record *
kith_words_against(const struct kith_node *n, const struct kith_mid *target, uint32_t *count);
/* Number `at` of what a synchronisation tells, in an order in which it can be believed; no bytes where
 * nothing is to be told. Unless `expelled` is NULL, that member gets only the records about itself and the
 * keys on the paths of its `issuer`, retired ones included. False: there are no more. */
bool kith_words_tell(const struct kith_node *n, uint32_t at, const struct kith_mid *expelled,
		     const uint8_t issuer[16], struct kith_bytes *record);
/* Of all; zero when there are none. */
void kith_words_digest(const struct kith_node *n, uint8_t digest[16]);
/* Forgets those that are over, and those whose authority may not say so any more. */
void kith_words_sweep(struct kith_node *n);

#endif
