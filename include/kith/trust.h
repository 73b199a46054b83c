/* SPDX-License-Identifier: ISC */
/*
 * kith/trust.h: who may be a member and what it may do: certificates, the authorities that sign them, and
 * what authorities say of each other. A certificate counts if its authority is configured at a node, or
 * vouched for by one that is, and if it lies inside the scope of every key between. kith/kith.h includes
 * this.
 */
#ifndef KITH_TRUST_H
#define KITH_TRUST_H

#include <kith/types.h>
#include <stdbool.h>

#ifdef __cplusplus
extern "C" {
#endif

struct kith_node;

/* Rights of a certificate (kith-protocol(7), CERTIFICATE). Bits 6 and 7 are the event rate class. */
enum kith_right {
	KITH_RIGHT_EVENT = 1 << 0,    /* send user events */
	KITH_RIGHT_QUERY = 1 << 1,    /* send queries */
	KITH_RIGHT_SERVICE = 1 << 2,  /* register the services that match a pattern in `roles` */
	KITH_RIGHT_EXTERNAL = 1 << 3, /* register them at addresses other than the member's */
	KITH_RIGHT_OPERATOR = 1 << 4  /* reserved; it permits nothing */
};

/* The fields of a certificate; texts end in NUL. */
struct kith_certificate {
	uint8_t rights;
	uint8_t issuer[16];              /* id of the authority's key; filled in by sign and read */
	uint8_t identity[KITH_KEY_LEN];  /* Ed25519 public key of the member */
	uint64_t serial;                 /* unix ms at issue; of two the higher one wins */
	uint32_t not_after;              /* unix seconds */
	char name[KITH_NAME_MAX + 1];
	char zone[KITH_ZONE_MAX + 1];
	char roles[KITH_ROLES_MAX + 1];  /* blank-separated roles and patterns, such as web-* or * */
};

/* Derives the Ed25519 public key and the member id from the 32 random bytes of an identity's or
 * authority's seed. Either output may be NULL. KITH_EINVAL, KITH_ECRYPTO. */
KITH_MUST_USE KITH_API int kith_identity_public(const uint8_t seed[KITH_KEY_LEN],
						uint8_t public_key[KITH_KEY_LEN],
						struct kith_mid *mid);
/* Signs `c` for `cluster`, and fills in c->issuer. *out_len holds the size of `out` on entry, and
 * the length on return; KITH_CERTIFICATE_MAX always suffices. KITH_EINVAL: a field has an invalid
 * character or length, or `out` is too small. */
KITH_MUST_USE KITH_API int kith_certificate_sign(struct kith_certificate *c,
						 const uint8_t authority_seed[KITH_KEY_LEN],
						 const char *cluster, uint8_t *out,
						 size_t *out_len);
/* Parses a certificate without checking its signature. KITH_EMALFORMED. */
KITH_MUST_USE KITH_API int kith_certificate_read(const uint8_t *bytes, size_t len,
						 struct kith_certificate *c);
/* Parses a certificate, and returns KITH_ECERT unless the authority with this public key signed it
 * for this cluster. The caller checks the expiry. KITH_EMALFORMED. */
KITH_MUST_USE KITH_API int kith_certificate_verify(const uint8_t *bytes, size_t len,
						   const uint8_t authority[KITH_KEY_LEN],
						   const char *cluster, struct kith_certificate *c);

/* Signs a revocation, which expels the identity `target` from `cluster` forever. It counts only
 * against certificates of this authority. Nodes store it up to `until` (unix seconds), which must
 * outlast all certificates of that identity. KITH_EINVAL. */
enum { KITH_REVOCATION_SIZE = 112 };
KITH_MUST_USE KITH_API int kith_revocation_sign(const struct kith_mid *target, uint32_t until,
						int64_t unix_ms,
						const uint8_t authority_seed[KITH_KEY_LEN],
						const char *cluster,
						uint8_t out[KITH_REVOCATION_SIZE]);
/* Reads the id of the revoked member or authority, without checking the signature.
 * KITH_EMALFORMED. */
KITH_MUST_USE KITH_API int kith_revocation_read(const uint8_t *bytes, size_t len,
						struct kith_mid *target);

/* What a key that an authority vouches for may do besides signing certificates. */
enum kith_vouch {
	KITH_VOUCH_VOUCHES = 1 << 0, /* vouch for others */
	KITH_VOUCH_REVOKES = 1 << 1, /* expel whom it, or a key that it vouched for, admitted */
	KITH_VOUCH_TICKET = 1 << 2   /* neither: hosts admit themselves with it, and are forgotten soon
	                              * after they failed */
};
/* A pool signs tickets and renews their hosts, which keep the limits of a ticket's hosts. A member
 * whose proto_max is below KITH_PROTOCOL_POOLS refuses the delegation as malformed. */
#define KITH_VOUCH_POOL (KITH_VOUCH_TICKET | KITH_VOUCH_VOUCHES)
#define KITH_PROTOCOL_POOLS 2
enum {
	KITH_SCOPE_NAME_MAX = 31,
	KITH_SCOPE_SERVICES_MAX = 63,
	KITH_VOUCHING_MAX = 262, /* bytes, signed */
	KITH_VOUCHINGS_MAX = 4   /* between a configured authority and a certificate */
};

/* An authority vouches for a key: certificates that this signs count inside this scope. Texts end in
 * NUL. */
struct kith_vouching {
	uint8_t key[KITH_KEY_LEN]; /* its public key */
	uint8_t flags;             /* enum kith_vouch */
	uint8_t rights;            /* the most that a certificate may give (enum kith_right) */
	uint16_t hours;            /* the longest that one may last; 0: as long as the vouching */
	uint16_t live_max;         /* members admitted by it at a time; 0: any number */
	uint32_t until;            /* unix seconds; no certificate of it lasts longer. Of two for one key
				    * the longer one counts, then the later: it can not be shortened */
	char name[KITH_SCOPE_NAME_MAX + 1];         /* patterns of members' names */
	char zone[KITH_ZONE_MAX + 1];               /* "": any */
	char services[KITH_SCOPE_SERVICES_MAX + 1]; /* patterns that cover a certificate's */
};

/* Signs a delegation. *out_len is as for kith_certificate_sign(); KITH_VOUCHING_MAX always
 * suffices. KITH_EINVAL: a field has an invalid character or length, or `out` is too small. */
KITH_MUST_USE KITH_API int kith_vouching_sign(const struct kith_vouching *v, int64_t unix_ms,
					      const uint8_t authority_seed[KITH_KEY_LEN],
					      const char *cluster, uint8_t *out, size_t *out_len);
/* Parses a delegation without checking its signature. Unless `by` is NULL, it receives the id of
 * the signing authority. KITH_EMALFORMED. */
KITH_MUST_USE KITH_API int kith_vouching_read(const uint8_t *bytes, size_t len,
					      struct kith_vouching *v, uint8_t by[16]);

/* Retires the authority `key`, with its own seed or that of an authority above it. Nothing that it
 * signed counts any more, except its delegation to the key `heir`, which may be NULL. Nodes store
 * the record up to `until` (unix seconds); UINT32_MAX means forever. *out_len receives the length.
 * KITH_EINVAL. */
enum { KITH_RETIREMENT_SIZE = 128 };
KITH_MUST_USE KITH_API int kith_retirement_sign(const uint8_t key[KITH_KEY_LEN],
						const uint8_t heir[KITH_KEY_LEN], uint32_t until,
						int64_t unix_ms,
						const uint8_t authority_seed[KITH_KEY_LEN],
						const char *cluster,
						uint8_t out[KITH_RETIREMENT_SIZE],
						size_t *out_len);

/* Publishes a delegation. Returns 0 also for a known one. KITH_ECERT: its signer may not delegate
 * here. KITH_EAUTH: the signature is false. KITH_EFULL: there are 128 keys, or 16 below one with a
 * scope. KITH_EMALFORMED, KITH_EEXPIRED, KITH_ENOMEM. */
KITH_MUST_USE KITH_API int kith_node_vouch(struct kith_node *n, kith_us now,
					   struct kith_bytes vouching);

/* An authority as a node sees it. */
struct kith_authority {
	uint8_t id[16];
	uint8_t voucher[16]; /* the id of who vouches for it; zero: it is configured */
	bool is_configured;
	bool is_retired;     /* its certificates are void, or those of all below one of its vouchers */
	uint8_t heir[16];    /* for whom it is still vouching then; zero: nobody */
	struct kith_vouching scope; /* of a configured one only the key is set */
	struct kith_bytes vouching; /* as it was signed; borrowed */
	uint32_t members;    /* listed here with a certificate of it, and neither failed nor left */
};
/* Walks them, vouchers first: start with *cursor = 0; 1 and *a, or 0 at the end. A key that two vouch
 * for comes twice. */
KITH_MUST_USE KITH_API int kith_node_authorities(const struct kith_node *n, uint32_t *cursor,
						 struct kith_authority *a);

/* Writes the delegations that lead from a configured authority to the issuer of the node's own
 * certificate, in that order, and returns their number: 0 to KITH_VOUCHINGS_MAX. Store them with a
 * renewed certificate, for kith_config.vouchings at the next start. The bytes are borrowed until the
 * next call that changes the node. It cannot fail. */
KITH_API size_t kith_node_delegations(const struct kith_node *n,
				      struct kith_bytes out[KITH_VOUCHINGS_MAX]);

/* A revocation that a node holds. */
struct kith_revoked {
	struct kith_mid target; /* a member's id, or that of an authority */
	uint8_t by[16];         /* the authority that said so */
	uint32_t until;         /* unix seconds */
};
/* Walks the stored revocations: start with *cursor = 0; returns 1 and *r, or 0 at the end. */
KITH_MUST_USE KITH_API int kith_node_revocations(const struct kith_node *n, uint32_t *cursor,
						 struct kith_revoked *r);
/* Returns a digest of the node's revocations and delegations; 0 if it has none. No event reports a new
 * one, so compare the digest after each input, and store kith_node_keep() soon when it differs. */
KITH_API uint64_t kith_node_trust_digest(const struct kith_node *n);

#ifdef __cplusplus
}
#endif

#endif
