/* SPDX-License-Identifier: ISC */
/* unit/core/core_office.h: authorities whose seeds the test holds, and what they say to the node. */
#ifndef KITH_TEST_CORE_OFFICE_H
#define KITH_TEST_CORE_OFFICE_H

#include "core/trust/trust.h"
#include "unit/core/core_fix.h"

/* When their words are over, unix seconds. */
#define LATER (FIX_UNIX_S + 400u * 24 * 3600)

/* An authority whose seed the test holds, as the fixture's own. */
struct office {
	uint8_t seed[KITH_KEY_LEN], key[KITH_KEY_LEN];
	struct kith_mid id;
};

void office_of_seed(struct office *o, const uint8_t seed[KITH_KEY_LEN]);
void office_init(struct office *o, uint8_t number);
/* The one that the node is configured with. */
void root_of(const struct fix *f, struct office *o);

/* For names of this pattern, with all else. */
struct kith_vouching scope_of(const struct office *o, const char *name);
/* Signed so many seconds after the start. These give what kith_node_vouch() and kith_node_revoke() do. */
int vouch_as(struct fix *f, const struct office *by, const struct kith_vouching *v, uint32_t after_s);
int vouch(struct fix *f, const struct office *by, const struct office *whom, const char *name);
int retire_now(struct fix *f, const struct office *by, const struct office *whom,
	       const struct office *heir);
/* The same, and until it has had its effect. */
int retire(struct fix *f, const struct office *by, const struct office *whom, const struct office *heir);
int expel(struct fix *f, const struct office *by, const struct person *whom);

/* Person i of that name, with a certificate of this authority. */
void certify(struct fix *f, const struct office *by, struct person *p, uint32_t i, const char *name);
/* The same, whom another member tells of. */
struct kith_peer *admits(struct fix *f, const struct office *by, struct person *p, uint32_t i,
			 const char *name);

#endif
