/* SPDX-License-Identifier: ISC */
/*
 * core/trust/trust.h: which authorities count here, and which certificates. It follows from the configured
 * authorities and from all words (core/trust/words.h), never from the order in which those came:
 *
 *	configured ones -> those whom they vouch for -> those whom these do ...  one entry a path
 *	certificate -> its issuer's entries -> each key up to the configured one: is the certificate inside
 *	its scope, and has it not expelled whose it is? -> it counts if one path says so
 *
 * So an authority can do nothing to what another one admitted: its word counts on its own paths alone.
 * Who is retired stays listed, as do those below, or one of them could not be told why it is refused.
 */
#ifndef KITH_CORE_TRUST_H
#define KITH_CORE_TRUST_H

#include "core/runtime/limits.h"
#include "core/trust/fact.h"
#include "seal/stream.h"

struct kith_authority_record;

/* The revocation or retirement that voids a path, and its signer. */
struct kith_cause {
	struct kith_mid by;
	bool has_heir;  /* of an authority: it is still vouching for one */
	kith_us retired; /* and since when it is known that it is retired */
};

/* An authority, by one of its paths. */
struct kith_trusted {
	struct kith_authority is; /* its members are not counted */
	uint16_t voucher; /* its place in the table, before this one; of a configured one its own */
	uint16_t branch;  /* the one below the last who is free; of that one its own */
	bool is_free;     /* it lets in as many as there is room for: it is configured, or may do as much */
	bool is_detour;   /* an authority further up on this path delegates to one of its keys directly */
	uint8_t depth;
	struct kith_cause cause;        /* is_retired */
	uint32_t members;               /* see kith_peers_of_issuer() */
};

struct kith_trust {
	struct kith_trusted *table; /* owned; those who count come first */
	uint32_t count, room, anchors;
	bool has_member_counts; /* false from a change of the table until kith_peers_count_issuers() */
};

/* The configured authorities. False: no memory. */
[[nodiscard]] bool kith_trust_init(struct kith_node *n, const struct kith_config *c);
void kith_trust_fini(struct kith_node *n);
/* Room for all that may be vouched for. False: no memory. */
[[nodiscard]] bool kith_trust_reserve(struct kith_node *n);
/* Makes the table anew of all words; there is room. */
void kith_trust_renew(struct kith_node *n);
/* This word entered the set; `replaces` one about the same. Returns whether a certificate may have
 * become invalid. */
bool kith_trust_heard(struct kith_node *n, const struct kith_authority_record *w, bool replaces);

/* Returns the entry that delegates to t, or NULL if t is configured. */
const struct kith_trusted *kith_trust_parent(const struct kith_node *n, const struct kith_trusted *t);
/* Returns whether the authority with this id is on the path of t, t included. */
bool kith_trust_is_on(const struct kith_node *n, const struct kith_trusted *t, const uint8_t id[16]);
/* The key of the authority with this id, if a word of that kind is its to say; else NULL. */
const uint8_t *kith_trust_speaker(const struct kith_node *n, const struct kith_mid *id, uint8_t kind);
bool kith_trust_is_anchor(const struct kith_node *n, const struct kith_mid *id);
/* Whether this authority may vouch for this key, which takes a place only if it does not count yet. */
bool kith_trust_has_room(const struct kith_node *n, const struct kith_mid *by, const struct kith_mid *whom);
/* Whether the word names somebody who is known here and was admitted on other paths than its authority's:
 * it has no effect. `target` is the certificate of the named member, or NULL. */
bool kith_trust_is_outside(const struct kith_node *n, const struct kith_authority_record *w,
			   const struct kith_certificate *target);

/* Reads and judges a certificate; costs one signature check unless that of `known` (may be NULL) are
 * the same bytes. A new reference; KITH_EMALFORMED, KITH_EEXPIRED, KITH_EREVOKED, KITH_ECERT,
 * KITH_ESCOPE, KITH_ENOMEM. */
[[nodiscard]] int kith_trust_judge(struct kith_node *n, struct kith_bytes certificate,
				   struct kith_cert_fact *known, struct kith_cert_fact **c);
/* Counts and tells that a certificate is dropped for this error, brought from there (NULL: by a member). */
void kith_trust_drop(struct kith_node *n, int error, const struct kith_addr *from);
/* The key of the authority that issued it, which is known. */
const uint8_t *kith_trust_issuer(const struct kith_node *n, const struct kith_certificate *c);
/* Whether one whose signature was checked counts today, whatever its time. 0, KITH_EREVOKED, KITH_ESCOPE,
 * KITH_ECERT. *cause (may be NULL): the last that was said against it, or against its authority. */
[[nodiscard]] int kith_trust_stands(const struct kith_node *n, const struct kith_certificate *c,
				    struct kith_cause *cause);
/* Returns whether the authority `key` is the authority `id`, or above it on any path. */
bool kith_trust_is_on_path(const struct kith_node *n, const uint8_t id[16], const uint8_t key[16]);
/* Whether its time is over, with an hour for the clocks. */
bool kith_trust_is_over(const struct kith_node *n, const struct kith_certificate *c);
/* Whether a host admitted itself with it, by a ticket. */
bool kith_trust_is_by_ticket(const struct kith_node *n, const struct kith_certificate *c);
/* Returns the entry whose live_max limits this member: its pool, or else its issuer. NULL: unknown. */
const struct kith_trusted *kith_trust_group(const struct kith_node *n, const struct kith_certificate *c);
/* Returns whether the member counts against that entry's live_max. */
bool kith_trust_is_in_group(const struct kith_node *n, const struct kith_trusted *group,
			    const struct kith_certificate *c);
/* Whether who holds it may offer this service: the name is among the patterns of its roles, and what other
 * addresses than its own (`addrs`, ports ignored) it names, it has the right to. */
bool kith_trust_allows_service(const struct kith_certificate *c, const struct kith_service_body *s,
			       const struct kith_addr *addrs, uint8_t addr_count);

/* Returns the delegations of the local certificate, from the configured authority down. */
size_t kith_trust_delegations(const struct kith_node *n, struct kith_bytes out[KITH_VOUCHINGS_MAX]);
/* Our certificate with how its authority is vouched for, as a handshake shows them; returns the length. */
size_t kith_trust_credential(const struct kith_node *n, uint8_t out[KITH_CREDENTIAL_MAX]);

#endif
