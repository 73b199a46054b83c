/* SPDX-License-Identifier: ISC */
/*
 * The messages of verdict repair, from the member that a node has just asked. Input: a mask of the
 * failed members; the request's range, or the reply's flags; then a byte for each key. A small one
 * names a member, and any other is copied, so that lists also get odd lengths and orders.
 * With bit 6 of the flags it is a `gone` report instead, on the member that the first key byte
 * names.
 */
#include "base/check.h"
#include "base/cur.h"
#include "unit/core/core_fix.h"

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

enum { COMPANY = 8, HEAD = 10, KEYS_LEN = 1024 };

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	static struct fix f;
	static struct person company[COMPANY];
	uint8_t keys[KEYS_LEN];
	struct kith_msg m = {.blob = {keys, 0}};

	if (len < HEAD)
		return 0;
	fix_setup(&f);
	for (uint32_t i = 0; i < COMPANY; i++) {
		person_init(&f, &company[i], i + 1);
		(void)person_known(&f, &company[i]);
		person_pair(&f, &company[i]);
		if (buf[0] >> i & 1)
			kith_peer_set_status(f.n, person_peer(&f, &company[i]), KITH_STATUS_FAILED,
					     NULL);
	}
	kith_verdicts_on_digest(f.n, person_peer(&f, &company[0]), ~f.n->peers->failed_digest);
	m.kind = buf[1] & 0x80 ? KITH_MSG_FAILED : KITH_MSG_DIFFER;
	m.f = buf[1];
	m.e = kith_get_u32(buf + 2);
	m.q = kith_get_u32(buf + 6);
	for (size_t i = HEAD; i < len && m.blob.len + 4 <= KEYS_LEN; i++) {
		if (buf[i] < COMPANY) {
			kith_put_u32(keys + m.blob.len, kith_ring_key(&company[buf[i]].id.mid));
			m.blob.len += 4;
		} else {
			keys[m.blob.len++] = buf[i];
		}
	}
	if ((buf[1] & 0x40) != 0 && len > HEAD) {
		const struct person *p = &company[buf[HEAD] % COMPANY];

		m.kind = KITH_MSG_GONE;
		m.mid = p->id.mid.b;
		m.t = m.q;
		m.e += p->epoch;
		m.q = p->seq;
	}
	person_say(&f, &company[0], &m);
	KITH_ASSERT(f.n->stats.drops.bad_tag == 0); /* it reached the parser */
	KITH_ASSERT(person_heard(&f, &company[0], KITH_MSG_DIFFER, NULL) <= 2);
	fix_run(&f, 0);
	KITH_ASSERT(f.n->probes->running <= 2 * KITH_HINT_PROBES + 1);
	fix_check(&f);
	fix_end(&f);
	return 0;
}
