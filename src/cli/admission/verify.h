/* SPDX-License-Identifier: ISC */
/* cli/admission/verify.h: checks an identity file before it is installed. */
#ifndef KITH_CLI_VERIFY_H
#define KITH_CLI_VERIFY_H

#include "cli/common/cli.h"
#include "files/idfile.h"
#include "seal/certificate.h"

/* Judges an identity file that came from elsewhere: certificate and authority, name, expiry, and
 * whether `identity` (public key) is its; a mismatch is a CONFIG failure that names the cure. */
enum kith_exit kith_admit_judge(struct kith_cli *c, const struct kith_idfile *f,
				const uint8_t identity[KITH_KEY_LEN],
				struct kith_certificate *certificate);

#endif
