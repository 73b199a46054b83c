/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/admit.h: the offline side of trust: new keys from the system's entropy, an authority, and
 * with it a member's certificate and identity file. `init`, `admit` and `demo` use it; no daemon
 * is needed and nothing crosses a network.
 */
#ifndef KITH_CLI_ADMIT_H
#define KITH_CLI_ADMIT_H

#include "cli/common/args.h"
#include "cli/common/cli.h"
#include "files/authority.h"
#include "files/idfile.h"
#include "seal/certificate.h"
#include "seal/identity.h"
#include "wire/record.h"

enum { KITH_ADMIT_DAYS = 400, KITH_ADMIT_SPREAD_DAYS = 30, KITH_ADMIT_DAYS_MAX = 3650,
       KITH_ADMIT_DAYS_ANY };

/* What a certificate is to say. */
struct kith_admit {
	const char *name;
	const char *zone;      /* "" for none */
	const char *services;  /* patterns, blank-separated; "" for none */
	unsigned long days;    /* ..._ANY: 370 to 400, so that not all end at once */
	uint8_t identity[KITH_KEY_LEN]; /* public key */
	bool external;         /* services also at addresses that are not its own */
	uint8_t withheld;      /* of KITH_RIGHT_EVENT and KITH_RIGHT_QUERY, which are granted by default */
	uint8_t other_rights;  /* that no flag grants, and that a renewal keeps */
	uint64_t serial;       /* 0: the time of signing */
	uint32_t not_after;    /* 0: by `days` */
	bool is_renewal;       /* as it is told of in the list of what was issued */
};

/* Keeps keys out of core dumps and from debuggers. Call it before a key is read or created. */
void kith_admit_forbid_dumps(void);
/* Readies libsodium. */
enum kith_exit kith_admit_start(struct kith_cli *c);
/* 32 fresh bytes. */
enum kith_exit kith_admit_key(struct kith_cli *c, uint8_t key[KITH_KEY_LEN]);
/* Public key and member id of a seed. */
enum kith_exit kith_admit_identity(struct kith_cli *c, const uint8_t seed[KITH_KEY_LEN],
				   uint8_t public_key[KITH_KEY_LEN], struct kith_mid *mid);
/* A new authority and cluster key for `cluster`, without seeds. */
enum kith_exit kith_admit_authority(struct kith_cli *c, const char *cluster,
				    struct kith_authority_file *f);
/* Whether name, zone and patterns can stand in a certificate; USAGE if not. */
enum kith_exit kith_admit_check(struct kith_cli *c, const struct kith_admit *m);
/* Refuses a trailing dot in the name or zone of a new member. Renewals keep theirs. */
enum kith_exit kith_admit_check_dots(struct kith_cli *c, const char *name);
/* Signs what `m` says and fills in *f but for its identity seed. */
enum kith_exit kith_admit_member(struct kith_cli *c, const struct kith_authority_file *authority,
				 const struct kith_admit *m, struct kith_idfile *f,
				 uint32_t *not_after);
/* The authority's key, to be wiped. */
enum kith_exit kith_admit_unlock(struct kith_cli *c, const struct kith_authority_file *authority,
				 struct kith_identity *id);
/* Signs that `target` is expelled, until then; and the authority's id. */
enum kith_exit kith_admit_revoke(struct kith_cli *c, const struct kith_authority_file *authority,
				 const struct kith_mid *target, uint32_t until,
				 uint8_t revocation[KITH_REVOCATION_LEN]);
enum kith_exit kith_admit_authority_id(struct kith_cli *c, const struct kith_authority_file *authority,
				       struct kith_mid *id);
/* Whether this authority admitted a member: `issuer` is the id of the one that did, in hex, or "" if it is
 * not known. What another one signs for it counts nowhere. */
enum kith_exit kith_admit_check_issuer(struct kith_cli *c, const struct kith_authority_file *authority,
				       const char *name, const char *issuer);
/* Judges an identity file that came from elsewhere: certificate and authority, name, expiry, and
 * whether `identity` (public key) is its; a mismatch is a CONFIG failure that names the cure. */
enum kith_exit kith_admit_judge(struct kith_cli *c, const struct kith_idfile *f,
				const uint8_t identity[KITH_KEY_LEN],
				struct kith_certificate *certificate);
/* The authority's file, opened: what --authority says, or the only *.authority in this directory. */
enum kith_exit kith_admit_find_authority(struct kith_cli *c, const struct kith_args *a,
					 struct kith_authority_file *f);
/* The same for those who sign nothing: under a passphrase it has no seed. */
enum kith_exit kith_admit_find_sealed(struct kith_cli *c, const struct kith_args *a,
				      struct kith_authority_file *f);
enum kith_exit kith_admit_read_authority(struct kith_cli *c, const char *path, const char *hint,
					 struct kith_authority_file *f);
/* Returns true if a command in this directory finds that file without --authority. */
bool kith_admit_is_default(const char *path);
/* Locks an authority file for a change, waiting for any other command that changes it. */
enum kith_exit kith_admit_lock_file(struct kith_cli *c, const char *path, struct kith_authority_lock *lock);
/* Records a failure of the files room: `r` has the sentences. */
enum kith_exit kith_admit_file_failure(struct kith_cli *c, enum kith_file_result result,
				       const struct kith_report *r, const char *what,
				       const char *hint);

#endif
