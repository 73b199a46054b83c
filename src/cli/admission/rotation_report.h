/* SPDX-License-Identifier: ISC */
/* cli/admission/rotation_report.h: prints the result of kith key rotate, and what it leaves open. */
#ifndef KITH_CLI_ROTATION_REPORT_H
#define KITH_CLI_ROTATION_REPORT_H

#include "cli/admission/signer/signer.h"
#include "seal/announcement.h"

enum { KITH_ROTATION_NAMES_TEXT = 400 };

/* Returns the first names of a group in an answer of kith.rotation: "a, b and 3 more". */
const char *kith_rotation_names(struct kith_reply *progress, const char *group,
				char out[KITH_ROTATION_NAMES_TEXT]);
enum kith_exit kith_rotation_report(struct kith_cli *c, const struct kith_signer *known,
				    struct kith_reply *progress, const struct kith_announcement *a,
				    const uint8_t key[KITH_KEY_LEN]);

#endif
