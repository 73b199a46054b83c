/* SPDX-License-Identifier: ISC */
/* cli/admission/file/admit.h: describes a new certificate, and the file that installs it. */
#ifndef KITH_CLI_ADMIT_H
#define KITH_CLI_ADMIT_H

#include "cli/admission/file/authority_file.h"
#include "cli/admission/file/keys.h"
#include "files/idfile.h"
#include "seal/certificate.h"
#include "seal/identity.h"
#include "wire/record.h"

/* An admission lasts ..._MAX days by default, and a renewal at least about KITH_ADMIT_DAYS. */
enum { KITH_ADMIT_DAYS = 400, KITH_ADMIT_SPREAD_DAYS = 30, KITH_ADMIT_DAYS_MAX = 3650,
       KITH_ADMIT_DAYS_ANY };

/* What a certificate is to say. */
struct kith_admit {
	const char *name;
	const char *zone;      /* "" for none */
	const char *services;  /* patterns, blank-separated; "" for none */
	unsigned long days;    /* ..._ANY: the default */
	uint8_t identity[KITH_KEY_LEN]; /* public key */
	bool external;         /* services also at addresses that are not its own */
	uint8_t withheld;      /* of KITH_RIGHT_EVENT and KITH_RIGHT_QUERY, which are granted by default */
	uint8_t other_rights;  /* that no flag grants, and that a renewal keeps */
	uint64_t serial;       /* 0: the time of signing */
	uint32_t not_after;    /* 0: by `days` */
	const struct kith_certificate *former; /* that it renews; NULL: as in the signing log */
	struct kith_defaults defaults; /* for the file; no certificate has them */
	bool is_renewal;       /* as it is told of in the list of what was issued */
};

/* Whether name, zone and patterns can stand in a certificate; USAGE if not. */
enum kith_exit kith_admit_check(struct kith_cli *c, const struct kith_admit *m);
/* Refuses a trailing dot in the name or zone of a new member. Renewals keep theirs. */
enum kith_exit kith_admit_check_dots(struct kith_cli *c, const char *name);
uint64_t kith_admit_unix_ms(void);
/* Returns the rights that its certificate gets. */
uint8_t kith_admit_rights(const struct kith_admit *m);
/* Checks the request, and fills in its unsigned certificate. */
enum kith_exit kith_admit_fill(struct kith_cli *c, const struct kith_admit *m,
			       struct kith_certificate *cert);
/* Gives *f the authority's path, keys and seeds, and a well-formed certificate unless that is empty. */
enum kith_exit kith_admit_file(struct kith_cli *c, const struct kith_authority_file *authority,
			       struct kith_bytes certificate, struct kith_idfile *f);
/* Returns the certificate of a file that kith_admit_file() has filled in. */
struct kith_certificate kith_admit_certificate(const struct kith_idfile *f);

#endif
