/* SPDX-License-Identifier: ISC */
/*
 * Inventory pages, signed by a member that has one live service. The input is a series of records:
 * a byte each for the length, the seq, the page and the flags, and then the keys.
 */
#include "core/services/inventory.h"
#include "unit/core/core_services.h"

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

enum { HEAD_BYTES = 4, LIVE_SEQ = 100 };

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	static struct fix f;
	static struct person owner;

	fix_setup(&f);
	person_joins(&f, &owner, 1);
	(void)person_offers(&f, &owner, NULL, "web", LIVE_SEQ, 80);
	for (size_t at = 0; at + HEAD_BYTES <= len && at + HEAD_BYTES + buf[at] <= len;
	     at += HEAD_BYTES + (size_t)buf[at]) {
		uint8_t body[KITH_PARTS_BODY] = {0}, record[KITH_RECORD_MAX];
		const struct kith_bytes bytes = {body, KITH_SERVICE_KEY + 1u + buf[at]};

		memcpy(body + KITH_SERVICE_KEY - 1, buf + at + 2, 2u + buf[at]);
		(void)person_tells(&f, &owner, record,
				   person_sign(&f, &owner, KITH_RECORD_SERVICE, owner.epoch,
					       buf[at + 1], bytes, record));
	}
	fix_check(&f);
	fix_jump(&f, 2 * KITH_SERVICE_BURIED);
	fix_check(&f);
	fix_end(&f);
	return 0;
}
